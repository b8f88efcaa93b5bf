/*
 * Activity is a user's list of mentions and thread replies. A node that has just restarted cannot show it
 * until it has rebuilt an index. Restarting the next node would move more browsers to this one, so
 * `conclave restart` waits for that index. The wait is only a courtesy. It is bounded, and never makes a
 * restart fail.
 */

import type { NodeAnswer } from '../api/query-node.ts';

/** The longest wait for one node. A busy node postpones its index, so it may not finish at all. */
export const MAX_INDEX_WAIT_MS = 30_000;

/** Tracks how long one `conclave restart` has waited for the indexes of the other nodes. */
export class IndexWait {
  readonly #maxMs: number;
  /** When a process was first seen without its index, by its node and PID. */
  readonly #sinceMs = new Map<string, number>();
  #lastReason: string | null = null;

  /** @param maxMs shortens the wait for each node. */
  constructor(maxMs = MAX_INDEX_WAIT_MS) {
    this.#maxMs = Math.min(maxMs, MAX_INDEX_WAIT_MS);
  }

  /** Returns a sentence about the index that the restart of `id` waits for, or null if there is none. */
  reason(id: string, answers: readonly NodeAnswer[]): string | null {
    // A node that is down has no browsers to move.
    if (!answers.some(({ kind, node }) => kind === 'up' && node === id)) return null;

    const nowMs = performance.now();
    const awaited: string[] = [];
    for (const answer of answers) {
      if (answer.kind !== 'up' || answer.node === id) continue;
      const { history, pid } = answer.status;
      if ((history?.unindexedLines ?? 0) === 0) continue;

      const process = `${answer.node} ${pid}`;
      const sinceMs = this.#sinceMs.getOrInsert(process, nowMs);
      if (nowMs - sinceMs < this.#maxMs) awaited.push(answer.node);
    }

    if (awaited.length === 0) return null;
    this.#lastReason = `The index of Activity is being built on ${awaited.join(', ')}.`;
    return this.#lastReason;
  }

  /** Whether this is the sentence that `reason` returned last. */
  isReason(obstacle: string): boolean {
    return obstacle === this.#lastReason;
  }
}
