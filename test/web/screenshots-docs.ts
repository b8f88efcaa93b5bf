import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Browser, Page } from 'playwright-core';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { onClusterPage } from './cluster/screenshots.ts';
import { Person } from './person.ts';

const WIDTH = 1_180;
const FAILOVERS = 5;
/** How long the page stays hidden before the leader is killed, and again afterwards. */
const CALM_MS = 2_000;

/** Takes chat.png and cluster.png. */
export async function takeForDocs(browser: Browser, folder: string): Promise<void> {
  const cluster = await RealCluster.launch();
  try {
    await takeChat(cluster, browser, join(folder, 'chat.png'));
  } finally {
    await Promise.all(browser.contexts().map((context) => context.close()));
    await cluster.remove();
  }
  await onClusterPage(browser, (page) => takeFailover(page, join(folder, 'cluster.png')));
}

/** Takes a screenshot of a team's room, right after the page's node was killed. */
async function takeChat(cluster: RealCluster, browser: Browser, path: string): Promise<void> {
  const [own = '', other = ''] = cluster.others(await cluster.leader());
  const ann = await Person.open(cluster, own, 'Ann Miller', browser, {
    viewport: { width: WIDTH, height: 700 },
  });
  // On a machine with only a loopback interface, the page would say that it is offline.
  await ann.page.evaluate(() => void Object.defineProperty(navigator, 'onLine', { value: true }));
  await ann.createAccount();

  /** Creates an account on a raw connection, and returns a function that sends its commands. */
  const colleague = async (account: string, name: string) => {
    const client = await cluster.connect(other);
    /** Resolves with the ID of the last message that the commands sent. */
    const run = async (...commands: readonly string[]): Promise<string> => {
      let id = '';
      for (const command of commands) {
        client.write(`#x|${command}\n`);
        for (let line = ''; !line.startsWith('#x|ok|'); line = await client.nextLine()) {
          if (/^#x\|[a-z]/.test(line)) throw new Error(`${command}: ${line}`);
          id = /^#x\|\+\|id=(\d+)/.exec(line)?.[1] ?? id;
        }
      }
      return id;
    };
    await run(`1|${account}`, `profile|name|${name}`);
    return run;
  };
  const ben = await colleague('ben', 'Ben Yılmaz');
  const carla = await colleague('carla', 'Carla Gómez');
  const zoe = await colleague('zoe', 'Zoë Quinn');

  const rooms = ['#design', '#support', '#release'];
  await ben(...rooms.map((room) => `create|${room}|all`));
  for (const run of [carla, zoe]) await run(...rooms.map((room) => `join|${room}`));
  for (const room of rooms) {
    await ann.openConversation(room);
    await ann.page.getByRole('button', { name: `Join ${room}` }).click();
    await ann.page.getByRole('textbox', { name: `Message to ${room}` }).waitFor();
  }

  await ben('topic|#release|Version 2.4 ships on Thursday');
  const checklist = await carla(
    '3|#release|The release candidate is on **staging**. Who can test the upgrade from `2.3`?',
  );
  await ben('3|#release|The changelog is ready: https://example.com/releases/2.4');
  await zoe(`reply|${checklist}|I can, with a copy of last night’s backup.`);
  const result = await zoe('3|#release|The upgrade took 40 seconds, and all checks passed.');
  for (const run of [ben, carla]) await run(`react|${result}|🎉`);
  await carla('3|#release|Great. @ann.miller, can you tag the release?');
  await zoe('3|#support|A customer asks about the export.', '3|#support|I have sent them the guide.');
  await carla('3|#design|@ann.miller the new icons are ready for review.');
  await ben('3|ann.miller|Lunch at 12?');

  await ann.page.getByText('Lunch at 12?').waitFor({ state: 'attached' });
  await ann.page.getByRole('link', { name: /^Activity 1\b/ }).waitFor();
  await ann.page.getByRole('button', { name: 'No notifications' }).click();
  await ann.page.mouse.move(0, 0);

  // Pause the other nodes, or the page would reconnect before the screenshot is taken.
  for (const id of cluster.others(own)) cluster.signal(id, 'SIGSTOP');
  await cluster.kill(own);
  await ann.send('Yes, tagging it now.');
  await until('the banner is there', async () => (await ann.connectionState()) !== 'connected');
  await ann.page.screenshot({ path });
  for (const id of cluster.others(own)) cluster.signal(id, 'SIGCONT');
}

/** Kills the leader several times, and keeps the picture of the failover with the median time. */
async function takeFailover(page: Page, path: string): Promise<void> {
  await page.setViewportSize({ width: WIDTH, height: 1_000 });
  const verdict = (words: string) => page.locator('h1', { hasText: words });
  const pictures: { readonly ms: number; readonly bytes: Buffer }[] = [];
  while (pictures.length < FAILOVERS) {
    const [, leader = ''] = /^leader (\S+),/.exec((await verdict('can lose 1').textContent()) ?? '') ?? [];
    // Hide the page during the failover, because rendering without a GPU takes CPU time from the nodes.
    await page.getByRole('button', { name: `Kill: ${leader}` }).evaluate((button: HTMLElement, calmMs) => {
      document.body.style.display = 'none';
      setTimeout(() => button.click(), calmMs);
      setTimeout(() => document.body.style.removeProperty('display'), 2 * calmMs);
    }, CALM_MS);
    await pause(2 * CALM_MS);

    // The failover's card shows its duration, such as "245 ms" or "1.2 s".
    const card = page.locator('.failover', { hasText: `${leader} died` });
    const [time = '', unit] = ((await card.locator('.gap', { hasText: /\d/ }).textContent()) ?? '').split(
      ' ',
    );

    // The picture ends just below the card.
    await verdict('another node').waitFor();
    await page.evaluate(() => scrollTo(0, 0));
    const { y = 0, height = 0 } = (await card.boundingBox()) ?? {};
    const clip = { x: 0, y: 0, width: WIDTH, height: y + height + 8 };
    pictures.push({ ms: Number(time) * (unit === 'ms' ? 1 : 1_000), bytes: await page.screenshot({ clip }) });
    await page.getByRole('button', { name: `Bring back: ${leader}` }).click();
  }

  pictures.sort((a, b) => a.ms - b.ms);
  process.stdout.write(`failovers: ${pictures.map(({ ms }) => ms).join(', ')} ms\n`);
  writeFileSync(path, pictures[FAILOVERS >> 1]?.bytes ?? '');
}
