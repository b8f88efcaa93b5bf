import { invariantViolated } from './errors.ts';
import type { Input } from './input.ts';
import type { RaftState } from './state.ts';

/**
 * Handles a local snapshot that has become durable. Records it, unless a newer one is known, and drops the
 * log's entries up to `dropUpTo`, which the newest snapshot must cover (§7).
 */
export function onSnapshotTaken(
  state: RaftState,
  { meta, dropUpTo }: Extract<Input, { kind: 'snapshot-taken' }>,
): void {
  // The snapshot must end at a committed entry of this log. The log no longer knows that entry's term if a
  // leader's newer snapshot has replaced it meanwhile.
  if (meta.index > state.commitIndex) {
    invariantViolated(`a snapshot was taken at ${meta.index}, but only ${state.commitIndex} is committed`);
  }
  const termAtSnapshot = state.log.termAt(meta.index);
  if (termAtSnapshot !== undefined && termAtSnapshot !== meta.term) {
    invariantViolated(
      `a snapshot was taken at ${meta.index} in term ${meta.term}, but that entry is of term ${termAtSnapshot}`,
    );
  }

  if (state.snapshot === null || meta.index > state.snapshot.index) state.snapshot = meta;

  if (dropUpTo > state.snapshot.index) {
    invariantViolated(
      `the log is to be dropped up to ${dropUpTo}, beyond the newest snapshot at ${state.snapshot.index}`,
    );
  }
  state.log.dropUpTo(dropUpTo);
}
