import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../../src/config/address.ts';
import { Command } from '../../support/command.ts';
import { IS_DEEP } from '../../support/random-runs.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { until } from '../../support/until.ts';
import { findChromium, startChromium } from '../browsers/installed.ts';

const chromium = findChromium();
const TIMEOUT_MS = 120_000;

/** Its configuration and folder: the processes are those of `conclave up`. */
let cluster: RealCluster;
let up: Command;
let browser: Browser;
/** The page that `up` serves, with its buttons. */
let page: Page;
let problems: string[];

async function open(url: string): Promise<Page> {
  const context = await browser.newContext();
  const opened = await context.newPage();
  opened.setDefaultTimeout(TIMEOUT_MS);
  opened.on('pageerror', (error) => problems.push(String(error.stack)));
  await opened.goto(url);
  return opened;
}

/** Who leads, as a page says; undefined while it names nobody. */
async function leaderOn(shown: Page): Promise<string | undefined> {
  return /^leader (\S+),/.exec((await shown.locator('h1').textContent()) ?? '')?.[1];
}

const leader = (shown: Page, notThis = ''): Promise<string> =>
  until(`the page names a leader other than "${notThis}"`, async () => {
    const named = await leaderOn(shown);
    return named === notThis ? undefined : named;
  });

const press = (word: string, node: string): Promise<void> =>
  page.getByRole('button', { name: `${word}: ${node}` }).click();

const badge = (node: string, word: string): Promise<void> =>
  page.getByRole('article', { name: node }).getByText(word, { exact: true }).waitFor();

/** Whom all nodes follow, once the page has heard of it, too: on a busy machine leadership may move by itself. */
const settledLeader = (): Promise<string> =>
  until('all nodes follow one leader, whom the page names', async () => {
    const statuses = await Promise.all(cluster.ids.map((id) => cluster.status(id)));
    const named = await leaderOn(page);
    return statuses.every((status) => status?.leader === named) && named;
  });

describe.skipIf(chromium === null)('the cluster page, in a browser', () => {
  beforeAll(async () => {
    problems = [];
    cluster = await RealCluster.prepare();
    up = new Command(['up'], cluster.folder);
    browser = await startChromium(chromium ?? '');
    const [, link = ''] = await up.untilPrinted(/cluster page +(\S+)/);
    page = await open(link);
    await leader(page);
  });

  afterAll(async () => {
    await browser.close();
    // It lets go those that are paused, which could not end otherwise.
    up.signal('SIGINT');
    await up.ended;
    await cluster.remove();
  });

  it('kills the leader, names the next one, and tells how it came to lead; the button brings the dead one back', async () => {
    const old = await settledLeader();
    const pid = (await cluster.status(old))?.pid;
    await press('Kill', old);
    const next = await leader(page, old);
    expect(await cluster.status(old)).toBeUndefined();
    expect((await cluster.status(next))?.role).toBe('leader');
    await badge(old, 'down');
    const card = page.getByRole('region', { name: 'Failovers' }).getByRole('article');
    await card.getByText(`${old} died, ${next} leads`).waitFor();
    await card.getByText(`${next} has the votes of a majority`).waitFor();
    await card.getByText('clients get responses again').waitFor();

    const opening = page.waitForEvent('popup');
    await card.getByRole('link', { name: 'Show every step' }).click();
    const steps = await opening;
    await steps.getByRole('heading', { name: /has 2 of 3 votes/ }).waitFor();
    await steps.locator('svg circle').first().waitFor();
    await steps.close();

    await press('Bring back', old);
    await badge(old, 'follower');
    expect((await cluster.status(old))?.pid).not.toBe(pid);
  });

  it.runIf(IS_DEEP)('pauses the leader: it says nothing more, and follows when it goes on', async () => {
    const old = await settledLeader();
    await press('Pause', old);
    await badge(old, 'paused');
    await leader(page, old);
    expect(await cluster.status(old)).toBeUndefined();
    await press('Resume', old);
    await badge(old, 'follower');
  });

  it.runIf(IS_DEEP)(
    'cuts the leader off: it lives, hears nobody, and its clients hear nothing until it is connected again',
    async () => {
      const old = await settledLeader();
      const client = await cluster.connect(old);
      await press('Cut off', old);
      await badge(old, 'cut off');
      const next = await leader(page, old);
      await until(`${old} has given up leading`, async () => (await cluster.status(old))?.leader === null);
      expect((await cluster.status(next))?.leader).toBe(next);
      let answer: string | undefined;
      const asked = client.ask('2').then((line) => {
        answer = line;
      });
      // Time enough for an answer: the other nodes give theirs.
      await (await cluster.connect(next)).ask('2');
      expect(answer).toBeUndefined();
      await press('Reconnect', old);
      await asked;
      await badge(old, 'follower');
    },
  );

  it.runIf(IS_DEEP)('lives on when the node that served it dies, and names the new leader', async () => {
    const server = await settledLeader();
    const watching = await open(`http://${formatAddress(cluster.node(server).http)}/cluster`);
    expect(await watching.getByRole('button', { name: /Kill/ }).count()).toBe(0);
    const { pid = 0 } = (await cluster.status(server)) ?? {};
    process.kill(pid, 'SIGKILL');
    await until('both pages name the same new leader', async () => {
      const [here, there] = await Promise.all([leaderOn(watching), leaderOn(page)]);
      return here !== undefined && here !== server && here === there;
    });
    await watching.close();
    await press('Bring back', server);
    await badge(server, 'follower');
  });

  it.runIf(IS_DEEP)(
    'has buttons only for whoever opened the link first; the next link is printed',
    async () => {
      const links = [...up.stdout.matchAll(/http:\/\/localhost:\d+\/cluster#\S+/g)].map(([link]) => link);
      expect(links).toHaveLength(2);
      const late = await open(links[0] ?? '');
      await late.getByText('This link was already used').waitFor();
      expect(await late.getByRole('button', { name: /Kill/ }).count()).toBe(0);
      const again = await open(links[1] ?? '');
      await again.getByRole('button', { name: 'Kill: n1' }).waitFor();
      await page.reload();
      await page.getByRole('button', { name: 'Kill: n1' }).waitFor();
      await Promise.all([late.close(), again.close()]);
    },
  );

  it.runIf(IS_DEEP).each(['light', 'dark'] as const)(
    'has nothing serious for axe to find in the %s',
    async (colorScheme) => {
      await page.emulateMedia({ colorScheme });
      await page.getByText('Show as a table').click();
      await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core'), 'utf8'));
      const { violations } = (await page.evaluate('axe.run()')) as {
        violations: { id: string; impact: string; nodes: { html: string; failureSummary: string }[] }[];
      };
      const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical');
      expect(serious.map(({ id, nodes }) => [id, nodes[0]?.html, nodes[0]?.failureSummary])).toEqual([]);
    },
  );

  it('has had no errors', () => {
    expect(problems).toEqual([]);
  });
});
