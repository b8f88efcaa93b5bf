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
  readonly visits: number;
  readonly heartbeatMs?: number;
  readonly latency?: number;
  readonly release?: string;
}

/** The conversations in which the user of a visit has unread lines. */
export const VISITED = { rooms: 30, directConversations: 10 } as const;

/** The milliseconds that one user has waited, by what for. */
export type Visit = Readonly<Record<string, number>>;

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

export interface TeamDay {
  readonly phases: readonly Phase[];
  readonly visits: readonly Visit[];
}

export type RunTeam = (
  options: TeamOptions,
  say: (line: string) => void,
  signal: AbortSignal,
) => Promise<TeamDay>;
