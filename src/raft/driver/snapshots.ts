/*
 * Decides when a node takes a snapshot and how much log it then drops, and coordinates the components that
 * write, send, receive and load snapshots. The settings are at the end of the file.
 *
 * A snapshot is due for one of four reasons:
 * - An operator requests it.
 * - It would replace a damaged snapshot, or an unreadable part of the log.
 * - The log has grown by a threshold of bytes since the last snapshot.
 * - Applying has taken a threshold of time since then, which a restart would have to spend again.
 *
 * Both thresholds are higher under *heavy load*, which means that applying takes a large share of the time.
 *
 * The *core* is the Raft algorithm. It holds the log in memory, and drops entries when it gets the input
 * `snapshot-taken`. Its followers are `peers` and `guests`, which receive the log without being members.
 * Timers count *ticks*. "§7" refers to the Raft paper.
 */

import type { NodeId } from '../../base/ordered-log.ts';
import { NO_INDEX, logIndex, type LogIndex, type Term } from '../core/ids.ts';
import type { LogView } from '../core/log-view.ts';
import type { SnapshotMeta } from '../core/snapshot-meta.ts';
import { recordBytes } from '../storage/records.ts';
import type { StoredSnapshot } from '../storage/stores.ts';
import { unreadableEntriesError } from './backlog.ts';
import type { AdminDone } from './membership-policy.ts';
import type { ReplicaParts } from './make-replica.ts';
import type { Replica } from './replica.ts';
import type { SnapshotChunk, SnapshotProgress } from './frames.ts';
import { SnapshotLoader, SnapshotTaker, type LoadedSnapshot } from './snapshot-state.ts';
import { SnapshotOutbox, SnapshotReceiver } from './snapshot-transfer.ts';

/** A replica counts as *catching up* while it has more than this many committed entries to apply. */
const CATCHING_UP_ENTRIES = 64;
/**
 * While a replica catches up or is under heavy load, the log must grow this many times as much to trigger a
 * snapshot.
 */
const BUSY_BYTES_FACTOR = 2;
/** Under heavy load, applying must take this many times as long to trigger a snapshot. */
const BUSY_TIME_FACTOR = 4;
/** The period over which the load is measured. */
const LOAD_PERIOD_MS = 500;
/**
 * After a heavy load, a postponed snapshot waits for a random fraction of a time span. The span is
 * `SPREAD_MS`, or `SPREAD_SNAPSHOTS` times the duration of the last snapshot if that is longer.
 */
const SPREAD_MS = 10_000;
const SPREAD_SNAPSHOTS = 10;
/** A random fraction (a *jitter*) is drawn from this many evenly spaced values. */
const JITTER_STEPS = 1_024;
/** The largest overhead of an entry in the log on disk. */
const ENTRY_OVERHEAD_BYTES = recordBytes(1);

/** An operator's request for a snapshot. It is complete once a snapshot reaches at least up to `index`. */
interface SnapshotRequest {
  readonly index: number;
  readonly done: AdminDone;
}

/**
 * Coordinates a replica's snapshots. Takes them, sends them to followers, receives them from the leader, and
 * loads them (§7).
 */
export class Snapshots<Result> {
  readonly #parts: ReplicaParts<Result>;
  readonly #replica: Replica<Result>;
  readonly #taker: SnapshotTaker;
  readonly #receiver: SnapshotReceiver;
  readonly #outbox: SnapshotOutbox;
  readonly #loader: SnapshotLoader<Result>;
  #operatorRequests: SnapshotRequest[] = [];
  /** A stored snapshot that turned out to be damaged. It no longer matters once there is a newer one. */
  #damaged: StoredSnapshot | null = null;
  /** Some entry up to this index cannot be read back from the log on disk. `NO_INDEX` if none is known. */
  #unreadableLogAt: LogIndex = NO_INDEX;
  /**
   * After a failed snapshot, the ticks until the retry, which does not wait for the usual thresholds. Null if
   * no retry is pending.
   */
  #ticksUntilRetry: number | null = null;
  /**
   * A start may spend so long applying the log that a snapshot is due by time at once. That snapshot waits
   * for this many more ticks, because other nodes may still be starting, and clients are reconnecting.
   */
  #startupGraceTicks = 0;
  /**
   * The random fraction by which the next snapshot's thresholds are raised, so that the nodes do not all take
   * their snapshots at once.
   */
  #jitter: number;
  #lastTookMs = 0;
  /**
   * The start of the period in which the load is being measured, and the applier's total time of applying
   * (`msSinceSnapshot`) at that start.
   */
  #loadPeriod = { beganMs: -Infinity, appliedMs: 0 };
  /**
   * Until when snapshots are postponed. It is infinite during a heavy load, then the end of a random delay,
   * and null otherwise.
   */
  #postponedUntilMs: number | null = null;

  constructor(replica: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#replica = replica;
    this.#parts = parts;
    const { runner, time } = replica;
    const { snapshots: store, machine, program, observer, nowMs, schedule } = parts;
    const settings = parts.settings.snapshots;
    const reportFailure = (why: string): void => observer({ kind: 'snapshot-failed', why });

    this.#taker = new SnapshotTaker({
      store,
      time,
      nowMs,
      schedule,
      onTaken: (stored, tookMs) => this.#onTaken(stored, tookMs),
      onFailed: (why) => {
        this.#ticksUntilRetry = settings.stallTicks;
        this.#onNotTaken(why);
      },
    });

    this.#receiver = new SnapshotReceiver({
      store,
      onFailed: reportFailure,
      onBegin: () => this.#abandonTaking(),
      sendProgress: (to, progress) => {
        runner.send(to, { kind: 'snapshot-progress', progress });
        schedule();
      },
      received: (from, term, { meta }) => replica.enqueue({ kind: 'snapshot-received', from, term, meta }),
    });

    this.#outbox = new SnapshotOutbox({
      store,
      settings,
      observer,
      nowMs,
      schedule,
      send: (to, chunk) => runner.send(to, { kind: 'snapshot-chunk', chunk }),
      onAbandoned: (to) => replica.enqueue({ kind: 'snapshot-not-sent', to }),
      onDamaged: (stored, why) => this.#markDamaged(stored, why),
      isDamaged: (stored) => stored === this.#damaged,
    });

    this.#loader = new SnapshotLoader({ store, machine, program, time, nowMs, schedule });

    this.#jitter = this.#drawJitter();

    // A node that starts with a snapshot loads it before it applies any entry.
    if (store.newest !== null) this.#loader.begin(store.newest);
  }

  /** True while the state machine is being replaced. Nothing is applied or read meanwhile. */
  get isLoading(): boolean {
    return this.#loader.isBusy;
  }

  /** True while a snapshot is being taken or loaded, so that a state other than the current one is in use. */
  get isBusy(): boolean {
    return this.#taker.isBusy || this.#loader.isBusy;
  }

  /** The index of the newest snapshot if it is damaged and not replaced yet, or else null. */
  get damagedAt(): LogIndex | null {
    const damaged = this.#damaged;
    return damaged !== null && damaged === this.#parts.snapshots.newest ? damaged.meta.index : null;
  }

  /** The index up to which some entry could not be read from disk since this process started, or null. */
  get unreadableLogAt(): LogIndex | null {
    return this.#unreadableLogAt === NO_INDEX ? null : this.#unreadableLogAt;
  }

  /**
   * Replaces an unreadable part of the log with a snapshot. Called when a follower needs an entry up to
   * `upTo` that cannot be read from disk. This node's state includes the entry's effect. Once a snapshot
   * covers the entry, the log is dropped up to there, and the follower is sent the snapshot.
   */
  replaceUnreadableLog(upTo: LogIndex): void {
    const { core, snapshots, observer, schedule } = this.#parts;
    const { newest } = snapshots;

    // Nothing is to be done if those entries are already dropped, or known to be unreadable.
    if (upTo <= core.log.baseIndex || upTo <= this.#unreadableLogAt) return;

    // Do nothing yet if the newest snapshot came from an earlier leader, and is beyond this leader's commit
    // index. The read for that follower will be retried.
    if (newest !== null && newest.meta.index > core.commitIndex) return;

    this.#unreadableLogAt = upTo;
    observer({ kind: 'log-damaged', index: upTo });

    // If the newest snapshot already covers the entry, reporting it again makes the core drop the log.
    // Otherwise a new snapshot is due.
    if (newest !== null && !this.#hasUncoveredLogDamage)
      this.#replica.enqueue({ kind: 'snapshot-taken', meta: newest.meta, dropUpTo: upTo });
    schedule();
  }

  /**
   * Takes a snapshot of everything applied so far, at an operator's request. If a snapshot of an earlier
   * state is being written, another one follows it. Afterwards the log is dropped up to `dropLogUpTo`, even
   * if it would be kept for slow followers.
   */
  requestSnapshot(done: AdminDone, dropLogUpTo = 0): void {
    if (this.#loader.isBusy || this.#receiver.isBusy) {
      done({ kind: 'refused', why: 'this node is installing a snapshot from the leader; try again later' });
      return;
    }

    // Some commands of a partly applied entry have been answered, so that entry counts too.
    const { appliedIndex, isMidEntry } = this.#parts.applier;
    this.#operatorRequests.push({
      index: isMidEntry ? appliedIndex + 1 : appliedIndex,
      done: (answer) => {
        if (answer.kind === 'done') this.#dropLog(dropLogUpTo);
        done(answer);
      },
    });
  }

  /** Drops the log up to this index, as far as the newest snapshot covers it and no transfer needs it. */
  #dropLog(requestedIndex: number): void {
    const { core, snapshots } = this.#parts;
    const meta = snapshots.newest?.meta;
    if (meta === undefined || meta.index > core.commitIndex) return;

    const upTo = this.#outbox.droppableUpTo(Math.min(requestedIndex, meta.index), core.peers);
    if (upTo > core.log.baseIndex)
      this.#replica.enqueue({ kind: 'snapshot-taken', meta, dropUpTo: logIndex(upTo) });
  }

  tick(): void {
    const { guests, peers, commitIndex } = this.#parts.core;
    this.#outbox.tick((peer) => peers.some(({ id, matchIndex }) => id === peer && matchIndex >= commitIndex));

    // The core marks a follower that it expects to be sent a snapshot with the progress `snapshot`. If no
    // such transfer is running, tell the core. That happens when the node has reconnected with another data
    // folder.
    for (const { id, progress } of [...guests, ...peers])
      if (progress === 'snapshot' && !this.#outbox.isSendingTo(id))
        this.#replica.enqueue({ kind: 'snapshot-not-sent', to: id });

    this.#receiver.tick(this.#parts.settings.snapshots.stallTicks);
    if (this.#ticksUntilRetry !== null) this.#ticksUntilRetry = Math.max(0, this.#ticksUntilRetry - 1);
    this.#startupGraceTicks = Math.max(0, this.#startupGraceTicks - 1);
    this.#measureLoad();
  }

  /** Postpones snapshots while applying takes more than `heavyLoadShare` of the time, and a while longer. */
  #measureLoad(): void {
    const { applier, settings, nowMs } = this.#parts;
    const { heavyLoadShare } = settings.snapshots;
    if (heavyLoadShare === undefined) return;

    const { beganMs, appliedMs } = this.#loadPeriod;
    const endedMs = nowMs();
    if (endedMs - beganMs >= LOAD_PERIOD_MS) {
      // The first period that is no longer heavy sets the end of the postponement.
      const applyingMs = applier.msSinceSnapshot - appliedMs;
      const isHeavy = applyingMs > heavyLoadShare * (endedMs - beganMs);
      if (isHeavy) this.#postponedUntilMs = Infinity;
      else if (this.#postponedUntilMs === Infinity) this.#postponedUntilMs = endedMs + this.#drawDelayMs();
      this.#loadPeriod = { beganMs: endedMs, appliedMs: applier.msSinceSnapshot };
    }

    if (this.#postponedUntilMs !== null && endedMs >= this.#postponedUntilMs) this.#postponedUntilMs = null;
  }

  /**
   * Draws how long a snapshot still waits after a heavy load. All nodes have passed their thresholds by then,
   * and the load ends for all at once, so only a delay in time keeps them apart.
   */
  #drawDelayMs(): number {
    return this.#drawJitter() * Math.max(SPREAD_MS, SPREAD_SNAPSHOTS * this.#lastTookMs);
  }

  /** True under heavy load, and for a random time after it. */
  get #isPostponed(): boolean {
    return this.#postponedUntilMs !== null;
  }

  /**
   * Advances taking, sending and loading, once for each pass over the replica's inputs. Returns a snapshot
   * that has finished loading.
   *
   * Throws if the snapshot that is being loaded cannot be read. It also throws if a follower needs an
   * uncommitted entry that cannot be read, because no snapshot can replace such an entry. The node must stop
   * then, or its heartbeats would keep the others from electing a leader that can continue.
   */
  turn(): LoadedSnapshot | null {
    const { core, settings } = this.#parts;
    if (this.#unreadableLogAt > core.commitIndex) throw unreadableEntriesError(core.commitIndex);

    // After a long start, a snapshot would be due at once. Restart its grace period for as long as the start
    // lasts. The jitter keeps apart the nodes that start together.
    if (this.#isStarting && this.#isApplyTimeReached)
      this.#startupGraceTicks = Math.ceil((1 + this.#jitter) * settings.snapshots.stallTicks);

    this.#beginIfDue();
    this.#taker.turn();

    const awaitsSnapshot = (to: NodeId): boolean =>
      [...core.guests, ...core.peers].some(({ id, progress }) => id === to && progress === 'snapshot');
    this.#outbox.turn(awaitsSnapshot);

    return this.#loader.turn();
  }

  /** Starts sending a snapshot to a follower, at the core's request. */
  send(to: NodeId, term: Term, meta: SnapshotMeta): void {
    this.#outbox.begin(to, term, meta);
  }

  /** Returns the received snapshot's metadata, or that of a newer one that has replaced it. */
  newestFrom(received: SnapshotMeta): SnapshotMeta {
    return newestOf(received, this.#parts.snapshots.newest?.meta ?? null);
  }

  /** Starts loading the received snapshot into the state machine, at the core's request. */
  install({ index }: SnapshotMeta): void {
    const { newest } = this.#parts.snapshots;
    if (newest === null || newest.meta.index !== index)
      throw new Error(
        `the snapshot at ${index} is to be installed, but the newest is at ${newest?.meta.index}`,
      );

    this.#abandonTaking();
    this.#loader.begin(newest);
  }

  onChunk(from: NodeId, chunk: SnapshotChunk): void {
    const { term, leader } = this.#parts.core;
    this.#receiver.chunk(from, chunk, { term, leader });
  }

  onProgress(from: NodeId, progress: SnapshotProgress): void {
    this.#outbox.progress(from, progress);
  }

  reconnected(peer: NodeId): void {
    this.#outbox.reconnected(peer);
  }

  leadershipEnded(): void {
    this.#outbox.endAll();
  }

  /** Starts taking a snapshot if one is possible, useful and due. */
  #beginIfDue(): void {
    const { applier, core, snapshots } = this.#parts;

    // Only one snapshot is handled at a time. And within an entry, the state belongs to no log index.
    const isOtherSnapshotActive = this.#taker.isBusy || this.#receiver.isBusy || this.#loader.isBusy;
    if (isOtherSnapshotActive || applier.isMidEntry) return;

    // If an intact snapshot covers all that is applied, a new one would be the same.
    const newestIndex = snapshots.newest?.meta.index ?? NO_INDEX;
    if (applier.appliedIndex <= newestIndex && this.damagedAt === null) {
      // A restarted node applies its log only once it learns what is committed.
      const unapplied = core.log.lastIndex > newestIndex ? ', except entries that are not applied yet' : '';
      this.#completeRequests(newestIndex, `there is nothing new since the last snapshot${unapplied}`);
      return;
    }

    if (!this.#isDue) return;
    this.#ticksUntilRetry = null;
    this.#jitter = this.#drawJitter();
    this.#taker.begin(() => applier.freeze());
  }

  get #isDue(): boolean {
    if (this.#operatorRequests.length > 0) return true;

    // After a failure, only an operator can bring the retry forward. Otherwise a full disk would be tried
    // again in every turn.
    if (this.#ticksUntilRetry !== null) return this.#ticksUntilRetry === 0;

    return this.#isDueForRepair || this.#isDueByLogSize || this.#isDueByApplyTime;
  }

  /** True if a new snapshot would replace a damaged one, or an unreadable part of the log. */
  get #isDueForRepair(): boolean {
    if (this.damagedAt !== null) return true;

    // A leader may be far behind with applying. A snapshot can replace the unreadable entry only once that is
    // applied.
    return this.#hasUncoveredLogDamage && this.#parts.applier.appliedIndex >= this.#unreadableLogAt;
  }

  /** True if the log has grown enough since the last snapshot. A busy replica lets it grow further. */
  get #isDueByLogSize(): boolean {
    const factor = this.#isCatchingUp || this.#isPostponed ? BUSY_BYTES_FACTOR : 1;
    return this.#parts.applier.bytesSinceSnapshot >= this.#logBytesThreshold * factor;
  }

  /** True if a restart would take too long to replay the log. This waits until the replica has settled. */
  get #isDueByApplyTime(): boolean {
    if (!this.#isApplyTimeReached) return false;
    return !this.#isCatchingUp && !this.#isStarting && this.#startupGraceTicks === 0;
  }

  /** True if an unreadable entry is not covered by the newest snapshot. */
  get #hasUncoveredLogDamage(): boolean {
    return this.#unreadableLogAt > (this.#parts.snapshots.newest?.meta.index ?? NO_INDEX);
  }

  /**
   * True while many entries wait to be applied, usually after a start. A snapshot would slow that down, and
   * cover less than a later one.
   */
  get #isCatchingUp(): boolean {
    return this.#parts.core.commitIndex - this.#parts.applier.appliedIndex > CATCHING_UP_ENTRIES;
  }

  /**
   * True until this node has registered its process in the log (its "incarnation") and can serve clients. A
   * start applies its log in several parts, and a snapshot between them would delay the rest.
   */
  get #isStarting(): boolean {
    return this.#replica.ownSession.incarnation === null;
  }

  /**
   * The log size that triggers a snapshot. It is proportional to the size of the last one, which may have
   * come from a leader.
   */
  get #logBytesThreshold(): number {
    const { snapshots, settings } = this.#parts;
    const { everyLogBytes, logPerSnapshotByte } = settings.snapshots;
    return (1 + this.#jitter) * Math.max(everyLogBytes, logPerSnapshotByte * (snapshots.newest?.bytes ?? 0));
  }

  /**
   * True if applying has taken long enough for a snapshot. That is at least the last snapshot's duration, so
   * a slow machine is not kept busy with them.
   */
  get #isApplyTimeReached(): boolean {
    const { applier, settings } = this.#parts;
    const { everyApplyMs = Infinity } = settings.snapshots;
    const factor = this.#isPostponed && !this.#isStarting ? BUSY_TIME_FACTOR : 1;
    return applier.msSinceSnapshot >= factor * (1 + this.#jitter) * Math.max(everyApplyMs, this.#lastTookMs);
  }

  #drawJitter(): number {
    const { random, settings } = this.#parts;
    const { jitter } = settings.snapshots;
    return jitter === 0 ? 0 : (jitter * random.below(JITTER_STEPS)) / JITTER_STEPS;
  }

  /** Marks a snapshot as damaged. The state is in memory, so a replacement is taken at once. */
  #markDamaged(stored: StoredSnapshot, why: string): void {
    const { observer, schedule } = this.#parts;
    if (stored === this.#damaged) return;
    this.#damaged = stored;
    observer({ kind: 'snapshot-damaged', index: stored.meta.index, why });
    schedule();
  }

  #onTaken(stored: StoredSnapshot, tookMs: number): void {
    const { meta, bytes } = stored;
    this.#lastTookMs = tookMs;
    this.#parts.observer({ kind: 'snapshot-taken', index: meta.index, bytes, tookMs });

    // Drop the log that the snapshot covers. Keep a tail of `trailingBytes` for slow followers, and the
    // entries that followers need after a snapshot transfer. But if the snapshot covers an unreadable entry,
    // drop at least up to that entry, which no follower could be sent anyway.
    const { log, peers } = this.#parts.core;
    const beforeTail = dropIndexKeeping(log, meta.index, this.#parts.settings.snapshots.trailingBytes);
    const unneeded = this.#outbox.droppableUpTo(beforeTail, peers);
    const unreadable = this.#unreadableLogAt <= meta.index ? this.#unreadableLogAt : NO_INDEX;
    const dropUpTo = Math.max(log.baseIndex, unneeded, unreadable);
    this.#replica.enqueue({ kind: 'snapshot-taken', meta, dropUpTo: logIndex(dropUpTo) });

    this.#completeRequests(meta.index, `took a snapshot of ${bytes} bytes, up to entry ${meta.index}`);
  }

  /** Deletes from disk the part of the log that the core has dropped. */
  dropFromDisk(): void {
    this.#parts.store.dropUpTo(this.#parts.core.log.baseIndex);
  }

  #onNotTaken(why: string): void {
    this.#parts.observer({ kind: 'snapshot-failed', why });
    for (const { done } of this.#operatorRequests.splice(0))
      done({ kind: 'refused', why: `no snapshot was taken: ${why}` });
  }

  #abandonTaking(): void {
    if (!this.#taker.isBusy) return;
    this.#taker.abandon();
    this.#onNotTaken('the leader is sending a newer one');
  }

  /** Completes the requests that a snapshot up to `coveredIndex` satisfies. The others keep waiting. */
  #completeRequests(coveredIndex: number, what: string): void {
    for (const request of this.#operatorRequests.splice(0)) {
      if (request.index <= coveredIndex) request.done({ kind: 'done', what });
      else this.#operatorRequests.push(request);
    }
  }
}

/**
 * Returns the lowest index up to which the log can be dropped, so that the entries from there to `index` take
 * at most `trailingBytes` on disk. It uses binary search.
 */
function dropIndexKeeping(log: LogView, index: LogIndex, trailingBytes: number): LogIndex {
  let low: number = log.baseIndex;
  let high: number = index;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const bytes = log.bytesBetween(logIndex(middle), index) + (index - middle) * ENTRY_OVERHEAD_BYTES;
    if (bytes <= trailingBytes) high = middle;
    else low = middle + 1;
  }
  return logIndex(low);
}

/**
 * Returns the newer of a received snapshot and the folder's newest. A second one may arrive, and delete the
 * first, before the core has seen either.
 */
export function newestOf(received: SnapshotMeta, inFolder: SnapshotMeta | null): SnapshotMeta {
  return inFolder !== null && inFolder.index > received.index ? inFolder : received;
}

/** When snapshots are taken and how they are sent. Sizes in bytes, times in ticks. */
export interface SnapshotSettings {
  /** A snapshot is due after at least this many bytes of entries have been applied since the last one. */
  readonly everyLogBytes: number;
  /**
   * Makes a large state wait for more log than `everyLogBytes`: at least this many bytes per byte of the last
   * snapshot. For example, with 1/4, a snapshot of 400 MB is followed by the next after 100 MB of log.
   * Snapshots then write four times as much as the log, and a start replays at most about a quarter of the
   * state's size. With 0, the size does not matter.
   */
  readonly logPerSnapshotByte: number;
  /**
   * A snapshot is also due after this many milliseconds spent applying, because a restart has to replay the
   * same entries. Small entries and costly commands reach this long before `everyLogBytes`. Default: never.
   */
  readonly everyApplyMs?: number;
  /**
   * The load is heavy while applying takes more than this share of the time. The threshold of log bytes is
   * then doubled, and `everyApplyMs` counts four times. A snapshot would slow the clients down, and a later
   * one covers more. A crash under such load lengthens the next start accordingly. Default: the load is never
   * heavy.
   */
  readonly heavyLoadShare?: number;
  /**
   * Raises the thresholds of each snapshot by a random fraction up to this value. Otherwise nodes with the
   * same log would write their snapshots at the same time, and every majority would be busy. It also
   * scales the random delay of a snapshot that a heavy load has postponed.
   */
  readonly jitter: number;
  /**
   * Bytes of entries kept in the log although a snapshot covers them, so that a briefly slow follower needs
   * no snapshot.
   */
  readonly trailingBytes: number;
  /** Bytes of the file in one message; at most `MAX_CHUNK_BYTES`. */
  readonly chunkBytes: number;
  /** Bytes of a transfer that are sent and not yet acknowledged. */
  readonly windowBytes: number;
  /** After this long without progress, a transfer resumes from the last acknowledged offset. */
  readonly resendTicks: number;
  /** After this long without progress, a transfer is abandoned. */
  readonly stallTicks: number;
  /**
   * A transfer that takes longer than this is abandoned, so that the log kept for it does not grow forever.
   */
  readonly transferTicks: number;
}
