import { describe, it } from 'vitest';
import { assertRecovers, COMPACTIONS, WRITES } from './random-crashes.ts';

describe('log recovery after any mix of kills and power failures', () => {
  it.each([
    ['appends and truncations', WRITES],
    ['compactions and resets', COMPACTIONS],
  ])('restores every acknowledged entry and vote during %s', async (_, steps) => {
    await assertRecovers(steps, ['kill', 'crash', 'kill, then crash'], 400);
  });
});
