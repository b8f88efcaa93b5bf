/*
 * Tests the page's model of a conversation, mostly Ann's direct messages with ben. Loaded lines are kept in
 * pages. With a range of history, 'more' or 'nothing' says whether further lines exist beyond it.
 *
 * A new line is 'seen' if the user has its conversation open, and otherwise arrives 'elsewhere'.
 */

import { describe, expect, it } from 'vitest';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import {
  emptyState,
  unconfirmedIn,
  withBlocked,
  withChats,
  withCommandApplied,
  withNewLine,
  type ChatState,
} from '../../../../src/web/chat/model/chat-state.ts';
import {
  linesOf,
  listedConversations,
  newConversation,
  type Conversation,
  previewOf,
  lastMessageTime,
} from '../../../../src/web/chat/model/conversation.ts';
import {
  withExcerpt,
  withGap,
  withOlderLines,
  withLine,
  extendExcerptForward,
  extendExcerptBack,
  withRead,
  type HistoryRange,
} from '../../../../src/web/chat/model/history.ts';
import type { Chat } from '../../../../src/client/rooms.ts';

const line = (id: number, more: Partial<ConversationLine> = {}): ConversationLine => ({
  id,
  conversation: 'ben',
  from: 'ben',
  time: '2026-01-31T12:00:00.000Z',
  kind: 'text',
  about: 0,
  text: `text ${id}`,
  ...more,
});
const lines = (first: number, last: number): readonly ConversationLine[] =>
  Array.from({ length: last - first + 1 }, (_, index) => line(first + index));
const ids = (conversation: Conversation): readonly number[] => linesOf(conversation).map(({ id }) => id);
const state: ChatState = { ...emptyState, account: { name: 'ann', id: 'ann123' } };

it('lists conversations by the time of their last line, which after an import is not its ID', () => {
  const imported = [
    { ...newConversation('ben'), last: 9, time: '2025-12-01T12:00:00.000Z' },
    { ...newConversation('#general'), last: 3, time: '2026-01-31T12:00:00.000Z' },
    newConversation('#empty'),
  ];
  const conversations = new Map(imported.map((it) => [it.name, it]));
  expect(listedConversations({ ...state, conversations }).map(({ name }) => name)).toEqual([
    '#general',
    'ben',
    '#empty',
  ]);
});

describe('conversation', () => {
  it('holds each line once and sorted, whatever the order of pushes and history', () => {
    const pushed = [line(7), line(9), line(8), line(9)].reduce(withLine, newConversation('ben'));
    expect(ids(withOlderLines(pushed, lines(5, 9), 'more'))).toEqual([5, 6, 7, 8, 9]);
  });

  it('keeps its existing pages when older lines are loaded', () => {
    const first = withOlderLines(newConversation('ben'), lines(101, 200), 'more');
    const second = withOlderLines(first, lines(1, 100), 'nothing');
    expect(second.pages.slice(-first.pages.length)).toEqual(first.pages);
    expect(second.pages.at(-1)).toBe(first.pages.at(-1));
    expect(ids(second)).toEqual(lines(1, 200).map(({ id }) => id));
  });

  it('applies an edit or deletion to the original line, and adds no line for it', () => {
    const conversation = withOlderLines(newConversation('ben'), lines(1, 3), 'nothing');
    const edited = withLine(conversation, line(4, { kind: 'edit', about: 2, text: 'better' }));
    const deleted = withLine(edited, line(5, { kind: 'deletion', about: 3, text: '' }));
    expect(linesOf(deleted).map(({ kind, text }) => `${kind} ${text}`)).toEqual([
      'text text 1',
      'edited better',
      'deleted ',
    ]);
    expect(deleted.last).toBe(5);
  });

  it("drops a user's purged messages, also from quotes and search results, and shows the purge", () => {
    const mixedLines = [
      line(2, { from: 'Eve' }),
      line(3),
      line(4, { from: 'eve', about: 3 }),
      line(5, { from: 'eve' }),
    ];
    const quoted = new Map([
      [2, line(2, { from: 'eve' })],
      [3, line(3)],
    ]);
    const before = mixedLines.reduce<ChatState>((before, next) => withNewLine(before, next, 'seen'), {
      ...state,
      quoted,
      found: mixedLines,
    });

    const text = 'removed what eve wrote from 2 to 4';
    // A purge is a line of the kind 'clearing', whose text names the user and the range of IDs.
    const after = withNewLine(before, line(6, { from: 'an operator', kind: 'clearing', text }), 'seen');
    const conversation = after.conversations.get('ben')!;

    // Eve's lines 2 and 4 are gone. Her line 5 is outside the range.
    expect(ids(conversation)).toEqual([3, 5, 6]);
    expect(after.found?.map(({ id }) => id)).toEqual([3, 5]);
    expect([...after.quoted].map(([id, quote]) => [id, quote?.id ?? null])).toEqual([
      [2, null],
      [3, 3],
    ]);

    // An ordinary message with the same wording purges nothing.
    expect(ids(withLine(conversation, line(7, { text: 'removed what ben wrote from 1 to 9' })))).toEqual([
      3, 5, 6, 7,
    ]);
  });

  it('ignores lines of an unknown kind', () => {
    expect(ids(withLine(newConversation('ben'), line(1, { kind: 'poll' })))).toEqual([]);
  });

  it('drops its pages after a gap, so that they are loaded again', () => {
    expect(withGap(withLine(newConversation('ben'), line(1)))).toMatchObject({
      pages: [],
      older: 'unknown',
      last: 1,
    });
  });

  it('counts messages as unread until they are read on any device, or the user replies', () => {
    const received = [1, 2, 3].reduce((known, id) => withNewLine(known, line(id), 'elsewhere'), state);
    const conversation = received.conversations.get('ben') ?? newConversation('');
    expect(conversation.unread).toBe(3);

    // `withRead` applies a read mark up to this ID.
    expect(withRead(conversation, 2, 'ann').unread).toBe(1);
    expect(withRead(conversation, 3, 'ann').unread).toBe(0);
    // Notices can repeat a read mark, and that must change nothing.
    expect(withRead(conversation, 0, 'ann')).toBe(conversation);

    const answered = withNewLine(received, line(4, { from: 'ann' }), 'elsewhere');
    expect(answered.conversations.get('ben')?.unread).toBe(0);
  });
});

describe('conversation opened at an old message (excerpt)', () => {
  const range = (first: number, last: number, beyond: 'more' | 'nothing' = 'more'): HistoryRange => ({
    lines: lines(first, last),
    beyond,
  });
  const shownIds = ({ excerpt, pages }: Conversation): readonly number[] =>
    (excerpt?.pages ?? pages).flatMap((page) => page.lines.map(({ id }) => id));

  // The newest lines, 901 to 1000, are loaded. `opened` adds an excerpt around message 500, in two halves.
  const known = withOlderLines(newConversation('ben'), lines(901, 1000), 'more');
  const opened = withExcerpt(known, range(451, 500), range(501, 550));

  it('shows the surrounding lines, and grows in both directions', () => {
    const extended = extendExcerptForward(extendExcerptBack(opened, range(351, 450)), range(551, 650));
    expect(shownIds(extended)).toEqual(lines(351, 650).map(({ id }) => id));
    // The newest lines are kept beside the excerpt, and new lines are added to them.
    expect(ids(withLine(extended, line(1001)))).toEqual(lines(901, 1001).map(({ id }) => id));
  });

  it('merges with the newest lines when it reaches them', () => {
    const upTo850 = extendExcerptForward(opened, range(551, 850));
    const joined = extendExcerptForward(upTo850, range(851, 950));
    expect(joined.excerpt).toBeNull();
    expect(ids(joined)).toEqual(lines(451, 1000).map(({ id }) => id));

    // An excerpt that has nothing beyond either end is the whole conversation from the start.
    expect(withExcerpt(newConversation('ben'), range(1, 5, 'nothing'), range(6, 9, 'nothing'))).toMatchObject(
      {
        excerpt: null,
        older: 'nothing',
      },
    );
  });

  it('applies edits to the excerpt', () => {
    const { excerpt } = withLine(opened, line(1001, { kind: 'edit', about: 500, text: 'better' }));
    expect(excerpt?.pages.flatMap((page) => page.lines).find(({ id }) => id === 500)?.text).toBe('better');
  });
});

describe('unconfirmed outgoing message', () => {
  /** Ann has sent the same text to ben twice. The spelling of his name tells the two apart. */
  const waiting: ChatState = {
    ...state,
    outgoing: [
      { to: 'ben', text: 'ok', about: 0 },
      { to: 'BEN', text: 'ok', about: 0 },
    ],
  };

  it('is hidden once its own line has arrived', () => {
    const pushed = withNewLine(waiting, line(8, { from: 'ann', text: 'ok' }), 'seen');
    expect(unconfirmedIn(pushed, pushed.conversations.get('ben') ?? newConversation('ben'))).toEqual([
      { to: 'BEN', text: 'ok', about: 0 },
    ]);
  });

  it('is not hidden by an older message with the same text', () => {
    const conversation = withOlderLines(
      newConversation('ben'),
      [line(1, { from: 'ann', text: 'ok' })],
      'nothing',
    );
    expect(unconfirmedIn(waiting, conversation)).toHaveLength(2);
  });

  it('keeps its conversation in the list', () => {
    expect([...withChats(waiting, [], waiting).conversations.keys()]).toEqual(['ben']);
  });
});

/** Applies lines that arrive while Ann is in another conversation. */
const receive = (known: ChatState, ...received: readonly ConversationLine[]): ChatState =>
  received.reduce((before, next) => withNewLine(before, next, 'elsewhere'), known);
const conversationIn = ({ conversations }: ChatState, name: string): Conversation =>
  conversations.get(name) ?? newConversation(name);

it("marks the user's own words in a preview, except in their notes", () => {
  const own = line(2, { from: 'Ann', text: 'yes to lunch' });
  expect(previewOf(conversationIn(receive(state, line(1), own), 'ben'), 'ann')).toBe('You: yes to lunch');

  const note = { ...own, conversation: 'ann' };
  expect(previewOf(conversationIn(receive(state, note), 'ann'), 'ann')).toBe('yes to lunch');
});

describe('edited, deleted and hidden messages', () => {
  /** Ben deletes message 2. */
  const deletion = line(9, { kind: 'deletion', about: 2, text: '' });

  it('updates the preview in the conversation list after an edit or deletion', () => {
    const received = receive(state, line(1), line(2, { text: 'my password is hunter2' }));
    const edited = receive(received, line(3, { kind: 'edit', about: 2, text: 'never mind' }));
    expect(previewOf(conversationIn(edited, 'ben'), 'ann')).toBe('never mind');

    expect(previewOf(conversationIn(receive(received, deletion), 'ben'), 'ann')).toBe(
      'This message was deleted.',
    );
    // The deleted text is nowhere in the conversation, not even in a field that is not shown.
    expect(JSON.stringify([...receive(received, deletion).conversations])).not.toContain('hunter2');
  });

  it('shows the time of the previewed message, not that of a later invitation', () => {
    const later = { kind: 'invitation', text: '#hut', time: '2026-02-03T12:00:00.000Z' } as const;
    const conversation = conversationIn(receive(state, line(1), line(2, later)), 'ben');
    expect(previewOf(conversation, 'ann')).toBe('text 1');
    expect(lastMessageTime(conversation)).toBe(line(1).time);
  });

  it('decrements the unread count once when an unread message is deleted', () => {
    const received = receive(state, line(1), line(2));
    expect(conversationIn(receive(received, deletion, deletion), 'ben').unread).toBe(1);

    // A deletion that names no message changes nothing.
    expect(conversationIn(receive(received, { ...deletion, about: 0 }), 'ben').unread).toBe(2);

    // The user's own messages never counted as unread.
    expect(conversationIn(receive(received, { ...deletion, from: 'ann' }), 'ben').unread).toBe(2);
  });

  it('blanks a search result when its message is deleted', () => {
    const found = { ...state, found: [line(2, { text: 'my password is hunter2' })] };
    expect(receive(found, deletion).found).toMatchObject([{ kind: 'deleted', text: '' }]);
  });

  it('removes a room from the list and from search results when the user leaves it', () => {
    const message = line(2, { conversation: '#den' });
    const inside = receive(withCommandApplied(state, 'create|#den'), message);
    const left = receive(
      { ...inside, found: [message] },
      line(3, { conversation: '#den', from: 'ann', kind: 'left' }),
    );
    expect(listedConversations(left)).toEqual([]);
    expect(left.found).toEqual([]);
  });

  it('drops the loaded lines of rooms when a user is blocked, but keeps direct messages', () => {
    const received = receive(state, line(1, { conversation: '#den' }), line(2));
    const blocked = withBlocked(received, new Map([['ben', 'ben']]));
    expect(ids(conversationIn(blocked, '#den'))).toEqual([]);
    expect(ids(conversationIn(blocked, 'ben'))).toEqual([2]);

    // The same list of blocked users, in another spelling, returns the same state, so nothing is dropped
    // again.
    expect(withBlocked(blocked, new Map([['ben', 'Ben']]))).toBe(blocked);
  });
});

describe('stale reply to the `chats` query', () => {
  /**
   * The conversation with ben as the `chats` query lists it, with five lines that are all unread. The last
   * argument of `withChats` is the state when the query was sent.
   */
  const chat = (more: Partial<Chat>): Chat => ({
    name: 'ben',
    last: 5,
    time: '2026-01-31T12:00:00.000Z',
    unread: 5,
    mentions: 0,
    notify: 'all',
    readUpTo: 0,
    unreadFrom: 0,
    isStarred: false,
    receivedUpTo: 0,
    writes: 'all',
    talk: null,
    ...more,
  });

  it('keeps counting a line that arrived after the query', () => {
    const received = receive(state, line(6));
    const afterReply = withChats(received, [chat({})], state);
    expect(conversationIn(afterReply, 'ben')).toMatchObject({
      last: 6,
      unread: 6,
    });
  });

  it('does not undo a read mark that the reply does not have yet', () => {
    // Ann gets the list, and reads all five lines.
    const listed = withChats(state, [chat({})], state);
    const readToEnd = withRead(conversationIn(listed, 'ben'), 5, 'ann');
    const afterReading = { ...state, conversations: new Map([['ben', readToEnd]]) };

    // The next reply still lists them as unread.
    const afterReply = withChats(afterReading, [chat({})], afterReading);
    expect(conversationIn(afterReply, 'ben')).toMatchObject({
      readUpTo: 5,
      unread: 0,
    });
  });

  it('keeps a conversation that started after the query', () => {
    const received = receive(state, line(6));
    expect(listedConversations(withChats(received, [], state))).toHaveLength(1);

    // If it existed before the query, its absence from the reply removes it.
    expect(listedConversations(withChats(received, [], received))).toHaveLength(0);
  });
});
