/* Tests a sidebar that is longer than its window, and the menu of a conversation, in a real browser. */

import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { conclave } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { openDetails, openHeaderMenu } from './conversation-menu.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };
/** `#room10` to `#room49`, which sort by their numbers. */
const ROOMS = Array.from({ length: 40 }, (_, index) => `#room${index + 10}`);

let cluster: RealCluster;
let browser: Browser;
/** A colleague on a raw connection, who owns the rooms. */
let ben: LineClient;

async function run(client: LineClient, ...lines: readonly string[]): Promise<void> {
  for (const line of lines) await client.askAll(`#q|${line}`);
}

beforeAll(async () => {
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  ben = await cluster.connect('n1');
  await run(ben, '1|ben', 'welcome', ...ROOMS.map((room) => `create|${room}|all`));
});
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});
afterAll(async () => {
  await browser?.close();
  await cluster?.remove();
});

/** Opens the page of a new user who is in all rooms, at the first of them. */
async function signIn(name: string, options: BrowserContextOptions = {}) {
  const terminal = await cluster.connect('n1');
  await run(terminal, `1|${name}`, ...ROOMS.map((room) => `join|${room}`));
  const person = await Person.open(cluster, 'n1', name, browser, options);
  await person.signIn();

  const { page } = person;
  const row = (conversation: string): Locator => page.locator(`[data-name="${conversation}"] > a`);
  await row('#room49').waitFor({ state: 'attached' });
  await person.openConversation('#room10');

  const dialog = page.getByRole('dialog');
  const item = (label: string): Locator => dialog.getByRole('button', { name: label, exact: true });
  /** Chooses an item in the menu of a row, and waits until the menu has closed. */
  const choose = async (conversation: string, ...labels: readonly string[]): Promise<void> => {
    await row(conversation).click({ button: 'right' });
    for (const label of labels) await item(label).click();
    await dialog.waitFor({ state: 'detached' });
  };
  return { person, page, terminal, row, dialog, item, choose };
}

const scrollTopOf = (page: Page): Promise<number> =>
  page.locator('nav .list').evaluate((list) => list.scrollTop);

const isInView = (row: Locator): Promise<boolean> =>
  row.evaluate((link) => {
    const { x, y, width, height } = link.getBoundingClientRect();
    return link.contains(document.elementFromPoint(x + width / 2, y + height / 2));
  });

describe('the menu of a conversation (needs Chromium)', () => {
  it('mutes, stars, moves and reads a room without opening it', async () => {
    const { person, page, terminal, row, dialog, item, choose } = await signIn('ann');
    await run(ben, '3|#room12|news', '3|#room13|news');
    await row('#room13').locator('.count').waitFor();

    await row('#room12').hover();
    await page.getByRole('button', { name: 'Actions for #room12' }).click();
    await dialog.getByRole('heading', { name: '#room12' }).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await item('Mute').click();
    await row('#room12').and(page.locator('.muted')).waitFor();
    await choose('#room12', 'Unmute (Mentions and replies)');
    await row('#room12').locator('.count:not(.alerts)').waitFor();

    await choose('#room12', 'Add to favourites');
    await page.locator('h2:text("Favourites") + ul [data-name="#room12"] .count').waitFor();
    await run(terminal, 'section|#room14|Sales');
    await choose('#room13', 'Move to section…', 'Sales');
    await page.locator('.heading:has-text("Sales") + ul [data-name="#room13"] .count').waitFor();

    await choose('#room13', 'Mark as read');
    await page.reload();
    await row('#room12').locator('.count').waitFor();
    expect(await row('#room13').locator('.count').count()).toBe(0);
    expect(new URL(page.url()).hash).toBe('#%23room10');
    expect(person.errors).toEqual([]);
  });

  it('leaves a room after a confirmation, and goes to the list only if that room is open', async () => {
    const { page, row, item, choose } = await signIn('cleo', { viewport: { width: 1280, height: 500 } });

    // The confirmation makes the menu taller.
    await row('#room11').click({ button: 'right' });
    await item('Leave this room').click();
    await expect.poll(() => isInView(item('Leave'))).toBe(true);
    await item('Leave').click();
    await row('#room11').waitFor({ state: 'detached' });
    await row('#room12').and(page.locator(':focus')).waitFor();
    expect(new URL(page.url()).hash).toBe('#%23room10');

    await choose('#room10', 'Leave this room', 'Leave');
    await expect.poll(() => new URL(page.url()).hash).toBe('');
  });

  it('stays open to show a refusal', async () => {
    const { person, page, dialog, item } = await signIn('dora');
    await person.openConversation('nobody');
    await openHeaderMenu(page);
    await item('Add to favourites').click();
    await dialog.getByRole('alert').getByText('nobody').waitFor();
  });

  it('opens with a long press, and takes the lifted finger for no tap', async () => {
    const { page, row, dialog, item } = await signIn('emil', PHONE);
    await page.getByRole('link', { name: 'All conversations' }).tap();

    // The menu appears under a finger that is this low on the screen.
    const devTools = await page.context().newCDPSession(page);
    await row('#room10').waitFor();
    await devTools.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: [{ x: 90, y: 700 }] });
    await item('Mute').waitFor();
    await devTools.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
    expect(await accessibilityViolations(page)).toEqual([]);

    const room = await dialog.getByRole('heading').innerText();
    await item('Mute').tap();
    await row(room).and(page.locator('.muted')).waitFor();
    expect(await page.getByRole('heading', { name: 'Favourites' }).count()).toBe(0);
    expect(new URL(page.url()).hash).toBe('');
  });
});

describe('unread conversations out of view (needs Chromium)', () => {
  it("are announced at the list's edges, which lead first to those that notify", async () => {
    const { page, row } = await signIn('gina');
    const [upper, lower] = [page.locator('.edge.upper'), page.locator('.edge.lower')];
    await run(ben, '3|#room11|in view', '3|#room30|out of view');
    await lower.getByText('More unread').waitFor();

    // Each direct message changes the button, even in a conversation that is unread already.
    await run(ben, '3|gina|one');
    await lower.getByText('1 new for you').waitFor();
    await run(ben, '3|gina|two');
    await lower.getByText('2 new for you').waitFor();
    expect(await upper.getByRole('button').count()).toBe(0);
    expect(await accessibilityViolations(page)).toEqual([]);

    await lower.getByRole('button').click();
    await lower.getByRole('button').waitFor({ state: 'detached' });
    expect(await isInView(row('ben'))).toBe(true);
    await upper.getByText('More unread').click();
    expect(await isInView(row('#room30'))).toBe(true);
  });

  it('have a sign on a phone while a conversation, Activity or a search covers the list', async () => {
    const { page } = await signIn('hana', PHONE);
    const back = page.getByRole('link', { name: 'All conversations' });
    await run(ben, '3|#room30|news');
    await page.getByRole('link', { name: 'All conversations, More unread' }).waitFor();
    await run(ben, '3|hana|one', '3|#room31|@hana two');
    await back.getByText('2').waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    await back.tap();
    await page.getByRole('link', { name: 'Activity' }).tap();
    await back.getByText('2').tap();

    await typeInto(page.getByRole('searchbox'), 'room');
    await page.getByRole('button', { name: 'All conversations 2 new for you' }).tap();
    await page.getByRole('heading', { name: 'Unread' }).waitFor();
  });

  it('are offered by Ctrl+K, and can all be marked as read after a confirmation', async () => {
    const { person, page, row, dialog, item } = await signIn('ines');
    await person.openConversation('#room11');
    await run(ben, '3|ines|hello', '3|#room30|news');
    await row('#room30').locator('.count').waitFor();

    await page.keyboard.press('Control+k');
    await expect
      .poll(async () => (await dialog.locator('li .name').allTextContents()).slice(0, 3))
      .toEqual(['#room10', 'ben', '#room30']);
    await page.keyboard.press('Escape');

    await page.getByRole('button', { name: 'Sidebar menu' }).click();
    await item('Mark all as read').click();
    expect(await accessibilityViolations(page)).toEqual([]);
    expect(await page.locator('nav .unread').count()).toBe(2);
    await item('Mark as read').click();
    await expect.poll(() => page.locator('nav .unread, .edge button').count()).toBe(0);
  });
});

describe("the sidebar's position (needs Chromium)", () => {
  it('is kept on a phone during a visit to a room, and so are its rows', async () => {
    const { page, row } = await signIn('jan', PHONE);
    await run(ben, '3|#room20|news');
    await page.getByRole('link', { name: 'All conversations' }).tap();
    const unreadRow = await row('#room20').and(page.locator('.unread')).elementHandle();
    await row('#room40').evaluate((link) => link.scrollIntoView({ block: 'center' }));
    const before = await scrollTopOf(page);

    await row('#room40').tap();
    await page.getByRole('link', { name: 'All conversations' }).tap();
    await row('#room40').waitFor();
    expect(await scrollTopOf(page)).toBe(before);
    expect(await unreadRow?.evaluate((link) => link.isConnected)).toBe(true);
  });

  it('is kept during a search', async () => {
    const { page, row } = await signIn('kim');
    await row('#room49').scrollIntoViewIfNeeded();
    const before = await scrollTopOf(page);

    await typeInto(page.getByRole('searchbox'), 'news');
    await page.getByRole('region', { name: 'Search results' }).waitFor();
    await page.keyboard.press('Escape');
    await page.locator('main textarea:focus').waitFor();
    await openHeaderMenu(page);
    expect(await scrollTopOf(page)).toBe(before);
  });
});

describe('the header of a room (needs Chromium)', () => {
  it('leads from a cut topic to the whole one with its link, also before joining', async () => {
    const topic = `${'A long topic. '.repeat(10)}https://wiki.example.com/hut`;
    await run(ben, 'create|#hut|all', `topic|#hut|${topic}`);
    const { person, page, dialog } = await signIn('lea', PHONE);
    await person.openConversation('#hut');

    await page.getByTitle(topic).tap();
    await dialog.getByRole('link', { name: 'https://wiki.example.com/hut' }).waitFor();
    expect(await dialog.locator('.text').textContent()).toBe(topic);
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.keyboard.press('Escape');

    await page.getByRole('button', { name: 'Join #hut' }).tap();
    await openDetails(page);
    await dialog.getByRole('tab', { name: 'People' }).waitFor();
  });

  it('does not count deactivated members, whom Ctrl+K marks and lists last', async () => {
    const { person, page, terminal, dialog } = await signIn('mia');
    await run(terminal, 'create|#shed|all');
    for (const name of ['zed1', 'zed2'])
      await run(await cluster.connect('n1'), `1|${name}`, 'join|#shed', '3|mia|hello');
    await person.openConversation('#shed');
    await page.getByRole('button', { name: '3 members', exact: true }).waitFor();

    await conclave(cluster, 'users', 'ban', 'zed2');
    await page.getByRole('button', { name: '2 members', exact: true }).waitFor();

    await page.keyboard.press('Control+k');
    await typeInto(dialog.getByRole('combobox'), 'zed');
    await expect
      .poll(() => dialog.locator('li:has(.avatar) .name').allTextContents())
      .toEqual(['zed1', 'zed2 Deactivated']);
  });
});
