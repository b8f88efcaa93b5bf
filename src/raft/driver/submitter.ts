import {
  submissionId,
  type Incarnation,
  type NodeId,
  type SubmissionId,
  type SubmitAnswer,
} from '../../base/ordered-log.ts';
import { FIRST_BATCH_FORMAT, type BatchFormat, type CommandBatch } from './payloads.ts';
import { uncountedBytes } from '../../base/memory.ts';
import { Deque } from '../../base/deque.ts';

export interface SubmitterLimits extends BatchLimits {
  /** Commands that wait for a number. */
  readonly waitingCommands: number;
  /** Bytes of commands that wait for a number, and again of those that have one: above it no more are taken, or numbered. */
  readonly waitingBytes: number;
  /** Commands that have a number and are not applied yet. */
  readonly windowCommands: number;
}

/**
 * What this node wants in the log, in order. A command first waits without a number: it can be withdrawn, and is
 * then certainly not done. In the window it has a number, is never withdrawn, and is sent again after any doubt,
 * in order, from the first that has not been seen applied.
 */
export class Submitter {
  readonly #node: NodeId;
  readonly #limits: SubmitterLimits;
  readonly #keeper = new CommandKeeper();
  readonly #pacing: BatchPacing;
  /** Those that were withdrawn stay in their place until they come to the front. */
  readonly #waiting = new Deque<KeptCommand>();
  readonly #window = new Deque<KeptCommand>();
  #waitingBytes = 0;
  #windowBytes = 0;
  #nextId = 1;
  #incarnation: Incarnation | null = null;
  /** The number of the last command that was applied, or 0. The window begins one behind it. */
  #appliedSeq = 0;
  /** The number up to which batches have been handed out since the last doubt. */
  #sentSeq = 0;

  constructor(node: NodeId, limits: SubmitterLimits) {
    this.#node = node;
    this.#limits = limits;
    this.#pacing = new BatchPacing(limits);
  }

  get hasUnapplied(): boolean {
    return this.#window.length > 0;
  }

  /** Bytes of the command that is to be applied next; 0 if none is on its way. */
  get oldestBytes(): number {
    const oldest = this.#window.at(0);
    return oldest === undefined ? 0 : bytesOf(oldest);
  }

  get unsettled(): number {
    return this.#window.length + this.#waiting.length;
  }

  /** How full the queue of commands without a number is, from 0 to 1. */
  get pressure(): number {
    const { waitingCommands, waitingBytes } = this.#limits;
    return Math.min(1, Math.max(this.#waiting.length / waitingCommands, this.#waitingBytes / waitingBytes));
  }

  get appliedSeq(): number {
    return this.#appliedSeq;
  }

  /** Copies the command: its bytes are the caller's again. */
  submit(command: Uint8Array): SubmitAnswer {
    if (
      this.#waiting.length >= this.#limits.waitingCommands ||
      this.#waitingBytes >= this.#limits.waitingBytes
    ) {
      return { kind: 'refused', reason: 'full' };
    }
    const id = submissionId(this.#nextId);
    this.#nextId += 1;
    this.#waiting.push(this.#keeper.keep(id, command));
    this.#waitingBytes += command.length;
    return { kind: 'accepted', id };
  }

  withdraw(id: SubmissionId): 'withdrawn' | 'in-doubt' {
    const first = this.#waiting.at(0);
    // IDs in the queue follow one another without a gap, so the place is known.
    const item = first === undefined ? undefined : this.#waiting.at(id - first.id);
    if (item === undefined || item.standing === 'withdrawn') return 'in-doubt';
    item.standing = 'withdrawn';
    this.#waitingBytes -= bytesOf(item);
    this.#dropWithdrawn();
    return 'withdrawn';
  }

  /** From now on commands are numbered under this incarnation, from 1. */
  begin(incarnation: Incarnation): void {
    this.#incarnation = incarnation;
    this.#appliedSeq = 0;
    this.#sentSeq = 0;
    this.#pacing.resendAfter(0);
  }

  /** The incarnation is over: nothing that was not applied ever will be. Returns all of it, in order. */
  end(): readonly SubmissionId[] {
    const waiting = this.#waiting.items().filter(({ standing }) => standing === 'kept');
    const voided = [...this.numbered, ...waiting.map(({ id }) => id)];
    this.#window.clear();
    this.#waiting.clear();
    this.#waitingBytes = 0;
    this.#windowBytes = 0;
    this.#pacing.resendAfter(0);
    this.#incarnation = null;
    return voided;
  }

  /** This node's replica has applied its command of this number. Returns whose it was. */
  applied(seq: number): SubmissionId {
    const item = this.#window.at(0);
    if (item === undefined || seq !== this.#appliedSeq + 1) {
      throw new Error(
        `command ${seq} of ${this.#node} was applied, but the window starts at ${this.#appliedSeq} with ${this.#window.length} in it`,
      );
    }
    this.#window.shift();
    this.#windowBytes -= bytesOf(item);
    this.#keeper.release(item);
    this.#appliedSeq = seq;
    if (this.#sentSeq < seq) this.#sentSeq = seq;
    this.#pacing.applied(seq, this.#waiting.length);
    return item.id;
  }

  /** Something may have been lost on the way: everything not yet applied is handed out again. */
  doubt(): void {
    this.#sentSeq = this.#appliedSeq;
    this.#pacing.resendAfter(this.#sentSeq);
  }

  /** The leader has everything below `expected` and misses what follows. */
  resendFrom(expected: number): void {
    this.#sentSeq = Math.max(this.#appliedSeq, Math.min(this.#sentSeq, expected - 1));
    this.#pacing.resendAfter(this.#sentSeq);
  }

  /**
   * This node's replica jumped over its commands up to this number: they were applied, but this node has no results. Returns their
   * submissions, in order.
   */
  jumpedTo(seq: number): readonly SubmissionId[] {
    const unseen: SubmissionId[] = [];
    while (this.#appliedSeq < seq) unseen.push(this.applied(this.#appliedSeq + 1));
    return unseen;
  }

  /** Those that have a number and have not been seen applied, in order. */
  get numbered(): readonly SubmissionId[] {
    return this.#window.items().map(({ id }) => id);
  }

  /**
   * The next batch to send to the leader, or null, in the format that is written now; `next-input` if it leaves with whatever comes
   * in next. Gives numbers to waiting commands as far as the window has room.
   */
  nextBatch(format: BatchFormat = FIRST_BATCH_FORMAT): CommandBatch | 'next-input' | null {
    if (this.#incarnation === null) return null;
    const pace = this.#pacing.next(this.#waiting.length, this.#waitingBytes);
    if (pace !== 'go') return pace === 'gather' ? null : pace;
    const firstSeq = this.#sentSeq + 1;
    const pieces = new BatchPieces();
    let bytes = 0;
    while (
      pieces.commands < this.#limits.batchCommands &&
      (bytes < this.#limits.batchBytes || pieces.commands === 0)
    ) {
      const place = this.#sentSeq - this.#appliedSeq;
      const item = this.#window.at(place) ?? this.#number();
      if (item === undefined) break;
      if (pieces.commands > 0 && bytes + bytesOf(item) > this.#limits.batchBytes) break;
      pieces.add(item);
      bytes += bytesOf(item);
      this.#sentSeq += 1;
    }
    if (pieces.commands === 0) return null;
    this.#pacing.sent(this.#sentSeq, pieces.commands);
    return format.encode(this.#node, this.#incarnation, firstSeq, pieces.commands, pieces.finish());
  }

  #number(): KeptCommand | undefined {
    if (this.#window.length >= this.#limits.windowCommands) return undefined;
    if (this.#windowBytes >= this.#limits.waitingBytes) return undefined;
    this.#dropWithdrawn();
    const item = this.#waiting.shift();
    if (item === undefined) return undefined;
    this.#waitingBytes -= bytesOf(item);
    this.#windowBytes += bytesOf(item);
    this.#window.push(item);
    return item;
  }

  /** Frees the room of withdrawn commands at the front of the queue: without a leader nothing else would. */
  #dropWithdrawn(): void {
    for (let first = this.#waiting.at(0); first?.standing === 'withdrawn'; first = this.#waiting.at(0)) {
      this.#waiting.shift();
      this.#keeper.release(first);
    }
  }
}

/**
 * While so many batches are on their way, commands gather for the next one: a batch costs every node a write, a sync and two
 * messages however small it is, and one that is sent before the last has come back is smaller.
 */
const OPEN_BATCHES = 1;
/** So many commands do not wait for others: they bear that cost, and the nodes work on them while the last batch is synced. */
const ENOUGH_COMMANDS = 128;

/** `gather`: not before a batch has come back, or more commands are there. `next-input`: not yet, but whatever comes in next. */
type Pace = 'go' | 'gather' | 'next-input';

export interface BatchLimits {
  /** Commands in one batch, and so in one entry of the log. */
  readonly batchCommands: number;
  /** Bytes of commands in one batch; one command is taken however large. */
  readonly batchBytes: number;
}

interface OpenBatch {
  /** The number of its last command. */
  readonly lastSeq: number;
  readonly commands: number;
}

/**
 * When a node's next batch leaves: as soon as none is on its way, or it is large enough. Clients that have just been answered often
 * send their next command at once. A batch that left before these arrive would be half as large. So if fewer commands wait than can
 * be expected soon, the batch waits for one more input, whatever that is.
 */
export class BatchPacing {
  readonly #limits: BatchLimits;
  /** Handed out since the last doubt and not applied. */
  #open: OpenBatch[] = [];
  /** How many commands can be expected soon: those that wait, and one from each client that the last batch answered. 0 once that was waited for. */
  #expected = 0;

  constructor(limits: BatchLimits) {
    this.#limits = limits;
  }

  /** Decides about the commands that wait for a number. */
  next(waitingCommands: number, waitingBytes: number): Pace {
    const { batchBytes, batchCommands } = this.#limits;
    if (waitingBytes >= batchBytes || waitingCommands >= Math.min(ENOUGH_COMMANDS, batchCommands))
      return 'go';
    if (this.#open.length >= OPEN_BATCHES) return 'gather';
    if (waitingCommands === 0 || waitingCommands >= this.#expected) return 'go';
    this.#expected = 0;
    return 'next-input';
  }

  /** A batch was handed out. */
  sent(lastSeq: number, commands: number): void {
    this.#open.push({ lastSeq, commands });
    this.#expected = 0;
  }

  /** The command of this number was applied, while so many wait. */
  applied(seq: number, waitingCommands: number): void {
    const [oldest] = this.#open;
    if (oldest?.lastSeq !== seq) return;
    this.#open.shift();
    this.#expected = oldest.commands + waitingCommands;
  }

  /** Batches that hold later commands than this one are handed out again. */
  resendAfter(seq: number): void {
    this.#open = this.#open.filter(({ lastSeq }) => lastSeq <= seq);
    this.#expected = 0;
  }
}

const SLAB_BYTES = 64 * 1024;
const LENGTH_BYTES = 4;
/** Slabs without commands that are kept for those to come. */
const MAX_SPARE = 64;

/** Commands lie in it one behind the other. */
interface CommandSlab {
  readonly bytes: Uint8Array;
  /** How many of them are still kept. */
  commands: number;
}

/** A submitted command. From `from` to `to` its bytes lie in `slab` as a batch holds them: u32 length, bytes. */
interface KeptCommand {
  readonly id: SubmissionId;
  readonly slab: CommandSlab;
  readonly from: number;
  readonly to: number;
  standing: 'kept' | 'withdrawn';
}

/** Bytes of the command itself, without the length before it. */
const bytesOf = ({ from, to }: KeptCommand): number => to - from - LENGTH_BYTES;

/**
 * Keeps the bytes of commands, each behind the one before it in large slabs: what was submitted one after the other goes
 * into a batch as one piece. When the last command of a slab is let go, others take its place: memory that is new to a process costs time.
 */
export class CommandKeeper {
  readonly #spare: CommandSlab[] = [];
  #slab = newSlab(SLAB_BYTES);
  #used = 0;

  /** Copies the bytes. */
  keep(id: SubmissionId, command: Uint8Array): KeptCommand {
    const from = this.#room(LENGTH_BYTES + command.length);
    const slab = this.#slab;
    const { bytes } = slab;
    const { length } = command;
    bytes[from] = length;
    bytes[from + 1] = length >>> 8;
    bytes[from + 2] = length >>> 16;
    bytes[from + 3] = length >>> 24;
    bytes.set(command, from + LENGTH_BYTES);
    slab.commands += 1;
    return { id, slab, from, to: this.#used, standing: 'kept' };
  }

  /** The command is not needed any more, nor is any piece of a batch that was made of it. */
  release({ slab }: KeptCommand): void {
    slab.commands -= 1;
    const isFree = slab.commands === 0 && slab !== this.#slab && slab.bytes.length === SLAB_BYTES;
    if (isFree && this.#spare.length < MAX_SPARE) this.#spare.push(slab);
  }

  #room(bytes: number): number {
    if (this.#used + bytes > this.#slab.bytes.length) {
      const spare = bytes > SLAB_BYTES ? undefined : this.#spare.pop();
      this.#slab = spare ?? newSlab(Math.max(SLAB_BYTES, bytes));
      this.#used = 0;
    }
    const from = this.#used;
    this.#used += bytes;
    return from;
  }
}

const newSlab = (bytes: number): CommandSlab => ({ bytes: uncountedBytes(bytes), commands: 0 });

/** The commands of one batch as few pieces of bytes: those that lie next to each other are one. */
export class BatchPieces {
  readonly #pieces: Uint8Array[] = [];
  #slab: CommandSlab | null = null;
  #from = 0;
  #to = 0;
  #commands = 0;

  get commands(): number {
    return this.#commands;
  }

  add({ slab, from, to }: KeptCommand): void {
    this.#commands += 1;
    if (slab !== this.#slab || from !== this.#to) {
      this.#endPiece();
      this.#slab = slab;
      this.#from = from;
    }
    this.#to = to;
  }

  /** All pieces, in order. Nothing is added any more. */
  finish(): readonly Uint8Array[] {
    this.#endPiece();
    return this.#pieces;
  }

  #endPiece(): void {
    if (this.#slab !== null) this.#pieces.push(this.#slab.bytes.subarray(this.#from, this.#to));
  }
}
