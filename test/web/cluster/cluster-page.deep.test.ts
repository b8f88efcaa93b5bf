/*
 * Drives the page that shows a cluster's nodes, in a real browser. The tests share one cluster, which
 * `conclave up` runs.
 */

import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../../src/config/address.ts';
import { Command } from '../../support/command.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { until } from '../../support/until.ts';
import { runAxe } from '../accessibility.ts';
import { startChromium } from '../browsers/installed-browsers.ts';
import { Person } from '../person.ts';
import { limitFrames } from './few-frames.ts';

const TIMEOUT_MS = 120_000;

/** Provides only the configuration and the folder. `conclave up` starts the processes. */
let cluster: RealCluster;
let up: Command;
let browser: Browser;
/** The page that `conclave up` serves, with buttons that kill, pause and cut off nodes. */
let page: Page;
let pageErrors: string[];

async function open(url: string): Promise<Page> {
  const context = await browser.newContext({ reducedMotion: 'no-preference' });
  const opened = await context.newPage();
  opened.setDefaultTimeout(TIMEOUT_MS);
  opened.on('pageerror', (error) => pageErrors.push(String(error.stack)));
  await limitFrames(opened);
  await opened.goto(url);
  return opened;
}

/** The leader that the page's heading names, or undefined if it names none. */
async function leaderOn(tab: Page): Promise<string | undefined> {
  return /^leader (\S+),/.exec((await tab.locator('h1').textContent()) ?? '')?.[1];
}

const untilLeader = (tab: Page, excluded = ''): Promise<string> =>
  until(`the page names a leader other than "${excluded}"`, async () => {
    const shownLeader = await leaderOn(tab);
    return shownLeader === excluded ? undefined : shownLeader;
  });

const press = (label: string, node: string): Promise<void> =>
  page.getByRole('button', { name: `${label}: ${node}` }).click();

const untilBadge = (node: string, label: string): Promise<void> =>
  page.getByRole('article', { name: node }).getByText(label, { exact: true }).waitFor();

const latestFailover = (): Locator => page.getByRole('region', { name: 'Failovers' }).getByRole('article');

/** Waits for the card of this change of leader, and returns its title without the term. */
const titleOfFailover = (oldLeader: string, newLeader: string): Promise<string> =>
  until(`the card shows the change from ${oldLeader} to ${newLeader}`, async () => {
    const title = (await latestFailover().locator('strong').textContent()) ?? '';
    return new RegExp(`^${oldLeader} .*${newLeader}`).exec(title)?.[0];
  });

/**
 * Waits until all nodes and the page agree on the leader. On a busy machine, leadership may change at any
 * time.
 */
const settledLeader = (): Promise<string> =>
  until('all nodes follow one leader, whom the page names', async () => {
    const statuses = await Promise.all(cluster.ids.map((id) => cluster.status(id)));
    const shownLeader = await leaderOn(page);
    return statuses.every((status) => status?.leader === shownLeader) && shownLeader;
  });

describe('cluster page in Chromium', () => {
  beforeAll(async () => {
    pageErrors = [];
    cluster = await RealCluster.prepare();
    up = new Command(['up'], cluster.folder);
    browser = await startChromium();
    const [, link = ''] = await up.untilPrinted(/cluster page +(\S+)/);
    page = await open(link);
    await untilLeader(page);
  });

  afterAll(async () => {
    await browser.close();
    // On SIGINT, `up` resumes paused nodes, which could not exit otherwise.
    up.signal('SIGINT');
    await up.ended;
    await cluster.remove();
  });

  it('kills the leader, shows the steps of the failover, and restarts the killed node', async () => {
    const oldLeader = await settledLeader();
    const pid = (await cluster.status(oldLeader))?.pid;

    await press('Kill', oldLeader);
    const newLeader = await untilLeader(page, oldLeader);
    expect(await cluster.status(oldLeader)).toBeUndefined();
    expect((await cluster.status(newLeader))?.role).toBe('leader');
    await untilBadge(oldLeader, 'down');

    const card = latestFailover();
    await card.getByText(`${oldLeader} died, ${newLeader} leads`).waitFor();
    await card.getByText(`${newLeader} has the votes of a majority`).waitFor();
    await card.getByText('clients get responses again').waitFor();

    // After a reload, only the survivors have events.
    await page.reload();
    await card.getByText(`${oldLeader} died, ${newLeader} leads`).waitFor();

    const opening = page.waitForEvent('popup');
    await card.getByRole('link', { name: 'Show every step' }).click();
    const steps = await opening;
    await steps.getByRole('heading', { name: /has 2 of 3 votes/ }).waitFor();
    await steps.locator('svg circle').first().waitFor();
    await steps.close();

    await press('Bring back', oldLeader);
    await untilBadge(oldLeader, 'follower');
    // The node runs in a new process.
    expect((await cluster.status(oldLeader))?.pid).not.toBe(pid);
  });

  it('pauses the leader, which stops responding and is a follower after it resumes', async () => {
    const oldLeader = await settledLeader();
    await press('Pause', oldLeader);
    await untilBadge(oldLeader, 'paused');
    const newLeader = await untilLeader(page, oldLeader);
    const title = `${oldLeader} stopped responding, ${newLeader}`;
    expect(await titleOfFailover(oldLeader, newLeader)).toBe(title);
    expect(await cluster.status(oldLeader)).toBeUndefined();

    await press('Resume', oldLeader);
    await untilBadge(oldLeader, 'follower');
    expect(await titleOfFailover(oldLeader, newLeader)).toBe(title);
  });

  it('cuts off the leader, which steps down and replies to its clients only once reconnected', async () => {
    const oldLeader = await settledLeader();
    const client = await cluster.connect(oldLeader);
    await press('Cut off', oldLeader);
    await untilBadge(oldLeader, 'cut off');
    const newLeader = await untilLeader(page, oldLeader);
    await until(
      `${oldLeader} has given up leading`,
      async () => (await cluster.status(oldLeader))?.leader === null,
    );
    expect((await cluster.status(newLeader))?.leader).toBe(newLeader);
    const title = `${oldLeader} stopped responding, ${newLeader}`;
    expect(await titleOfFailover(oldLeader, newLeader)).toBe(title);

    // The cut-off node's client gets no reply.
    let answer: string | undefined;
    const replied = client.ask('2').then((line) => {
      answer = line;
    });
    // A round trip to another node gives the old leader enough time to reply.
    await (await cluster.connect(newLeader)).ask('2');
    expect(answer).toBeUndefined();

    await press('Reconnect', oldLeader);
    await replied;
    await untilBadge(oldLeader, 'follower');
    expect(await titleOfFailover(oldLeader, newLeader)).toBe(title);
  });

  it('keeps working and shows the new leader when the node that served it dies', async () => {
    const server = await settledLeader();
    const nodePage = await open(`http://${formatAddress(cluster.node(server).http)}/cluster`);
    // A node's own page has no buttons, unlike the page of `up`.
    expect(await nodePage.getByRole('button', { name: /Kill/ }).count()).toBe(0);

    const { pid = 0 } = (await cluster.status(server)) ?? {};
    process.kill(pid, 'SIGKILL');
    await until('both pages name the same new leader', async () => {
      const [here, there] = await Promise.all([leaderOn(nodePage), leaderOn(page)]);
      return here !== undefined && here !== server && here === there;
    });

    await nodePage.close();
    await press('Bring back', server);
    await untilBadge(server, 'follower');
  });

  it('shows buttons only to the first user of a link, and `up` prints a new link', async () => {
    // The first link was used to open `page`, which made `up` print the second.
    const links = [...up.stdout.matchAll(/http:\/\/localhost:\d+\/cluster#\S+/g)].map(([link]) => link);
    expect(links).toHaveLength(2);

    const late = await open(links[0] ?? '');
    await late.getByText('This link was already used').waitFor();
    expect(await late.getByRole('button', { name: /Kill/ }).count()).toBe(0);

    const again = await open(links[1] ?? '');
    await again.getByRole('button', { name: 'Kill: n1' }).waitFor();

    // The first user keeps the buttons.
    await page.reload();
    await page.getByRole('button', { name: 'Kill: n1' }).waitFor();
    await Promise.all([late.close(), again.close()]);
  });

  it('keeps the buttons in place and in view after failovers, at 1440 by 900 pixels', async () => {
    await page.setViewportSize({ width: 1440, height: 900 });
    const bottomOfButtons = (): Promise<number> =>
      page
        .getByRole('group', { name: 'Stop or restart n1' })
        .evaluate((buttons) => buttons.getBoundingClientRect().bottom + scrollY);
    const oldLeader = await settledLeader();
    const before = await bottomOfButtons();

    await press('Kill', oldLeader);
    await untilLeader(page, oldLeader);
    await page.locator('.failover').waitFor();
    expect(await bottomOfButtons()).toBe(before);
    expect(before).toBeLessThan(800);

    await press('Bring back', oldLeader);
    await untilBadge(oldLeader, 'follower');
  });

  it('shows the steps of an election on a phone without scrolling sideways', async () => {
    const link = await page.getByRole('link', { name: /^Show (every step|the last)/ }).getAttribute('href');
    const steps = await open(new URL(link ?? '', page.url()).href);
    await steps.setViewportSize({ width: 390, height: 844 });
    await steps.getByRole('checkbox').check();
    await steps.locator('.facts').first().waitFor();
    expect(await steps.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
    await steps.close();
  });

  it('invites a visitor of the chat to kill a node, until that is dismissed', async () => {
    await settledLeader();
    const visitor = await Person.open(cluster, 'n1', 'visitor', browser);
    await visitor.createAccount();
    const tip = visitor.page.locator('.failover-tip');
    await tip.getByText(/You are connected to n\d/).waitFor();
    // The link carries no token for the buttons.
    expect(await tip.getByRole('link').getAttribute('href')).toMatch(/^http:[^#]*\/cluster$/);

    await tip.getByRole('button', { name: 'Hide this tip' }).click();
    await tip.waitFor({ state: 'detached' });
    await visitor.page.reload();
    await visitor.page.getByRole('region', { name: 'Conversation with #general' }).waitFor();
    expect(await tip.count()).toBe(0);

    // A death is reported all the same.
    const oldLeader = await settledLeader();
    await press('Kill', oldLeader);
    await tip.getByText(new RegExp(`^${oldLeader} (died|is down)`)).waitFor();
    expect(await tip.locator('code').textContent()).toContain(` node ${oldLeader}`);
    await press('Bring back', oldLeader);
    await tip.getByText(`${oldLeader} is back.`).waitFor();
    await visitor.page.close();
  });

  it.each(['light', 'dark'] as const)(
    'has no serious axe accessibility violations in the %s theme',
    async (colorScheme) => {
      await page.emulateMedia({ colorScheme });
      await page.getByText('Show as a table').click();
      const violations = await runAxe(page);
      const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical');
      expect(serious.map(({ id, nodes }) => [id, nodes[0]?.html, nodes[0]?.failureSummary])).toEqual([]);
    },
  );

  it('threw no page errors during the tests above', () => {
    expect(pageErrors).toEqual([]);
  });
});
