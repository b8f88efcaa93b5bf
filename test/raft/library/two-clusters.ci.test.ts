/* The founders of a cluster add members, and lose their disks. Without `joining`, they found another. */

import { describe, expect, it } from 'vitest';
import type { ReplicaWarning } from '../../../src/raft/index.ts';
import { TestCluster } from '../../../src/raft/testing/index.ts';
import { ListMachine } from '../testing/list-machine.ts';

async function grownCluster() {
  const warnings: string[] = [];
  const optionsOf = (id: string) => ({
    onWarning: ({ code }: ReplicaWarning) => warnings.push(`${id} ${code}`),
  });
  const cluster = await TestCluster.start({
    machine: () => new ListMachine(),
    nodes: ['n1'],
    ...optionsOf('n1'),
  });
  const propose = (id: string, item: number) =>
    cluster.until(cluster.replica(id).propose(Uint8Array.of(item)));

  await propose('n1', 1);
  expect(warnings).toEqual([]);

  for (const id of ['n2', 'n3']) {
    await cluster.until(cluster.replica('n1').addMember(id));
    await cluster.restart(id, optionsOf(id));
    await cluster.settle();
  }
  return { cluster, warnings, propose };
}

/** The ways in which the emptied n1 starts. */
const STARTS: Readonly<Record<string, (cluster: TestCluster<ListMachine>) => Promise<void>>> = {
  'with a lower term': (cluster) => cluster.restart('n1'),

  async 'with a higher term'(cluster) {
    cluster.network.isolate('n1');
    for (let election = 0; election < 6; election += 1) {
      await cluster.restart('n1');
      await cluster.until(() => cluster.replica('n1').status().ready);
    }
    cluster.network.heal();
  },

  async 'over connections that were opened while it was empty'(cluster) {
    cluster.stalledDisks.add('n1');
    await cluster.restart('n1');
    await cluster.advance(100);
    cluster.stalledDisks.clear();
  },
};

describe('the founder of a grown cluster', () => {
  it('warns at each start until joining is on', async () => {
    const { cluster, warnings } = await grownCluster();
    for (const joining of [false, true]) {
      await cluster.restart('n1', { joining });
      await cluster.settle();
    }
    expect(warnings).toEqual(['n1 joining-off', 'n1 joining-off']);
  });

  it.each(Object.entries(STARTS))('meets its old cluster %s, and both report it', async (_, start) => {
    const { cluster, warnings, propose } = await grownCluster();
    const problems = () => cluster.running.map((id) => cluster.replica(id).status().problems.join());
    const items = () => cluster.running.map((id) => cluster.machine(id).items);
    await cluster.wipe('n1');
    await cluster.settle();

    await start(cluster);
    await propose('n1', 7);
    await propose('n2', 2);

    // The report outlasts the ten seconds for which a single contact is remembered.
    await cluster.advance(11_000);
    expect(items()).toEqual([[7], [1, 2], [1, 2]]);
    expect(problems()).toEqual(
      ['n2 and n3', 'n1', 'n1'].map((who) => expect.stringContaining(`${who} belongs to another cluster`)),
    );
    expect(warnings).toEqual(expect.arrayContaining(cluster.running.map((id) => `${id} other-cluster`)));

    await cluster.wipe('n1');
    await cluster.restart('n1', { joining: true });
    await cluster.settle();
    expect(cluster.machine('n1').items).toEqual([1, 2]);
    expect(problems()).toEqual(['', '', '']);
  });
});

describe('two nodes that connected while both were empty', () => {
  it.each([
    ['is still joining the old cluster', ['n1', 'n3']],
    ['has joined the old cluster', ['n1']],
  ])('stay apart if one that %s is invited to a new cluster', async (_, stalled) => {
    const founders = ['n1', 'n2', 'n3'];
    const cluster = await TestCluster.start({
      machine: () => new ListMachine(),
      nodes: founders,
      onWarning: () => undefined,
    });
    const propose = (id: string, item: number) =>
      cluster.until(cluster.replica(id).propose(Uint8Array.of(item)));

    // Seven voters survive the loss of the three founders' disks.
    await propose('n1', 1);
    for (const id of ['n4', 'n5', 'n6', 'n7']) {
      await cluster.until(cluster.replica(cluster.replica('n1').status().leader ?? '').addMember(id));
      await cluster.restart(id);
      await cluster.settle();
    }
    for (const id of founders) await cluster.wipe(id);
    await cluster.settle();

    // Only n3 hears from the old cluster. n1 has seen it empty by then, and founds a new one.
    const isOld = (id: string) => !founders.includes(id);
    const isCut = (one: string, other: string) => ['n1', 'n2'].includes(one) && isOld(other);
    cluster.network.reaches = (from, to) => !isCut(from, to) && !isCut(to, from);
    for (const id of stalled) cluster.stalledDisks.add(id);
    for (const id of founders) await cluster.restart(id);
    await cluster.advance(100);
    cluster.stalledDisks.delete('n1');
    await cluster.advance(100);
    cluster.stalledDisks.clear();

    await propose('n1', 7);
    await propose('n4', 2);
    await cluster.advance(11_000);
    expect(['n1', 'n3', 'n4'].map((id) => cluster.machine(id).items)).toEqual([[7], [1, 2], [1, 2]]);
    expect(cluster.replica('n1').status().problems.join()).toContain('n3 belongs to another cluster');
    expect(cluster.replica('n3').status().problems.join()).toContain('n1 and n2 belongs to another cluster');
  });
});
