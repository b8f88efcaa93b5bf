/* The page's round trips with 30 rooms and 10 direct conversations. docs/performance.md has the counts. */

import { expect, it, onTestFinished } from 'vitest';
import { RealCluster } from '../../support/real-cluster.ts';
import { startChromium } from '../browsers/installed-browsers.ts';
import { roundTripsUntilRest } from './held-socket.ts';
import { TEAM, expectAtMost, load, returningUser } from './team.ts';

it('the page needs few round trips to load, to open a room, and to reconnect (needs Chromium)', async () => {
  const cluster = await RealCluster.launch({ nodes: 1 });
  onTestFinished(() => cluster.remove());
  const browser = await startChromium();
  onTestFinished(() => browser.close());
  const { ann, address } = await returningUser(cluster, browser, 'n1', TEAM);

  expectAtMost('a load', 5, await load(ann, address));

  // Nothing has changed since, so nothing is requested twice. Without a fragment, the last room opens.
  const trips = await load(ann, new URL(address).origin);
  expectAtMost('a second load', 5, trips);
  expect.soft(trips.flat()).toEqual([...new Set(trips.flat())]);

  await ann.openConversation('#r1');
  expectAtMost('another room', 3, await roundTripsUntilRest(ann.page));

  await cluster.kill('n1');
  cluster.start('n1');
  await cluster.untilReady();
  expectAtMost('a reconnect', 7, await roundTripsUntilRest(ann.page));
  expect([await ann.connectionState(), ann.errors]).toEqual(['connected', []]);
});
