/*
 * `Submitter` queues a node's commands, numbers them, and batches them for the leader. `begin` starts an
 * incarnation (a run of the node), within which commands are numbered from 1 (`seq`) when they are first
 * sent. Submission IDs count from 1 in the order of submission. `applied(seq)` returns the command's
 * submission ID. The window is the number of commands that may be sent but not yet applied.
 *
 * `nextBatch()` returns a batch, null if there is nothing to send, or 'next-input' if it waits for one more
 * event in the hope of a larger batch. `command(n)` is the single byte n, and `bodies(batch)` lists the
 * number and that byte of each command. `withdraw` returns 'in-doubt' if it cannot promise that the command
 * will not apply.
 */

import { describe, expect, it } from 'vitest';
import { nodeId, submissionId } from '../../../src/base/ordered-log.ts';
import { forEachCommand, type CommandBatch } from '../../../src/raft/driver/command-batch.ts';
import { Submitter } from '../../../src/raft/driver/submitter.ts';

const limits = {
  waitingCommands: 4,
  waitingBytes: 1000,
  windowCommands: 3,
  batchCommands: 2,
  batchBytes: 100,
};
const command = (n: number): Uint8Array => Uint8Array.of(n);

function bodies(batch: CommandBatch | null): { seq: number; body: number }[] {
  const found: { seq: number; body: number }[] = [];
  if (batch !== null) forEachCommand(batch, (seq, start) => found.push({ seq, body: batch.payload[start]! }));
  return found;
}

/** Returns the next batch. Calls the submitter a second time if it waits for one more input. */
function nextBatch(submitter: Submitter): CommandBatch | null {
  const first = submitter.nextBatch();
  const batch = first === 'next-input' ? submitter.nextBatch() : first;
  if (batch === 'next-input') throw new Error('it waits for more than one input');
  return batch;
}

describe('Submitter', () => {
  it('sends nothing before the node has an incarnation', () => {
    const submitter = new Submitter(nodeId('n1'), limits);
    submitter.submit(command(1));
    expect(nextBatch(submitter)).toBeNull();
  });

  it('copies each command, so that the caller can reuse its buffer', () => {
    const submitter = new Submitter(nodeId('n1'), limits);
    submitter.begin(1);
    const bytes = Uint8Array.of(1);
    submitter.submit(bytes);
    bytes[0] = 9;
    expect(bodies(nextBatch(submitter))).toEqual([{ seq: 1, body: 1 }]);
  });

  it('batches commands of any length, and skips withdrawn ones', () => {
    const highLimits = { ...limits, waitingCommands: 100, waitingBytes: 1e6, windowCommands: 100 };
    const submitter = new Submitter(nodeId('n1'), { ...highLimits, batchCommands: 100, batchBytes: 1e6 });
    const lengths = [3, 0, 70_000, 5, 60_000, 10_000, 7];

    // Each command is filled with its position. The fourth, of 5 bytes, is withdrawn.
    for (const [index, length] of lengths.entries()) submitter.submit(new Uint8Array(length).fill(index));
    submitter.withdraw(submissionId(4));
    submitter.begin(1);

    const found: number[][] = [];
    const batch = nextBatch(submitter);
    if (batch !== null)
      forEachCommand(batch, (seq, start, end) => {
        const body = batch.payload.subarray(start, end);
        found.push([seq, body.length, body.at(0) ?? 1, body.at(-1) ?? 1]);
      });
    // Number, length, first byte and last byte of each command. The empty one reads as 1.
    expect(found).toEqual([
      [1, 3, 0, 0],
      [2, 0, 1, 1],
      [3, 70_000, 2, 2],
      [4, 60_000, 4, 4],
      [5, 10_000, 5, 5],
      [6, 7, 6, 6],
    ]);
  });

  it('keeps commands intact while it reuses the memory of earlier ones', () => {
    const highLimits = { waitingCommands: 1_000, waitingBytes: 1e9, windowCommands: 500 };
    const submitter = new Submitter(nodeId('n1'), { ...highLimits, batchCommands: 100, batchBytes: 1e6 });
    submitter.begin(1);
    let submitted = 0;
    let applied = 0;
    const resent: boolean[] = [];

    // Each round fills the queue, checks one batch, and applies 90 commands. The length and the bytes of a
    // command follow from its number.
    while (applied < 20_000) {
      while (submitter.submit(new Uint8Array(50 + (submitted % 200)).fill(submitted)).kind === 'accepted')
        submitted += 1;
      const batch = nextBatch(submitter);
      if (batch !== null)
        forEachCommand(batch, (seq, start, end) => {
          const body = batch.payload.subarray(start, end);
          const isIntact =
            body.length === 50 + ((seq - 1) % 200) && body.every((byte) => byte === (seq - 1) % 256);
          if (!isIntact) throw new Error(`command ${seq} has changed`);
        });
      // Resend now and then.
      if (applied % 7 === 3) submitter.resendAll();
      resent.push(applied % 7 === 3);
      for (let n = 0; n < 90 && submitter.hasUnapplied; n += 1) submitter.applied((applied += 1));
    }
    expect(resent).toContain(true);
  });

  it('numbers and batches commands in order, up to the window size', () => {
    const submitter = new Submitter(nodeId('n1'), limits);
    for (const n of [1, 2, 3, 4]) submitter.submit(command(n));
    submitter.begin(7);

    // A batch holds two commands and the window three, so the fourth has to wait.
    const first = nextBatch(submitter);
    expect(first).toMatchObject({ node: 'n1', incarnation: 7, firstSeq: 1, count: 2 });
    expect(bodies(nextBatch(submitter))).toEqual([{ seq: 3, body: 3 }]);
    expect(nextBatch(submitter)).toBeNull();

    expect(submitter.applied(1)).toBe(1);
    expect(submitter.applied(2)).toBe(2);
    expect(submitter.applied(3)).toBe(3);
    expect(bodies(nextBatch(submitter))).toEqual([{ seq: 4, body: 4 }]);
  });

  it('holds commands while a batch is in flight', () => {
    const submitter = new Submitter(nodeId('n1'), { ...limits, windowCommands: 10 });
    submitter.begin(1);
    submitter.submit(command(1));
    expect(bodies(nextBatch(submitter))).toEqual([{ seq: 1, body: 1 }]);

    submitter.submit(command(2));
    expect(nextBatch(submitter)).toBeNull();
    expect(submitter.withdraw(submissionId(2)), 'it has no number yet').toBe('withdrawn');

    // The withdrawn command used no number, so the third becomes number 2.
    submitter.submit(command(3));
    submitter.applied(1);
    expect(bodies(nextBatch(submitter))).toEqual([{ seq: 2, body: 3 }]);
  });

  it('waits for one more input before it sends a smaller batch', () => {
    const submitter = new Submitter(nodeId('n1'), { ...limits, windowCommands: 10, batchCommands: 10 });
    submitter.begin(1);
    submitter.submit(command(1));
    submitter.nextBatch();

    // The next batch is expected to have two commands: the one that waits, and one more from the first
    // client.
    submitter.submit(command(2));
    submitter.applied(1);
    expect(submitter.nextBatch()).toBe('next-input');
    expect(submitter.withdraw(submissionId(2)), 'it has no number yet').toBe('withdrawn');

    submitter.submit(command(3));
    submitter.submit(command(4));
    expect(submitter.nextBatch()).toMatchObject({ firstSeq: 2, count: 2 });
  });

  it('sends a full batch although another is in flight', () => {
    const submitter = new Submitter(nodeId('n1'), { ...limits, windowCommands: 10 });
    submitter.begin(1);
    submitter.submit(command(1));
    nextBatch(submitter);
    for (const n of [2, 3]) submitter.submit(command(n));
    expect(bodies(nextBatch(submitter))).toEqual([
      { seq: 2, body: 2 },
      { seq: 3, body: 3 },
    ]);
  });

  it('sends 128 waiting commands although a batch is in flight and the limit is higher', () => {
    const highLimits = { waitingCommands: 1e4, waitingBytes: 1e6, windowCommands: 1e4, batchCommands: 1e4 };
    const submitter = new Submitter(nodeId('n1'), { ...highLimits, batchBytes: 1e6 });
    submitter.begin(1);
    submitter.submit(command(1));
    nextBatch(submitter);
    for (let n = 0; n < 127; n += 1) submitter.submit(command(2));
    expect(nextBatch(submitter)).toBeNull();
    submitter.submit(command(2));
    expect(nextBatch(submitter)).toMatchObject({ firstSeq: 2, count: 128 });
  });

  it('withdraws a command that has no number yet', () => {
    const submitter = new Submitter(nodeId('n1'), limits);
    submitter.submit(command(1));
    submitter.submit(command(2));
    submitter.submit(command(3));
    expect(submitter.withdraw(submissionId(2))).toBe('withdrawn');
    // The submitter no longer knows the command.
    expect(submitter.withdraw(submissionId(2))).toBe('in-doubt');
    submitter.begin(1);
    expect(bodies(nextBatch(submitter))).toEqual([
      { seq: 1, body: 1 },
      { seq: 2, body: 3 },
    ]);
  });

  it('frees a withdrawn command as soon as those before it are sent', () => {
    const submitter = new Submitter(nodeId('n1'), limits);
    for (const n of [1, 2, 3]) submitter.submit(command(n));
    submitter.withdraw(submissionId(3));

    submitter.begin(1);
    nextBatch(submitter);
    submitter.skipTo(2);

    expect(submitter.meter.bytes).toBe(0);
  });

  it('reports a numbered command as in doubt instead of withdrawing it', () => {
    const submitter = new Submitter(nodeId('n1'), limits);
    submitter.submit(command(1));
    submitter.begin(1);
    nextBatch(submitter);
    expect(submitter.withdraw(submissionId(1))).toBe('in-doubt');
  });

  it('resendAll() resends in order from the first unapplied command', () => {
    const submitter = new Submitter(nodeId('n1'), limits);
    for (const n of [1, 2, 3]) submitter.submit(command(n));
    submitter.begin(1);
    nextBatch(submitter);
    nextBatch(submitter);
    submitter.applied(1);
    submitter.resendAll();
    expect(bodies(nextBatch(submitter))).toEqual([
      { seq: 2, body: 2 },
      { seq: 3, body: 3 },
    ]);
  });

  it('resendFrom() resends from the given number, but never an applied command', () => {
    const submitter = new Submitter(nodeId('n1'), limits);
    for (const n of [1, 2, 3, 4]) submitter.submit(command(n));
    submitter.begin(1);
    nextBatch(submitter);
    expect(bodies(nextBatch(submitter))).toEqual([{ seq: 3, body: 3 }]);

    // Command 3 is resent, together with 4, for which the window now has room.
    submitter.resendFrom(3);
    submitter.applied(1);
    submitter.applied(2);
    const rest = [
      { seq: 3, body: 3 },
      { seq: 4, body: 4 },
    ];
    expect(bodies(nextBatch(submitter))).toEqual(rest);

    submitter.resendFrom(1);
    expect(bodies(nextBatch(submitter))).toEqual(rest);
  });

  it('refuses a command when the queue is full', () => {
    const submitter = new Submitter(nodeId('n1'), limits);
    for (const n of [1, 2, 3, 4]) expect(submitter.submit(command(n)).kind).toBe('accepted');
    expect(submitter.submit(command(5))).toEqual({ kind: 'refused', reason: 'full' });
  });

  it('voids all unapplied commands when its incarnation ends, numbered or not', () => {
    const submitter = new Submitter(nodeId('n1'), limits);
    for (const n of [1, 2, 3, 4]) submitter.submit(command(n));
    submitter.begin(1);
    nextBatch(submitter);
    submitter.applied(1);
    submitter.withdraw(submissionId(4));

    // Command 1 was applied and 4 withdrawn. Command 2 has a number, and 3 has none yet.
    expect(submitter.end()).toEqual([2, 3]);
    expect(submitter.pendingCount).toBe(0);
    expect(nextBatch(submitter)).toBeNull();
  });

  it('throws if a command is applied out of order', () => {
    const submitter = new Submitter(nodeId('n1'), limits);
    submitter.submit(command(1));
    submitter.begin(1);
    nextBatch(submitter);
    expect(() => submitter.applied(2)).toThrow(/command 2 of n1/);
  });

  it('limits the bytes in flight to `waitingBytes`', () => {
    const submitter = new Submitter(nodeId('n1'), { ...limits, waitingBytes: 20, windowCommands: 1000 });
    submitter.begin(1);
    const large = new Uint8Array(10);
    let accepted = 0;
    for (let n = 0; n < 100; n += 1) {
      if (submitter.submit(large).kind === 'accepted') accepted += 1;
      while (nextBatch(submitter) !== null);
    }

    // Two commands are in flight, and two are waiting.
    expect(accepted).toBe(4);
    submitter.applied(1);
    expect(nextBatch(submitter)).toMatchObject({ firstSeq: 3, count: 1 });
  });

  it('frees the queue space of withdrawn commands even if no batch is sent', () => {
    const submitter = new Submitter(nodeId('n1'), limits);
    for (let n = 0; n < 100; n += 1) {
      const answer = submitter.submit(command(n));
      expect(answer.kind).toBe('accepted');
      if (answer.kind === 'accepted') expect(submitter.withdraw(answer.id)).toBe('withdrawn');
    }
    expect(submitter.pendingCount).toBe(0);
  });
});
