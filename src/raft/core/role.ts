import type { ReadId } from '../../base/ordered-log.ts';
import type { ElectionTimer } from './election-timer.ts';
import { NO_INDEX, type LogIndex, type NodeId, type Term } from './ids.ts';
import type { Peer } from './progress.ts';
import type { ReadRounds } from './read-rounds.ts';

/**
 * The four Raft roles. Each holds its own state, so that this state is discarded when the role changes. The
 * field names are saved in the files from which a run can be replayed, so they must not change.
 */
export type Role = Follower | PreCandidate | Candidate | Leader;

export interface Follower {
  readonly kind: 'follower';
  /** The leader of this term, once a message from it has arrived. */
  readonly leader: NodeId | null;
  timer: ElectionTimer;
  /** Linearizable reads that were forwarded to the leader and wait for its response, by request ID. */
  readonly reads: Map<number, ForwardedRead>;
  /** The verified index: up to here, this log was compared with the leader's and matches it. */
  comparedIndex: LogIndex;
  /**
   * The index up to which the leader knows that this node has the entries on disk. It is the highest commit
   * index in that leader's heartbeats, which never exceeds what this node has acknowledged. A mismatch up to
   * here proves that this disk has lost data.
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
   * The nodes that it replicates to: all other members, future members that are catching up, and removed
   * nodes that have not been notified yet.
   */
  readonly peers: Map<NodeId, Peer>;
  readonly reads: ReadRounds;
  /**
   * The fastest voters, which formed the last commit's majority. New entries go to them immediately, and may
   * be batched for the others. Empty before the first commit.
   */
  quickest: readonly NodeId[];
  /**
   * "Send to all": whether the next entries go to every follower instead of only to `quickest`. It is set on
   * each tick, so that the leader finds out again who is fastest.
   */
  asksAll: boolean;
  ticksSinceHeartbeat: number;
  /** The transfer in progress, or null. Proposals are refused during a transfer. */
  transfer: Transfer | null;
}

/** A leadership transfer in progress (dissertation §3.10). */
export interface Transfer {
  /** The target that the caller requested, or null if any voter will do. */
  readonly wished: NodeId | null;
  /** The current target. If none was requested, it may change until some voter has the whole log. */
  target: NodeId;
  elapsedTicks: number;
}
