/*
 * The flight recorder keeps the recent inputs of a Raft core (the algorithm without I/O). The core is
 * deterministic, so `conclave replay` can reproduce a failure from them.
 *
 * A *step* is the core's handling of one input. Inputs are encoded on a *tape* of limited size. A tape and
 * the core's state before and after it form a *segment*, and the retained segments form a *recording*.
 * A segment also holds a checksum of each step's effects, by which a replay detects a faulty node.
 */

import packageJson from '../../../package.json' with { type: 'json' };
import type { Effect } from '../core/effect.ts';
import type { NodeId, Term } from '../core/ids.ts';
import type { Input } from '../core/input.ts';
import type { ReadMembership } from '../core/membership.ts';
import { EffectsChecksum } from './effects-checksum.ts';
import { MAX_INPUTS, Tape, type TapeContents } from './tape.ts';

/** Changes when an earlier release could no longer read a recording. */
export const RECORDING_FORMAT = 1;

/** The release of this Raft core. The build copies it into `conclave` and `conclave-raft`. */
export const CORE_RELEASE: string = packageJson.version;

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
  /** The `EffectsChecksum` after each step. A step that threw has none. */
  readonly checksums: readonly number[];
}

/**
 * The last inputs of one node's core. It holds times, sizes and the names of members, but no content of
 * entries.
 */
export interface Recording {
  readonly format: number;
  /** The node's `CORE_RELEASE`. */
  readonly release: string;
  readonly server: NodeId;
  /** Added to a time on a tape, this gives the node's wall clock. */
  readonly clockMs: number;
  /** The invariant error with which the node stopped; null if it was running. */
  readonly error: string | null;
  /** Set if the driver or the storage threw `error`, so that a replay of the core cannot throw it again. */
  readonly isErrorOutsideCore?: boolean;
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
  readonly log: { readonly lastIndex: number };
  copy(): string;
}

/** A segment in memory. `end` is null while it is still being recorded. */
interface OpenSegment {
  readonly number: number;
  readonly start: string;
  readonly tape: Tape;
  readonly checksum: EffectsChecksum;
  /** The checksum after each of the `steps` finished steps. */
  readonly checksums: Int32Array;
  steps: number;
  end: string | null;
}

/** Keeps the last inputs of a core, so that it can be replayed from the start of any segment. */
export class FlightRecorder {
  readonly #server: NodeId;
  readonly #readMembership: ReadMembership;
  #core: Core | null = null;
  readonly #segments: OpenSegment[] = [];
  #aroundTermChange: OpenSegment[] = [];
  /** The segment of the running step. Calls into the core between steps are not recorded. */
  #stepSegment: OpenSegment | null = null;
  #coreError: string | null = null;
  #term = 0;
  /** Starts at its limit, so that no segment is kept for a change of term before there is one. */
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
    const segment = last === undefined || last.tape.isFull ? this.#beginSegment(this.#core, last) : last;
    const { tape } = segment;
    if (this.#core.term !== this.#term) this.#termChanged(this.#core.term);

    // The time is recorded only before the first input of a turn or a segment.
    if (!this.#isTimeRecorded) tape.time(this.#turnMs);
    this.#isTimeRecorded = true;
    tape.input(input);
    this.#stepSegment = segment;
  };

  /**
   * Records and returns a number that the core gets from outside during a step, such as a random draw or a
   * size.
   */
  readonly recordValue = (value: number): number => {
    this.#stepSegment?.tape.number(value);
    return value;
  };

  /** Records and returns a random number that is below `bound`. */
  recordDraw(bound: number, value: number): number {
    this.#stepSegment?.checksum.addRandomRange(bound);
    return this.recordValue(value);
  }

  /** Records the checksum of the effects at the end of a step. */
  endStep(effects: readonly Effect[]): void {
    const segment = this.#stepSegment;
    if (segment === null) return;

    segment.checksums[segment.steps] = segment.checksum.addStep(effects);
    segment.steps += 1;
    this.#stepSegment = null;
  }

  /** Ends a step in which the core threw. */
  failStep(error: string): void {
    this.#coreError = error;
    this.#stepSegment = null;
  }

  /** The next step begins a new segment. Tests use this to replay from any state. */
  endSegment(): void {
    this.#segments.at(-1)?.tape.close();
  }

  /** Returns the kept segments. For `clockMs` and `error`, see `Recording`. */
  recording(clockMs: number, error: string | null = null): Recording {
    // A segment may be in both lists. The one that is still being recorded ends with the current state.
    const kept = new Set([...this.#aroundTermChange, ...this.#segments]);
    const segments = [...kept].map(({ number, start, tape, end, checksums, steps }) => ({
      number,
      start,
      tape: tape.recorded(this.#readMembership),
      end: end ?? this.#core?.copy() ?? start,
      checksums: [...checksums.subarray(0, steps)],
    }));

    return {
      format: RECORDING_FORMAT,
      release: CORE_RELEASE,
      server: this.#server,
      clockMs,
      error: error ?? this.#coreError,
      isErrorOutsideCore: error !== null && this.#coreError === null,
      segments,
    };
  }

  #beginSegment(core: Core, last: OpenSegment | undefined): OpenSegment {
    const segment = {
      number: (last?.number ?? 0) + 1,
      start: core.copy(),
      tape: new Tape(),
      checksum: new EffectsChecksum(core.log.lastIndex),
      checksums: new Int32Array(MAX_INPUTS),
      steps: 0,
      end: null,
    };
    if (last !== undefined) last.end = segment.start;
    this.#isTimeRecorded = false;

    this.#segments.push(segment);
    if (this.#segments.length > NEWEST_SEGMENTS) this.#segments.shift();

    // The first segments after a change of term are also kept in a list that only the next change replaces.
    if (this.#segmentsSinceTermChange < SEGMENTS_AFTER_TERM_CHANGE) this.#aroundTermChange.push(segment);
    this.#segmentsSinceTermChange += 1;
    return segment;
  }

  /** Keeps the current segment and those just before it, in place of those around the previous change. */
  #termChanged(term: Term): void {
    this.#term = term;
    this.#aroundTermChange = this.#segments.slice(-1 - SEGMENTS_BEFORE_TERM_CHANGE);
    this.#segmentsSinceTermChange = 0;
  }
}
