import { expect, it } from 'vitest';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import { joinTexts } from '../../../../src/web/chat/messages/text.tsx';

const told = (...who: readonly string[]): readonly (string | null)[] => {
  const lines = who.map((from, place): ConversationLine => ({
    id: place + 1,
    conversation: '#lobby',
    from,
    time: '2026-01-31T12:00:00.000Z',
    kind: from === 'speaker' ? 'text' : 'joined',
    about: 0,
    text: '',
  }));
  return [...joinTexts(lines).values()];
};

it('people who join one after the other are told of in one sentence', () => {
  expect(told('ann', 'speaker', 'ben', 'carla', 'speaker')).toEqual([
    'ann joined',
    null,
    'ben and carla joined',
  ]);
  expect(told('ann', 'ben', 'carla', 'dora').at(-1)).toBe('ann, ben, carla and dora joined');
  expect(told('ann', 'ben', 'carla', 'dora', 'emil').at(-1)).toBe('ann, ben, carla and 2 others joined');
  expect(told('ann', 'ann').at(-1)).toBe('ann joined');
});
