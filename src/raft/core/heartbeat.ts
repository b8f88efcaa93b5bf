import type { LogIndex } from './ids.ts';
import type { Peer } from './progress.ts';
import type { Leader } from './role.ts';
import type { RaftState } from './state.ts';

/**
 * Sends one heartbeat (§5.2). `readSeq` is the number of the newest round of leadership checks for reads (see
 * `ReadRounds`). `peer.commitTold` records the highest commit index that this follower was sent.
 */
export function sendHeartbeat(state: RaftState, role: Leader, peer: Peer): void {
  const commitIndex = commitIndexFor(state, peer);
  state.send(peer.id, {
    kind: 'heartbeat',
    term: role.term,
    commitIndex,
    readSeq: role.reads.newestSeq,
  });
  if (commitIndex > peer.commitTold) peer.commitTold = commitIndex;
}

export function broadcastHeartbeats(state: RaftState, role: Leader): void {
  for (const peer of role.peers.values()) sendHeartbeat(state, role, peer);
}

/**
 * Sends the new commit index to followers that did not get it with an AppendEntries, because their clients
 * are waiting for it.
 */
export function broadcastCommit(state: RaftState, role: Leader): void {
  for (const peer of role.peers.values()) {
    if (commitIndexFor(state, peer) > peer.commitTold) sendHeartbeat(state, role, peer);
  }
}

/** The commit index for a heartbeat, capped at the entries that the follower is known to have. */
const commitIndexFor = (state: RaftState, peer: Peer): LogIndex =>
  state.commitIndex < peer.matchIndex ? state.commitIndex : peer.matchIndex;
