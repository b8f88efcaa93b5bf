import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { SnapshotFileId } from '../../../src/raft/storage/stores.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { NodeRecord } from './node-record.ts';

/** A snapshot transfer, and the progress that the follower has reported. */
interface Sending {
  readonly term: number;
  readonly file: SnapshotFileId;
  received: number;
  /** When the follower was last sent the chunk that it needs next. */
  sinceTick: number;
  /** Consecutive chunks that were too far ahead or too late. */
  amiss: number;
}

/** By sending process and follower. */
const sendingOf = new WeakMap<object, Map<NodeId, Sending>>();

/**
 * When a follower restarts a transfer, one chunk may still be coming from the disk and another be in the
 * network.
 */
const TOLERATED = 3;
const SLACK_TICKS = 5;

/**
 * A snapshot transfer continues from the offset that the follower reports, and stays within the window. That
 * also holds when the follower lost its progress and starts over (InstallSnapshot RPC, Figure 13, rules 2 to
 * 4).
 */
export const snapshotTransferResumes: Invariant = {
  name: 'A Snapshot Goes On Where The Follower Stands',
  frameSent({ limits }, record, to, frame) {
    const all = sendings(record);
    if (all === null || frame.kind !== 'snapshot-chunk') return;
    const { windowBytes, resendTicks } = limits.snapshots;
    const { term, file, offset, bytes } = frame.chunk;
    let sending = all.get(to);
    if (sending === undefined || sending.term !== term || !isSame(sending.file, file))
      all.set(to, (sending = { term, file, received: 0, sinceTick: record.ticks, amiss: 0 }));
    if (offset <= sending.received) sending.sinceTick = record.ticks;

    // A chunk is too far ahead if it ends beyond the window. It is too late if the chunk that the follower
    // needs should have been sent again by now.
    const isAhead = offset + bytes.length > sending.received + Math.max(windowBytes, bytes.length);
    const isLate = record.ticks - sending.sinceTick > resendTicks + SLACK_TICKS;
    sending.amiss = isAhead || isLate ? sending.amiss + 1 : 0;
    if (sending.amiss > TOLERATED)
      throw new BrokenInvariant(
        this.name,
        `${record.id} sends ${to} what follows byte ${offset} of a snapshot, and ${to} has said that it has ${sending.received} bytes`,
      );
  },
  frameReceived(_history, record, from, frame) {
    const sending = sendings(record)?.get(from);
    if (sending === undefined || frame.kind !== 'snapshot-progress') return;
    const { term, file, received } = frame.progress;
    if (term !== sending.term || !isSame(sending.file, file)) return;
    if (received !== sending.received) sending.sinceTick = record.ticks;
    sending.received = received;
  },
};

function sendings({ core }: NodeRecord): Map<NodeId, Sending> | null {
  if (core === null) return null;
  let all = sendingOf.get(core);
  if (all === undefined) sendingOf.set(core, (all = new Map()));
  return all;
}

/** Deliberately independent of the product's own comparison. */
const isSame = (a: SnapshotFileId, b: SnapshotFileId): boolean =>
  a.index === b.index && a.term === b.term && a.bytes === b.bytes && a.checksum === b.checksum;
