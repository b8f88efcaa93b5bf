/* The parts of Raft that reuse memory, each against plain copies. Every command is filled with its number. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ReusedSlabs } from '../../../src/base/memory.ts';
import { submissionId } from '../../../src/base/ordered-log.ts';
import { isOnlyOnDisk, type Entry } from '../../../src/raft/core/entry.ts';
import { logIndex } from '../../../src/raft/core/ids.ts';
import { Log } from '../../../src/raft/core/log.ts';
import { forEachCommand } from '../../../src/raft/driver/command-batch.ts';
import { Submitter } from '../../../src/raft/driver/submitter.ts';
import { expectEqual } from '../../support/expect-equal.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { BYTES_PER_COMMAND, entryOf } from '../core/support/entries.ts';
import { n1 } from '../core/support/server.ts';
import { positionOf } from '../storage/log-fixture.ts';

const stepsOf = <const Kind extends string>(
  kinds: readonly Kind[],
  by: fc.Arbitrary<number>,
  maxLength: number,
) => fc.array(fc.record({ kind: fc.constantFrom(...kinds), by }), { minLength: maxLength / 2, maxLength });
const filled = (length: number, number: number): Buffer => Buffer.alloc(length, number);

it('a submitter sends each command intact under its number, whatever was withdrawn, applied or resent', async () => {
  // A slab has 64 KiB, so a few of these commands fill one, and the last needs its own.
  const LENGTHS = [0, 3, 20_000, 32_764, 70_000];
  const limits = {
    waitingCommands: 8,
    waitingBytes: 60_000,
    windowCommands: 4,
    batchCommands: 3,
    batchBytes: 50_000,
  };
  const kinds = [
    'submit',
    'submit',
    'submit',
    'withdraw',
    'withdraw',
    'send',
    'send',
    'apply',
    'resend',
  ] as const;

  const property = fc.property(stepsOf(kinds, fc.nat(4), 60), (steps) => {
    const submitter = new Submitter(n1, limits);
    submitter.begin(1);
    /** The commands that were accepted and not withdrawn. Each gets its position as its number, from 1. */
    const commands: { id: number; bytes: Buffer }[] = [];
    let [sentSeq, appliedSeq] = [0, 0];

    const send = (): void => {
      const batch = submitter.nextBatch();
      if (batch === null || batch === 'next-input') return;
      expectEqual(batch.firstSeq <= sentSeq + 1, true, 'a batch leaves no gap');
      forEachCommand(batch, (seq, start, end) => {
        expectEqual(
          commands[seq - 1]?.bytes.equals(batch.payload.subarray(start, end)),
          true,
          `command ${seq}`,
        );
        sentSeq = Math.max(sentSeq, seq);
      });
    };
    const apply = (): void => {
      if (appliedSeq < sentSeq) expectEqual(submitter.applied(++appliedSeq), commands[appliedSeq - 1]!.id);
    };

    for (const [at, { kind, by }] of steps.entries()) {
      if (kind === 'submit') {
        const answer = submitter.submit(filled(LENGTHS[by]!, at));
        if (answer.kind === 'accepted') commands.push({ id: answer.id, bytes: filled(LENGTHS[by]!, at) });
      }

      const position = commands.length - 1 - by;
      if (
        kind === 'withdraw' &&
        position >= 0 &&
        submitter.withdraw(submissionId(commands[position]!.id)) === 'withdrawn'
      ) {
        expect(position, 'a sent command cannot be withdrawn').toBeGreaterThanOrEqual(sentSeq);
        commands.splice(position, 1);
      }

      if (kind === 'send') send();
      if (kind === 'apply') apply();
      if (kind === 'resend') submitter.resendFrom(appliedSeq + by);
    }

    submitter.resendAll();
    for (let round = 0; round < 3 * commands.length; round += 1) [send, apply].forEach((step) => step());
    expectEqual([appliedSeq, submitter.pendingCount, submitter.meter.bytes], [commands.length, 0, 0]);
  });
  await fc.assert(property, { numRuns: randomRuns(3_600) });
});

it('a piece of a reused slab keeps its bytes until it is freed, and never shows those of another', async () => {
  const property = fc.property(stepsOf(['copy', 'copy', 'copy', 'undo', 'free'], fc.nat(17), 60), (steps) => {
    const slabs = new ReusedSlabs(64);
    const pieces: { piece: Uint8Array; bytes: Buffer; mayBeFreed: boolean }[] = [];

    for (const [at, { kind, by }] of steps.entries()) {
      if (kind === 'free') {
        const oldestKept = pieces.findLastIndex((_, position) => position < pieces.length - (by % 4));
        if (oldestKept !== -1) slabs.freeBefore(pieces[oldestKept]!.piece);
        for (const older of pieces.slice(0, Math.max(0, oldestKept))) older.mayBeFreed = true;
        continue;
      }

      const piece = slabs.copy(filled(by + 1, at));
      if (kind === 'undo') slabs.undoLast();
      else pieces.push({ piece, bytes: filled(by + 1, at), mayBeFreed: false });
    }

    for (const { piece, bytes, mayBeFreed } of pieces)
      expectEqual(piece.length === 0 ? mayBeFreed : bytes.equals(piece), true);
  });
  await fc.assert(property, { numRuns: randomRuns(3_600) });
});

it('the log in memory equals an array, also across the end of a chunk, and releases only what it may', async () => {
  // A chunk has 1,024 entries, so these logs begin just before the end of one.
  const anyBase = fc.integer({ min: 1_019, max: 1_025 });
  const kinds = ['append', 'append', 'cut', 'drop', 'release'] as const;

  const property = fc.property(anyBase, stepsOf(kinds, fc.nat(4), 14), (firstBase, steps) => {
    const log = new Log([], positionOf(firstBase, 0));
    let entries: Entry[] = [];
    let [base, released] = [firstBase, firstBase];

    for (const [at, { kind, by }] of steps.entries()) {
      const last = base + entries.length;
      if (kind === 'append') {
        const added = Array.from({ length: by }, (_, offset) => entryOf(at + 1, last + 1 + offset));
        log.append(added);
        entries.push(...added);
      } else if (kind === 'cut' && last - by > released) {
        log.truncateFrom(logIndex(last - by), logIndex(released));
        entries = entries.slice(0, -by - 1);
      } else if (kind === 'drop' && by <= entries.length) {
        log.dropUpTo(logIndex(base + by));
        [base, entries, released] = [base + by, entries.slice(by), Math.max(released, base + by)];
      } else if (kind === 'release') {
        log.release(logIndex(last), by * BYTES_PER_COMMAND);
        released = Math.max(released, last - by);
      }

      const held = log.slice(log.firstIndex, log.lastIndex, Infinity);
      expectEqual(
        held.map((entry) => [entry.index, entry.term, isOnlyOnDisk(entry)]),
        entries.map(({ index, term }) => [index, term, index <= released]),
      );
      expectEqual(log.bytesBetween(log.baseIndex, log.lastIndex), entries.length * BYTES_PER_COMMAND);
      expectEqual(log.bytesInMemory, (base + entries.length - released) * BYTES_PER_COMMAND);
    }
  });
  await fc.assert(property, { numRuns: randomRuns(6_000) });
});
