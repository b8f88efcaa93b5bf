/*
 * A read mark is the ID of the last line that the user has read in a conversation. The page moves it with
 * `read|ROOM|ID`, but never past lines that were not on the screen. `unreadFrom` is the line from which the
 * user marked the room as unread.
 * `see(from, last)` reports these lines as visible, and `sent` collects the resulting commands.
 */

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import { emptyState, withConversation, type ChatState } from '../../../../src/web/chat/model/chat-state.ts';
import { withGap, withOlderLines } from '../../../../src/web/chat/model/history.ts';
import type { Conversation } from '../../../../src/web/chat/model/conversation.ts';
import { HOLD_MARK_MS, ReadMarks } from '../../../../src/web/chat/session/read-marks.ts';
import { Store } from '../../../../src/web/chat/session/store.ts';

const line = (id: number, more: Partial<ConversationLine> = {}): ConversationLine => ({
  id,
  time: '2026-12-21T02:00:00.000Z',
  conversation: '#g',
  from: 'ben',
  kind: 'text',
  about: 0,
  text: id === 12 ? 'hello @ann' : `line ${id}`,
  ...more,
});

/** The lines 10 to 30. */
const LINES = Array.from({ length: 21 }, (_, index) => line(10 + index));

/**
 * Ann has read #g up to line 10. Lines 11 to 30 are unread, and 12 mentions her. `change` alters that room,
 * and `lines` are the loaded ones.
 */
function setUpRoom(
  change: (conversation: Conversation) => Conversation = (conversation) => conversation,
  lines = LINES,
) {
  const start: ChatState = { ...emptyState, isLoaded: true, account: { name: 'ann', id: 'ann123' } };
  const state = new Store(
    withConversation(start, '#g', (conversation) =>
      change(
        withOlderLines({ ...conversation, last: 30, readUpTo: 10, unread: 20, mentions: 1 }, lines, 'more'),
      ),
    ),
  );
  const sent: string[] = [];
  const ask = async (command: string) => {
    sent.push(command);
    return { ticket: null, number: null, line: command, code: 'ok', lines: [], text: '' };
  };
  const marks = new ReadMarks(state, ask, async () => void sent.push('chats'));
  return {
    marks,
    state,
    sent,
    conversation: () => state.value.conversations.get('#g') as Conversation,
    see: (from: number, last: number) =>
      marks.markRead('#g', { first: from, from, last, isAtEnd: last === 30 }),
  };
}

it('visible lines directly after the read mark become read, and their mentions stop counting', () => {
  const { see, sent, conversation } = setUpRoom();
  see(11, 15);
  expect(sent).toEqual(['read|#g|15']);
  expect(conversation()).toMatchObject({ unread: 15, mentions: 0 });
});

// The last column is the first line on the screen.
it.each<[string, ReturnType<typeof setUpRoom>, number]>([
  ['an unread message is above the screen', setUpRoom(), 12],
  ['an unread message is not loaded', setUpRoom(undefined, LINES.slice(5)), 15],
  ['lines were lost in a gap', setUpRoom((conversation) => ({ ...withGap(conversation), unread: 0 })), 11],
  [
    'the user has only replied',
    setUpRoom(undefined, LINES.with(9, line(19, { from: 'ann', about: 10 }))),
    20,
  ],
  [
    'another device marked them as unread',
    setUpRoom((conversation) => ({ ...conversation, unreadFrom: 11 })),
    11,
  ],
])('seeing the last line does not move the read mark when %s', (_, { see, sent }, from) => {
  see(from, 30);
  expect(sent).toEqual([]);
});

it('"mark as unread" moves to the first line that has not been on the screen', async () => {
  const { marks, see, sent, conversation } = setUpRoom((room) => ({ ...room, unreadFrom: 11 }));

  // A read mark from another device does not clear the mark.
  marks.onNotice('#g', 30);
  expect(conversation().unread).toBe(20);

  // Ann opens the room, and sees the lines 11 to 15.
  marks.setOpen(conversation());
  see(11, 15);
  expect(conversation()).toMatchObject({ unread: 15, unreadFrom: 16 });

  // She sees the rest. With `seen`, the read mark also clears "mark as unread".
  see(16, 30);
  await expect.poll(() => sent).toEqual(['unread|16', 'read|#g|30|seen']);
});

it('a read mark from another device clears the mentions up to it', () => {
  const { marks, conversation } = setUpRoom();
  marks.onNotice('#g', 12);
  // The lines 13 to 30 remain.
  expect(conversation()).toMatchObject({ unread: 18, mentions: 0 });
});

describe('the read mark of a room that the user is watching', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  /** Ann has read #g up to line 20, and the later lines arrive on her screen. `last` alters line 30. */
  const watch = (last: Partial<ConversationLine> = {}, room: Partial<Conversation> = {}) =>
    setUpRoom(
      (it) => ({ ...it, readUpTo: 20, unread: 0, mentions: 0, ...room }),
      [...LINES.slice(0, -1), line(30, last)],
    );

  it('moves at once on the page, and is sent once for all lines of a period', () => {
    // The later lines are loaded already. Ann's own last line keeps them from counting as unread.
    const { see, sent, conversation } = watch({ from: 'ann' });
    see(21, 21);
    vi.advanceTimersByTime(HOLD_MARK_MS - 1);
    see(21, 22);
    expect([sent, conversation().readUpTo]).toEqual([[], 22]);

    vi.advanceTimersByTime(1);
    expect(sent).toEqual(['read|#g|22']);
  });

  it('is sent once by flush, which leaves no timer', () => {
    const { marks, see, sent } = watch();
    see(21, 22);
    marks.flush();
    marks.flush();
    expect([sent, vi.getTimerCount()]).toEqual([['read|#g|22'], 0]);
  });

  it('is dropped if another device has marked the room as unread meanwhile', () => {
    const { marks, state, see, sent } = watch();
    see(21, 30);
    state.change((it) => withConversation(it, '#g', (room) => ({ ...room, unreadFrom: 15 })));
    marks.flush();
    expect(sent).toEqual([]);
  });

  it.each([
    ['is sent', 0, ['read|#g|30']],
    ['is dropped, if the room was marked as unread,', 15, []],
  ])('%s once the counts are loaded after a disconnection', (_, unreadFrom, expected) => {
    const { marks, state, see, sent } = watch();
    see(21, 30);
    state.change((it) => ({ ...it, connection: { kind: 'alone' } }));
    vi.advanceTimersByTime(HOLD_MARK_MS);
    state.change((it) => ({ ...it, connection: { kind: 'connected', node: 'n1' } }));
    expect(sent).toEqual([]);

    state.change((it) => withConversation(it, '#g', (room) => ({ ...room, unreadFrom })));
    marks.resume();
    expect(sent).toEqual(expected);
  });

  it.each<[string, Partial<ConversationLine>]>([
    ['a mention', { text: 'hello @ann' }],
    ['@here', { text: '@here lunch' }],
    ['a reply', { about: 10 }],
    ['an event', { kind: 'joined', text: '' }],
  ])('is sent at once for %s, and replaces the held one', (_, last) => {
    const { see, sent } = watch(last);
    see(21, 29);
    see(21, 30);
    expect([sent, vi.getTimerCount()]).toEqual([['read|#g|30'], 0]);
  });

  it.each<[string, Partial<Conversation>]>([
    ['every message of the room notifies', { notify: 'all' }],
    ['the lines were counted as unread', { unread: 10 }],
  ])('is sent at once if %s', (_, room) => {
    const { see, sent } = watch({}, room);
    see(21, 30);
    expect(sent).toEqual(['read|#g|30']);
  });
});
