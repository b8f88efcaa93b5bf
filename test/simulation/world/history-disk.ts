import { crc32 } from 'node:zlib';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { searchTextsOf } from '../../../src/chat/state/messages/search-texts.ts';
import { HistoryFile, type HistoryFileSizes } from '../../../src/disk/history-file.ts';
import { HistoryKeeper } from '../../../src/node/history/history-keeper.ts';
import { MemoryFile, type Misread } from '../../support/memory-file.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import type { Stream } from './dice.ts';
import type { Access, FileStalls } from './file-stalls.ts';
import { MS } from './settings.ts';

/** Short enough for deleted text to be erased, and its space reused, within a run. */
const SWEEP_EVERY_MS = 70;
/**
 * The keeper is not polled once reads have been pending for this long. The product sweeps once an hour, so no
 * read outlasts the sweeps that release its bytes.
 */
const MAX_READING_MS = 2 * SWEEP_EVERY_MS;
/** How many of the slabs that the file lent to a reader are watched for changes. */
const WATCHED_SLABS = 8;

/** The history files of one machine. Each of its processes gets a new file with random sizes. */
export class HistoryDisk {
  /** Why the present process must stop; null if no read has failed. */
  failure: Error | null = null;
  /** Faults strike only the node's own reads, and not those of the simulator's observers. */
  isNodeActing = false;
  readonly #stream: Stream;
  readonly #later: (afterUs: number, complete: () => void) => void;
  readonly #stalls: FileStalls;
  /** The slabs that were last read whole, with their checksums at that time. */
  #lent: { readonly slab: Uint8Array; readonly checksum: number }[] = [];
  #pendingReads = 0;
  /** The time of the last poll without a pending read. */
  #notReadingAtMs = 0;
  #raw = new MemoryFile();
  #keeper: HistoryKeeper | null = null;
  #next: Misread | null = null;
  #hasMisread = false;

  constructor(stream: Stream, later: (afterUs: number, complete: () => void) => void, stalls: FileStalls) {
    this.#stalls = stalls;
    this.#stream = stream;
    this.#later = later;
  }

  set isFull(isFull: boolean) {
    this.#raw.isFull = isFull;
  }

  /** Makes the next read go wrong in this way; null cancels that. */
  misreadNext(how: Misread | null): void {
    this.#next = how;
  }

  /** Creates the file for a starting process. */
  open(machine: () => ChatMachine, isSnapshotOpen: () => boolean): HistoryFile {
    const later = (complete: () => void): void => this.#later(20 + this.#stream.skewed(5 * MS), complete);
    const call = (complete: () => void, access: Access): void => {
      if (access === 'reads') this.#pendingReads += 1;
      later(() => this.#complete(complete, access));
    };

    const { isFull } = this.#raw;
    this.#raw = Object.assign(new MemoryFile(call), { isFull, misread: () => this.#takeMisread() });
    this.failure = null;
    this.#pendingReads = 0;
    this.#lent = [];
    this.#hasMisread = false;

    // A read may fail only after an injected misread.
    const onFailure = (error: Error): void => {
      if (!this.#hasMisread) throw new BrokenInvariant('A Sound History File Is Read', error.message);
      machine().poison(error);
      this.failure = error;
    };
    const file = new HistoryFile(this.#raw, onFailure, this.#drawSizes());
    this.#keeper = new HistoryKeeper({
      file,
      messages: () => machine().coldMessages,
      prepare: (slab, done) => {
        this.#lent = [...this.#lent, { slab, checksum: crc32(slab) }].slice(-WATCHED_SLABS);
        later(() => done(searchTextsOf(slab)));
      },
      sweepEveryMs: SWEEP_EVERY_MS,
      isSnapshotOpen,
    });
    return file;
  }

  poll(nowMs: number): void {
    if (this.#lent.some(({ slab, checksum }) => crc32(slab) !== checksum))
      throw new BrokenInvariant(
        'Lent Bytes Never Change',
        'the history file reused memory that it gave to a reader',
      );

    if (this.#pendingReads === 0) this.#notReadingAtMs = nowMs;
    if (nowMs - this.#notReadingAtMs > MAX_READING_MS) return;
    // A busy node prepares no searches, so the read that stalls can be one that erases deleted text.
    this.#keeper?.poll(nowMs, this.#stalls.isStalled('history', 'reads') ? 'busy' : 'idle');
  }

  /** Completes a call, as soon as the file does not stall. */
  #complete(complete: () => void, access: Access): void {
    const waitUs = this.#stalls.hold('history', access);
    if (waitUs > 0) return this.#later(waitUs, () => this.#complete(complete, access));
    if (access === 'reads') this.#pendingReads -= 1;
    complete();
  }

  #takeMisread(): Misread | null {
    const how = this.isNodeActing ? this.#next : null;
    if (how === null) return null;
    this.#next = null;
    this.#hasMisread = true;
    return how;
  }

  #drawSizes(): HistoryFileSizes {
    const stream = this.#stream;
    return {
      slabBytes: stream.pick([150, 600, 2_000]),
      warmBytes: stream.pick([0, 0, 1_000]),
      pageBytes: stream.pick([32, 128, 512]),
      cachedPages: stream.pick([1, 8, 64]),
    };
  }
}
