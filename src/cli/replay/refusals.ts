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
  const isVote = request.kind === 'request-vote';
  const term = isVote ? request.term : request.nextTerm;
  const refusals: Refusal[] = [];
  const add = (section: string, why: string): void => void refusals.push({ section, why });
  const leader = before.leader === null ? null : nodeOf(before.leader);
  const isLoyal = hasLiveLeader && !(isVote && request.reason === 'transfer');
  const isStale = isVote ? term < before.term : term <= before.term;

  const staleText = `It is already in term ${before.term}, and ${candidate} asks for term ${term}.`;
  if (isStale && !isVote) add('§5.1', staleText);
  if (isLoyal)
    add(
      'D §4.2.3',
      before.role === 'leader'
        ? `It still leads term ${before.term} itself.`
        : `It heard ${leader} recently, so it still expects that leader's next message.`,
    );
  if (isStale && isVote) add('§5.1', staleText);
  if (isVote && term === before.term && before.vote !== from) {
    if (before.vote !== null) add('§5.2', `It has already voted for ${nodeOf(before.vote)} in term ${term}.`);
    else if (leader !== null && !isLoyal) add('§5.2', `It knows that ${leader} has won term ${term}.`);
  }

  // A request never changes the log, so the last term after the step is also the one before it.
  if ((step.lastTerm - request.lastLogTerm || before.log - request.lastLogIndex) > 0)
    add(
      '§5.4.1',
      `Its own log is more up-to-date. It ends with entry ${before.log} of term ${step.lastTerm}, and that of ${candidate} with entry ${request.lastLogIndex} of term ${request.lastLogTerm}.`,
    );

  return refusals;
}
