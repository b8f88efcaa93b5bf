/*
 * V8 counts the bytes of ArrayBuffers to decide when to run a full garbage collection, but ignores
 * SharedArrayBuffers. "Uncounted" memory uses mostly the latter, so that large buffers cause fewer
 * collections.
 */

import { describe, expect, it } from 'vitest';
import { copyFromUncounted, copyToUncounted, allocateUncounted } from '../../src/base/memory.ts';

const isCounted = ({ buffer }: Uint8Array): boolean => buffer instanceof ArrayBuffer;

describe('uncounted memory', () => {
  it('is zeroed and has the requested length', () => {
    for (const bytes of [0, 1, 4096]) {
      const memory = allocateUncounted(bytes);
      expect(memory.byteLength).toBe(bytes);
      expect(memory.every((byte) => byte === 0)).toBe(true);
    }
  });

  it('lets V8 count a quarter of the bytes when allocations differ in size', () => {
    // Earlier allocations may have put the counted share above a quarter, so allocate until it is back there.
    while (!isCounted(allocateUncounted(1_024)));
    const pieces = Array.from({ length: 4_000 }, (_, i) => allocateUncounted(i % 2 === 0 ? 4_096 : 1_024));
    const bytesOf = (arrays: readonly Uint8Array[]): number =>
      arrays.reduce((sum, { byteLength }) => sum + byteLength, 0);
    const share = bytesOf(pieces.filter(isCounted)) / bytesOf(pieces);
    expect(share).toBeGreaterThan(0.24);
    expect(share).toBeLessThan(0.26);
  });

  it.each([copyToUncounted, copyFromUncounted])(
    '%o copies any length at any alignment, and leaves the other bytes unchanged',
    (copy) => {
      const source = Uint8Array.from({ length: 40_000 }, (_, at) => (at * 7) % 251);
      for (const length of [0, 1, 9, 16_384, 33_000])
        for (const [from, at] of [
          [0, 0],
          [3, 0],
          [0, 5],
          [4, 12],
          [1, 1],
        ] as const) {
          const target = allocateUncounted(40_000).fill(0xa5);
          copy(source.subarray(from, from + length), target, at);
          const expected = new Uint8Array(40_000).fill(0xa5);
          expected.set(source.subarray(from, from + length), at);
          expect(Buffer.compare(target, expected), `${length} bytes from ${from} to ${at}`).toBe(0);
        }
    },
  );
});
