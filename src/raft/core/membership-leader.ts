import type { ChangeRefusal } from './effect.ts';
import { broadcastCommit } from './heartbeat.ts';
import { logIndex, type NodeId } from './ids.ts';
import type { Input } from './input.ts';
import { votersOf } from './membership.ts';
import { newPeer } from './progress.ts';
import { majorityOf } from './quorum.ts';
import { confirmReads } from './reads.ts';
import { appendToOwnLog, needsSnapshot, replicateTo, replicateToAll } from './replication-leader.ts';
import { becomeFollower } from './role-change.ts';
import type { Leader } from './role.ts';
import type { RaftState } from './state.ts';
import { mostUpToDateVoter } from './transfer.ts';
import { countResponsive } from './voters.ts';

/**
 * How a leader changes the membership: one voter at a time (dissertation §4.1). Besides the members, its
 * `peers` include future members that are catching up ("guests"), and removed nodes that have not learned of
 * their removal yet.
 */

/** Appends a new membership. It takes effect on each node as soon as that node appends the entry. */
export function changeMembers(
  state: RaftState,
  { payload, clusterTimeMs }: Extract<Input, { kind: 'change-members' }>,
): void {
  const { role } = state;
  if (role.kind !== 'leader') {
    state.emit({ kind: 'change-refused', reason: 'not-leader' });
    return;
  }
  const reason = changeRefusalReason(state, role, payload);
  if (reason !== null) {
    state.emit({ kind: 'change-refused', reason });
    return;
  }

  appendToOwnLog(state, role, [{ kind: 'members', clusterTimeMs, payload }]);
  updatePeers(state, role);
  replicateToAll(state, role);

  // Pending reads may have been waiting only for the voter that was just removed.
  confirmReads(state, role);
}

/**
 * Sets the guests: future members that receive the log in advance, so that a node with an empty log never
 * becomes a voter. Like a learner, a guest counts in no majority. Unlike a learner, it is not in the
 * membership.
 */
export function setGuests(state: RaftState, ids: readonly NodeId[]): void {
  const { role } = state;
  if (role.kind !== 'leader') return;

  for (const { id, isGuest } of role.peers.values()) if (isGuest && !ids.includes(id)) role.peers.delete(id);

  for (const id of ids) {
    if (id === state.id || role.peers.has(id)) continue;
    const peer = newPeer(id, logIndex(state.log.lastIndex + 1));
    peer.isGuest = true;
    role.peers.set(id, peer);
    replicateTo(state, role, peer);
  }
}

/**
 * Stops replicating to a removed node once its removal is committed, and one of three things holds: it was
 * sent that commit index (`commitTold`), it is unreachable, or it would need a snapshot, which removed nodes
 * don't get. Call this last in a step, after the commit index was sent.
 */
export function dropRemovedPeers(state: RaftState, role: Leader): void {
  for (const peer of role.peers.values()) {
    const removalIndex = peer.leavingAt;
    if (removalIndex === null || removalIndex > state.commitIndex) continue;

    const wasNotified = peer.commitTold >= removalIndex;
    const isUnreachable = peer.ticksSinceHeard >= state.options.electionTicks;
    const wouldNeedSnapshot = peer.progress.kind !== 'snapshot' && needsSnapshot(state, peer);
    if (wasNotified || isUnreachable || wouldNeedSnapshot) role.peers.delete(peer.id);
  }
}

/**
 * A removed leader keeps leading, without counting itself, until its removal is committed (dissertation
 * §4.2.2). Then it steps down, and asks the most up-to-date voter, if any, to take over.
 */
export function stepDownIfRemoved(state: RaftState, role: Leader): void {
  if (!state.membershipCommitted || state.membership.isVoter(state.id)) return;

  broadcastCommit(state, role);
  const successor = mostUpToDateVoter(state, role);
  if (successor !== undefined) state.send(successor.id, { kind: 'timeout-now', term: role.term });
  becomeFollower(state, state.term, null, 'removed');
}

/** Returns why this membership change is not allowed now, or null if it is. */
function changeRefusalReason(state: RaftState, role: Leader, payload: Uint8Array): ChangeRefusal | null {
  if (role.transfer !== null) return 'transferring';
  if (!state.membershipCommitted) return 'another-change-under-way';

  // Until an entry of this term is committed, an earlier leader's change that is missing here could still be
  // committed. The two memberships could then differ by two voters, and have disjoint majorities. This is the
  // bug in single-server changes that Ongaro reported in 2015.
  if (state.commitIndex < role.noopIndex) return 'leader-too-new';

  // If two memberships differ by one voter, every majority of one overlaps every majority of the other.
  const before = state.membership.inForce.voters;
  const after = votersOf(state.options.readMembership(payload));
  if (after.length === 0) return 'nobody-left';
  const changedVoters = [
    ...after.filter((id) => !before.includes(id)),
    ...before.filter((id) => !after.includes(id)),
  ];
  if (changedVoters.length > 1) return 'too-many-at-once';

  // The change takes effect at once, so a majority of the new voters must be there to commit it.
  const needed = majorityOf(after.length);
  if (countResponsive(state, role, after) < needed) return 'too-few-would-count';

  // That count is too generous after an election: a new leader takes every peer for responsive at first, even
  // one that has long been down. So also require that a majority has actually responded.
  const haveAnswered = after.filter((id) => id === state.id || role.peers.get(id)?.hasAnswered === true);
  return haveAnswered.length < needed ? 'leader-too-new' : null;
}

/**
 * Updates the peers after a membership change. A removed node stays a peer until it has learned of its
 * removal. Its `leavingAt` is the index of the entry that removed it.
 */
function updatePeers(state: RaftState, role: Leader): void {
  // `quickest` caches the voters that formed the last majority. Clear it, because the voters have changed.
  role.quickest = [];

  // Every member is an ordinary peer, even if it was a guest or was leaving.
  const { others, inForce } = state.membership;
  for (const id of others) {
    const peer = role.peers.get(id);
    if (peer !== undefined) {
      peer.leavingAt = null;
      peer.isGuest = false;
    } else role.peers.set(id, newPeer(id, logIndex(state.log.lastIndex + 1)));
  }

  // Any other peer that is not a guest was removed, by this change or by an earlier one.
  for (const peer of role.peers.values()) {
    if (!others.includes(peer.id) && !peer.isGuest) peer.leavingAt ??= inForce.index;
  }
}
