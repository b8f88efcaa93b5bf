/*
 * Checks when a node begins its snapshots, against the rules in docs/raft-internals.md. None may begin
 * without a reason, none may be overdue, and those that a heavy load has postponed must not begin together.
 *
 * The check does not know the node's random draws, nor exactly how the node measures its load. So it has a
 * lower and an upper bound for each threshold, and accepts any moment between them.
 */

import { sizeOf } from '../../../../src/raft/core/entry.ts';
import { logIndex } from '../../../../src/raft/core/ids.ts';
import type { Input } from '../../../../src/raft/core/input.ts';
import type { Raft } from '../../../../src/raft/core/raft.ts';
import type { RaftEvent } from '../../../../src/raft/driver/node-status.ts';
import { recordBytes } from '../../../../src/raft/storage/records.ts';
import type { AdminRequests } from './admin-requests.ts';
import type { DriverCheck, Watched } from './driver-check.ts';
import type { Notices } from './notices.ts';
import type { SnapshotFiles, WriteListener } from './snapshot-files.ts';

// The driver's rules. They are repeated here, so that a wrong number there is noticed.
const CATCHING_UP_ENTRIES = 64;
const BUSY_BYTES_FACTOR = 2;
const BUSY_TIME_FACTOR = 4;
const LOAD_PERIOD_MS = 500;
const SPREAD_MS = 10_000;
const SPREAD_SNAPSHOTS = 10;

/** A due snapshot begins in the next turn, unless that turn's inputs give a reason to wait. */
const MAX_OVERDUE_TURNS = 5;

interface Sources {
  readonly snapshotFiles: SnapshotFiles;
  readonly requests: AdminRequests;
  readonly notices: Notices;
}

export class SnapshotSchedule implements DriverCheck, WriteListener {
  readonly #watched: Watched;
  readonly #sources: Sources;
  /** The bytes that were applied since the last snapshot began or was installed. */
  #bytes = 0;
  /** The clock's `workedMs` and `addedMs` at that moment. */
  #clockAtLast: { readonly workedMs: number; readonly addedMs: number };
  #lastTookMs = 0;
  /** The tick at which the last snapshot failed. Null if it did not. */
  #failedAtTick: number | null = null;
  /** The last tick at which the process was starting, which means that it had no incarnation. */
  #startingAtTick = 0;
  /** The clock's `addedMs` at the last tick. */
  #addedMs: number;
  /**
   * The waits that must pass before a postponement is certainly over. Each begins when the one before it has
   * ended, at `#waitsSinceMs`.
   */
  #waitsMs: number[] = [];
  #waitsSinceMs = 0;
  /** Since when only a heavy load can explain that no snapshot has begun. */
  #postponedSinceMs: number | null = null;
  /** The last tick that followed the applying of a slow command. */
  #loadedAtMs = 0;
  #overdueTurns = 0;

  constructor(watched: Watched, sources: Sources) {
    this.#watched = watched;
    this.#sources = sources;
    const { workedMs, addedMs } = watched.host.clock;
    this.#clockAtLast = { workedMs, addedMs };
    this.#addedMs = addedMs;
    sources.snapshotFiles.writeListener = this;
  }

  onEvent(event: RaftEvent): void {
    if (event.kind === 'snapshot-installed') this.#restartCounting();
    if (event.kind === 'snapshot-taken') this.#lastTookMs = event.tookMs;
    if (event.kind !== 'applied') return;

    const { core } = this.#watched.process.node;
    if (core === null) return;
    for (let index = event.from; index <= event.to; index += 1)
      this.#bytes += recordBytes(sizeOf(core.log.entryAt(logIndex(index))));
  }

  onInput({ kind }: Input): void {
    if (kind !== 'tick') return;
    const { nowMs, addedMs } = this.#watched.host.clock;
    const { heavyLoadShare } = this.#watched.settings.snapshots;

    // Any time that applying took may count as a heavy load. The period with that time must end, then a
    // light one, and then the random delay.
    if (addedMs > this.#addedMs && heavyLoadShare !== undefined) {
      const spanMs = Math.max(SPREAD_MS, SPREAD_SNAPSHOTS * this.#lastTookMs);
      this.#waitsMs = [LOAD_PERIOD_MS, LOAD_PERIOD_MS, this.#jitter('max') * spanMs];
      this.#waitsSinceMs = this.#loadedAtMs = nowMs;
    }
    this.#addedMs = addedMs;

    if (nowMs - this.#waitsSinceMs >= (this.#waitsMs[0] ?? Infinity)) {
      this.#waitsMs.shift();
      this.#waitsSinceMs = nowMs;
    }
  }

  afterTurn(core: Raft): void {
    const { process, appliedIndex, ticks, host } = this.#watched;
    const { snapshotFiles, notices } = this.#sources;
    if (notices.incarnation === null) this.#startingAtTick = ticks;

    const hasNews = appliedIndex > (process.folder.snapshots.newest?.meta.index ?? 0);
    if (!hasNews || snapshotFiles.isBusy || process.node.isMidEntry) return;

    const isDueWithoutLoad = this.#isCertainlyDue(core, { isPostponed: false });
    if (isDueWithoutLoad) this.#postponedSinceMs ??= host.clock.nowMs;

    const isOverdue =
      isDueWithoutLoad && this.#isCertainlyDue(core, { isPostponed: this.#waitsMs.length > 0 });
    this.#overdueTurns = isOverdue ? this.#overdueTurns + 1 : 0;
    if (this.#overdueTurns > MAX_OVERDUE_TURNS)
      this.#watched.fail('Nodes Keep Taking Snapshots', `begins none ${this.#describeProgress()}`);
  }

  /** Waiting for a postponed snapshot takes simulated seconds, so only the runs that are about that do. */
  unfinished(): string | null {
    const isAwaited = this.#watched.world.plan.spreadsDraws === true && this.#postponedSinceMs !== null;
    return isAwaited ? 'a postponed snapshot' : null;
  }

  onWriteBegan(): void {
    const reason = this.#reasonToBegin();
    if (reason === null)
      this.#watched.fail('A Snapshot Has A Reason', `begins one ${this.#describeProgress()}`);
    this.#watched.counts[`snapshots by ${reason}`] += 1;

    const { nowMs } = this.#watched.host.clock;
    const hasWaited = nowMs - (this.#postponedSinceMs ?? nowMs) >= LOAD_PERIOD_MS;
    if (hasWaited && (reason === 'size' || reason === 'time')) this.#onPostponedBegan();

    this.#failedAtTick = null;
    this.#restartCounting();
  }

  onWriteFailed(): void {
    this.#failedAtTick = this.#watched.ticks;
    this.#sources.requests.onSnapshotFailed();
  }

  #restartCounting(): void {
    const { workedMs, addedMs } = this.#watched.host.clock;
    this.#clockAtLast = { workedMs, addedMs };
    this.#bytes = 0;
    this.#postponedSinceMs = null;
    this.#overdueTurns = 0;
  }

  /** The first reason for which a snapshot may begin now, if any. */
  #reasonToBegin(): 'request' | 'retry' | 'repair' | 'size' | 'time' | null {
    const { process, host } = this.#watched;
    if (this.#sources.requests.wantsSnapshot) return 'request';
    if (this.#failedAtTick !== null) return this.#isRetryDue ? 'retry' : null;

    if (this.#bytes >= this.#bytesThreshold('min')) return 'size';
    if (host.clock.addedMs - this.#clockAtLast.addedMs >= this.#msThreshold('min')) return 'time';

    const { damagedSnapshotAt, unreadableLogAt, snapshot } = process.node.status();
    const hasDamage = damagedSnapshotAt !== null || (unreadableLogAt ?? 0) > (snapshot?.index ?? 0);
    return hasDamage ? 'repair' : null;
  }

  #isCertainlyDue({ commitIndex }: Raft, { isPostponed }: { readonly isPostponed: boolean }): boolean {
    const { host, appliedIndex, ticks, settings } = this.#watched;
    if (this.#failedAtTick !== null) return this.#isRetryDue;

    const isCatchingUp = commitIndex - appliedIndex > CATCHING_UP_ENTRIES;
    const bytesFactor = isCatchingUp || isPostponed ? BUSY_BYTES_FACTOR : 1;
    if (this.#bytes >= bytesFactor * this.#bytesThreshold('max')) return true;

    // A snapshot that is due by time waits until the node has caught up, and for a while after its start.
    const graceTicks = Math.ceil((1 + this.#jitter('max')) * settings.snapshots.stallTicks);
    if (isCatchingUp || ticks - this.#startingAtTick <= graceTicks) return false;
    const workedMs = host.clock.workedMs - this.#clockAtLast.workedMs;
    return workedMs >= (isPostponed ? BUSY_TIME_FACTOR : 1) * this.#msThreshold('max');
  }

  get #isRetryDue(): boolean {
    const { ticks, settings } = this.#watched;
    return ticks - (this.#failedAtTick ?? ticks) >= settings.snapshots.stallTicks;
  }

  #bytesThreshold(bound: 'min' | 'max'): number {
    const { settings, process } = this.#watched;
    const { everyLogBytes, logPerSnapshotByte } = settings.snapshots;
    const lastBytes = process.folder.snapshots.newest?.bytes ?? 0;
    return (1 + this.#jitter(bound)) * Math.max(everyLogBytes, logPerSnapshotByte * lastBytes);
  }

  #msThreshold(bound: 'min' | 'max'): number {
    const { everyApplyMs = Infinity } = this.#watched.settings.snapshots;
    return (1 + this.#jitter(bound)) * Math.max(everyApplyMs, this.#lastTookMs);
  }

  #jitter(bound: 'min' | 'max'): number {
    const { settings, host } = this.#watched;
    return settings.snapshots.jitter * host.drawRange[bound];
  }

  /**
   * Nodes stay apart if each waits for its own draw, where the plan gives them separate ranges. Their starts
   * can still meet, because their clocks and their periods of measuring differ.
   */
  #onPostponedBegan(): void {
    const { world, host, counts } = this.#watched;
    counts.postponedSnapshots += 1;

    const waitedMs = host.clock.nowMs - this.#loadedAtMs;
    if (world.plan.spreadsDraws === true && waitedMs < this.#jitter('min') * SPREAD_MS)
      this.#watched.fail(
        'Postponed Snapshots Begin Apart',
        `begins its own only ${waitedMs} ms after the load`,
      );
  }

  #describeProgress(): string {
    const { host, ticks } = this.#watched;
    const workedMs = host.clock.workedMs - this.#clockAtLast.workedMs;
    const failure =
      this.#failedAtTick === null ? '' : `, ${ticks - this.#failedAtTick} ticks after a failure`;
    return `after ${this.#bytes} bytes and ${workedMs} ms of applying${failure}`;
  }
}
