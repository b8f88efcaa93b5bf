/*
 * `ReusedSlabs` cuts byte arrays ("pieces") from large buffers ("slabs"), and reuses the slabs that were
 * freed.
 */

import { expect, it } from 'vitest';
import { ReusedSlabs } from '../../src/base/memory.ts';

const PIECE_BYTES = 400_000;

it('freeBefore() empties the pieces of older slabs and leaves the given piece intact', () => {
  const memory = new ReusedSlabs();
  const pieces = Array.from({ length: 20 }, (_, at) => memory.copy(new Uint8Array(PIECE_BYTES).fill(at)));
  /** The newest piece. It is filled with its index, 19. */
  const kept = pieces.at(-1)!;
  const freed = pieces.filter(({ buffer }) => buffer !== kept.buffer);
  memory.freeBefore(kept);
  expect(freed.every(({ byteLength }) => byteLength === 0)).toBe(true);
  expect(new Set(kept)).toEqual(new Set([19]));
  for (let at = 0; at < 20; at += 1) memory.copy(new Uint8Array(PIECE_BYTES).fill(100));
  expect(new Set(kept)).toEqual(new Set([19]));
  expect(freed.every(({ byteLength }) => byteLength === 0)).toBe(true);
});

it('freeBefore() frees nothing for a piece that is too large for a slab', () => {
  const memory = new ReusedSlabs();
  const small = memory.cut(10);
  memory.freeBefore(memory.cut(10_000_000));
  expect(small).toHaveLength(10);
});

it('undoLast() makes the space of the latest piece reusable, and keeps earlier pieces', () => {
  const memory = new ReusedSlabs(1_000);
  const kept = memory.copy(Uint8Array.of(1, 2, 3));
  const buffers = new Set<ArrayBufferLike>();
  for (let n = 0; n < 100; n += 1) {
    buffers.add(memory.copy(new Uint8Array(200).fill(9)).buffer);
    memory.undoLast();
    memory.undoLast();
    memory.cut(10_000);
    memory.undoLast();
  }
  expect(buffers).toEqual(new Set([kept.buffer]));
  expect([...kept]).toEqual([1, 2, 3]);
});
