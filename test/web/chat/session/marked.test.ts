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
const chat = (facts: string): Chat => readChat(`#g|last=14;at=2026-12-21T02:00:00.000Z;received=0;${facts}`);
const talkIn = ({ conversations: talks }: ChatState): Conversation | undefined => talks.get('#g');

it('what was marked as unread counts again, also before what one said oneself, until the conversation is opened', () => {
  const lines = [line(11, 'ben'), line(12, 'ben'), line(13, 'ann'), line(14, 'ben')];
  const read = lines.reduce<ChatState>((state, one) => withNewLine(state, one, 'seen'), {
    ...emptyState,
    account: { name: 'ann', id: 'ann123' },
  });
  const marked = withChats(read, [chat('unread=2;read=14;marked=12')], read);
  expect(talkIn(marked)).toMatchObject({ unread: 2, readUpTo: 11, unreadFrom: 12 });
  expect(unreadIn(talkIn(marked) as Conversation, 'ann')).toBe(2);
  const opened = withChats(marked, [chat('unread=0;read=14')], marked);
  expect(talkIn(opened)).toMatchObject({ unread: 0, readUpTo: 14, unreadFrom: 0 });
});

it('favourites and who writes in a room show at once', () => {
  const room = readRoom('#g|entry=open;members=2;role=owner;shows=all|');
  const before: ChatState = { ...emptyState, rooms: new Map([['#g', room]]) };
  expect(talkIn(withCommandApplied(before, 'star|#g|yes'))?.isStarred).toBe(true);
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
