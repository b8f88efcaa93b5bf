import { expect, it } from 'vitest';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import { emptyState, withConversation, type ChatState } from '../../../../src/web/chat/model/chat-state.ts';
import { withGap, withHistory } from '../../../../src/web/chat/model/history.ts';
import type { Conversation } from '../../../../src/web/chat/model/conversation.ts';
import { ReadMarks } from '../../../../src/web/chat/session/read-marks.ts';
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
const LINES = Array.from({ length: 21 }, (_, at) => line(10 + at));

/** Ann has read #g up to line 10. Lines 11 to 30 are unread, and 12 mentions her. */
function room(change: (talk: Conversation) => Conversation = (talk) => talk, lines = LINES) {
  const start: ChatState = { ...emptyState, isLoaded: true, account: { name: 'ann', id: 'ann123' } };
  const state = new Store(
    withConversation(start, '#g', (talk) =>
      change(withHistory({ ...talk, last: 30, readUpTo: 10, unread: 20, mentions: 1 }, lines, 'more')),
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
    sent,
    talk: () => state.value.conversations.get('#g') as Conversation,
    see: (from: number, last: number) =>
      marks.markRead('#g', { first: from, from, last, isAtEnd: last === 30 }),
  };
}

it('lines on the screen are read if they follow the read mark, and their mentions no longer count', () => {
  const { see, sent, talk } = room();
  see(11, 15);
  expect(sent).toEqual(['read|#g|15']);
  expect(talk()).toMatchObject({ unread: 15, mentions: 0 });
});

it.each<[string, ReturnType<typeof room>, number]>([
  ['an unread message is above the screen', room(), 12],
  ['an unread message is not loaded', room(undefined, LINES.slice(5)), 15],
  ['lines were lost in a gap', room((talk) => ({ ...withGap(talk), unread: 0 })), 11],
  ['the user has only replied', room(undefined, LINES.with(9, line(19, { from: 'ann', about: 10 }))), 20],
  ['another device marked them as unread', room((talk) => ({ ...talk, unreadFrom: 11 })), 11],
])('the end of a conversation is not read when %s', (_, { see, sent }, from) => {
  see(from, 30);
  expect(sent).toEqual([]);
});

it('a conversation that was marked as unread stays marked from the first line that was not on the screen', async () => {
  const { marks, see, sent, talk } = room((it) => ({ ...it, unreadFrom: 11 }));
  marks.onNotice('#g', 30);
  expect(talk().unread).toBe(20);
  marks.setOpen(talk());
  see(11, 15);
  expect(talk()).toMatchObject({ unread: 15, unreadFrom: 16 });
  see(16, 30);
  await expect.poll(() => sent).toEqual(['unread|16', 'read|#g|30|seen']);
});

it('a read mark from another device removes the mentions below it', () => {
  const { marks, talk } = room();
  marks.onNotice('#g', 12);
  expect(talk()).toMatchObject({ unread: 18, mentions: 0 });
});
