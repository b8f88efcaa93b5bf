/* To find a message's other files, the page loads the line with the next ID, wherever that is. */

import { expect, it } from 'vitest';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import { emptyState } from '../../../../src/web/chat/model/chat-state.ts';
import type { ChatSession } from '../../../../src/web/chat/session/chat-session.ts';
import { loadMessage } from '../../../../src/web/chat/session/related-lines.ts';
import { Store } from '../../../../src/web/chat/session/store.ts';

const line = (id: number, conversation: string): ConversationLine => ({
  id,
  conversation,
  time: '2026-12-21T02:00:00.000Z',
  from: 'ben',
  kind: 'edited',
  about: 0,
  text: 'hello',
});

it.each([
  { result: 'keeps', where: 'the same room', room: '#hall', kept: [2] },
  { result: 'drops', where: 'a room that the user has not joined', room: '#den', kept: [] },
])('loadMessage $result the next line if it is in $where', async ({ room, kept }) => {
  const state = new Store(emptyState);
  const annotations = { find: (id: number) => Promise.resolve(line(id, room)) };

  await loadMessage({ state, annotations } as unknown as ChatSession, line(1, '#hall'));

  expect([...state.value.quoted.keys()]).toEqual(kept);
});
