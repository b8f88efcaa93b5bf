/* The library's entry points warn of options that they do not know, and work as if those were absent. */

import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  foundCluster,
  openRaftFolder,
  recoverReplica,
  startReplica,
  type ReplicaWarning,
} from '../../../src/raft/index.ts';
import { TestCluster } from '../../../src/raft/testing/index.ts';
import { tcpNetwork } from '../../../src/transport/peers/index.ts';
import { ListMachine } from '../testing/list-machine.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { collectProcessWarnings } from './process-warnings.ts';

const machine = (): ListMachine => new ListMachine();

const replicaOptions = () => ({
  id: 'n1',
  nodes: ['n1'],
  folder: join(temporaryFolder(), 'n1'),
  machine: machine(),
  network: () => ({ send() {}, setPeers() {} }),
});

/** Matches the warning that `owner` ignores `unknown`, if its list of options has `known`. */
const warningOf = (owner: string, unknown: string, known: string): unknown =>
  expect.stringMatching(`^unknown-option: ${owner} ignores the unknown option "${unknown}"\\..* ${known}\\b`);

describe('an unknown option', () => {
  it('of startReplica is a process warning', async () => {
    const warnings = collectProcessWarnings();
    const options = { ...replicaOptions(), join: true };
    await (await startReplica(options)).kill();
    expect(warnings).toEqual([warningOf('startReplica', 'join', 'joining')]);
  });

  it('of startReplica is a process warning if onWarning needs the replica', async () => {
    const warnings = collectProcessWarnings();
    const options = { ...replicaOptions(), join: true, onWarning: (): void => void replica.status() };
    const replica = await startReplica(options);
    await replica.kill();
    expect(warnings).toEqual([warningOf('startReplica', 'join', 'joining')]);
  });

  it('of startReplica goes to onWarning, even if the start fails', async () => {
    const seen: ReplicaWarning[] = [];
    const onWarning = (warning: ReplicaWarning): void => void seen.push(warning);
    const options = { ...replicaOptions(), onWarning, folder: '', dir: 'data', toString: 1 };

    await expect(startReplica(options)).rejects.toThrow('folder must be');
    expect(seen.map(({ message }) => message.split('.')[0])).toEqual([
      'startReplica ignores the unknown option "dir"',
      'startReplica ignores the unknown option "toString"',
    ]);
  });

  it('of tcpNetwork is reported without its value', () => {
    const warnings = collectProcessWarnings();
    tcpNetwork({ n1: '127.0.0.1:7001' }, { secret: 'x'.repeat(32) } as object);
    expect(warnings).toEqual([
      'unknown-option: tcpNetwork ignores the unknown option "secret". Use one of these: listenOn, secrets, plain, observe.',
    ]);
  });

  it('of foundCluster and recoverReplica is reported, unless startReplica knows it', async () => {
    const warnings = collectProcessWarnings();
    const options = { ...replicaOptions(), members: [] };
    await foundCluster(options);
    await recoverReplica(options);
    expect(warnings).toEqual([
      warningOf('foundCluster', 'members', 'nodes'),
      warningOf('recoverReplica', 'members', 'nodes'),
    ]);
  });

  it('of TestCluster and addMember is reported once', async () => {
    const warnings = collectProcessWarnings();
    const options = { machine, seed: 2, checkSnapshots: true, tickMs: 10, sead: 3 };
    const cluster = await TestCluster.start(options);
    await cluster.restart('n1', { join: true } as object);
    await cluster.settle();

    const leader = cluster.replica(cluster.leader!);
    await cluster.until(leader.addMember('n4', '', { voting: false } as object));
    expect(warnings).toEqual([
      warningOf('TestCluster.start', 'sead', 'seed'),
      warningOf('TestCluster.restart', 'join', 'joining'),
      warningOf('addMember', 'voting', 'voter'),
    ]);
  });

  it('of openRaftFolder is reported', async () => {
    const warnings = collectProcessWarnings();
    const required = { path: temporaryFolder(), nodeId: 'n1', segmentBytes: 65_536, configured: ['n1'] };
    const options = { ...required, onAlarm() {}, onFailure() {}, onGone() {} };
    await (await openRaftFolder(options)).close();
    expect(warnings).toEqual([warningOf('openRaftFolder', 'onGone', 'onFolder')]);
  });
});
