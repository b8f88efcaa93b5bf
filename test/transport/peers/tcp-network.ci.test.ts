/*
 * `tcpNetwork` is the Raft library's network. These tests run real replicas in this process, on loopback.
 * `propose` resolves to the number of commands that `RecordingMachine` has applied. `within(label, promise)`
 * and `until(label, condition)` wait with a time limit.
 */

import { connect } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { startReplica, type RunningReplica } from '../../../src/raft/index.ts';
import {
  ListenError,
  ReplicaOptionsError,
  tcpNetwork,
  type TcpNetworkOptions,
} from '../../../src/transport/peers/index.ts';
import { RecordingMachine } from '../../raft/driver/support/recording-machine.ts';
import { portsForTest } from '../../support/ports-for-test.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { until, within } from '../../support/until.ts';

let folder: string;
let addresses: Record<string, string>;
let replicas: RunningReplica<number>[];

beforeEach(async () => {
  folder = temporaryFolder();
  const ports = await portsForTest(3);
  addresses = Object.fromEntries(ports.map((port, index) => [`n${index + 1}`, `127.0.0.1:${port}`]));
  replicas = [];
});

afterEach(async () => {
  await Promise.all(replicas.map((replica) => replica.kill()));
});

async function start(
  id: string,
  nodes: readonly string[] = Object.keys(addresses),
  options: TcpNetworkOptions = {},
  joining = false,
) {
  const replica = await startReplica<number>({
    id,
    nodes,
    joining,
    folder: join(folder, id),
    machine: new RecordingMachine(),
    network: tcpNetwork(addresses, options),
  });
  replicas.push(replica);
  return replica;
}

const isListening = (address: string): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(Number(address.split(':')[1]), '127.0.0.1')
      .on('connect', () => resolve(true))
      .on('error', () => resolve(false))
      .on('close', () => socket.destroy());
  });

describe('tcpNetwork', () => {
  it('runs a cluster with a secret, refuses a plain client, and rejects a short secret', async () => {
    const secrets = ['a secret that is long enough for anybody'];
    const ids = Object.keys(addresses);
    for (const id of ids) {
      const network = tcpNetwork(addresses, { secrets });
      const machine = new RecordingMachine();
      replicas.push(
        await startReplica<number>({ id, nodes: ids, folder: join(folder, id), machine, network }),
      );
    }
    await within('the command is committed', replicas[0]!.propose(Buffer.from('hello')));
    const plainClient = connect(Number(addresses['n1']?.split(':')[1]), '127.0.0.1');
    const answer = new Promise<string>((resolve) =>
      plainClient.on('data', (bytes) => resolve(String(bytes))),
    );
    // An unencrypted frame of five bytes.
    plainClient.write(Buffer.from([5, 0, 0, 0, 1, 2, 3, 4, 5]));
    expect(await within('the plain client is refused', answer)).toContain('refusal');
    plainClient.destroy();
    expect(() => tcpNetwork(addresses, { secrets: ['short'] })).toThrow(ReplicaOptionsError);
  });

  it.each<[string, TcpNetworkOptions]>([
    ['has another secret', { secrets: ['b'.repeat(32)] }],
    ['has no secret', {}],
  ])('names the `secrets` option when a node %s', async (_what, options) => {
    await start('n1', ['n1', 'n2'], { secrets: ['a'.repeat(32)] });
    const outsider = await start('n2', ['n1', 'n2'], options);
    await until(
      'n2 reports the refusal',
      () => outsider.status().waitingFor?.includes('n1 to admit this node') === true,
    );
    expect(outsider.status().waitingFor).toContain('the same secrets');
    expect(outsider.status().waitingFor).not.toContain('cluster.secret.json');
  });

  it("runs a three-node cluster that survives its leader, and frees the leader's port", async () => {
    const started = await Promise.all(Object.keys(addresses).map((id) => start(id)));
    const command = Uint8Array.of(1);
    expect(await within('the command is committed', started[0]!.propose(command))).toBe(1);
    const leader = started.find((replica) => replica.status().role === 'leader')!;
    const [other, third] = started.filter((replica) => replica !== leader);
    const address = addresses[leader.status().id]!;
    await leader.kill();
    expect(await isListening(address)).toBe(false);
    expect(await within('the remaining nodes commit a command', other!.propose(command))).toBe(2);
    await within('the third node has caught up', third!.read());
    // The hash starts with the number of applied commands.
    expect(third!.status().stateHash?.slice(0, 2)).toBe('2-');
  });

  it('lets a bootstrap leader learn that its own removal is committed', async () => {
    const initialReplicas = await Promise.all(['n1', 'n2'].map((id) => start(id, ['n1', 'n2'])));
    await within('the command is committed', initialReplicas[0]!.propose(Uint8Array.of(1)));
    const leader = initialReplicas.find((replica) => replica.status().role === 'leader')!;
    await leader.addMember('n3', addresses['n3']);
    const n3 = await start('n3', ['n1', 'n2', 'n3'], {}, true);
    await until('n3 votes', () => leader.status().members.every(({ role }) => role === 'voter'));
    await within('n3 follows the leader', n3.propose(Uint8Array.of(2)));

    await within('the leader is removed', leader.removeMember(leader.status().id));
    expect(leader.status().removed).toBe(true);
  });

  it('refuses to add a member with an invalid address', async () => {
    const replica = await start('n1', ['n1']);
    await within('n1 commits a command', replica.propose(Uint8Array.of(1)));
    for (const address of ['nonsense', '10.0.0.9'])
      await expect(replica.addMember('n9', address)).rejects.toThrow(`must be host:port, not "${address}"`);
    expect(replica.status().members).toHaveLength(1);
  });

  it('refuses to add a member whose name it cannot carry', async () => {
    const replica = await start('n1', ['n1']);
    await within('n1 commits a command', replica.propose(Uint8Array.of(1)));
    for (const name of ['a b', 'x'.repeat(65)])
      await expect(replica.addMember(name, addresses['n3'])).rejects.toThrow('1 to 64 visible ASCII');
    expect(replica.status().members).toHaveLength(1);
  });

  it('shows the address of an initial member and of an added one in the status', async () => {
    const replica = await start('n1', ['n1']);
    await within('n1 commits a command', replica.propose(Uint8Array.of(1)));
    const [port] = await portsForTest(1);
    await replica.addMember('n9', `127.0.0.1:${port}`);
    const shown = replica.status().members.map(({ address }) => address);
    expect(shown).toEqual([addresses['n1'], `127.0.0.1:${port}`]);
  });

  it('rejects an oversized command without blocking later ones', async () => {
    const [replica] = await Promise.all(['n1', 'n2'].map((id) => start(id, ['n1', 'n2'])));
    const command = new Uint8Array(128 * 1024 * 1024);
    await expect(replica!.propose(command, { signal: AbortSignal.timeout(5_000) })).rejects.toMatchObject({
      code: 'BAD_ARGUMENT',
      message: expect.stringContaining('limits a command to 134152192 bytes, not 134217728') as string,
    });
    expect(await within('the next command is applied', replica!.propose(Uint8Array.of(1)))).toBe(1);
  });

  it('reports an address in use, and releases the folder for another attempt', async () => {
    await start('n1', ['n1']);
    const usedAddress = addresses['n1']!;
    addresses = { n2: usedAddress };
    await expect(start('n2', ['n2'])).rejects.toBeInstanceOf(ListenError);
    await expect(start('n2', ['n2'])).rejects.toThrow(`${usedAddress} is already in use`);
  });

  it('rejects a node whose own address is missing', async () => {
    await expect(start('n4', ['n4'])).rejects.toThrow('the address of n4 itself');
  });

  it.each<[string, unknown]>([
    ['The address of n1 must be host:port, as in 10.0.0.1:7001, not "10.0.0.1"', { n1: '10.0.0.1' }],
    ['must have 1 to 64 visible ASCII characters, not "n 1"', { 'n 1': '10.0.0.1:7001' }],
    ['takes the addresses of the nodes by their names', ['10.0.0.1:7001']],
  ])('rejects invalid addresses with: %s', (message, wrong) => {
    const create = () => tcpNetwork(wrong as Record<string, string>);
    expect(create).toThrow(ReplicaOptionsError);
    expect(create).toThrow(message);
  });
});
