/*
 * Transfers snapshots from a leader to its followers in chunks. On the leader, `SnapshotOutbox` reads the
 * files and runs one `SnapshotSender` for each follower. `SnapshotReceiver` runs on a follower.
 *
 * The *core* is the Raft algorithm, which decides who needs a snapshot. Timers count *ticks*, and a *turn* is
 * one pass over a node's queued inputs. "§7" and "Figure 13" refer to the Raft paper.
 */

import { fixedSize } from '../../base/fixed-size.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import { MIB } from '../../base/units.ts';
import type { LogIndex, Term } from '../core/ids.ts';
import type { Raft } from '../core/raft.ts';
import type { SnapshotMeta } from '../core/snapshot-meta.ts';
import type {
  SnapshotFile,
  SnapshotFileId,
  SnapshotReceiver as PartialFile,
  SnapshotStore,
  StoredSnapshot,
} from '../storage/stores.ts';
import type { Observer } from './node-status.ts';
import { isSameFile, type SnapshotChunk, type SnapshotProgress } from './frames.ts';
import type { SnapshotSettings } from './snapshots.ts';
import type { DiskErrorCode } from '../../disk/disk.ts';

interface Transfer {
  readonly sender: SnapshotSender;
  readonly file: SnapshotFile;
  readonly startedMs: number;
  /** True while a disk read is in progress. */
  reading: boolean;
}

interface SnapshotOutboxParts {
  readonly store: SnapshotStore;
  readonly settings: SnapshotSettings;
  readonly observer: Observer;
  readonly nowMs: () => number;
  readonly schedule: () => void;
  readonly send: (to: NodeId, chunk: SnapshotChunk) => void;
  /** Called when a transfer has failed. */
  readonly onAbandoned: (to: NodeId) => void;
  /** Called when the file cannot be read. It is not sent again. */
  readonly onDamaged: (stored: StoredSnapshot, why: string) => void;
  /** Whether the snapshot was reported to `onDamaged`. */
  readonly isDamaged: (stored: StoredSnapshot) => boolean;
}

/**
 * Sends a leader's snapshots to followers (§7). Each follower has at most one transfer, which reads from disk
 * as it is acknowledged.
 */
export class SnapshotOutbox {
  readonly #parts: SnapshotOutboxParts;
  readonly #transfers = new Map<NodeId, Transfer>();
  /**
   * Followers that have received their snapshot, with the ticks for which the log is still kept for them to
   * catch up.
   */
  readonly #catchingUp = new Map<NodeId, number>();
  /**
   * Followers whose last transfer timed out. This is reported once, however often the transfer is retried.
   */
  readonly #timedOut = new Set<NodeId>();

  constructor(parts: SnapshotOutboxParts) {
    this.#parts = parts;
  }

  /** Starts sending the newest snapshot to a follower, replacing any transfer in progress. */
  begin(to: NodeId, term: Term, meta: SnapshotMeta): void {
    this.#end(to);

    // The store keeps the newest snapshot. It must cover at least what the core asked for.
    const { store, settings, nowMs, schedule, onAbandoned, isDamaged } = this.#parts;
    const { newest } = store;
    if (newest === null || newest.meta.index < meta.index || isDamaged(newest)) {
      onAbandoned(to);
      return;
    }

    const sender = new SnapshotSender(
      to,
      term,
      { ...snapshotFileId(newest), index: newest.meta.index },
      settings,
    );
    this.#transfers.set(to, { sender, file: store.open(newest), startedMs: nowMs(), reading: false });
    schedule();
  }

  isSendingTo(peer: NodeId): boolean {
    return this.#transfers.has(peer);
  }

  /**
   * Returns the index up to which the log may be dropped, at most `limit`. The entries after a snapshot are
   * kept during its transfer and for a while afterwards. Otherwise a follower under load would need one
   * snapshot after another.
   */
  droppableUpTo(limit: number, peers: Raft['peers']): number {
    const snapshotIndexes = [...this.#transfers.values()].map(({ sender }) => sender.index);
    const matchIndexes = peers
      .filter(({ id }) => this.#catchingUp.has(id))
      .map(({ matchIndex }) => matchIndex);
    return Math.min(limit, ...snapshotIndexes, ...matchIndexes);
  }

  progress(from: NodeId, progress: SnapshotProgress): void {
    const sender = this.#transfers.get(from)?.sender;
    // Ignore a response from another term. The core learns of a later term from Raft's own messages.
    if (sender === undefined || progress.term !== sender.term) return;
    sender.progress(progress);
    this.#parts.schedule();
  }

  /** Resends the chunks that were in flight on the old connection. */
  reconnected(peer: NodeId): void {
    this.#transfers.get(peer)?.sender.resend();
    this.#parts.schedule();
  }

  /**
   * Advances the timers. `caughtUp` returns whether a follower has all committed entries. Due resends are
   * sent by the `turn` that processes this tick.
   */
  tick(caughtUp: (peer: NodeId) => boolean): void {
    for (const { sender } of this.#transfers.values()) sender.tick();
    for (const [peer, ticks] of this.#catchingUp) {
      if (ticks > 1 && !caughtUp(peer)) this.#catchingUp.set(peer, ticks - 1);
      else this.#catchingUp.delete(peer);
    }
  }

  /**
   * Advances every transfer, and ends those that the core no longer waits for. Called on each pass over the
   * replica's inputs.
   */
  turn(isWanted: (peer: NodeId) => boolean): void {
    for (const [to, transfer] of this.#transfers) {
      if (!isWanted(to)) {
        this.#reportIfComplete(to, transfer);
        this.#end(to);
      } else if (transfer.sender.isOverdue) {
        this.#abandonOverdue(to);
      } else {
        this.#sendNextChunk(to, transfer);
      }
    }
  }

  /** Ends all transfers when this node stops being leader. */
  endAll(): void {
    for (const to of this.#transfers.keys()) this.#end(to);
    this.#catchingUp.clear();
    this.#timedOut.clear();
  }

  #abandonOverdue(to: NodeId): void {
    this.#end(to);
    if (!this.#timedOut.has(to))
      this.#parts.observer({ kind: 'snapshot-failed', why: `the transfer to ${to} timed out` });
    this.#timedOut.add(to);
    this.#parts.onAbandoned(to);
  }

  /** Reads the next chunk from disk and sends it, unless a read is in progress or no chunk is due. */
  #sendNextChunk(to: NodeId, transfer: Transfer): void {
    if (transfer.reading) return;
    const range = transfer.sender.next();
    if (range === null) return;

    transfer.reading = true;
    transfer.file.read(range.offset, range.bytes, (error, bytes) => {
      transfer.reading = false;
      const hasEnded = this.#transfers.get(to) !== transfer;
      if (hasEnded) return;

      if (error !== null || bytes === null) {
        this.#end(to);
        this.#parts.onDamaged(transfer.file.stored, error?.message ?? 'it cannot be read');
        this.#parts.onAbandoned(to);
        return;
      }

      const { term, file } = transfer.sender;
      this.#parts.send(to, { term, file, offset: range.offset, bytes });
      this.#parts.schedule();
    });
  }

  /** If the follower has the whole file, reports that, and keeps the log for it while it catches up. */
  #reportIfComplete(to: NodeId, { sender, startedMs }: Transfer): void {
    if (!sender.isComplete) return;

    this.#catchingUp.set(to, this.#parts.settings.stallTicks);
    this.#timedOut.delete(to);

    const tookMs = this.#parts.nowMs() - startedMs;
    this.#parts.observer({
      kind: 'snapshot-sent',
      to,
      index: sender.index,
      bytes: sender.file.bytes,
      tookMs,
    });
  }

  #end(to: NodeId): void {
    this.#transfers.get(to)?.file.close();
    this.#transfers.delete(to);
  }
}

/** The range of the file to send next. */
interface ChunkRange {
  readonly offset: number;
  readonly bytes: number;
}

/**
 * Tracks one snapshot transfer to one follower (§7), without I/O. Decides which bytes to send and when to
 * give up. It sends a single file, so chunks of two files never mix. A newer snapshot needs a new transfer.
 */
export class SnapshotSender {
  readonly to: NodeId;
  readonly term: Term;
  readonly index: LogIndex;
  readonly file: SnapshotFileId;
  readonly #settings: SnapshotSettings;
  /** The number of bytes that the follower has acknowledged. */
  #ackedBytes = 0;
  /** The number of bytes sent. */
  #sentBytes = 0;
  #ticks = 0;
  #ticksStalled = 0;
  #ticksSinceResend = 0;

  constructor(
    to: NodeId,
    term: Term,
    file: SnapshotFileId & { readonly index: LogIndex },
    settings: SnapshotSettings,
  ) {
    this.to = to;
    this.term = term;
    this.index = file.index;
    this.file = file;
    this.#settings = settings;
  }

  /** Returns the next range to send, or null if everything is sent or the window is full. */
  next(): ChunkRange | null {
    const bytes = Math.min(this.#settings.chunkBytes, this.file.bytes - this.#sentBytes);
    if (bytes <= 0) return null;

    // One chunk may always be in flight, however small the window.
    const inFlightBytes = this.#sentBytes - this.#ackedBytes;
    if (inFlightBytes > 0 && inFlightBytes + bytes > this.#settings.windowBytes) return null;

    const range = { offset: this.#sentBytes, bytes };
    this.#sentBytes += bytes;
    return range;
  }

  /**
   * Records the follower's progress. A lower value than before means that it has restarted, so sending
   * rewinds too.
   */
  progress({ file, received }: SnapshotProgress): void {
    if (!isSameFile(file, this.file)) return;

    if (received > this.#ackedBytes) {
      this.#ticksStalled = 0;
      this.#ticksSinceResend = 0;
    }

    if (received < this.#ackedBytes) this.#sentBytes = received;
    this.#ackedBytes = received;

    // The follower may also be ahead, if it has kept a part of this file from an earlier attempt.
    this.#sentBytes = Math.max(this.#sentBytes, received);
  }

  /** Rewinds to the last acknowledged offset, because the chunks in flight may be lost. */
  resend(): void {
    this.#sentBytes = this.#ackedBytes;
    this.#ticksSinceResend = 0;
  }

  tick(): void {
    this.#ticks += 1;
    this.#ticksStalled += 1;
    this.#ticksSinceResend += 1;
    if (this.#ticksSinceResend >= this.#settings.resendTicks) this.resend();
  }

  /** True once the follower has the whole file. The cores handle the rest. */
  get isComplete(): boolean {
    return this.#ackedBytes === this.file.bytes;
  }

  /**
   * True if the transfer has stalled or taken too long. Restarting it with the newest snapshot releases the
   * log that was kept for it.
   */
  get isOverdue(): boolean {
    return this.#ticksStalled >= this.#settings.stallTicks || this.#ticks >= this.#settings.transferTicks;
  }
}

/** The most bytes queued for the disk. Further chunks are dropped, and answered with the current progress. */
const maxQueuedBytes = fixedSize({ usual: 2 * MIB, small: 4_096 });

interface SnapshotReceiverParts {
  readonly store: SnapshotStore;
  /** Called when a transfer starts. The node must not start or continue a snapshot of its own meanwhile. */
  readonly onBegin: () => void;
  readonly sendProgress: (to: NodeId, progress: SnapshotProgress) => void;
  /** Called when a complete snapshot is durable. */
  readonly received: (from: NodeId, term: Term, stored: StoredSnapshot, bytes: number) => void;
  readonly onFailed: (why: string) => void;
}

/** The core's current term and leader. */
interface TermView {
  readonly term: Term;
  readonly leader: NodeId | null;
}

/** A snapshot that is arriving. */
interface IncomingSnapshot {
  readonly file: SnapshotFileId;
  readonly disk: PartialFile;
  readonly queue: Uint8Array[];
  queuedBytes: number;
  /** The offset of the next expected chunk, which counts written and queued bytes. */
  nextOffset: number;
  busy: boolean;
}

/**
 * Receives a leader's snapshot (InstallSnapshot RPC, Figure 13). Writes the chunks of one file at a time, in
 * order, to a temporary file. A partial file survives a lost connection, and a new leader that sends the
 * identical file.
 */
export class SnapshotReceiver {
  readonly #parts: SnapshotReceiverParts;
  #partial: IncomingSnapshot | null = null;
  #from: NodeId | null = null;
  #term: Term | null = null;
  /** The last complete snapshot, whose chunks may arrive again. */
  #lastComplete: StoredSnapshot | null = null;
  #idleTicks = 0;
  /** Ticks since a snapshot could not be stored. Null once another transfer may start. */
  #ticksSinceFailure: number | null = null;
  /** The last failure, which is reported once however often it repeats. Null after a success. */
  #failure: DiskErrorCode | null = null;

  constructor(parts: SnapshotReceiverParts) {
    this.#parts = parts;
  }

  get isBusy(): boolean {
    return this.#partial !== null;
  }

  /** Handles a chunk from the leader. The numbered rules in this class are those of Figure 13. */
  chunk(from: NodeId, chunk: SnapshotChunk, current: TermView): void {
    const { file } = chunk;

    // Rule 1: reply immediately if term < currentTerm.
    if (chunk.term < current.term) {
      this.#parts.sendProgress(from, { term: current.term, file, received: 0 });
      return;
    }

    // Accept chunks only from the current leader. Only the core's messages start a new term, and chunks of a
    // later term will be resent.
    if (chunk.term > current.term || from !== current.leader) return;
    this.#from = from;
    this.#term = chunk.term;
    this.#idleTicks = 0;

    // This file is already complete, so the leader has missed the acknowledgement. Repeat it.
    if (this.#lastComplete !== null && isSameFile(file, snapshotFileId(this.#lastComplete))) {
      this.#complete(this.#lastComplete);
      return;
    }

    // Ignore chunks for a while after a failure, because restarting at once would fill the disk again and
    // again. Not responding makes the leader wait too.
    if (this.#ticksSinceFailure !== null || this.#refuseIfDiskFull(chunk)) return;

    const partial = this.#fileFor(chunk);
    if (partial === null) {
      // This chunk is from the middle of an unknown file. Ask the leader to start from the beginning.
      this.#parts.sendProgress(from, { term: current.term, file, received: 0 });
      return;
    }

    // Only the next chunk is accepted, so the file has no gaps. Any other is dropped, and so is one that the
    // disk cannot keep up with. The reply tells the leader where to continue.
    const isNextChunk = chunk.offset === partial.nextOffset;
    if (!isNextChunk || partial.queuedBytes >= maxQueuedBytes()) {
      this.#sendProgress(partial);
      return;
    }

    // Rule 3: write data into the snapshot file at the given offset. The bytes are copied, because the frame
    // is a view of the socket's buffer.
    partial.queue.push(new Uint8Array(chunk.bytes));
    partial.queuedBytes += chunk.bytes.length;
    partial.nextOffset += chunk.bytes.length;
    this.#write(partial);
  }

  /**
   * Abandons a stalled transfer, so that a silent leader cannot keep this node from taking its own snapshots.
   */
  tick(stallTicks: number): void {
    // The pause after a failure lasts `stallTicks` too.
    if (this.#ticksSinceFailure !== null) {
      this.#ticksSinceFailure += 1;
      if (this.#ticksSinceFailure >= stallTicks) this.#ticksSinceFailure = null;
    }

    this.#idleTicks += 1;
    if (this.#idleTicks >= stallTicks && this.#partial?.busy === false) this.abandon();
  }

  /** Discards the partial file. */
  abandon(): void {
    this.#partial?.disk.abandon();
    this.#partial = null;
  }

  /**
   * Checks for disk space before a transfer starts, which would otherwise fill the disk and then fail.
   * Without space, it returns true and pauses receiving, as after a failure.
   */
  #refuseIfDiskFull({ file, offset }: SnapshotChunk): boolean {
    const isUnderWay = this.#partial !== null && isSameFile(this.#partial.file, file);
    if (isUnderWay || offset > 0) return false;

    // A store that cannot tell is assumed to have space.
    const hasSpace = this.#parts.store.hasRoomFor?.(file) ?? true;
    if (hasSpace) return false;

    this.abandon();
    this.#ticksSinceFailure = 0;
    return true;
  }

  /**
   * Rule 2: create a new snapshot file on the first chunk (offset is 0). Chunks of another file never go into
   * this one.
   */
  #fileFor({ file, offset }: SnapshotChunk): IncomingSnapshot | null {
    if (this.#partial !== null && isSameFile(this.#partial.file, file)) return this.#partial;
    if (offset !== 0) return null;

    this.abandon();
    this.#parts.onBegin();
    const disk = this.#parts.store.receive(file);
    this.#partial = { file, disk, queue: [], queuedBytes: 0, nextOffset: 0, busy: false };
    return this.#partial;
  }

  /** Writes the queued chunks, one at a time. */
  #write(partial: IncomingSnapshot): void {
    if (partial.busy) return;
    const bytes = partial.queue.shift();
    if (bytes === undefined) return;

    partial.busy = true;
    partial.disk.add(bytes, (error) => {
      partial.busy = false;
      partial.queuedBytes -= bytes.length;

      // The transfer may have been abandoned during the write.
      if (partial !== this.#partial) return;
      if (error !== null) {
        this.#fail(error.code, error.message);
        return;
      }

      if (partial.disk.received === partial.file.bytes) {
        this.#finish(partial);
        return;
      }

      // Rule 4: reply, and wait for more data chunks if done is false.
      this.#sendProgress(partial);
      this.#write(partial);
    });
  }

  /** Rule 5: save the snapshot file, discard any existing or partial snapshot with a smaller index. */
  #finish(partial: IncomingSnapshot): void {
    partial.busy = true;
    partial.disk.finish((error, stored) => {
      if (partial !== this.#partial) return;
      this.#partial = null;

      if (error !== null) this.#fail(error.code, error.message);
      else if (stored === null) {
        this.#parts.onFailed('the received snapshot does not match the announced file; requesting it again');
        this.#acknowledge(partial.file, 0);
      } else {
        this.#lastComplete = stored;
        this.#complete(stored);
      }
    });
  }

  /** Acknowledges the whole file to the leader, and hands the snapshot to the core. */
  #complete(stored: StoredSnapshot): void {
    this.#failure = null;
    this.#acknowledge(snapshotFileId(stored), stored.bytes);
    if (this.#from !== null && this.#term !== null)
      this.#parts.received(this.#from, this.#term, stored, stored.bytes);
  }

  #fail(code: DiskErrorCode, why: string): void {
    this.abandon();
    this.#ticksSinceFailure = 0;
    if (code !== this.#failure) this.#parts.onFailed(why);
    this.#failure = code;
  }

  #sendProgress(partial: IncomingSnapshot): void {
    this.#acknowledge(partial.file, partial.disk.received);
  }

  #acknowledge(file: SnapshotFileId, received: number): void {
    if (this.#from !== null && this.#term !== null)
      this.#parts.sendProgress(this.#from, { term: this.#term, file, received });
  }
}

/** Returns the ID under which a stored snapshot is sent. */
export function snapshotFileId({ meta, bytes, checksum }: StoredSnapshot): SnapshotFileId {
  return { index: meta.index, term: meta.term, bytes, checksum };
}
