/*
 * Annotations are what the page loads in addition to a room's history: reactions, pins and quoted messages.
 * The user is Ann.
 *
 * A new line is 'seen' if the user has its conversation open, and otherwise arrives 'elsewhere'.
 */

import { expect, it } from 'vitest';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import {
  emptyState,
  withNewLine,
  withConversation,
  type ChatState,
} from '../../../../src/web/chat/model/chat-state.ts';
import { withOlderLines } from '../../../../src/web/chat/model/history.ts';
import { AnnotationLoader } from '../../../../src/web/chat/session/annotation-loader.ts';
import { Store } from '../../../../src/web/chat/session/store.ts';

const line = (id: number, more: Partial<ConversationLine> = {}): ConversationLine => ({
  id,
  time: '2026-12-21T02:00:00.000Z',
  conversation: '#g',
  from: 'mia',
  kind: 'text',
  about: 0,
  text: `line ${id}`,
  ...more,
});
const initial: ChatState = { ...emptyState, account: { name: 'ann', id: 'ann123' } };
/** A node's reply to a query. `text` is 'end', or `more|CURSOR` if there is a further page. */
const reply = (code: string, text: string, lines: readonly string[] = []): ClientReply => ({
  ticket: null,
  number: null,
  line: '',
  code,
  lines,
  text,
});

it('AnnotationLoader loads reactions, pins and quotes once, and again on reload()', async () => {
  const state = new Store<ChatState>(
    withConversation(initial, '#g', (conversation) =>
      withOlderLines(conversation, [line(7), line(8, { about: 7 }), line(9, { about: 2 })], 'nothing'),
    ),
  );
  const queries: string[] = [];
  // The reactions to lines 7 to 9 come in two pages. Message 2, which line 9 quotes, no longer exists.
  const replies: Readonly<Record<string, ClientReply>> = {
    'pins|#g': reply('ok', 'end', ['7|#g|mia|2026-12-21T02:00:00.000Z|text|0|line 7']),
    'reactions|#g|7|9': reply('ok', 'more|8', ['7|👍 2 ann,ben']),
    'reactions|#g|8|9': reply('ok', 'end', ['9|🎉 1 ben|👍 1 mia']),
    'show|2': reply('not-found', ''),
    'preview|show|2': reply('not-found', ''),
  };
  const annotations = new AnnotationLoader(state, (query) => {
    queries.push(query);
    return Promise.resolve(replies[query] ?? reply('invalid', ''));
  });

  annotations.load('#g');
  annotations.load('#g');
  await expect.poll(() => state.value.quoted.size).toBe(2);

  const conversation = state.value.conversations.get('#g');
  expect(
    [...(conversation?.reactions ?? [])].map(([id, reactions]) => [id, reactions.map(({ emoji }) => emoji)]),
  ).toEqual([
    [7, ['👍']],
    [9, ['🎉', '👍']],
  ]);
  expect(conversation?.pins.map(({ id }) => id)).toEqual([7]);
  expect([...state.value.quoted]).toEqual([
    [7, line(7)],
    [2, null],
  ]);

  // Each query was sent once, although `load` was called twice.
  expect([...queries].sort()).toEqual(Object.keys(replies).sort());
  annotations.reload();
  expect(queries.filter((query) => query === 'pins|#g')).toHaveLength(2);
});

it('a quote follows edits and deletions of its message', () => {
  const state = { ...initial, quoted: new Map([[7, line(7)]]) };
  const edited = withNewLine(state, line(8, { kind: 'edit', about: 7, text: 'better' }), 'seen');
  expect(edited.quoted.get(7)).toMatchObject({ kind: 'edited', text: 'better' });
  const deleted = withNewLine(edited, line(9, { kind: 'deletion', about: 7, text: '' }), 'seen');
  expect(deleted.quoted.get(7)).toMatchObject({ kind: 'deleted', text: '' });
});

it('mentions, @all and replies to the user count as mentions until the user writes', () => {
  const afterOwnMessage = withNewLine(initial, line(1, { from: 'ann' }), 'seen');
  const received = [
    line(2),
    line(3, { text: 'ask @Ann.' }),
    line(4, { text: '@all: lunch' }),
    line(5, { about: 1 }),
    line(6, { text: '@anna' }),
  ].reduce((state, next) => withNewLine(state, next, 'elsewhere'), afterOwnMessage);
  // The lines 3, 4 and 5 count. Line 6 mentions another user.
  expect(received.conversations.get('#g')).toMatchObject({ unread: 5, mentions: 3 });

  const answered = withNewLine(received, line(7, { from: 'ann' }), 'seen');
  expect(answered.conversations.get('#g')).toMatchObject({ unread: 0, mentions: 0 });
});

it('loadQuote uses a message that is already loaded, without waiting for the node', () => {
  const state = new Store<ChatState>(
    withConversation(initial, '#g', (conversation) => withOlderLines(conversation, [line(7)], 'nothing')),
  );
  const annotations = new AnnotationLoader(state, () => Promise.resolve(reply('invalid', '')));
  void annotations.loadQuote(line(8, { about: 7 }));
  expect(state.value.quoted.get(7)).toEqual(line(7));
});
