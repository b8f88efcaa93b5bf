import { describe, expect, it } from 'vitest';
import { configFor } from '../../../src/cli/setup/init.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';

/** Loads the configuration that `conclave init` would write for these hosts and command-line options. */
const load = (hosts: readonly string[], options = {}) =>
  resolveConfig(JSON.stringify(configFor(hosts, options, 'code')), '/x/cluster.config.json');

describe('the configuration that conclave init writes', () => {
  it('keeps IRC on loopback, with distinct addresses for nodes that share a machine', () => {
    const { nodes } = load(['127.0.0.1', '127.0.0.2', '127.0.0.3']);
    expect(nodes.map(({ irc }) => irc?.host)).toEqual(['127.0.0.1', '127.0.0.2', '127.0.0.3']);
    expect(load(['192.0.2.11']).nodes[0]?.irc?.host).toBe('127.0.0.1');
  });

  it('is valid as written, with one node for each host', () => {
    const { nodes, secretFile } = load(['192.0.2.11', 'Lima.example.com', 'fd00::3']);
    expect(nodes.map(({ id, peer }) => `${id} ${peer.host}`)).toEqual([
      'n1 192.0.2.11',
      'n2 lima.example.com',
      'n3 fd00::3',
    ]);
    expect(nodes.every(({ clientTls }) => clientTls === undefined)).toBe(true);
    expect(secretFile).toBe('/x/cluster.secret.json');
  });

  it('uses --data as the data folder, and ./data by default', () => {
    expect(load(['192.0.2.11']).dataDir).toBe('/x/data');
    expect(load(['192.0.2.11'], { data: '/var/lib/conclave' }).dataDir).toBe('/var/lib/conclave');
  });

  it('opens the ports for TLS if there is a certificate', () => {
    const config = load(['192.0.2.11'], { cert: '/etc/cert.pem', key: 'key.pem' });
    expect(config.tls).toEqual({ certFile: '/etc/cert.pem', keyFile: '/x/key.pem' });
    expect(config.nodes[0]).toMatchObject({
      clientTls: { port: 6696 },
      https: { port: 8443 },
      ircTls: { port: 6697 },
    });
  });

  it.each([
    [[], {}, '1 to 7 machines'],
    [['192.0.2.11', '192.0.2.11'], {}, 'named twice'],
    [['192.0.2.11:7001'], {}, 'without a port'],
    [['not a host'], {}, 'without a port'],
    [['192.0.2.11'], { cert: 'a' }, 'used together'],
  ])('is refused for the hosts %j with the options %j', (hosts, options, why) => {
    expect(() => configFor(hosts, options, 'code')).toThrow(why);
  });
});

it('normalizes host names: lower case, no trailing dot, punycode', () => {
  const { nodes } = configFor(['Chat.example.com.', 'bücher.example', '[2001:db8::1]'], {}, 'code');
  expect((nodes as { peer: string }[]).map(({ peer }) => peer)).toEqual([
    'chat.example.com:7001',
    'xn--bcher-kva.example:7001',
    '[2001:db8::1]:7001',
  ]);
});
