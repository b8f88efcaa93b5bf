import type { EntriesRead, EntryId } from '../../../src/raft/storage/log-reader.ts';

/** Faults of the reads of one node's log entries. They leave its writes and other files alone. */
export class LogReads {
  stall: 'fail' | 'hang' | null = null;
  /** The index of an entry that cannot be read. */
  damagedIndex: number | null = null;
  #hanging: (() => void)[] = [];
  readonly #later: (afterUs: number, act: () => void) => void;

  /** `later` runs an event of the current process. */
  constructor(later: (afterUs: number, act: () => void) => void) {
    this.#later = later;
  }

  /** Runs `read`, unless a fault answers or holds it. */
  read(wanted: readonly EntryId[], done: EntriesRead, read: () => void): void {
    if (this.stall === 'hang') this.#hanging.push(read);
    else if (this.stall === 'fail') this.#later(50, () => done(null, 'for-now'));
    else if (wanted.some(({ index }) => index === this.damagedIndex)) this.#later(50, () => done(null));
    else read();
  }

  resume(): void {
    this.stall = null;
    for (const read of this.#hanging.splice(0)) this.#later(1, read);
  }

  processEnded(): void {
    this.#hanging = [];
    this.damagedIndex = null;
  }
}
