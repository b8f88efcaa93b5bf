/*
 * Mia has a laptop with a good link, and a second device that reaches the node through a proxy. Tom writes
 * in her room. The node has the rules of the next release. Each test has its own Mia, Tom and room.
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
import { typeInto } from './typing.ts';

describe('one account on two devices (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let link: LinkProxy;
  let publicUrl: string;
  let count = 0;
  let mia: Person;
  let page: Page;
  let tom: LineClient;
  let room: string;

  beforeAll(async () => {
    const ports = new ReservedPorts();
    const [port = 0] = await ports.take(1);
    publicUrl = `http://127.0.0.1:${port}`;
    const options = { nodes: 1, publicUrl, openAccounts: 'everywhere' } as const;
    [cluster, browser] = await Promise.all([RealCluster.launch(options), startChromium()]);
    ports.release();
    link = new LinkProxy(port, cluster.node('n1').http.port);
  });
  beforeEach(async () => {
    count += 1;
    room = `#release${count}`;
    tom = await cluster.connect('n1');
    const elsewhere = await cluster.connect('n1');
    for (const line of [`1|tom${count}`, `create|${room}|all`, `3|${room}|ready to merge`])
      await tom.askAll(line);
    for (const line of [`1|mia${count}`, `join|${room}`, `3|${room}|salary list`])
      await elsewhere.askAll(line);

    link.set('open');
    mia = await Person.open(cluster, 'n1', `mia${count}`, browser);
    page = mia.page;
    await page.goto(publicUrl);
    await mia.signIn();
    await mia.openConversation(room);
    await mia.untilShown('salary list');
  });
  afterEach(async () => {
    expect(mia.errors).toEqual([]);
    for (const context of browser.contexts()) await context.close();
  });
  afterAll(async () => {
    link?.close();
    await browser?.close();
    await cluster?.remove();
  });

  const message = (text: string, tab = page): Locator => tab.locator('.message', { hasText: text });
  const stored = (text: string, tab = page): Locator => message(text, tab).and(tab.locator('[data-id]'));
  const rowOf = (tab = page): Locator => tab.locator(`nav .list a[href$="#${encodeURIComponent(room)}"]`);
  const scrollTop = (): Promise<number> => page.locator('.scroller').evaluate((it) => it.scrollTop);
  const attach = (): Promise<void> =>
    page
      .locator('input[type=file]')
      .last()
      .setInputFiles({ name: 'log.zip', mimeType: 'application/zip', buffer: Buffer.alloc(5_000) });

  async function openLaptop(): Promise<Page> {
    const laptop = await Person.open(cluster, 'n1', mia.name, browser);
    await laptop.signIn();
    await laptop.openConversation(room);
    await laptop.untilShown('salary list');
    return laptop.page;
  }

  /** Tom writes more than a screen, in steps that Mia can follow. */
  async function followTom(): Promise<void> {
    for (let step = 1; step <= 8; step += 1) {
      for (let line = 1; line <= 6; line += 1) await tom.askAll(`3|${room}|line ${step}.${line}`);
      await stored(`line ${step}.6`).waitFor();
    }
    await mia.send('noted');
    await stored('noted').waitFor();
  }

  it.each(['text', 'file'])('keeps a mention unread in a thread after an offline %s', async (kind) => {
    const laptop = await openLaptop();
    const rootId = await message('ready to merge').getAttribute('data-id');
    await clickTool(message('ready to merge'), 'Reply');
    const field = page.getByRole('textbox', { name: 'Your reply' });
    await typeInto(field, 'I will merge it');

    link.set('broken');
    if (kind === 'file') await attach();
    await field.press('Enter');
    await page.locator('.thread .message.waiting', { hasText: 'I will merge it' }).waitFor();
    await page.getByText('Your message will be sent later.').waitFor();
    await mia.openConversation(mia.name);
    await tom.askAll(`comment|${rootId}|@${mia.name} do NOT merge`);
    link.set('open');
    await laptop.getByText('2 replies').waitFor();

    await page.reload();
    for (const tab of [laptop, page])
      await tab
        .getByRole('link', { name: /^Activity/ })
        .locator('.count', { hasText: '1' })
        .waitFor();
  });

  it('shows an upload in the list, and leaves no badge for what the laptop showed meanwhile', async () => {
    const laptop = await openLaptop();
    const upload = new Promise<() => Promise<void>>(
      (resolve) => void page.route('**/files?*', (route) => resolve(() => route.continue())),
    );
    await attach();
    await mia.send('the log');
    await message('the log').getByRole('progressbar').waitFor();
    expect(await page.locator('.attached').count()).toBe(1);

    await mia.openConversation(mia.name);
    await tom.askAll(`3|${room}|meanwhile`);
    await rowOf().locator('.count').waitFor();
    await (
      await upload
    )();
    await stored('the log', laptop).waitFor();
    await tom.askAll(`3|${room}|thanks @${mia.name}`);
    await stored('thanks', laptop).waitFor();
    for (const tab of [page, laptop]) await rowOf(tab).locator('.count').waitFor({ state: 'detached' });
  });

  it('shows a waiting deletion and reaction, which another tab sends after this one is closed', async () => {
    const other = await page.context().newPage();
    await other.goto(page.url());
    await stored('salary list', other).waitFor();
    await tom.askAll(`react|${await message('ready to merge').getAttribute('data-id')}|👍`);
    await page.locator('.reactions button').waitFor();

    link.set('broken');
    await page.locator('.reactions button').click();
    await clickTool(message('salary list'), 'More');
    await page.getByRole('button', { name: 'Delete' }).click();
    await page.getByRole('button', { name: 'Keep it' }).waitFor();
    await page.getByRole('button', { name: /delete/i }).click();
    expect(await page.evaluate(() => dispatchEvent(new Event('beforeunload', { cancelable: true })))).toBe(
      false,
    );

    for (const tab of [page, other]) {
      for (const text of ['salary list', 'ready to merge'])
        await message(text, tab).getByTitle('Sending').waitFor();
      await rowOf(tab).getByTitle('Not sent yet').waitFor();
      await tab.getByText('Messages that you write now will be sent later.').waitFor();
      await page.close();
    }

    link.set('open');
    await message('salary list', other).waitFor({ state: 'detached' });
    await other.locator('.reactions button:not(.waiting)', { hasText: '2' }).waitFor();
    await rowOf(other).locator('.unsent').waitFor({ state: 'detached' });
  });

  it('stays at the end when a message arrives after a pause, below an old divider', async () => {
    await mia.openConversation(mia.name);
    await tom.askAll(`3|${room}|while you were away`);
    await rowOf().locator('.count').waitFor();
    await mia.openConversation(room);
    await page.locator('.day.unread').waitFor();
    await followTom();

    await page.clock.setFixedTime(Date.now() + 6 * MINUTE_MS);
    await tom.askAll(`3|${room}|after the pause`);
    await page.locator('.day.unread + .message', { hasText: 'after the pause' }).waitFor();
    expect(Math.abs(await scrollTop())).toBeLessThan(1);
  });

  it('stays scrolled up while waiting texts are confirmed', async () => {
    await followTom();
    link.set('broken');
    for (const text of ['first answer', 'second answer']) await mia.send(text);
    await message('second answer').hover();
    await page.mouse.wheel(0, -500);
    await until('the list has scrolled', async () => (await scrollTop()) < -300);

    link.set('open');
    await stored('second answer').waitFor();
    expect(await scrollTop()).toBeLessThan(-200);
  });

  it('calls a deleted account a former user in the header', async () => {
    const zed = await cluster.connect('n1');
    for (const line of ['1|zed', `3|${mia.name}|goodbye`, '5|zed123']) await zed.askAll(line);
    await page.locator('nav a', { hasText: 'zed (former user)' }).click();
    const header = page.locator('.conversation .who', { hasText: 'zed' });
    expect(await header.textContent()).toBe('zed (former user)This account was deleted.');
  });
});
