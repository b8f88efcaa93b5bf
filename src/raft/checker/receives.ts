/*
 * The trace checker's rules for received messages. `reject` throws for a trace line that breaks one, and "it"
 * in its messages means the node. A message's `index` and `logTerm` are prevLogIndex and prevLogTerm in
 * AppendEntries, and the candidate's last entry in a vote request.
 */

import type { NodeModel } from './node-model.ts';
import { TermLog } from './term-log.ts';
import { reject, type TraceLine, type TraceMessage } from './trace-file.ts';

/**
 * Records what a node receives. Called after its term is updated and before its log changes. Returns the log
 * that the node must have after the step, or null if this input must not change a follower's log.
 */
export function checkReceive(node: NodeModel, line: TraceLine): TermLog | null {
  const { name, msg } = line;
  if (name === 'ReceiveSnapshot') return logAfterSnapshot(node, line);
  if (msg === undefined || !name.startsWith('Receive')) return null;
  if (msg.to !== node.nid) reject(line, `it receives what was sent to ${msg.to}`);
  const { log } = node;
  const isCurrent = msg.term === node.term;
  const { index = 0, logTerm = 0 } = msg;
  // A node with a live leader ignores vote requests (dissertation §4.2.3).
  if (msg.term > node.term && !name.endsWith('VoteRequest'))
    reject(line, `it ignores the later term ${msg.term} (§5.1)`);
  switch (name) {
    case 'ReceiveRequestVoteRequest':
    case 'ReceivePreVoteRequest':
      // A candidate whose log is less up-to-date than this one must be refused (§5.4.1).
      if (logTerm < log.lastTerm || (logTerm === log.lastTerm && index < log.lastIndex)) return log;
      node.upToDate.add(`${msg.type}/${msg.from}@${msg.nextTerm ?? msg.term}`);
      if (msg.type === 'request-vote' && isCurrent && node.vote === null && line.leader === null)
        reject(line, 'it refuses its free vote to an up-to-date candidate (§5.2)');
      return log;
    case 'ReceivePreVoteResponse':
      if (msg.reject === false) node.preVotes.add(`${msg.from}@${msg.nextTerm}`);
      return null;
    case 'ReceiveAppendEntriesRequest':
      return isCurrent ? logAfterAppend(node, msg) : log;
    case 'ReceiveHeartbeatRequest':
      // A heartbeat's commit index never exceeds what this node has accepted, so the logs match up to there.
      if (isCurrent) node.verified = Math.max(node.verified, msg.commit ?? 0);
      return log;
    case 'ReceiveRequestVoteResponse':
      if (isCurrent && msg.reject === false) node.votes.add(msg.from);
      return null;
    case 'ReceiveAppendEntriesResponse':
      if (isCurrent && msg.reject === false)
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
  const isRetained = role === 'leader' || index <= commit || log.termAt(index) === logTerm;
  return isRetained ? log : TermLog.after(index, logTerm);
}
