import type { NodeId } from '../../base/ordered-log.ts';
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
import type { DiskErrorCode } from '../../files/disk.ts';

interface Transfer {
  readonly sender: SnapshotSender;
  readonly file: SnapshotFile;
  readonly startedMs: number;
  /** Bytes are on their way from the disk. */
  reading: boolean;
}

interface SnapshotOutboxParts {
  readonly store: SnapshotStore;
  readonly settings: SnapshotSettings;
  readonly observer: Observer;
  readonly nowMs: () => number;
  readonly schedule: () => void;
  readonly send: (to: NodeId, chunk: SnapshotChunk) => void;
  /** This one did not get through. */
  readonly gaveUp: (to: NodeId) => void;
  /** The file cannot be relied on any more, and is not sent again. */
  readonly damaged: (stored: StoredSnapshot, why: string) => void;
  /** Whether that was said of it. */
  readonly isDamaged: (stored: StoredSnapshot) => boolean;
}

/** A leader's snapshots on their way to followers (§7): one a follower, read from the disk as the follower takes them. */
export class SnapshotOutbox {
  readonly #parts: SnapshotOutboxParts;
  readonly #transfers = new Map<NodeId, Transfer>();
  /** Followers whose snapshot has arrived, and for how many ticks more the log stays for them to catch up with. */
  readonly #arrived = new Map<NodeId, number>();
  /** Followers that did not take the last one in time: told once, however often it is tried. */
  readonly #late = new Set<NodeId>();

  constructor(parts: SnapshotOutboxParts) {
    this.#parts = parts;
  }

  /** Begins to send the newest snapshot to a follower, in place of one that was on its way to it. */
  begin(to: NodeId, term: Term, meta: SnapshotMeta): void {
    this.#end(to);
    const { store, settings, nowMs, schedule, gaveUp, isDamaged } = this.#parts;
    const { newest } = store;
    if (newest === null || newest.meta.index < meta.index || isDamaged(newest)) {
      gaveUp(to);
      return;
    }
    const sender = new SnapshotSender(to, term, { ...idOf(newest), index: newest.meta.index }, settings);
    this.#transfers.set(to, { sender, file: store.open(newest), startedMs: nowMs(), reading: false });
    schedule();
  }

  isSendingTo(peer: NodeId): boolean {
    return this.#transfers.has(peer);
  }

  /**
   * Up to where the log may be dropped, at most `wanted`: what follows a snapshot that is on its way is needed, and for a while what
   * follows one that has arrived. Otherwise a follower under load would be sent one snapshot after the other.
   */
  mayDropUpTo(wanted: number, peers: Raft['peers']): number {
    const sent = [...this.#transfers.values()].map(({ sender }) => sender.index);
    const matched = peers.filter(({ id }) => this.#arrived.has(id)).map(({ matchIndex }) => matchIndex);
    return Math.min(wanted, ...sent, ...matched);
  }

  progress(from: NodeId, progress: SnapshotProgress): void {
    const sender = this.#transfers.get(from)?.sender;
    // An answer of a later term is for the core to hear, in its own words.
    if (sender === undefined || progress.term !== sender.term) return;
    sender.progress(progress);
    this.#parts.schedule();
  }

  /** What was on its way over an older connection is lost. */
  reconnected(peer: NodeId): void {
    this.#transfers.get(peer)?.sender.resend();
    this.#parts.schedule();
  }

  /** `caughtUp`: followers that have everything committed. What is due to be sent again is sent by the `turn` in which the tick is taken. */
  tick(caughtUp: (peer: NodeId) => boolean): void {
    for (const { sender } of this.#transfers.values()) sender.tick();
    for (const [peer, ticks] of this.#arrived) {
      if (ticks > 1 && !caughtUp(peer)) this.#arrived.set(peer, ticks - 1);
      else this.#arrived.delete(peer);
    }
  }

  /** Goes on with every transfer, except those that the core no longer waits for. */
  turn(wanted: (peer: NodeId) => boolean): void {
    for (const [to, transfer] of this.#transfers) {
      if (!wanted(to)) {
        this.#tellSent(to, transfer);
        this.#end(to);
      } else if (transfer.sender.isOverdue) {
        this.#end(to);
        if (!this.#late.has(to))
          this.#parts.observer({ kind: 'snapshot-failed', why: `the transfer to ${to} timed out` });
        this.#late.add(to);
        this.#parts.gaveUp(to);
      } else this.#read(to, transfer);
    }
  }

  /** This node leads no longer. */
  endAll(): void {
    for (const to of this.#transfers.keys()) this.#end(to);
    this.#arrived.clear();
    this.#late.clear();
  }

  #read(to: NodeId, transfer: Transfer): void {
    if (transfer.reading) return;
    const wish = transfer.sender.next();
    if (wish === null) return;
    transfer.reading = true;
    transfer.file.read(wish.offset, wish.bytes, (error, bytes) => {
      transfer.reading = false;
      if (this.#transfers.get(to) !== transfer) return;
      if (error !== null || bytes === null) {
        this.#end(to);
        this.#parts.damaged(transfer.file.stored, error?.message ?? 'it cannot be read');
        this.#parts.gaveUp(to);
        return;
      }
      const { term, file } = transfer.sender;
      this.#parts.send(to, { term, file, offset: wish.offset, bytes });
      this.#parts.schedule();
    });
  }

  #tellSent(to: NodeId, { sender, startedMs }: Transfer): void {
    if (!sender.arrived) return;
    this.#arrived.set(to, this.#parts.settings.stallTicks);
    this.#late.delete(to);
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

/** Bytes of the file to send next. */
interface ChunkWish {
  readonly offset: number;
  readonly bytes: number;
}

/**
 * One snapshot on its way from a leader to one follower (§7): which bytes to send, and when to give up. It keeps one file for its
 * whole life, so chunks of two files never mix; a newer snapshot is another transfer. Without I/O.
 */
export class SnapshotSender {
  readonly to: NodeId;
  readonly term: Term;
  readonly index: LogIndex;
  readonly file: SnapshotFileId;
  readonly #settings: SnapshotSettings;
  /** The follower has everything before this. */
  #received = 0;
  /** Everything before this was sent. */
  #sent = 0;
  #ticks = 0;
  #ticksStanding = 0;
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

  /** What to send now, or null: all is sent, or so much is on its way that an answer must come first. */
  next(): ChunkWish | null {
    const room = this.#settings.windowBytes - (this.#sent - this.#received);
    const bytes = Math.min(this.#settings.chunkBytes, this.file.bytes - this.#sent);
    // At least one chunk is on its way, however small the window.
    if (bytes <= 0 || (room < bytes && this.#sent > this.#received)) return null;
    const wish = { offset: this.#sent, bytes };
    this.#sent += bytes;
    return wish;
  }

  /** The follower says how far it has come. Less than before: it began anew, and so does this. */
  progress({ file, received }: SnapshotProgress): void {
    if (!isSameFile(file, this.file)) return;
    if (received > this.#received) {
      this.#ticksStanding = 0;
      this.#ticksSinceResend = 0;
    }
    if (received < this.#received) this.#sent = received;
    this.#received = received;
    this.#sent = Math.max(this.#sent, received);
  }

  /** What was on its way may be lost: it goes out again from where the follower is known to stand. */
  resend(): void {
    this.#sent = this.#received;
    this.#ticksSinceResend = 0;
  }

  tick(): void {
    this.#ticks += 1;
    this.#ticksStanding += 1;
    this.#ticksSinceResend += 1;
    if (this.#ticksSinceResend >= this.#settings.resendTicks) this.resend();
  }

  /** The follower has it all: what remains is between the cores. */
  get arrived(): boolean {
    return this.#received === this.file.bytes;
  }

  /** It does not get through: better to begin anew, with the newest snapshot, and not to hold the log back any longer. */
  get isOverdue(): boolean {
    return this.#ticksStanding >= this.#settings.stallTicks || this.#ticks >= this.#settings.transferTicks;
  }
}

/** Bytes that may wait for the disk; a leader that sends more is told again where this node stands. */
const MAX_QUEUED_BYTES = 2 * 1024 * 1024;

interface SnapshotReceiverParts {
  readonly store: SnapshotStore;
  /** Something new of this node's own making must not be begun or go on meanwhile. */
  readonly begun: () => void;
  readonly answer: (to: NodeId, progress: SnapshotProgress) => void;
  /** A whole snapshot is durable. */
  readonly received: (from: NodeId, term: Term, stored: StoredSnapshot, bytes: number) => void;
  readonly failed: (why: string) => void;
}

/** Who leads, as this node's core knows it. */
interface Office {
  readonly term: Term;
  readonly leader: NodeId | null;
}

/** A snapshot that is arriving. */
interface Partial {
  readonly file: SnapshotFileId;
  readonly disk: PartialFile;
  readonly queue: Uint8Array[];
  queuedBytes: number;
  /** Where the next chunk begins: what the disk has, and what waits for it. */
  takenBytes: number;
  busy: boolean;
}

/**
 * Takes in a leader's snapshot (InstallSnapshot RPC, Figure 13): chunks of one file at a time, in order, written aside. What of
 * it is here outlives a lost connection, and another leader's sending of the very same file.
 */
export class SnapshotReceiver {
  readonly #parts: SnapshotReceiverParts;
  #partial: Partial | null = null;
  #from: NodeId | null = null;
  #term: Term | null = null;
  /** The last one that came whole: its chunks may come again. */
  #whole: StoredSnapshot | null = null;
  #idleTicks = 0;
  /** Ticks since the disk refused a snapshot; null once another may be begun. */
  #ticksSinceFailure: number | null = null;
  /** Why the last one failed: told once, however often it is tried. Null since one was taken. */
  #failure: DiskErrorCode | null = null;

  constructor(parts: SnapshotReceiverParts) {
    this.#parts = parts;
  }

  get isBusy(): boolean {
    return this.#partial !== null;
  }

  chunk(from: NodeId, chunk: SnapshotChunk, office: Office): void {
    const { file } = chunk;
    // Rule 1: reply immediately if term < currentTerm; the leader learns from it that it leads no longer.
    if (chunk.term < office.term) {
      this.#parts.answer(from, { term: office.term, file, received: 0 });
      return;
    }
    // Only the leader's chunks count. Only the core's messages begin a new term; chunks of one will come again.
    if (chunk.term > office.term || from !== office.leader) return;
    this.#from = from;
    this.#term = chunk.term;
    this.#idleTicks = 0;
    if (this.#whole !== null && isSameFile(file, idOf(this.#whole))) {
      this.#complete(this.#whole);
      return;
    }
    // Begun anew at once, it would fill the disk again and again. Silence makes the leader wait, too.
    if (this.#ticksSinceFailure !== null || this.#hasNoRoomFor(chunk)) return;
    const partial = this.#fileFor(chunk);
    if (partial === null) {
      this.#parts.answer(from, { term: office.term, file, received: 0 });
      return;
    }
    // Rule 3: write data into the snapshot file at the given offset; only where the file ends, so that no gap can be.
    const fits = chunk.offset === partial.takenBytes;
    if (fits && partial.queuedBytes < MAX_QUEUED_BYTES) {
      // A copy: the frame that it came in is a view of the socket's buffer.
      partial.queue.push(new Uint8Array(chunk.bytes));
      partial.queuedBytes += chunk.bytes.length;
      partial.takenBytes += chunk.bytes.length;
      this.#write(partial);
    } else this.#tellProgress(partial);
  }

  /** One tick has passed. A leader that sends nothing any more must not keep this node from its own snapshots. */
  tick(stallTicks: number): void {
    this.#idleTicks += 1;
    if (this.#ticksSinceFailure !== null) this.#ticksSinceFailure += 1;
    if ((this.#ticksSinceFailure ?? 0) >= stallTicks) this.#ticksSinceFailure = null;
    if (this.#idleTicks >= stallTicks && this.#partial?.busy === false) this.abandon();
  }

  /** What was received so far is of no use any more. */
  abandon(): void {
    this.#partial?.disk.abandon();
    this.#partial = null;
  }

  /** Better known before it is begun: it would fill the disk until it failed. */
  #hasNoRoomFor({ file, offset }: SnapshotChunk): boolean {
    const isUnderWay = this.#partial !== null && isSameFile(this.#partial.file, file);
    if (isUnderWay || offset > 0 || this.#parts.store.hasRoomFor?.(file) !== false) return false;
    this.abandon();
    this.#ticksSinceFailure = 0;
    return true;
  }

  /** Rule 2: create a new snapshot file on the first chunk (offset is 0). Chunks of another file never go into this one. */
  #fileFor({ file, offset }: SnapshotChunk): Partial | null {
    if (this.#partial !== null && isSameFile(this.#partial.file, file)) return this.#partial;
    if (offset !== 0) return null;
    this.abandon();
    this.#parts.begun();
    const disk = this.#parts.store.receive(file);
    this.#partial = { file, disk, queue: [], queuedBytes: 0, takenBytes: 0, busy: false };
    return this.#partial;
  }

  #write(partial: Partial): void {
    if (partial.busy) return;
    const bytes = partial.queue.shift();
    if (bytes === undefined) return;
    partial.busy = true;
    partial.disk.add(bytes, (error) => {
      partial.busy = false;
      partial.queuedBytes -= bytes.length;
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
      this.#tellProgress(partial);
      this.#write(partial);
    });
  }

  /** Rule 5: save the snapshot file, discard any existing or partial snapshot with a smaller index. */
  #finish(partial: Partial): void {
    partial.busy = true;
    partial.disk.finish((error, stored) => {
      if (partial !== this.#partial) return;
      this.#partial = null;
      if (error !== null) this.#fail(error.code, error.message);
      else if (stored === null) {
        this.#parts.failed('the received snapshot does not match the announced file; requesting it again');
        this.#answer(partial.file, 0);
      } else {
        this.#whole = stored;
        this.#complete(stored);
      }
    });
  }

  #complete(stored: StoredSnapshot): void {
    this.#failure = null;
    this.#answer(idOf(stored), stored.bytes);
    if (this.#from !== null && this.#term !== null)
      this.#parts.received(this.#from, this.#term, stored, stored.bytes);
  }

  #fail(code: DiskErrorCode, why: string): void {
    this.abandon();
    this.#ticksSinceFailure = 0;
    if (code !== this.#failure) this.#parts.failed(why);
    this.#failure = code;
  }

  #tellProgress(partial: Partial): void {
    this.#answer(partial.file, partial.disk.received);
  }

  #answer(file: SnapshotFileId, received: number): void {
    if (this.#from !== null && this.#term !== null)
      this.#parts.answer(this.#from, { term: this.#term, file, received });
  }
}

/** How a stored snapshot is announced. */
export function idOf({ meta, bytes, checksum }: StoredSnapshot): SnapshotFileId {
  return { index: meta.index, term: meta.term, bytes, checksum };
}
