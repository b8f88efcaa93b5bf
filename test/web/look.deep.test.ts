/* The geometry and visibility of the list of messages: the day's label, files, toolbars and the clock. */

import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { SETTLING_MS } from '../../src/web/chat/code/preview-rows.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { picture } from './media-bytes.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';
import { withRepliesHeld } from './slow-link.ts';
import { typeInto } from './typing.ts';

const DESKTOP = { viewport: { width: 1_280, height: 760 } };
const PHONE = { viewport: { width: 390, height: 760 }, hasTouch: true, isMobile: true };
/** The height of a row of code, and the padding around all rows. */
const ROW_PX = 20;
const PADDING_PX = 16;
/** A message of this text is about as tall as the window. */
const LONG_TEXT = 'word '.repeat(900);

let cluster: RealCluster;
let browser: Browser;
let ben: Awaited<ReturnType<RealCluster['connect']>>;
beforeAll(async () => {
  vi.stubEnv('TEST_LATENCY_MS', '20');
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  ben = await cluster.connect('n1');
  await ben.ask('1|ben');
});
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});
afterAll(async () => {
  await browser?.close();
  await cluster?.remove();
});

let userCount = 0;

/** Opens the page of a new user, in a room of their own in which Ben has written these texts. */
async function openRoom(options: BrowserContextOptions, ...texts: readonly string[]) {
  const name = `ann${(userCount += 1)}`;
  const room = `#${name}`;
  const client = await cluster.connect('n1');
  for (const line of [`1|${name}`, `create|${room}|all`]) await client.ask(line);
  await ben.ask(`join|${room}`);
  for (const text of texts) await ben.ask(`3|${room}|${text}`);

  const ann = await Person.open(cluster, 'n1', name, browser, { ...options, serviceWorkers: 'block' });
  await ann.signIn();
  await ann.openConversation(room);
  await ann.page.locator('.event', { hasText: 'joined' }).first().waitFor({ state: 'attached' });
  return { ann, page: ann.page, room };
}

const saved = (where: Page | Locator, text: string): Locator =>
  where.locator('.message[data-id]', { hasText: text });

const boxOf = (element: Locator) =>
  element.evaluate((it) => it.getBoundingClientRect().toJSON() as Omit<DOMRect, 'toJSON'>);

/** Lets the page handle its scroll events and observers, and render the result. */
const afterFrames = (page: Page) =>
  page.evaluate(async () => {
    for (let frame = 0; frame < 4; frame += 1) await new Promise(requestAnimationFrame);
  });

async function openThread(page: Page, text: string): Promise<Locator> {
  await clickTool(saved(page, text), 'Reply');
  await saved(page.locator('.thread'), text).waitFor();
  return page.locator('.thread');
}

describe("the day's label (needs Chromium)", () => {
  it.each(['room', 'thread'])('shows inside a %s only while the user scrolls', async (where) => {
    const { page, room } = await openRoom(DESKTOP, `first ${LONG_TEXT}`, LONG_TEXT);
    const panel = where === 'room' ? page.locator('.conversation') : await openThread(page, 'first');
    const label = panel.locator('.sticky-day');
    await ben.ask(`3|${room}|news`);
    await saved(page, 'news').waitFor();
    await panel.locator('.scroller').evaluate((list) => list.scrollTo({ top: -1 }));
    await afterFrames(page);
    expect(await page.locator('.sticky-day').count()).toBe(0);

    const list = await boxOf(panel.locator('.scroller'));
    await page.mouse.move(list.x + 100, list.y + 100);
    // The label is shown too briefly for a poll.
    const labelTops = await page.evaluateHandle(() => {
      const tops: number[] = [];
      new MutationObserver(() => {
        const box = document.querySelector('.sticky-day')?.getBoundingClientRect();
        if (box !== undefined) tops.push(box.top);
      }).observe(document.body, { subtree: true, childList: true });
      return tops;
    });
    await page.mouse.wheel(0, -40);
    expect(await until('the label is shown', () => labelTops.evaluate(([top]) => top))).toBeGreaterThan(
      list.top,
    );
    await label.waitFor({ state: 'detached' });
  });
});

describe('files in a message (needs Chromium)', () => {
  const FILES = [
    { name: 'shot.png', mimeType: 'image/png', buffer: picture(640, 400) },
    { name: 'one.txt', mimeType: '', buffer: Buffer.from(`${'one line '.repeat(20)}\n`) },
    { name: 'three.txt', mimeType: '', buffer: Buffer.from('a\nb\nc\n') },
    { name: 'many.txt', mimeType: '', buffer: Buffer.from('line\n'.repeat(90)) },
  ];

  async function sendFiles(ann: Person): Promise<void> {
    await ann.page.locator('input[type=file]').setInputFiles(FILES);
    await expect.poll(() => ann.page.locator('.attached li.ready').count()).toBe(FILES.length);
    await ann.send('the files');
    await ann.page.locator('.tile', { hasText: 'many.txt' }).waitFor();
    // The message may arrive before the reply, which empties the composer and so moves the list.
    await expect.poll(() => ann.page.locator('.attached li').count()).toBe(0);
  }

  const rowsOfPreviews = async (page: Page): Promise<readonly number[]> => {
    const boxes = await Promise.all((await page.locator('.file-text').all()).map(boxOf));
    return boxes.map(({ height }) => (height - PADDING_PX) / ROW_PX);
  };

  /** Stops the clock that tells the page whether a preview was slow to load. */
  const stopClock = (page: Page) =>
    page.evaluate(() => {
      const now = performance.now();
      performance.now = () => now;
    });

  it('have previews of their own height, in columns below the pictures', async () => {
    const { ann, page } = await openRoom(DESKTOP);
    await stopClock(page);
    await sendFiles(ann);
    await expect.poll(() => rowsOfPreviews(page)).toEqual([1, 3, 4]);

    const shot = await boxOf(page.locator('.picture'));
    const [one, three, many] = await Promise.all((await page.locator('.file-card').all()).map(boxOf));
    expect(one?.top).toBeGreaterThan(shot.bottom);
    expect([one?.left, many?.left, three?.top]).toEqual([shot.left, shot.left, one?.top]);
  });

  it('move nothing when they load late, and fit once they are off the screen', async () => {
    const { ann, page, room } = await openRoom(DESKTOP, LONG_TEXT, 'above');
    let release = (): void => undefined;
    const released = new Promise<void>((resolve) => (release = resolve));
    await page.route(/\.txt(\?|$)/, async (route) => {
      const isDownload = route.request().method() === 'GET';
      if (isDownload) await released;
      await route.continue();
    });
    await sendFiles(ann);

    const before = await boxOf(saved(page, 'above'));
    const shownAtMs = await page.evaluate(() => performance.now());
    await until(
      'the previews count as slow',
      async () => (await page.evaluate(() => performance.now())) > shownAtMs + SETTLING_MS,
    );
    expect(await page.locator('.file-text pre').count()).toBe(0);
    release();
    await expect.poll(() => page.locator('.file-text pre').count()).toBe(3);
    await afterFrames(page);
    expect(await boxOf(saved(page, 'above'))).toEqual(before);

    for (let count = 0; count < 2; count += 1) await ben.ask(`3|${room}|${LONG_TEXT}`);
    await expect.poll(() => rowsOfPreviews(page)).toEqual([1, 3, 4]);
  });

  it('show a screenshot as wide as the other files on a phone', async () => {
    const { ann, page } = await openRoom(PHONE);
    await sendFiles(ann);
    const { width } = await boxOf(page.locator('.file-card').first());
    expect((await boxOf(page.locator('.picture'))).width).toBe(width);
  });
});

describe("a message's menu on a phone (needs Chromium)", () => {
  it('has a button that screen readers always find, and that a tap reveals without moving the text', async () => {
    const { page } = await openRoom(PHONE, 'one', 'two');
    const toolbarWidths = () =>
      page.locator('.tools').evaluateAll((all) => all.map((it) => it.getBoundingClientRect().width > 1));
    const text = saved(page, 'two').locator('.text');
    const before = await boxOf(text);
    expect(await page.locator('.message').getByRole('button', { name: 'More' }).count()).toBe(2);
    expect(await toolbarWidths()).toEqual([false, false]);

    await text.tap();
    expect([await toolbarWidths(), await boxOf(text)]).toEqual([[false, true], before]);
    await saved(page, 'two').getByRole('button', { name: 'More' }).tap();
    await page.getByRole('button', { name: 'Copy link' }).waitFor();
  });
});

describe('a message that is being sent (needs Chromium)', () => {
  /** Stops the page's animations at their start, as if the cluster answered at once. */
  const freezeAnimations = async (page: Page) =>
    (await page.context().newCDPSession(page)).send('Animation.setPlaybackRate', { playbackRate: 0 });

  /** Sends a text, and expects that it looks the same before and after the cluster confirms it. */
  async function expectCalmSend(panel: Locator, text: string): Promise<void> {
    const row = panel.locator('.message').last();
    const look = async () => ({
      row: await boxOf(row),
      list: await boxOf(panel.locator('.content')),
      hasTime: (await row.locator('.head time').count()) > 0,
      opacity: await row
        .locator('.body, .text')
        .evaluateAll((all) => all.map((it) => getComputedStyle(it).opacity)),
      hasClock: await row.locator('.state.sending').isVisible(),
    });

    let before: unknown;
    await withRepliesHeld(panel.page(), async () => {
      await typeInto(panel.locator('textarea'), text);
      await panel.getByRole('button', { name: 'Send', exact: true }).click();
      await panel.locator('.waiting').waitFor();
      before = await look();
    });
    await panel.locator('.waiting').waitFor({ state: 'detached' });
    expect(await look(), text).toEqual(before);
  }

  it.each([
    ['desktop', DESKTOP],
    ['phone', PHONE],
  ])('neither flashes nor moves on a %s, whatever it contains', async (_, screen) => {
    const { page } = await openRoom(screen, 'hello');
    await freezeAnimations(page);
    for (const text of ['word '.repeat(60), '🎉', '- a\n- b', '> a', '# a', '```\na\n```', 'אב גד'])
      await expectCalmSend(page.locator('.conversation'), text);
  });

  it('does not move as the first of a day, or as the first reply', async () => {
    const { ann, page } = await openRoom(DESKTOP, 'hello');
    await freezeAnimations(page);
    await expectCalmSend(await openThread(page, 'hello'), 'a reply');

    await ann.openConversation('ben');
    await page.getByText('This is your conversation with').waitFor();
    // The ticks pass from each direct message to the next, which must not change the one above.
    for (const text of ['good morning', '- a\n- b', '🎉', 'אב גד', '> a', 'bye'])
      await expectCalmSend(page.locator('.conversation'), text);
  });

  it('gets a clock beside its last word while it stays unconfirmed', async () => {
    const { ann, page } = await openRoom(DESKTOP);
    await withRepliesHeld(page, async () => {
      await ann.send('sick **today**');
      await page.locator('.state.sending').waitFor();
      const word = await boxOf(page.locator('.waiting strong'));
      const clock = await boxOf(page.locator('.state.sending'));
      expect(clock.left - word.right).toSatisfy((gap: number) => gap >= 0 && gap < 10);
      expect(Math.abs(clock.bottom - word.bottom)).toBeLessThan(5);
    });
  });
});

describe("the sidebar's search field (needs Chromium)", () => {
  it('has no fill, and is cleared by a click on its cross', async () => {
    const { page } = await openRoom(DESKTOP);
    const fill = await page.locator('.search').evaluate((it) => getComputedStyle(it).backgroundColor);
    expect(fill).toBe('rgba(0, 0, 0, 0)');

    const field = page.getByRole('searchbox');
    await typeInto(field, 'export');
    const { width, height } = await boxOf(field);
    await field.click({ position: { x: width - 10, y: height / 2 } });
    expect(await field.inputValue()).toBe('');
  });
});
