/*
 * `SlabAllocator` cuts byte arrays ("pieces") from large shared buffers ("slabs"). Each piece starts at a
 * multiple of 8 bytes, so one of 100 bytes is followed by 4 bytes of padding.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { SlabAllocator } from '../../src/base/memory.ts';

/** Pieces above this size get a buffer of their own. */
const LARGE = 64 * 1024;

const endOffset = ({ byteOffset, byteLength }: Uint8Array): number => byteOffset + byteLength;

describe('SlabAllocator', () => {
  it('returns zeroed, aligned pieces that do not overlap (property)', async () => {
    const lengths = fc.array(fc.oneof(fc.nat(200), fc.nat(2 * LARGE)), { minLength: 1, maxLength: 60 });
    await fc.assert(
      fc.property(lengths, (lengths) => {
        const allocator = new SlabAllocator();
        const pieces = lengths.map((length) => allocator.cut(length));
        pieces.forEach((piece, at) => {
          expect(piece.byteLength).toBe(lengths[at]);
          expect(piece.byteOffset % 8).toBe(0);
          expect(piece.every((byte) => byte === 0)).toBe(true);
          piece.fill(at + 1);
        });
        pieces.forEach((piece, at) => expect(piece.every((byte) => byte === ((at + 1) & 0xff))).toBe(true));
      }),
      { numRuns: 30 },
    );
  });

  it('puts small pieces next to each other in one slab', () => {
    const allocator = new SlabAllocator();
    const [first, second] = [allocator.cut(100), allocator.cut(8)];
    expect(second.buffer).toBe(first.buffer);
    expect(second.byteOffset).toBe(endOffset(first) + 4);
  });

  it('allocates a large piece separately, and then continues in the same slab', () => {
    const allocator = new SlabAllocator();
    const before = allocator.cut(8);
    const large = allocator.cut(LARGE + 1);
    expect(large.buffer.byteLength).toBe(LARGE + 1);
    expect(allocator.cut(8).buffer).toBe(before.buffer);
  });

  it('returns a copy that later changes to the original do not affect', () => {
    const original = Uint8Array.of(1, 2, 3);
    const copy = new SlabAllocator().copy(original);
    original.fill(9);
    expect([...copy]).toEqual([1, 2, 3]);
  });
});
