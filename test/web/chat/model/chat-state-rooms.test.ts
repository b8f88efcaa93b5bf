/*
 * Tests how the page's state follows changes to rooms. `withCommandApplied` applies the effect of one of the
 * user's own successful commands. The user is Ann.
 *
 * A new line is 'seen' if the user has its conversation open, and otherwise arrives 'elsewhere'.
 */

import { expect, it } from 'vitest';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import {
  emptyState,
  unreadTotals,
  withCommandApplied,
  withNewLine,
  type ChatState,
} from '../../../../src/web/chat/model/chat-state.ts';

const state: ChatState = { ...emptyState, account: { name: 'ann', id: 'ann123' } };
const line = (id: number, more: Partial<ConversationLine> = {}): ConversationLine => ({
  id,
  time: '2026-12-21T02:00:00.000Z',
  conversation: '#den',
  from: 'mia',
  kind: 'text',
  about: 0,
  text: `line ${id}`,
  ...more,
});

it('a renamed room keeps its history and settings, whether this or another user renamed it', () => {
  const withRoom = withNewLine(withCommandApplied(state, 'create|#den|all'), line(1), 'seen');
  const byOthers = withNewLine(
    withRoom,
    line(2, { conversation: '#hall', kind: 'room', text: 'renamed #den to #hall' }),
    'seen',
  );
  for (const renamed of [byOthers, withCommandApplied(withRoom, 'room|#den|name|#hall')]) {
    expect(renamed.conversations.has('#den')).toBe(false);
    expect(renamed.conversations.get('#hall')?.pages[0]?.lines[0]?.id).toBe(1);
    expect(renamed.rooms.get('#hall')).toMatchObject({ name: '#hall', past: 'shown' });
    expect(renamed.renamed.get('#den')).toBe('#hall');
  }
});

it("unreadTotals counts alerts by each conversation's notification level", () => {
  // An ordinary room message, a mention, and a direct message. By default, the last two are alerts.
  const withUnread = [
    line(1),
    line(2, { text: '@ann!' }),
    line(3, { conversation: 'ben', from: 'ben' }),
  ].reduce((before, next) => withNewLine(before, next, 'elsewhere'), state);
  expect(unreadTotals(withUnread)).toEqual({ alerts: 2, others: 1 });
  expect(unreadTotals(withCommandApplied(withUnread, 'notify|#den|none'))).toEqual({ alerts: 1, others: 0 });
  expect(unreadTotals(withCommandApplied(withUnread, 'notify|#den|all'))).toEqual({ alerts: 3, others: 0 });
});
