/* The options and the results of the benchmark `team`. */

import type { Counters } from './node-counters.ts';

/** The flags in `command.ts` describe these. */
export interface TeamOptions {
  readonly pages: number;
  readonly viewers: number;
  readonly idleMs: number;
  readonly lines: number;
  readonly direct: number;
  readonly missed: number;
  readonly paceMs: number;
  readonly restMs: number;
  readonly heartbeatMs?: number;
}

/** One part of the day. */
export interface Phase {
  readonly name: string;
  /** What its cost is divided by, and how many of that it had. */
  readonly unit: 'hour' | 'line' | 'message' | 'page';
  readonly units: number;
  readonly seconds: number;
  readonly counted: Counters;
  /** From sending to each recipient. In the morning, from opening the pages until each has read the room. */
  readonly latenciesMs: readonly number[];
}

export type RunTeam = (
  options: TeamOptions,
  say: (line: string) => void,
  signal: AbortSignal,
) => Promise<readonly Phase[]>;
