import { advanceCommitIndex } from './commit.ts';
import type { Entry, Proposal } from './entry.ts';
import { broken, differentHistory } from './errors.ts';
import { logIndex, type LogIndex, type NodeId } from './ids.ts';
import type { AppendEntriesAccepted, AppendEntriesRejected } from './messages.ts';
import { acknowledge, backtrack, hasInflight, inflightBytes, takesNothing, type Peer } from './progress.ts';
import type { Leader } from './role.ts';
import type { LogPosition } from './snapshot-meta.ts';
import type { RaftState } from './state.ts';
import { continueTransfer } from './transfer.ts';

/*
 * How a leader replicates (§5.3).
 *
 * Each message wakes a follower, its disk and the leader, and a commit needs only a majority. So under load, new entries go at once
 * to the voters that formed the last majority, and are put off for the other followers until the next tick:
 *
 * 1. After each tick, the next entries go to all. A single command is never put off, and a slow disk delays by one tick at most.
 * 2. If the leader's disk was not in that majority, or the leader is being removed, one more follower is needed.
 * 3. Without a majority after a millisecond, all are sent what was put off (`CoreRunner.hedge`).
 * 4. Only commands that no other node waits for are put off.
 * 5. A follower is sent its entries at once when its clients have news (`hurry`), when it asks for a read, before a leadership
 *    transfer, when the membership changes, and when more than `putOffBytes` have gathered.
 *
 * An entry that is put off is like one that travels slowly. The cost: if two nodes are lost at once, the last follower may lack the
 * newest tick of the log.
 */

/** Takes proposals from the driver: all of them become entries, or none. */
export function propose(
  state: RaftState,
  proposals: readonly Proposal[],
  awaited: 'here' | 'anywhere' = 'anywhere',
): void {
  const { role } = state;
  if (proposals.some(({ kind }) => kind === 'members'))
    broken('a membership was proposed like any other entry');
  if (role.kind !== 'leader') {
    state.emit({ kind: 'proposal-refused', reason: 'not-leader', leader: state.leader });
  } else if (role.transfer !== null) {
    state.emit({ kind: 'proposal-refused', reason: 'transferring', leader: state.id });
  } else if (uncommittedBytes(state) > state.options.maxUncommittedBytes) {
    state.emit({ kind: 'proposal-refused', reason: 'too-much-uncommitted', leader: state.id });
  } else {
    appendToOwnLog(state, role, proposals);
    const isForAll = role.asksAll || awaited === 'anywhere';
    for (const peer of role.peers.values())
      if (isForAll || !mayBePutOff(state, role, peer)) replicateTo(state, role, peer);
    role.asksAll = false;
  }
}

/**
 * Whether this follower may wait for the newest entries until the next tick, and get them together: each message on its own would wake it, its disk and this node. It may
 * if the voters whose disks answered first the last time make a majority without it. After each tick all are sent the next entries at once, so nobody waits longer than that
 * for a disk that has become slow.
 */
function mayBePutOff({ log, options }: RaftState, role: Leader, peer: Peer): boolean {
  const { putOffBytes = 0 } = options;
  if (putOffBytes === 0 || role.quickest.length === 0 || role.quickest.includes(peer.id)) return false;
  if (peer.progress.kind !== 'replicate' || peer.leavingAt !== null || role.transfer !== null) return false;
  return log.bytesBetween(logIndex(peer.nextIndex - 1), log.lastIndex) <= putOffBytes;
}

/** With each tick: what has waited for it. */
export function sendPutOff(state: RaftState, role: Leader): void {
  role.asksAll = true;
  for (const peer of role.peers.values()) if (isPutOff(state, peer)) replicateTo(state, role, peer);
}

/** Something waits for the next tick to be sent to this follower. */
export function isPutOff(state: RaftState, peer: Peer): boolean {
  const { log, options } = state;
  const { putOffBytes = 0 } = options;
  if (putOffBytes === 0 || peer.progress.kind !== 'replicate' || peer.nextIndex > log.lastIndex) return false;
  return lacksDropped(state, peer) || !isWindowFull(state, peer);
}

/** So much is on its way to this follower that an answer must come before the next entry. */
function isWindowFull({ log, options }: RaftState, peer: Peer): boolean {
  if (!hasInflight(peer)) return false;
  const next = log.bytesBetween(logIndex(peer.nextIndex - 1), peer.nextIndex);
  return takesNothing(peer) || inflightBytes(peer, log) + next > options.maxInflightBytes;
}

/**
 * People at this follower wait for what is committed: it is told at once, and does not have to store the entries first. It may apply what a majority has, whether its own
 * disk has answered or not (§5.3). `null` stands for all followers: they are sent what was put off.
 */
export function hurry(state: RaftState, to: NodeId | null): void {
  const { role } = state;
  if (to === null) {
    if (role.kind === 'leader') sendPutOff(state, role);
    return;
  }
  const peer = role.kind === 'leader' ? role.peers.get(to) : undefined;
  if (role.kind !== 'leader' || peer?.progress.kind !== 'replicate' || lacksDropped(state, peer)) return;
  replicateTo(state, role, peer);
  if (peer.commitTold < state.commitIndex && peer.commitTold < peer.nextIndex - 1)
    sendAppend(state, role, peer, beforeNext(state, peer), []);
}

/** Appends to the leader's own log, stamped with the term it was elected in. Cluster time never falls. */
export function appendToOwnLog(state: RaftState, role: Leader, proposals: readonly Proposal[]): void {
  if (role.term !== state.term) broken(`a leader of term ${role.term} cannot append in term ${state.term}`);
  let index = state.log.lastIndex;
  let clusterTimeMs = state.log.lastClusterTimeMs;
  const entries = proposals.map(({ kind, payload, clusterTimeMs: wantedMs }) => {
    index = logIndex(index + 1);
    clusterTimeMs = Math.max(clusterTimeMs, wantedMs);
    return state.options.seal(role.term, index, { kind, payload, clusterTimeMs });
  });
  state.append(entries);
}

export function replicateToAll(state: RaftState, role: Leader): void {
  for (const peer of role.peers.values()) replicateTo(state, role, peer);
}

/** Sends this follower what it lacks, as far as its progress allows. */
export function replicateTo(state: RaftState, role: Leader, peer: Peer): void {
  const { progress } = peer;
  if (progress.kind === 'snapshot') return;
  if (lacksDropped(state, peer)) {
    sendSnapshot(state, role, peer);
    return;
  }
  if (progress.kind === 'probe') {
    if (progress.awaitsAnswer) return;
    progress.awaitsAnswer = true;
    const entries = nextEntries(state, peer, state.options.maxAppendBytes);
    sendAppend(state, role, peer, beforeNext(state, peer), entries);
    return;
  }
  while (peer.nextIndex <= state.log.lastIndex && !isWindowFull(state, peer)) {
    const room = state.options.maxInflightBytes - inflightBytes(peer, state.log);
    const entries = nextEntries(state, peer, Math.min(room, state.options.maxAppendBytes));
    sendAppend(state, role, peer, beforeNext(state, peer), entries);
    peer.nextIndex = logIndex(peer.nextIndex + entries.length);
  }
}

/**
 * Asks the follower whether its log reaches up to what was sent last, with no entries. If something was lost it
 * says where its log ends; if its disk is only slow it says nothing yet, and nothing is sent twice.
 */
export function probeAgain(state: RaftState, role: Leader, peer: Peer): void {
  if (lacksDropped(state, peer)) sendSnapshot(state, role, peer);
  else sendAppend(state, role, peer, beforeNext(state, peer), []);
}

export function onAppendEntriesAccepted(
  state: RaftState,
  role: Leader,
  peer: Peer,
  { matchIndex }: AppendEntriesAccepted,
): void {
  if (matchIndex > state.log.lastIndex) {
    differentHistory(
      `${peer.id} has entry ${matchIndex} from this node, which leads term ${role.term} and has none beyond ${state.log.lastIndex}: it has led this term before, and the disk has lost entries`,
    );
  }
  acknowledge(peer, matchIndex, state.log.baseIndex);
  advanceCommitIndex(state, role);
  if (!mayBePutOff(state, role, peer)) replicateTo(state, role, peer);
  continueTransfer(state, role);
}

export function onAppendEntriesRejected(
  state: RaftState,
  role: Leader,
  peer: Peer,
  rejection: AppendEntriesRejected,
): void {
  if (backtrack(peer, rejection, state.log)) replicateTo(state, role, peer);
}

/** Its word that a snapshot came may be lost: asks whether its log goes on from there. A refusal is no news. */
export function askAfterSnapshot(state: RaftState, role: Leader, peer: Peer): void {
  const { progress } = peer;
  if (progress.kind === 'snapshot') sendAppend(state, role, peer, progress.sent, []);
}

/** The driver gave up sending a snapshot: asked for again when the follower is heard, not at once. */
export function onSnapshotNotSent(state: RaftState, to: NodeId): void {
  const peer = state.role.kind === 'leader' ? state.role.peers.get(to) : undefined;
  if (peer?.progress.kind === 'snapshot') peer.progress = { kind: 'probe', awaitsAnswer: true };
}

/** The entry before the next one to send was dropped: the consistency check cannot be made any more (§7). */
export const lacksDropped = (state: RaftState, peer: Peer): boolean => peer.nextIndex <= state.log.baseIndex;

function sendSnapshot(state: RaftState, role: Leader, peer: Peer): void {
  // A removed node need not catch up again.
  if (peer.leavingAt !== null) return;
  const meta =
    state.snapshot ?? broken(`entries up to ${state.log.baseIndex} were dropped without a snapshot`);
  peer.progress = { kind: 'snapshot', sent: { index: meta.index, term: meta.term } };
  state.emit({ kind: 'send-snapshot', to: peer.id, term: role.term, meta });
}

/** At least one. */
function nextEntries({ log }: RaftState, peer: Peer, maxBytes: number): readonly Entry[] {
  return log.slice(peer.nextIndex, log.lastIndex, takesNothing(peer) ? 0 : maxBytes);
}

/** Where the entries to send next are to follow. */
function beforeNext({ log }: RaftState, { nextIndex }: Peer): LogPosition {
  const index = logIndex(nextIndex - 1);
  return { index, term: log.termAt(index) ?? broken(`no entry ${index} to append after`) };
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
  const verified = prev.index + entries.length;
  const told: LogIndex = verified < state.commitIndex ? logIndex(verified) : state.commitIndex;
  if (told > peer.commitTold) peer.commitTold = told;
}

const uncommittedBytes = (state: RaftState): number =>
  state.log.bytesBetween(state.commitIndex, state.log.lastIndex);
