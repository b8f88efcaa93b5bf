/** A Raft invariant was violated. The node must stop, because it cannot continue safely. */
export class RaftInvariantError extends Error {
  override readonly name = 'RaftInvariantError';
  readonly code = 'RAFT_INVARIANT';
}

/**
 * A peer's message proves that this node's disk lost something that it had confirmed: an entry, a term or a vote. The node must stop, and must not
 * trust its folder at the next start.
 */
export class DiskForgotError extends RaftInvariantError {}

/**
 * This log may differ from the cluster's at the same index and term, or has entries that the cluster lost. A difference arises when a disk loses a
 * vote, or a term that its node had led. The node must stop, and restart with an empty log.
 */
export class DifferentHistoryError extends DiskForgotError {}

/** Throws `DifferentHistoryError`. `what` is the evidence that this log differs from the cluster's. */
export function throwDifferentHistory(what: string): never {
  throw new DifferentHistoryError(what);
}

/** Throws `DiskForgotError`. `what` describes the confirmed data that this node lost. */
export function throwDiskForgot(what: string): never {
  throw new DiskForgotError(what);
}

/** Throws `RaftInvariantError`. `what` describes the violated invariant. */
export function invariantViolated(what: string): never {
  throw new RaftInvariantError(what);
}
