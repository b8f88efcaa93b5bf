import type { Effect, RoleName } from '../core/effect.ts';
import type { Input } from '../core/input.ts';
import { votersOf, type Standing } from '../core/membership.ts';
import { logIndex } from '../core/ids.ts';
import type { Raft } from '../core/raft.ts';
import type { NodeId } from '../../ordered-log/index.ts';

/** What can be known of a core between two steps. */
export interface CoreFacts {
  readonly term: number;
  readonly vote: NodeId | null;
  readonly commit: number;
  readonly role: RoleName;
  readonly leader: NodeId | null;
  /** Length of the log, and of the part of it that is on this node's disk. */
  readonly log: number;
  readonly durable: number;
  /** The last index before the log's first entry, and its term: a snapshot stands for all up to there. */
  readonly base: number;
  readonly baseTerm: number;
  /** Who votes, by the membership in force here; and whether this node vouches for its disk. */
  readonly voters: readonly NodeId[];
  readonly standing: Standing;
}

/** One atomic transition: an input, what it made the core ask for, and what the core is after it. */
export interface CoreStep {
  readonly input: Input;
  readonly effects: readonly Effect[];
  readonly after: CoreFacts;
}

export function factsOf(core: Raft): CoreFacts {
  const { term, votedFor: vote, commitIndex: commit, role, leader, durableIndex: durable, standing } = core;
  const { lastIndex: log, baseIndex: base, baseTerm } = core.log;
  const voters = votersOf(core.membership);
  return { term, vote, commit, role, leader, log, durable, base, baseTerm, voters, standing };
}

/** Of the entries after the log's base. */
export function termsOf({ log }: Raft): readonly number[] {
  return Array.from(
    { length: log.lastIndex - log.baseIndex },
    (_, place) => log.entryAt(logIndex(log.firstIndex + place)).term,
  );
}
