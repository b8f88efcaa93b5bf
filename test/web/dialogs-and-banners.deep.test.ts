/* The parts that the page's views share: dialogs, the banner, and the composer's formatting buttons. */

import type { Browser, BrowserContextOptions } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { openDetails, openHeaderMenu } from './conversation-menu.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';
import { whileOffline } from './slow-link.ts';

let cluster: RealCluster;
let browser: Browser;
beforeAll(async () => {
  // `whileOffline` needs the slow link.
  vi.stubEnv('TEST_LATENCY_MS', '20');
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
});
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await browser?.close();
  await cluster?.remove();
});

let userCount = 0;

/** Opens the page of a new user, in a room of their own whose messages fill more than the window. */
async function openRoom(options: BrowserContextOptions = {}) {
  const name = `ann${(userCount += 1)}`;
  const room = `#${name}`;
  const client = await cluster.connect('n1');
  for (const line of [`1|${name}`, `create|${room}|all`]) await client.ask(line);
  for (const text of ['word '.repeat(900), 'more '.repeat(900), 'last'])
    await client.ask(`3|${room}|${text}`);

  const ann = await Person.open(cluster, 'n1', name, browser, options);
  await ann.signIn();
  await ann.openConversation(room);
  await ann.untilShown('last');

  const { page } = ann;
  const button = (label: string) => page.getByRole('button', { name: label, exact: true });
  return { page, client, room, button, lastRow: page.locator('.message').last() };
}

describe("a room's menu and dialog (needs Chromium)", () => {
  it('copies the link without the Clipboard API, as on plain HTTP', async () => {
    const { page, button } = await openRoom();
    await page.evaluate(() => void Object.defineProperty(navigator, 'clipboard', { value: undefined }));
    await openHeaderMenu(page);
    await button('Copy link').click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await openDetails(page);
    await page.getByLabel('Topic').press('ControlOrMeta+v');
    expect(await page.getByLabel('Topic').inputValue()).toBe(page.url());
  });

  it('does not save an untouched topic over a newer one', async () => {
    const { page, client, room, button } = await openRoom();
    await openDetails(page);
    await client.ask(`topic|${room}|newer`);
    await page.locator('.who').getByText('newer').waitFor();
    await button('Save').click();
    await page.getByText('Saved.').waitFor();
    expect(await page.locator('.who').textContent()).toContain('newer');
  });

  it('does not take the second click of a double click as a confirmation', async () => {
    const { page, button } = await openRoom();
    await openHeaderMenu(page);
    await button('Leave this room').click();
    await button('Leave').dispatchEvent('click', { detail: 2 });
    expect(await button('Stay').count()).toBe(1);
  });

  it('eases in, unless the user prefers reduced motion', async () => {
    const { page } = await openRoom({ reducedMotion: 'no-preference' });
    const animation = () => page.getByRole('dialog').evaluate((it) => getComputedStyle(it).animationName);
    await openDetails(page);
    expect(await animation()).not.toBe('none');
    await page.emulateMedia({ reducedMotion: 'reduce' });
    await expect.poll(animation).toBe('none');
  });
});

describe('the connection banner (needs Chromium)', () => {
  it.each([1280, 390])('neither covers nor moves a message at %d pixels', async (width) => {
    const { page, lastRow } = await openRoom({ viewport: { width, height: 700 } });
    const edge = (selector: string, side: 'top' | 'bottom') =>
      page.locator(selector).evaluate((it, name) => it.getBoundingClientRect()[name], side);
    const gap = async () => (await edge('.scroller', 'top')) - (await edge('.banners', 'bottom'));

    // 0 is the end of the list.
    for (const scrollTop of [0, -200]) {
      await page.locator('.scroller').evaluate((list, top) => list.scrollTo({ top }), scrollTop);
      const before = await lastRow.boundingBox();
      await whileOffline(page, async () => {
        await expect.poll(gap).toBeCloseTo(0, 0);
        expect(await accessibilityViolations(page)).toEqual([]);
        expect(await lastRow.boundingBox()).toEqual(before);
      });
      await expect.poll(gap).toBeCloseTo(0, 0);
      expect(await lastRow.boundingBox()).toEqual(before);
    }
  });
});

describe('the formatting buttons (needs Chromium)', () => {
  it('start hidden in a thread, keep their shortcuts, and remember each toggle', async () => {
    const { page, button, lastRow } = await openRoom();
    const reply = page.getByRole('textbox', { name: 'Your reply' });
    const barCounts = () =>
      Promise.all(['.beside-thread', '.thread'].map((panel) => page.locator(`${panel} .format-bar`).count()));

    await clickTool(lastRow, 'Reply');
    await reply.press('Control+b');
    expect([await reply.inputValue(), await barCounts()]).toEqual(['****', [1, 0]]);

    await button('Hide formatting').click();
    await button('Show formatting').last().click();
    await page.reload();
    await clickTool(page.locator('.message', { hasText: 'last' }).first(), 'Reply');
    await expect.poll(barCounts).toEqual([0, 1]);
  });
});
