/*
 * Queues this node's commands until they are applied, and forms the batches that go to the leader.
 * `Submitter` is the queue, `BatchPacing` decides when to send, `CommandPool` stores the commands' bytes, and
 * `BatchPieces` gathers those of one batch.
 *
 * A command is *waiting* until it gets a sequence number. From then until it is applied, it is in the
 * *window*.
 */

import { fixedSize } from '../../base/fixed-size.ts';
import {
  submissionId,
  type Incarnation,
  type NodeId,
  type SubmissionId,
  type SubmitAnswer,
} from '../../base/ordered-log.ts';
import { FIRST_BATCH_FORMAT, type BatchFormat, type CommandBatch } from './command-batch.ts';
import { allocateUncounted } from '../../base/memory.ts';
import { Deque } from '../../base/deque.ts';
import type { QueueMeter } from '../../base/meters.ts';

export interface SubmitterLimits extends BatchLimits {
  /** The most commands that may wait for a sequence number. */
  readonly waitingCommands: number;
  /**
   * A byte limit that applies twice. No command is accepted while the waiting ones have this many bytes, and
   * none is numbered while the window has this many.
   */
  readonly waitingBytes: number;
  /** The most commands that may be numbered and not applied yet. */
  readonly windowCommands: number;
}

/** The memory of a queued command besides its bytes. */
const COMMAND_OVERHEAD_BYTES = 100;

/**
 * The ordered queue of this node's commands for the leader.
 *
 * A command first waits without a sequence number, and can be withdrawn with the guarantee that it has no
 * effect. It then enters the window and gets a number, and can no longer be withdrawn. If a send may have
 * been lost, the window is resent in order from the first command that has not been applied here.
 */
export class Submitter {
  readonly #node: NodeId;
  readonly #limits: SubmitterLimits;
  readonly #pool = new CommandPool();
  readonly #pacing: BatchPacing;
  /** The commands without a number, oldest first. A withdrawn one stays here until it reaches the front. */
  readonly #waiting = new Deque<QueuedCommand>();
  /**
   * The numbered commands that are not applied yet. With `#appliedSeq` 7 and `#sentSeq` 9, it starts with the
   * commands 8 and 9, which are in flight. Any after them must still be sent, or sent again.
   */
  readonly #window = new Deque<QueuedCommand>();
  #waitingBytes = 0;
  #windowBytes = 0;
  /** The bytes that the withdrawn commands in `#waiting` still occupy in the pool. */
  #withdrawnBytes = 0;
  #largestCommandBytes = 0;
  #refusedCount = 0;
  #nextId = 1;
  #incarnation: Incarnation | null = null;
  /** The sequence number of the last applied command, or 0. The window starts with the next one. */
  #appliedSeq = 0;
  /** The last sequence number sent. A resend rewinds it. */
  #sentSeq = 0;

  constructor(node: NodeId, limits: SubmitterLimits) {
    this.#node = node;
    this.#limits = limits;
    this.#pacing = new BatchPacing(limits);
  }

  get hasUnapplied(): boolean {
    return this.#window.length > 0;
  }

  get pendingCount(): number {
    return this.#window.length + this.#waiting.length;
  }

  /** How full the queue of commands without a number is, from 0 to 1. */
  get pressure(): number {
    const { waitingCommands, waitingBytes } = this.#limits;
    return Math.min(1, Math.max(this.#waiting.length / waitingCommands, this.#waitingBytes / waitingBytes));
  }

  /** The memory of the waiting and the withdrawn commands, and of the window. */
  get meter(): QueueMeter {
    const { waitingBytes, waitingCommands, windowCommands } = this.#limits;
    const commandBytes = this.#waitingBytes + this.#withdrawnBytes + this.#windowBytes;

    // The limit in bytes applies to each of the three, and one command may exceed it.
    const maxCommandBytes = 3 * (waitingBytes + this.#largestCommandBytes);
    return {
      bytes: commandBytes + this.pendingCount * COMMAND_OVERHEAD_BYTES,
      limitBytes: maxCommandBytes + (waitingCommands + windowCommands) * COMMAND_OVERHEAD_BYTES,
      dropped: this.#refusedCount,
    };
  }

  get appliedSeq(): number {
    return this.#appliedSeq;
  }

  /** Queues a copy of the command, so the caller may reuse its bytes. */
  submit(command: Uint8Array): SubmitAnswer {
    if (
      this.#waiting.length >= this.#limits.waitingCommands ||
      this.#waitingBytes >= this.#limits.waitingBytes
    ) {
      this.#refusedCount += 1;
      return { kind: 'refused', reason: 'full' };
    }

    const id = submissionId(this.#nextId);
    this.#nextId += 1;
    this.#waiting.push(this.#pool.store(id, command));
    this.#waitingBytes += command.length;
    if (command.length > this.#largestCommandBytes) this.#largestCommandBytes = command.length;
    return { kind: 'accepted', id };
  }

  /**
   * Withdraws a waiting command. Returns `in-doubt` if it no longer waits, so that it may still take effect.
   */
  withdraw(id: SubmissionId): 'withdrawn' | 'in-doubt' {
    const first = this.#waiting.at(0);
    // IDs in the queue are consecutive, so the position can be computed.
    const queued = first === undefined ? undefined : this.#waiting.at(id - first.id);
    if (queued === undefined || queued.status === 'withdrawn') return 'in-doubt';

    queued.status = 'withdrawn';
    this.#waitingBytes -= bytesOf(queued);
    this.#withdrawnBytes += bytesOf(queued);

    this.#dropWithdrawn();
    if (this.#withdrawnBytes > this.#limits.waitingBytes) this.#compact();
    return 'withdrawn';
  }

  /**
   * Starts an incarnation, which is one run of this node as recorded in the log. Commands are numbered within
   * it, from 1.
   */
  begin(incarnation: Incarnation): void {
    this.#incarnation = incarnation;
    this.#appliedSeq = 0;
    this.#sentSeq = 0;
    this.#pacing.resendAfter(0);
  }

  /** Ends the incarnation. Returns the unapplied submissions in order, which will never be applied. */
  end(): readonly SubmissionId[] {
    const waiting = this.#waiting.items().filter(({ status }) => status === 'queued');
    const voided = [...this.numbered, ...waiting.map(({ id }) => id)];

    this.#window.clear();
    this.#waiting.clear();
    this.#waitingBytes = 0;
    this.#windowBytes = 0;
    this.#withdrawnBytes = 0;
    this.#pacing.resendAfter(0);
    this.#incarnation = null;
    return voided;
  }

  /** Records that the command with this sequence number was applied here. Returns its submission ID. */
  applied(seq: number): SubmissionId {
    const queued = this.#window.at(0);
    if (queued === undefined || seq !== this.#appliedSeq + 1) {
      throw new Error(
        `command ${seq} of ${this.#node} was applied, but the window starts at ${this.#appliedSeq} with ${this.#window.length} in it`,
      );
    }

    this.#window.shift();
    this.#windowBytes -= bytesOf(queued);
    this.#pool.release(queued);

    // After a rewind, an earlier send may turn out to have arrived. Its commands need no resend.
    this.#appliedSeq = seq;
    if (this.#sentSeq < seq) this.#sentSeq = seq;
    this.#pacing.applied(seq, this.#waiting.length);
    return queued.id;
  }

  /** Rewinds so that all unapplied commands are resent, because some may have been lost. */
  resendAll(): void {
    this.#sentSeq = this.#appliedSeq;
    this.#pacing.resendAfter(this.#sentSeq);
  }

  /**
   * Rewinds so that sending continues with `expected`, the first number that the leader lacks. It never skips
   * an unsent command, and never goes back to an applied one. Returns an upper bound of the bytes to resend.
   */
  resendFrom(expected: number): number {
    this.#sentSeq = Math.max(this.#appliedSeq, Math.min(this.#sentSeq, expected - 1));
    this.#pacing.resendAfter(this.#sentSeq);

    const lastNumberedSeq = this.#appliedSeq + this.#window.length;
    const lacksNothing = expected > lastNumberedSeq;
    return lacksNothing ? 0 : this.#windowBytes;
  }

  /**
   * Called when an installed snapshot covers this node's commands up to `seq`. They were applied, but their
   * results are unknown here. Returns their submissions in order.
   */
  skipTo(seq: number): readonly SubmissionId[] {
    const unseen: SubmissionId[] = [];
    while (this.#appliedSeq < seq) unseen.push(this.applied(this.#appliedSeq + 1));
    return unseen;
  }

  /** The submissions that are numbered and not applied here yet, in order. */
  get numbered(): readonly SubmissionId[] {
    return this.#window.items().map(({ id }) => id);
  }

  /**
   * Returns the next batch for the leader in `format`, and numbers waiting commands for it while the window
   * has room. Returns null if nothing is to be sent now. Returns `next-input` if more commands are expected
   * at any moment, so that the caller should ask again after the node's next input, such as a message or a
   * tick.
   */
  nextBatch(format: BatchFormat = FIRST_BATCH_FORMAT): CommandBatch | 'next-input' | null {
    if (this.#incarnation === null) return null;

    const pace = this.#pacing.next(this.#waiting.length, this.#waitingBytes);
    if (pace === 'gather') return null;
    if (pace === 'next-input') return pace;

    const firstSeq = this.#sentSeq + 1;
    const pieces = this.#fillBatch();
    if (pieces.commands === 0) return null;

    this.#pacing.sent(this.#sentSeq, pieces.commands);
    return format.encode(this.#node, this.#incarnation, firstSeq, pieces.commands, pieces.finish());
  }

  /** Collects the commands after `#sentSeq` that fit into one batch, and counts them as sent. */
  #fillBatch(): BatchPieces {
    const { batchCommands, batchBytes } = this.#limits;
    const pieces = new BatchPieces();
    let bytes = 0;

    while (pieces.commands < batchCommands) {
      // The first command is taken whatever its size.
      const isFirst = pieces.commands === 0;
      if (!isFirst && bytes >= batchBytes) break;

      // Resend from the window first, then number new commands. The window starts after `#appliedSeq`.
      const queued = this.#window.at(this.#sentSeq - this.#appliedSeq) ?? this.#moveToWindow();
      if (queued === undefined) break;
      if (!isFirst && bytes + bytesOf(queued) > batchBytes) break;

      pieces.add(queued);
      bytes += bytesOf(queued);
      this.#sentSeq += 1;
    }
    return pieces;
  }

  /**
   * Moves the oldest waiting command into the window, which gives it a sequence number. Returns undefined if
   * none waits or the window is full.
   */
  #moveToWindow(): QueuedCommand | undefined {
    if (this.#window.length >= this.#limits.windowCommands) return undefined;
    if (this.#windowBytes >= this.#limits.waitingBytes) return undefined;

    const queued = this.#waiting.shift();
    if (queued === undefined) return undefined;
    this.#dropWithdrawn();

    this.#waitingBytes -= bytesOf(queued);
    this.#windowBytes += bytesOf(queued);
    this.#window.push(queued);
    return queued;
  }

  /** Frees the withdrawn commands at the front of the queue, so that its first command can always be sent. */
  #dropWithdrawn(): void {
    for (let first = this.#waiting.at(0); first?.status === 'withdrawn'; first = this.#waiting.at(0)) {
      this.#waiting.shift();
      this.#withdrawnBytes -= bytesOf(first);
      this.#pool.release(first);
    }
  }

  /**
   * Frees the bytes of the withdrawn commands that stand behind a waiting one. They share their slabs with
   * waiting commands, so those are copied to new ones.
   */
  #compact(): void {
    for (const [position, queued] of this.#waiting.items().entries()) {
      const { id, slab, from, to, status } = queued;
      if (slab === NO_SLAB) continue;

      const replacement =
        status === 'queued'
          ? this.#pool.store(id, slab.bytes.subarray(from + LENGTH_BYTES, to))
          : { id, slab: NO_SLAB, from: 0, to: LENGTH_BYTES, status };
      this.#waiting.set(position, replacement);
      this.#pool.release(queued);
    }
    this.#withdrawnBytes = 0;
  }
}

/**
 * While this many batches are in flight, commands accumulate for the next one. Even a small batch costs every
 * node a write, a sync and two messages, and sending earlier makes batches smaller.
 */
const MAX_BATCHES_IN_FLIGHT = 1;
/**
 * This many commands are sent without waiting. They justify a batch's cost, and the nodes process them while
 * the last batch is synced.
 */
const ENOUGH_COMMANDS = 128;

/**
 * Whether to send a batch. `go` sends now. `gather` waits until a batch is applied or more commands arrive.
 * `next-input` waits for one more input of any kind.
 */
type Pace = 'go' | 'gather' | 'next-input';

export interface BatchLimits {
  /** Commands in one batch, and so in one entry of the log. */
  readonly batchCommands: number;
  /** Bytes of commands in one batch. A larger command is sent alone. */
  readonly batchBytes: number;
}

interface InFlightBatch {
  /** The number of its last command. */
  readonly lastSeq: number;
  readonly commands: number;
}

/**
 * Decides when a node sends its next batch, which is as soon as none is in flight or it is large enough.
 * Clients often send their next command right after a response, and a batch sent before those arrive would be
 * half as large. So if fewer commands wait than expected, the batch waits for one more input of any kind.
 */
export class BatchPacing {
  readonly #limits: BatchLimits;
  /** The batches in flight. */
  #inFlight: InFlightBatch[] = [];
  /**
   * How many commands the next batch is expected to have: those waiting, plus one for each command of the
   * last batch, whose client may send another. 0 means that the batch does not wait for more.
   */
  #expectedCommands = 0;

  constructor(limits: BatchLimits) {
    this.#limits = limits;
  }

  /** Decides whether to send the waiting commands now. */
  next(waitingCommands: number, waitingBytes: number): Pace {
    const { batchBytes, batchCommands } = this.#limits;
    const isLargeEnough =
      waitingBytes >= batchBytes || waitingCommands >= Math.min(ENOUGH_COMMANDS, batchCommands);
    if (isLargeEnough) return 'go';
    if (this.#inFlight.length >= MAX_BATCHES_IN_FLIGHT) return 'gather';

    // With no command waiting, there may still be some to resend.
    if (waitingCommands === 0 || waitingCommands >= this.#expectedCommands) return 'go';

    // Fewer commands wait than expected. Wait for more, but only once.
    this.#expectedCommands = 0;
    return 'next-input';
  }

  /** Records a sent batch. */
  sent(lastSeq: number, commands: number): void {
    this.#inFlight.push({ lastSeq, commands });
    this.#expectedCommands = 0;
  }

  /** Records that command `seq` was applied while `waitingCommands` others wait. */
  applied(seq: number, waitingCommands: number): void {
    const [oldest] = this.#inFlight;
    if (oldest?.lastSeq !== seq) return;
    this.#inFlight.shift();
    this.#expectedCommands = oldest.commands + waitingCommands;
  }

  /** Forgets the batches with commands after `seq`, because they will be resent. */
  resendAfter(seq: number): void {
    this.#inFlight = this.#inFlight.filter(({ lastSeq }) => lastSeq <= seq);
    this.#expectedCommands = 0;
  }
}

/** The usual size of a slab, which is a buffer for many commands. A larger command gets its own slab. */
const slabBytes = fixedSize({ usual: 64 * 1024, small: 256 });
const LENGTH_BYTES = 4;
/** The limit of empty slabs kept for reuse. */
const maxSpareSlabs = fixedSize({ usual: 64, small: 2 });

/** A buffer that holds consecutive commands. */
interface CommandSlab {
  readonly bytes: Uint8Array;
  /** The number of its commands that are not released yet. */
  commands: number;
}

/** The slab of the withdrawn commands whose bytes were freed. It is never used again. */
const NO_SLAB: CommandSlab = { bytes: new Uint8Array(0), commands: 0 };

/** A submitted command. It occupies `from` to `to` in `slab`, encoded as in a batch (u32 length, bytes). */
interface QueuedCommand {
  readonly id: SubmissionId;
  readonly slab: CommandSlab;
  readonly from: number;
  readonly to: number;
  status: 'queued' | 'withdrawn';
}

/** Bytes of the command itself, without the length before it. */
const bytesOf = ({ from, to }: QueuedCommand): number => to - from - LENGTH_BYTES;

/**
 * Stores commands consecutively in large slabs, so that consecutive submissions go into a batch as one piece.
 * A slab is reused once all its commands are released, because fresh memory is slow.
 */
export class CommandPool {
  readonly #spare: CommandSlab[] = [];
  #slab = newSlab(slabBytes());
  #used = 0;

  /** Copies a command into the current slab, after its length. */
  store(id: SubmissionId, command: Uint8Array): QueuedCommand {
    const from = this.#allocate(LENGTH_BYTES + command.length);
    const slab = this.#slab;
    const { bytes } = slab;

    // The length is little-endian. Each assignment keeps only the lowest 8 bits.
    const { length } = command;
    bytes[from] = length;
    bytes[from + 1] = length >>> 8;
    bytes[from + 2] = length >>> 16;
    bytes[from + 3] = length >>> 24;
    bytes.set(command, from + LENGTH_BYTES);

    slab.commands += 1;
    return { id, slab, from, to: this.#used, status: 'queued' };
  }

  /** Releases a command. Batch pieces that contain it must no longer be used. */
  release({ slab }: QueuedCommand): void {
    slab.commands -= 1;
    const isFree = slab.commands === 0 && slab !== this.#slab && slab.bytes.length === slabBytes();
    if (isFree && this.#spare.length < maxSpareSlabs()) this.#spare.push(slab);
  }

  /** Returns the offset of `bytes` free bytes in `#slab`, which is replaced first if they do not fit. */
  #allocate(bytes: number): number {
    if (this.#used + bytes > this.#slab.bytes.length) {
      const spare = bytes > slabBytes() ? undefined : this.#spare.pop();
      this.#slab = spare ?? newSlab(Math.max(slabBytes(), bytes));
      this.#used = 0;
    }

    const from = this.#used;
    this.#used += bytes;
    return from;
  }
}

const newSlab = (bytes: number): CommandSlab => ({ bytes: allocateUncounted(bytes), commands: 0 });

/** Collects the commands of one batch as byte ranges, and merges adjacent ones. */
export class BatchPieces {
  readonly #pieces: Uint8Array[] = [];
  /** The piece that is still growing lies in this slab, from `#from` to `#to`. */
  #slab: CommandSlab | null = null;
  #from = 0;
  #to = 0;
  #commands = 0;

  get commands(): number {
    return this.#commands;
  }

  add({ slab, from, to }: QueuedCommand): void {
    this.#commands += 1;
    if (slab !== this.#slab || from !== this.#to) {
      this.#endPiece();
      this.#slab = slab;
      this.#from = from;
    }
    this.#to = to;
  }

  /** Returns all pieces in order. Nothing may be added afterwards. */
  finish(): readonly Uint8Array[] {
    this.#endPiece();
    return this.#pieces;
  }

  #endPiece(): void {
    if (this.#slab !== null) this.#pieces.push(this.#slab.bytes.subarray(this.#from, this.#to));
  }
}
