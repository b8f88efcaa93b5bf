/*
 * Tests unread counts and room settings in the page's state, for the user Ann. `withChats` applies the node's
 * list of conversations, and `withCommandApplied` the effect of one of her own successful commands.
 *
 * A new line is 'seen' if the user has its conversation open.
 */

import { expect, it } from 'vitest';
import { readChat, readRoom, type Chat } from '../../../../src/client/rooms.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import {
  emptyState,
  withChats,
  withCommandApplied,
  withNewLine,
  type ChatState,
} from '../../../../src/web/chat/model/chat-state.ts';
import { unreadIn } from '../../../../src/web/chat/model/history.ts';
import type { Conversation } from '../../../../src/web/chat/model/conversation.ts';

const line = (id: number, from: string): ConversationLine => ({
  id,
  time: '2026-12-21T02:00:00.000Z',
  conversation: '#g',
  from,
  kind: 'text',
  about: 0,
  text: `line ${id}`,
});
/**
 * The room #g as the node lists it. `read` is the read mark, and `marked` the line from which it was marked
 * as unread.
 */
const chat = (fields: string): Chat =>
  readChat(`#g|last=14;at=2026-12-21T02:00:00.000Z;received=0;${fields}`);
const roomIn = ({ conversations }: ChatState): Conversation | undefined => conversations.get('#g');

it('"mark as unread" also counts lines before the user\'s own message, until it is cleared', () => {
  const lines = [line(11, 'ben'), line(12, 'ben'), line(13, 'ann'), line(14, 'ben')];
  const allRead = lines.reduce<ChatState>((state, next) => withNewLine(state, next, 'seen'), {
    ...emptyState,
    account: { name: 'ann', id: 'ann123' },
  });

  // Ann marks line 12 as unread, so her read mark moves back to 11. Ben's lines 12 and 14 count, her own does
  // not. The last argument of `withChats` is the state when the list was requested, here the same one.
  const markedUnread = withChats(allRead, [chat('unread=2;read=14;marked=12')], allRead);
  expect(roomIn(markedUnread)).toMatchObject({ unread: 2, readUpTo: 11, unreadFrom: 12 });
  expect(unreadIn(roomIn(markedUnread) as Conversation, 'ann')).toBe(2);

  // She opens the room, and the node lists it without the mark.
  const opened = withChats(markedUnread, [chat('unread=0;read=14')], markedUnread);
  expect(roomIn(opened)).toMatchObject({ unread: 0, readUpTo: 14, unreadFrom: 0 });
});

it('starring a room and changing its permissions update the state at once', () => {
  const room = readRoom('#g|entry=open;members=2;role=owner;shows=all|');
  const before: ChatState = { ...emptyState, rooms: new Map([['#g', room]]) };
  expect(roomIn(withCommandApplied(before, 'star|#g|yes'))?.isStarred).toBe(true);
  expect(withCommandApplied(before, 'room|#g|writes|nobody').rooms.get('#g')).toEqual({
    ...room,
    writes: 'nobody',
    mayWrite: false,
  });
  expect(withCommandApplied(before, 'room|#g|topics|operators').rooms.get('#g')).toEqual({
    ...room,
    topics: 'operators',
  });
});

it('does not count loaded messages that were removed during a disconnection, together with the read mark', () => {
  const signedIn = { ...emptyState, account: { name: 'ann', id: 'ann123' } };
  const loaded = [line(10, 'ben'), line(11, 'ben'), line(14, 'ben')].reduce<ChatState>(
    (state, next) => withNewLine(state, next, 'elsewhere'),
    signedIn,
  );
  const before = withChats(loaded, [chat('read=10;unread=2')], loaded);

  // Only line 14 is left.
  expect(roomIn(withChats(before, [chat('read=0;unread=1')], before))?.unread).toBe(1);
});
