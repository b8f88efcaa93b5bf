import type { ChangeRefusal } from './effect.ts';
import { passCommitOn } from './heartbeat.ts';
import { logIndex, type NodeId } from './ids.ts';
import type { Input } from './input.ts';
import { votersOf } from './membership.ts';
import { newPeer } from './progress.ts';
import { majorityOf } from './quorum.ts';
import { confirmReads } from './reads.ts';
import { appendToOwnLog, lacksDropped, replicateTo, replicateToAll } from './replication-leader.ts';
import { becomeFollower } from './role-change.ts';
import type { Leader } from './role.ts';
import type { RaftState } from './state.ts';
import { furthestAhead } from './transfer.ts';
import { countHeard } from './voters.ts';

/** How a leader changes the membership: one voter at a time (dissertation §4.1). */

/** The driver proposes another membership. It is in force as soon as it is appended, here and on each node that gets the entry. */
export function changeMembers(
  state: RaftState,
  { payload, clusterTimeMs }: Extract<Input, { kind: 'change-members' }>,
): void {
  const { role } = state;
  const reason = role.kind === 'leader' ? refusalOf(state, role, payload) : 'not-leader';
  if (role.kind !== 'leader' || reason !== null) {
    state.emit({ kind: 'change-refused', reason: reason ?? 'not-leader' });
    return;
  }
  appendToOwnLog(state, role, [{ kind: 'members', clusterTimeMs, payload }]);
  followMembership(state, role);
  replicateToAll(state, role);
  // The round under way may wait only for the voter that was just removed.
  confirmReads(state, role);
}

/**
 * A node that is to become a member can be sent the log beforehand, so that no vote is given to a node that has nothing yet. Like a learner, a guest counts in no
 * majority. Unlike a learner, it does not change the membership.
 */
export function receiveGuests(state: RaftState, ids: readonly NodeId[]): void {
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
 * Stops sending to a removed node once it could know of its removal, or can no longer learn of it from the log, because it is sent no snapshot. Call this last
 * in a step.
 */
export function dropRemovedPeers(state: RaftState, role: Leader): void {
  for (const peer of role.peers.values()) {
    const { id, leavingAt, commitTold, ticksSinceHeard, progress } = peer;
    if (leavingAt === null || leavingAt > state.commitIndex) continue;
    const cannotLearn = progress.kind !== 'snapshot' && lacksDropped(state, peer);
    if (commitTold >= leavingAt || cannotLearn || ticksSinceHeard >= state.options.electionTicks)
      role.peers.delete(id);
  }
}

/**
 * A leader that was removed leads on until that is committed, without counting itself, and then makes way (dissertation
 * §4.2.2): for the one that can take over at once, if there is one.
 */
export function stepDownIfRemoved(state: RaftState, role: Leader): void {
  if (!state.membershipCommitted || state.membership.isVoter(state.id)) return;
  passCommitOn(state, role);
  const successor = furthestAhead(state, role);
  if (successor !== undefined) state.send(successor.id, { kind: 'timeout-now', term: role.term });
  becomeFollower(state, state.term, null, 'removed');
}

function refusalOf(state: RaftState, role: Leader, payload: Uint8Array): ChangeRefusal | null {
  if (role.transfer !== null) return 'transferring';
  if (!state.membershipCommitted) return 'another-change-under-way';
  // Without an entry of this term an earlier leader's change, which no node here has, could still be committed: two
  // memberships that differ in two voters, and majorities that do not meet (the bug of 2015).
  if (state.commitIndex < role.noopIndex) return 'leader-too-new';
  const before = state.membership.inForce.voters;
  const after = votersOf(state.options.readMembership(payload));
  if (after.length === 0) return 'nobody-left';
  const comeOrGo = [
    ...after.filter((id) => !before.includes(id)),
    ...before.filter((id) => !after.includes(id)),
  ];
  if (comeOrGo.length > 1) return 'too-many-at-once';
  const needed = majorityOf(after.length);
  if (countHeard(state, role, after) < needed) return 'too-few-would-count';
  // This leader does not know which nodes were down before its election.
  const areThere = after.filter((id) => id === state.id || role.peers.get(id)?.hasAnswered === true);
  return areThere.length < needed ? 'leader-too-new' : null;
}

/** Sends to all current members, and to removed nodes until they know that they were removed. */
function followMembership(state: RaftState, role: Leader): void {
  // Another majority is needed now.
  role.quickest = [];
  const { others, inForce } = state.membership;
  for (const id of others) {
    const peer = role.peers.get(id);
    if (peer !== undefined) {
      peer.leavingAt = null;
      peer.isGuest = false;
    } else role.peers.set(id, newPeer(id, logIndex(state.log.lastIndex + 1)));
  }
  for (const peer of role.peers.values()) {
    if (!others.includes(peer.id) && !peer.isGuest) peer.leavingAt ??= inForce.index;
  }
}
