import { describe, expect, it } from 'vitest';
import { NEARLY_FULL } from '../../../src/chat/state/retention.ts';
import { INGREDIENTS, type Shape } from '../fairness/hostile-chats.ts';
import type { AtLimit } from './heap-probe.ts';
import { HEAP_MB, inTurn, MEMORY_MB, MIXED_SHAPES } from './metered-chat.ts';
import { measure } from './run-probe.ts';

const MB = 2 ** 20;
/** The heap that is left after an idle node's 35 MB and the bounds of the transports' caches. */
const FREE_BYTES = (HEAP_MB - 95) * MB;
/** Compiled code and empty tables, which are as large in a scaled chat as in a full one. */
const UNSCALED_BYTES = 1.5 * MB;

describe(`a chat at its memoryMB limit, on a heap of ${HEAP_MB} MB`, () => {
  async function expectToFit(all: readonly Shape[], scale: number): Promise<void> {
    const limitBytes = Math.floor(MEMORY_MB * MB * scale);
    const results = await measure<AtLimit>({ kind: 'limit', shapes: all, limitBytes, scale });
    // Above this share, the rules delete history.
    expect(results.filter((it) => it.usedBytes < 0.99 * NEARLY_FULL * limitBytes)).toEqual([]);
    expect(results.filter((it) => it.heapBytes > FREE_BYTES * scale + UNSCALED_BYTES)).toEqual([]);
  }

  /** One shape for each action. The other ingredients take turns. */
  const single = INGREDIENTS.actions.map((action, at): Shape => ({
    place: inTurn(INGREDIENTS.places, at),
    floods: [{ action, text: inTurn(INGREDIENTS.texts, at) }],
    bystander: inTurn(INGREDIENTS.bystanders, at + Math.floor(at / INGREDIENTS.places.length)),
  }));

  // A shape with millions of messages takes minutes at full size.
  it('answers every query and loads a snapshot in each shape, at 1/32 of all sizes', async () => {
    await expectToFit([...single, ...MIXED_SHAPES], 1 / 32);
  });

  it('answers every query and loads a snapshot at full size, when it is full of accounts and files', async () => {
    const floods = [{ action: 'files', text: '@here' }] as const;
    await expectToFit([{ place: 'direct conversations', floods, bystander: 'reads' }], 1);
  });
});
