/*
 * Makes each command take effect exactly once. A node numbers its commands within an *incarnation*, which is
 * one run of its process. `Sessions` records each node's last number, and `OwnSession` sends and resends this
 * node's commands.
 *
 * A process gets its incarnation through a log entry, which carries the process's *nonce*: a random value by
 * which it recognizes its own request. An entry with the special nonce `ENDED` ends an incarnation.
 */

import type { Incarnation, LogListener, NodeId } from '../../base/ordered-log.ts';
import type { CommandBatch } from './command-batch.ts';
import { ENDED, type IncarnationPayload, type Nonce } from './incarnation-payload.ts';
import type { Versions } from './versions.ts';
import type { LogIndex } from '../core/ids.ts';
import type { ApplyVisitor } from './applier.ts';
import type { Refusal } from './frames.ts';
import type { ReplicaParts } from './make-replica.ts';
import { classifyNodeName } from './node-name.ts';
import type { Replica } from './replica.ts';
import type { Submitter } from './submitter.ts';

/** The replicated record of one node that makes each of its commands take effect exactly once. */
export interface Session {
  /**
   * The number of the node's current run. It increases by one when a new process of the node starts, and when
   * the other nodes end its incarnation. 0 before the first.
   */
  readonly incarnation: Incarnation;
  /** The random nonce of the process that holds the incarnation, or `ENDED`. */
  readonly nonce: Nonce;
  /** The sequence number of the node's last applied command. */
  readonly lastSeq: number;
}

const NO_SESSION: Session = { incarnation: 0, nonce: ENDED, lastSeq: 0 };

/**
 * Where a batch lies relative to its session's next sequence number. `known` means that all its commands are
 * duplicates, and `gap` that earlier commands are missing.
 */
type BatchPosition =
  | { readonly kind: 'next' }
  /** The batch begins with duplicates. Its new commands start at `from`. */
  | { readonly kind: 'overlaps'; readonly from: number }
  | { readonly kind: 'known' }
  | { readonly kind: 'gap'; readonly expected: number }
  | { readonly kind: 'wrong-incarnation'; readonly current: Session };

/**
 * The sessions of all nodes. One table is part of the replicated state and reflects the applied entries. A
 * leader keeps a second one in `LeaderIntake`, which also reflects the entries that are not applied yet.
 */
export class Sessions {
  readonly #byNode = new Map<NodeId, Session>();

  get(node: NodeId): Session {
    return this.#byNode.get(node) ?? NO_SESSION;
  }

  /** Classifies a batch against its node's session. */
  classify(batch: CommandBatch): BatchPosition {
    const session = this.get(batch.node);
    if (session.incarnation !== batch.incarnation || session.nonce === ENDED)
      return { kind: 'wrong-incarnation', current: session };

    // With `lastSeq` 7, a batch of 8 to 9 is `next`, 9 to 10 follows a `gap`, 6 to 9 `overlaps`, and 6 to 7
    // is `known`.
    const expected = session.lastSeq + 1;
    if (batch.firstSeq === expected) return { kind: 'next' };
    if (batch.firstSeq > expected) return { kind: 'gap', expected };
    return batch.firstSeq + batch.count > expected ? { kind: 'overlaps', from: expected } : { kind: 'known' };
  }

  /**
   * Advances the session to the batch's last command. Does nothing unless the batch contains the next
   * expected command.
   */
  advance(batch: CommandBatch): void {
    const position = this.classify(batch);
    if (position.kind !== 'next' && position.kind !== 'overlaps') return;

    const { incarnation, nonce } = this.get(batch.node);
    this.#byNode.set(batch.node, { incarnation, nonce, lastSeq: batch.firstSeq + batch.count - 1 });
  }

  /**
   * Compare-and-set. Starts a new incarnation only if `payload.replaces` is the current one, and returns
   * whether it did.
   */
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

  /** Rebuilds a table from the result of `entries`. */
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
export type LeaderMessage =
  | { readonly kind: 'commands'; readonly batch: CommandBatch }
  | { readonly kind: 'incarnation'; readonly payload: IncarnationPayload };

/**
 * The slowest link that is assumed, in bytes per election timeout. It is used to estimate how long resent
 * commands may take to reach the leader.
 */
const BYTES_PER_TIMEOUT = 256 * 1024;

/**
 * A *probe* asks the leader which command it needs next. It is an empty batch with this sequence number,
 * which no session reaches. A leader of any release appends nothing, and answers `gap` with the number that
 * it expects.
 */
const PROBE_SEQ = Number.MAX_SAFE_INTEGER;

/** The initial backoff after the leader refuses this node's commands. It doubles with each refusal. */
const FIRST_BACKOFF_TICKS = 2;

/** Stands for "no gap". Sequence numbers start at 1. */
const NO_GAP = 0;

/**
 * Sends this node's commands to the leader under its current incarnation, and delivers their results to the
 * listener. The `Submitter` queues and numbers the commands. This class decides when to send them again,
 * which it does in four cases:
 * - The leader or the connection to it is new. All commands that are not applied here yet are resent.
 * - The leader refuses a batch with `gap`, because it lacks earlier commands. They are resent from the first
 *   missing one.
 * - No command is applied for an election timeout (a *stall*). A probe is sent, which the leader answers with
 *   `gap`.
 * - The leader refuses a batch for another reason, such as a full disk. A pause (the *backoff*) is followed
 *   by a probe.
 */
export class OwnSession<Result> implements ApplyVisitor<Result> {
  readonly #replica: Replica<Result>;
  readonly #parts: ReplicaParts<Result>;
  readonly #id: NodeId;
  readonly #listener: LogListener<Result>;
  readonly #submitter: Submitter;
  readonly #ownIncarnation: OwnIncarnation;
  /** One election timeout. It is the length of a stall that causes a probe, and the longest backoff. */
  readonly #resendTicks: number;
  /**
   * The backoff. Nothing is sent for `#backoffTicks` more ticks, and the next refusal causes a pause of
   * `#nextBackoffTicks`.
   */
  #backoffTicks = 0;
  #nextBackoffTicks = FIRST_BACKOFF_TICKS;
  /**
   * The stall. For this many ticks, commands have been in flight while the number of the last applied one has
   * stayed at `#progressSeq`.
   */
  #ticksWithoutProgress = 0;
  #progressSeq = 0;
  /**
   * The last resend. When the leader reports that it lacks the commands from number 8 on, they are resent,
   * `#lastResentGap` becomes 8, and `#resentBytes` an upper bound of their size. Further reports of the gap
   * at 8 are then ignored, because they answer batches from before the resend.
   */
  #lastResentGap = NO_GAP;
  #resentBytes = 0;
  /**
   * The probe. It is `due` until any backoff has ended, then `sent`, and `none` again once it is answered.
   * Commands are sent only while it is `none`, so that the answer covers all commands in flight.
   */
  #probe: 'none' | 'due' | 'sent' = 'none';
  /** False if the log cannot store this node's name. The node then never requests an incarnation. */
  readonly #hasValidName: boolean;

  constructor(replica: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#replica = replica;
    this.#parts = parts;
    this.#id = parts.id;
    this.#listener = parts.listener;
    this.#submitter = parts.submitter;
    this.#resendTicks = parts.settings.electionTicks;
    this.#hasValidName = classifyNodeName(parts.id) === 'valid';
    this.#ownIncarnation = new OwnIncarnation(this.#resendTicks, parts.newNonce);
  }

  get incarnation(): Incarnation | null {
    return this.#ownIncarnation.current;
  }

  /** True if no command is queued or in flight. */
  get isIdle(): boolean {
    return this.#submitter.pendingCount === 0;
  }

  tick(): void {
    this.#ownIncarnation.tick();
    if (this.#backoffTicks > 0) this.#backoffTicks -= 1;

    // The session is stalled if commands are in flight, and none was applied since the last tick.
    const { appliedSeq } = this.#submitter;
    const isStalled = this.#submitter.hasUnapplied && appliedSeq === this.#progressSeq;
    this.#ticksWithoutProgress = isStalled ? this.#ticksWithoutProgress + 1 : 0;
    if (!isStalled) this.#nextBackoffTicks = FIRST_BACKOFF_TICKS;
    this.#progressSeq = appliedSeq;

    // Probe after a stall of one election timeout. The wait is longer while the first command of the last
    // resend is unapplied, because late refusals of earlier batches would look like the answer to a probe. It
    // then lasts as long as the resent bytes may need to arrive: four timeouts for 1 MiB.
    const resentBytes = this.#lastResentGap > appliedSeq ? this.#resentBytes : 0;
    const timeouts = Math.max(1, resentBytes / BYTES_PER_TIMEOUT);
    if (this.#ticksWithoutProgress >= timeouts * this.#resendTicks) this.#startProbe();
  }

  /**
   * Schedules a probe instead of a resend. On a slow link, a resend would only queue copies behind commands
   * that are still on their way.
   */
  #startProbe(): void {
    this.#probe = 'due';
    this.#ticksWithoutProgress = 0;
    this.#lastResentGap = NO_GAP;
  }

  /** Resends the commands or the incarnation request in flight, after a role change or a new connection. */
  resendAll(): void {
    this.#ownIncarnation.expireRequest();
    this.#submitter.resendAll();
    this.#backoffTicks = 0;
    this.#ticksWithoutProgress = 0;
    this.#lastResentGap = NO_GAP;
    this.#probe = 'none';
  }

  /** Handles the leader's refusal. Resends from a gap, and backs off for any other reason. */
  refused(from: NodeId, refusal: Refusal): void {
    if (from !== this.#parts.core.leader || refusal.incarnation !== this.#ownIncarnation.current) return;

    // The leader lacks the commands from `expected` on. This is also how it answers a probe. It refuses every
    // batch in flight after a gap, but one resend is enough.
    if (refusal.reason === 'gap') {
      if (refusal.expected === this.#lastResentGap) return;
      this.#lastResentGap = refusal.expected;
      this.#probe = 'none';
      this.#resentBytes = this.#submitter.resendFrom(refusal.expected);
      return;
    }

    // The leader cannot take commands now. Wait, longer each time, and then ask where to continue.
    this.#startProbe();
    this.#backoffTicks = this.#nextBackoffTicks;
    this.#nextBackoffTicks = Math.min(this.#resendTicks, this.#nextBackoffTicks * 2);
  }

  /**
   * Sends pending commands and incarnation requests to the leader. A node that is `leaving` requests no new
   * incarnation.
   */
  sendPending(state: 'staying' | 'leaving'): void {
    const { leader } = this.#parts.core;
    if (leader === null) return;

    // Without an incarnation there are no commands to send, and the node can only request one. It waits until
    // it has caught up, because it would otherwise ask to replace an outdated incarnation.
    if (this.incarnation === null) {
      if (this.#mayBeBehind || state === 'leaving' || !this.#hasValidName) return;
      this.#requestIncarnation(leader);
    }

    this.#sendCommands(leader);
  }

  /** Asks the leader for a new incarnation, unless the last request may still be answered. */
  #requestIncarnation(leader: NodeId): void {
    const nonce = this.#ownIncarnation.takeRequestNonce();
    if (nonce === null) return;

    const { incarnation: replaces } = this.#parts.applier.sessions.get(this.#id);
    this.#replica.sendToLeader(leader, { kind: 'incarnation', payload: { node: this.#id, replaces, nonce } });
  }

  /**
   * Sends a probe if one is due, and otherwise the batches that are ready. Sends nothing during a backoff.
   */
  #sendCommands(leader: NodeId): void {
    const { applier, program, scheduleLater } = this.#parts;
    const format = program.batches.writtenIn(applier.versions.writes);

    // A probe is pointless once all commands have been applied.
    if (!this.#submitter.hasUnapplied) this.#probe = 'none';
    if (this.#probe === 'due' && this.#backoffTicks === 0) {
      this.#probe = 'sent';
      const emptyBatch = format.encode(this.#id, this.incarnation ?? 0, PROBE_SEQ, 0, []);
      this.#replica.sendToLeader(leader, { kind: 'commands', batch: emptyBatch });
    }

    // If this node is the leader, it answers within `sendToLeader`. So each batch may start a probe or a
    // backoff.
    while (this.#probe === 'none' && this.#backoffTicks === 0) {
      const batch = this.#submitter.nextBatch(format);
      if (batch === null) return;
      // The submitter expects more commands soon, so the batch waits for one more input.
      if (batch === 'next-input') return scheduleLater();
      this.#replica.sendToLeader(leader, { kind: 'commands', batch });
    }
  }

  /**
   * Whether committed entries may be unapplied. The commit index is known to be current only once it reaches
   * an entry of this term.
   */
  get #mayBeBehind(): boolean {
    const { core, applier } = this.#parts;
    return applier.appliedIndex < core.commitIndex || core.log.termAt(core.commitIndex) !== core.term;
  }

  /** Ends this process's own incarnation, if it has one. */
  endIncarnation(): void {
    const { leader } = this.#parts.core;
    const replaces = this.#ownIncarnation.current;
    if (replaces === null || leader === null) return;

    const payload = { node: this.#id, replaces, nonce: ENDED };
    this.#replica.sendToLeader(leader, { kind: 'incarnation', payload });
  }

  /**
   * Called after a snapshot is installed, in which this node's session may be different. A command is
   * reported as `lost` if it may have been applied but its result is unknown, and as `voided` if it never
   * will be applied.
   */
  onSnapshotInstalled(): void {
    const { incarnation, nonce, lastSeq } = this.#parts.applier.sessions.get(this.#id);
    const change = this.#ownIncarnation.onSnapshotInstalled(incarnation, nonce);

    // The snapshot covers this process's commands up to `lastSeq`, but holds none of their results.
    if (change === 'still-ours') {
      for (const id of this.#submitter.skipTo(lastSeq)) this.#listener.lost(id);
      return;
    }

    if (change === 'ended') {
      // Numbered commands may have been applied before the incarnation ended. The others were never sent.
      // `end` returns both, the numbered ones first.
      const lost = this.#submitter.numbered;
      const voided = this.#submitter.end().slice(lost.length);
      for (const id of lost) this.#listener.lost(id);
      for (const id of voided) this.#listener.voided(id);
    }

    this.#reportChange(change, incarnation);
  }

  /**
   * Called for every applied command. Marks the submitting node to be sent the commit index at once, and
   * reports this node's own results to the listener.
   */
  command(node: NodeId, incarnation: Incarnation, seq: number, index: LogIndex, result: Result): void {
    this.#replica.runner.notifyAfterApply(node);
    if (node !== this.#id || incarnation !== this.#ownIncarnation.current) return;
    this.#listener.applied(this.#submitter.applied(seq), index, result);
  }

  /** Called when an applied entry changes a node's incarnation. */
  incarnationChanged(node: NodeId, incarnation: Incarnation, nonce: Nonce): void {
    if (nonce === ENDED) this.#parts.observer({ kind: 'incarnation-ended', node, incarnation });
    if (node !== this.#id) return;

    const change = this.#ownIncarnation.changed(incarnation, nonce);
    // The ended incarnation's unapplied commands will never be applied.
    if (change === 'ended') for (const id of this.#submitter.end()) this.#listener.voided(id);
    this.#reportChange(change, incarnation);
  }

  versionRaised(versions: Versions): void {
    this.#parts.observer({ kind: 'version-raised', ...versions });
  }

  #reportChange(change: IncarnationChange, incarnation: Incarnation): void {
    switch (change) {
      case 'began':
        this.#submitter.begin(incarnation);
        this.#lastResentGap = NO_GAP;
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

/** This process is either requesting an incarnation (`wanted`), or has one (`live`). */
type IncarnationPhase =
  | { readonly kind: 'wanted'; readonly ticksUntilRequest: number }
  | { readonly kind: 'live'; readonly incarnation: Incarnation };

/** How an applied change of this node's incarnation affects this process. */
type IncarnationChange = 'began' | 'ended' | 'not-ours';

/**
 * Tracks this process's incarnation. Requests one until it is granted, and again after the other nodes end
 * it. Each new incarnation has its own nonce, so a request from an earlier process is never mistaken for this
 * one's.
 */
class OwnIncarnation {
  readonly #retryTicks: number;
  readonly #newNonce: () => Nonce;
  #nonce: Nonce;
  #phase: IncarnationPhase = { kind: 'wanted', ticksUntilRequest: 0 };

  constructor(retryTicks: number, newNonce: () => Nonce) {
    this.#retryTicks = retryTicks;
    this.#newNonce = newNonce;
    this.#nonce = newNonce();
  }

  get current(): Incarnation | null {
    return this.#phase.kind === 'live' ? this.#phase.incarnation : null;
  }

  tick(): void {
    if (this.#phase.kind === 'wanted' && this.#phase.ticksUntilRequest > 0) {
      this.#phase = { kind: 'wanted', ticksUntilRequest: this.#phase.ticksUntilRequest - 1 };
    }
  }

  /** Lets the next request go out at once. */
  expireRequest(): void {
    if (this.#phase.kind === 'wanted') this.#phase = { kind: 'wanted', ticksUntilRequest: 0 };
  }

  /**
   * Returns the nonce to request an incarnation with, or null if none is needed or the last request has not
   * timed out.
   */
  takeRequestNonce(): Nonce | null {
    if (this.#phase.kind !== 'wanted' || this.#phase.ticksUntilRequest > 0) return null;
    this.#phase = { kind: 'wanted', ticksUntilRequest: this.#retryTicks };
    return this.#nonce;
  }

  /** Called when an applied entry changes this node's incarnation. */
  changed(incarnation: Incarnation, nonce: Nonce): IncarnationChange {
    // This process's own request was granted.
    if (nonce === this.#nonce && this.#phase.kind === 'wanted') {
      this.#phase = { kind: 'live', incarnation };
      return 'began';
    }

    if (this.#phase.kind !== 'live') {
      // This process is still waiting, and the change was not its request: it came from an earlier process of
      // this node, or the leader ended that one's incarnation. The pending request names an outdated
      // incarnation to replace, so a new request goes out at once.
      this.#phase = { kind: 'wanted', ticksUntilRequest: 0 };
      return 'not-ours';
    }

    // This process's incarnation was ended or replaced. It asks for the next one under a new nonce.
    this.#nonce = this.#newNonce();
    this.#phase = { kind: 'wanted', ticksUntilRequest: 0 };
    return 'ended';
  }

  /**
   * Updates the state from this node's incarnation in an installed snapshot. This process did not observe the
   * changes that the snapshot covers.
   */
  onSnapshotInstalled(incarnation: Incarnation, nonce: Nonce): IncarnationChange | 'still-ours' {
    const { current } = this;
    // Every change of a node's incarnation raises its number and brings another nonce. So if either is still
    // this process's own, the snapshot covers no change.
    const isStillOurs = current !== null && (nonce === this.#nonce || incarnation === current);
    return isStillOurs ? 'still-ours' : this.changed(incarnation, nonce);
  }
}
