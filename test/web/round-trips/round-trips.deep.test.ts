/*
 * The page's round trips after both kinds of failover, and in a team of ten times the size.
 *
 * If a room's unread lines do not fit the screen, each visible mention can add a round trip that marks it as
 * read. Activity takes one for each further page of unread entries. New messages go ahead of both.
 *
 * `fifty-pages.deep.test.ts` checks that fifty pages that return at once from one address get no refusal
 * under the default limits.
 */

import { expect, it, onTestFinished } from 'vitest';
import { DEATHS, takeDown } from '../../support/deaths.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { startChromium } from '../browsers/installed-browsers.ts';
import { roundTripsUntilRest } from './held-socket.ts';
import { STEADY_TIMINGS, TEAM, expectAtMost, load, returningUser, runAll } from './team.ts';

const SIZES = [
  { ...TEAM, factor: 1 },
  { rooms: 300, directs: 100, people: 400, factor: 2 },
];

it.each(DEATHS.flatMap((death) => SIZES.map((size) => ({ death, ...size }))))(
  'the page needs few round trips with $rooms rooms and a $death node (needs Chromium)',
  async ({ death, factor, ...size }) => {
    const cluster = await RealCluster.launch({ timings: STEADY_TIMINGS });
    onTestFinished(() => cluster.remove());
    const browser = await startChromium();
    onTestFinished(() => browser.close());
    const ownNode = await cluster.follower();
    const { ann, address } = await returningUser(cluster, browser, ownNode, size);

    expectAtMost('a load', 5 * factor, await load(ann, address));

    await ann.openConversation('#r1');
    expectAtMost('another room', 3 * factor, await roundTripsUntilRest(ann.page));

    const leader = await cluster.leader();
    await cluster.kill(leader);
    await cluster.leader();
    expectAtMost('the leader dies', 7 * factor, await roundTripsUntilRest(ann.page));

    cluster.start(leader);
    await cluster.untilReady();
    await takeDown(cluster, ownNode, death);
    await expect.poll(() => ann.connectionState()).not.toBe('connected');
    await runAll(cluster, ['0|p0123', '3|ann|after the failover']);
    expectAtMost("the page's node dies", 7 * factor, await roundTripsUntilRest(ann.page));

    await ann.page.locator('nav').getByText('after the failover').waitFor({ state: 'attached' });
    expect(ann.errors).toEqual([]);
  },
);
