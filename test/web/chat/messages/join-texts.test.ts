import { expect, it } from 'vitest';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import { joinTexts } from '../../../../src/web/chat/model/rows.ts';

/**
 * The "joined" text of each line, for a history in which these users join. 'speaker' writes a message
 * instead.
 */
const joinSentences = (...senders: readonly string[]): readonly (string | null)[] => {
  const lines = senders.map((from, index): ConversationLine => ({
    id: index + 1,
    conversation: '#lobby',
    from,
    time: '2026-01-31T12:00:00.000Z',
    kind: from === 'speaker' ? 'text' : 'joined',
    about: 0,
    text: '',
  }));
  return [...joinTexts(lines).values()];
};

it('joinTexts merges consecutive joins into one sentence', () => {
  expect(joinSentences('ann', 'speaker', 'ben', 'carla', 'speaker')).toEqual([
    'ann joined',
    null,
    'ben and carla joined',
  ]);
  expect(joinSentences('ann', 'ben', 'carla', 'dora').at(-1)).toBe('ann, ben, carla and dora joined');
  expect(joinSentences('ann', 'ben', 'carla', 'dora', 'emil').at(-1)).toBe(
    'ann, ben, carla and 2 others joined',
  );
  expect(joinSentences('ann', 'ann').at(-1)).toBe('ann joined');
});

it('joinTexts merges consecutive additions by one user, and keeps them apart from joins', () => {
  const line = (from: string, kind: string, text = '') => ({
    conversation: '#lobby',
    time: '2026-01-31T12:00:00.000Z',
    about: 0,
    from,
    kind,
    text,
  });
  const addition = (adder: string, name: string) => [
    line(name, 'joined'),
    line(adder, 'room', `added ${name} to the room`),
  ];
  const lines = [
    line('ann', 'joined'),
    ...addition('ann', 'ben'),
    ...addition('ann', 'carla'),
    ...addition('ben', 'dora'),
  ];

  expect([...joinTexts(lines.map((it, id) => ({ ...it, id }))).values()]).toEqual([
    'ann joined',
    null,
    null,
    null,
    'ann added ben and carla',
    null,
    'ben added dora',
  ]);
});
