/*
 * `SnapshotSender` decides which chunk of a snapshot file the leader sends next. `next()` returns null while
 * there is none to send, and `progress` is the follower's report of how many bytes it has received.
 *
 * The window allows three unacknowledged chunks. The sender resends after `resendTicks` without progress, and
 * is overdue after `stallTicks` without progress or `transferTicks` in total. `takeChunks` takes all chunks
 * that may be sent now.
 */

import fc from 'fast-check';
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

  it('resends from the last acknowledged offset', () => {
    const sender = createSender();
    takeChunks(sender);
    sender.progress(progress(MAX_CHUNK_BYTES));
    sender.resend();
    expect(sender.next()).toEqual({ offset: MAX_CHUNK_BYTES, bytes: MAX_CHUNK_BYTES });
  });

  it('resends after a timeout, and starts over if the follower reports offset 0', () => {
    const sender = createSender();
    takeChunks(sender);
    sender.progress(progress(2 * MAX_CHUNK_BYTES));
    takeChunks(sender);
    for (let n = 0; n < settings.resendTicks; n += 1) sender.tick();
    expect(sender.next()?.offset).toBe(2 * MAX_CHUNK_BYTES);
    sender.progress(progress(0));
    expect(sender.next()?.offset).toBe(0);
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

  it('delivers the whole file despite losses and follower restarts (property)', () => {
    fc.assert(
      fc.property(
        fc.array(fc.constantFrom('chunk', 'lost', 'resend', 'restart'), { maxLength: 200 }),
        (events) => {
          const sender = createSender();
          let received = 0;
          const deliverNextChunk = (): void => {
            const chunk = sender.next();
            if (chunk !== null && chunk.offset === received) received += chunk.bytes;
            sender.progress(progress(received));
          };

          for (const event of events) {
            if (event === 'chunk') deliverNextChunk();
            else if (event === 'lost') sender.next();
            else if (event === 'resend') sender.resend();
            else received = 0;
          }

          // After the faults, the transfer must finish.
          for (let n = 0; n < 100 && !sender.isComplete; n += 1) {
            deliverNextChunk();
            sender.resend();
          }
          expect(received).toBe(file.bytes);
        },
      ),
    );
  });
});
