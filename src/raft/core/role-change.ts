import type { RoleChangeReason } from './effect.ts';
import { drawElectionTimer } from './election-timer.ts';
import { invariantViolated } from './errors.ts';
import type { NodeId, Term } from './ids.ts';
import { abandonReads } from './reads.ts';
import { newFollower, type Follower, type Role } from './role.ts';
import type { RaftState } from './state.ts';

/** Switches roles, fails the old role's pending reads, and emits `role-changed`. */
export function changeRole(state: RaftState, role: Role, reason: RoleChangeReason): void {
  const previous = state.role;
  state.role = role;
  abandonReads(state, previous);
  state.announce(reason);
}

/**
 * Becomes a follower in the current or a later term (§5.1). The vote is cleared only if the term is new. The
 * election timer keeps running, so that a candidate that keeps raising the term cannot hold off a better one
 * (§5.2).
 */
export function becomeFollower(
  state: RaftState,
  term: Term,
  leader: NodeId | null,
  reason: RoleChangeReason,
): Follower {
  if (term < state.term) invariantViolated(`cannot follow in term ${term}: the current one is ${state.term}`);
  if (term > state.term) state.enterTerm(term, null);

  // A leader has no election timer to keep.
  const timer = state.role.kind === 'leader' ? drawElectionTimer(state.options) : state.role.timer;
  const follower = newFollower(leader, timer);
  changeRole(state, follower, reason);
  return follower;
}
