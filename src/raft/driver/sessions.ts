import type { Incarnation, LogListener, NodeId } from '../../base/ordered-log.ts';
import { ENDED, type CommandBatch, type IncarnationPayload, type Nonce, type Versions } from './payloads.ts';
import type { LogIndex } from '../core/ids.ts';
import type { ApplyVisitor } from './applier.ts';
import type { Refusal } from './frames.ts';
import type { ReplicaParts } from './make-replica.ts';
import type { Replica } from './replica.ts';
import type { Submitter } from './submitter.ts';

/** What the log remembers of one node, so that each of its commands takes effect exactly once: two numbers. */
export interface Session {
  /** Grows by one with every new process of the node, and when its process is ended by the others. 0 before the first. */
  readonly incarnation: Incarnation;
  /** Which process holds it: its random nonce, or `ENDED`. */
  readonly nonce: Nonce;
  /** The number of its last applied command; the next one is one higher. */
  readonly lastSeq: number;
}

const NONE: Session = { incarnation: 0, nonce: ENDED, lastSeq: 0 };

/** How a batch stands to a session. */
type BatchStanding =
  | { readonly kind: 'next' }
  /** It begins with commands that are known already; from this number on it is new. */
  | { readonly kind: 'overlaps'; readonly from: number }
  | { readonly kind: 'known' }
  | { readonly kind: 'gap'; readonly expected: number }
  | { readonly kind: 'wrong-incarnation'; readonly current: Session };

/**
 * The sessions of all nodes. One table is part of the replicated state (what has been applied); a leader keeps a
 * second one at its intake, which runs ahead by what is in its log and not yet applied.
 */
export class Sessions {
  readonly #byNode = new Map<NodeId, Session>();

  get(node: NodeId): Session {
    return this.#byNode.get(node) ?? NONE;
  }

  standing(batch: CommandBatch): BatchStanding {
    const session = this.get(batch.node);
    if (session.incarnation !== batch.incarnation || session.nonce === ENDED)
      return { kind: 'wrong-incarnation', current: session };
    const expected = session.lastSeq + 1;
    if (batch.firstSeq === expected) return { kind: 'next' };
    if (batch.firstSeq > expected) return { kind: 'gap', expected };
    return batch.firstSeq + batch.count > expected ? { kind: 'overlaps', from: expected } : { kind: 'known' };
  }

  /** Notes that the batch's new commands have been taken. Does nothing if none of them is the next. */
  advance(batch: CommandBatch): void {
    const standing = this.standing(batch);
    if (standing.kind !== 'next' && standing.kind !== 'overlaps') return;
    const { incarnation, nonce } = this.get(batch.node);
    this.#byNode.set(batch.node, { incarnation, nonce, lastSeq: batch.firstSeq + batch.count - 1 });
  }

  /** Compare-and-set: the new incarnation begins only if it names the one that it replaces. Returns whether it did. */
  replace(payload: IncarnationPayload): boolean {
    const session = this.get(payload.node);
    if (session.incarnation !== payload.replaces) return false;
    this.#byNode.set(payload.node, {
      incarnation: session.incarnation + 1,
      nonce: payload.nonce,
      lastSeq: 0,
    });
    return true;
  }

  /** The table as `entries` gave it. */
  static of(entries: readonly (readonly [NodeId, Session])[]): Sessions {
    const table = new Sessions();
    for (const [node, session] of entries) table.#byNode.set(node, session);
    return table;
  }

  copy(): Sessions {
    const copy = new Sessions();
    for (const [node, session] of this.#byNode) copy.#byNode.set(node, session);
    return copy;
  }

  /** All sessions, sorted by node: for the state hash and for snapshots. */
  entries(): readonly (readonly [NodeId, Session])[] {
    return [...this.#byNode].sort(([a], [b]) => (a < b ? -1 : 1));
  }
}

/** What this node sends to the leader. */
export type OwnWord =
  | { readonly kind: 'commands'; readonly batch: CommandBatch }
  | { readonly kind: 'incarnation'; readonly payload: IncarnationPayload };

/** A large command gets an election timeout for each so many bytes before it is sent again: copies would only queue up behind it. */
const BYTES_PER_TIMEOUT = 256 * 1024;

/** How many ticks to leave a leader alone that could not take our commands: at first so many, then twice as many each time. */
const FIRST_HOLD_TICKS = 2;

/**
 * This node's own commands on their way into the log, and back to those who wait for them: under which incarnation, what to send next, and when to send again. Every
 * doubt leads to the same thing: from the first command that was not seen applied, in order.
 */
export class OwnSession<Result> implements ApplyVisitor<Result> {
  readonly #replica: Replica<Result>;
  readonly #parts: ReplicaParts<Result>;
  readonly #id: NodeId;
  readonly #listener: LogListener<Result>;
  readonly #submitter: Submitter;
  readonly #own: OwnIncarnation;
  /** Without progress for so long, what was sent may have been lost. */
  readonly #doubtTicks: number;
  #holdTicks = 0;
  #nextHoldTicks = FIRST_HOLD_TICKS;
  #ticksWithoutProgress = 0;
  #progressSeq = 0;
  /** The gap that was filled last: late refusals of the same one say nothing new. */
  #filledGap: number | null = null;

  constructor(replica: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#replica = replica;
    this.#parts = parts;
    this.#id = parts.id;
    this.#listener = parts.listener;
    this.#submitter = parts.submitter;
    this.#doubtTicks = parts.settings.electionTicks;
    this.#own = new OwnIncarnation(this.#doubtTicks, parts.newNonce);
  }

  get incarnation(): Incarnation | null {
    return this.#own.current;
  }

  /** Nothing waits, nothing is on its way. */
  get settled(): boolean {
    return this.#submitter.unsettled === 0;
  }

  tick(): void {
    this.#own.tick();
    if (this.#holdTicks > 0) this.#holdTicks -= 1;
    const { appliedSeq } = this.#submitter;
    const stands = this.#submitter.hasUnapplied && appliedSeq === this.#progressSeq;
    this.#ticksWithoutProgress = stands ? this.#ticksWithoutProgress + 1 : 0;
    if (!stands) this.#nextHoldTicks = FIRST_HOLD_TICKS;
    this.#progressSeq = appliedSeq;
    const timeouts = Math.max(1, this.#submitter.oldestBytes / BYTES_PER_TIMEOUT);
    if (this.#ticksWithoutProgress >= timeouts * this.#doubtTicks) this.doubt();
  }

  /** A new leader, a new connection, silence: what was sent may be lost. */
  doubt(): void {
    this.#submitter.doubt();
    this.#holdTicks = 0;
    this.#ticksWithoutProgress = 0;
    this.#filledGap = null;
  }

  refused(from: NodeId, refusal: Refusal): void {
    if (from !== this.#parts.core.leader || refusal.incarnation !== this.#own.current) return;
    if (refusal.reason === 'gap') {
      if (refusal.expected === this.#filledGap) return;
      this.#filledGap = refusal.expected;
      this.#submitter.resendFrom(refusal.expected);
      return;
    }
    this.#submitter.doubt();
    this.#holdTicks = this.#nextHoldTicks;
    this.#nextHoldTicks = Math.min(this.#doubtTicks, this.#nextHoldTicks * 2);
  }

  /** Sends the leader what this node wants in the log. `leaving`: a node that leaves begins no incarnation any more. */
  speak(state: 'staying' | 'leaving'): void {
    const { core, applier, program, scheduleLater } = this.#parts;
    const { leader } = core;
    if (leader === null) return;
    // A replica that lags would name an incarnation long replaced; and nothing can be its own before it has one.
    const lags = applier.appliedIndex < core.commitIndex || core.commitIndex === 0;
    if (this.incarnation === null && (lags || state === 'leaving')) return;
    const nonce = this.#own.ask();
    if (nonce !== null) {
      const { incarnation: replaces } = applier.sessions.get(this.#id);
      this.#replica.sayToLeader(leader, {
        kind: 'incarnation',
        payload: { node: this.#id, replaces, nonce },
      });
    }
    const format = program.batches.writtenIn(applier.versions.writes);
    while (this.#holdTicks === 0) {
      const batch = this.#submitter.nextBatch(format);
      if (batch === null) return;
      if (batch === 'next-input') return scheduleLater();
      this.#replica.sayToLeader(leader, { kind: 'commands', batch });
    }
  }

  /** Ends this process's own incarnation, if it has one. */
  farewell(): void {
    const { leader } = this.#parts.core;
    const replaces = this.#own.current;
    if (replaces === null || leader === null) return;
    const payload = { node: this.#id, replaces, nonce: ENDED };
    this.#replica.sayToLeader(leader, { kind: 'incarnation', payload });
  }

  /** The replica has jumped to a snapshot, in which this node's session may be another one. */
  jumped(): void {
    const { incarnation, nonce, lastSeq } = this.#parts.applier.sessions.get(this.#id);
    const change = this.#own.jumpedTo(incarnation, nonce);
    if (change === 'still-ours') {
      for (const id of this.#submitter.jumpedTo(lastSeq)) this.#listener.lost(id);
      return;
    }
    if (change === 'ended') {
      // What had a number may have been applied before the end; the rest had not even been handed out.
      const lost = this.#submitter.numbered;
      const voided = this.#submitter.end().slice(lost.length);
      for (const id of lost) this.#listener.lost(id);
      for (const id of voided) this.#listener.voided(id);
    }
    this.#tellChange(change, incarnation);
  }

  /** A command of some node was applied: that node is told at once. If it is ours, its caller is told. */
  command(node: NodeId, incarnation: Incarnation, seq: number, index: LogIndex, result: Result): void {
    this.#replica.runner.concern(node);
    if (node !== this.#id || incarnation !== this.#own.current) return;
    this.#listener.applied(this.#submitter.applied(seq), index, result);
  }

  /** The log says that a node's incarnation changed. */
  incarnationChanged(node: NodeId, incarnation: Incarnation, nonce: Nonce): void {
    if (nonce === ENDED) this.#parts.observer({ kind: 'incarnation-ended', node, incarnation });
    if (node !== this.#id) return;
    const change = this.#own.changed(incarnation, nonce);
    // Nothing that was submitted under it and not applied ever will be.
    if (change === 'ended') for (const id of this.#submitter.end()) this.#listener.voided(id);
    this.#tellChange(change, incarnation);
  }

  versionRaised(versions: Versions): void {
    this.#parts.observer({ kind: 'version-raised', ...versions });
  }

  #tellChange(change: OwnChange, incarnation: Incarnation): void {
    switch (change) {
      case 'began':
        this.#submitter.begin(incarnation);
        this.#parts.observer({ kind: 'incarnation-began', incarnation });
        this.#listener.incarnationBegan(incarnation);
        return;
      case 'ended':
        this.#listener.incarnationEnded();
        return;
      case 'not-ours':
        return;
      default:
        change satisfies never;
    }
  }
}

type Phase =
  | { readonly kind: 'wanted'; readonly ticksUntilAsking: number }
  | { readonly kind: 'live'; readonly incarnation: Incarnation };

/** What an applied change of this node's incarnation means to its process. */
type OwnChange = 'began' | 'ended' | 'not-ours';

/**
 * This process's own incarnation: asked for until it is granted, and asked for anew when the others have ended it.
 * Each attempt to begin has a nonce of its own, so what an earlier process asked for is never taken for ours.
 */
class OwnIncarnation {
  readonly #retryTicks: number;
  readonly #newNonce: () => Nonce;
  #nonce: Nonce;
  #phase: Phase = { kind: 'wanted', ticksUntilAsking: 0 };

  constructor(retryTicks: number, newNonce: () => Nonce) {
    this.#retryTicks = retryTicks;
    this.#newNonce = newNonce;
    this.#nonce = newNonce();
  }

  get current(): Incarnation | null {
    return this.#phase.kind === 'live' ? this.#phase.incarnation : null;
  }

  tick(): void {
    if (this.#phase.kind === 'wanted' && this.#phase.ticksUntilAsking > 0) {
      this.#phase = { kind: 'wanted', ticksUntilAsking: this.#phase.ticksUntilAsking - 1 };
    }
  }

  /** The nonce to ask with now, or null if there is nothing to ask, or if the last question may still be answered. */
  ask(): Nonce | null {
    if (this.#phase.kind !== 'wanted' || this.#phase.ticksUntilAsking > 0) return null;
    this.#phase = { kind: 'wanted', ticksUntilAsking: this.#retryTicks };
    return this.#nonce;
  }

  /** The log says that this node's incarnation is now this one. */
  changed(incarnation: Incarnation, nonce: Nonce): OwnChange {
    if (nonce === this.#nonce && this.#phase.kind === 'wanted') {
      this.#phase = { kind: 'live', incarnation };
      return 'began';
    }
    if (this.#phase.kind !== 'live') {
      // Another incarnation took the place that we had asked for: ask again at once, naming the newer one.
      this.#phase = { kind: 'wanted', ticksUntilAsking: 0 };
      return 'not-ours';
    }
    this.#nonce = this.#newNonce();
    this.#phase = { kind: 'wanted', ticksUntilAsking: 0 };
    return 'ended';
  }

  /** This node's replica jumped ahead, to where its incarnation is this one. What happened on the way was not seen. */
  jumpedTo(incarnation: Incarnation, nonce: Nonce): OwnChange | 'still-ours' {
    const { current } = this;
    if (nonce === this.#nonce) return current === null ? this.changed(incarnation, nonce) : 'still-ours';
    return current === incarnation ? 'still-ours' : this.changed(incarnation, nonce);
  }
}
