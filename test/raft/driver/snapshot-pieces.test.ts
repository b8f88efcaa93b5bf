/*
 * A state machine yields its snapshot in pieces of any size. `storedPieces` splits a large piece into a
 * header and parts, and `PieceJoiner` reassembles it.
 */

import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { PieceJoiner, storedPieces } from '../../../src/raft/driver/snapshot-state.ts';
import { MAX_PIECE_BYTES } from '../../../src/raft/storage/snapshot-file.ts';

const split = (...pieces: readonly Uint8Array[]): readonly Uint8Array[] =>
  [...storedPieces(pieces.values())].map((piece) => Uint8Array.from(piece));

function join(pieces: readonly Uint8Array[]): readonly Uint8Array[] {
  const joiner = new PieceJoiner();
  const whole = pieces.flatMap((piece) => joiner.add(piece) ?? []);
  joiner.end();
  return whole;
}

/** Vitest takes seconds to compare large arrays byte by byte. */
const digest = (piece: Uint8Array): string => createHash('sha256').update(piece).digest('hex');

const filled = (bytes: number, byte: number): Uint8Array => new Uint8Array(bytes).fill(byte);

it('pieces of any size are stored in parts of at most 64 KiB, and are restored unchanged', () => {
  const sizes = [0, 1, MAX_PIECE_BYTES, MAX_PIECE_BYTES + 1, 2 * MAX_PIECE_BYTES, 1_000_000, 5];
  const pieces = sizes.map((size, position) => filled(size, position + 1));
  const parts = split(...pieces);
  expect(Math.max(...parts.map(({ length }) => length))).toBe(MAX_PIECE_BYTES);
  expect(join(parts).map(digest)).toEqual(pieces.map(digest));
});

it('small pieces are stored unchanged, so that earlier releases can read them', () => {
  const pieces = [filled(10, 1), filled(0, 0), filled(MAX_PIECE_BYTES, 2)];
  expect(split(...pieces)).toEqual(pieces);
});

it('a piece that looks like the header of a large piece is restored unchanged', () => {
  const [header] = split(filled(100_000, 1));
  expect(join(split(header!, filled(3, 3)))).toEqual([header, filled(3, 3)]);
});

it('a truncated or overlong piece, or one that is not a Uint8Array, is rejected', () => {
  const parts = split(filled(100_000, 1));
  expect(() => join(parts.slice(0, -1))).toThrow('in the middle of a piece');
  expect(() => join([...parts.slice(0, -1), filled(MAX_PIECE_BYTES, 1)])).toThrow('longer than');
  expect(() => split('text' as never)).toThrow('must yield Uint8Arrays, not "text"');
});
