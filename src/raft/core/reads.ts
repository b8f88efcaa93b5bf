import type { ReadId } from '../../base/ordered-log.ts';
import type { ReadFailure } from './effect.ts';
import { broadcastHeartbeats } from './heartbeat.ts';
import type { LogIndex, NodeId } from './ids.ts';
import { NO_READ_ROUND, type ReadIndexRequest, type ReadIndexResponse } from './messages.ts';
import { reachedByMajority } from './quorum.ts';
import { hurry } from './replication-leader.ts';
import type { PendingRead, Reader } from './read-rounds.ts';
import type { Follower, Leader, Role } from './role.ts';
import type { RaftState } from './state.ts';

/**
 * Linearizable reads with ReadIndex (dissertation §6.4). The leader serves reads, and followers forward
 * theirs to it. A read is served once a majority has confirmed a *round*, which is a numbered heartbeat
 * broadcast (see `ReadRounds`). On a leader, `role.reads` holds the rounds and their reads. On a follower, it
 * holds the forwarded reads.
 */

const MAX_FORWARDED_READS = 10_000;

/**
 * Handles this node's own request for a ReadIndex, which is the index to apply before a linearizable read.
 */
export function read(state: RaftState, id: ReadId): void {
  const { role } = state;
  switch (role.kind) {
    case 'leader':
      startRead(state, role, { kind: 'local', id });
      return;
    case 'follower':
      forwardRead(state, role, id);
      return;
    case 'pre-candidate':
    case 'candidate':
      failLocalRead(state, id, 'no-leader');
      return;
    default:
      role satisfies never;
  }
}

/** Handles a follower's request for a ReadIndex. */
export function onReadIndexRequest(state: RaftState, from: NodeId, request: ReadIndexRequest): void {
  if (state.role.kind !== 'leader') {
    refuseReadIndexRequest(state, from, request);
    return;
  }

  startRead(state, state.role, { kind: 'remote', peer: from, id: request.id });

  // The follower can serve the read only after applying up to the read index, so catch it up now.
  hurry(state, from);
}

/** Refuses explicitly, so that the follower does not have to wait for its timeout. */
export function refuseReadIndexRequest(state: RaftState, to: NodeId, { id }: ReadIndexRequest): void {
  respondToFollower(state, { kind: 'remote', peer: to, id }, null);
}

/**
 * Handles the leader's response to a forwarded read. A response to a read that has already failed is ignored.
 */
export function onReadIndexResponse(state: RaftState, from: NodeId, response: ReadIndexResponse): void {
  const { role } = state;
  if (role.kind !== 'follower' || role.leader !== from) return;

  const forwarded = role.reads.get(response.id);
  if (forwarded === undefined) return;
  role.reads.delete(response.id);

  if (response.readIndex === null) failLocalRead(state, forwarded.id, 'refused-by-leader');
  else state.emit({ kind: 'read-ready', id: forwarded.id, index: response.readIndex });
}

/**
 * Serves the reads whose round a majority has confirmed. Then starts the next round, if reads are waiting for
 * one. The loop checks that round too, because a sole voter confirms it by itself.
 */
export function confirmReads(state: RaftState, role: Leader): void {
  while (role.reads.isUnderWay) {
    const confirmed = role.reads.confirm(confirmedByMajority(state, role));
    for (const pending of confirmed) serve(state, pending);

    if (role.reads.isUnderWay || !role.reads.wantsNext) return;
    beginRound(state, role);
  }
}

/**
 * The newest round that a majority of the voters has confirmed. The leader itself confirms every round that
 * it has begun, and a follower's `readSeq` is the newest round that it has responded to.
 */
function confirmedByMajority(state: RaftState, role: Leader): number {
  const seqs = state.membership.inForce.voters.map((voter) =>
    voter === state.id ? role.reads.newestSeq : (role.peers.get(voter)?.readSeq ?? NO_READ_ROUND),
  );
  return reachedByMajority(seqs);
}

/**
 * Called just before a regular heartbeat, which then carries the next round if reads are waiting for one.
 * That happens even if the current round was never confirmed.
 */
export function beginWaitingRound(role: Leader): void {
  if (role.reads.wantsNext) role.reads.begin();
}

/** Fails forwarded reads after an election timeout, because the request or response may have been lost. */
export function tickForwardedReads(state: RaftState, role: Follower): void {
  for (const [requestId, forwarded] of role.reads) {
    forwarded.waitedTicks += 1;
    if (forwarded.waitedTicks < state.options.electionTicks) continue;
    role.reads.delete(requestId);
    failLocalRead(state, forwarded.id, 'timed-out');
  }
}

/**
 * Fails all pending reads when the role changes, because the leader that they depend on may no longer lead.
 */
export function abandonReads(state: RaftState, role: Role): void {
  if (role.kind === 'follower') {
    for (const { id } of role.reads.values()) failLocalRead(state, id, 'leadership-lost');
    role.reads.clear();
  }
  if (role.kind === 'leader') {
    for (const { reader } of role.reads.abandon()) refuse(state, reader, 'leadership-lost');
  }
}

function startRead(state: RaftState, role: Leader, reader: Reader): void {
  if (role.reads.isFull) {
    refuse(state, reader, 'too-many');
    return;
  }

  role.reads.add(reader, readIndexOf(state, role));

  // During a round, the read waits for the next one. Otherwise its round begins now, and a sole voter
  // confirms it at once.
  if (role.reads.isUnderWay) return;
  beginRound(state, role);
  confirmReads(state, role);
}

/**
 * A new leader knows the commit index only once an entry of its own term is committed (§8). Until then, reads
 * wait for its noop.
 */
const readIndexOf = (state: RaftState, role: Leader): LogIndex =>
  state.commitIndex > role.noopIndex ? state.commitIndex : role.noopIndex;

function beginRound(state: RaftState, role: Leader): void {
  role.reads.begin();
  broadcastHeartbeats(state, role);
}

function forwardRead(state: RaftState, role: Follower, id: ReadId): void {
  if (role.leader === null) {
    failLocalRead(state, id, 'no-leader');
    return;
  }
  if (role.reads.size >= MAX_FORWARDED_READS) {
    failLocalRead(state, id, 'too-many');
    return;
  }

  const requestId = state.takeReadRequestNumber();
  role.reads.set(requestId, { id, waitedTicks: 0 });
  state.send(role.leader, { kind: 'read-index-request', term: state.term, id: requestId });
}

function serve(state: RaftState, { reader, readIndex }: PendingRead): void {
  if (reader.kind === 'local') state.emit({ kind: 'read-ready', id: reader.id, index: readIndex });
  else respondToFollower(state, reader, readIndex);
}

function refuse(state: RaftState, reader: Reader, reason: ReadFailure): void {
  if (reader.kind === 'local') failLocalRead(state, reader.id, reason);
  else respondToFollower(state, reader, null);
}

/** A `readIndex` of null refuses the request. */
function respondToFollower(
  state: RaftState,
  reader: Extract<Reader, { kind: 'remote' }>,
  readIndex: LogIndex | null,
): void {
  state.send(reader.peer, { kind: 'read-index-response', term: state.term, id: reader.id, readIndex });
}

function failLocalRead(state: RaftState, id: ReadId, reason: ReadFailure): void {
  state.emit({ kind: 'read-failed', id, reason });
}
