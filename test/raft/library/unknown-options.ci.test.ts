/* The library's entry points refuse options that they do not know, before they do anything. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { foundCluster, openRaftFolder, recoverReplica, startReplica } from '../../../src/raft/index.ts';
import { TestCluster } from '../../../src/raft/testing/index.ts';
import { tcpNetwork } from '../../../src/transport/peers/index.ts';
import { ListMachine } from '../testing/list-machine.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const machine = (): ListMachine => new ListMachine();

const replicaOptions = () => ({
  id: 'n1',
  nodes: ['n1'],
  folder: join(temporaryFolder(), 'n1'),
  machine: machine(),
  network: () => ({ send() {}, setPeers() {} }),
});

/** Matches the error that `owner` has no option `unknown`, if its list of options has `known`. */
const refusalOf = (owner: string, unknown: string, known: string): object => ({
  name: 'ReplicaOptionsError',
  message: expect.stringMatching(`^${owner} has no option "${unknown}"\\..* ${known}\\b`),
});

describe('an unknown option', () => {
  it.each([
    ['startReplica', startReplica],
    ['foundCluster', foundCluster],
    ['recoverReplica', recoverReplica],
  ])('of %s is refused before the folder is created', async (owner, call) => {
    for (const unknown of ['join', 'toString']) {
      const options = { ...replicaOptions(), [unknown]: true };
      await expect(call(options)).rejects.toMatchObject(refusalOf(owner, unknown, 'joining'));
      expect(existsSync(options.folder)).toBe(false);
    }
  });

  it('of foundCluster and recoverReplica is accepted if startReplica knows it', async () => {
    const options = { ...replicaOptions(), tickMs: 5 };
    await foundCluster(options);
    expect(await recoverReplica(options)).toMatchObject({ problem: null });
  });

  it('of tcpNetwork is refused without its value', () => {
    expect(() => tcpNetwork({ n1: '127.0.0.1:7001' }, { secret: 'x'.repeat(32) } as object)).toThrow(
      /^tcpNetwork has no option "secret"\. Use one of these: listenOn, secrets, plain, observe\.$/,
    );
  });

  it('of TestCluster and addMember is refused, and changes no node', async () => {
    const options = { machine, seed: 2, checkSnapshots: true, tickMs: 10 };
    const misspelled = { ...options, sead: 3 };
    await expect(TestCluster.start(misspelled)).rejects.toMatchObject(
      refusalOf('TestCluster.start', 'sead', 'seed'),
    );

    const cluster = await TestCluster.start(options);
    await expect(cluster.restart('n1', { join: true } as object)).rejects.toMatchObject(
      refusalOf('TestCluster.restart', 'join', 'joining'),
    );
    expect(cluster.running).toHaveLength(3);

    const leader = cluster.replica(cluster.leader!);
    await expect(leader.addMember('n4', '', { voting: false } as object)).rejects.toMatchObject(
      refusalOf('addMember', 'voting', 'voter'),
    );
    await cluster.settle();
    expect(leader.status().members).toHaveLength(3);
  });

  it('of openRaftFolder is refused', async () => {
    const required = { path: temporaryFolder(), nodeId: 'n1', segmentBytes: 65_536, configured: ['n1'] };
    const options = { ...required, onAlarm() {}, onFailure() {}, onGone() {} };
    await expect(openRaftFolder(options)).rejects.toMatchObject(
      refusalOf('openRaftFolder', 'onGone', 'onFolder'),
    );
  });
});
