import { advanceCommitIndex } from './commit.ts';
import type { ProposalRefusal } from './effect.ts';
import type { Entry, Proposal } from './entry.ts';
import { invariantViolated, throwDifferentHistory } from './errors.ts';
import { logIndex, type LogIndex, type NodeId } from './ids.ts';
import type { AppendEntriesAccepted, AppendEntriesRejected } from './messages.ts';
import { acknowledge, backtrack, hasInflight, inflightBytes, isStalled, type Peer } from './progress.ts';
import type { Leader } from './role.ts';
import type { LogPosition } from './snapshot-meta.ts';
import type { RaftState } from './state.ts';
import { continueTransfer } from './transfer.ts';

/*
 * The leader's side of replication (§5.3): appending proposals, sending entries and snapshots, and handling
 * the responses. The *driver* is the core's caller, which does the I/O.
 *
 * One optimization runs through the file: *deferring*. Each message costs a follower a disk write, but a
 * commit needs only a majority. So under load, new entries go at once only to the voters that formed the last
 * majority (`role.quickest`). The other followers get them later, in one batch. For example, if leader A and
 * follower B committed the last entry, the next ones go to B at once, and to C with the next tick.
 *
 * Entries are not deferred in these cases (`propose`, `mayDefer`):
 * - They are the first since the last tick (`role.asksAll`). So a lone command goes to all followers, and the
 *   leader finds out again which ones are quickest.
 * - A client of another node waits for them.
 * - The follower is catching up or being removed, or would lack more than `putOffBytes` of entries.
 *
 * Deferred entries are sent at these moments:
 * - To all followers (`sendDeferred`): on each tick, before a leadership transfer, and when the driver has
 *   waited a millisecond for a commit in vain. A membership change sends them too.
 * - To one follower (`hurry`): when it requests a read, or the driver has output for its clients.
 *
 * A deferred entry is equivalent to a slow message. The cost is that if two nodes are lost at once, the
 * remaining follower may lack the entries of the last tick.
 */

/**
 * Appends the driver's proposals, either all of them or none. `awaited` is `here` if no client of another
 * node waits for them.
 */
export function propose(
  state: RaftState,
  proposals: readonly Proposal[],
  awaited: 'here' | 'anywhere' = 'anywhere',
): void {
  const { role } = state;
  if (proposals.some(({ kind }) => kind === 'members'))
    invariantViolated('a membership was proposed like any other entry');

  if (role.kind !== 'leader') {
    refuseProposals(state, 'not-leader');
    return;
  }
  if (role.transfer !== null) {
    refuseProposals(state, 'transferring');
    return;
  }
  if (uncommittedBytes(state) > state.options.maxUncommittedBytes) {
    refuseProposals(state, 'too-much-uncommitted');
    return;
  }

  appendToOwnLog(state, role, proposals);

  // Nothing is deferred for the first entries after a tick, or if another node's client waits for them.
  const sendsToAll = role.asksAll || awaited === 'anywhere';
  for (const peer of role.peers.values()) {
    if (sendsToAll || !mayDefer(state, role, peer)) replicateTo(state, role, peer);
  }
  role.asksAll = false;
}

function refuseProposals(state: RaftState, reason: ProposalRefusal): void {
  state.emit({ kind: 'proposal-refused', reason, leader: state.leader });
}

/**
 * Whether this follower's new entries may be deferred until the next tick, and sent as one batch. They may if
 * the voters that were fastest last time (`quickest`) form a majority without it. See the comment at the top
 * of this file.
 */
function mayDefer({ log, options }: RaftState, role: Leader, peer: Peer): boolean {
  const { putOffBytes = 0 } = options;
  if (putOffBytes === 0) return false;

  // Until a majority has formed, `quickest` is empty, and any follower may be needed.
  const mayBeNeeded = role.quickest.length === 0 || role.quickest.includes(peer.id);
  if (mayBeNeeded) return false;

  // Never defer for a follower that is catching up or being removed, or during a leadership transfer.
  if (peer.progress.kind !== 'replicate' || peer.leavingAt !== null || role.transfer !== null) return false;

  const unsentBytes = log.bytesBetween(logIndex(peer.nextIndex - 1), log.lastIndex);
  return unsentBytes <= putOffBytes;
}

/** Sends all deferred entries, and makes the next new entries go to all followers (`asksAll`). */
export function sendDeferred(state: RaftState, role: Leader): void {
  role.asksAll = true;
  for (const peer of role.peers.values()) if (hasDeferred(state, peer)) replicateTo(state, role, peer);
}

/**
 * Whether this follower has deferred entries, which are unsent only because the leader chose to wait. Entries
 * that wait for an acknowledgement, because too much is in flight, do not count.
 */
export function hasDeferred(state: RaftState, peer: Peer): boolean {
  const { log, options } = state;
  const { putOffBytes = 0 } = options;
  if (putOffBytes === 0 || peer.progress.kind !== 'replicate' || peer.nextIndex > log.lastIndex) return false;
  // If the unsent entries have been dropped from the log meanwhile, a snapshot is due in their place.
  return needsSnapshot(state, peer) || !isWindowFull(state, peer);
}

/**
 * Whether so much is in flight to this follower that the next entry must wait for an acknowledgement. For a
 * *stalled* follower, which keeps rejecting entries as if its disk were full, one entry is already too much.
 */
function isWindowFull({ log, options }: RaftState, peer: Peer): boolean {
  // With nothing in flight, one entry may always go, however large it is.
  if (!hasInflight(peer)) return false;

  const nextEntryBytes = log.bytesBetween(logIndex(peer.nextIndex - 1), peer.nextIndex);
  return isStalled(peer) || inflightBytes(peer, log) + nextEntryBytes > options.maxInflightBytes;
}

/**
 * Stops deferring, either for all followers or for one:
 * - If `to` is null, all followers get their deferred entries.
 * - Otherwise that follower's clients are waiting. It gets its missing entries and the commit index, and may
 *   apply the committed ones before its own write finishes (§5.3).
 */
export function hurry(state: RaftState, to: NodeId | null): void {
  const { role } = state;
  if (role.kind !== 'leader') return;
  if (to === null) {
    sendDeferred(state, role);
    return;
  }

  const peer = role.peers.get(to);
  if (peer?.progress.kind !== 'replicate' || needsSnapshot(state, peer)) return;
  replicateTo(state, role, peer);

  // The follower can commit only entries that it was sent. If more of those are committed than it has been
  // told (`commitTold`), tell it in an empty message.
  const lastSentIndex = peer.nextIndex - 1;
  if (peer.commitTold < Math.min(state.commitIndex, lastSentIndex))
    sendAppend(state, role, peer, prevLogPosition(state, peer), []);
}

/** Appends to the leader's own log, in the term that it was elected in. Cluster time never decreases. */
export function appendToOwnLog(state: RaftState, role: Leader, proposals: readonly Proposal[]): void {
  if (role.term !== state.term)
    invariantViolated(`a leader of term ${role.term} cannot append in term ${state.term}`);

  let index = state.log.lastIndex;
  let clusterTimeMs = state.log.lastClusterTimeMs;
  const entries = proposals.map(({ kind, payload, clusterTimeMs: proposedMs }) => {
    index = logIndex(index + 1);
    clusterTimeMs = Math.max(clusterTimeMs, proposedMs);
    return state.options.seal(role.term, index, { kind, payload, clusterTimeMs });
  });
  state.append(entries);
}

export function replicateToAll(state: RaftState, role: Leader): void {
  for (const peer of role.peers.values()) replicateTo(state, role, peer);
}

/**
 * Sends this follower what it lacks. How depends on `peer.progress`: nothing while a snapshot is on its way,
 * one message at a time while the leader probes for the point where the logs match, and otherwise as much as
 * may be in flight.
 */
export function replicateTo(state: RaftState, role: Leader, peer: Peer): void {
  const { progress } = peer;
  if (progress.kind === 'snapshot') return;
  if (needsSnapshot(state, peer)) {
    sendSnapshot(state, role, peer);
    return;
  }

  // A probe is a single message. `nextIndex` stays, because the follower may well reject it.
  if (progress.kind === 'probe') {
    if (progress.awaitsAnswer) return;
    progress.awaitsAnswer = true;
    const entries = nextEntries(state, peer, state.options.maxAppendBytes);
    sendAppend(state, role, peer, prevLogPosition(state, peer), entries);
    return;
  }

  // Otherwise pipeline: send message after message without waiting, and advance `nextIndex` as if each were
  // accepted.
  while (peer.nextIndex <= state.log.lastIndex && !isWindowFull(state, peer)) {
    const freeBytes = state.options.maxInflightBytes - inflightBytes(peer, state.log);
    const entries = nextEntries(state, peer, Math.min(freeBytes, state.options.maxAppendBytes));
    sendAppend(state, role, peer, prevLogPosition(state, peer), entries);
    peer.nextIndex = logIndex(peer.nextIndex + entries.length);
  }
}

/**
 * Sends an empty AppendEntries to check that the follower has everything sent so far. If a message was lost,
 * the rejection shows where its log ends. If its disk is just slow, the response is delayed and nothing is
 * sent twice.
 */
export function probeAgain(state: RaftState, role: Leader, peer: Peer): void {
  if (needsSnapshot(state, peer)) sendSnapshot(state, role, peer);
  else sendAppend(state, role, peer, prevLogPosition(state, peer), []);
}

export function onAppendEntriesAccepted(
  state: RaftState,
  role: Leader,
  peer: Peer,
  { matchIndex }: AppendEntriesAccepted,
): void {
  if (matchIndex > state.log.lastIndex) {
    throwDifferentHistory(
      `${peer.id} has entry ${matchIndex} from this node, which leads term ${role.term} and has none beyond ${state.log.lastIndex}: it has led this term before, and the disk has lost entries`,
    );
  }

  acknowledge(peer, matchIndex, state.log.baseIndex);
  advanceCommitIndex(state, role);

  // The acknowledgement may have made room for more entries, or completed the log of a transfer's target.
  if (!mayDefer(state, role, peer)) replicateTo(state, role, peer);
  continueTransfer(state, role);
}

/** `backtrack` moves `nextIndex` back, and returns false for an outdated rejection, which needs no reply. */
export function onAppendEntriesRejected(
  state: RaftState,
  role: Leader,
  peer: Peer,
  rejection: AppendEntriesRejected,
): void {
  if (backtrack(peer, rejection, state.log)) replicateTo(state, role, peer);
}

/**
 * Probes whether the follower has installed the snapshot, because its acknowledgement may have been lost. A
 * rejection is ignored.
 */
export function probeAfterSnapshot(state: RaftState, role: Leader, peer: Peer): void {
  const { progress } = peer;
  if (progress.kind === 'snapshot') sendAppend(state, role, peer, progress.sent, []);
}

/**
 * Handles a snapshot transfer that the driver abandoned. It is retried after the follower's next heartbeat
 * response, not immediately.
 */
export function onSnapshotNotSent(state: RaftState, to: NodeId): void {
  const peer = state.role.kind === 'leader' ? state.role.peers.get(to) : undefined;
  if (peer?.progress.kind === 'snapshot') peer.progress = { kind: 'probe', awaitsAnswer: true };
}

/**
 * Whether the entry before the next one to send was dropped, so that the consistency check is no longer
 * possible (§7).
 */
export const needsSnapshot = (state: RaftState, peer: Peer): boolean => peer.nextIndex <= state.log.baseIndex;

function sendSnapshot(state: RaftState, role: Leader, peer: Peer): void {
  // `leavingAt` is set for a removed node, which need not catch up again.
  if (peer.leavingAt !== null) return;

  const meta =
    state.snapshot ??
    invariantViolated(`entries up to ${state.log.baseIndex} were dropped without a snapshot`);
  peer.progress = { kind: 'snapshot', sent: { index: meta.index, term: meta.term } };
  state.emit({ kind: 'send-snapshot', to: peer.id, term: role.term, meta });
}

/** Returns the next entries to send, at least one if any is unsent. A stalled follower gets only that one. */
function nextEntries({ log }: RaftState, peer: Peer, maxBytes: number): readonly Entry[] {
  // `slice` returns one entry even for a limit of 0 bytes.
  return log.slice(peer.nextIndex, log.lastIndex, isStalled(peer) ? 0 : maxBytes);
}

/** Returns prevLogIndex and prevLogTerm for the next AppendEntries. */
function prevLogPosition({ log }: RaftState, { nextIndex }: Peer): LogPosition {
  const index = logIndex(nextIndex - 1);
  return { index, term: log.termAt(index) ?? invariantViolated(`no entry ${index} to append after`) };
}

function sendAppend(
  state: RaftState,
  role: Leader,
  peer: Peer,
  prev: LogPosition,
  entries: readonly Entry[],
): void {
  state.send(peer.id, {
    kind: 'append-entries',
    term: role.term,
    prevLogIndex: prev.index,
    prevLogTerm: prev.term,
    entries,
    leaderCommit: state.commitIndex,
  });

  // The follower commits only as far as this message verifies its log. `commitTold` records the highest
  // commit index that it was sent.
  const verified = prev.index + entries.length;
  const sentCommitIndex: LogIndex = verified < state.commitIndex ? logIndex(verified) : state.commitIndex;
  if (sentCommitIndex > peer.commitTold) peer.commitTold = sentCommitIndex;
}

const uncommittedBytes = (state: RaftState): number =>
  state.log.bytesBetween(state.commitIndex, state.log.lastIndex);
