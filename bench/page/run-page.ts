import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Browser } from 'playwright-core';
import { RealCluster } from '../../test/support/real-cluster.ts';
import { startChromium } from '../../test/web/browsers/installed-browsers.ts';
import { fillFullChat, fillSmallChat, postUnreadMessages, type Chat } from './chats.ts';
import type { Costs, PageRound, RunPage } from './page-report.ts';
import { LAPTOP, measureVisit, signIn } from './visit.ts';

const BUILD = fileURLToPath(new URL('../../bin/build.js', import.meta.url));

/** Visits the two chats by turns, under the newest rules, even if they are unreleased. */
export const runPage: RunPage = async (rounds, say, signal) => {
  // A node with unreleased rules serves the page from the build, even if that is stale.
  execFileSync(process.execPath, [BUILD]);

  const clusters: RealCluster[] = [];
  const browser = await startChromium();
  // This makes a running visit fail at once.
  signal.addEventListener('abort', () => void browser.close());

  const prepare = async (fill: (cluster: RealCluster) => Promise<Chat>): Promise<() => Promise<Costs>> => {
    const cluster = await RealCluster.launch({ nodes: 1, nextRules: true });
    clusters.push(cluster);
    return visitorOf(browser, await fill(cluster));
  };

  try {
    say('filling the chats');
    const visitSmall = await prepare(fillSmallChat);
    const visitFull = await prepare(fillFullChat);

    say('warming up');
    await visitSmall();
    await visitFull();

    const results: PageRound[] = [];
    for (let round = 1; round <= rounds; round += 1) {
      say(`round ${round} of ${rounds}`);
      results.push({ small: await visitSmall(), full: await visitFull() });
    }
    return results;
  } finally {
    await browser.close();
    await Promise.all(clusters.map((cluster) => cluster.remove()));
  }
};

/** Signs in once. Returns a function that measures a visit. */
async function visitorOf(browser: Browser, chat: Chat): Promise<() => Promise<Costs>> {
  const context = await browser.newContext(LAPTOP);
  await signIn(context, chat);

  return async () => {
    await postUnreadMessages(chat);
    return measureVisit(context, chat);
  };
}
