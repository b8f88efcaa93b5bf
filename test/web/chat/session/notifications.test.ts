/*
 * Tests the Notifier, which shows and closes the browser's notifications for new messages.
 *
 * 'elsewhere' means that the user is not looking at the conversation when a line arrives.
 */

import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { readPerson } from '../../../../src/client/people.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import {
  emptyState,
  withCommandApplied,
  withNewLine,
  withConversation,
  type ChatState,
} from '../../../../src/web/chat/model/chat-state.ts';
import { withRead } from '../../../../src/web/chat/model/history.ts';
import { MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import {
  Notifier,
  type NotificationData,
  type NotificationDisplay,
  type ShownNotification,
} from '../../../../src/web/chat/session/notifications.ts';
import { Store } from '../../../../src/web/chat/session/store.ts';

beforeEach(() => {
  vi.stubGlobal('Notification', {
    permission: 'granted',
    requestPermission: () => Promise.resolve('granted'),
  });
  vi.stubGlobal('isSecureContext', true);
});
afterEach(() => vi.unstubAllGlobals());

const line = (id: number, more: Partial<ConversationLine> = {}): ConversationLine => ({
  id,
  conversation: '#den',
  from: 'ben',
  time: '2026-01-31T12:00:00.000Z',
  kind: 'text',
  about: 0,
  text: `text ${id}`,
  ...more,
});

/** A browser that shows notifications to Ann, who is not looking at #den. */
class FakeBrowser implements NotificationDisplay {
  readonly state = new Store<ChatState>(
    ['create|#den', 'notify|#den|all'].reduce(withCommandApplied, {
      ...emptyState,
      account: { name: 'Ann', id: 'Ann123' },
      isLoaded: true,
    }),
  );
  readonly #shown = new Map<string, ShownNotification & { readonly text: string }>();
  // The last argument sets the delay before a notification to 0 ms.
  readonly notifier = new Notifier(new MemoryStorage(), this, this.state, 0);

  show(
    title: string,
    { body, tag = '', data }: NotificationOptions & { readonly data: NotificationData },
  ): Promise<void> {
    this.#shown.set(tag, { text: `${title}: ${body}`, data, close: () => this.#shown.delete(tag) });
    return Promise.resolve();
  }

  shown(): Promise<readonly ShownNotification[]> {
    return Promise.resolve([...this.#shown.values()]);
  }

  async receive(...lines: readonly ConversationLine[]): Promise<void> {
    const notified = lines.map((next) => {
      this.state.change((state) => withNewLine(state, next, 'elsewhere'));
      return this.notifier.onLine(next);
    });
    await Promise.all(notified);
  }

  /** The texts of the visible notifications, after pending promises have settled. */
  async texts(): Promise<readonly string[]> {
    await new Promise(setImmediate);
    return [...this.#shown.values()].map(({ text }) => text);
  }
}

async function browserWithNotifications(): Promise<FakeBrowser> {
  const browser = new FakeBrowser();
  await browser.notifier.toggle('on');
  return browser;
}

it('a notification links to its message, follows edits, and closes on deletion', async () => {
  const browser = await browserWithNotifications();
  await browser.receive(line(1), line(2));
  expect((await browser.shown())[1]?.data?.address).toBe('/#%23den/2');

  await browser.receive(line(3, { kind: 'edit', about: 1, text: 'better' }));
  expect(await browser.texts()).toEqual(['ben in #den: better', 'ben in #den: text 2']);

  await browser.receive(line(4, { kind: 'deletion', about: 1, text: '' }));
  expect(await browser.texts()).toEqual(['ben in #den: text 2']);
});

it("the user's crossed post suppresses no notification of an earlier message", async () => {
  const browser = await browserWithNotifications();
  const notified = browser.receive(line(1));
  browser.state.change((state) => withNewLine(state, line(2, { from: 'Ann', isCrossed: true }), 'elsewhere'));
  await notified;
  expect(await browser.texts()).toEqual(['ben in #den: text 1']);
});

it("a notification's title marks a guest", async () => {
  const browser = await browserWithNotifications();
  const people = new Map([['gina', readPerson('gina|guest=yes|Gina')]]);
  browser.state.change((state) => ({ ...state, people }));
  await browser.receive(line(1, { from: 'gina' }), line(2));
  expect(await browser.texts()).toEqual(['Gina (Guest) in #den: text 1', 'ben in #den: text 2']);
});

it('a purge closes only the notifications of the purged messages', async () => {
  const browser = await browserWithNotifications();
  await browser.receive(line(1), line(2, { from: 'eve' }), line(3));
  const text = 'removed what eve wrote from 1 to 3';
  await browser.receive(line(4, { from: 'an operator', kind: 'clearing', text }));
  expect(await browser.texts()).toEqual(['ben in #den: text 1', 'ben in #den: text 3']);
});

it('reading on another device closes the notifications up to the read mark', async () => {
  const browser = await browserWithNotifications();
  await browser.receive(line(1), line(2));
  browser.state.change((state) =>
    withConversation(state, '#den', (conversation) => withRead(conversation, 1, 'Ann')),
  );
  expect(await browser.texts()).toEqual(['ben in #den: text 2']);
});

it('a message that is read or deleted immediately causes no notification', async () => {
  const browser = await browserWithNotifications();
  await browser.receive(line(1), line(2, { kind: 'deletion', about: 1, text: '' }));

  // Line 3 is read before its notification could be shown.
  const notified = browser.receive(line(3));
  browser.state.change((state) =>
    withConversation(state, '#den', (conversation) => withRead(conversation, 3, 'Ann')),
  );
  await notified;
  expect(await browser.texts()).toEqual([]);
});

it.each([
  ['leaves the room', (state: ChatState) => withCommandApplied(state, 'leave|#den')],
  ['is signed out', () => emptyState],
  ['switches accounts', () => ({ ...emptyState, account: { name: 'Ben', id: 'Ben123' } })],
])('all notifications close when the user %s', async (_title, change) => {
  const browser = await browserWithNotifications();
  await browser.receive(line(1));
  browser.state.change(change);
  expect(await browser.texts()).toEqual([]);
});

it('"do not disturb" suppresses notifications', async () => {
  const browser = await browserWithNotifications();
  const quietUntil = new Date(Date.now() + 3_600_000).toISOString();
  browser.state.change((state) => ({ ...state, quietUntil }));
  await browser.receive(line(1));
  expect(await browser.texts()).toEqual([]);

  browser.state.change((state) => ({ ...state, quietUntil: '' }));
  await browser.receive(line(2));
  expect(await browser.texts()).toEqual(['ben in #den: text 2']);
});

it("notifications pause during the daily quiet hours, and use the room's display name", async () => {
  const browser = await browserWithNotifications();
  /** The time of day in UTC, as HH:MM, this many hours from now. */
  const inHours = (hours: number): string =>
    new Date(Date.now() + hours * 3_600_000).toISOString().slice(11, 16);
  const setQuietHours = (from: number, to: number): void =>
    browser.state.change((state) => ({ ...state, quietHours: `${inHours(from)}-${inHours(to)} UTC` }));
  browser.state.change((state) => withCommandApplied(state, 'room|#den|display|Höhle'));

  setQuietHours(-1, 1);
  await browser.receive(line(1));
  expect(await browser.texts()).toEqual([]);

  // Now the quiet hours cover the whole day except the two hours around the present.
  setQuietHours(1, -1);
  await browser.receive(line(2));
  expect(await browser.texts()).toEqual(['ben in #Höhle: text 2']);
});

it("notifications follow the room's notification level", async () => {
  const browser = await browserWithNotifications();

  /**
   * Sets the level, and returns the notifications for an ordinary message and a mention. Then closes them.
   */
  const notificationsAtLevel = async (level: string): Promise<readonly string[]> => {
    browser.state.change((state) => withCommandApplied(state, `notify|#den|${level}`));
    // Any ID above those of the earlier calls will do.
    const first = 10 * (browser.state.value.conversations.get('#den')?.last ?? 0) + 1;
    await browser.receive(line(first), line(first + 1, { text: 'and @ann' }));
    const texts = await browser.texts();
    await browser.notifier.forget('ann');
    return texts;
  };

  expect(await notificationsAtLevel('none')).toEqual([]);
  expect(await notificationsAtLevel('mentions')).toEqual(['ben in #den: and @ann']);
  expect(await notificationsAtLevel('all')).toHaveLength(2);
});
