/*
 * Tests in a real browser that the page's views agree on what is unread, that Back and a reload restore them,
 * and that muting loses no setting.
 */

import type { Browser, BrowserContextOptions, Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const LAPTOP = { viewport: { width: 1280, height: 800 } };
const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

let cluster: RealCluster;
let browser: Browser;
/** A colleague on a raw connection. */
let ben: LineClient;

async function run(client: LineClient, ...lines: readonly string[]): Promise<void> {
  for (const line of lines) await client.askAll(`#q|${line}`);
}

beforeAll(async () => {
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  await cluster.untilNewestRules();
  ben = await cluster.connect('n1');
  await run(ben, '1|ben', 'welcome', 'create|#lobby|all');
});
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});
afterAll(async () => {
  await browser?.close();
  await cluster?.remove();
});

/** Opens `#lobby` for a new user. In their other room, ben has asked a question. */
async function signIn(name: string, options: BrowserContextOptions = LAPTOP) {
  const room = `#${name}s`;
  const terminal = await cluster.connect('n1');
  await run(ben, `create|${room}|all`, `3|${room}|who has the key, ${name}?`);
  await run(terminal, `1|${name}`, 'join|#lobby', `join|${room}`);

  const person = await Person.open(cluster, 'n1', name, browser, options);
  const { page } = person;
  await person.signIn();
  await person.openConversation(room);
  const question = await page.locator('.message[data-id]', { hasText: 'the key' }).getAttribute('data-id');
  await person.openConversation('#lobby');

  const row = page.locator(`[data-name="${room}"] > a`);
  const button = (label: string): Locator => page.getByRole('button', { name: label, exact: true });
  const view = (conversation: string): Locator => page.locator(`[data-conversation="${conversation}"]`);
  /** Chooses an item in the menu of the room's row, and waits until the menu has closed. */
  const choose = async (label: string): Promise<void> => {
    await row.click({ button: 'right' });
    await button(label).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
  };
  return { person, page, terminal, room, question, row, button, view, choose };
}

describe('a mention in a thread (needs Chromium)', () => {
  it("shows on the room's row, also in a folded section, until the row is marked as read", async () => {
    const { person, page, question, row, button, choose } = await signIn('ann');
    await button('Rooms').click();
    await row.waitFor({ state: 'detached' });

    await run(ben, `comment|${question}|@ann do you?`);
    await row.locator('.count.alerts', { hasText: '@ 1' }).waitFor();
    await page.reload();
    await row.locator('.count.alerts', { hasText: '@ 1' }).waitFor();
    await expect.poll(() => page.title()).toMatch(/^\(1\)/);

    await choose('Mark as read');
    await row.waitFor({ state: 'detached' });
    await expect.poll(() => page.title()).not.toMatch(/^\(/);
    expect(person.errors).toEqual([]);
  });

  it('can be cleared in Activity if its room is muted', async () => {
    const { page, question, button, choose } = await signIn('bea');
    await choose('Mute');
    await run(ben, `comment|${question}|@bea do you?`);
    await page.getByRole('link', { name: 'Activity' }).click();
    await page.locator('.activity .unread').waitFor();

    await button('Mark all as read').click();
    await page.locator('.activity .unread').waitFor({ state: 'detached' });
  });
});

describe("the browser's history (needs Chromium)", () => {
  it('leads from a result to the results, also after a reload, and then to the covered view', async () => {
    const { person, page, room, view } = await signIn('cleo');
    const result = page.locator('.found', { hasText: 'cleo?' });
    await typeInto(page.getByRole('searchbox'), 'key cleo');
    await result.click();
    await view(room).waitFor();

    await page.goBack();
    await result.waitFor();
    await page.reload();
    await result.waitFor();
    expect(await page.getByRole('searchbox').inputValue()).toBe('key cleo');

    await page.goBack();
    await view('#lobby').waitFor();
    await page.goForward();
    await result.waitFor();
    await page.goForward();
    await view(room).waitFor();
    expect(person.errors).toEqual([]);
  });

  it('gains no entry from ended searches, and uncovers a conversation by its row or by Ctrl+K', async () => {
    const { page, room, row, view } = await signIn('dora');
    const search = async (): Promise<void> => {
      await typeInto(page.getByRole('searchbox'), 'key dora');
      await page.locator('.found').waitFor();
    };
    const entries = (): Promise<number> => page.evaluate(() => history.length);
    const before = await entries();

    await search();
    await page.locator('[data-name="#lobby"] > a').click();
    await view('#lobby').waitFor();
    await search();
    await page.keyboard.press('Control+k');
    await typeInto(page.getByRole('combobox'), 'lobby');
    await page.keyboard.press('Enter');
    await view('#lobby').waitFor();
    await search();
    await page.keyboard.press('Escape');
    await view('#lobby').waitFor();

    await row.click();
    await view(room).waitFor();
    expect(await entries()).toBe(before + 1);
  });

  it("keeps the filters of Activity and Later, and a phone's arrow returns to the list", async () => {
    const { person, page, terminal, room, question, button, view } = await signIn('emil', PHONE);
    await run(ben, `3|${room}|@emil hello`);
    await run(terminal, `save|${question}`);

    for (const [list, filter] of [
      ['Activity', 'Unread'],
      ['Later', 'Saved'],
    ] as const) {
      const chosen = button(filter).and(page.locator('[aria-pressed=true]'));
      await page.getByRole('link', { name: 'All conversations' }).tap();
      await page.getByRole('link', { name: list }).tap();
      await button(filter).tap();
      await chosen.waitFor();
      await page.reload();
      await chosen.waitFor();

      await page.locator('.activity a.entry').tap();
      await view(room).waitFor();
      await page.getByRole('link', { name: list }).tap();
      await chosen.waitFor();
    }

    // Back leaves the results for the list of conversations.
    await page.getByRole('link', { name: 'All conversations' }).tap();
    await typeInto(page.getByRole('searchbox'), 'key emil');
    await page.locator('.found').waitFor();
    await page.goBack();
    await page.getByRole('link', { name: 'Activity' }).waitFor();
    expect(person.errors).toEqual([]);
  });
});

describe('unmuting (needs Chromium)', () => {
  it('offers both levels in the menu and after /unmute, which keeps the level of an unmuted room', async () => {
    const { person, page, room, button, choose } = await signIn('finn');
    const status = page.locator('.composer [role=status]');
    await choose('Mute');
    await choose('Unmute (Every message)');

    await person.openConversation(room);
    await person.send('/unmute');
    await status.getByText('Notify me of – Every message').waitFor();
    await person.send('/mute');
    await button('Notifications are off').waitFor();
    await person.send('/unmute');
    await status.getByText('Notify me of – Mentions and replies').waitFor();

    await button('Every message').click();
    await status.getByText('/unmute – Done').waitFor();
    await button('Notifications').click();
    expect(await page.getByRole('radio', { name: 'Every message' }).isChecked()).toBe(true);
  });

  it('follows a thread again that muting has unfollowed', async () => {
    const { person, page, terminal, room, question, button } = await signIn('gus');
    await run(ben, `comment|${question}|not me`);
    await run(terminal, `notify|${room}|all`, `follow|${question}|yes`);
    await page.reload();
    await person.openConversation(room);
    await page.getByRole('button', { name: /^1 reply/ }).click();

    const unfollow = page.getByRole('button', { name: /^Unfollow/ });
    await unfollow.waitFor();
    await button('Mute this thread').click();
    await unfollow.waitFor({ state: 'detached' });
    await button('Unmute this thread').click();
    await unfollow.waitFor();
  });
});
