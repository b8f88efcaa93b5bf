/*
 * Browser tests of read marks: the page may mark a message as read only if it was on the screen. The title
 * shows "(1)" for a mention, and "•" for other unread messages. Activity is the list of mentions and thread
 * replies.
 */

import type { Browser, BrowserContextOptions } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { readChat, type Chat } from '../../src/client/rooms.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { titleWithoutPlace } from './page-title.ts';
import { connectRaw } from './raw-commands.ts';
import { typeInto } from './typing.ts';

const PHONE = { viewport: { width: 390, height: 760 }, hasTouch: true, isMobile: true };
const lines = (count: number, text = 'line'): readonly string[] =>
  Array.from({ length: count }, (_, index) => `${text} ${index + 1}`);

describe('read marks and signing out (needs Chromium)', () => {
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
   * Creates a reader and a room in which another user writes. The reader's page starts in a different
   * conversation.
   */
  async function setUpRoom(options: BrowserContextOptions = {}) {
    roomCount += 1;
    const [name, room] = [`reader${roomCount}`, `#room${roomCount}`];
    const reader = await Person.open(cluster, 'n1', name, browser, options);
    await reader.createAccount();
    await reader.openConversation(name);
    const [writer, asReader] = [await connectRaw(cluster), await connectRaw(cluster)];
    await writer(`1|writer${roomCount}`, `create|${room}`);
    await asReader(`0|${name}123`, `join|${room}`);
    const { page } = reader;
    /** The reader's read state of the room, as the cluster stores it. */
    const stored = async (): Promise<Chat> =>
      readChat((await asReader('chats')).find((line) => line.startsWith(`${room}|`)) ?? '');
    return {
      reader,
      page,
      name,
      room,
      asReader,
      writer,
      stored,
      /** Sends messages as the other user, and resolves with the ID of the last one. */
      write: async (...texts: readonly string[]): Promise<number> => {
        await writer(...texts.map((text) => `3|${room}|${text}`));
        return (await stored()).last;
      },
      /** Follows a link to the message with this ID. */
      open: async (id: number): Promise<void> => {
        await page.evaluate((hash) => void (location.hash = hash), `${encodeURIComponent(room)}/${id}`);
        await page.locator(`.message[data-id="${id}"]`).waitFor();
      },
      /** The button that appears when unread messages lie above the screen. */
      skipped: page.getByRole('button', { name: 'First new message' }),
      untilUnread: (count: number) =>
        until(`${count} are unread`, async () => (await stored()).unread === count),
      /**
       * Leaves the room, and waits until its read marks are stored. A page's commands run in order, so it
       * sends a note and waits for that.
       */
      leave: async (): Promise<void> => {
        await reader.openConversation(name);
        const note = `note ${(await asReader('chats')).length} ${Math.random()}`;
        await reader.send(note);
        await page.locator('.message[data-id]', { hasText: note }).waitFor();
      },
    };
  }

  it('opening a link to a message does not move the read mark or clear an older mention', async () => {
    const { reader, page, name, asReader, room, write, stored, open, skipped, leave } = await setUpRoom();

    // The old message and 150 more are read. A mention and 130 messages after it are unread.
    const old = await write('the needle');
    const lastRead = await write(...lines(150, 'old'));
    await asReader(`read|${room}|${lastRead}`);
    await write(`hello @${name}`);
    const recent = await write(...lines(130));
    const before = await stored();
    await page.reload();
    await until(
      'the title counts the mention',
      async () => (await titleWithoutPlace(page)) === '(1) Conclave',
    );

    // The reader visits a message far above the unread ones, and then the newest.
    await open(old);
    await page.mouse.move(700, 300);
    await page.mouse.wheel(0, 200);
    await leave();
    await open(recent);
    await skipped.waitFor();
    await leave();

    // The node counts at most 100 unread messages.
    expect(await stored()).toMatchObject({ readUpTo: before.readUpTo, unread: 100, mentions: 1 });
    expect(reader.errors).toEqual([]);
  });

  it('scrolling marks passed messages as read, and clears a mention from the title and Activity', async () => {
    const { reader, page, name, room, write, stored, skipped, untilUnread } = await setUpRoom();
    await write(`hello @${name}`, ...lines(90));
    await page.getByRole('link', { name: /^Activity.*1/ }).waitFor();

    // The room opens at the mention, which is the first of 91 unread messages. One screen shows fewer than
    // 50.
    await reader.openConversation(room);
    await page.locator('.day.unread').waitFor();
    await page.mouse.move(700, 300);
    await page.mouse.wheel(0, -30);
    await until('the mention is read', async () => (await titleWithoutPlace(page)) === '• Conclave');
    await page.getByRole('link', { name: 'Activity', exact: true }).waitFor();
    await until('some messages are read', async () => (await stored()).unread < 91);
    expect((await stored()).unread).toBeGreaterThan(40);

    // The reader jumps to the end, returns to the first unread message, and scrolls through the rest.
    await page.getByRole('button', { name: /^\d+ new$/ }).click();
    await skipped.click();
    await skipped.waitFor({ state: 'detached' });
    await page.mouse.move(700, 300);
    await page.mouse.wheel(0, 10_000);
    await untilUnread(0);

    // At the end of the room, a new message is read at once.
    await write('one more');
    await untilUnread(0);
    expect(reader.errors).toEqual([]);
  });

  it('replies in a thread share one row in Activity, which can open and mute the thread', async () => {
    const { reader, page, room, writer } = await setUpRoom();
    await reader.openConversation(room);
    await reader.send('who has the stove?');
    const first = await page.locator('.message[data-id]', { hasText: 'stove' }).getAttribute('data-id');
    await page.getByRole('link', { name: 'Activity' }).click();
    await page.getByRole('region', { name: 'Activity' }).waitFor();

    await writer(`reply|${first}|not me`, `reply|${first}|or is it?`);
    await page.getByRole('link', { name: /^Activity.*2/ }).waitFor();
    const row = page.locator('.activity .entry', { hasText: 'or is it?' });
    expect(await row.textContent()).toContain('not me');

    await page.getByRole('button', { name: 'Mute this thread' }).click();
    await row.waitFor({ state: 'detached' });

    // The thread stays muted, and is still listed among the reader's threads.
    await page.reload();
    await page.getByRole('button', { name: 'Your threads' }).click();
    await page.getByRole('button', { name: 'Unmute this thread' }).waitFor();
    await expect.poll(() => titleWithoutPlace(page)).toBe('• Conclave');
    await row.click();
    await page.locator('.thread').getByText('or is it?').waitFor();
    expect(reader.errors).toEqual([]);
  });

  it('messages in a watched room are stored as read when the window loses the focus', async () => {
    const { reader, page, room, write, stored, untilUnread } = await setUpRoom();
    await reader.openConversation(room);
    await page.locator(`.message[data-id="${await write('first')}"]`).waitFor();

    const last = await write('second', 'third');
    await page.locator(`.message[data-id="${last}"]`).waitFor();
    await until('the mark is stored', async () => {
      await page.evaluate(() => void dispatchEvent(new Event('blur')));
      return (await stored()).readUpTo === last;
    });
    await untilUnread(0);
  });

  it('watching a room does not undo a marking as unread from another device', async () => {
    const { reader, page, name, room, asReader, write, stored, leave } = await setUpRoom();
    await reader.openConversation(room);
    const first = await write(`hello @${name}`);
    await until('the mention is read', async () => (await stored()).readUpTo === first);

    // The page holds the read mark of this message.
    await page.locator(`.message[data-id="${await write('plain')}"]`).waitFor();
    await asReader(`unread|${first}`);
    await until(
      'the title shows unread messages',
      async () => (await titleWithoutPlace(page)) !== 'Conclave',
    );

    await leave();
    expect(await stored()).toMatchObject({ unreadFrom: first, unread: 2 });
  });

  it('a reloaded page does not notify again of room messages that it has not acknowledged', async () => {
    const { page, name, write } = await setUpRoom();
    const notified: string[] = [];
    await page.exposeFunction('notified', (body: string) => void notified.push(body));
    await page.addInitScript(() => {
      const { notified: report } = globalThis as unknown as { notified: (body: string) => void };
      localStorage.setItem('conclave.notifications', 'on');
      Object.defineProperty(Notification, 'permission', { get: () => 'granted' });
      // The page shows a notification through its service worker.
      const active = { postMessage: ({ options }: { options: { body: string } }) => report(options.body) };
      const registration = { active, getNotifications: async () => [] };
      Object.defineProperty(navigator.serviceWorker, 'getRegistration', { value: async () => registration });
    });

    for (const [index, word] of ['one', 'two'].entries()) {
      await page.reload();
      await page.locator('.composer').waitFor();
      await write(`@${name} ${word}`);
      await until('the mention notifies', () => notified.some((body) => body.includes(word)));
      expect(notified).toHaveLength(index + 1);
    }
  });

  it('messages that arrive behind a dialog stay unread', async () => {
    const { reader, page, room, write, stored, skipped, untilUnread } = await setUpRoom();
    await write('hello');
    await reader.openConversation(room);
    await untilUnread(0);

    await reader.openSettings('Account');
    await write(...lines(60));
    await page.getByText('line 60', { exact: true }).waitFor();
    await page.keyboard.press('Escape');
    await skipped.waitFor();
    expect((await stored()).unread).toBe(60);

    await page.getByRole('button', { name: 'Mark as read' }).click();
    await untilUnread(0);
  });

  // The page loads up to 1,000 unread messages, so one count is below that limit and one above it.
  it.each([80, 1_100])('%i messages that arrive after a reconnect stay unread', async (count) => {
    const { reader, page, room, write, stored, skipped, untilUnread } = await setUpRoom();

    // While `isCut` is set, new connections are closed. `cuts` has a function that breaks each open one.
    let isCut = false;
    const cuts: (() => unknown)[] = [];
    await page.routeWebSocket(/pipe/, (socket) => {
      if (isCut) {
        void socket.close();
        return;
      }
      const server = socket.connectToServer();
      cuts.push(() => Promise.all([socket.close(), server.close()]));
    });
    await page.reload();

    await write('hello');
    await reader.openConversation(room);
    await untilUnread(0);
    const { readUpTo } = await stored();

    isCut = true;
    await Promise.all(cuts.map((cut) => cut()));
    await write(...lines(count));
    isCut = false;

    await page.getByText(`line ${count}`, { exact: true }).waitFor();
    await skipped.waitFor();
    expect(await stored()).toMatchObject({ readUpTo });
    await skipped.click();
    await page.getByText('line 1', { exact: true }).waitFor();
  });

  it('replying in a thread that covers the room on a phone marks nothing in the room as read', async () => {
    const { reader, page, room, write, writer, stored, untilUnread } = await setUpRoom(PHONE);
    const firstMessage = await write('who has the stove?');
    await writer(`reply|${firstMessage}|anybody?`, `reply|${firstMessage}|please`);
    await reader.openConversation(room);
    await untilUnread(0);

    // Three messages arrive in the room while the thread covers it.
    await page.getByRole('button', { name: /^2 replies/ }).tap();
    await typeInto(page.getByRole('textbox', { name: 'Your reply' }), 'I do');
    await write(...lines(3));
    await page.getByRole('button', { name: 'Send', exact: true }).tap();
    await page.locator('.thread .message[data-id]', { hasText: 'I do' }).waitFor();
    await until(
      'the title shows unread messages',
      async () => (await titleWithoutPlace(page)) === '• Conclave',
    );
    expect((await stored()).unread).toBe(3);

    await page.goBack();
    await untilUnread(0);
  });

  it('messages marked as unread stay unread until they are on the screen again', async () => {
    const { reader, page, room, asReader, write, stored, open, leave, untilUnread } = await setUpRoom();
    const first = await write('from here');
    const last = await write(...lines(70));
    await asReader(`read|${room}|${last}`, `unread|${first}`);
    await until(
      'the title shows unread messages',
      async () => (await titleWithoutPlace(page)) === '• Conclave',
    );

    // Seeing only the newest messages leaves all 71 unread.
    await open(last);
    await leave();
    expect(await stored()).toMatchObject({ unread: 71, unreadFrom: first });

    // Scrolling down from the first one moves the mark along.
    await reader.openConversation(room);
    await page.locator('.day.unread').waitFor();
    await page.mouse.move(700, 300);
    await page.mouse.wheel(0, 100);
    await until('some messages are read', async () => (await stored()).unreadFrom > first);
    await page.mouse.wheel(0, 10_000);
    await untilUnread(0);
  });

  it('500 unread messages in twelve rooms are cleared from the keyboard, and stay read after a reload', async () => {
    const { reader, page, name, room, writer, asReader } = await setUpRoom();

    const rooms = [room, ...lines(11, room).map((it) => it.replace(' ', '-'))];
    await writer(...rooms.slice(1).map((it) => `create|${it}`));
    await asReader(...rooms.slice(1).map((it) => `join|${it}`));

    // With the page closed, the first room gets 170 messages, and the other eleven get 30 each. Every room
    // has one mention, and a comment adds the thirteenth.
    const address = page.url();
    await page.goto('about:blank');
    for (const [index, it] of rooms.entries())
      await writer(...[`hello @${name}`, ...lines(index === 0 ? 169 : 29)].map((text) => `3|${it}|${text}`));
    const chats = async () => (await asReader('chats')).filter((it) => it.startsWith('#')).map(readChat);
    await writer(`comment|${(await chats())[0]?.last}|and in a thread, @${name}`);

    await page.goto(address);
    await until(
      'the title counts the mentions',
      async () => (await titleWithoutPlace(page)) === '(13) Conclave',
    );
    await page.getByRole('link', { name: /^Activity.*13/ }).waitFor();

    // Alt+Shift+Down opens the next unread conversation, and Escape marks it as read.
    const unreadRooms = page.locator('.sidebar .list .entry.unread:not([data-only-threads])');
    for (let left = rooms.length; left > 0; left -= 1) {
      const before = page.url();
      await page.keyboard.press('Alt+Shift+ArrowDown');
      await until('the next room is open', async () => {
        const open = await page.locator('[data-conversation]').getAttribute('data-conversation');
        return page.url() !== before && page.url().endsWith(encodeURIComponent(open ?? ''));
      });
      await page.locator('.message[data-id]').first().waitFor();
      await page.keyboard.press('Escape');
      await until('one room less is unread', async () => (await unreadRooms.count()) === left - 1);
    }

    // Reading the rooms has left the mention in the thread.
    await until(
      'the title counts one mention',
      async () => (await titleWithoutPlace(page)) === '(1) Conclave',
    );
    await page.locator('.sidebar .list .count', { hasText: '@ 1' }).waitFor();
    await page.keyboard.press('Alt+Shift+ArrowDown');
    await page.locator('.activity .entry.unread', { hasText: 'in a thread' }).waitFor();
    await page.keyboard.press('Escape');
    await untilAllRead(reader, asReader);
  });

  /** Waits until the page and the cluster count nothing as unread, before and after a reload. */
  async function untilAllRead(reader: Person, asReader: Awaited<ReturnType<typeof connectRaw>>) {
    const { page } = reader;
    const counts = page.locator('.sidebar :is(.count, .unread)');
    await until('the title is plain', async () => (await titleWithoutPlace(page)) === 'Conclave');
    expect(await counts.count()).toBe(0);
    await until(
      'the cluster has the marks',
      async () => !/unread=[1-9]/.test((await asReader('chats')).join()),
    );
    // A page's commands run in order, so Activity's mark is stored once this note is.
    await reader.openConversation(reader.name);
    await reader.send('caught up');
    await page.locator('.message[data-id]', { hasText: 'caught up' }).waitFor();
    await page.reload();
    await page.getByRole('link', { name: /^Activity/ }).waitFor();
    expect([await titleWithoutPlace(page), await counts.count(), reader.errors]).toEqual(['Conclave', 0, []]);
  }

  it('Shift+Esc in the composer marks rooms, direct messages and threads as read, and keeps the draft', async () => {
    const { reader, page, name, write, writer, asReader } = await setUpRoom();
    const first = await write(...lines(120, `@${name}`));
    await writer(`comment|${first}|@${name} too`, `3|${name}|hello`);
    // 120 mentions in the room, one in a thread, and one direct message.
    await until('the title counts all', async () => (await titleWithoutPlace(page)) === '(122) Conclave');

    const field = page.getByRole('textbox', { name: /^Message to/ });
    await typeInto(field, 'a draft');
    await field.press('Shift+Escape');
    expect(await field.inputValue()).toBe('a draft');
    await untilAllRead(reader, asReader);
  });

  it('Esc marks a room as read only when it has nothing to close or cancel', async () => {
    const { reader, page, room, write, writer, asReader, open, skipped, untilUnread } = await setUpRoom();
    await asReader(`3|${room}|my own`);
    const last = await write(...lines(60));
    await writer(`comment|${last}|a reply`);
    await open(last);
    await skipped.waitFor();
    const field = page.getByRole('textbox', { name: /^Message to/ });
    /** Presses Escape, and expects that it closes this element while the room stays unread. */
    const escapeCloses = async (selector: string): Promise<void> => {
      await page.locator(selector).waitFor();
      await page.keyboard.press('Escape');
      await page.locator(selector).waitFor({ state: 'detached' });
      expect(await titleWithoutPlace(page), selector).toBe('• Conclave');
    };

    // The list of shortcuts, and a message's menu.
    await page.keyboard.press('Control+/');
    await page.getByText('Shift+Esc').waitFor();
    await escapeCloses('dialog');
    await page.locator(`.message[data-id="${last}"]`).press('Enter');
    await escapeCloses('dialog');

    // The suggestions for a mention, and the editor of the reader's own message.
    await typeInto(field, '@');
    await escapeCloses('.composer [role=listbox]');
    await typeInto(field, '');
    await field.press('ArrowUp');
    await escapeCloses('.composer .editing');

    // A thread, with the focus inside it or in the room's composer.
    for (const focus of ['.thread .scroller', '.conversation:not(.thread) textarea']) {
      await page.getByRole('button', { name: /^1 reply/ }).click();
      await page.locator('.thread').getByText('a reply').waitFor();
      await page.locator(focus).focus();
      await escapeCloses('.thread');
    }

    // An Escape that belongs to an input method, and one that clears the search.
    await field.dispatchEvent('keydown', { key: 'Escape', isComposing: true, bubbles: true });
    const search = page.getByRole('searchbox');
    await typeInto(search, 'x');
    await search.press('Escape');
    await field.waitFor();
    expect([await search.inputValue(), await titleWithoutPlace(page)]).toEqual(['', '• Conclave']);

    // Nothing is left to close.
    await field.press('Escape');
    await untilUnread(0);
    expect(reader.errors).toEqual([]);
  });

  it('a mention in a thread leaves the title when another client answers it', async () => {
    const { page, name, room, write, writer, asReader, stored } = await setUpRoom();
    const plans = await write('plans');
    await writer(`comment|${plans}|@${name}?`);
    const { last } = await stored();
    await asReader(`read|${room}|${last}`);
    await page.reload();
    await until(
      'the title counts the mention',
      async () => (await titleWithoutPlace(page)) === '(1) Conclave',
    );

    await asReader(`comment|${last}|yes`);
    await until('the title is plain', async () => (await titleWithoutPlace(page)) === 'Conclave');
    await page.reload();
    await page.getByRole('link', { name: 'Activity', exact: true }).waitFor();
  });

  it('an invitation adds no direct conversation to the sidebar until it has a message', async () => {
    const { page, name, room, writer } = await setUpRoom();
    await writer(`create|${room}-more`, `invite|${room}-more|${name}`);
    await page.reload();
    await page
      .locator('.sidebar')
      .getByText(`${room.slice(1)}-more`)
      .waitFor();

    const entry = page.locator('.sidebar .entry.person', { hasText: 'writer' });
    await entry.waitFor({ state: 'detached' });
    await writer(`3|${name}|do come`);
    await entry.waitFor();
  });

  it('signing out ends the login in all tabs, and removes the account from browser storage', async () => {
    const { reader, page, name, room, write } = await setUpRoom();
    await write(`hello @${name}`);
    const tab = async (): Promise<Person> => {
      const other = await Person.open(cluster, 'n1', name, page.context());
      await other.page.locator('nav').waitFor();
      await other.openConversation(room);
      return other;
    };

    // Of two more tabs, one stays open, and the other closes with a draft.
    const [open, closed] = [await tab(), await tab()];
    await typeInto(closed.page.getByRole('textbox', { name: /^Message to/ }), 'a draft');
    await closed.page.close({ runBeforeUnload: true });

    await reader.openSettings('Account');
    await page.getByRole('button', { name: 'Sign out' }).click();
    await page.getByRole('button', { name: 'Sign out' }).last().click();
    await Promise.all([page, open.page].map((tabPage) => tabPage.locator('.sign-in .card').waitFor()));

    // The browser's next user finds no trace of the account, its rooms or its drafts.
    const next = await Person.open(cluster, 'n1', 'next', page.context());
    expect(await next.page.getByLabel('Name').inputValue()).toBe('');
    const storedData = await page.evaluate(() => JSON.stringify([localStorage, sessionStorage]));
    expect(storedData).not.toMatch(/reader|draft|activity|room\d/);
    expect([...reader.errors, ...open.errors]).toEqual([]);
  });
});
