/*
 * `BatchPacing` decides when a node sends its waiting commands to the leader. Commands are numbered from 1.
 * - `next(waitingCommands, waitingBytes)` returns 'go' (send them), 'gather' (hold them until the batch in
 *   flight is applied) or 'next-input' (hold them until the node has handled one more event).
 * - `sent(lastSeq, commands)` records a sent batch.
 * - `applied(seq, waitingCommands)` records that command `seq` was applied while others wait.
 *
 * After a batch is applied, the next one is expected to have the commands that waited then, plus one for each
 * command of that batch, because each of their clients may send another.
 */

import { describe, expect, it } from 'vitest';
import { BatchPacing } from '../../../src/raft/driver/submitter.ts';

const limits = { batchCommands: 1000, batchBytes: 10_000 };

/** Returns a pacing that has sent the commands 1 to 3 as one batch. */
function withBatchInFlight(): BatchPacing {
  const pacing = new BatchPacing(limits);
  pacing.sent(3, 3);
  return pacing;
}

describe('BatchPacing', () => {
  it('sends at once while no batch is in flight', () => {
    expect(new BatchPacing(limits).next(1, 1)).toBe('go');
  });

  it('holds commands until the previous batch is fully applied', () => {
    const pacing = withBatchInFlight();
    expect(pacing.next(4, 40)).toBe('gather');
    pacing.applied(2, 4);
    expect(pacing.next(4, 40)).toBe('gather');
  });

  it('waits for one more input, but only once, if fewer commands wait than expected', () => {
    const pacing = withBatchInFlight();
    // A batch of three was applied while two waited, so five are expected.
    pacing.applied(3, 2);
    expect(pacing.next(4, 40)).toBe('next-input');
    expect(pacing.next(4, 40)).toBe('go');
  });

  it('sends at once if as many commands wait as expected', () => {
    const pacing = withBatchInFlight();
    // Three were applied while two waited, which makes five.
    pacing.applied(3, 2);
    expect(pacing.next(5, 50)).toBe('go');
  });

  it('does not wait with an empty queue, but holds the next command for one input', () => {
    const pacing = withBatchInFlight();
    pacing.applied(3, 0);
    expect(pacing.next(0, 0)).toBe('go');
    expect(pacing.next(1, 10)).toBe('next-input');
    expect(pacing.next(1, 10)).toBe('go');
  });

  it('never delays a single client that sends one command at a time', () => {
    const pacing = new BatchPacing(limits);
    for (let seq = 1; seq < 4; seq += 1) {
      pacing.sent(seq, 1);
      pacing.applied(seq, 0);
      expect(pacing.next(1, 10)).toBe('go');
    }
  });

  it('always sends once enough commands or bytes are waiting', () => {
    const pacing = withBatchInFlight();
    // Enough means 128 commands, or `batchBytes`, or a lower `batchCommands`.
    expect(pacing.next(128, 1280)).toBe('go');
    expect(pacing.next(1, 10_000)).toBe('go');
    expect(new BatchPacing({ ...limits, batchCommands: 2 }).next(2, 20)).toBe('go');
  });

  it('stops counting batches as in flight when they are to be resent', () => {
    const pacing = withBatchInFlight();
    // `resendAfter(seq)` reports that the commands after `seq` will be sent again.
    pacing.resendAfter(0);
    expect(pacing.next(1, 10)).toBe('go');

    pacing.sent(3, 3);
    pacing.sent(5, 2);
    pacing.resendAfter(3);
    expect(pacing.next(1, 10), 'the first batch is still in flight').toBe('gather');
  });
});
