/*
 * Raft's invariants, which the core asserts after every step. `observe` captures a few values before the
 * step, and `assertStep` compares them with the state after it. `baseIndex` is the last index that was
 * dropped from the log.
 */

import { invariantViolated } from './errors.ts';
import { NO_INDEX, type LogIndex, type NodeId, type Term } from './ids.ts';
import type { Leader } from './role.ts';
import type { RaftState } from './state.ts';

/** What is compared before and after a step. */
interface Observation {
  readonly term: Term;
  readonly votedFor: NodeId | null;
  readonly commitIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly baseIndex: LogIndex;
  readonly isLeader: boolean;
}

export function observe(state: RaftState): Observation {
  return {
    term: state.term,
    votedFor: state.votedFor,
    commitIndex: state.commitIndex,
    lastIndex: state.log.lastIndex,
    baseIndex: state.log.baseIndex,
    isLeader: state.role.kind === 'leader',
  };
}

/** Checks the invariants after every step. Throws `RaftInvariantError`. */
export function assertStep(before: Observation, state: RaftState): void {
  // The term, the vote within a term, and the commit index never go back.
  if (state.term < before.term) invariantViolated(`the term fell from ${before.term} to ${state.term}`);
  if (state.term === before.term && before.votedFor !== null && state.votedFor !== before.votedFor) {
    invariantViolated(
      `the vote of term ${state.term} changed from ${before.votedFor} to ${state.votedFor} (§5.2)`,
    );
  }
  if (state.commitIndex < before.commitIndex) {
    invariantViolated(`the commit index fell from ${before.commitIndex} to ${state.commitIndex}`);
  }

  // Only entries of the log are committed or durable, and none of them is from a future term.
  if (state.commitIndex > state.log.lastIndex) {
    invariantViolated(`the commit index is ${state.commitIndex}, but the log ends at ${state.log.lastIndex}`);
  }
  if (state.durability.durableIndex > state.log.lastIndex) {
    invariantViolated(
      `durable up to ${state.durability.durableIndex}, but the log ends at ${state.log.lastIndex}`,
    );
  }
  if (state.log.lastTerm > state.term) {
    invariantViolated(`the log ends in term ${state.log.lastTerm}, beyond the current term ${state.term}`);
  }

  assertSnapshot(before, state);

  const { role } = state;
  if (role.kind === 'leader') assertLeader(before, state, role);
}

/** Checks that a snapshot covers all dropped entries, and covers only committed ones (§7). */
function assertSnapshot(before: Observation, state: RaftState): void {
  const { baseIndex, baseTerm } = state.log;
  const snapshotIndex = state.snapshot?.index ?? NO_INDEX;

  // The order is always: previous base <= base <= snapshot <= commit index.
  if (baseIndex < before.baseIndex)
    invariantViolated(`the log begins after ${baseIndex}; it began after ${before.baseIndex}`);
  if (baseIndex > snapshotIndex)
    invariantViolated(`the log begins after ${baseIndex}, but the newest snapshot ends at ${snapshotIndex}`);
  if (snapshotIndex > state.commitIndex)
    invariantViolated(`a snapshot ends at ${snapshotIndex}, but only ${state.commitIndex} is committed`);

  if (state.snapshot !== null && baseIndex === snapshotIndex && baseTerm !== state.snapshot.term) {
    invariantViolated(
      `entry ${snapshotIndex} is of term ${baseTerm} in the log and of term ${state.snapshot.term} in the snapshot`,
    );
  }
}

function assertLeader(before: Observation, state: RaftState, role: Leader): void {
  if (role.term !== state.term)
    invariantViolated(`a leader of term ${role.term} was left in term ${state.term}`);

  const ledThisTermBefore = before.isLeader && before.term === state.term;
  if (ledThisTermBefore && state.log.lastIndex < before.lastIndex) {
    invariantViolated(
      `a leader's log shrank from ${before.lastIndex} to ${state.log.lastIndex} (§5.3, append-only)`,
    );
  }

  if (state.membershipCommitted && !state.membership.isVoter(state.id)) {
    invariantViolated(
      `${state.id} leads on, though the membership without it is committed (dissertation §4.2.2)`,
    );
  }

  // Every other member is a peer, and for every peer, matchIndex < nextIndex <= lastIndex + 1.
  for (const id of state.membership.others) {
    if (!role.peers.has(id)) invariantViolated(`the leader ${state.id} forgot the member ${id}`);
  }
  for (const peer of role.peers.values()) {
    if (peer.matchIndex >= peer.nextIndex || peer.nextIndex > state.log.lastIndex + 1) {
      invariantViolated(
        `progress of ${peer.id}: match ${peer.matchIndex}, next ${peer.nextIndex}, last ${state.log.lastIndex}`,
      );
    }
  }
}
