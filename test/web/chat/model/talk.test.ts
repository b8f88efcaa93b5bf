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
} from '../../../../src/web/chat/model/conversation.ts';
import {
  withExcerpt,
  withGap,
  withHistory,
  withLine,
  withNewer,
  withOlder,
  withRead,
  type HistoryRange,
} from '../../../../src/web/chat/model/history.ts';
import { previewOf, lastMessageTime } from '../../../../src/web/chat/messages/text.tsx';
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
  Array.from({ length: last - first + 1 }, (_, place) => line(first + place));
const ids = (talk: Conversation): readonly number[] => linesOf(talk).map(({ id }) => id);
const state: ChatState = { ...emptyState, account: { name: 'ann', id: 'ann123' } };

describe('a conversation', () => {
  it('has each line once and in order, in whatever order pushes, replies and history come', () => {
    const pushed = [line(7), line(9), line(8), line(9)].reduce(withLine, newConversation('ben'));
    expect(ids(withHistory(pushed, lines(5, 9), 'more'))).toEqual([5, 6, 7, 8, 9]);
  });

  it('keeps the pages that are drawn when older lines come', () => {
    const first = withHistory(newConversation('ben'), lines(101, 200), 'more');
    const second = withHistory(first, lines(1, 100), 'nothing');
    expect(second.pages.slice(-first.pages.length)).toEqual(first.pages);
    expect(second.pages.at(-1)).toBe(first.pages.at(-1));
    expect(ids(second)).toEqual(lines(1, 200).map(({ id }) => id));
  });

  it('shows a change in its place, and no line for it', () => {
    const talk = withHistory(newConversation('ben'), lines(1, 3), 'nothing');
    const edited = withLine(talk, line(4, { kind: 'edit', about: 2, text: 'better' }));
    const deleted = withLine(edited, line(5, { kind: 'deletion', about: 3, text: '' }));
    expect(linesOf(deleted).map(({ kind, text }) => `${kind} ${text}`)).toEqual([
      'text text 1',
      'edited better',
      'deleted ',
    ]);
    expect(deleted.last).toBe(5);
  });

  it('loses what an operator removed of one person, wherever it is shown, and says so in one line', () => {
    const flood = [
      line(2, { from: 'Eve' }),
      line(3),
      line(4, { from: 'eve', about: 3 }),
      line(5, { from: 'eve' }),
    ];
    const quoted = new Map([
      [2, line(2, { from: 'eve' })],
      [3, line(3)],
    ]);
    const before = flood.reduce<ChatState>((all, one) => withNewLine(all, one, 'seen'), {
      ...state,
      quoted,
      found: flood,
    });
    const text = 'removed what eve wrote from 2 to 4';
    const after = withNewLine(before, line(6, { from: 'an operator', kind: 'clearing', text }), 'seen');
    const talk = after.conversations.get('ben')!;
    expect(ids(talk)).toEqual([3, 5, 6]);
    expect(after.found?.map(({ id }) => id)).toEqual([3, 5]);
    expect([...after.quoted].map(([id, quote]) => [id, quote?.id ?? null])).toEqual([
      [2, null],
      [3, 3],
    ]);
    // The text of a person is no order of an operator.
    expect(ids(withLine(talk, line(7, { text: 'removed what ben wrote from 1 to 9' })))).toEqual([
      3, 5, 6, 7,
    ]);
  });

  it('passes over kinds that it does not know', () => {
    expect(ids(withLine(newConversation('ben'), line(1, { kind: 'poll' })))).toEqual([]);
  });

  it('is loaded anew after a gap', () => {
    expect(withGap(withLine(newConversation('ben'), line(1)))).toMatchObject({
      pages: [],
      older: 'unknown',
      last: 1,
    });
  });

  it('counts what others said elsewhere, until it is read on some device', () => {
    const heard = [1, 2, 3].reduce((known, id) => withNewLine(known, line(id), 'elsewhere'), state);
    const talk = heard.conversations.get('ben') ?? newConversation('');
    expect(talk.unread).toBe(3);
    expect(withRead(talk, 2, 'ann').unread).toBe(1);
    expect(withRead(talk, 3, 'ann').unread).toBe(0);
    // The notice is repeated whenever the other mark moves.
    expect(withRead(talk, 0, 'ann')).toBe(talk);
    const answered = withNewLine(heard, line(4, { from: 'ann' }), 'elsewhere');
    expect(answered.conversations.get('ben')?.unread).toBe(0);
  });
});

describe('a conversation that is opened in its middle', () => {
  const piece = (first: number, last: number, beyond: 'more' | 'nothing' = 'more'): HistoryRange => ({
    lines: lines(first, last),
    beyond,
  });
  const shown = ({ excerpt, pages }: Conversation): readonly number[] =>
    (excerpt?.pages ?? pages).flatMap((page) => page.lines.map(({ id }) => id));
  const known = withHistory(newConversation('ben'), lines(901, 1000), 'more');
  const opened = withExcerpt(known, piece(451, 500), piece(501, 550));

  it('shows what was said around a line, and more as one reads on in either direction', () => {
    const read = withNewer(withOlder(opened, piece(351, 450)), piece(551, 650));
    expect(shown(read)).toEqual(lines(351, 650).map(({ id }) => id));
    // The newest lines are kept meanwhile, and so are those that come.
    expect(ids(withLine(read, line(1001)))).toEqual(lines(901, 1001).map(({ id }) => id));
  });

  it('is whole again where it reaches the newest lines', () => {
    const joined = withNewer(withNewer(opened, piece(551, 850)), piece(851, 950));
    expect(joined.excerpt).toBeNull();
    expect(ids(joined)).toEqual(lines(451, 1000).map(({ id }) => id));
    expect(withExcerpt(newConversation('ben'), piece(1, 5, 'nothing'), piece(6, 9, 'nothing'))).toMatchObject(
      {
        excerpt: null,
        older: 'nothing',
      },
    );
  });

  it('shows changes there, too', () => {
    const { excerpt } = withLine(opened, line(1001, { kind: 'edit', about: 500, text: 'better' }));
    expect(excerpt?.pages.flatMap((page) => page.lines).find(({ id }) => id === 500)?.text).toBe('better');
  });
});

describe('a message that waits for its confirmation', () => {
  const waiting: ChatState = {
    ...state,
    outgoing: [
      { to: 'ben', text: 'ok', about: 0 },
      { to: 'BEN', text: 'ok', about: 0 },
    ],
  };

  it('is not shown beside the line that it has become', () => {
    const pushed = withNewLine(waiting, line(8, { from: 'ann', text: 'ok' }), 'seen');
    expect(unconfirmedIn(pushed, pushed.conversations.get('ben') ?? newConversation('ben'))).toEqual([
      { to: 'BEN', text: 'ok', about: 0 },
    ]);
  });

  it('is shown beside an older one with the same words', () => {
    const talk = withHistory(newConversation('ben'), [line(1, { from: 'ann', text: 'ok' })], 'nothing');
    expect(unconfirmedIn(waiting, talk)).toHaveLength(2);
  });

  it('keeps its conversation in the list', () => {
    expect([...withChats(waiting, [], waiting).conversations.keys()]).toEqual(['ben']);
  });
});

/** What `ann` has heard, told to her while she looks elsewhere. */
const hear = (known: ChatState, ...heard: readonly ConversationLine[]): ChatState =>
  heard.reduce((before, one) => withNewLine(before, one, 'elsewhere'), known);
const talkOf = ({ conversations: talks }: ChatState, name: string): Conversation =>
  talks.get(name) ?? newConversation(name);

describe('what outlives a message nowhere', () => {
  const deletion = line(9, { kind: 'deletion', about: 2, text: '' });

  it('the list shows the newest message as it reads now', () => {
    const heard = hear(state, line(1), line(2, { text: 'my password is hunter2' }));
    const edited = hear(heard, line(3, { kind: 'edit', about: 2, text: 'never mind' }));
    expect(previewOf(talkOf(edited, 'ben'))).toBe('never mind');
    expect(previewOf(talkOf(hear(heard, deletion), 'ben'))).toBe('This message was deleted.');
    expect(JSON.stringify([...hear(heard, deletion).conversations])).not.toContain('hunter2');
  });

  it('the time beside it is its own, and not that of an invitation behind it', () => {
    const later = { kind: 'invitation', text: '#hut', time: '2026-02-03T12:00:00.000Z' } as const;
    const talk = talkOf(hear(state, line(1), line(2, later)), 'ben');
    expect(previewOf(talk)).toBe('text 1');
    expect(lastMessageTime(talk)).toBe(line(1).time);
  });

  it('a deleted message is unread no more, once', () => {
    const heard = hear(state, line(1), line(2));
    expect(talkOf(hear(heard, deletion, deletion), 'ben').unread).toBe(1);
    expect(talkOf(hear(heard, { ...deletion, about: 0 }), 'ben').unread).toBe(2);
    // What the account itself deletes was never counted.
    expect(talkOf(hear(heard, { ...deletion, from: 'ann' }), 'ben').unread).toBe(2);
  });

  it('a search shows what it found as it reads now', () => {
    const found = { ...state, found: [line(2, { text: 'my password is hunter2' })] };
    expect(hear(found, deletion).found).toMatchObject([{ kind: 'deleted', text: '' }]);
  });

  it('a room is gone from everything on all devices of who leaves it, or is removed', () => {
    const said = line(2, { conversation: '#den' });
    const inside = hear(withCommandApplied(state, 'create|#den'), said);
    const left = hear(
      { ...inside, found: [said] },
      line(3, { conversation: '#den', from: 'ann', kind: 'left' }),
    );
    expect(listedConversations(left)).toEqual([]);
    expect(left.found).toEqual([]);
  });

  it('what somebody who is blocked said in rooms is loaded anew, without it', () => {
    const heard = hear(state, line(1, { conversation: '#den' }), line(2));
    const blocked = withBlocked(heard, new Map([['ben', 'ben']]));
    expect(ids(talkOf(blocked, '#den'))).toEqual([]);
    expect(ids(talkOf(blocked, 'ben'))).toEqual([2]);
    expect(withBlocked(blocked, new Map([['ben', 'Ben']]))).toBe(blocked);
  });
});

describe('the list of conversations, answered', () => {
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

  it('before a line came: that counts, too', () => {
    expect(talkOf(withChats(hear(state, line(6)), [chat({})], state), 'ben')).toMatchObject({
      last: 6,
      unread: 6,
    });
  });

  it('before the account read it: it stays read', () => {
    const read = withRead(talkOf(withChats(state, [chat({})], state), 'ben'), 5, 'ann');
    const known = { ...state, conversations: new Map([['ben', read]]) };
    expect(talkOf(withChats(known, [chat({})], known), 'ben')).toMatchObject({ readUpTo: 5, unread: 0 });
  });

  it('before the first line of a conversation came: it stays in the list', () => {
    const heard = hear(state, line(6));
    expect(listedConversations(withChats(heard, [], state))).toHaveLength(1);
    expect(listedConversations(withChats(heard, [], heard))).toHaveLength(0);
  });
});
