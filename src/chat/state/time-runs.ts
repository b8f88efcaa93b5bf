/*
 * Finds a conversation's lines by their times. Times usually rise with IDs. But once a clock that was ahead
 * is corrected, the next line is dated before the previous one. The conversation records that line as a
 * "setback". Its setbacks divide it into "runs", and within each run times rise.
 *
 *     ID     4     5     6     7     8
 *     year   2026  2027  2027  2026  2026      Line 7 is a setback. The runs are 4 to 6, and 7 to 8.
 */

import { MINUTE_MS } from '../../base/units.ts';
import type { ConversationIndex, MessageId } from '../ids.ts';
import type { ChatState } from './chat-state.ts';

/**
 * How far a conversation's last line may be ahead of the clock before the next line is a setback. A smaller
 * lead comes from a burst or from the drift of clocks, and passes by itself.
 */
export const MAX_LEAD_MS = MINUTE_MS;
/**
 * A conversation with this many setbacks gets no further one until all lines of a run are gone. Meanwhile a
 * new line is dated after the previous one. Forgetting a setback instead would break every binary search.
 */
export const MAX_SETBACKS = 32;

/** The IDs from `first` up to, but excluding, `below`. */
export interface Run {
  readonly first: number;
  readonly below: number;
}

const ALL_LINES: Run = { first: 0, below: Infinity };
const ONE_RUN: readonly Run[] = [ALL_LINES];

/** The conversation's runs, by ascending ID. */
export function runsOf({ conversations }: ChatState, index: ConversationIndex): readonly Run[] {
  const setbacks = conversations.table.get(index)?.setbacks ?? null;
  if (setbacks === null) return ONE_RUN;
  return [0, ...setbacks].map((first, at) => ({ first, below: setbacks[at] ?? Infinity }));
}

/** The setbacks that still divide stored lines: their run has a line, and so does an earlier run. */
export function neededSetbacks({ conversations }: ChatState, index: ConversationIndex): readonly MessageId[] {
  const setbacks = conversations.table.get(index)?.setbacks ?? [];
  const lines = conversations.lines.of(index);

  return setbacks.filter((setback, at) => {
    const [first] = lines.after(setback - 1, 1);
    const hasLine = first !== undefined && first < (setbacks[at + 1] ?? Infinity);
    return hasLine && first !== lines.first;
  });
}

/**
 * Finds the first line of a run that was written at this time or later. If there is none, it returns the line
 * after the run, or else an ID above all others. It is a binary search over IDs; since IDs have gaps, each
 * step probes the conversation's first line at or after the midpoint.
 */
export function firstLineSince(
  state: ChatState,
  index: ConversationIndex,
  wallTimeMs: number,
  run = runNearest(state, index, wallTimeMs),
): number {
  const aboveAll = state.messages.length + 1;
  const lines = state.conversations.lines.of(index);
  const firstFrom = (id: number): MessageId | undefined => lines.after(id - 1, 1)[0];

  // The lines below `low` are earlier than the time, and those from `high` on are not.
  let low = Math.max(run.first, lines.first ?? aboveAll);
  let high = Math.min(run.below, aboveAll);
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const id = firstFrom(middle);
    const isEarlier =
      id !== undefined && id < high && (state.messages.line(id)?.wallTimeMs ?? 0) < wallTimeMs;
    if (isEarlier) low = id + 1;
    else high = middle;
  }

  return firstFrom(high) ?? aboveAll;
}

/**
 * The run with the line that is closest to this time. A client that pages by the time of a line thus
 * continues at that line, even if other runs cover the time too.
 */
function runNearest(state: ChatState, index: ConversationIndex, wallTimeMs: number): Run {
  const runs = runsOf(state, index);
  if (runs.length === 1) return ALL_LINES;

  const lines = state.conversations.lines.of(index);
  let nearest = { run: ALL_LINES, distanceMs: Infinity };
  for (const run of runs) {
    const divide = firstLineSince(state, index, wallTimeMs, run);
    for (const id of [...lines.before(divide, 1), ...lines.after(divide - 1, 1)]) {
      if (id < run.first || id >= run.below) continue;
      const distanceMs = Math.abs((state.messages.line(id)?.wallTimeMs ?? 0) - wallTimeMs);
      if (distanceMs <= nearest.distanceMs) nearest = { run, distanceMs };
    }
  }
  return nearest.run;
}
