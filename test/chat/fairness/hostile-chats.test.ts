import { describe, expect, it } from 'vitest';
import { HostileChat, INGREDIENTS, type Flood, type Shape } from './hostile-chats.ts';

const SIZE = 8;
const MESSAGES: Flood = { action: 'messages', text: 'plain' };

const hashOf = (shape: Partial<Shape>): string =>
  new HostileChat(
    { place: 'one room', floods: [], bystander: 'reads', ...shape },
    SIZE,
  ).chat.machine.stateHash();

describe('hostile chats', () => {
  it.each(INGREDIENTS.actions)('are changed by a flood of %s, so the rules do not refuse it', (action) => {
    expect(hashOf({ floods: [{ action, text: 'plain' }] })).not.toBe(hashOf({}));
  });

  it('differ for each place, text and bystander', () => {
    const hashes = [
      ...INGREDIENTS.places.map((place) => hashOf({ place })),
      ...INGREDIENTS.texts.map((text) => hashOf({ floods: [{ ...MESSAGES, text }] })),
      ...INGREDIENTS.bystanders.map((bystander) =>
        hashOf({ bystander, floods: [MESSAGES, { ...MESSAGES, action: 'a crowd that writes to both' }] }),
      ),
    ];
    expect(new Set(hashes).size).toBe(hashes.length);
  });
});
