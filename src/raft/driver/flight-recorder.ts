/*
 * The flight recorder keeps the recent inputs of a Raft core (the algorithm without I/O). The core is
 * deterministic, so `conclave replay` can reproduce a failure from them.
 *
 * A *step* is the core's handling of one input. Inputs are encoded on a *tape* of limited size. A tape and
 * the core's state before and after it form a *segment*, and the retained segments form a *recording*.
 */

import type { NodeId, Term } from '../core/ids.ts';
import type { Input } from '../core/input.ts';
import type { ReadMembership } from '../core/membership.ts';
import { Tape, type TapeContents } from './tape.ts';

/** Changes when an earlier release could no longer read a recording. */
export const RECORDING_FORMAT = 1;

/**
 * One part of a recording. It holds the core's state at its start (as JSON), the encoded inputs (the `tape`),
 * and the resulting state.
 */
export interface Segment {
  /** Counted from the start of the process. A gap in the numbers means that segments were dropped. */
  readonly number: number;
  readonly start: string;
  readonly tape: TapeContents;
  readonly end: string;
}

/**
 * The last inputs of one node's core. It holds times, sizes and the names of members, but no content of
 * entries.
 */
export interface Recording {
  readonly format: number;
  readonly server: NodeId;
  /** Added to a time on a tape, this gives the node's wall clock. */
  readonly clockMs: number;
  /** The invariant error with which the node stopped; null if it was running. */
  readonly error: string | null;
  /** The oldest first. */
  readonly segments: readonly Segment[];
}

/**
 * How many segments are kept: the newest ones, and those before and after the last change of term, however
 * long ago that was.
 */
const NEWEST_SEGMENTS = 8;
const SEGMENTS_BEFORE_TERM_CHANGE = 1;
const SEGMENTS_AFTER_TERM_CHANGE = 2;

/** What the recorder needs of the core. `copy` returns its whole state as JSON. */
interface Core {
  readonly term: Term;
  copy(): string;
}

/** A segment in memory. `end` is null while it is still being recorded. */
interface OpenSegment {
  readonly number: number;
  readonly start: string;
  readonly tape: Tape;
  end: string | null;
}

/** Keeps the last inputs of a core, so that it can be replayed from the start of any segment. */
export class FlightRecorder {
  readonly #server: NodeId;
  readonly #readMembership: ReadMembership;
  #core: Core | null = null;
  readonly #segments: OpenSegment[] = [];
  #aroundTermChange: OpenSegment[] = [];
  /** The tape of the running step. Calls into the core between steps are not recorded. */
  #stepTape: Tape | null = null;
  #term = 0;
  #segmentsSinceTermChange = SEGMENTS_AFTER_TERM_CHANGE;
  /** The start time of this turn (one pass over the queued inputs), and whether the tape has recorded it. */
  #turnMs = 0;
  #isTimeRecorded = false;

  constructor(server: NodeId, readMembership: ReadMembership) {
    this.#server = server;
    this.#readMembership = readMembership;
  }

  /** To be called before the first input. */
  begin(core: Core): void {
    this.#core = core;
    this.#term = core.term;
  }

  /** Sets the timestamp for all inputs of this turn, so that recording never reads the clock. */
  beginTurn(atMs: number): void {
    this.#turnMs = atMs;
    this.#isTimeRecorded = false;
  }

  /** Records the input at the start of a step. */
  readonly recordInput = (input: Input): void => {
    if (this.#core === null) return;
    const last = this.#segments.at(-1);
    const { tape } = last === undefined || last.tape.isFull ? this.#beginSegment(this.#core, last) : last;
    if (this.#core.term !== this.#term) this.#termChanged(this.#core.term);
    if (!this.#isTimeRecorded) tape.time(this.#turnMs);
    this.#isTimeRecorded = true;
    tape.input(input);
    this.#stepTape = tape;
  };

  /**
   * Records and returns a number that the core gets from outside during a step, such as a random draw or a
   * size.
   */
  readonly recordValue = (value: number): number => {
    this.#stepTape?.number(value);
    return value;
  };

  endStep(): void {
    this.#stepTape = null;
  }

  /** The next step begins a new segment. Tests use this to replay from any state. */
  endSegment(): void {
    this.#segments.at(-1)?.tape.close();
  }

  /** Returns the kept segments. For `clockMs` and `error`, see `Recording`. */
  recording(clockMs: number, error: string | null = null): Recording {
    const segments = [...new Set([...this.#aroundTermChange, ...this.#segments])].map(
      ({ number, start, tape, end }) => ({
        number,
        start,
        tape: tape.recorded(this.#readMembership),
        end: end ?? this.#core?.copy() ?? start,
      }),
    );
    return { format: RECORDING_FORMAT, server: this.#server, clockMs, error, segments };
  }

  #beginSegment(core: Core, last: OpenSegment | undefined): OpenSegment {
    const segment = { number: (last?.number ?? 0) + 1, start: core.copy(), tape: new Tape(), end: null };
    if (last !== undefined) last.end = segment.start;
    this.#isTimeRecorded = false;
    this.#segments.push(segment);
    if (this.#segments.length > NEWEST_SEGMENTS) this.#segments.shift();
    if (this.#segmentsSinceTermChange < SEGMENTS_AFTER_TERM_CHANGE) this.#aroundTermChange.push(segment);
    this.#segmentsSinceTermChange += 1;
    return segment;
  }

  #termChanged(term: Term): void {
    this.#term = term;
    this.#aroundTermChange = this.#segments.slice(-1 - SEGMENTS_BEFORE_TERM_CHANGE);
    this.#segmentsSinceTermChange = 0;
  }
}
