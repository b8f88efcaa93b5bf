/*
 * The leader's life cycle: taking office, its work on each tick, and the reasons to step down (no majority
 * responds, or its disk stalls). Sending entries is in `replication-leader.ts`.
 */

import { broadcastHeartbeats } from './heartbeat.ts';
import { throwDifferentHistory } from './errors.ts';
import { logIndex, type NodeId } from './ids.ts';
import type { HeartbeatResponse } from './messages.ts';
import {
  awaitsFirstResponse,
  hasInflight,
  newPeer,
  newOptimisticPeer,
  tickPeer,
  type Peer,
} from './progress.ts';
import { ReadRounds } from './read-rounds.ts';
import { beginWaitingRound, confirmReads } from './reads.ts';
import {
  appendToOwnLog,
  probeAfterSnapshot,
  probeAgain,
  replicateTo,
  replicateToAll,
  sendDeferred,
} from './replication-leader.ts';
import { majorityOf } from './quorum.ts';
import { becomeFollower, changeRole } from './role-change.ts';
import type { Leader } from './role.ts';
import type { RaftState } from './state.ts';
import { continueTransfer, tickTransfer } from './transfer.ts';
import { countResponsive } from './voters.ts';

/**
 * The extra election timeouts that a leader with stalled log reads waits after stepping down, so that the
 * others can elect a successor.
 */
const EXTRA_TIMEOUTS_AFTER_STALL = 4;

/**
 * Becomes leader, appends the term's noop (§8) and sends it to all peers, which also announces the new
 * leader.
 */
export function becomeLeader(state: RaftState, votes: ReadonlySet<NodeId>): void {
  const nextIndex = logIndex(state.log.lastIndex + 1);
  // A follower that voted for this leader probably has a matching log, so entries are sent to it without
  // waiting for responses ("optimistic"). The other logs are probed first.
  const createPeer = (id: NodeId): Peer =>
    votes.has(id) ? newOptimisticPeer(id, nextIndex) : newPeer(id, nextIndex);

  const role: Leader = {
    kind: 'leader',
    term: state.term,
    noopIndex: nextIndex,
    peers: new Map(state.membership.others.map((id) => [id, createPeer(id)])),
    reads: new ReadRounds(),
    // No follower is known to be fast yet, so the first entries go to all of them.
    quickest: [],
    asksAll: true,
    ticksSinceHeartbeat: 0,
    transfer: null,
  };

  state.suspectedLeader = null;
  changeRole(state, role, 'election-won');

  // The noop needs no time of its own: an entry's time is raised to that of the entry before it.
  appendToOwnLog(state, role, [{ kind: 'noop', clusterTimeMs: 0, payload: new Uint8Array() }]);
  replicateToAll(state, role);
}

export function tickLeader(state: RaftState, role: Leader): void {
  for (const peer of role.peers.values()) tickPeer(peer);

  if (!hasQuorum(state, role)) {
    becomeFollower(state, state.term, null, 'quorum-lost');
    return;
  }
  if (isDiskStalled(state)) {
    becomeFollower(state, state.term, null, 'disk-stalled');
    return;
  }

  tickTransfer(state, role);
  sendDeferred(state, role);

  role.ticksSinceHeartbeat += 1;
  if (role.ticksSinceHeartbeat >= state.options.heartbeatTicks) onHeartbeatInterval(state, role);
}

/**
 * Handles a disk that does not return entries that a follower needs. The leader steps down if the other
 * voters can form a majority without it. It then delays its own campaign, because its log may be the longest
 * and would win again.
 */
export function onLogReadsStalled(state: RaftState): void {
  const { role, membership, options } = state;
  if (role.kind !== 'leader') return;
  const responsiveOthers = countResponsive(state, role, membership.otherVoters);
  if (responsiveOthers < majorityOf(membership.inForce.voters.length)) return;

  const follower = becomeFollower(state, state.term, null, 'disk-stalled');
  const timeoutTicks = follower.timer.timeoutTicks + EXTRA_TIMEOUTS_AFTER_STALL * options.electionTicks;
  follower.timer = { elapsedTicks: 0, timeoutTicks };
}

/** Records that a follower is alive. Any message in the current term counts. */
export function recordContact(role: Leader, from: NodeId): Peer | undefined {
  const peer = role.peers.get(from);
  if (peer !== undefined) {
    peer.ticksSinceHeard = 0;
    peer.hasAnswered = true;
  }
  return peer;
}

/**
 * Counts a heartbeat response toward confirming pending reads. Reads wait for a numbered *round* of
 * heartbeats, and `readSeq` echoes that number. The response also shows that the link works, so replication
 * resumes in case messages were lost.
 */
export function onHeartbeatResponse(
  state: RaftState,
  role: Leader,
  peer: Peer,
  { readSeq }: HeartbeatResponse,
): void {
  const { newestSeq } = role.reads;
  if (readSeq > newestSeq) {
    throwDifferentHistory(
      `${peer.id} has heard of read round ${readSeq} of term ${role.term}, whose leader has begun only ${newestSeq}: it has led this term before, and the disk has lost entries`,
    );
  }

  if (readSeq > peer.readSeq) peer.readSeq = readSeq;
  confirmReads(state, role);

  // While the leader still waits to learn where the two logs match, it only asks again, without entries.
  if (awaitsFirstResponse(peer)) probeAgain(state, role, peer);
  else replicateTo(state, role, peer);
}

/**
 * Runs once per heartbeat interval. Sends heartbeats, and probes followers whose entries have gone
 * unacknowledged for two intervals.
 */
function onHeartbeatInterval(state: RaftState, role: Leader): void {
  role.ticksSinceHeartbeat = 0;
  // If reads wait for a new round of heartbeats, these heartbeats are that round.
  beginWaitingRound(role);
  broadcastHeartbeats(state, role);

  // Repeat whatever may have been lost: a TimeoutNow, the acknowledgement of a snapshot, or entries.
  continueTransfer(state, role);
  const ackTimeoutTicks = 2 * state.options.heartbeatTicks;
  for (const peer of role.peers.values()) {
    const { progress } = peer;
    probeAfterSnapshot(state, role, peer);
    if (progress.kind !== 'replicate' || !hasInflight(peer)) continue;
    if (progress.ticksWithoutAck >= ackTimeoutTicks) probeAgain(state, role, peer);
  }
}

/** Check-quorum (dissertation §6.2): whether a majority has responded within an election timeout. */
function hasQuorum(state: RaftState, role: Leader): boolean {
  const { voters } = state.membership.inForce;
  return countResponsive(state, role, voters) >= majorityOf(voters.length);
}

/**
 * Whether a write has been pending for the longest election timeout, which is twice `electionTicks`. The
 * leader then steps down, because its heartbeats would keep a healthy node from leading. A sole voter stays
 * leader.
 */
function isDiskStalled(state: RaftState): boolean {
  return (
    state.membership.otherVoters.length > 0 &&
    state.durability.oldestWaitTicks >= 2 * state.options.electionTicks
  );
}
