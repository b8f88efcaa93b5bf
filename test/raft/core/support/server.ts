/*
 * A single Raft core under test, helpers that bring it into each role, and builders for the messages it
 * receives.
 */

import { nodeId, readId } from '../../../../src/base/ordered-log.ts';
import type { Effect } from '../../../../src/raft/core/effect.ts';
import type { Entry, Proposal } from '../../../../src/raft/core/entry.ts';
import {
  logIndex,
  NO_INDEX,
  NO_TERM,
  term,
  writeSeq,
  type NodeId,
  type WriteSeq,
} from '../../../../src/raft/core/ids.ts';
import type { Input } from '../../../../src/raft/core/input.ts';
import { ORIGIN } from '../../../../src/raft/core/log.ts';
import type { Message } from '../../../../src/raft/core/messages.ts';
import type { RaftOptions } from '../../../../src/raft/core/options.ts';
import { Raft } from '../../../../src/raft/core/raft.ts';
import type { SnapshotMeta } from '../../../../src/raft/core/snapshot-meta.ts';
import { command, seal } from './entries.ts';
import { readMembership, snapshotOf, voter } from './memberships.ts';

export const ELECTION_TICKS = 10;
export const HEARTBEAT_TICKS = 2;

export const n1 = nodeId('n1');
export const n2 = nodeId('n2');
export const n3 = nodeId('n3');
export const n4 = nodeId('n4');
export const n5 = nodeId('n5');
export const THREE = [n1, n2, n3] as const;
export const FIVE = [n1, n2, n3, n4, n5] as const;

/** The ID, stored state and options that a server starts with. */
export interface ServerSetup {
  readonly id?: NodeId;
  /**
   * The initial voters. They are stored in an empty snapshot at index 0, so a test's log needs no membership
   * entry.
   */
  readonly members?: readonly NodeId[];
  readonly snapshot?: SnapshotMeta | null;
  readonly term?: number;
  readonly votedFor?: NodeId | null;
  readonly log?: readonly Entry[];
  readonly options?: Partial<RaftOptions>;
}

export function optionsOf(setup: ServerSetup): RaftOptions {
  const log = setup.log ?? [];
  const id = setup.id ?? n1;
  const members = (setup.members ?? THREE).map((member) => voter(member));
  const snapshot = setup.snapshot === undefined ? snapshotOf(0, 0, members) : setup.snapshot;
  const covered = { index: snapshot?.index ?? NO_INDEX, term: snapshot?.term ?? NO_TERM };
  return {
    id,
    readMembership,
    snapshot,
    base: log[0]?.index === 1 ? ORIGIN : covered,
    electionTicks: ELECTION_TICKS,
    heartbeatTicks: HEARTBEAT_TICKS,
    // Always the shortest election timeout. A test that needs another passes its own `random`.
    random: { below: () => 0 },
    seal,
    hardState: {
      term: term(setup.term ?? log.at(-1)?.term ?? covered.term),
      votedFor: setup.votedFor ?? null,
      standing: 'voting',
    },
    log,
    maxUncommittedBytes: 1_000_000,
    maxAppendBytes: 1000,
    maxInflightBytes: 4000,
    ...setup.options,
  };
}

export type MessageOf<K extends Message['kind']> = Extract<Message, { kind: K }>;
export type EffectOf<K extends Effect['kind']> = Extract<Effect, { kind: K }>;

export const effectsOf = <K extends Effect['kind']>(effects: readonly Effect[], kind: K): EffectOf<K>[] =>
  effects.filter((effect): effect is EffectOf<K> => effect.kind === kind);

/** The messages of one kind that the effects send, to `to` or to any server. */
export function sent<K extends Message['kind']>(
  effects: readonly Effect[],
  kind: K,
  to?: NodeId,
): MessageOf<K>[] {
  return effectsOf(effects, 'send')
    .filter((send) => to === undefined || send.to === to)
    .map((send) => send.message)
    .filter((message): message is MessageOf<K> => message.kind === kind);
}

/**
 * One Raft core, n1 by default. Each method passes it an input, and returns the resulting effects. Its writes
 * complete only when the test calls `disk`.
 */
export class Server {
  readonly core: Raft;
  #lastWrite: WriteSeq = writeSeq(0);

  constructor(setup: ServerSetup = {}) {
    this.core = new Raft(optionsOf(setup));
  }

  step(input: Input): readonly Effect[] {
    const effects = this.core.step(input);
    for (const persist of effectsOf(effects, 'persist')) this.#lastWrite = persist.ticket;
    return effects;
  }

  tick(times = 1): readonly Effect[] {
    return Array.from({ length: times }, () => this.step({ kind: 'tick' })).flat();
  }

  receive(from: NodeId, message: Message): readonly Effect[] {
    return this.step({ kind: 'receive', from, message });
  }

  propose(...proposals: readonly Proposal[]): readonly Effect[] {
    return this.step({ kind: 'propose', proposals: proposals.length === 0 ? [command()] : proposals });
  }

  read(id: number): readonly Effect[] {
    return this.step({ kind: 'read', id: readId(id) });
  }

  /** Completes all pending writes. */
  disk(): readonly Effect[] {
    return this.step({ kind: 'persisted', ticket: this.#lastWrite });
  }

  /** Receives a message, and completes the resulting writes at once. */
  receiveDurably(from: NodeId, message: Message): readonly Effect[] {
    return [...this.receive(from, message), ...this.disk()];
  }

  get terms(): readonly number[] {
    const { log } = this.core;
    return Array.from({ length: log.lastIndex }, (_, at) => log.entryAt(logIndex(at + 1)).term);
  }
}

export const preVoteGrant = (nextTerm: number, ownTerm = nextTerm - 1): Message => ({
  kind: 'pre-vote-response',
  term: term(ownTerm),
  nextTerm: term(nextTerm),
  granted: true,
});

export const voteGrant = (voteTerm: number): Message => ({
  kind: 'request-vote-response',
  term: term(voteTerm),
  granted: true,
});

/** A server whose election timeout has just elapsed. */
export function preCandidate(setup: ServerSetup = {}): { server: Server; effects: readonly Effect[] } {
  const server = new Server(setup);
  return { server, effects: server.tick(ELECTION_TICKS) };
}

/** A candidate whose own vote is durable, and which has sent its RequestVote messages. */
export function candidate(setup: ServerSetup = {}): { server: Server; effects: readonly Effect[] } {
  const { server, effects } = preCandidate(setup);
  const others = (setup.members ?? THREE).filter((id) => id !== server.core.id);
  const next = server.core.term + 1;
  const granted = others.flatMap((from) =>
    server.core.role === 'pre-candidate' ? server.receive(from, preVoteGrant(next)) : [],
  );
  return { server, effects: [...effects, ...granted, ...server.disk()] };
}

/** A newly elected leader, with the effects of its election. Its no-op entry is not yet on any disk. */
export function leader(setup: ServerSetup = {}): { server: Server; effects: readonly Effect[] } {
  const { server, effects } = candidate(setup);
  const others = (setup.members ?? THREE).filter((id) => id !== server.core.id);
  const granted = others.flatMap((from) => server.receive(from, voteGrant(server.core.term)));
  if (server.core.role !== 'leader') throw new Error(`not elected but ${server.core.role}`);
  return { server, effects: [...effects, ...granted] };
}

/** A follower's acknowledgement to this leader that it has stored the entries up to `matchIndex`. */
export const accepted = (server: Server, matchIndex: number): Message => ({
  kind: 'append-entries-accepted',
  term: server.core.term,
  matchIndex: logIndex(matchIndex),
});

export const heartbeatResponse = (server: Server, readSeq = 0): Message => ({
  kind: 'heartbeat-response',
  term: server.core.term,
  readSeq,
});

export const appendEntries = (
  appendTerm: number,
  prev: { readonly index: number; readonly term: number },
  entries: readonly Entry[] = [],
  leaderCommit: number = NO_INDEX,
): Message => ({
  kind: 'append-entries',
  term: term(appendTerm),
  prevLogIndex: logIndex(prev.index),
  prevLogTerm: term(prev.term),
  entries,
  leaderCommit: logIndex(leaderCommit),
});

export const heartbeat = (beatTerm: number, commitIndex = 0, readSeq = 0): Message => ({
  kind: 'heartbeat',
  term: term(beatTerm),
  commitIndex: logIndex(commitIndex),
  readSeq,
});

export const requestVote = (
  voteTerm: number,
  last: { readonly index: number; readonly term: number } = { index: 0, term: 0 },
  reason: 'timeout' | 'transfer' = 'timeout',
): Message => ({
  kind: 'request-vote',
  term: term(voteTerm),
  lastLogIndex: logIndex(last.index),
  lastLogTerm: term(last.term),
  reason,
});

export const preVote = (
  nextTerm: number,
  last: { readonly index: number; readonly term: number } = { index: 0, term: 0 },
): Message => ({
  kind: 'pre-vote',
  term: term(nextTerm - 1),
  nextTerm: term(nextTerm),
  lastLogIndex: logIndex(last.index),
  lastLogTerm: term(last.term),
});
