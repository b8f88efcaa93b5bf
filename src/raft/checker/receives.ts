/*
 * The rules for received messages in the trace checker, which verifies recorded runs of Raft. A trace has one
 * line for each event. `reject` throws for a line that breaks a rule, and "it" in its messages means the
 * node. `msg.reject` is unrelated, and marks a negative response.
 *
 * A message's `index` and `logTerm` are prevLogIndex and prevLogTerm in AppendEntries, and the candidate's
 * last entry in a vote request. `node.verified` is the index up to which the node's log is known to match its
 * leader's.
 */

import type { NodeModel } from './node-model.ts';
import { TermLog } from './term-log.ts';
import { reject, type TraceLine, type TraceMessage } from './trace-file.ts';

/**
 * Checks a received message, and records it in the node's model. Called after the model's term is updated and
 * before its log changes. Returns the log that the node must have after the step. Returns null if there is no
 * such expectation, and then only a leader's own appends may change the log.
 */
export function checkReceive(node: NodeModel, line: TraceLine): TermLog | null {
  const { name, msg } = line;
  if (name === 'ReceiveSnapshot') return logAfterSnapshot(node, line);
  if (msg === undefined || !name.startsWith('Receive')) return null;
  if (msg.to !== node.nid) reject(line, `it receives what was sent to ${msg.to}`);
  const { log } = node;
  const isCurrentTerm = msg.term === node.term;
  const { index = 0, logTerm = 0 } = msg;
  // A node with a live leader ignores vote requests (dissertation §4.2.3).
  if (msg.term > node.term && !name.endsWith('VoteRequest'))
    reject(line, `it ignores the later term ${msg.term} (§5.1)`);
  switch (name) {
    case 'ReceiveRequestVoteRequest':
    case 'ReceivePreVoteRequest':
      // A candidate whose log is less up-to-date than this one must be refused (§5.4.1). Any other is
      // recorded in `upToDate`, so that a later grant can be checked.
      if (logTerm < log.lastTerm || (logTerm === log.lastTerm && index < log.lastIndex)) return log;
      node.upToDate.add(`${msg.type}/${msg.from}@${msg.nextTerm ?? msg.term}`);
      if (msg.type === 'request-vote' && isCurrentTerm && node.vote === null && line.leader === null)
        reject(line, 'it refuses its free vote to an up-to-date candidate (§5.2)');
      return log;
    case 'ReceivePreVoteResponse':
      if (msg.reject === false) node.preVotes.add(`${msg.from}@${msg.nextTerm}`);
      return null;
    case 'ReceiveAppendEntriesRequest':
      return isCurrentTerm ? logAfterAppend(node, msg) : log;
    case 'ReceiveHeartbeatRequest':
      // A heartbeat's commit index never exceeds what this node has accepted, so the logs match up to there.
      if (isCurrentTerm) node.verified = Math.max(node.verified, msg.commit ?? 0);
      return log;
    case 'ReceiveRequestVoteResponse':
      if (isCurrentTerm && msg.reject === false) node.votes.add(msg.from);
      return null;
    case 'ReceiveAppendEntriesResponse':
      if (isCurrentTerm && msg.reject === false)
        node.match.set(msg.from, Math.max(node.match.get(msg.from) ?? 0, index));
      return null;
    default:
      return null;
  }
}

/**
 * Returns the log after AppendEntries (Figure 2, rules 2 to 4). Entries that a snapshot covers are committed,
 * so they match.
 */
function logAfterAppend(node: NodeModel, { index = 0, logTerm = 0, entries = [] }: TraceMessage): TermLog {
  const { log, base } = node;
  if (index >= base && log.termAt(index) !== logTerm) return log;
  node.verified = Math.max(node.verified, index + entries.length);
  const conflict = entries.findIndex((entry) => entry.index > base && log.termAt(entry.index) !== entry.term);
  if (conflict === -1) return log;
  const terms = entries.slice(conflict).map(({ term }) => term);
  return log.truncatedAndAppended(index + conflict, terms);
}

/** Returns the log after InstallSnapshot (Figure 13, rules 6 and 7). */
function logAfterSnapshot({ log, commit, role }: NodeModel, { index = 0, logTerm = 0 }: TraceLine): TermLog {
  const keepsLog = role === 'leader' || index <= commit || log.termAt(index) === logTerm;
  return keepsLog ? log : TermLog.after(index, logTerm);
}
