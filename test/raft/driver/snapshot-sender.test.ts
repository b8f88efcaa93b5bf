/*
 * `SnapshotSender` decides which chunk of a snapshot file the leader sends next. `next()` returns null while
 * there is none to send, and `progress` is the follower's report of how many bytes it has received.
 *
 * The window allows three unacknowledged chunks. The sender resends after `resendTicks` without progress, and
 * is overdue after `stallTicks` without progress or `transferTicks` in total. `takeChunks` takes all chunks
 * that may be sent now.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import { SnapshotSender } from '../../../src/raft/driver/snapshot-transfer.ts';
import { MAX_CHUNK_BYTES } from '../../../src/raft/driver/frames.ts';

const settings = {
  everyLogBytes: 0,
  logPerSnapshotByte: 0,
  jitter: 0,
  trailingBytes: 0,
  chunkBytes: MAX_CHUNK_BYTES,
  windowBytes: 3 * MAX_CHUNK_BYTES,
  resendTicks: 5,
  stallTicks: 20,
  transferTicks: 100,
};
const file = { index: logIndex(9), term: 2, bytes: 10 * MAX_CHUNK_BYTES + 17, checksum: 1 };
const createSender = () => new SnapshotSender(nodeId('n2'), term(3), file, settings);
const takeChunks = (sender: SnapshotSender) => {
  const chunks = [];
  for (let chunk = sender.next(); chunk !== null; chunk = sender.next()) chunks.push(chunk);
  return chunks;
};
const progress = (received: number) => ({ term: term(3), file, received });

describe('SnapshotSender', () => {
  it('sends unacknowledged chunks only up to the window size', () => {
    const sender = createSender();
    expect(takeChunks(sender).map(({ offset }) => offset)).toEqual([0, MAX_CHUNK_BYTES, 2 * MAX_CHUNK_BYTES]);
    sender.progress(progress(MAX_CHUNK_BYTES));
    expect(takeChunks(sender)).toEqual([{ offset: 3 * MAX_CHUNK_BYTES, bytes: MAX_CHUNK_BYTES }]);
  });

  it('resends after a timeout, and starts over if the follower reports offset 0', () => {
    const sender = createSender();
    takeChunks(sender);
    sender.progress(progress(2 * MAX_CHUNK_BYTES));
    takeChunks(sender);
    for (let n = 0; n < settings.resendTicks; n += 1) sender.tick();
    expect(sender.next()?.offset).toBe(2 * MAX_CHUNK_BYTES);
    sender.progress(progress(0));
    expect(takeChunks(sender).map(({ offset }) => offset)).toEqual([0, MAX_CHUNK_BYTES, 2 * MAX_CHUNK_BYTES]);
  });

  it('neither resends nor stalls while a slow follower progresses, and stalls if it repeats itself', () => {
    const sender = createSender();
    takeChunks(sender);
    for (let tick = 1; tick <= 60; tick += 1) {
      sender.tick();
      sender.progress(progress(Math.min(tick, 40)));
      if (tick <= 40) expect(sender.next()).toBeNull();
      expect(sender.isOverdue).toBe(tick === 60);
    }
  });

  it('ignores progress for another file', () => {
    const sender = createSender();
    takeChunks(sender);
    sender.progress({ ...progress(file.bytes), file: { ...file, checksum: 2 } });
    expect(sender.isComplete).toBe(false);
    expect(sender.next()).toBeNull();
  });

  it('is overdue if the transfer stalls or takes too long in total', () => {
    const stalled = createSender();
    for (let n = 0; n < settings.stallTicks; n += 1) stalled.tick();
    expect(stalled.isOverdue).toBe(true);

    // This follower reports one more byte in each tick, so the transfer never stalls.
    const slow = createSender();
    for (let n = 1; n <= settings.transferTicks; n += 1) {
      slow.tick();
      slow.progress(progress(n));
    }
    expect(slow.isOverdue).toBe(true);
  });
});
