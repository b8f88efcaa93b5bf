import { drawElectionTimer } from './election-timer.ts';
import type { Entry } from './entry.ts';
import { invariantViolated, throwDifferentHistory, throwDiskForgot } from './errors.ts';
import { logIndex, NO_TERM, type LogIndex, type NodeId } from './ids.ts';
import type { AppendEntries, AppendEntriesRejected, Heartbeat } from './messages.ts';
import { becomeFollower } from './role-change.ts';
import type { Follower } from './role.ts';
import type { RaftState } from './state.ts';

/**
 * The follower's side of replication (§5.3, AppendEntries RPC in Figure 2), including heartbeats. All
 * messages here are of the current term.
 *
 * A follower tracks two indexes for its leader. Up to `comparedIndex`, its log was verified to match the
 * leader's. Up to `knownIndex`, the leader knows that it had the entries on disk, so a mismatch there proves
 * that this disk has lost data.
 */

export function onAppendEntries(state: RaftState, from: NodeId, message: AppendEntries): void {
  const follower = followLeader(state, from);
  const { prevLogIndex, prevLogTerm, entries, leaderCommit } = message;

  // Figure 2, step 2: reject the message unless the log has the entry that precedes the new ones. Entries
  // covered by a snapshot are committed, so they match every leader's, even though their terms are no longer
  // known.
  const isInSnapshot = prevLogIndex < state.log.baseIndex;
  if (!isInSnapshot && state.log.termAt(prevLogIndex) !== prevLogTerm) {
    assertNoEntriesLost(follower, prevLogIndex);
    state.send(from, buildRejection(state, message));
    return;
  }

  // Steps 3 and 4: keep the entries that match, and replace the rest of the log from the first that doesn't.
  assertWellFormed(message);
  const conflict = state.log.findConflict(entries);
  if (conflict !== null) {
    assertNoEntriesLost(follower, conflict);
    overwriteFrom(state, conflict, entries);
  }

  // Step 5: commit only as far as this message verified the log. Later entries may be left over from an
  // earlier leader.
  const verified = logIndex(prevLogIndex + entries.length);
  if (verified > follower.comparedIndex) follower.comparedIndex = verified;
  state.commitTo(leaderCommit < verified ? leaderCommit : verified);

  // A message that begins inside the snapshot may end before this node's commit index. All committed entries
  // match the leader's, so accept up to the commit index, which lets the leader skip ahead.
  const canSkipAhead = isInSnapshot && verified < state.commitIndex;
  accept(state, from, canSkipAhead ? state.commitIndex : verified);
}

/** Sends an acceptance. `RaftState.send` withholds it until everything up to `matchIndex` is durable. */
export function accept(state: RaftState, leader: NodeId, matchIndex: LogIndex): void {
  state.send(leader, { kind: 'append-entries-accepted', term: state.term, matchIndex });
}

/**
 * Takes over the leader's commit index, if that is safe, and responds.
 *
 * A heartbeat has no consistency check, and a disk that was rolled back may again hold an entry that had been
 * replaced. So the entry at `commitIndex` is committed only if it is certainly the leader's: it was compared
 * with this leader's log, or it is of the current term.
 */
export function onHeartbeat(state: RaftState, from: NodeId, { commitIndex, readSeq }: Heartbeat): void {
  const follower = followLeader(state, from);

  // A heartbeat's commit index never exceeds what this node has acknowledged, so the log must reach that far.
  if (commitIndex > state.log.lastIndex) {
    throwDiskForgot(
      `the leader ${from} knows that this node had entry ${commitIndex} on disk, but its log ends at ${state.log.lastIndex}: the disk has lost entries`,
    );
  }
  if (commitIndex > follower.knownIndex) follower.knownIndex = commitIndex;

  const matchesLeader = commitIndex <= follower.comparedIndex || state.log.termAt(commitIndex) === state.term;
  if (matchesLeader) state.commitTo(commitIndex);

  state.send(from, { kind: 'heartbeat-response', term: state.term, readSeq });
}

/** Follows the sender as the leader of the current term, and resets the election timer (§5.2). */
export function followLeader(state: RaftState, from: NodeId): Follower {
  state.suspectedLeader = null;
  const follower = ensureFollowerOf(state, from);
  follower.timer = drawElectionTimer(state.options);
  return follower;
}

function ensureFollowerOf(state: RaftState, from: NodeId): Follower {
  const { role } = state;
  if (role.kind === 'leader')
    invariantViolated(`${from} leads term ${state.term}, and so does this node (§5.2)`);

  if (role.kind !== 'follower' || role.leader === null) {
    return becomeFollower(state, state.term, from, 'leader-found');
  }

  if (role.leader !== from)
    invariantViolated(`${from} leads term ${state.term}, and so does ${role.leader} (§5.2)`);
  return role;
}

/**
 * Truncates the log at `conflict`, and appends the leader's entries from there. Matching and committed
 * entries are never changed.
 */
function overwriteFrom(state: RaftState, conflict: LogIndex, entries: readonly Entry[]): void {
  // No leader may replace a committed entry. A learner throws its own kind of error here, after which it
  // starts over with an empty log. On a voter, `truncateFrom` throws below, and the node stops.
  if (conflict <= state.commitIndex && !state.membership.isVoter(state.id))
    throwLeaderLacksCommitted(state, conflict);

  if (conflict <= state.log.lastIndex) state.truncateFrom(conflict);
  state.append(entries.filter((entry) => entry.index >= conflict));
}

/**
 * Throws if the log differs at an index that this node had already acknowledged to this leader. That means
 * that the disk was rolled back.
 */
function assertNoEntriesLost({ leader, knownIndex: acknowledged }: Follower, differsAt: LogIndex): void {
  if (differsAt > acknowledged) return;
  throwDiskForgot(
    `the leader ${leader} knows that this node had its entry ${differsAt} on disk, but another one is there: the disk has lost entries`,
  );
}

/** Builds the response to a failed consistency check, with a hint at where the leader should continue. */
function buildRejection(state: RaftState, { prevLogIndex }: AppendEntries): AppendEntriesRejected {
  const localTerm = state.log.termAt(prevLogIndex);
  if (prevLogIndex <= state.commitIndex) {
    throwLeaderLacksCommitted(state, prevLogIndex);
  }

  const kind = 'append-entries-rejected';

  // The log is too short, so the leader continues after its end.
  if (localTerm === undefined) {
    const conflictIndex = logIndex(state.log.lastIndex + 1);
    return { kind, term: state.term, prevLogIndex, conflictTerm: NO_TERM, conflictIndex };
  }

  // The log has an entry of another term there, so the leader may skip back over that whole term.
  const conflictIndex = state.log.firstIndexFromTerm(localTerm);
  return { kind, term: state.term, prevLogIndex, conflictTerm: localTerm, conflictIndex };
}

/**
 * Throws because the leader lacks a committed entry. That is impossible (§5.4) unless disks have lost the
 * entry, as when a sole voter keeps leading after data loss. A learner that still has the entry restarts from
 * scratch, because no majority depends on it. A voter stops permanently.
 */
function throwLeaderLacksCommitted({ term, log, membership, id }: RaftState, index: LogIndex): never {
  const problem = `the leader of term ${term} lacks the committed entry ${index} of term ${log.termAt(index)}`;
  if (membership.isVoter(id)) invariantViolated(`${problem} (§5.4)`);
  throwDifferentHistory(`${problem}, which this learner has: the voters' disks have lost it`);
}

function assertWellFormed({ term, prevLogIndex, prevLogTerm, entries }: AppendEntries): void {
  let previous = { index: prevLogIndex, term: prevLogTerm };
  for (const entry of entries) {
    if (entry.index !== previous.index + 1 || entry.term < previous.term || entry.term > term) {
      invariantViolated(
        `an AppendEntries of term ${term} has entry ${entry.index} of term ${entry.term} after ${previous.index} of term ${previous.term}`,
      );
    }
    previous = entry;
  }
}
