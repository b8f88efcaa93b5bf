import type { ReadId } from '../../base/ordered-log.ts';
import type { ElectionTimer } from './election-timer.ts';
import { NO_INDEX, type LogIndex, type NodeId, type Term } from './ids.ts';
import type { Peer } from './progress.ts';
import type { ReadRounds } from './read-rounds.ts';

/** A role owns what belongs to it alone, so that nothing of it outlives the role. */
export type Role = Follower | PreCandidate | Candidate | Leader;

export interface Follower {
  readonly kind: 'follower';
  /** Who leads this term, once it has been heard. */
  readonly leader: NodeId | null;
  timer: ElectionTimer;
  /** Reads that were passed on to the leader, by the number of the request. */
  readonly reads: Map<number, ForwardedRead>;
  /** Up to here this node's log was compared with its leader's, and is the same. */
  comparedIndex: LogIndex;
  /** Up to here its leader knows that this node's disk has the leader's log. */
  knownIndex: LogIndex;
}

export function newFollower(leader: NodeId | null, timer: ElectionTimer): Follower {
  return { kind: 'follower', leader, timer, reads: new Map(), comparedIndex: NO_INDEX, knownIndex: NO_INDEX };
}

export interface ForwardedRead {
  readonly id: ReadId;
  waitedTicks: number;
}

/** Asks whether it could win, and changes nothing until it could (dissertation §9.6). */
export interface PreCandidate {
  readonly kind: 'pre-candidate';
  timer: ElectionTimer;
  /** The term in which it would campaign: the name of this round. */
  readonly nextTerm: Term;
  /** A set: an answer that arrives twice is one vote. */
  readonly votes: Set<NodeId>;
}

export interface Candidate {
  readonly kind: 'candidate';
  timer: ElectionTimer;
  /** Its own vote joins once it is durable. */
  readonly votes: Set<NodeId>;
}

export interface Leader {
  readonly kind: 'leader';
  /** The term it was elected in: what its entries are stamped with, whatever else happens. */
  readonly term: Term;
  /** The first entry of its term (§8): what is committed cannot be known before this is. */
  readonly noopIndex: LogIndex;
  /** All other members; and those that were removed, until they have been told so. */
  readonly peers: Map<NodeId, Peer>;
  readonly reads: ReadRounds;
  /** The voters whose disks were the first to make a majority the last time: see `mayBePutOff`. Empty as long as there was none. */
  quickest: readonly NodeId[];
  /** A tick has passed: the next entries go to all followers at once, which shows whose disks are quickest now. */
  asksAll: boolean;
  ticksSinceHeartbeat: number;
  /** Under way while not null: no proposals are taken. */
  transfer: Transfer | null;
}

/** Leadership on its way to another (dissertation §3.10). */
export interface Transfer {
  /** The node that was asked for; null means the first that has the whole log. */
  readonly wished: NodeId | null;
  target: NodeId;
  elapsedTicks: number;
}
