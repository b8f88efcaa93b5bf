/*
 * Browser tests of comments (replies that appear only in their thread) and of messages with several files.
 * Activity is the page's list of mentions and thread replies.
 */

import type { Browser, BrowserContextOptions, Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { parseAllFiles } from '../../src/chat/text/file-address.ts';
import { readChat } from '../../src/client/rooms.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { picture } from './media-bytes.ts';
import { Person } from './person.ts';
import { titleWithoutPlace } from './page-title.ts';
import { connectRaw } from './raw-commands.ts';
import { typeInto } from './typing.ts';

const PHONE = { viewport: { width: 390, height: 760 }, hasTouch: true, isMobile: true };
const FILES = [
  { name: 'hut.png', mimeType: 'image/png', buffer: picture() },
  { name: 'route.txt', mimeType: 'text/plain', buffer: Buffer.from('north') },
];

/** The messages with this text that the cluster has confirmed. */
const savedMessage = (within: Locator, text: string): Locator =>
  within.locator('.message[data-id]').filter({ has: within.page().locator('.text', { hasText: text }) });

describe('comments and messages with several files (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let roomCount = 0;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  });
  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  /**
   * Opens the page for a new user, in a new room where another user has posted "Who has the stove?", with
   * the ID `firstMessage`. `asUser` and `asOther` send commands as these two. `main` is the room's pane,
   * and `thread` that of an open thread.
   */
  async function setUpRoom(options: BrowserContextOptions = {}) {
    roomCount += 1;
    const [name, room] = [`user${roomCount}`, `#room${roomCount}`];
    const user = await Person.open(cluster, 'n1', name, browser, options);
    await user.createAccount();
    const { page } = user;
    await page.locator('[data-conversation="#general"]').waitFor();
    // The link to Activity appears when the page has finished loading.
    await page.locator('a[href$="/activity"]').waitFor({ state: 'attached' });

    const [asOther, asUser] = [await connectRaw(cluster), await connectRaw(cluster)];
    await asOther(`1|other${roomCount}`, `create|${room}`);
    await asUser(`0|${name}123`, `join|${room}`);
    /** The room as the cluster lists it for this user, with its unread count and last line. */
    const chatOf = async (client: typeof asUser) =>
      readChat((await client('chats')).find((line) => line.startsWith(`${room}|`)) ?? '');
    /** Sends commands as the other user, and resolves with the ID of the room's last line. */
    const write = async (...commands: readonly string[]): Promise<number> => {
      await asOther(...commands);
      return (await chatOf(asOther)).last;
    };

    const firstMessage = await write(`3|${room}|Who has the stove?`);
    await user.openConversation(room);
    const [main, thread] = [page.locator('.conversation:not(.thread)'), page.locator('.thread')];
    await savedMessage(main, 'the stove').waitFor();
    await main.getByText('2 members').waitFor();

    /** Enter on a message opens its menu. */
    const chooseFromMenu = async (row: Locator, item: string): Promise<void> => {
      await row.press('Enter');
      await page.getByRole('dialog').getByRole('button', { name: item, exact: true }).click();
    };

    const field = thread.getByRole('textbox', { name: 'Your reply' });
    const reply = async (text: string): Promise<void> => {
      await typeInto(field, text);
      await thread.getByRole('button', { name: 'Send', exact: true }).click();
    };

    return {
      user,
      page,
      name,
      room,
      asOther,
      asUser,
      chatOf,
      write,
      firstMessage,
      main,
      thread,
      chooseFromMenu,
      field,
      reply,
    };
  }

  it('a reply stays in its thread, unless it is also sent to the room', async () => {
    const { user, page, room, asOther, chatOf, main, thread, chooseFromMenu, field, reply } =
      await setUpRoom();
    await chooseFromMenu(savedMessage(main, 'the stove'), 'Reply');
    await until('the field has the focus', async () => (await thread.locator('textarea:focus').count()) > 0);
    await reply('I do');
    await main.getByRole('button', { name: /^1 reply/ }).waitFor();

    // The up arrow edits the reply. Neither it nor its edit is unread in the other user's room.
    await field.press('ArrowUp');
    await thread.getByRole('button', { name: 'Delete it' }).waitFor();
    await reply('I had it');
    await savedMessage(thread, 'I had it').getByText('edited').waitFor();
    expect((await chatOf(asOther)).unread).toBe(0);

    // The next reply also goes to the room, and the checkbox resets afterwards.
    const alsoSendToRoom = page.getByLabel(`Also send to ${room}`);
    await alsoSendToRoom.check();
    await reply('It is in the cellar');
    await savedMessage(main, 'the cellar').waitFor();
    expect(await alsoSendToRoom.isChecked()).toBe(false);
    expect(await savedMessage(main, 'I had it').count()).toBe(0);
    expect((await chatOf(asOther)).unread).toBe(1);
    expect(user.errors).toEqual([]);
  });

  it('a mention in a comment notifies a user who has the room open, and Activity opens it', async () => {
    const { user, page, name, write, firstMessage, main, thread } = await setUpRoom({
      permissions: ['notifications'],
    });

    await user.openSettings('Notifications');
    await page.getByRole('button', { name: 'Turn on' }).click();
    await page.getByRole('button', { name: 'Turn off' }).waitFor();
    await page.keyboard.press('Escape');
    await page.evaluate(async () => void (await navigator.serviceWorker.ready));

    /**
     * The texts of the visible notifications. Without the lock, Chromium can lose one that is just being
     * shown.
     */
    const notifications = (): Promise<string> =>
      page.evaluate(async () => {
        const worker = await navigator.serviceWorker.getRegistration();
        const listNotifications = async () => (await worker?.getNotifications()) ?? [];
        return (await navigator.locks.request('conclave-notifications', listNotifications))
          .map(({ body }) => body)
          .join();
      });

    await write(`comment|${firstMessage}|anybody?`, `comment|${firstMessage}|you, @${name}?`);
    await until('the mention is notified', async () => (await notifications()) === `you, @${name}?`);
    await main.getByRole('button', { name: /^2 replies/ }).waitFor();

    await page.getByRole('link', { name: /^Activity 1\b/ }).click();
    await page.locator('.activity .entry').click();
    await savedMessage(thread, 'anybody?').waitFor();
    await until('the mention is read', async () => (await titleWithoutPlace(page)) === 'Conclave');
    await until('the notification is withdrawn', async () => (await notifications()) === '');
    expect(user.errors).toEqual([]);
  });

  it.each(['comment', 'reply'])(
    'on a phone, Back returns to Activity from the thread of a %s',
    async (kind) => {
      const { user, page, name, write, firstMessage, thread } = await setUpRoom(PHONE);
      await write(`${kind}|${firstMessage}|you, @${name}?`);
      await page.evaluate(() => (location.hash = '/activity'));
      await page.locator('.activity .entry').click();
      await savedMessage(thread, 'you, @').waitFor();
      await page.goBack();
      await page.getByRole('region', { name: 'Activity' }).waitFor();
      expect(user.errors).toEqual([]);
    },
  );

  it('search and pins open an old comment in its thread, which follows edits and deletions', async () => {
    const { user, page, room, write, firstMessage, main, thread } = await setUpRoom();
    const id = await write(`comment|${firstMessage}|behind the paraffin`);
    // 300 later messages push the comment out of the lines that the page loads at first.
    await write(`pin|${id}`, ...Array.from({ length: 300 }, (_, index) => `3|${room}|line ${index}`));
    await user.send('enough');
    await savedMessage(main, 'enough').waitFor();
    await page.reload();

    await typeInto(page.getByRole('searchbox'), 'paraffin');
    await page.locator('.found').click();
    await savedMessage(thread, 'paraffin').waitFor();
    await savedMessage(main, 'the stove').waitFor();
    expect(await savedMessage(main, 'paraffin').count()).toBe(0);
    await page.getByRole('button', { name: 'Close the replies' }).click();
    await thread.waitFor({ state: 'detached' });

    await page.getByRole('button', { name: /^Pinned/ }).click();
    await page.getByRole('dialog').getByRole('link').click();
    await savedMessage(thread, 'paraffin').waitFor();

    // The room now loads only its newest lines.
    await page.reload();
    await savedMessage(thread, 'paraffin').waitFor();
    await write(`edit|${id}|behind the wood`);
    await savedMessage(thread, 'the wood').waitFor();
    await write(`delete|${id}`);
    await savedMessage(thread, 'the wood').waitFor({ state: 'detached' });
    expect(user.errors).toEqual([]);
  });

  it('a room with thousands of comments loads them in bounded steps', async () => {
    const { user, page, name, room, write, asUser, firstMessage, main } = await setUpRoom();
    // The page may not have marked the message as read yet, and would then reopen the room there.
    await asUser(`read|${room}|${firstMessage}`);
    await user.openConversation(name);
    // 2,250 comments arrive while the user is in another conversation.
    for (let round = 0; round < 5; round += 1)
      await write(...Array.from({ length: 450 }, () => `comment|${firstMessage}|more`));
    // The page must not catch up on the comments after the reload.
    await write(`3|${name}|that was all`);
    await until('the last message has arrived', async () => (await page.title()).startsWith('(1)'));
    await page.reload();

    // The page stops before it reaches the room's only message, and loads the rest on request.
    await user.openConversation(room);
    await main.getByRole('button', { name: 'Load more messages' }).click();
    await main.getByRole('button', { name: /^2,?250 replies/ }).waitFor();
    await expect.poll(() => main.locator('.message').count()).toBe(1);
    expect(user.errors).toEqual([]);
  });

  it('a reply that is written offline after a reload stays in its thread', async () => {
    const { user, page, room, main, thread, chooseFromMenu, reply } = await setUpRoom(PHONE);
    await chooseFromMenu(savedMessage(main, 'the stove'), 'Reply');
    await page.getByLabel(`Also send to ${room}`).waitFor();

    // The page's connections are closed until `isCut` is cleared.
    let isCut = true;
    await page.routeWebSocket(/pipe/, (socket) => void (isCut ? socket.close() : socket.connectToServer()));
    await page.reload();
    await reply('I do');
    await thread.locator('.waiting').waitFor();

    isCut = false;
    await savedMessage(thread, 'I do').waitFor();
    await page.goBack();
    await main.getByRole('button', { name: /^1 reply/ }).waitFor();
    expect(await savedMessage(main, 'I do').count()).toBe(0);
    expect(user.errors).toEqual([]);
  });

  it('several files and words are one message to edit, save and delete, also in a thread', async () => {
    const { user, page, room, asOther, chatOf, main, thread, chooseFromMenu, reply } = await setUpRoom();
    const attach = async (where: Locator): Promise<void> => {
      await where.locator('input[type=file]').setInputFiles(FILES);
      await where.locator('.attached li.ready').nth(1).waitFor();
    };

    await attach(main);
    await user.send('The way up');
    const message = savedMessage(main, 'The way');
    await message.getByText('route.txt').waitFor();
    expect((await chatOf(asOther)).unread).toBe(1);

    // An edit changes the words, and keeps both files.
    await main.getByRole('textbox').press('ArrowUp');
    await main.getByRole('button', { name: 'Delete it' }).waitFor();
    await user.send('The way down');
    await message.getByText('edited').waitFor();
    await expect.poll(() => message.locator('.tile').count()).toBe(2);

    await chooseFromMenu(message, 'Reply');
    await attach(thread);
    await reply('Another route');
    await savedMessage(thread, 'Another route').getByText('route.txt').waitFor();
    await savedMessage(thread, 'The way down').getByText('route.txt').waitFor();
    await page.getByRole('button', { name: 'Close the replies' }).click();
    await thread.waitFor({ state: 'detached' });
    await message.getByRole('button', { name: /^1 reply/ }).waitFor();

    await chooseFromMenu(message, 'Forward');
    await user.forwardToNotes();
    for (const part of ['.picture', 'a.file']) await main.locator(`.message[data-id] ${part}`).waitFor();

    await user.openConversation(room);
    await chooseFromMenu(message, 'Delete');
    await page.getByRole('dialog').getByRole('button', { name: 'Delete', exact: true }).click();
    await main.locator('.text.deleted').waitFor();
    expect(await main.locator('.file, .picture').count()).toBe(0);
    expect(user.errors).toEqual([]);
  });

  it('a pinned message lists all its files, and Copy text copies all their addresses', async () => {
    const { user, page, room, write, asOther, chatOf, main, chooseFromMenu } = await setUpRoom({
      permissions: ['clipboard-read', 'clipboard-write'],
    });
    await main.locator('input[type=file]').setInputFiles(FILES);
    await main.locator('.attached li.ready').nth(1).waitFor();
    await user.send('The way up');
    await savedMessage(main, 'The way').getByText('route.txt').waitFor();
    await chooseFromMenu(savedMessage(main, 'The way'), 'Copy text');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    const copied = parseAllFiles(await page.evaluate(() => navigator.clipboard.readText()));
    expect([copied.caption, ...copied.files.map(({ name }) => name)]).toEqual([
      'The way up',
      'hut.png',
      'route.txt',
    ]);

    // Each file has its own line, so the message starts at `last - 1`. 300 more messages follow the pin.
    const { last } = await chatOf(asOther);
    await write(`pin|${last - 1}`, ...Array.from({ length: 300 }, (_, index) => `3|${room}|line ${index}`));
    await user.send('enough');
    await savedMessage(main, 'enough').waitFor();
    // The room now loads only its newest lines.
    await page.reload();
    await page.getByRole('button', { name: /The way up \(hut\.png, route\.txt\)/ }).click();
    for (const part of ['.picture', 'a.file']) await page.getByRole('dialog').locator(part).waitFor();
    expect(user.errors).toEqual([]);
  });

  it('a newcomer can open and answer a thread whose first message is hidden', async () => {
    const { user, page, room, asUser, write, main, thread, reply } = await setUpRoom();

    // While the user is away, the room starts to show members only what was sent since they joined.
    await asUser(`leave|${room}`);
    const hidden = await write(`room|${room}|shows|joining`, `3|${room}|Before your time`);
    await asUser(`join|${room}`);
    await write(`comment|${hidden}|one`, `3|${room}|Welcome`, `comment|${hidden}|two`);

    await page.reload();
    await main.getByRole('button', { name: /^2 replies/ }).click();
    for (const text of ['one', 'two']) await savedMessage(thread, text).waitFor();
    await reply('three');
    await main.getByRole('button', { name: /^3 replies/ }).waitFor();
    expect(await page.getByText('Before your time').count()).toBe(0);
    await expect.poll(() => main.locator('.message .text').allTextContents()).toEqual(['Welcome']);
    expect(user.errors).toEqual([]);
  });

  it("a deleted account's messages do not get the name, status or card of its successor", async () => {
    const { user, page, room, main } = await setUpRoom();

    // Two accounts named carla post in turn. Command 5 deletes the first.
    const [before, after] = [await connectRaw(cluster), await connectRaw(cluster)];
    await before('1|carla', `join|${room}`, `3|${room}|I was first`);
    await savedMessage(main, 'I was first').waitFor();
    await before('5|carla123');
    await after(
      '1|carla',
      'profile|name|Somebody Else',
      'profile|status|hiking',
      `join|${room}`,
      `3|${room}|I am new`,
    );

    for (const isReloaded of [false, true]) {
      if (isReloaded) await page.reload();
      await savedMessage(main, 'I am new').locator('.head', { hasText: 'Somebody Else hiking' }).waitFor();
      const old = savedMessage(main, 'I was first');
      // The time follows the name directly, without a status between them.
      expect(await old.locator('.head').textContent()).toMatch(/^carla \(former user\)\s+\d/);
      expect(await old.locator('.author').isDisabled()).toBe(true);
    }

    // The new carla's name opens her card, without leaving the room.
    await main.getByRole('button', { name: 'Somebody Else' }).click();
    await page.getByRole('dialog').getByText('Account: carla · hiking').waitFor();
    expect(await main.getAttribute('data-conversation')).toBe(room);
    await page.getByRole('link', { name: 'Write a direct message' }).click();
    await page.locator('[data-conversation="carla"]').waitFor();
    expect(user.errors).toEqual([]);
  });

  it('a room shows the day while the user scrolls, the date in tooltips, and no ticks', async () => {
    const { user, page, room, write, main } = await setUpRoom();
    expect(await main.locator('.sticky-day').count()).toBe(0);

    await write(...Array.from({ length: 100 }, (_, index) => `3|${room}|line ${index}`));
    await user.send('enough');
    const own = savedMessage(main, 'enough');
    expect(await own.locator('time').getAttribute('title')).toMatch(/\b20\d\d\b/);
    expect(await own.locator('.state').count()).toBe(0);

    // Once the day's divider has scrolled out of view, its label stands at the top edge.
    const divider = main.locator('.day:not(.unread)').last();
    await own.hover();
    await until('the label names the day', async () => {
      await page.mouse.wheel(0, -10);
      return /^(Today|Yesterday)$/.test((await main.locator('.sticky-day').allTextContents()).join());
    });
    await until('the label is gone at the start of the room', async () => {
      await main.locator('.top').scrollIntoViewIfNeeded();
      return (await divider.count()) > 0 && (await page.locator('.sticky-day').count()) === 0;
    });
    expect(user.errors).toEqual([]);
  });
});
