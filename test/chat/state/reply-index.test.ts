/* The index of replies, with enough entries to split and merge its pages. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { allMeters, type Meter } from '../../../src/base/caches.ts';
import { accountIndex, messageId } from '../../../src/chat/ids.ts';
import { ReplyIndex } from '../../../src/chat/state/reply-index.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { Dice } from '../privacy/dice.ts';

const replyTo = (parent: number, sender = 1) =>
  ({ kind: 'text', about: messageId(parent), sender: accountIndex(sender), flags: 0 }) as const;

function meteredIndex(): { index: ReplyIndex; meter: Meter } {
  const index = new ReplyIndex();
  return { index, meter: allMeters().at(-1)! };
}

const idsBelow = (index: ReplyIndex, id: number): number[] =>
  Array.from(index.below(messageId(id), messageId(Number.MAX_SAFE_INTEGER)), (reply) => reply.id);

describe('ReplyIndex', () => {
  it('lists what a scan finds, after additions in any order and removals, also with IDs above 32 bits', async () => {
    const property = fc.property(fc.noBias(fc.nat()), fc.constantFrom(1, 2 ** 32 - 700), (seed, first) => {
      const dice = new Dice(seed);
      const { index, meter } = meteredIndex();
      const parents = new Map<number, number>();
      for (let at = 1; at < 1_500; at += 1)
        parents.set(first + at, first + dice.pick(0, at - 1, dice.below(at)));
      const shuffled = [...parents]
        .map((entry) => ({ entry, order: dice.below(2 ** 30) }))
        .sort((a, b) => a.order - b.order)
        .map(({ entry }) => entry);

      for (const [id, parent] of shuffled) index.set(messageId(id), replyTo(parent));
      for (const [at, [id, parent]] of shuffled.entries()) {
        if (at % 100 === 0) {
          for (const root of [first, parent]) {
            const thread = new Set([root]);
            for (const [reply, above] of parents) if (thread.has(above)) thread.add(reply);
            expect(idsBelow(index, root)).toEqual([...thread].slice(1));
          }
        }
        index.remove(messageId(id), replyTo(parent));
        parents.delete(id);
      }
      expect(meter.bytes).toBe(0);
    });
    await fc.assert(property, { numRuns: randomRuns(10) });
  });

  it('ends a walk at the newest ID of its start, so that no cursor passes a reply that it has missed', () => {
    const index = new ReplyIndex();
    for (const id of [2, 3, 4]) index.set(messageId(id), replyTo(1));

    const walk = index.below(messageId(1), messageId(4));
    expect(walk.next().value?.id).toBe(2);
    index.set(messageId(5), replyTo(2));
    index.set(messageId(6), replyTo(4));
    expect(Array.from(walk, ({ id }) => id)).toEqual([3, 4]);
  });

  it('takes at most 20 bytes for each reply to a recent message, and shrinks with a purge', () => {
    const { index, meter } = meteredIndex();
    const ids = Array.from({ length: 20_000 }, (_, at) => messageId(1_000 + 7 * at));
    const headOf = (id: number) => replyTo(id - 1 - (id % 200));

    for (const id of ids) index.set(id, headOf(id));
    expect(meter.bytes / ids.length).toBeLessThan(20);

    for (const [at, id] of ids.entries()) if (at % 20 !== 0) index.remove(id, headOf(id));
    expect(meter.bytes / (ids.length / 20)).toBeLessThan(60);
  });
});
