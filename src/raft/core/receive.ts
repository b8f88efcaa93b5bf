/*
 * The entry point for messages from other nodes. It compares their term with the current one, and passes each
 * to its handler.
 */

import {
  answerRequestVote,
  onRequestVote,
  onRequestVoteResponse,
  onTimeoutNow,
  ignoresVoteRequest,
} from './election.ts';
import { throwDiskForgot } from './errors.ts';
import type { NodeId } from './ids.ts';
import { recordContact, onHeartbeatResponse } from './leader.ts';
import { NO_READ_ROUND, type Message } from './messages.ts';
import { onPreVote, onPreVoteResponse } from './pre-vote.ts';
import { onReadIndexRequest, onReadIndexResponse } from './reads.ts';
import { followLeader, onAppendEntries, onHeartbeat } from './replication-follower.ts';
import { onAppendEntriesAccepted, onAppendEntriesRejected } from './replication-leader.ts';
import { becomeFollower } from './role-change.ts';
import { onStaleMessage } from './stale-term.ts';
import type { RaftState } from './state.ts';

/**
 * Applies the rules for all servers (Figure 2). A higher term is adopted immediately, and a lower one is
 * answered with the current term. Messages from non-members are processed too, because this node may lag and
 * the sender may be the leader (dissertation §4.1).
 */
export function receive(state: RaftState, from: NodeId, message: Message): void {
  if (from === state.id) return;

  // Two requests must not raise this node's term, or a node that was cut off could unseat a healthy leader: a
  // pre-vote, and a vote request that is refused because the leader is alive.
  if (message.kind === 'pre-vote') {
    onPreVote(state, from, message);
    return;
  }
  if (message.kind === 'request-vote' && ignoresVoteRequest(state, from, message)) {
    answerRequestVote(state, from, 'refused');
    return;
  }

  if (message.term < state.term) {
    onStaleMessage(state, from, message);
    return;
  }
  if (message.term > state.term) adoptHigherTerm(state, from, message);
  receiveInCurrentTerm(state, from, message);
}

/**
 * Treats a partly received long message as a sign of life, because the sender's heartbeats or responses are
 * queued behind it.
 */
export function onArriving(state: RaftState, from: NodeId): void {
  const { role, term, options } = state;
  if (role.kind === 'leader') {
    const peer = role.peers.get(from);
    if (peer?.hasAnswered === true) peer.ticksSinceHeard = 0;
    return;
  }
  if (role.kind !== 'follower' || role.leader !== from) return;

  // A follower responds as if the heartbeat had arrived, because a leader steps down if no majority responds.
  // It does not know the heartbeat's read round, so the response confirms no read.
  const isHeartbeatOverdue = role.timer.elapsedTicks > options.heartbeatTicks;
  if (!isHeartbeatOverdue) return;
  followLeader(state, from);
  state.send(from, { kind: 'heartbeat-response', term, readSeq: NO_READ_ROUND });
}

/**
 * Called for a message with a higher term. Throws if it is an acceptance of entries. Those go only to a
 * term's leader, which made the term durable before it led. So this node's disk has lost that term, and the
 * node must not vote in it. A vote received for a lost term is harmless, because that candidacy is over.
 */
function assertTermNotLost(state: RaftState, from: NodeId, message: Message): void {
  if (message.kind !== 'append-entries-accepted') return;
  throwDiskForgot(
    `${from} has entries of term ${message.term} from this node, which led it, but whose disk knows only term ${state.term}: the disk has lost entries, and the term itself`,
  );
}

function adoptHigherTerm(state: RaftState, from: NodeId, message: Message): void {
  assertTermNotLost(state, from, message);

  // Only a leader sends these three kinds.
  const isFromLeader =
    message.kind === 'append-entries' || message.kind === 'heartbeat' || message.kind === 'timeout-now';
  if (isFromLeader) {
    becomeFollower(state, message.term, from, 'leader-found');
    return;
  }

  const transferTarget = state.role.kind === 'leader' ? state.role.transfer?.target : undefined;
  const isTransfer = message.kind === 'request-vote' && from === transferTarget;
  becomeFollower(state, message.term, null, isTransfer ? 'handed-over' : 'higher-term-seen');
}

function receiveInCurrentTerm(
  state: RaftState,
  from: NodeId,
  message: Exclude<Message, { kind: 'pre-vote' }>,
): void {
  const { role } = state;

  // Only a leader has peers. It ignores the responses of a node that it does not replicate to.
  const peer = role.kind === 'leader' ? recordContact(role, from) : undefined;

  switch (message.kind) {
    case 'request-vote':
      onRequestVote(state, from, message);
      return;
    case 'request-vote-response':
      if (role.kind === 'candidate') onRequestVoteResponse(state, role, from, message);
      return;
    case 'pre-vote-response':
      if (role.kind === 'pre-candidate') onPreVoteResponse(state, role, from, message);
      return;
    case 'append-entries':
      onAppendEntries(state, from, message);
      return;
    case 'append-entries-accepted':
      if (role.kind === 'leader' && peer) onAppendEntriesAccepted(state, role, peer, message);
      return;
    case 'append-entries-rejected':
      if (role.kind === 'leader' && peer) onAppendEntriesRejected(state, role, peer, message);
      return;
    case 'heartbeat':
      onHeartbeat(state, from, message);
      return;
    case 'heartbeat-response':
      if (role.kind === 'leader' && peer) onHeartbeatResponse(state, role, peer, message);
      return;
    case 'read-index-request':
      onReadIndexRequest(state, from, message);
      return;
    case 'read-index-response':
      onReadIndexResponse(state, from, message);
      return;
    case 'timeout-now':
      if (role.kind === 'follower') onTimeoutNow(state, role, from);
      return;
    default:
      message satisfies never;
  }
}
