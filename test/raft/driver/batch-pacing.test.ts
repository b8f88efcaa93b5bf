/*
 * `BatchPacing` decides when a node sends its waiting commands to the leader. Commands are numbered from 1.
 * - `next(waitingCommands, waitingBytes)` returns 'go' (send them), 'gather' (hold them until the batch in
 *   flight is applied) or 'next-input' (hold them until the node has handled one more event).
 * - `sent(lastSeq, commands)` records a sent batch.
 * - `applied(seq, waitingCommands)` records that command `seq` was applied while others wait.
 */

import { describe, expect, it } from 'vitest';
import { BatchPacing } from '../../../src/raft/driver/submitter.ts';

const limits = { batchCommands: 1000, batchBytes: 10_000 };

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

  it('waits for one more input if fewer commands wait than were just applied or held', () => {
    const pacing = withBatchInFlight();
    pacing.applied(3, 2);
    expect(pacing.next(4, 40)).toBe('next-input');
    expect(pacing.next(4, 40)).toBe('go');
  });

  it('sends at once if as many commands wait as were just applied or held', () => {
    const pacing = withBatchInFlight();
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
    expect(pacing.next(128, 1280)).toBe('go');
    expect(pacing.next(1, 10_000)).toBe('go');
    expect(new BatchPacing({ ...limits, batchCommands: 2 }).next(2, 20)).toBe('go');
  });

  it('stops counting batches as in flight when they are to be resent', () => {
    const pacing = withBatchInFlight();
    pacing.resendAfter(0);
    expect(pacing.next(1, 10)).toBe('go');
    pacing.sent(3, 3);
    pacing.sent(5, 2);
    pacing.resendAfter(3);
    expect(pacing.next(1, 10), 'the first batch is still in flight').toBe('gather');
  });
});
