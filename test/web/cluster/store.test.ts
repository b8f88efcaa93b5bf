/*
 * `History` collects the nodes' samples (periodic status messages) for the charts of the cluster page, in one
 * column for each half second.
 */

import { expect, it } from 'vitest';
import { History } from '../../../src/web/cluster/store.ts';
import { sampleWith } from './recorded-failover.ts';

const START_MS = 1_000_000;

it("History shows the leader's rate and commit time, with a gap while there was no leader", () => {
  const history = new History();
  // 50 commands in 100 ms are 500 per second. `most` is the slowest commit.
  const meters = { overMs: 100, commands: 50, committed: 5, commitMs: { median: 2, most: 9 }, syncMs: null };
  for (let ms = 0; ms < 3_000; ms += 100) {
    const atMs = START_MS + ms;
    const role = ms < 1_000 || ms >= 2_000 ? 'leader' : 'follower';
    history.add(sampleWith({ node: 'n2', role, meters }), atMs);
    history.add(sampleWith({ node: 'n1', meters: { ...meters, commitMs: null } }), atMs);
  }
  const { seconds, rate, slowestCommitMs } = history.columns(START_MS + 3_000);
  expect(seconds).toHaveLength(6);
  expect(rate).toEqual([500, 500, null, null, 500, 500]);
  expect(slowestCommitMs).toEqual([9, 9, null, null, 9, 9]);
});

it("History takes a follower's lag from its own sample until a new leader has reached it", () => {
  const history = new History();
  history.add(sampleWith({ node: 'n3', lastIndex: 990 }), START_MS);
  const peers = [
    { id: 'n1', heardMs: 1, matchIndex: 995, nextIndex: 996 },
    { id: 'n3', heardMs: null, matchIndex: 0, nextIndex: 1_000 },
  ];
  history.add(sampleWith({ node: 'n2', role: 'leader', lastIndex: 1_000, peers }), START_MS);
  const { lag } = history.columns(START_MS + 500);
  expect([...lag]).toEqual([
    ['n1', [5]],
    ['n2', [0]],
    ['n3', [10]],
  ]);
});

it('History keeps only the last five minutes', () => {
  const history = new History();
  for (let ms = 0; ms < 600_000; ms += 500) history.add(sampleWith({ node: 'n2', role: 'leader' }), ms);
  expect(history.columns(600_000).seconds).toHaveLength(600);
});
