import { drawElectionTimer, drawSuspicionTimer, type ElectionTimer } from './election-timer.ts';
import { term, type NodeId } from './ids.ts';
import { becomeLeader } from './leader.ts';
import type { RequestVote, RequestVoteResponse } from './messages.ts';
import { becomeFollower, changeRole } from './role-change.ts';
import type { Candidate, Follower, PreCandidate } from './role.ts';
import type { RaftState } from './state.ts';
import { hasLiveLeader } from './stickiness.ts';
import { isElectedBy, mayCampaign } from './voters.ts';

/**
 * Raft's elections (§5.2, §5.4.1): campaigning as a candidate, and voting. A vote counts, and is sent, only
 * once it is durable. The pre-vote phase that precedes an election is in `pre-vote.ts`.
 */

/**
 * Starts an election. The node enters the next term and votes for itself. That vote is counted, and the
 * requests are sent, only once it is durable.
 */
export function campaign(state: RaftState, reason: RequestVote['reason']): void {
  state.enterTerm(term(state.term + 1), state.id);
  const role: Candidate = {
    kind: 'candidate',
    timer: drawCampaignTimer(state),
    votes: new Set(),
  };
  changeRole(state, role, reason === 'transfer' ? 'asked-to-take-over' : 'pre-vote-won');

  for (const to of state.membership.otherVoters) {
    state.send(to, {
      kind: 'request-vote',
      term: state.term,
      lastLogIndex: state.log.lastIndex,
      lastLogTerm: state.log.lastTerm,
      reason,
    });
  }
}

/** Handles a leadership transfer (dissertation §3.10) by campaigning immediately, without a pre-vote. */
export function onTimeoutNow(state: RaftState, role: Follower, from: NodeId): void {
  if (role.leader !== null && role.leader !== from) return;
  if (mayCampaign(state)) campaign(state, 'transfer');
}

/**
 * Whether to refuse a vote request without adopting its term. A node that has a live leader does so, unless
 * the request comes from a leadership transfer (dissertation §4.2.3).
 */
export function ignoresVoteRequest(state: RaftState, from: NodeId, { reason }: RequestVote): boolean {
  return reason === 'timeout' && hasLiveLeader(state, from);
}

/**
 * Grants one vote per term, to the first candidate whose log is at least as up-to-date (§5.2, §5.4.1). The
 * grant is sent once it is durable. A repeated request from that candidate is granted again. A learner votes
 * too, because it may have been promoted without knowing it yet.
 */
export function onRequestVote(state: RaftState, from: NodeId, message: RequestVote): void {
  // Once this term has a leader, a vote for another node could change nothing.
  const isVoteAvailable = state.votedFor === null && state.leader === null;
  const granted =
    (isVoteAvailable || state.votedFor === from) &&
    state.log.isOutdatedOrEqualTo(message.lastLogTerm, message.lastLogIndex);

  if (granted) grantVote(state, from);
  answerRequestVote(state, from, granted ? 'granted' : 'refused');
}

export function answerRequestVote(state: RaftState, to: NodeId, answer: 'granted' | 'refused'): void {
  state.send(to, { kind: 'request-vote-response', term: state.term, granted: answer === 'granted' });
}

export function onRequestVoteResponse(
  state: RaftState,
  role: Candidate,
  from: NodeId,
  { granted }: RequestVoteResponse,
): void {
  if (granted) countVote(state, role, from);
}

/** Counts the candidate's own vote once the write that stores it (`voteTicket`) is durable. */
export function countOwnVote(state: RaftState, role: Candidate): void {
  if (role.votes.has(state.id) || !state.durability.isConfirmed(state.durability.voteTicket)) return;

  // The vote requests were withheld until this write finished. Restart the timer, so that the time spent on
  // it does not shorten the wait for the votes.
  role.timer = drawCampaignTimer(state);
  countVote(state, role, state.id);
}

/**
 * Stops campaigning if this node's removal is committed. A candidate can learn of that from a snapshot that
 * an earlier leader sent, and that has only now become durable.
 */
export function giveUpIfRemoved(state: RaftState, role: Follower | PreCandidate | Candidate): void {
  if (role.kind !== 'follower' && !mayCampaign(state)) becomeFollower(state, state.term, null, 'removed');
}

/**
 * Returns a candidate's timer. While the last leader is suspected to be down, the timeout starts short and
 * grows with each failed election. For example, if that leader led term 5 and this campaign is for term 8,
 * the elections of terms 6 and 7 have failed.
 */
function drawCampaignTimer({ suspectedLeader, term, options }: RaftState): ElectionTimer {
  if (suspectedLeader === null) return drawElectionTimer(options);
  const failedElections = term - suspectedLeader.term - 1;
  return drawSuspicionTimer(options, failedElections);
}

function countVote(state: RaftState, role: Candidate, voter: NodeId): void {
  role.votes.add(voter);
  if (isElectedBy(state, role.votes)) becomeLeader(state, role.votes);
}

function grantVote(state: RaftState, candidate: NodeId): void {
  state.voteFor(candidate);

  // Granting a vote resets the election timer, so that the candidate has time to win (§5.2). A pre-candidate
  // gives up its own attempt.
  const { role } = state;
  const follower = role.kind === 'follower' ? role : becomeFollower(state, state.term, null, 'election-lost');
  follower.timer = drawElectionTimer(state.options);
}
