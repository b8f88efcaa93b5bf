import type { PreVote, RequestVote } from '../../raft/core/messages.ts';
import { nodeOf } from '../../raft/driver/node-core.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import type { Step } from './replay-recording.ts';

/** One reason to refuse a vote or pre-vote, and the section of the paper or dissertation with its rule. */
export interface Refusal {
  readonly section: string;
  readonly why: string;
}

/**
 * Returns every reason why a node refuses this request, in the order in which `receive`, `onPreVote` and
 * `onRequestVote` of the core test them. Empty if it agrees. Membership is no reason, because a learner
 * votes too.
 */
export function refusalsOf(step: Step, from: NodeId, request: PreVote | RequestVote): readonly Refusal[] {
  const { before, hasLiveLeader } = step;
  const candidate = nodeOf(from);
  const leader = before.leader === null ? null : nodeOf(before.leader);
  const isVote = request.kind === 'request-vote';
  const term = isVote ? request.term : request.nextTerm;
  const refusals: Refusal[] = [];
  const add = (section: string, why: string): void => void refusals.push({ section, why });

  // A pre-vote must ask for a later term than the node's own. A real vote may also be for the current one.
  const staleText = `It is already in term ${before.term}, and ${candidate} asks for term ${term}.`;
  if (!isVote && term <= before.term) add('§5.1', staleText);

  // A node stays loyal to a live leader, unless that leader has asked the candidate to take over.
  const isTransfer = isVote && request.reason === 'transfer';
  const isLoyal = hasLiveLeader && !isTransfer;
  if (isLoyal && before.role === 'leader') add('D §4.2.3', `It still leads term ${before.term} itself.`);
  else if (isLoyal)
    add('D §4.2.3', `It heard ${leader} recently, so it still expects that leader's next message.`);

  // For a real vote, the core tests the term only after the loyalty.
  if (isVote && term < before.term) add('§5.1', staleText);

  // In its current term, the node may have voted for another candidate, or may already know the winner.
  if (isVote && term === before.term && before.vote !== from) {
    if (before.vote !== null) add('§5.2', `It has already voted for ${nodeOf(before.vote)} in term ${term}.`);
    else if (leader !== null && !isLoyal) add('§5.2', `It knows that ${leader} has won term ${term}.`);
  }

  // A request never changes the log, so the last term after the step is also the one before it.
  const isOwnLogNewer =
    step.lastTerm === request.lastLogTerm
      ? before.log > request.lastLogIndex
      : step.lastTerm > request.lastLogTerm;
  if (isOwnLogNewer)
    add(
      '§5.4.1',
      `Its own log is more up-to-date. It ends with entry ${before.log} of term ${step.lastTerm}, and that of ${candidate} with entry ${request.lastLogIndex} of term ${request.lastLogTerm}.`,
    );

  return refusals;
}
