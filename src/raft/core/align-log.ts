import type { Entry } from './entry.ts';
import { invariantViolated } from './errors.ts';
import { NO_INDEX } from './ids.ts';
import type { LogPosition } from './snapshot-meta.ts';

/**
 * A log that is consistent with its snapshot. `base` is the position just before the first entry of `log`.
 */
export interface AlignedLog {
  readonly base: LogPosition;
  readonly log: readonly Entry[];
  /** Not null if the log on the disk must be reset to this position before anything is appended to it. */
  readonly reset: LogPosition | null;
}

/**
 * Reconciles the log found on disk with the newest snapshot. A power failure may have left a durable snapshot
 * and a log that was not reset yet. The log is discarded if it ends before the snapshot, or has a different
 * term at the snapshot's index (Figure 13, steps 6 and 7). Throws `RaftInvariantError` if entries are missing
 * between the two.
 */
export function alignLogWithSnapshot(
  snapshot: LogPosition | null,
  base: LogPosition,
  log: readonly Entry[],
): AlignedLog {
  const snapshotIndex = snapshot?.index ?? NO_INDEX;
  if (base.index > snapshotIndex) {
    invariantViolated(
      `the log on disk begins after entry ${base.index}, and the newest snapshot ends at ${snapshotIndex}: the entries between are gone`,
    );
  }

  if (snapshot === null) return { base, log, reset: null };

  // A log that has the snapshot's last entry agrees with the snapshot up to there (Log Matching, §5.3).
  const { index, term } = snapshot;
  const termAtSnapshot = index === base.index ? base.term : log[index - base.index - 1]?.term;
  if (termAtSnapshot === term) return { base, log, reset: null };

  return { base: { index, term }, log: [], reset: { index, term } };
}
