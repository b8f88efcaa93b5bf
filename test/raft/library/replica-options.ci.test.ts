/*
 * The options and status reports of the public replica API, tested on a simulated cluster.
 *
 * `cluster.until` advances simulated time until a promise settles. `ListMachine` returns the number of
 * commands applied so far. `foundCluster` bootstraps a cluster.
 */

import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { foundCluster, startReplica, type ReplicaWarning } from '../../../src/raft/index.ts';
import { TestCluster } from '../../../src/raft/testing/index.ts';
import { ListMachine } from '../testing/list-machine.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const machine = (): ListMachine => new ListMachine();
const COMMAND = Uint8Array.of(1);

function collectWarnings(): {
  readonly seen: ReplicaWarning[];
  readonly onWarning: (warning: ReplicaWarning) => void;
} {
  const seen: ReplicaWarning[] = [];
  return { seen, onWarning: (warning) => void seen.push(warning) };
}

describe('a replica', () => {
  it('calls onLeaderChanged for each change of leader, and updates its counters', async () => {
    const cluster = await TestCluster.start({ machine });
    const oldLeader = cluster.leader!;
    const id = cluster.running.find((other) => other !== oldLeader)!;
    const leaders: (string | null)[] = [];
    await cluster.restart(id, { onLeaderChanged: (leader) => leaders.push(leader) });
    await cluster.settle();

    await cluster.crash(oldLeader);
    await cluster.until(cluster.replica(id).propose(COMMAND));
    // The restarted follower finds the old leader, loses it, and finds the new one.
    expect(leaders).toEqual([oldLeader, null, cluster.leader]);

    const counters = cluster.replica(id).counters();
    // Losing the leader does not count as a change.
    expect(counters).toMatchObject({
      leaderChanges: 2,
      entriesApplied: cluster.replica(id).status().appliedIndex,
    });
    expect(Math.min(counters.messagesSent, counters.messagesReceived, counters.diskWrites)).toBeGreaterThan(
      0,
    );
    expect(cluster.replica(cluster.leader!).counters().elections).toBeGreaterThan(0);
  });

  it('honors electionTimeoutMs, and warns about a peer with different timeouts', async () => {
    const { seen, onWarning } = collectWarnings();
    const cluster = await TestCluster.start({
      machine,
      electionTimeoutMs: 2_000,
      heartbeatMs: 100,
      onWarning,
    });

    // There is no new leader 1,800 ms after the crash, because the timeout is 2,000 ms.
    const oldLeader = cluster.leader!;
    await cluster.crash(oldLeader);
    await cluster.advance(1_800);
    expect([cluster.leader, seen]).toEqual([null, []]);
    await cluster.settle();

    // The old leader returns with another heartbeat interval.
    await cluster.restart(oldLeader, { heartbeatMs: 200 });
    await cluster.settle();
    expect(seen).toContainEqual({
      code: 'timings-differ',
      message: expect.stringContaining(`${oldLeader} runs with electionTimeoutMs 2000 and heartbeatMs 200`),
    });
  });

  it.each([
    [{ electionTimeoutMs: 200, heartbeatMs: 100 }, 'at least three heartbeats (300), not 200'],
    [{ heartbeatMs: 5 }, 'heartbeatMs must be from tickMs (10)'],
    [{ electionTimeoutMs: Number.NaN }, 'electionTimeoutMs must be from'],
  ])('rejects the invalid timeouts %o', async (options, message) => {
    await expect(TestCluster.start({ machine, ...options })).rejects.toThrow(message);
  });

  it.each([
    ['throws at once', () => JSON.parse('{') as never],
    [
      'throws at a later piece',
      function* () {
        yield COMMAND;
        throw new Error('no more');
      },
    ],
    ['yields a string', () => ['text']],
    ['is async', async () => [COMMAND]],
  ])('keeps running if takeSnapshot %s, and retries later', async (_, takeSnapshot) => {
    const { seen, onWarning } = collectWarnings();
    const cluster = await TestCluster.start({ machine, nodes: ['n1'], snapshotEveryBytes: 500, onWarning });
    const replica = cluster.replica('n1');
    Object.assign(cluster.machine('n1'), { takeSnapshot });

    for (let expectedCount = 1; expectedCount <= 30; expectedCount += 1)
      expect(await cluster.until(replica.propose(COMMAND))).toBe(expectedCount);
    await expect(cluster.until(replica.takeSnapshot())).rejects.toThrow('takeSnapshot threw');
    expect(seen.map(({ code }) => code)).toEqual(['snapshot-failed']);

    // With the machine's own method back, the retry succeeds.
    Reflect.deleteProperty(cluster.machine('n1'), 'takeSnapshot');
    await cluster.until(() => replica.counters().snapshotsTaken === 1);
    await cluster.restart('n1');
    await cluster.settle();
    expect(cluster.machine('n1').items).toHaveLength(30);
  });

  it('reports its removal in its status, also after a restart', async () => {
    const cluster = await TestCluster.start({ machine });
    const id = cluster.running.find((other) => other !== cluster.leader)!;
    await cluster.until(cluster.replica(cluster.leader!).removeMember(id));
    for (const restarts of [false, true]) {
      if (restarts) await cluster.restart(id);
      await cluster.advance(1_000);
      expect(cluster.replica(id).status()).toMatchObject({
        removed: true,
        problems: [expect.stringContaining('was removed')],
      });
    }
  });
});

describe('a non-voting member', () => {
  it('serves commands and reads without a vote, survives a lost disk, and can be promoted', async () => {
    const cluster = await TestCluster.start({ machine, nodes: ['n1'] });
    await cluster.restart('n1', { joining: true });
    await cluster.settle();
    const roles = () =>
      cluster
        .replica('n1')
        .status()
        .members.map(({ role }) => role);

    await cluster.until(cluster.replica('n1').addMember('n2', '', { voter: false }));

    // Each round proposes one command on n2 and one on n1, so those of n2 are the first and the third. The
    // second round starts with a wiped disk.
    for (const expectedCount of [1, 3]) {
      await cluster.restart('n2');
      await cluster.advance(2_000);
      expect(await cluster.until(cluster.replica('n2').propose(COMMAND))).toBe(expectedCount);
      await cluster.until(cluster.replica('n2').read());
      expect([roles(), cluster.replica('n2').status().problems]).toEqual([['voter', 'learner'], []]);
      await cluster.wipe('n2');
      await cluster.until(cluster.replica('n1').propose(COMMAND));
    }

    // Adding the member again, as a voter, promotes it.
    await cluster.restart('n2');
    await cluster.until(cluster.replica('n1').addMember('n2'));
    await cluster.settle();
    expect(roles()).toEqual(['voter', 'voter']);
  });
});

describe('foundCluster', () => {
  it('bootstraps a cluster from a machine’s state, and never overwrites a folder', async () => {
    const options = { id: 'n1', nodes: ['n1', 'n2'], folder: join(temporaryFolder(), 'new', 'n1') };
    await foundCluster({ ...options, machine: Object.assign(new ListMachine(), { items: [7, 8] }) });

    const list = new ListMachine();
    const replica = await startReplica({
      ...options,
      machine: list,
      network: () => ({ send() {}, setPeers() {} }),
    });
    await replica.propose(COMMAND);
    await replica.stop();
    expect(list.items).toEqual([7, 8, 1]);

    await expect(foundCluster({ ...options, machine: list })).rejects.toThrow('already exists');
  });
});
