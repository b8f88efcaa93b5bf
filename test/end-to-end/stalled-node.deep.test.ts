/* Tests what a real node reports after its process was stopped for a while. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

/** This is longer than a peer waits for a receipt, and more than a clock may be off. */
const STALL_MS = 5_000;

it('a resumed leader reports no wrong clock, even before its peers respond', async () => {
  const cluster = await RealCluster.launch();
  onTestFinished(() => cluster.remove());
  const leader = await cluster.leader();
  const peers = cluster.others(leader);

  // The peers redial the stopped leader. Their greetings then age in its sockets, and no newer ones follow.
  cluster.signal(leader, 'SIGSTOP');
  await sleep(STALL_MS);
  for (const peer of peers) cluster.signal(peer, 'SIGSTOP');
  await sleep(STALL_MS);

  cluster.signal(leader, 'SIGCONT');
  await until(`${leader} has stepped down`, async () => (await cluster.status(leader))?.leader === null);
  expect((await cluster.status(leader))?.wrongClocks).toEqual([]);

  for (const peer of peers) cluster.signal(peer, 'SIGCONT');
  await cluster.hashesAtOneIndex();
  const logs = cluster.ids.flatMap((id) => cluster.linesOf(id));
  expect(logs.filter((line) => line.includes('the clock of'))).toEqual([]);
});
