import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { searchTextsOf } from '../../../src/chat/state/messages/search-texts.ts';
import { HistoryFile, type HistoryFileSizes } from '../../../src/disk/history-file.ts';
import { HistoryKeeper } from '../../../src/node/history/history-keeper.ts';
import { MemoryFile, type Misread } from '../../support/memory-file.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import type { Stream } from './dice.ts';
import { MS } from './settings.ts';

/** Short enough for deleted text to be erased, and its space reused, within a run. */
const SWEEP_EVERY_MS = 70;

/** The history files of one machine. Each of its processes gets a new file with random sizes. */
export class HistoryDisk {
  /** Why the present process must stop; null if no read has failed. */
  failure: Error | null = null;
  /** Faults strike only the node's own reads, and not those of the simulator's observers. */
  isNodeActing = false;
  readonly #stream: Stream;
  readonly #later: (afterUs: number, complete: () => void) => void;
  #raw = new MemoryFile();
  #keeper: HistoryKeeper | null = null;
  #next: Misread | null = null;
  #hasMisread = false;

  constructor(stream: Stream, later: (afterUs: number, complete: () => void) => void) {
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
  open(machine: () => ChatMachine): HistoryFile {
    const later = (complete: () => void): void => this.#later(20 + this.#stream.skewed(5 * MS), complete);
    const { isFull } = this.#raw;
    this.#raw = Object.assign(new MemoryFile(later), { isFull, misread: () => this.#takeMisread() });
    this.failure = null;
    this.#hasMisread = false;
    const onFailure = (error: Error): void => {
      if (!this.#hasMisread) throw new BrokenInvariant('A Sound History File Is Read', error.message);
      machine().poison(error);
      this.failure = error;
    };
    const file = new HistoryFile(this.#raw, onFailure, this.#drawSizes());
    this.#keeper = new HistoryKeeper({
      file,
      messages: () => machine().coldMessages,
      prepare: (slab, done) => later(() => done(searchTextsOf(slab))),
      sweepEveryMs: SWEEP_EVERY_MS,
    });
    return file;
  }

  poll(nowMs: number): void {
    this.#keeper?.poll(nowMs, 'idle');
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
