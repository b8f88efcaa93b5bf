/*
 * Tests HistoryLoader, which loads a conversation's lines (its messages and events) in pages of 100. A
 * reply's text is 'more' if further lines exist, and otherwise 'end'.
 * An excerpt is a range around an old message, shown instead of the newest lines. A gap is a reconnect after
 * which lines may be missing. `older` says whether earlier lines exist, and `readUpTo` is the read mark.
 */

import { expect, it } from 'vitest';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import {
  emptyState,
  withCommandApplied,
  withNewLine,
  withQuoted,
  withConversation,
  type ChatState,
} from '../../../../src/web/chat/model/chat-state.ts';
import { linesOf, newConversation, type Conversation } from '../../../../src/web/chat/model/conversation.ts';
import { withGap } from '../../../../src/web/chat/model/history.ts';
import { HistoryLoader } from '../../../../src/web/chat/session/history-loader.ts';
import { Store } from '../../../../src/web/chat/session/store.ts';

const line = (id: number): ConversationLine => ({
  id,
  time: '2026-12-21T02:00:00.000Z',
  conversation: '#g',
  from: 'mia',
  kind: 'text',
  about: 0,
  text: `line ${id}`,
});

/** A HistoryLoader for the room #g, whose queries stay open until the test replies. */
class LoaderHarness {
  readonly state = new Store<ChatState>({ ...emptyState, account: { name: 'ann', id: 'ann123' } });
  readonly queries: string[] = [];
  readonly #resolvers: ((reply: ClientReply) => void)[] = [];
  readonly loader = new HistoryLoader(
    this.state,
    (query) =>
      new Promise((resolve) => {
        this.queries.push(query);
        this.#resolvers.push(resolve);
      }),
  );

  get conversation(): Conversation {
    return this.state.value.conversations.get('#g') ?? newConversation('');
  }

  /** Applies a new line that the node pushes. */
  receive(id: number): void {
    this.state.change((state) => withNewLine(state, line(id), 'seen'));
  }

  change(change: (conversation: Conversation) => Conversation): void {
    this.state.change((state) => withConversation(state, '#g', change));
  }

  /** Replies to the oldest open query with these lines, and lets the loader continue. */
  async reply(code: string, text: string, ...ids: readonly number[]): Promise<void> {
    const lines = ids.map((id) => `${id}|#g|mia|2026-12-21T02:00:00.000Z|text|0|line ${id}`);
    this.#resolvers.shift()?.({ ticket: 1, number: 1, line: '', code, lines, text });
    await new Promise(setImmediate);
  }
}

it('discards the reply to a query from before a gap, and queries again', async () => {
  const harness = new LoaderHarness();
  harness.receive(149);
  harness.change((conversation) => ({ ...conversation, older: 'more' }));

  // While the query for the lines before 149 is open, a gap occurs and a much newer line arrives.
  const loaded = harness.loader.loadOlder('#g');
  harness.change(withGap);
  harness.receive(1_821);
  await harness.reply('ok', 'end', 147, 148);
  expect(harness.conversation.older).toBe('unknown');
  expect(harness.queries).toEqual(['history|#g|before|149|100', 'history|#g|100']);

  await harness.reply('ok', 'more', 1_820, 1_821);
  await loaded;
  expect(harness.conversation.older).toBe('more');
  expect(linesOf(harness.conversation).map(({ id }) => id)).toEqual([1_820, 1_821]);
});

it('does not mistake a refusal for the start of the conversation', async () => {
  const harness = new LoaderHarness();
  const loaded = harness.loader.loadOlder('#g');
  await harness.reply('not-taken', 'This client has been closed.');
  await loaded;
  expect(harness.conversation.older).toBe('unknown');
});

it('ignores a late reply after the room was left or the account changed', async () => {
  const harness = new LoaderHarness();
  harness.receive(5);
  const loaded = harness.loader.loadOlder('#g');
  harness.state.change((state) => withCommandApplied(state, 'leave|#g'));
  await harness.reply('ok', 'end', 4, 5);
  await loaded;
  expect(harness.state.value.conversations.size).toBe(0);

  const again = harness.loader.loadOlder('#g');
  harness.state.change(() => ({ ...emptyState, account: { name: 'ben', id: 'ben123' } }));
  await harness.reply('ok', 'end', 4, 5);
  await again;
  expect(harness.state.value.conversations.size).toBe(0);
});

it('cancels the jump to a message when the user returns to the newest lines', async () => {
  const harness = new LoaderHarness();
  harness.receive(900);
  const opened = harness.loader.open('#g', 50);
  harness.loader.showNewest('#g');

  // A jump sends two queries: for the lines up to the message, and for those after it.
  await harness.reply('ok', 'more', 49, 50);
  await harness.reply('ok', 'more', 51, 52);
  await opened;
  expect(harness.conversation.excerpt).toBeNull();
});

it('loadUnread loads all unread lines, and the page before them', async () => {
  const harness = new LoaderHarness();
  // The lines 51 to 250 are unread. The node's count stops at 100, so the loader has to find all 200.
  harness.change((conversation) => ({ ...conversation, unread: 100, readUpTo: 50, last: 250 }));
  const ids = (first: number, last: number): readonly number[] =>
    Array.from({ length: last - first + 1 }, (_, index) => first + index);

  const loaded = harness.loader.loadUnread('#g');
  // The view requests the newest lines at the same time.
  void harness.loader.loadOlder('#g');
  await harness.reply('ok', 'more', ...ids(151, 250));
  await harness.reply('ok', 'more', ...ids(51, 150));
  await harness.reply('ok', 'more', ...ids(1, 50));

  expect((await loaded).unread).toBe(200);
  expect(harness.queries).toEqual([
    'history|#g|100',
    'history|#g|before|151|100',
    'history|#g|before|51|100',
  ]);
});

it('loadUnread stops when a query is refused', async () => {
  const harness = new LoaderHarness();
  harness.change((conversation) => ({ ...conversation, unread: 3, readUpTo: 50, last: 250 }));
  const loaded = harness.loader.loadUnread('#g');
  await harness.reply('denied', '');
  expect((await loaded).unread).toBe(3);
});

it('loadUnread gives up after 1,000 lines, and opens an excerpt at the read mark', async () => {
  const harness = new LoaderHarness();
  harness.change((conversation) => ({ ...conversation, unread: 100, readUpTo: 50, last: 9_000 }));
  const ids = (first: number, last: number): readonly number[] =>
    Array.from({ length: last - first + 1 }, (_, index) => first + index);
  const loaded = harness.loader.loadUnread('#g');

  // Replies with ten pages, from the newest backwards.
  for (let last = 9_000; last > 8_000; last -= 100)
    await harness.reply('ok', 'more', ...ids(last - 99, last));

  // Replies with the two halves of the excerpt.
  await harness.reply('ok', 'more', ...ids(1, 50));
  await harness.reply('ok', 'more', ...ids(51, 100));
  const { excerpt } = await loaded;
  expect(excerpt?.pages.flatMap(({ lines }) => lines.map(({ id }) => id))).toEqual(ids(1, 100));
  // Ten pages, and one query on each side of the read mark.
  expect(harness.queries).toHaveLength(12);
});

const idRange = (first: number, last: number): readonly number[] =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index);
const shownIds = ({ pages, excerpt }: Conversation): readonly number[] =>
  (excerpt?.pages ?? pages).flatMap(({ lines }) => lines.map(({ id }) => id));

it('shows each line once when a jump races with loading the newest lines', async () => {
  // The newest lines are requested before the jump to message 950. The replies are the newest lines, then the
  // lines up to 950, then those after it.
  const newestFirst = new LoaderHarness();
  void newestFirst.loader.loadOlder('#g');
  void newestFirst.loader.open('#g', 950);
  await newestFirst.reply('ok', 'more', ...idRange(901, 1_000));
  await newestFirst.reply('ok', 'more', ...idRange(876, 950));
  await newestFirst.reply('ok', 'end', ...idRange(951, 1_000));
  expect(shownIds(newestFirst.conversation)).toEqual(idRange(901, 1_000));

  // The jump comes first, so the newest lines arrive between the two halves of its excerpt.
  const jumpFirst = new LoaderHarness();
  void jumpFirst.loader.open('#g', 950);
  void jumpFirst.loader.loadOlder('#g');
  await jumpFirst.reply('ok', 'more', ...idRange(901, 950));
  await jumpFirst.reply('ok', 'more', ...idRange(901, 1_000));
  await jumpFirst.reply('ok', 'more', ...idRange(951, 990));

  // The excerpt reaches the end, and merges with the newest lines.
  void jumpFirst.loader.loadNewer('#g');
  await jumpFirst.reply('ok', 'end', ...idRange(991, 1_000));
  expect(jumpFirst.conversation.excerpt).toBeNull();
  expect(shownIds(jumpFirst.conversation)).toEqual(idRange(901, 1_000));

  // The view needs a different key for each page.
  const keys = jumpFirst.conversation.pages.map(({ key }) => key);
  expect(new Set(keys).size).toBe(keys.length);
});

it('stays at an opened message, however many unread lines follow it', async () => {
  const harness = new LoaderHarness();
  harness.change((conversation) => ({ ...conversation, unread: 100, readUpTo: 500, last: 9_000 }));
  void harness.loader.loadUnread('#g');
  void harness.loader.open('#g', 50);

  // The replies are the newest lines, and the two halves around message 50. No further query follows.
  await harness.reply('ok', 'more', ...idRange(8_901, 9_000));
  await harness.reply('ok', 'end', ...idRange(1, 50));
  await harness.reply('ok', 'more', ...idRange(51, 100));
  expect(shownIds(harness.conversation)).toEqual(idRange(1, 100));
  expect(harness.queries).toHaveLength(3);
});

it('loads the next range even if it is requested as soon as the previous one appears', async () => {
  const harness = new LoaderHarness();
  void harness.loader.loadOlder('#g');
  const stop = harness.state.listen(() => {
    stop();
    void harness.loader.loadOlder('#g');
  });
  await harness.reply('ok', 'more', ...idRange(901, 1_000));
  expect(harness.queries).toEqual(['history|#g|100', 'history|#g|before|901|100']);
});

it('corrects the quotes that were copied from an excerpt which a change has overtaken', async () => {
  const harness = new LoaderHarness();
  void harness.loader.open('#g', 500);
  await harness.reply('ok', 'more', 499, 500);
  harness.receive(900);
  await harness.reply('ok', 'more', 501);
  harness.state.change((state) => withQuoted(state, [{ ...line(499), text: 'stale' }]));

  await harness.reply('ok', 'more', 499, 500, 501, 502);
  expect(harness.state.value.quoted.get(499)?.text).toBe('line 499');
});

it('loads both ends of an excerpt concurrently', async () => {
  const harness = new LoaderHarness();
  void harness.loader.open('#g', 500);
  await harness.reply('ok', 'more', ...idRange(451, 500));
  await harness.reply('ok', 'more', ...idRange(501, 550));

  void harness.loader.loadOlder('#g');
  void harness.loader.loadNewer('#g');
  await harness.reply('ok', 'more', ...idRange(351, 450));
  await harness.reply('ok', 'more', ...idRange(551, 650));
  expect(shownIds(harness.conversation)).toEqual(idRange(351, 650));
});

it('keeps a line that overtakes the reply to a reload, and drops those that are gone', async () => {
  const harness = new LoaderHarness();
  void harness.loader.loadOlder('#g');
  await harness.reply('ok', 'end', 1, 2, 3);

  // The node has chosen the lines of its reply before line 4 is written.
  void harness.loader.reload('#g', { first: 0, last: Infinity });
  harness.receive(4);
  await harness.reply('ok', 'end', 1, 2);

  expect(linesOf(harness.conversation).map(({ id }) => id)).toEqual([1, 2, 4]);
});
