import { HOUR_MS, MINUTE_MS } from '../../base/units.ts';
import type { ClusterNode } from '../../raft/driver/cluster-node.ts';
import type { DiskLogStore } from '../../raft/storage/stores.ts';

/**
 * The time between purges. Deleted text must be gone within a week, and this allows two purges in that time.
 */
const PURGE_INTERVAL_MS = 72 * HOUR_MS;
/** The time for followers to get the last entries of the ended segment, so that they need no snapshot. */
const FOLLOWER_CATCH_UP_MS = 10 * MINUTE_MS;

interface LogPurgeParts {
  readonly store: Pick<DiskLogStore, 'endSegment'>;
  readonly node: Pick<ClusterNode<unknown>, 'administer'>;
  /**
   * A random number in [0, 1), so that nodes that start together don't write their snapshots at the same
   * time.
   */
  readonly jitter: number;
}

/**
 * Removes deleted text from the Raft log and the snapshot of a quiet chat, which would otherwise keep it for
 * months. A purge has two steps. First it ends the current segment (one file of the log). Later it takes a
 * snapshot, and removes all ended segments. A node does not remember its last purge, so it purges one to two
 * hours after each start.
 */
export class LogPurge {
  readonly #parts: LogPurgeParts;
  #dueAtMs: number | null = null;
  /** The last index in the ended segments; null if the next step is to end one. */
  #endedUpToIndex: number | null = null;

  constructor(parts: LogPurgeParts) {
    this.#parts = parts;
  }

  /** Call this about once a second. */
  poll(nowMs: number): void {
    const { store, node, jitter } = this.#parts;
    this.#dueAtMs ??= nowMs + HOUR_MS * (1 + jitter);
    if (nowMs < this.#dueAtMs) return;

    // Plan a retry in an hour, in case this step fails or never calls back. A success replaces this time.
    this.#dueAtMs = nowMs + HOUR_MS;

    // Step 1: end the current segment, so that all text written so far is in ended ones.
    if (this.#endedUpToIndex === null) {
      store.endSegment?.((index) => {
        this.#endedUpToIndex = index;
        this.#dueAtMs = nowMs + FOLLOWER_CATCH_UP_MS;
      });
      return;
    }

    // Step 2: take a snapshot, which lacks the deleted text, and drop those segments.
    node.administer({ kind: 'take-snapshot', dropLogUpTo: this.#endedUpToIndex }, ({ kind }) => {
      if (kind !== 'done') return;
      this.#endedUpToIndex = null;
      this.#dueAtMs = nowMs + PURGE_INTERVAL_MS;
    });
  }
}
