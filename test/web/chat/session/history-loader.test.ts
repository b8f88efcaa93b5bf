import { expect, it } from 'vitest';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import {
  emptyState,
  withCommandApplied,
  withNewLine,
  withConversation,
  type ChatState,
} from '../../../../src/web/chat/model/chat-state.ts';
import { linesOf, newConversation, type Conversation } from '../../../../src/web/chat/model/conversation.ts';
import { withGap } from '../../../../src/web/chat/model/history.ts';
import { HistoryLoader } from '../../../../src/web/chat/session/loaders.ts';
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

/** A page whose questions are answered when the test says so. */
class Page {
  readonly state = new Store<ChatState>({ ...emptyState, account: { name: 'ann', id: 'ann123' } });
  readonly asked: string[] = [];
  readonly #answers: ((reply: ClientReply) => void)[] = [];
  readonly loader = new HistoryLoader(
    this.state,
    (question) =>
      new Promise((resolve) => {
        this.asked.push(question);
        this.#answers.push(resolve);
      }),
  );

  get talk(): Conversation {
    return this.state.value.conversations.get('#g') ?? newConversation('');
  }

  hear(id: number): void {
    this.state.change((state) => withNewLine(state, line(id), 'seen'));
  }

  change(change: (talk: Conversation) => Conversation): void {
    this.state.change((state) => withConversation(state, '#g', change));
  }

  /** Answers the oldest open question, and lets the page go on. */
  async answer(code: string, text: string, ...ids: readonly number[]): Promise<void> {
    const lines = ids.map((id) => `${id}|#g|mia|2026-12-21T02:00:00.000Z|text|0|line ${id}`);
    this.#answers.shift()?.({ ticket: 1, number: 1, line: '', code, lines, text });
    await new Promise(setImmediate);
  }
}

it('an answer to a question from before a gap is thrown away, and the question put again', async () => {
  const page = new Page();
  page.hear(149);
  page.change((talk) => ({ ...talk, older: 'more' }));
  const loaded = page.loader.loadOlder('#g');
  page.change(withGap);
  page.hear(1_821);
  await page.answer('ok', 'end', 147, 148);
  expect(page.talk.older).toBe('unknown');
  expect(page.asked).toEqual(['history|#g|before|149|100', 'history|#g|100']);
  await page.answer('ok', 'more', 1_820, 1_821);
  await loaded;
  expect(page.talk.older).toBe('more');
  expect(linesOf(page.talk).map(({ id }) => id)).toEqual([1_820, 1_821]);
});

it('a refusal says nothing of where a conversation begins', async () => {
  const page = new Page();
  const loaded = page.loader.loadOlder('#g');
  await page.answer('not-taken', 'This client has been closed.');
  await loaded;
  expect(page.talk.older).toBe('unknown');
});

it('an answer brings back neither a room that was left meanwhile nor what another account had read', async () => {
  const page = new Page();
  page.hear(5);
  const loaded = page.loader.loadOlder('#g');
  page.state.change((state) => withCommandApplied(state, 'leave|#g'));
  await page.answer('ok', 'end', 4, 5);
  await loaded;
  expect(page.state.value.conversations.size).toBe(0);

  const again = page.loader.loadOlder('#g');
  page.state.change(() => ({ ...emptyState, account: { name: 'ben', id: 'ben123' } }));
  await page.answer('ok', 'end', 4, 5);
  await again;
  expect(page.state.value.conversations.size).toBe(0);
});

it('a message that was looked for does not open once the reader has turned back to the newest ones', async () => {
  const page = new Page();
  page.hear(900);
  const opened = page.loader.open('#g', 50);
  page.loader.showNewest('#g');
  await page.answer('ok', 'more', 49, 50);
  await page.answer('ok', 'more', 51, 52);
  await opened;
  expect(page.talk.excerpt).toBeNull();
});

it('everything that was not read is loaded, with what stands before it', async () => {
  const page = new Page();
  page.change((talk) => ({ ...talk, unread: 100, readUpTo: 50, last: 250 }));
  const ids = (first: number, last: number): readonly number[] =>
    Array.from({ length: last - first + 1 }, (_, place) => first + place);
  const loaded = page.loader.loadUnread('#g');
  // The view asks for the newest lines at the same time.
  void page.loader.loadOlder('#g');
  await page.answer('ok', 'more', ...ids(151, 250));
  await page.answer('ok', 'more', ...ids(51, 150));
  await page.answer('ok', 'more', ...ids(1, 50));
  expect((await loaded).unread).toBe(200);
  expect(page.asked).toEqual(['history|#g|100', 'history|#g|before|151|100', 'history|#g|before|51|100']);
});

it('a question that is refused ends the search for the first unread line', async () => {
  const page = new Page();
  page.change((talk) => ({ ...talk, unread: 3, readUpTo: 50, last: 250 }));
  const loaded = page.loader.loadUnread('#g');
  await page.answer('denied', '');
  expect((await loaded).unread).toBe(3);
});

it('a conversation with thousands of unread messages opens in its middle, after a thousand lines', async () => {
  const page = new Page();
  page.change((talk) => ({ ...talk, unread: 100, readUpTo: 50, last: 9_000 }));
  const ids = (first: number, last: number): readonly number[] =>
    Array.from({ length: last - first + 1 }, (_, place) => first + place);
  const loaded = page.loader.loadUnread('#g');
  for (let last = 9_000; last > 8_000; last -= 100) await page.answer('ok', 'more', ...ids(last - 99, last));
  await page.answer('ok', 'more', ...ids(1, 50));
  await page.answer('ok', 'more', ...ids(51, 100));
  const { excerpt } = await loaded;
  expect(excerpt?.pages.flatMap(({ lines }) => lines.map(({ id }) => id))).toEqual(ids(1, 100));
  expect(page.asked).toHaveLength(12);
});

const between = (first: number, last: number): readonly number[] =>
  Array.from({ length: last - first + 1 }, (_, place) => first + place);
const shownIn = ({ pages, excerpt }: Conversation): readonly number[] =>
  (excerpt?.pages ?? pages).flatMap(({ lines }) => lines.map(({ id }) => id));

it('a message that was looked for stands there once, whatever is loaded first around it', async () => {
  // The view asks for the newest lines at the same time.
  const early = new Page();
  void early.loader.loadOlder('#g');
  void early.loader.open('#g', 950);
  await early.answer('ok', 'more', ...between(901, 1_000));
  await early.answer('ok', 'more', ...between(876, 950));
  await early.answer('ok', 'end', ...between(951, 1_000));
  expect(shownIn(early.talk)).toEqual(between(901, 1_000));

  const late = new Page();
  void late.loader.open('#g', 950);
  void late.loader.loadOlder('#g');
  await late.answer('ok', 'more', ...between(901, 950));
  await late.answer('ok', 'more', ...between(901, 1_000));
  await late.answer('ok', 'more', ...between(951, 990));
  void late.loader.loadNewer('#g');
  await late.answer('ok', 'end', ...between(991, 1_000));
  expect(late.talk.excerpt).toBeNull();
  expect(shownIn(late.talk)).toEqual(between(901, 1_000));
  const keys = late.talk.pages.map(({ key }) => key);
  expect(new Set(keys).size).toBe(keys.length);
});

it('who opens a found message stays there, however much is unread behind it', async () => {
  const page = new Page();
  page.change((talk) => ({ ...talk, unread: 100, readUpTo: 500, last: 9_000 }));
  void page.loader.loadUnread('#g');
  void page.loader.open('#g', 50);
  await page.answer('ok', 'more', ...between(8_901, 9_000));
  await page.answer('ok', 'end', ...between(1, 50));
  await page.answer('ok', 'more', ...between(51, 100));
  expect(shownIn(page.talk)).toEqual(between(1, 100));
  expect(page.asked).toHaveLength(3);
});

it('the next range is loaded even if the view asks for it as soon as the last one appears', async () => {
  const page = new Page();
  void page.loader.loadOlder('#g');
  const stop = page.state.listen(() => {
    stop();
    void page.loader.loadOlder('#g');
  });
  await page.answer('ok', 'more', ...between(901, 1_000));
  expect(page.asked).toEqual(['history|#g|100', 'history|#g|before|901|100']);
});

it('both ends of an excerpt are loaded at the same time', async () => {
  const page = new Page();
  void page.loader.open('#g', 500);
  await page.answer('ok', 'more', ...between(451, 500));
  await page.answer('ok', 'more', ...between(501, 550));
  void page.loader.loadOlder('#g');
  void page.loader.loadNewer('#g');
  await page.answer('ok', 'more', ...between(351, 450));
  await page.answer('ok', 'more', ...between(551, 650));
  expect(shownIn(page.talk)).toEqual(between(351, 650));
});
