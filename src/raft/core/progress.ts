/*
 * What a leader knows about each follower's log (`Peer`), and how acknowledgements and rejections change
 * that.
 */

import { logIndex, NO_INDEX, type LogIndex, type NodeId } from './ids.ts';
import type { Log } from './log.ts';
import { NO_READ_ROUND, type AppendEntriesRejected } from './messages.ts';
import type { LogPosition } from './snapshot-meta.ts';

/**
 * How a leader replicates to one follower.
 * - `probe`: the point where the logs diverge is unknown. One AppendEntries is sent at a time.
 * - `optimistic`: that point is unknown, but the follower has just voted for this leader, so its log probably
 *   matches up to `from`. Entries are pipelined as in `replicate`, and a rejection leads to `probe`
 *   (dissertation §10.2.2).
 * - `replicate`: the logs match. Entries are pipelined, up to a limit in bytes.
 * - `snapshot`: the follower needs dropped entries. The driver sends it a snapshot, and no entries are sent
 *   (§7).
 */
export type Progress =
  | { readonly kind: 'probe'; awaitsAnswer: boolean }
  | { readonly kind: 'optimistic'; readonly from: LogIndex }
  | { readonly kind: 'replicate'; ticksWithoutAck: number }
  | { readonly kind: 'snapshot'; readonly sent: LogPosition };

/**
 * A leader's state for one follower (Figure 2, volatile state on leaders). The field names are saved for
 * replaying a run, and must not change.
 */
export interface Peer {
  readonly id: NodeId;
  /** The highest index known to be durable on the follower. Never decreases. */
  matchIndex: LogIndex;
  /** The next entry to send. Always above matchIndex. */
  nextIndex: LogIndex;
  progress: Progress;
  /**
   * The index of the entry that removed the follower, or null. It keeps receiving the log until it has
   * learned of its removal.
   */
  leavingAt: LogIndex | null;
  /** True for a "guest", which is a node that receives the log before it becomes a member. */
  isGuest: boolean;
  /** The highest commit index sent to the follower. */
  commitTold: LogIndex;
  /** The newest read round (a numbered heartbeat, see `ReadRounds`) that the follower has confirmed. */
  readSeq: number;
  /** Ticks since its last message, or since this leader began to track it. */
  ticksSinceHeard: number;
  /** Whether it has sent this leader a vote or any other message. */
  hasAnswered: boolean;
  /**
   * How often the follower has rejected entries in the state `replicate` since its `matchIndex` last
   * advanced. Each such rejection ends a *vain round*, in which entries were sent and none was stored.
   */
  vainRounds: number;
}

/**
 * One vain round may be a lost connection. Two suggest that the follower's disk is full, which may last for
 * days.
 */
const MAX_VAIN_ROUNDS = 2;

/**
 * Whether the follower has repeatedly failed to accept any entry. It is then sent one entry at a time, until
 * it accepts one.
 */
export const isStalled = ({ vainRounds }: Peer): boolean => vainRounds >= MAX_VAIN_ROUNDS;

export function newPeer(
  id: NodeId,
  nextIndex: LogIndex,
  progress: Progress = { kind: 'probe', awaitsAnswer: false },
): Peer {
  return {
    id,
    matchIndex: NO_INDEX,
    nextIndex,
    progress,
    leavingAt: null,
    isGuest: false,
    commitTold: NO_INDEX,
    readSeq: NO_READ_ROUND,
    ticksSinceHeard: 0,
    hasAnswered: false,
    vainRounds: 0,
  };
}

/** Creates the peer for a follower that has just voted for this leader. */
export function newOptimisticPeer(id: NodeId, nextIndex: LogIndex): Peer {
  const peer = newPeer(id, nextIndex, { kind: 'optimistic', from: logIndex(nextIndex - 1) });
  peer.hasAnswered = true;
  return peer;
}

/** Whether the leader is waiting for the response that shows where the logs diverge. */
export const awaitsFirstResponse = ({ progress }: Peer): boolean =>
  progress.kind === 'optimistic' || (progress.kind === 'probe' && progress.awaitsAnswer);

/**
 * The index after which the unacknowledged entries start. An `optimistic` follower has acknowledged nothing
 * yet, so its `matchIndex` is still 0, and sending began after `from`.
 */
const inflightAfter = ({ progress, matchIndex }: Peer): LogIndex =>
  progress.kind === 'optimistic' ? progress.from : matchIndex;

/** Whether entries were sent to the follower and are not yet acknowledged. */
export const hasInflight = (peer: Peer): boolean => peer.nextIndex > inflightAfter(peer) + 1;

/** Returns the bytes that were sent to the follower and are not yet acknowledged. */
export const inflightBytes = (peer: Peer, log: Log): number =>
  log.bytesBetween(inflightAfter(peer), logIndex(peer.nextIndex - 1));

export function tickPeer(peer: Peer): void {
  peer.ticksSinceHeard += 1;
  if (peer.progress.kind !== 'replicate') return;
  peer.progress.ticksWithoutAck = hasInflight(peer) ? peer.progress.ticksWithoutAck + 1 : 0;
}

/**
 * Records that the follower has everything up to `matchIndex`, and switches to `replicate` once the logs are
 * known to match. A late, lower acknowledgement changes nothing.
 *
 * `base` is the last index that was dropped from the leader's log. A follower that has reached it can
 * continue from the log, so it no longer needs the snapshot that is being sent.
 */
export function acknowledge(peer: Peer, matchIndex: LogIndex, base: LogIndex): void {
  const { progress } = peer;
  const advanced = matchIndex > peer.matchIndex;
  if (advanced) {
    peer.matchIndex = matchIndex;
    peer.vainRounds = 0;
    if (progress.kind === 'replicate') progress.ticksWithoutAck = 0;
  }

  // Each of the other three states ends once the follower has confirmed the index that it was waiting for.
  if (progress.kind === 'probe' && matchIndex >= peer.nextIndex - 1) {
    peer.progress = { kind: 'replicate', ticksWithoutAck: 0 };
  }
  if (progress.kind === 'optimistic' && matchIndex >= progress.from) {
    peer.progress = { kind: 'replicate', ticksWithoutAck: 0 };
  }
  if (progress.kind === 'snapshot' && (matchIndex >= progress.sent.index || matchIndex >= base)) {
    peer.progress = { kind: 'replicate', ticksWithoutAck: 0 };
    peer.nextIndex = logIndex(peer.matchIndex + 1);
  }

  // In every state, `nextIndex` stays above `matchIndex`.
  if (peer.nextIndex <= peer.matchIndex) peer.nextIndex = logIndex(peer.matchIndex + 1);
}

/**
 * Moves `nextIndex` back to where the logs may agree, skipping a whole term at once (end of §5.3). Returns
 * false, and changes nothing, for a late or duplicate rejection.
 */
export function backtrack(peer: Peer, rejection: AppendEntriesRejected, log: Log): boolean {
  const { prevLogIndex } = rejection;

  // The rejection is outdated if the index has been matched since, or `nextIndex` has already moved back.
  // While probing, only the response to the latest probe counts.
  if (prevLogIndex <= peer.matchIndex || prevLogIndex >= peer.nextIndex) return false;
  if (peer.progress.kind === 'snapshot') return false;
  if (peer.progress.kind === 'probe' && prevLogIndex !== peer.nextIndex - 1) return false;

  // The rejected index does not match, so go back at least to it. Never go back into what is known to match.
  const guess = Math.min(guessNextIndex(rejection, log), prevLogIndex);
  peer.nextIndex = logIndex(Math.max(guess, peer.matchIndex + 1));

  if (peer.progress.kind === 'replicate') peer.vainRounds += 1;
  peer.progress = { kind: 'probe', awaitsAnswer: false };
  return true;
}

/**
 * Estimates `nextIndex` from a rejection. All the follower's entries from `conflictIndex` to `prevLogIndex`
 * have `conflictTerm`. If the leader has entries of that term there too, the logs may match up to the last of
 * them. Otherwise they match at best up to the entry before `conflictIndex`.
 *
 * For example, the follower has entries 4 to 9 of term 2. If the leader's last entry of term 2 is 6, it
 * continues with 7. If it has none of that term, it continues with 4.
 */
function guessNextIndex({ conflictTerm, conflictIndex }: AppendEntriesRejected, log: Log): number {
  const lastOfTerm = log.lastIndexOfTerm(conflictTerm);
  return lastOfTerm !== null && lastOfTerm >= conflictIndex ? lastOfTerm + 1 : conflictIndex;
}
