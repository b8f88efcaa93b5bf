/*
 * A message that nobody saw stays unread, and one that is not stored is marked as unsent. Ben's page reaches
 * the node through a proxy, and Dev writes to him directly. Each test has its own Ben, Dev and room.
 * `chat/reload/bad-link.ts` tests the same rules for texts, in generated runs.
 */

import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { MINUTE_MS } from '../../src/base/units.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { LinkProxy } from './link-proxy.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';

describe('unread and unsent messages on a bad link (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let link: LinkProxy;
  let publicUrl: string;
  let count = 0;
  let ben: Person;
  let page: Page;
  let benElsewhere: LineClient;
  let dev: LineClient;
  let devName: string;
  let room: string;

  beforeAll(async () => {
    const ports = new ReservedPorts();
    const [port = 0] = await ports.take(1);
    publicUrl = `http://127.0.0.1:${port}`;
    [cluster, browser] = await Promise.all([
      RealCluster.launch({ nodes: 1, publicUrl, openAccounts: 'everywhere' }),
      startChromium(),
    ]);
    ports.release();
    link = new LinkProxy(port, cluster.node('n1').http.port);
  });
  beforeEach(async () => {
    count += 1;
    [devName, room] = [`dev${count}`, `#oncall${count}`];
    [dev, benElsewhere] = await Promise.all([cluster.connect('n1'), cluster.connect('n1')]);
    for (const line of [`1|${devName}`, `create|${room}|all`]) await dev.askAll(line);
    for (const line of [`1|ben${count}`, `join|${room}`, `3|${room}|first`, `3|${devName}|hello`])
      await benElsewhere.askAll(line);

    link.set('open');
    ben = await Person.open(cluster, 'n1', `ben${count}`, browser);
    page = ben.page;
    await page.goto(publicUrl);
    await ben.signIn();
    await ben.openConversation(room);
    await ben.untilShown('first');
  });
  afterEach(async () => {
    expect(ben.errors).toEqual([]);
    await page.context().close();
  });
  afterAll(async () => {
    link?.close();
    await browser?.close();
    await cluster?.remove();
  });

  const rowOf = (name: string, tab = page): Locator =>
    tab.locator(`nav .list a[href$="#${encodeURIComponent(name)}"]`);
  const untilStored = (text: string): Promise<void> =>
    page.locator('.message[data-id]', { hasText: text }).waitFor();
  const untilUnread = (name: string, unread: number): Promise<unknown> =>
    until(`${name} has ${unread} unread`, async () => {
      const line = (await benElsewhere.askAll('chats')).find((it) => it.startsWith(`[${name},`)) ?? '';
      return Number(/(\d+) unread/.exec(line)?.[1] ?? 0) === unread;
    });
  const asksBeforeClosing = (): Promise<boolean> =>
    page.evaluate(() => !dispatchEvent(new Event('beforeunload', { cancelable: true })));
  const attach = (name: string): Promise<void> =>
    page
      .locator('input[type=file]')
      .last()
      .setInputFiles({ name, mimeType: 'application/zip', buffer: Buffer.alloc(5_000) });

  it.each(['broken', 'silent'] as const)(
    'keeps unread what others wrote while the link was %s',
    async (state) => {
      const rowBefore = await rowOf(devName).boundingBox();
      link.set(state);
      await ben.send('on the train');
      await ben.openConversation(devName);
      await ben.send('back soon');
      await ben.openConversation(ben.name);
      for (const name of [room, devName]) await rowOf(name).getByTitle('Not sent yet').waitFor();
      expect(await rowOf(devName).boundingBox()).toEqual(rowBefore);
      expect(await asksBeforeClosing()).toBe(true);

      for (const text of ['one', 'two']) await dev.askAll(`3|${ben.name}|${text}`);
      await dev.askAll(`3|${room}|@${ben.name} do NOT deploy today`);
      link.set('open');
      await page.locator('nav .unsent').first().waitFor({ state: 'detached' });
      expect(await asksBeforeClosing()).toBe(false);

      await untilUnread(devName, 2);
      await untilUnread(room, 1);
      await rowOf(devName).locator('.count', { hasText: '2' }).waitFor();
      await rowOf(room).locator('.count', { hasText: '@ 1' }).waitFor();
      await page
        .getByRole('link', { name: /^Activity/ })
        .locator('.count', { hasText: '1' })
        .waitFor();

      await ben.openConversation(room);
      await untilUnread(room, 0);
    },
  );

  it('keeps unread what arrives above the screen, until the user scrolls through it', async () => {
    link.set('broken');
    await ben.send('anything new?');
    for (let line = 1; line <= 60; line += 1) dev.send(`3|${room}|line ${line}`);
    await untilUnread(room, 60);
    link.set('open');
    await untilStored('anything new?');
    await untilUnread(room, 60);

    await page.getByRole('button', { name: 'First new message' }).click();
    await page.mouse.move(1_100, 300);
    await until('Ben has scrolled through all lines', async () => {
      await page.mouse.wheel(0, 300);
      return (await rowOf(room).locator('.count').count()) === 0;
    });
    await untilUnread(room, 0);
  });

  it('keeps unread what a closed tab has written past, when another tab sends its text', async () => {
    const other = await page.context().newPage();
    await other.goto(`${publicUrl}/#${ben.name}`);
    await rowOf(room, other).waitFor();

    link.set('broken');
    await ben.send('sick today');
    await page.close();
    await rowOf(room, other).getByTitle('Not sent yet').waitFor();
    await dev.askAll(`3|${room}|are you there?`);
    link.set('open');

    await until('the text is stored', async () =>
      (await dev.askAll(`history|${room}`)).join().includes('sick'),
    );
    await untilUnread(room, 1);
    await rowOf(room, other).locator('.count').waitFor();
  });

  it('sends the first message of a group conversation once, after a reload with two tabs open', async () => {
    const other = await page.context().newPage();
    await other.goto(`${publicUrl}/#${ben.name}`);
    await rowOf(room, other).waitFor();
    const cleo = await cluster.connect('n1');
    await cleo.askAll(`1|cleo${count}`);
    await page.evaluate((hash) => (location.hash = hash), `#/new/cleo${count},${devName}`);
    await page.getByRole('textbox', { name: /^Message to cleo/ }).waitFor();

    link.set('broken');
    await ben.send('lunch?');
    await ben.openConversation(room);
    await page.getByRole('button', { name: /^Show the message/ }).click();
    await page.locator('.message.waiting', { hasText: 'lunch?' }).waitFor();
    await other.getByRole('button', { name: /^Show the message/ }).waitFor();

    await page.goto('about:blank');
    link.set('open');
    await page.goto(publicUrl);
    await other.locator('nav a', { hasText: 'lunch?' }).waitFor();
    await other.locator('nav .unsent').first().waitFor({ state: 'detached' });
    const found = await benElsewhere.askAll('search|lunch');
    expect(found.filter((line) => line.includes('lunch?'))).toHaveLength(1);
  });

  it('lets a second tab read what the first has kept unread', async () => {
    const other = await page.context().newPage();
    await other.addInitScript(() => (document.hasFocus = () => 'isFocused' in globalThis));
    await other.goto(`${publicUrl}/#${encodeURIComponent(room)}`);
    await other.locator('.message', { hasText: 'first' }).waitFor();

    link.set('broken');
    await ben.send('on the train');
    await ben.openConversation(devName);
    await dev.askAll(`3|${room}|@${ben.name} wait`);
    link.set('open');
    await other.locator('.message[data-id]', { hasText: 'on the train' }).waitFor();
    await rowOf(room, other).locator('.count').waitFor();
    await untilUnread(room, 1);

    await other.evaluate(() =>
      Object.assign(globalThis, { isFocused: true }).dispatchEvent(new Event('focus')),
    );
    await untilUnread(room, 0);
  });

  it('marks nothing in a tab without input for five minutes, until the next input', async () => {
    await page.clock.setFixedTime(Date.now() + 6 * MINUTE_MS);
    await dev.askAll(`3|${room}|@${ben.name} are you there?`);
    await rowOf(room).locator('.count', { hasText: '@ 1' }).waitFor();
    await untilUnread(room, 1);

    await page.mouse.move(600, 300);
    await untilUnread(room, 0);
  });

  it('shows no sign and no badge while two people write on a good link', async () => {
    // After two seconds, the sign is correct. A stalled disk may take that long, so that timer never fires.
    await page.evaluate(() => {
      const realSetTimeout = setTimeout;
      const startTimer = (callback: () => void, ms?: number) =>
        ms === 2_000 ? 0 : realSetTimeout(callback, ms);
      Object.assign(globalThis, { setTimeout: startTimer });
    });
    await page.evaluate(() =>
      new MutationObserver(() => {
        if (document.querySelector('nav .unsent, nav .count') !== null) document.body.dataset['flashed'] = '';
      }).observe(document.body, { subtree: true, childList: true }),
    );
    for (const text of ['one', 'two', 'three']) {
      await Promise.all([ben.send(`ping ${text}`), dev.askAll(`3|${room}|pong ${text}`)]);
      await untilStored(`ping ${text}`);
    }

    await page.locator('.message', { hasText: 'pong three' }).waitFor();
    expect(await page.locator('body[data-flashed]').count()).toBe(0);
  });

  it('uploads a file again after the link broke, and keeps unread what arrived meanwhile', async () => {
    await attach('report.zip');
    await page.route(
      '**/files?*',
      async (route) => {
        link.set('broken');
        await route.abort();
      },
      { times: 1 },
    );
    await ben.send('the report');
    await ben.openConversation(devName);
    await rowOf(room).getByTitle('Not sent yet').waitFor();

    await dev.askAll(`3|${room}|wait`);
    link.set('open');
    await rowOf(room).locator('.unsent').waitFor({ state: 'detached' });
    const history = await benElsewhere.askAll(`history|${room}`);
    expect(history.filter((line) => line.includes('the report'))).toHaveLength(1);
    await untilUnread(room, 1);
  });

  it('gives up an upload that stays silent after the page has reconnected, and tries again', async () => {
    const isRequested = page.waitForRequest('**/files?*');
    await page.route('**/files?*', () => undefined, { times: 1 });
    await attach('report.zip');
    await ben.send('the report');
    await isRequested;
    link.cut();
    await untilStored('the report');
  });

  it('leads to a file of a closed thread that keeps failing, also on a phone', async () => {
    let isBroken = true;
    await page.route('**/files?*', (route) => (isBroken ? route.abort() : route.continue()));
    await clickTool(page.locator('.message', { hasText: 'first' }), 'Reply');
    await page.getByRole('textbox', { name: 'Your reply' }).waitFor();
    await attach('log.zip');
    await page.getByRole('textbox', { name: 'Your reply' }).press('Enter');
    await ben.openConversation(devName);
    await rowOf(room).getByTitle('Not sent', { exact: true }).waitFor();
    expect(await asksBeforeClosing()).toBe(true);
    isBroken = false;

    await page.setViewportSize({ width: 390, height: 700 });
    await page.getByRole('link', { name: 'All conversations, Not sent' }).click();
    await page.getByRole('button', { name: /^Show the message/ }).click();
    await page.getByRole('button', { name: 'Try again' }).click();
    await page.getByText('1 reply').waitFor();
    await page.locator('.unsent').first().waitFor({ state: 'detached' });
  });

  it('marks a text for a room that the user was removed from, in every tab and after a reload', async () => {
    const other = await page.context().newPage();
    await other.goto(`${publicUrl}/#${devName}`);
    await rowOf(room, other).waitFor();

    link.set('broken');
    await ben.send('my last words');
    await ben.openConversation(devName);
    await dev.askAll(`remove|${room}|${ben.name}`);
    link.set('open');
    for (const tab of [page, other]) await rowOf(room, tab).getByTitle('Not sent', { exact: true }).waitFor();

    await page.reload();
    await page.getByRole('button', { name: /^Show the message/ }).click();
    const refused = page.locator('.join-prompt .refused');
    await refused.getByRole('button', { name: 'Remove' }).click();
    await refused.getByRole('button', { name: 'Keep it' }).waitFor();
    await refused.getByRole('button', { name: 'Remove' }).click();
    for (const tab of [page, other]) await tab.locator('nav .unsent').first().waitFor({ state: 'detached' });
  });
});
