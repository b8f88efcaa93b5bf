/*
 * Browser tests of group conversations (private chats between several users, whose internal room names
 * contain a ~), and of changes to rooms.
 */

import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { openDetails, openHeaderMenu } from './conversation-menu.ts';
import { picture } from './media-bytes.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const PHONE = { viewport: { width: 390, height: 760 } };
const pictures = (...names: readonly string[]) =>
  names.map((name) => ({ name, mimeType: 'image/png', buffer: picture() }));

describe('group conversations and room changes (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  /** A user on a raw connection. */
  let ben: LineClient;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    ben = await cluster.connect('n1');
    for (const line of ['1|ben', 'profile|name|Ben Yılmaz', 'welcome']) await ben.ask(line);
    const zoe = await cluster.connect('n1');
    for (const line of ['1|zoe', 'profile|name|Zoë Quinn', 'welcome']) await zoe.ask(line);
  });
  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  it('starts a group conversation from partial names, and replies there with pictures', async () => {
    const ann = await Person.open(cluster, 'n1', 'ann', browser);
    await ann.createAccount();
    const { page } = ann;
    // The page opens the first room by itself, and a navigation cancels an Enter that waits for its reply.
    await page.getByRole('region', { name: 'Conversation with #general' }).waitFor();

    await page.getByRole('button', { name: 'New message' }).click();
    const field = page.getByRole('combobox', { name: 'To one person, or several' });
    await typeInto(field, 'Zoë');
    await field.press('Enter');
    // Typing on immediately loses no keys, and a name left in the field counts as a recipient.
    await page.keyboard.type('Ben Y');
    await page.getByRole('dialog').getByRole('button', { name: 'Remove Zoë Quinn' }).waitFor();
    // Playwright has no key for ı, and inserts it like a paste, which would cancel that Enter too.
    await page.keyboard.type('ılmaz');
    expect(await field.inputValue()).toBe('Ben Yılmaz');
    await page.getByRole('button', { name: 'Write', exact: true }).click();
    await page.getByRole('heading', { name: 'Ben Yılmaz and Zoë Quinn' }).waitFor();

    // The conversation is created only with its first message.
    expect(JSON.stringify(await ben.ask('rooms'))).not.toContain('~');
    await ann.send('Hello');
    await page.locator('.message[data-id]', { hasText: 'Hello' }).waitFor();
    const conversation = decodeURIComponent(await page.evaluate(() => location.hash.slice(1)));

    // Search must not show the conversation's internal name, which contains a ~.
    await typeInto(page.getByRole('searchbox'), 'quinn');
    const found = page.getByRole('region', { name: 'Search results' });
    await found.getByRole('link', { name: 'Ben Yılmaz and Zoë Quinn' }).waitFor();
    expect(await found.innerText()).not.toContain('~');
    await typeInto(page.getByRole('searchbox'), '');
    await ben.ask(`3|${conversation}|Where have you been?`);

    const question = page.locator('.message', { hasText: 'Where have' });
    await clickTool(question, 'Reply');
    await page.locator('input[type=file]').setInputFiles(pictures('hut.png', 'lake.png'));
    await page.locator('.attached li.ready').nth(1).waitFor();
    await ann.send('At the lake');
    const sent = page.locator('.message[data-id]', { hasText: 'At the lake' });
    await sent.locator('img').nth(1).waitFor();
    await expect.poll(() => sent.locator('.quote').count()).toBe(1);
    expect(ann.errors).toEqual([]);
  });

  it('keeps a recipient who is picked while the lookup of another is in flight', async () => {
    for (const name of ['kim', 'kimberly']) await (await cluster.connect('n1')).ask(`1|${name}`);
    const dan = await Person.open(cluster, 'n1', 'dan', browser);
    await dan.createAccount();
    const { page } = dan;
    await page.getByRole('button', { name: 'New message' }).click();
    await typeInto(page.getByRole('combobox', { name: 'To one person, or several' }), 'kim');
    const other = page.getByRole('option', { name: 'kimberly' });
    await other.waitFor();
    // Do both in one task, so that the lookup has no reply yet.
    await other.evaluate((option: HTMLElement) => {
      const enter = { key: 'Enter', keyCode: 13, bubbles: true, cancelable: true };
      document.activeElement?.dispatchEvent(new KeyboardEvent('keydown', enter));
      option.click();
    });
    for (const name of ['Remove kim', 'Remove kimberly'])
      await page.getByRole('button', { name, exact: true }).waitFor();
    expect(dan.errors).toEqual([]);
  });

  it('shows at once when a room operator deletes a message, or archives or reopens the room', async () => {
    const cleo = await Person.open(cluster, 'n1', 'cleo', browser, PHONE);
    await cleo.createAccount();
    const { page } = cleo;
    await ben.ask('create|#hut|all');
    await cleo.openConversation('#hut');
    await page.getByRole('button', { name: 'Join #hut' }).click();

    await cleo.send('Buy watches!');
    const own = page.locator('.message[data-id]', { hasText: 'Buy watches' });
    await own.waitFor();
    const id = await own.getAttribute('data-id');
    await ben.ask(`delete|${id}`);
    await page.getByText('Ben Yılmaz deleted this message.').waitFor();

    // A room in which nobody may write is archived.
    await typeInto(page.getByRole('textbox', { name: 'Message to #hut' }), 'half a sentence');
    await ben.ask('room|#hut|writes|nobody');
    await page.getByText('This room is archived').waitFor();
    // The draft is still available.
    expect(await page.getByLabel('What you typed here').inputValue()).toBe('half a sentence');
    await page.getByRole('link', { name: 'All conversations' }).click();
    await page.getByRole('button', { name: 'Archived' }).waitFor();
    // On a phone, the list has the whole screen.
    await page.locator('main').waitFor({ state: 'hidden' });

    await ben.ask('room|#hut|writes|all');
    await page.getByRole('button', { name: 'Archived' }).waitFor({ state: 'detached' });
    expect(cleo.errors).toEqual([]);
  });

  it('lists favourites first, and keeps a conversation marked as unread until it is opened', async () => {
    const dora = await Person.open(cluster, 'n1', 'dora', browser);
    await dora.createAccount();
    const { page } = dora;
    for (const text of ['one', 'two', 'three']) await ben.ask(`3|dora|${text}`);
    await dora.openConversation('ben');
    // Messages that load behind the dialog would stay unread, and keep the conversation out of the
    // favourites.
    await page.locator('.message', { hasText: 'three' }).waitFor();
    await page.getByRole('link', { name: /^Ben Yılmaz.* unread/ }).waitFor({ state: 'detached' });

    // No radio button may have the focus, or a stray key press would change it.
    await openDetails(page);
    await page.keyboard.press('ArrowDown');
    expect(await page.getByLabel('Every message').isChecked()).toBe(true);
    await page.keyboard.press('Escape');

    await openHeaderMenu(page);
    await page.getByRole('button', { name: 'Add to favourites' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });

    // A conversation stays in the sidebar's unread section until the user leaves it.
    await dora.openConversation('#general');
    await page.getByRole('heading', { name: 'Favourites' }).waitFor();

    // Marking the second of the three messages makes two unread.
    await page.getByRole('link', { name: /^Ben Yılmaz/ }).click();
    const second = page.locator('.message', { hasText: 'two' });
    await second.focus();
    await page.keyboard.press('Enter');
    await page.getByRole('button', { name: 'Mark as unread' }).click();
    const entry = page.getByRole('link', { name: /^Ben Yılmaz.* 2 unread/ });
    await entry.waitFor();
    await page.locator('.day.unread + .message', { hasText: 'two' }).waitFor();

    // The mark survives a reload, and opening the conversation clears it.
    await dora.openConversation('#general');
    await page.reload();
    await entry.click();
    await until('the New divider is above it', () =>
      page
        .locator('.day.unread + .message')
        .innerText()
        .then((text) => text.includes('two')),
    );
    await entry.waitFor({ state: 'detached' });

    // The settings can also mark everything as read.
    await dora.openConversation('#general');
    await ben.ask('3|dora|four');
    const unreadEntry = page.getByRole('link', { name: /^Ben Yılmaz.* 1 unread/ });
    await unreadEntry.waitFor();
    await dora.openSettings('Notifications');
    await page.getByRole('button', { name: 'Mark all messages as read' }).click();
    await page.keyboard.press('Escape');
    await unreadEntry.waitFor({ state: 'detached' });
    expect(dora.errors).toEqual([]);
  });
});
