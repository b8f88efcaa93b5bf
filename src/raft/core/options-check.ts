import { invariantViolated } from './errors.ts';
import { NO_INDEX } from './ids.ts';
import type { RaftOptions } from './options.ts';

/**
 * Throws `RaftInvariantError` for options of the Raft core that indicate a bug in its caller. User input is
 * validated much earlier. `hardState` is the saved term, vote and voting status (`standing`).
 */
export function assertOptions(options: RaftOptions): void {
  const { electionTicks, heartbeatTicks, hardState, log } = options;

  if (!Number.isSafeInteger(heartbeatTicks) || heartbeatTicks < 1) {
    invariantViolated(`heartbeatTicks must be a whole number of at least 1, not ${heartbeatTicks}`);
  }
  if (!Number.isSafeInteger(electionTicks) || electionTicks < 3 * heartbeatTicks) {
    invariantViolated(
      `electionTicks must be at least 3 * heartbeatTicks = ${3 * heartbeatTicks}, not ${electionTicks}`,
    );
  }

  if (hardState.standing === 'recovering')
    invariantViolated('this server may have lost data, and must rejoin under a new identity');

  const lastTerm = log.at(-1)?.term ?? 0;
  if (lastTerm > hardState.term) {
    invariantViolated(`the log on disk ends in term ${lastTerm}, but the saved term is ${hardState.term}`);
  }

  assertSnapshotFits(options);
}

/**
 * Throws unless the log continues from the snapshot or overlaps it. `base` is the position before the log's
 * first entry.
 */
function assertSnapshotFits({ snapshot, base, log }: RaftOptions): void {
  const snapshotIndex = snapshot?.index ?? NO_INDEX;
  if (base.index > snapshotIndex)
    invariantViolated(`the log begins after ${base.index}, beyond the snapshot at ${snapshotIndex}`);
  if (snapshot === null) return;

  const termAtSnapshot = snapshotIndex === base.index ? base.term : log[snapshotIndex - base.index - 1]?.term;
  if (termAtSnapshot !== snapshot.term) {
    invariantViolated(
      `the snapshot ends with entry ${snapshotIndex} of term ${snapshot.term}; the log has ${termAtSnapshot ?? 'none'} there`,
    );
  }
}
