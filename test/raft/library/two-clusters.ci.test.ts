/* n1 founds a cluster alone, adds n2 and n3, and loses its disk. Without `joining`, it founds another. */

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
