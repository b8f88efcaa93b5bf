/*
 * `sealEntry` encodes a log entry, with a checksum, into the bytes that are both stored and sent. The
 * imported `entry` is a fast-check generator of random entries.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import { CodecError } from '../../../src/raft/codec/bytes.ts';
import { decodeEntry, sealEntry } from '../../../src/raft/codec/entries-and-messages.ts';
import { entry } from './arbitraries.ts';

const sampleEntry = () =>
  sealEntry(term(7), logIndex(42), {
    kind: 'commands',
    clusterTimeMs: 1_700_000_000_000,
    payload: Uint8Array.of(1, 2, 3),
  });

describe('sealEntry and decodeEntry', () => {
  it('round-trip an entry at any offset in a buffer', async () => {
    await fc.assert(
      fc.property(entry, fc.nat({ max: 20 }), fc.nat({ max: 20 }), (entry, before, after) => {
        const bytes = new Uint8Array(before + entry.bytes.byteLength + after).fill(0xaa);
        bytes.set(entry.bytes, before);
        expect(decodeEntry(bytes, before)).toEqual(entry);
      }),
    );
  });

  it('keep the released byte layout', () => {
    expect(Buffer.from(sampleEntry().bytes).toString('hex')).toBe(
      '250000002774c91307000000000000002a0000000000000000008056febc78420102010203',
    );
  });

  it('return the payload as a view of the entry’s bytes, without copying', () => {
    const entry = sampleEntry();
    expect(entry.payload.buffer).toBe(entry.bytes.buffer);
  });

  it('detect a change to any single byte', () => {
    const intact = sampleEntry().bytes;
    for (let offset = 0; offset < intact.byteLength; offset += 1) {
      const bytes = intact.slice();
      bytes[offset] = (bytes[offset] ?? 0) ^ 0x40;
      expect(() => decodeEntry(bytes, 0), `byte ${offset}`).toThrow(CodecError);
    }
  });

  it('detect a truncated entry', () => {
    const intact = sampleEntry().bytes;
    for (let length = 0; length < intact.byteLength; length += 1) {
      expect(() => decodeEntry(intact.subarray(0, length), 0)).toThrow(CodecError);
    }
  });

  it('reject a cluster time of NaN', () => {
    const proposal = { kind: 'noop', clusterTimeMs: Number.NaN, payload: new Uint8Array() } as const;
    expect(() => sealEntry(term(1), logIndex(1), proposal)).toThrow(CodecError);
  });

  it('throw only CodecError for random bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), (bytes) => {
        expect(() => decodeEntry(bytes, 0)).toThrow(CodecError);
      }),
    );
  });
});
