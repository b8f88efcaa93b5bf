import { describe, expect, it, onTestFinished } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import { ClusterMachines } from '../../src/node/cluster-machines.ts';
import { PlainPorts } from '../../src/transport/plain-ports.ts';
import { until } from '../support/until.ts';

const member = (id: string, host: string) => ({
  id: nodeId(id),
  peer: `${host}:7001`,
  client: `${host}:6666`,
  http: `${host}:8001`,
});
const [N1, N2] = [member('n1', '192.0.2.11'), member('n2', '192.0.2.12')];
const TLS_PORTS = { clientTls: 'n1.example.com:6696', https: 'n1.example.com:8443' };

function machinesOf(members: ConstructorParameters<typeof ClusterMachines>[0]): ClusterMachines {
  const machines = new ClusterMachines(members);
  onTestFinished(() => machines.close());
  return machines;
}

/** The plain ports of n1, whose entry in the configuration has these further keys. */
function portsWith(keys: object): PlainPorts {
  const file = {
    nodes: [{ ...N1, ...keys }, N2],
    tls: { certFile: 'cert.pem', keyFile: 'key.pem' },
    strangers: { trustedProxies: ['192.0.2.9'], httpProxies: ['192.0.2.10'] },
  };
  const config = resolveConfig(JSON.stringify(file), '/c.json');
  return new PlainPorts(
    config.nodes[0]!,
    config,
    machinesOf(() => [N2]),
    () => undefined,
  );
}

const from = (remoteAddress: string | undefined) => ({ remoteAddress, localAddress: '192.0.2.11' });

describe('PlainPorts', () => {
  it.each([
    ['127.0.0.1', true, true],
    ['::1', true, true],
    ['192.0.2.11', true, true],
    ['::ffff:192.0.2.12', true, true],
    ['192.0.2.9', true, false],
    ['192.0.2.10', false, true],
    ['192.0.2.50', false, false],
    [undefined, false, false],
  ])('beside TLS, serves %s on the client port: %s, and on the http port: %s', (address, client, http) => {
    const ports = portsWith(TLS_PORTS);
    expect(ports.describeClient(from(address)).tlsAdvice === undefined).toBe(client);
    expect(!ports.restrictsHttp(from(address))).toBe(http);
  });

  it('serves everybody on a node without TLS ports', () => {
    expect(portsWith({}).describeClient(from('192.0.2.50'))).toEqual({ isRemote: true });
    expect(portsWith({}).restrictsHttp(from('192.0.2.50'))).toBe(false);
  });

  it.each([
    [TLS_PORTS, 'tls://n1.example.com:6696', 'https://n1.example.com:8443'],
    [{ clientTls: '0.0.0.0:6696', https: '[::]:8443' }, 'tls://192.0.2.11:6696', 'https://192.0.2.11:8443'],
    [{ ...TLS_PORTS, publicUrl: 'https://chat.example.com' }, ':6696', 'https://chat.example.com'],
    [{ ...TLS_PORTS, publicUrl: 'http://chat.example.com' }, ':6696', 'https://n1.example.com:8443'],
    [{ ircTls: 'n1.example.com:6697' }, 'ask an operator', null],
  ])('with %j, advises %s and %s', (keys, advice, origin) => {
    expect(portsWith(keys).describeClient(from('192.0.2.50')).tlsAdvice).toContain(advice);
    expect(portsWith(keys).httpsOrigin(from('192.0.2.50'))).toBe(origin);
  });
});

describe('ClusterMachines', () => {
  it('looks up the names of members, and forgets a removed one', async () => {
    let members = [N2, member('n3', 'localhost')];
    const machines = machinesOf(() => members);
    await until('the name is known', async () => machines.has('127.0.0.1'));

    members = members.slice(1);
    machines.refresh();
    expect([machines.has('127.0.0.1'), machines.has('192.0.2.12')]).toEqual([true, false]);
  });
});
