/*
 * The rules for sent messages in the trace checker, which verifies recorded runs of Raft. A trace has one
 * line for each event. `reject` throws for a line that breaks a rule, and "it" in its messages means the
 * node. `msg.reject` is unrelated, and marks a negative response.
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
  const { log } = node;
  const { index = 0, logTerm = 0, commit = 0 } = msg;
  switch (line.name) {
    case 'SendRequestVoteRequest':
      if (node.role !== 'candidate') reject(line, 'it requests votes and is not a candidate');
      if (!node.isVoteDurable) reject(line, 'its own vote is not on its disk');
      if (logTerm !== log.lastTerm || index !== log.lastIndex)
        reject(line, `its log ends at ${log.lastIndex} in term ${log.lastTerm}`);
      return;
    case 'SendRequestVoteResponse':
      if (msg.reject === true) return;
      if (node.vote !== msg.to || !node.isVoteDurable) reject(line, 'that vote is not on its disk');
      if (!node.upToDate.has(`request-vote/${msg.to}@${msg.term}`))
        reject(line, 'that log is not as up-to-date as its own (§5.4.1)');
      return;
    case 'SendPreVoteResponse':
      if (msg.reject === true) return;
      if ((msg.nextTerm ?? 0) <= node.term)
        reject(line, 'it grants a pre-vote for a term that it has reached');
      if (!node.upToDate.has(`pre-vote/${msg.to}@${msg.nextTerm}`))
        reject(line, 'that log is not as up-to-date as its own (§5.4.1)');
      return;
    case 'SendAppendEntriesRequest':
      if (!isLeader) reject(line, 'it does not lead');
      if (commit > node.commit) reject(line, `it announces commit index ${commit}, and has ${node.commit}`);
      // The leader's log must hold the entry at prevLogIndex (position 0), and each entry that it sends.
      for (const [position, entry] of [{ index, term: logTerm }, ...(msg.entries ?? [])].entries()) {
        // After sending a snapshot, a leader may probe at its last index, even if it has compacted that entry
        // away since.
        if (position === 0 && index < node.base && msg.entries?.length === 0) continue;
        if (entry.index !== index + position || log.termAt(entry.index) !== entry.term)
          reject(line, `its log has no entry ${entry.index} of term ${entry.term}`);
      }
      return;
    case 'SendAppendEntriesResponse':
      if (msg.reject === true) return;
      // Entries up to the log's base are in a durable snapshot.
      if (index > Math.max(node.durable, node.base))
        reject(line, `only ${node.durable} entries are on its disk`);
      if (index > Math.max(node.verified, node.commit))
        reject(line, `it accepts up to ${index}, and was sent less`);
      return;
    case 'SendHeartbeatRequest':
      if (!isLeader) reject(line, 'it does not lead');
      if (commit > Math.min(node.commit, node.match.get(msg.to) ?? 0))
        reject(line, `it announces commit index ${commit}, which ${msg.to} is not known to have`);
      return;
    case 'SendTimeoutNow':
      if (!isLeader) reject(line, 'it does not lead');
      // Only a removed leader that is stepping down may pick a successor that lacks entries.
      if (node.role === 'leader' && (node.match.get(msg.to) ?? 0) < log.lastIndex)
        reject(line, `it transfers leadership to ${msg.to}, which lacks entries (dissertation §3.10)`);
      return;
    default:
      return;
  }
}
