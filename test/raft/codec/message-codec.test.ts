/*
 * The wire format of Raft messages. A frame is one encoded message: a byte for its kind (12 is `timeout-now`,
 * which has no other fields), the term as a little-endian u64, and then its fields. The imported `message` is
 * a fast-check generator of random messages.
 */

import { crc32 } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import type { AppendEntries, Message } from '../../../src/raft/core/messages.ts';
import { CodecError } from '../../../src/raft/codec/bytes.ts';
import { decodeMessage, encodeMessage, sealEntry } from '../../../src/raft/codec/entries-and-messages.ts';
import { message } from './arbitraries.ts';

const ALL_KINDS: Readonly<Record<Message['kind'], true>> = {
  'request-vote': true,
  'request-vote-response': true,
  'pre-vote': true,
  'pre-vote-response': true,
  'append-entries': true,
  'append-entries-accepted': true,
  'append-entries-rejected': true,
  heartbeat: true,
  'heartbeat-response': true,
  'read-index-request': true,
  'read-index-response': true,
  'timeout-now': true,
};

const entryAt = (index: number, inTerm: number) =>
  sealEntry(term(inTerm), logIndex(index), { kind: 'commands', clusterTimeMs: 5, payload: Uint8Array.of(9) });

/** A valid AppendEntries of term 3 with the entries 5 and 6, except for the given fields. */
const append = (fields: Partial<AppendEntries>): AppendEntries => ({
  kind: 'append-entries',
  term: term(3),
  prevLogIndex: logIndex(4),
  prevLogTerm: term(2),
  entries: [entryAt(5, 2), entryAt(6, 3)],
  leaderCommit: logIndex(4),
  ...fields,
});

const expectDecodesOrThrowsCodecError = (bytes: Uint8Array): void => {
  try {
    decodeMessage(bytes);
  } catch (error) {
    expect(error).toBeInstanceOf(CodecError);
  }
};

describe('encodeMessage and decodeMessage', () => {
  it('round-trip every kind of message', async () => {
    const seen = new Set<string>();
    await fc.assert(
      fc.property(message, (message) => {
        seen.add(message.kind);
        expect(decodeMessage(encodeMessage(message))).toEqual(message);
      }),
      { numRuns: 500 },
    );
    expect([...seen].sort()).toEqual(Object.keys(ALL_KINDS).sort());
  });

  it('copy entries out of the frame, so that a pooled socket buffer is not kept alive', () => {
    const pool = Buffer.alloc(64 * 1024);
    const encoded = encodeMessage(append({}));
    pool.set(encoded, 1000);
    const decoded = decodeMessage(pool.subarray(1000, 1000 + encoded.byteLength));

    // All entries share one copy, which is not the pool.
    if (decoded.kind !== 'append-entries') throw new Error('another kind came back');
    for (const entry of decoded.entries) {
      expect(entry.bytes.buffer).not.toBe(pool.buffer);
      expect(entry.bytes.buffer).toBe(decoded.entries[0]?.bytes.buffer);
    }
  });

  it('send each entry’s encoded bytes unchanged', () => {
    const message = append({});
    const frame = Buffer.from(encodeMessage(message));
    for (const entry of message.entries) expect(frame.includes(Buffer.from(entry.bytes))).toBe(true);
  });

  it('reject entries whose indexes are not consecutive', () => {
    expect(() => decodeMessage(encodeMessage(append({ prevLogIndex: logIndex(3) })))).toThrow(
      /entry 5 is sent to follow 3/,
    );
    expect(() => decodeMessage(encodeMessage(append({ entries: [entryAt(5, 2), entryAt(7, 3)] })))).toThrow(
      CodecError,
    );
  });

  it('reject entries whose terms decrease or exceed the message’s term', () => {
    expect(() => decodeMessage(encodeMessage(append({ entries: [entryAt(5, 3), entryAt(6, 2)] })))).toThrow(
      CodecError,
    );
    expect(() => decodeMessage(encodeMessage(append({ entries: [entryAt(5, 4)] })))).toThrow(CodecError);
  });

  it('reject an entry with a bad checksum', () => {
    const frame = encodeMessage(append({}));
    const last = frame.byteLength - 1;
    frame[last] = (frame[last] ?? 0) ^ 1;
    expect(() => decodeMessage(frame)).toThrow(/checksum/);
  });

  it('reject a term above 2^53 - 1', () => {
    // The term is 2^53: its seventh byte is 0x20, and 2^5 * 2^48 = 2^53.
    const frame = Uint8Array.of(12, 0, 0, 0, 0, 0, 0, 0x20, 0);
    expect(() => decodeMessage(frame)).toThrow(/above 2\^53 - 1/);
  });

  it('reject an entry count that cannot fit in the frame, before allocating for it', () => {
    const frame = encodeMessage(append({ entries: [] }));
    // Without entries, the frame ends with their count, a u32. It becomes 2^32 - 1.
    frame.fill(0xff, frame.byteLength - 4);
    expect(() => decodeMessage(frame)).toThrow(/4294967295 entries cannot be in 0 bytes/);
  });

  it('reject a message with trailing bytes', () => {
    expect(() => decodeMessage(Uint8Array.of(12, 1, 0, 0, 0, 0, 0, 0, 0, 0))).toThrow(/1 bytes too many/);
  });

  it('reject an empty frame and an unknown message kind', () => {
    expect(() => decodeMessage(new Uint8Array())).toThrow(CodecError);
    expect(() => decodeMessage(Uint8Array.of(99, 1, 0, 0, 0, 0, 0, 0, 0))).toThrow(/unknown kind, 99/);
  });

  it('throw only CodecError for random bytes', async () => {
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), expectDecodesOrThrowsCodecError), {
      numRuns: 2000,
    });
  });

  it('throw only CodecError for messages with changed or missing bytes', async () => {
    // Each frame loses its last `cut` bytes, and has the byte at `at` replaced.
    const damage = fc.record({
      message,
      at: fc.nat(),
      byte: fc.nat({ max: 255 }),
      cut: fc.nat({ max: 5 }),
      checksums: fc.boolean(),
    });
    await fc.assert(
      fc.property(damage, ({ message, at, byte, cut, checksums }) => {
        const intact = encodeMessage(message);
        const frame = intact.slice(0, Math.max(1, intact.byteLength - cut));
        frame[at % frame.byteLength] = byte;
        if (checksums && message.kind === 'append-entries') repairFirstChecksum(frame);
        expectDecodesOrThrowsCodecError(frame);
      }),
      { numRuns: 2000 },
    );
  });
});

/**
 * Recomputes the first entry's checksum, so that the damage reaches the validation that follows the checksum.
 * An entry has at least 34 bytes, and starts with its length (4 bytes) and its checksum (4 bytes).
 */
function repairFirstChecksum(frame: Uint8Array): void {
  // The kind (1 byte), four u64 fields and the count of entries (4 bytes) come first.
  const firstEntryOffset = 37;
  if (frame.byteLength < firstEntryOffset + 34) return;
  const view = new DataView(frame.buffer, frame.byteOffset);
  const length = Math.min(view.getUint32(firstEntryOffset, true), frame.byteLength - firstEntryOffset);
  if (length < 8) return;
  view.setUint32(
    firstEntryOffset + 4,
    crc32(frame.subarray(firstEntryOffset + 8, firstEntryOffset + length)),
    true,
  );
}
