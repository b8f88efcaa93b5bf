/*
 * After killing a node, `conclave demo` checks that no message was lost or duplicated. `compareMessages`
 * takes the sent texts, the acknowledged texts and the received messages, in that order.
 */

import { describe, expect, it } from 'vitest';
import { isClean, longestGap, compareMessages } from '../../../src/cli/local/demo.ts';

const texts = (...all: string[]): ReadonlySet<string> => new Set(all);

describe('compareMessages', () => {
  it('is clean if every acknowledged message was received once', () => {
    const comparison = compareMessages(texts('a', 'b'), texts('a', 'b'), [
      { id: 1, text: 'a' },
      { id: 2, text: 'b' },
    ]);
    expect(comparison).toEqual({ lost: [], doubled: [], invented: [], received: 2 });
    expect(isClean(comparison)).toBe(true);
  });

  it('reports an acknowledged message that was not received as lost', () => {
    const comparison = compareMessages(texts('a', 'b'), texts('a', 'b'), [{ id: 1, text: 'a' }]);
    expect(comparison.lost).toEqual(['b']);
    expect(isClean(comparison)).toBe(false);
  });

  it('reports a text with two IDs as doubled, but not a repeated push of one ID', () => {
    const comparison = compareMessages(texts('a', 'b'), texts('a', 'b'), [
      { id: 1, text: 'a' },
      { id: 2, text: 'a' },
      { id: 3, text: 'b' },
      { id: 3, text: 'b' },
    ]);
    expect(comparison.doubled).toEqual(['a']);
    expect(isClean(comparison)).toBe(false);
  });

  it('accepts an unacknowledged message whether or not it was received', () => {
    expect(isClean(compareMessages(texts('a'), texts(), []))).toBe(true);
    expect(isClean(compareMessages(texts('a'), texts(), [{ id: 1, text: 'a' }]))).toBe(true);
  });

  it('reports a received message that was never sent', () => {
    expect(compareMessages(texts(), texts(), [{ id: 1, text: 'x' }]).invented).toEqual(['x']);
  });
});

describe('longestGap', () => {
  // Each case is a title, the times of the events, the start time and the expected gap.
  it.each<[string, number[], number, number]>([
    ['counts the gap between the start time and the first event after it', [1, 2, 50], 10, 40],
    ['counts the gaps between later events', [11, 12, 90, 91], 10, 78],
    ['accepts unsorted times', [90, 12, 91, 11], 10, 78],
    ['is Infinity if no event follows the start time', [1, 2], 10, Infinity],
  ])('%s', (_, times, from, gap) => {
    expect(longestGap(times, from)).toBe(gap);
  });
});
