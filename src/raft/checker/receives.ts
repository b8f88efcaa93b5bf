/*
 * The rules for received messages in the trace checker, which verifies recorded runs of Raft. A trace has one
 * line for each event. `reject` throws for a line that breaks a rule, and "it" in its messages means the
 * node.
 *
 * A message's `index` and `logTerm` are prevLogIndex and prevLogTerm in AppendEntries, and the candidate's
 * last entry in a vote request. `node.verified` is the index up to which the node's log is known to match its
 * leader's.
 */

import type { NodeModel } from './node-model.ts';
import { TermLog } from './term-log.ts';
import { reject, type TraceLine, type TraceMessage } from './trace-file.ts';

/**
 * The log that a node must have after a step. With `own-appends-only`, the input prescribes none: the node
 * may append as a leader, and may change its log in no other way.
 */
export type ExpectedLog = TermLog | 'own-appends-only';

/**
 * Checks a received message, records it in the node's model, and returns the log that must result. Called
 * after the model's term is updated and before its log changes.
 */
export function checkReceive(node: NodeModel, line: TraceLine): ExpectedLog {
  const { name, msg } = line;
  if (name === 'ReceiveSnapshot') return logAfterSnapshot(node, line);
  if (msg === undefined || !name.startsWith('Receive')) return 'own-appends-only';
  if (msg.to !== node.nid) reject(line, `it receives what was sent to ${msg.to}`);

  // A later term must have been adopted. Only a pre-vote, or a vote request to a node with a live leader,
  // leaves the term as it is (dissertation §9.6, §4.2.3).
  if (msg.term > node.term && !name.endsWith('VoteRequest'))
    reject(line, `it ignores the later term ${msg.term} (§5.1)`);

  const unchangedLog = node.log;
  const isCurrentTerm = msg.term === node.term;
  switch (name) {
    case 'ReceiveRequestVoteRequest':
    case 'ReceivePreVoteRequest':
      checkVoteRequest(node, line, msg);
      return unchangedLog;
    case 'ReceiveAppendEntriesRequest':
      return isCurrentTerm ? logAfterAppend(node, msg) : unchangedLog;
    case 'ReceiveHeartbeatRequest':
      // A heartbeat's commit index never exceeds what this node has accepted, so the logs match up to there.
      if (isCurrentTerm) node.verified = Math.max(node.verified, msg.commit ?? 0);
      return unchangedLog;
    default:
      // A vote may elect this node, which then appends its noop in the same step.
      if (isPositiveResponse(msg)) recordPositiveResponse(node, name, msg);
      return 'own-appends-only';
  }
}

/** Requests have no `reject` field, and a negative response has it set. */
const isPositiveResponse = (msg: TraceMessage): boolean => msg.reject === false;

/**
 * Records the request of an up-to-date candidate (§5.4.1), so that a later grant can be checked. Checks that
 * such a candidate gets the vote if it is still free.
 */
function checkVoteRequest(node: NodeModel, line: TraceLine, msg: TraceMessage): void {
  const { log } = node;
  const { index = 0, logTerm = 0 } = msg;
  const isCandidateBehind = logTerm < log.lastTerm || (logTerm === log.lastTerm && index < log.lastIndex);
  if (isCandidateBehind) return;

  const electionTerm = msg.nextTerm ?? msg.term;
  node.upToDate.add(`${msg.type}/${msg.from}@${electionTerm}`);

  // `node.vote` and `line.leader` are those after the step, so a vote that is still free was refused.
  const isVoteStillFree = node.vote === null && line.leader === null;
  if (msg.type === 'request-vote' && msg.term === node.term && isVoteStillFree)
    reject(line, 'it refuses its free vote to an up-to-date candidate (§5.2)');
}

/**
 * Records a granted pre-vote or vote, or accepted entries, so that a later election or commit can be checked.
 */
function recordPositiveResponse(node: NodeModel, name: string, msg: TraceMessage): void {
  // A pre-vote counts for the term that it names, even if its sender is in an earlier one.
  if (name === 'ReceivePreVoteResponse') node.preVotes.add(`${msg.from}@${msg.nextTerm}`);

  if (msg.term !== node.term) return;
  if (name === 'ReceiveRequestVoteResponse') node.votes.add(msg.from);
  if (name === 'ReceiveAppendEntriesResponse') {
    const matchedSoFar = node.match.get(msg.from) ?? 0;
    node.match.set(msg.from, Math.max(matchedSoFar, msg.index ?? 0));
  }
}

/**
 * Returns the log after AppendEntries (Figure 2, rules 2 to 4). Entries that a snapshot covers are committed,
 * so they match.
 */
function logAfterAppend(node: NodeModel, { index = 0, logTerm = 0, entries = [] }: TraceMessage): TermLog {
  const { log, base } = node;
  const failsConsistencyCheck = index >= base && log.termAt(index) !== logTerm;
  if (failsConsistencyCheck) return log;
  node.verified = Math.max(node.verified, index + entries.length);

  // Matching entries stay. From the first one that is missing or different, the leader's replace the rest.
  const conflict = entries.findIndex((entry) => entry.index > base && log.termAt(entry.index) !== entry.term);
  if (conflict === -1) return log;
  const terms = entries.slice(conflict).map(({ term }) => term);
  return log.truncatedAndAppended(index + conflict, terms);
}

/**
 * Returns the log after InstallSnapshot (Figure 13, rules 6 and 7). `index` and `logTerm` name the snapshot's
 * last entry. The log stays if the node leads, has committed that far, or has that entry. Otherwise an empty
 * log follows the snapshot.
 */
function logAfterSnapshot({ log, commit, role }: NodeModel, { index = 0, logTerm = 0 }: TraceLine): TermLog {
  const keepsLog = role === 'leader' || index <= commit || log.termAt(index) === logTerm;
  return keepsLog ? log : TermLog.after(index, logTerm);
}
