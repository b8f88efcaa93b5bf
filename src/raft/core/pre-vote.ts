import { campaign } from './election.ts';
import { drawElectionTimer, drawRetryTimer, type ElectionTimer } from './election-timer.ts';
import { term, type NodeId } from './ids.ts';
import type { PreVote, PreVoteResponse } from './messages.ts';
import { becomeFollower, changeRole } from './role-change.ts';
import { tickForwardedReads } from './reads.ts';
import type { Candidate, Follower, PreCandidate } from './role.ts';
import type { RaftState } from './state.ts';
import { hasLiveLeader } from './stickiness.ts';
import { isElectedBy, mayCampaign } from './voters.ts';

/**
 * Pre-vote checks whether an election could be won, before a node starts it (dissertation §9.6). It changes
 * no term, no vote and no other node's timer. This file has both sides: starting a round and counting its
 * votes, and responding to others. A node in this phase is a *pre-candidate*.
 */

/**
 * Counts down the election timer of a node that does not lead; when it runs out, a round of pre-votes begins.
 */
export function tickElectionTimer(state: RaftState, role: Follower | PreCandidate | Candidate): void {
  if (role.kind === 'follower') tickForwardedReads(state, role);

  role.timer.elapsedTicks += 1;
  if (!hasExpired(role.timer)) return;

  // A node that may not campaign, such as a learner, only forgets its leader. A node with a stalled disk does
  // nothing: its timer stays expired, so that the next tick checks again.
  if (!mayCampaign(state)) clearLeaderAndRestartTimer(state, role);
  else if (isDiskResponsive(state)) startPreVote(state);
}

/**
 * Handles the hint that the leader's process is down (its connection was reset, and a new one refused). Until
 * a leader's next message, this node starts pre-votes immediately, retries them quickly, and does not refuse
 * others' pre-votes for that leader's sake. The hint changes no vote, no term and no rule about logs.
 */
export function onLeaderSuspected(state: RaftState, leader: NodeId): void {
  const { role } = state;
  if (role.kind !== 'follower' || role.leader !== leader) return;

  state.suspectedLeader = { id: leader, term: state.term, rounds: 0 };
  role.timer = drawRetryTimer(state.options, 0);
  if (mayCampaign(state) && isDiskResponsive(state)) startPreVote(state);
}

/**
 * Responds whether this node would vote for the sender in `nextTerm`. The response carries the current term,
 * so that a sender that is behind adopts it and retries with the following term.
 */
export function onPreVote(state: RaftState, from: NodeId, message: PreVote): void {
  const granted =
    message.nextTerm > state.term &&
    !hasLiveLeader(state, from) &&
    state.log.isOutdatedOrEqualTo(message.lastLogTerm, message.lastLogIndex);
  state.send(from, {
    kind: 'pre-vote-response',
    term: state.term,
    nextTerm: message.nextTerm,
    granted,
  });

  // If this node is a pre-candidate too, it competes with the sender. Having refused the sender, it asks for
  // the sender's support instead. Having supported the sender, it gives up unless it wins the tie.
  const { role } = state;
  if (role.kind !== 'pre-candidate' || !state.membership.otherVoters.includes(from)) return;
  if (!granted) repeatPreVoteRequest(state, role, from);
  else if (winsTie(state, from, message)) becomeFollower(state, state.term, null, 'election-lost');
}

/**
 * Repeats the pre-vote request to a voter that has started its own pre-vote. That voter has given up on its
 * leader, so it may now agree.
 */
function repeatPreVoteRequest(state: RaftState, role: PreCandidate, voter: NodeId): void {
  if (!role.votes.has(voter)) requestPreVote(state, role, voter);
}

/**
 * Whether the sender wins the tie between two simultaneous pre-candidates, which would otherwise both
 * campaign and split the votes. The more up-to-date log wins, or the lower ID if the logs are equal. The
 * other node waits for its timer.
 * Called only after the pre-vote was granted, so a log that differs from this node's is more up to date.
 */
function winsTie(state: RaftState, from: NodeId, { lastLogTerm, lastLogIndex }: PreVote): boolean {
  const { lastTerm, lastIndex } = state.log;
  return lastLogTerm !== lastTerm || lastLogIndex !== lastIndex || from < state.id;
}

export function onPreVoteResponse(
  state: RaftState,
  role: PreCandidate,
  from: NodeId,
  { granted, nextTerm }: PreVoteResponse,
): void {
  if (granted && nextTerm === role.nextTerm) countPreVote(state, role, from);
}

function startPreVote(state: RaftState): void {
  const nextTerm = term(state.term + 1);
  // While the leader is suspected to be down, the first rounds follow each other quickly, and later ones more
  // slowly. So the rounds are counted.
  const { suspectedLeader } = state;
  if (suspectedLeader !== null) suspectedLeader.rounds += 1;

  const role: PreCandidate = {
    kind: 'pre-candidate',
    timer:
      suspectedLeader === null
        ? drawElectionTimer(state.options)
        : drawRetryTimer(state.options, suspectedLeader.rounds),
    nextTerm,
    votes: new Set(),
  };
  changeRole(state, role, state.leader === null ? 'election-timeout' : 'leader-lost');

  for (const to of state.membership.otherVoters) requestPreVote(state, role, to);
  countPreVote(state, role, state.id);
}

function requestPreVote(state: RaftState, { nextTerm }: PreCandidate, to: NodeId): void {
  state.send(to, {
    kind: 'pre-vote',
    term: state.term,
    nextTerm,
    lastLogIndex: state.log.lastIndex,
    lastLogTerm: state.log.lastTerm,
  });
}

function countPreVote(state: RaftState, role: PreCandidate, voter: NodeId): void {
  role.votes.add(voter);
  if (isElectedBy(state, role.votes)) campaign(state, 'timeout');
}

/**
 * Handles the election timeout of a node that may not campaign. The node clears its leader, and restarts the
 * timer.
 */
function clearLeaderAndRestartTimer(state: RaftState, role: Follower | PreCandidate | Candidate): void {
  const isLeaderlessFollower = role.kind === 'follower' && role.leader === null;
  const follower = isLeaderlessFollower ? role : becomeFollower(state, state.term, null, 'leader-lost');
  follower.timer = drawElectionTimer(state.options);
}

const hasExpired = (timer: ElectionTimer): boolean => timer.elapsedTicks >= timer.timeoutTicks;

/**
 * Whether this node's vote is durable, and no write has been pending for an election timeout. A node with a
 * stalled disk could not lead, so it waits instead of raising the term again and again.
 */
function isDiskResponsive(state: RaftState): boolean {
  const { durability } = state;
  const voteIsDurable = durability.isConfirmed(durability.voteTicket);
  return voteIsDurable && durability.oldestWaitTicks < state.options.electionTicks;
}
