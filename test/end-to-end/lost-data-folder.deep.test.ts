/*
 * Deletes or swaps the data folder of a stopped node. Membership is tied to the folder's ID, so a node with
 * another folder may vote only after the cluster has admitted it again.
 */

import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const UNAVAILABLE = /^The service is unavailable, nothing was done: /;

let clusterToRemove: RealCluster | undefined;

afterEach(async () => {
  await clusterToRemove?.remove();
  clusterToRemove = undefined;
});

async function launchCluster(): Promise<RealCluster> {
  clusterToRemove = await RealCluster.launch({ timings: { commandTimeoutMs: 500 } });
  return clusterToRemove;
}

/**
 * Kills the third node, so that the majority needs the repaired one. Then checks that this node has the data
 * and accepts writes.
 */
async function expectMajorityWith(cluster: RealCluster, repaired: string, other: string): Promise<void> {
  const third = cluster.ids.find((id) => id !== repaired && id !== other) ?? '';
  await cluster.kill(third);
  await until('the two agree on a leader', async () => {
    const [one, two] = await Promise.all([repaired, other].map((id) => cluster.status(id)));
    return one?.leader !== null && one?.leader === two?.leader && one?.leader !== third;
  });
  const client = await cluster.connect(repaired);
  await until(
    'the repaired node answers',
    async () => (await client.ask('2')) === 'Showing all accounts: wayne,mason',
  );
  expect(await client.ask('1|eve')).toBe('Success New Account Creation! Your new Account ID: eve123');
}

describe('a node that lost its data folder', () => {
  it('gets the data from the other nodes, and becomes a voter again', async () => {
    const cluster = await launchCluster();
    const client = await cluster.connect('n1');
    await client.ask('1|wayne');

    // While n2 is down, it loses its folder and misses the creation of mason.
    await cluster.kill('n2');
    rmSync(cluster.dataDir('n2'), { recursive: true });
    await cluster.leader();
    const onN3 = await cluster.connect('n3');
    await until('n3 serves clients', async () => /wayne/.test(await onN3.ask('2')));
    expect(await onN3.ask('1|mason')).toBe('Success New Account Creation! Your new Account ID: mason123');
    const folderBefore = (await cluster.status('n1'))?.members.find(({ id }) => id === 'n2')?.folderId;

    cluster.start('n2');
    await cluster.untilVoting('n2');
    await cluster.untilLogged('n2', 'is now a voter');
    const { members = [], membershipCommitted } = (await cluster.status('n1')) ?? {};
    expect(membershipCommitted).toBe(true);
    expect(members.map(({ id, role }) => [id, role])).toEqual(cluster.ids.map((id) => [id, 'voter']));
    expect(members.find(({ id }) => id === 'n2')?.folderId).not.toBe(folderBefore);

    await expectMajorityWith(cluster, 'n2', 'n1');
  });

  it("does not vote with a copy of another node's folder, and is repaired", async () => {
    const cluster = await launchCluster();
    const client = await cluster.connect('n1');
    await client.ask('1|wayne');
    await client.ask('1|mason');
    await cluster.hashesAtOneIndex();

    // n2's folder is replaced by a copy of n3's, without its lock. n3 stays down for now.
    await cluster.kill('n3');
    await cluster.kill('n2');
    rmSync(cluster.dataDir('n2'), { recursive: true });
    cpSync(cluster.dataDir('n3'), cluster.dataDir('n2'), { recursive: true });
    rmSync(join(cluster.dataDir('n2'), 'lock'), { recursive: true, force: true });

    cluster.start('n2');
    await cluster.untilLogged('n2', 'waiting for its cluster to admit it');
    // n2 runs on n3's folder, so n1 and n2 must not form a majority.
    expect(await (await cluster.connect('n1')).ask('2')).toMatch(UNAVAILABLE);

    cluster.start('n3');
    await cluster.untilVoting('n2');
    await expectMajorityWith(cluster, 'n2', 'n1');
  });

  it('does not bootstrap a new cluster with a second empty node, and the third node waits', async () => {
    const cluster = await launchCluster();
    const client = await cluster.connect('n3');
    await client.ask('1|wayne');
    await cluster.hashesAtOneIndex();

    // Two of the three nodes lose their data.
    await cluster.killAll();
    const emptied = ['n1', 'n2'];
    for (const id of emptied) rmSync(cluster.dataDir(id), { recursive: true });
    cluster.startAll();
    await until('n3 reports that only it has the data', async () =>
      (await cluster.status('n3'))?.waitingFor?.includes('only n3 has the data of this cluster'),
    );

    // No node serves the chat. Each has logged the start of a cluster only once, at the first launch.
    for (const id of cluster.ids) {
      expect(await (await cluster.connect(id)).ask('2')).toMatch(UNAVAILABLE);
      expect((await cluster.status(id))?.accounts).toBe(0);
      expect(cluster.linesOf(id).filter((line) => line.includes('the cluster has started'))).toHaveLength(1);
    }
  });
});
