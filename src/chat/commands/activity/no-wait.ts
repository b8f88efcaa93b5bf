/*
 * The option `nowait` of the queries that need the index of Activity: `activity`, `threads` and `chats`. A
 * query holds up its connection's later requests, and building that index takes seconds. With `nowait`, the
 * node replies at once instead, and the client asks again.
 */

import type { Answer } from '../../views/query.ts';

/** The reply while the index is not ready. */
export const INDEXING = {
  lines: [],
  end: 'indexing',
  words: 'Activity is being indexed; try again in a few seconds',
} as const satisfies Answer;

/** Splits what follows a query's word into trimmed fields, and takes off a last field `nowait`. */
export function splitNoWait(rest: string | null): {
  readonly fields: readonly string[];
  readonly noWait: boolean;
} {
  const fields = rest?.split('|').map((it) => it.trim()) ?? [];
  const noWait = fields.at(-1) === 'nowait';
  return { fields: noWait ? fields.slice(0, -1) : fields, noWait };
}
