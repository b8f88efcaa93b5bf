/*
 * `TestCluster` is the public test kit: replicas with a simulated network, disks and clock. `until` advances
 * simulated time until a promise settles or a condition holds. `network.isolate()` without a node ends the
 * isolation. `ListMachine` appends each command's first byte to `items`.
 */

import { describe, expect, it } from 'vitest';
import { DiskError, type RunningReplica } from '../../../src/raft/index.ts';
import { TestCluster } from '../../../src/raft/testing/index.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { unexplained } from '../library/explains-itself.ts';
import { ListMachine } from './list-machine.ts';
import { seedOfRun } from '../../support/generated-runs.ts';

const machine = (): ListMachine => new ListMachine();

/**
 * Proposes 60 commands under random faults. Returns the final state, the acknowledged commands and the
 * simulated time at the end.
 */
async function runWithFaults(
  seed: number,
): Promise<{ items: readonly number[]; done: readonly number[]; endMs: number }> {
  const cluster = await TestCluster.start({ machine, seed, snapshotEveryBytes: 500 });
  Object.assign(cluster.network, { loss: 0.1, duplication: 0.1, jitterMs: 8 });

  // Includes the replicas that have crashed or failed since.
  const replicas = new Set<RunningReplica<number>>();
  const expectExplanations = (): void => {
    for (const id of cluster.running) replicas.add(cluster.replica(id));
    const statuses = [...replicas].map((replica) => replica.status());
    expect(statuses.flatMap((status) => unexplained(status) ?? [])).toEqual([]);

    const ended = statuses.filter(({ waitingFor }) => waitingFor?.startsWith('a restart'));
    expect(ended).toHaveLength(replicas.size - cluster.running.length);
  };

  const done: number[] = [];
  for (let command = 0; command < 60; command += 1) {
    const id = `n${1 + cluster.random.below(3)}`;
    // One draw of twelve picks the fault. Draws of 5 and more cause none.
    const fault = cluster.random.below(12);
    if (fault === 0) cluster.network.isolate(id);
    if (fault === 1 || fault === 2) cluster.network.isolate();
    if (fault === 3) cluster.disk(id).failNext('sync');
    if (fault === 4 || !cluster.running.includes(id)) await cluster.restart(id);
    cluster
      .replica(id)
      .propose(Uint8Array.of(command))
      .then(
        () => done.push(command),
        () => undefined,
      );
    expectExplanations();
    await cluster.advance(cluster.random.below(120));
  }

  cluster.network.heal();
  // A disk failure that was injected but has not happened yet can still stop a node, so restart nodes for
  // several rounds.
  for (let round = 0; round < 8; round += 1) {
    for (const id of ['n1', 'n2', 'n3']) if (!cluster.running.includes(id)) await cluster.restart(id);
    await cluster.advance(100);
  }
  await cluster.settle();
  return { items: cluster.machine(cluster.leader!).items, done, endMs: cluster.clock.nowMs };
}

describe('TestCluster', () => {
  it.each(Array.from({ length: randomRuns(24) }, (_, run) => seedOfRun(run)))(
    'applies each acknowledged command once under faults, seed %i',
    async (seed) => {
      // Unlucky faults can keep a cluster down, which proves nothing. Such a run is followed by another.
      let mostDone = 0;
      for (let run = 0; run < 10 && mostDone <= 10; run += 1) {
        const { items, done } = await runWithFaults(seed + 1_000 * run);
        expect(items).toEqual(expect.arrayContaining([...done]));
        expect(new Set(items).size).toBe(items.length);
        mostDone = Math.max(mostDone, done.length);
      }
      expect(mostDone).toBeGreaterThan(10);
    },
  );

  it('repeats a run exactly for the same seed', async () => {
    expect(await runWithFaults(99)).toEqual(await runWithFaults(99));
  });

  it('times out in simulated time, and describes each node in the error', async () => {
    const cluster = await TestCluster.start({ machine });
    cluster.network.isolate('n1');
    const read = cluster.replica('n1').read({ signal: cluster.clock.timeout(500) });
    await expect(cluster.until(read)).rejects.toMatchObject({ code: 'NOT_DONE' });
    await expect(cluster.until(() => false, 100)).rejects.toThrow(/after 100 simulated ms. n1: /);
  });

  it('heals everything, or only partitions', async () => {
    const { network } = await TestCluster.start({ machine });
    Object.assign(network, { loss: 0.1, duplication: 0.2 });
    network.isolate('n1');
    network.heal({ onlyPartitions: true });
    expect([network.reaches('n1', 'n2'), network.loss, network.duplication]).toEqual([true, 0.1, 0.2]);

    network.heal();
    expect([network.loss, network.duplication]).toEqual([0, 0]);
  });

  it('simulates stalled, full and failing disks', async () => {
    const cluster = await TestCluster.start({ machine, nodes: ['n1'] });
    const replica = cluster.replica('n1');
    // A stalled disk delays a proposal.
    cluster.stalledDisks.add('n1');
    const proposal = replica.propose(Uint8Array.of(1));
    await expect(cluster.until(proposal, 200)).rejects.toThrow('Still waiting');
    cluster.stalledDisks.clear();
    expect(await cluster.until(proposal)).toBe(1);

    // A full disk raises an alarm, which ends when there is space again.
    const alarms: string[] = [];
    await cluster.restart('n1', { onDiskAlarm: ({ state }) => alarms.push(state) });
    cluster.disk('n1').freeBytes = 0;
    for (let count = 0; count < 8; count += 1)
      cluster
        .replica('n1')
        .propose(new Uint8Array(100_000))
        .catch(() => undefined);
    await cluster.until(() => alarms.includes('begun'));
    cluster.disk('n1').freeBytes = Infinity;
    await cluster.until(() => alarms.includes('over'));

    // A failed sync stops the node.
    cluster.disk('n1').failNext('sync');
    cluster
      .replica('n1')
      .propose(Uint8Array.of(2))
      .catch(() => undefined);
    expect(await cluster.until(cluster.replica('n1').failed)).toBeInstanceOf(DiskError);
    expect(() => cluster.replica('n1')).toThrow(/because it failed: .*restart\('n1'\)/);
    await expect(cluster.settle(10)).rejects.toThrow('n1: down.');
  });

  it('fails the test if a state machine throws or is not deterministic', async () => {
    // The machine of n2 ignores every command.
    const divergent = await TestCluster.start({
      machine: (id) => Object.assign(new ListMachine(), id === 'n2' ? { apply: () => 0 } : {}),
    });
    await divergent.until(divergent.replica('n1').propose(Uint8Array.of(1)));
    await expect(divergent.settle()).rejects.toThrow('their states differ');

    divergent.machine('n1').apply = () => {
      throw new Error('cannot apply');
    };
    await expect(divergent.until(divergent.replica('n1').propose(Uint8Array.of(1)))).rejects.toThrow(
      'cannot apply',
    );
  });
});
