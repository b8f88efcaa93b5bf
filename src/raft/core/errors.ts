/** A Raft invariant was violated. The node must stop, because it cannot continue safely. */
export class RaftInvariantError extends Error {
  override readonly name = 'RaftInvariantError';
  readonly code = 'RAFT_INVARIANT';
}

/**
 * A peer's message proves that this node's disk lost something that it had confirmed: an entry, a term or a
 * vote. The node must stop, and must not trust its folder at the next start.
 */
export class DiskForgotError extends RaftInvariantError {}

/**
 * This node's log has diverged from the cluster's: it may hold a different entry at the same index and term,
 * or committed entries that the cluster has lost. The first can happen after a disk has lost a vote, or a
 * term that its node had led. The node must stop, and restart with an empty log.
 */
export class DifferentHistoryError extends DiskForgotError {}

/** Throws `DifferentHistoryError`. `message` gives the evidence that this log differs from the cluster's. */
export function throwDifferentHistory(message: string): never {
  throw new DifferentHistoryError(message);
}

/** Throws `DiskForgotError`. `message` describes the confirmed data that this node lost. */
export function throwDiskForgot(message: string): never {
  throw new DiskForgotError(message);
}

/** Throws `RaftInvariantError`. `message` describes the violated invariant. */
export function invariantViolated(message: string): never {
  throw new RaftInvariantError(message);
}
