/*
 * Sessions make each command apply exactly once. Every run of a node (an incarnation) numbers its commands
 * from 1, and the session holds the last number that was applied. `replace` starts the incarnation after the
 * one in `replaces` (0 for none). Its `nonce` identifies the process, and the nonce `ENDED` means that no
 * process runs.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import {
  decodeCommandBatch,
  forEachCommand,
  trimCommandBatch,
} from '../../../src/raft/driver/command-batch.ts';
import {
  decodeIncarnation,
  encodeIncarnation,
  ENDED,
  nonceOf,
} from '../../../src/raft/driver/incarnation-payload.ts';
import { CodecError } from '../../../src/raft/codec/bytes.ts';
import { Sessions } from '../../../src/raft/driver/sessions.ts';
import { batchOf } from './support/batch-of.ts';

const n1 = nodeId('n1');
const nonce = nonceOf(Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8));
/** A batch of `count` commands of n1, numbered from `firstSeq`. Each command is one byte, its own number. */
const batch = (incarnation: number, firstSeq: number, count: number) =>
  batchOf(
    n1,
    incarnation,
    firstSeq,
    Array.from({ length: count }, (_, offset) => Uint8Array.of(firstSeq + offset)),
  );

describe('Sessions', () => {
  it('classifies a batch as next, known, overlapping or after a gap', () => {
    const sessions = new Sessions();
    sessions.replace({ node: n1, replaces: 0, nonce });
    expect(sessions.classify(batch(1, 1, 3))).toEqual({ kind: 'next' });

    // Commands 1 to 3 are applied, so 4 is the next one.
    sessions.advance(batch(1, 1, 3));
    for (const ignored of [batch(1, 1, 2), batch(1, 9, 1), batch(2, 4, 1)]) sessions.advance(ignored);
    expect(sessions.classify(batch(1, 1, 3))).toEqual({ kind: 'known' });
    expect(sessions.classify(batch(1, 2, 3))).toEqual({ kind: 'overlaps', from: 4 });
    expect(sessions.classify(batch(1, 5, 1))).toEqual({ kind: 'gap', expected: 4 });
    expect(sessions.classify(batch(1, 4, 1))).toEqual({ kind: 'next' });
  });

  it('rejects the commands of a replaced incarnation', () => {
    const sessions = new Sessions();
    sessions.replace({ node: n1, replaces: 0, nonce });
    sessions.replace({ node: n1, replaces: 1, nonce: nonceOf(new Uint8Array(8).fill(9)) });
    expect(sessions.classify(batch(1, 1, 1)).kind).toBe('wrong-incarnation');
    expect(sessions.classify(batch(2, 1, 1))).toEqual({ kind: 'next' });
  });

  it('starts an incarnation by compare-and-set, and ignores a duplicate request', () => {
    const sessions = new Sessions();
    expect(sessions.replace({ node: n1, replaces: 0, nonce })).toBe(true);
    expect(sessions.replace({ node: n1, replaces: 0, nonce })).toBe(false);
    expect(sessions.get(n1)).toEqual({ incarnation: 1, nonce, lastSeq: 0 });
  });

  it('rejects commands between the end of one incarnation and the start of the next', () => {
    const sessions = new Sessions();
    sessions.replace({ node: n1, replaces: 0, nonce });
    sessions.replace({ node: n1, replaces: 1, nonce: ENDED });
    expect(sessions.classify(batch(2, 1, 1)).kind).toBe('wrong-incarnation');
  });

  it('applies every command once, despite resends, overlaps and reordering (property)', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(fc.integer({ min: 1, max: 12 }), fc.integer({ min: 1, max: 5 })), {
          maxLength: 60,
        }),
        (sends) => {
          const sessions = new Sessions();
          sessions.replace({ node: n1, replaces: 0, nonce });

          const applied: number[] = [];
          for (const [firstSeq, count] of sends) {
            const sent = batch(1, firstSeq, count);
            const verdict = sessions.classify(sent);
            if (verdict.kind !== 'next' && verdict.kind !== 'overlaps') continue;
            const rest = verdict.kind === 'next' ? sent : trimCommandBatch(sent, verdict.from);
            forEachCommand(rest, (_seq, start) => applied.push(rest.payload[start]!));
            sessions.advance(sent);
          }

          // A batch counts unless it starts after a gap. All commands up to the last of those are applied.
          let lastSeq = 0;
          for (const [firstSeq, count] of sends)
            if (firstSeq <= lastSeq + 1) lastSeq = Math.max(lastSeq, firstSeq + count - 1);
          expect(applied).toEqual(Array.from({ length: lastSeq }, (_, offset) => offset + 1));
        },
      ),
    );
  });
});

describe('command batch and incarnation payloads', () => {
  it('round-trip unchanged', () => {
    const written = batchOf(n1, 3, 2 ** 40, [Uint8Array.of(1, 2), new Uint8Array(0), Uint8Array.of(3)]);
    const read = decodeCommandBatch(written.payload);
    expect(read).toEqual(written);
    const seen: [number, number[]][] = [];
    forEachCommand(read, (seq, start, end) => seen.push([seq, [...read.payload.subarray(start, end)]]));
    expect(seen).toEqual([
      [2 ** 40, [1, 2]],
      [2 ** 40 + 1, []],
      [2 ** 40 + 2, [3]],
    ]);
    const incarnation = { node: n1, replaces: 4, nonce };
    expect(decodeIncarnation(encodeIncarnation(incarnation))).toEqual(incarnation);
  });

  it('throw only CodecError on random bytes (property)', async () => {
    const readers = [
      (bytes: Uint8Array) => forEachCommand(decodeCommandBatch(bytes), () => undefined),
      decodeIncarnation,
    ];
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), fc.boolean(), (bytes, hasValidFormat) => {
        // The first byte is the format. A valid one lets the decoder read further.
        if (hasValidFormat && bytes.length > 0) bytes[0] = 1;
        for (const read of readers) {
          try {
            read(bytes);
          } catch (error) {
            expect(error).toBeInstanceOf(CodecError);
          }
        }
      }),
    );
  });
});
