/*
 * Tests that a room draws its rows only near the screen, and that the estimated heights of the others never
 * show. The messages are either lower than the estimate, or of very different heights.
 */

import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Accounts } from './lived-in/accounts.ts';
import { DEVICES, isInView, type Device } from './lived-in/visit.ts';
import { Person } from './person.ts';

/** So few that the first unread message is near the top of the list, where scroll anchoring fails. */
const FEW_READ = 2;
const MANY_READ = 60;
const UNREAD = 130;
/** Rows have fractional heights, but scroll positions are whole numbers. */
const ROUNDING_PX = 1;

const TEXTS = {
  short: (index: number): string => `line ${index}`,
  uneven: (index: number): string => `${index} ${'some words '.repeat((index * 7) % 40)}`,
};

const distanceFromEnd = (page: Page): Promise<number> =>
  page.locator('.scroller').evaluate(({ scrollTop }) => Math.abs(scrollTop));

/**
 * Runs in the page. Scrolls in steps until an end of the list. Returns the IDs of the messages that were on
 * the screen, and each step's error in pixels that exceeds rounding.
 */
async function scrollToAnEnd(stepPx: number): Promise<{ seen: number[]; errors: number[] }> {
  const scroller = document.querySelector('.scroller')!;
  const { top, bottom } = scroller.getBoundingClientRect();
  const onScreen = (selector: string): HTMLElement[] =>
    [...scroller.querySelectorAll<HTMLElement>(selector)].filter((row) => {
      const box = row.getBoundingClientRect();
      return box.bottom > top + 1 && box.top < bottom - 1;
    });
  const seen = new Set<number>();
  const errors: number[] = [];

  for (let step = 0; step < 200; step += 1) {
    const gaps = (): HTMLElement[] => onScreen('.undrawn, .lines:empty[style*="px"]');
    for (let frame = 0; gaps().length > 0; frame += 1) {
      if (frame === 100) throw new Error(`A gap stays on the screen: ${gaps()[0]?.outerHTML}`);
      await new Promise(requestAnimationFrame);
    }

    const rows = onScreen('.message');
    for (const { dataset } of rows) seen.add(Number(dataset['id']));

    const anchor = rows.at(stepPx > 0 ? -1 : 0)!;
    const topBefore = anchor.getBoundingClientRect().top;
    scroller.scrollBy(0, stepPx);
    const topAfter = anchor.getBoundingClientRect().top;
    if (Math.abs(topAfter - topBefore) < 1) return { seen: [...seen].sort((a, b) => a - b), errors };

    // Rows are drawn, and the position is corrected, within these frames.
    for (let frame = 0; frame < 3; frame += 1) await new Promise(requestAnimationFrame);
    const error = anchor.getBoundingClientRect().top - topAfter;
    if (Math.abs(error) > 1) errors.push(error);
  }
  throw new Error(`The list does not end. The errors were: ${errors.join()}`);
}

describe('the drawn rows of a room (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let accounts: Accounts;
  let roomCount = 0;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    accounts = new Accounts(cluster);
    await accounts.create('writer');
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  /** Opens a room at its first unread message. Resolves with the IDs of all its messages. */
  async function openRoom(
    device: Device,
    texts: keyof typeof TEXTS,
    read: number,
  ): Promise<{ page: Page; ids: readonly number[] }> {
    roomCount += 1;
    const [name, room] = [`reader${roomCount}`, `#room${roomCount}`];
    const reader = await Person.open(cluster, 'n1', name, browser, DEVICES[device]);
    onTestFinished(() => reader.page.context().close());
    await reader.createAccount();
    await accounts.ask('writer', `create|${room}`);
    await accounts.ask(name, `join|${room}`);

    const ids: number[] = [];
    for (let index = 0; index < read + UNREAD; index += 1)
      ids.push(await accounts.post('writer', room, TEXTS[texts](index)));
    await accounts.ask(name, `read|${room}|${ids[read - 1]}`);

    const { page } = reader;
    await page.reload();
    await page.locator('.sidebar .list a.entry').first().waitFor({ state: 'attached' });
    await page.evaluate((hash) => void (location.hash = hash), encodeURIComponent(room));
    await page.locator('.day.unread').waitFor();
    return { page, ids };
  }

  it.each([
    ['laptop', 'short', FEW_READ],
    ['laptop', 'uneven', MANY_READ],
    ['phone', 'uneven', MANY_READ],
  ] as const)(
    'are few at the first unread message, and scroll both ways without a jump or a gap (%s, %s texts, %i read)',
    async (device, texts, read) => {
      const { page, ids } = await openRoom(device, texts, read);
      const listTop = (await page.locator('.scroller').boundingBox())!.y;
      expect((await page.locator('.day.unread').boundingBox())!.y).toBeCloseTo(listTop, -0.5);
      expect(await page.locator('.message').count()).toBeLessThan(50);

      // Without an input, the page would scroll back to the first unread message.
      await page.locator('.scroller').dispatchEvent('wheel');
      expect(await page.evaluate(scrollToAnEnd, 400)).toEqual({ seen: ids.slice(read), errors: [] });
      expect(await distanceFromEnd(page)).toBeLessThanOrEqual(ROUNDING_PX);

      const upward = await page.evaluate(scrollToAnEnd, -400);
      expect(upward).toEqual({ seen: ids, errors: [] });
    },
  );

  it('keep their place in old history when a thread makes the room narrower', async () => {
    const { page, ids } = await openRoom('laptop', 'uneven', FEW_READ);
    const longPost = `3|#room${roomCount}|${TEXTS.uneven(5)}`;
    await accounts.askAll('writer', [`comment|${ids[6]}|a reply`, ...Array<string>(400).fill(longPost)]);
    await accounts.ask(
      `reader${roomCount}`,
      `read|#room${roomCount}|${await accounts.post('writer', `#room${roomCount}`, 'last')}`,
    );

    await page.evaluate((id) => void (location.hash = `/${id}`), ids[6]);
    await page.reload();
    const summary = page.locator(`.message[data-id="${ids[6]}"] .reply-count`);
    await summary.click();
    await page.locator('.thread').getByText('a reply').waitFor();

    await page.evaluate(async () => {
      for (let frame = 0; frame < 3; frame += 1) await new Promise(requestAnimationFrame);
    });
    expect((await summary.isVisible()) && (await isInView(summary))).toBe(true);
  });

  it('are all there for the keyboard, so that End reaches the newest message', async () => {
    const { page, ids } = await openRoom('laptop', 'short', FEW_READ);
    await page.locator('.scroller').focus();

    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('ArrowDown');
    expect(await page.locator(':focus').getAttribute('data-id')).toBe(String(ids[FEW_READ + 1]));

    await page.keyboard.press('End');
    await expect.poll(() => distanceFromEnd(page)).toBeLessThanOrEqual(ROUNDING_PX);
    expect(await page.locator('.undrawn').count()).toBe(0);
  });
});
