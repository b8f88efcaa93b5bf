/*
 * The rules for sent messages in the trace checker, which verifies recorded runs of Raft. A trace has one
 * line for each event. `reject` throws for a line that breaks a rule, and "it" in its messages means the
 * node.
 *
 * In the node's model, `durable` is the last index on its disk, and `base` the last index dropped from its
 * log. `verified` is how far its log is known to match its leader's, and `match` holds each follower's
 * matchIndex. `upToDate` holds the vote requests of candidates whose log was up to date.
 */

import type { NodeModel } from './node-model.ts';
import { reject, type TraceLine, type TraceMessage } from './trace-file.ts';

/**
 * Checks a message that a node sends against Raft's rules. `isLeader` is true if the node is the leader at
 * some moment of this step.
 */
export function checkSend(node: NodeModel, line: TraceLine, msg: TraceMessage, isLeader: boolean): void {
  if (msg.from !== node.nid) reject(line, `it sends as ${msg.from}`);
  if (msg.term !== node.term) reject(line, `it sends for term ${msg.term}`);
  if (!node.isTermDurable) reject(line, `term ${node.term} is not on its disk`);

  // A refusal promises nothing, so no further rule applies to it.
  const isNegativeResponse = msg.reject === true;
  switch (line.name) {
    case 'SendRequestVoteRequest':
      checkVoteRequest(node, line, msg);
      return;
    case 'SendRequestVoteResponse':
      if (!isNegativeResponse) checkGrantedVote(node, line, msg);
      return;
    case 'SendPreVoteResponse':
      if (!isNegativeResponse) checkGrantedPreVote(node, line, msg);
      return;
    case 'SendAppendEntriesResponse':
      if (!isNegativeResponse) checkAcceptance(node, line, msg);
      return;
    case 'SendAppendEntriesRequest':
      if (!isLeader) reject(line, 'it does not lead');
      checkAppendEntries(node, line, msg);
      return;
    case 'SendHeartbeatRequest':
      if (!isLeader) reject(line, 'it does not lead');
      checkHeartbeat(node, line, msg);
      return;
    case 'SendTimeoutNow':
      if (!isLeader) reject(line, 'it does not lead');
      checkTimeoutNow(node, line, msg);
      return;
    default:
      return;
  }
}

/** A vote request names the candidate's last entry in `index` and `logTerm`. */
function checkVoteRequest(node: NodeModel, line: TraceLine, { index = 0, logTerm = 0 }: TraceMessage): void {
  const { log } = node;
  if (node.role !== 'candidate') reject(line, 'it requests votes and is not a candidate');
  if (!node.isVoteDurable) reject(line, 'its own vote is not on its disk');
  if (logTerm !== log.lastTerm || index !== log.lastIndex)
    reject(line, `its log ends at ${log.lastIndex} in term ${log.lastTerm}`);
}

function checkGrantedVote(node: NodeModel, line: TraceLine, msg: TraceMessage): void {
  if (node.vote !== msg.to || !node.isVoteDurable) reject(line, 'that vote is not on its disk');
  if (!node.upToDate.has(`request-vote/${msg.to}@${msg.term}`))
    reject(line, 'that log is not as up-to-date as its own (§5.4.1)');
}

function checkGrantedPreVote(node: NodeModel, line: TraceLine, msg: TraceMessage): void {
  if ((msg.nextTerm ?? 0) <= node.term) reject(line, 'it grants a pre-vote for a term that it has reached');
  if (!node.upToDate.has(`pre-vote/${msg.to}@${msg.nextTerm}`))
    reject(line, 'that log is not as up-to-date as its own (§5.4.1)');
}

/** A follower may accept entries up to `index` only if they are on its disk, and match its leader's. */
function checkAcceptance(node: NodeModel, line: TraceLine, { index = 0 }: TraceMessage): void {
  // Entries up to the log's base are in a durable snapshot.
  if (index > Math.max(node.durable, node.base)) reject(line, `only ${node.durable} entries are on its disk`);

  // Committed entries match every leader's, even if this leader has not sent them.
  if (index > Math.max(node.verified, node.commit))
    reject(line, `it accepts up to ${index}, and was sent less`);
}

/**
 * AppendEntries must quote the leader's own log. Its `index` and `logTerm` are prevLogIndex and prevLogTerm.
 */
function checkAppendEntries(node: NodeModel, line: TraceLine, msg: TraceMessage): void {
  const { index: prevLogIndex = 0, logTerm: prevLogTerm = 0, commit = 0 } = msg;
  if (commit > node.commit) reject(line, `it announces commit index ${commit}, and has ${node.commit}`);

  // After sending a snapshot, a leader may probe at its last index, even if it has compacted that entry away
  // since.
  const isProbeOfCompactedEntry = prevLogIndex < node.base && msg.entries?.length === 0;
  if (isProbeOfCompactedEntry) return;

  const quoted = [{ index: prevLogIndex, term: prevLogTerm }, ...(msg.entries ?? [])];
  for (const [position, { index, term }] of quoted.entries()) {
    if (index !== prevLogIndex + position || node.log.termAt(index) !== term)
      reject(line, `its log has no entry ${index} of term ${term}`);
  }
}

/** A heartbeat has no consistency check, so it may commit only entries that the follower has accepted. */
function checkHeartbeat(node: NodeModel, line: TraceLine, { to, commit = 0 }: TraceMessage): void {
  const matchIndex = node.match.get(to) ?? 0;
  if (commit > Math.min(node.commit, matchIndex))
    reject(line, `it announces commit index ${commit}, which ${to} is not known to have`);
}

function checkTimeoutNow(node: NodeModel, line: TraceLine, { to }: TraceMessage): void {
  // A removed leader steps down in the same step. Only it may pick a successor that lacks entries.
  if (node.role !== 'leader') return;

  const matchIndex = node.match.get(to) ?? 0;
  if (matchIndex < node.log.lastIndex)
    reject(line, `it transfers leadership to ${to}, which lacks entries (dissertation §3.10)`);
}
