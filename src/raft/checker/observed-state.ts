/*
 * Reads a Raft core's state for a trace, which is a record of a run that an independent checker verifies.
 * `observedStateOf` gives the summary after each step, and `captureCoreStart` the fuller state with which a
 * trace begins.
 */

import type { Effect, RoleName } from '../core/effect.ts';
import type { Input } from '../core/input.ts';
import { votersOf, type VotingStatus } from '../core/membership.ts';
import { jsonReviver, type LogOutline } from '../core/copy.ts';
import type { StateCopy } from '../core/state.ts';
import type { Resumed } from './trace-file.ts';
import type { Raft } from '../core/raft.ts';
import type { NodeId } from '../../base/ordered-log.ts';

/**
 * The observable state of a Raft core between two steps. `Tracer` turns it into the trace that `TraceChecker`
 * verifies.
 */
export interface ObservedState {
  readonly term: number;
  readonly vote: NodeId | null;
  readonly commit: number;
  readonly role: RoleName;
  readonly leader: NodeId | null;
  /** `log` is the log's last index, and `durable` is the last index that is on this node's disk. */
  readonly log: number;
  readonly durable: number;
  /** The index and term just before the log's first entry. A snapshot covers everything up to there. */
  readonly base: number;
  readonly baseTerm: number;
  /**
   * The voters of the current membership. `standing` is the node's voting status, which is `voting` if it is
   * one of them.
   */
  readonly voters: readonly NodeId[];
  readonly standing: VotingStatus;
}

/** One atomic transition: an input, its effects, and the resulting state. */
export interface CoreStep {
  readonly input: Input;
  readonly effects: readonly Effect[];
  readonly after: ObservedState;
}

export function observedStateOf(core: Raft): ObservedState {
  const { term, votedFor: vote, commitIndex: commit, role, leader, durableIndex: durable, standing } = core;
  const { lastIndex: log, baseIndex: base, baseTerm } = core.log;
  const voters = votersOf(core.membership);
  return { term, vote, commit, role, leader, log, durable, base, baseTerm, voters, standing };
}

/** A core's state at the start of its trace. */
export interface CoreStart {
  readonly observed: ObservedState;
  /** The server ID, which identifies both the node and its data folder. */
  readonly server: NodeId;
  /** The term of each entry after the log's base. */
  readonly terms: readonly number[];
  /** The last index that its snapshot covers. */
  readonly snapshot: number;
  /** The memberships ("configurations") in its snapshot and log, oldest first. */
  readonly confs: readonly { readonly index: number; readonly voters: readonly NodeId[] }[];
  /** The volatile state, if the trace begins while the core is running. */
  readonly resumes?: Resumed;
}

/**
 * Captures a core's state for the start of a trace. `age` is `running` if the core has already taken steps.
 * Its volatile state is then captured too.
 */
export function captureCoreStart(core: Raft, age: 'new' | 'running'): CoreStart {
  // The core's private state is only reachable through its JSON copy.
  const copy = JSON.parse(core.copy(), jsonReviver) as StateCopy;

  const start: CoreStart = {
    observed: observedStateOf(core),
    server: copy.settings.id,
    terms: termOfEachEntry(copy.log),
    snapshot: core.snapshot?.index ?? 0,
    confs: copy.membership.map(({ index, voters }) => ({ index, voters })),
  };
  return age === 'new' ? start : { ...start, resumes: volatileStateOf(core, copy) };
}

/** Expands the outline of a log, which has only the last index of each term. */
function termOfEachEntry(log: LogOutline): number[] {
  const terms: number[] = [];
  for (const [term, upTo] of log.terms) {
    while (log.base.index + terms.length < upTo) terms.push(term);
  }
  return terms;
}

/**
 * Returns the state that a restart would lose. In the copy, `gate` holds the outgoing messages that wait for
 * a disk write, and `durability.open` the unconfirmed writes.
 */
function volatileStateOf(core: Raft, { role, durability, gate }: StateCopy): Resumed {
  // A follower knows how far its log matches the leader's. An acceptance that still waits for the disk proves
  // such a match too, even after the node has left the follower role.
  let verified: number = role.kind === 'follower' ? role.comparedIndex : 0;
  for (const { message } of gate) {
    if (message.kind === 'append-entries-accepted') verified = Math.max(verified, message.matchIndex);
  }

  // The vote requests whose response still waits for the disk, as `type/candidate@term`.
  const granted: string[] = [];
  for (const { to, message } of gate) {
    if (message.kind === 'request-vote-response') granted.push(`request-vote/${to}@${message.term}`);
    if (message.kind === 'pre-vote-response') granted.push(`pre-vote/${to}@${message.nextTerm}`);
  }

  // The reads of other nodes that this leader has not served yet, as `node/id`.
  const reads: string[] = [];
  const pendingReads = role.kind === 'leader' ? role.reads.toJSON().pending : [];
  for (const { reader } of pendingReads) {
    if (reader.kind === 'remote') reads.push(`${reader.peer}/${reader.id}`);
  }

  // A leader also replicates to "guests", which are nodes that receive the log before they are members.
  const followers = [...core.peers, ...core.guests];
  // `voteTicket` is the sequence number of the write that stores the vote. The trace has 0 once it is
  // durable.
  const isVoteDurable = durability.voteTicket <= durability.confirmed;
  return {
    verified,
    match: Object.fromEntries(followers.map(({ id, matchIndex }) => [id, matchIndex])),
    votes: role.kind === 'candidate' ? [...role.votes] : [],
    preVotes: role.kind === 'pre-candidate' ? [...role.votes].map((id) => `${id}@${role.nextTerm}`) : [],
    reads,
    writes: durability.open,
    voteTicket: isVoteDurable ? 0 : durability.voteTicket,
    granted,
  };
}
