import { plain } from '../core/copy.ts';
import type { SealEntry } from '../core/entry.ts';
import type { Term } from '../core/ids.ts';
import type { Input } from '../core/input.ts';
import type { Random } from '../core/random.ts';
import { Tape, type Recorded } from './tape.ts';

/** A stretch of a core's life: its state, and what it was told from there on. */
export interface Segment<Told = Recorded> {
  /** Counted from the start of the process. One that is missing was dropped. */
  readonly number: number;
  readonly copy: string;
  /** Also what it was answered in each step: the numbers that it drew, and the sizes of the entries that it made. */
  readonly told: Told;
}

/** What a node tells of its core. */
export interface Recording {
  /** In any order. */
  readonly segments: readonly Segment[];
  /** The state after the last input. */
  readonly copy: string;
}

/** What is kept: the newest, and those around the last change of term, however long ago that was. */
const NEWEST = 8;
const BEFORE_CHANGE = 1;
const AFTER_CHANGE = 2;

interface Core {
  readonly term: Term;
  copy(): string;
}

/** Remembers the last inputs of a core, so that it can be run again from any segment's start. */
export class FlightRecorder {
  #core: Core | null = null;
  #segments: Segment<Tape>[] = [];
  #aroundChange: Segment<Tape>[] = [];
  #now: Segment<Tape> | null = null;
  #term = 0;
  #afterChange = AFTER_CHANGE;
  #turnMs = 0;
  #isTimeTold = false;

  /** To be called before the first input. */
  begin(core: Core): void {
    this.#core = core;
    this.#term = core.term;
  }

  /** All inputs of a turn have its time: the clock is looked at no more often than without this. */
  turnBegins(atMs: number): void {
    this.#turnMs = atMs;
    this.#isTimeTold = false;
  }

  readonly hears = (input: Input): void => {
    if (this.#core === null) return;
    const { told } = this.#now === null || this.#now.told.isFull ? this.#beginSegment(this.#core) : this.#now;
    if (this.#core.term !== this.#term) this.#termChanged(this.#core.term);
    if (!this.#isTimeTold) told.time(this.#turnMs);
    this.#isTimeTold = true;
    told.input(input);
  };

  drawing(random: Random): Random {
    return { below: (bound) => this.#answer(random.below(bound)) };
  }

  sealing(seal: SealEntry): SealEntry {
    return (term, index, proposal) => {
      const entry = seal(term, index, proposal);
      this.#answer(entry.bytes.length);
      return entry;
    };
  }

  /** As JSON: see `Recording`. */
  toText(core: Core): string {
    const segments = [...new Set([...this.#aroundChange, ...this.#segments])];
    return JSON.stringify({ segments, copy: core.copy() }, plain);
  }

  #answer(value: number): number {
    this.#now?.told.number(value);
    return value;
  }

  #beginSegment(core: Core): Segment<Tape> {
    const segment = { number: (this.#now?.number ?? 0) + 1, copy: core.copy(), told: new Tape() };
    this.#now = segment;
    this.#isTimeTold = false;
    this.#segments.push(segment);
    if (this.#segments.length > NEWEST) this.#segments.shift();
    if (this.#afterChange < AFTER_CHANGE) this.#aroundChange.push(segment);
    this.#afterChange += 1;
    return segment;
  }

  #termChanged(term: Term): void {
    this.#term = term;
    this.#aroundChange = this.#segments.slice(-1 - BEFORE_CHANGE);
    this.#afterChange = 0;
  }
}
