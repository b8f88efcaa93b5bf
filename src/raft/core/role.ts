import type { ReadId } from '../../base/ordered-log.ts';
import type { ElectionTimer } from './election-timer.ts';
import { NO_INDEX, type LogIndex, type NodeId, type Term } from './ids.ts';
import type { Peer } from './progress.ts';
import type { ReadRounds } from './read-rounds.ts';

/**
 * Each role holds its own state, so that this state is discarded when the role changes. Recordings store the
 * field names of these types.
 */
export type Role = Follower | PreCandidate | Candidate | Leader;

export interface Follower {
  readonly kind: 'follower';
  /** The leader of this term, once a message from it has arrived. */
  readonly leader: NodeId | null;
  timer: ElectionTimer;
  /** Reads that were forwarded to the leader, by request ID. */
  readonly reads: Map<number, ForwardedRead>;
  /** The index up to which this log was verified to match the leader's. */
  comparedIndex: LogIndex;
  /**
   * The highest commit index from this leader's heartbeats. It never exceeds what this node has acknowledged,
   * so a mismatch up to there proves data loss.
   */
  knownIndex: LogIndex;
}

export function newFollower(leader: NodeId | null, timer: ElectionTimer): Follower {
  return { kind: 'follower', leader, timer, reads: new Map(), comparedIndex: NO_INDEX, knownIndex: NO_INDEX };
}

export interface ForwardedRead {
  readonly id: ReadId;
  waitedTicks: number;
}

/** Runs a pre-vote, and changes no term or vote until it wins that (dissertation §9.6). */
export interface PreCandidate {
  readonly kind: 'pre-candidate';
  timer: ElectionTimer;
  /** The term in which it would campaign. It identifies this round. */
  readonly nextTerm: Term;
  /** A set, so that a duplicate response counts once. */
  readonly votes: Set<NodeId>;
}

export interface Candidate {
  readonly kind: 'candidate';
  timer: ElectionTimer;
  /** Its own vote is added once it is durable. */
  readonly votes: Set<NodeId>;
}

export interface Leader {
  readonly kind: 'leader';
  /** The term that it was elected in. All its entries get this term. */
  readonly term: Term;
  /**
   * The first entry of its term (§8). The leader does not know the commit index until this entry is
   * committed.
   */
  readonly noopIndex: LogIndex;
  /**
   * All other members, the guests (see `Peer.isGuest`), and the removed nodes that have not been notified
   * yet.
   */
  readonly peers: Map<NodeId, Peer>;
  readonly reads: ReadRounds;
  /**
   * The voters that formed the last commit's majority. New entries go to them first (see `mayDefer`). Empty
   * before the first commit.
   */
  quickest: readonly NodeId[];
  /**
   * Whether the next entries go to all followers, which shows whose disks are fastest now. Set on each tick.
   */
  asksAll: boolean;
  ticksSinceHeartbeat: number;
  /** The transfer in progress, or null. Proposals are refused during a transfer. */
  transfer: Transfer | null;
}

/** A leadership transfer in progress (dissertation §3.10). */
export interface Transfer {
  /** The requested target. Null means the first voter that has the whole log. */
  readonly wished: NodeId | null;
  target: NodeId;
  elapsedTicks: number;
}
