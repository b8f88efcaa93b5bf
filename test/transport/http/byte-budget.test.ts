import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ByteBudget, type Claim } from '../../../src/transport/http/byte-budget.ts';
import { randomRuns } from '../../support/test-depth.ts';

function createBudget() {
  const budget = new ByteBudget({ perOwner: 10, total: 20 });
  /** By name. A name begins with the letter of its owner. */
  const held = new Map<string, { readonly claim: Claim; bytes: number }>();
  function hold(name: string, bytes: number, isPinned = false): void {
    const entry = held.get(name) ?? { claim: budget.claim(name[0]!, () => held.delete(name)), bytes };
    held.set(name, entry);
    entry.bytes = bytes;
    entry.claim.isPinned = isPinned;
    entry.claim.resize(bytes);
  }
  return { held, hold };
}

describe('ByteBudget', () => {
  it.each([
    ["an owner's largest claim at its own limit", { a1: 2, a2: 7, b1: 9, a3: 2 }, 'a2'],
    ['the oldest of equal claims', { a1: 5, a2: 5, a3: 5 }, 'a1'],
    ['from the owner with the most bytes at the total limit', { a1: 8, b1: 4, b2: 5, c1: 4 }, 'b2'],
  ])('evicts %s', (_, claims, evicted) => {
    const { held, hold } = createBudget();
    for (const [name, bytes] of Object.entries(claims)) hold(name, bytes);
    expect(Object.keys(claims).filter((name) => !held.has(name))).toEqual([evicted]);
  });

  it('refuses a new claim if all others are pinned', () => {
    const { held, hold } = createBudget();
    hold('a1', 9, true);
    hold('a2', 2, true);
    expect([...held.keys()]).toEqual(['a1']);
  });

  it('never exceeds its limits', () => {
    const step = fc.tuple(fc.stringMatching(/^[a-d][1-3]$/), fc.nat(12), fc.boolean());
    fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        const { held, hold } = createBudget();
        const sumOf = (prefix: string): number =>
          [...held].reduce((sum, [name, { bytes }]) => sum + (name.startsWith(prefix) ? bytes : 0), 0);
        for (const [name, bytes, isPinned] of steps) {
          hold(name, bytes, isPinned);
          expect(sumOf(name[0]!)).toBeLessThanOrEqual(10);
          expect(sumOf('')).toBeLessThanOrEqual(20);
        }
      }),
      { numRuns: randomRuns(500) },
    );
  });
});
