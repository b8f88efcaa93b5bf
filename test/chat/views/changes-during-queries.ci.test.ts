/*
 * A connection is pushed edits and deletions while its query yields. The reply comes after them, so it must
 * not contain the earlier text, or the client would show that again.
 */

import { describe, expect, it } from 'vitest';
import { QueryChat, STORAGES } from './query-chat.ts';

const PADDING = 'x'.repeat(4_000);
const REPLIES = 19;

describe.each(STORAGES)('a query that takes several turns, with messages in %s', (storage) => {
  /** Ben writes and pins a message and its replies, and changes them all at the query's last pause. */
  function replyAfter(query: (first: number) => string, change: (id: number) => string): readonly string[] {
    const chatWith = () => {
      const chat = new QueryChat(['ann', 'ben']);
      chat.type('ben', 'create|#hall');
      chat.type('ann', 'join|#hall');
      const first = chat.type('ben', `3|#hall|@ann old ${PADDING}`);
      chat.repeat('ben', REPLIES, `reply|${first}|@ann old ${PADDING}`);
      const ids = Array.from({ length: 1 + REPLIES }, (_, at) => first + at);
      chat.type('ben', ...ids.map((id) => `pin|${id}`));
      return { chat: chat.restartWith(storage), first, ids };
    };
    const rehearsal = chatWith();
    const { lines, steps } = rehearsal.chat.query('ann', query(rehearsal.first));
    expect(lines.filter((line) => line.includes('old'))).toHaveLength(1 + REPLIES);
    expect(steps).toBeGreaterThan(2);
    const { chat, first, ids } = chatWith();
    let pauses = 0;
    const onPause = (): unknown => (pauses += 1) === steps - 1 && chat.type('ben', ...ids.map(change));
    return chat.query('ann', query(first), { onPause }).lines;
  }

  describe.each<[string, (first: number) => string]>([
    ['history', () => 'history|#hall|50'],
    ['pins', () => 'pins|#hall'],
    ['search', () => 'search|ann'],
    ['activity', () => 'activity'],
    ['thread', (first) => `thread|${first}`],
  ])('%s', (_, query) => {
    it('leaves out texts that were deleted meanwhile', () => {
      expect(replyAfter(query, (id) => `delete|${id}`).filter((line) => line.includes('old'))).toHaveLength(
        0,
      );
    });

    it('has the new texts of messages that were edited meanwhile', () => {
      const lines = replyAfter(query, (id) => `edit|${id}|@ann new`);
      expect(lines.filter((line) => /\|edited\|.*@ann new/.test(line))).toHaveLength(1 + REPLIES);
    });
  });
});
