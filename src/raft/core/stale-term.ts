import { answerRequestVote } from './election.ts';
import { logIndex, NO_TERM, type NodeId } from './ids.ts';
import { NO_READ_ROUND, type Message } from './messages.ts';
import { onPreVoteResponse } from './pre-vote.ts';
import { refuseReadIndexRequest } from './reads.ts';
import type { RaftState } from './state.ts';

/**
 * Handles a message from an earlier term (§5.1). A request always gets a response with the current term,
 * because its sender might otherwise wait forever. Stale responses and TimeoutNow are ignored. The exception
 * is a pre-vote response, which counts for its `nextTerm` even if its sender is still in an earlier term.
 */
export function onStaleMessage(
  state: RaftState,
  from: NodeId,
  message: Exclude<Message, { kind: 'pre-vote' }>,
): void {
  const { term } = state;
  switch (message.kind) {
    case 'request-vote':
      answerRequestVote(state, from, 'refused');
      return;
    case 'append-entries':
      state.send(from, {
        kind: 'append-entries-rejected',
        term,
        prevLogIndex: message.prevLogIndex,
        conflictTerm: NO_TERM,
        conflictIndex: logIndex(state.log.lastIndex + 1),
      });
      return;
    case 'heartbeat':
      // `readSeq` numbers the heartbeat rounds that confirm reads. Do not echo it, because each term numbers
      // its rounds anew, and the sender may lead our term by the time this arrives.
      state.send(from, { kind: 'heartbeat-response', term, readSeq: NO_READ_ROUND });
      return;
    case 'read-index-request':
      refuseReadIndexRequest(state, from, message);
      return;
    case 'pre-vote-response':
      if (state.role.kind === 'pre-candidate') onPreVoteResponse(state, state.role, from, message);
      return;
    case 'request-vote-response':
    case 'append-entries-accepted':
    case 'append-entries-rejected':
    case 'heartbeat-response':
    case 'read-index-response':
    case 'timeout-now':
      return;
    default:
      message satisfies never;
  }
}
