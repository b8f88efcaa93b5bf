import type { NodeId } from '../../base/ordered-log.ts';
import { logIndex, type LogIndex, type Term } from '../core/ids.ts';
import type { LogView } from '../core/log-view.ts';
import type { SnapshotMeta } from '../core/snapshot-meta.ts';
import { recordBytes } from '../storage/records.ts';
import type { StoredSnapshot } from '../storage/stores.ts';
import type { AdminDone } from './membership-policy.ts';
import type { PeerProgress } from '../core/raft.ts';
import type { ReplicaParts } from './make-replica.ts';
import type { Replica } from './replica.ts';
import type { SnapshotChunk, SnapshotProgress } from './frames.ts';
import { SnapshotLoader, SnapshotTaker, type LoadedSnapshot } from './snapshot-state.ts';
import { SnapshotOutbox, SnapshotReceiver } from './snapshot-transfer.ts';

/** A replica that has more committed entries than this still to apply is catching up. */
const CATCHING_UP_ENTRIES = 64;
/** While it catches up, a snapshot is due only after this many times as much log. */
const PATIENCE = 2;
/** In how many steps `jitter` is drawn. */
const JITTER_STEPS = 1_024;
/** Bytes that the log on the disk takes beside each entry, at the most. */
const BESIDE_ENTRY = recordBytes(1);

/** A replica's snapshots: taken here, sent to followers, received of the leader, and loaded (§7). */
export class Snapshots<Result> {
  readonly #parts: ReplicaParts<Result>;
  readonly #replica: Replica<Result>;
  readonly #taker: SnapshotTaker;
  readonly #receiver: SnapshotReceiver;
  readonly #outbox: SnapshotOutbox;
  readonly #loader: SnapshotLoader<Result>;
  #asked: AdminDone[] = [];
  /** A stored snapshot that was found damaged since; of no interest once there is another. */
  #damaged: StoredSnapshot | null = null;
  /** Entries up to here cannot all be read back from the log. */
  #unreadableLogAt: LogIndex | null = null;
  /** One could not be taken: in how many ticks the next one is tried, without waiting until it would be due. */
  #ticksToRetry: number | null = null;
  /** How much more log than others this node waits for this time, as a share: see `SnapshotSettings.jitter`. */
  #jitter: number;
  #lastTookMs = 0;

  constructor(replica: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#replica = replica;
    this.#parts = parts;
    const { runner, time } = replica;
    const { snapshots: store, machine, program, observer, nowMs, schedule } = parts;
    const settings = parts.settings.snapshots;
    const failed = (why: string): void => observer({ kind: 'snapshot-failed', why });
    this.#taker = new SnapshotTaker({
      store,
      time,
      nowMs,
      schedule,
      taken: (stored, tookMs) => this.#taken(stored, tookMs),
      failed: (why) => {
        this.#ticksToRetry = settings.stallTicks;
        this.#notTaken(why);
      },
    });
    this.#receiver = new SnapshotReceiver({
      store,
      failed,
      begun: () => this.#abandonTaking(),
      answer: (to, progress) => {
        runner.send(to, { kind: 'snapshot-progress', progress });
        schedule();
      },
      received: (from, term, { meta }) => replica.give({ kind: 'snapshot-received', from, term, meta }),
    });
    this.#outbox = new SnapshotOutbox({
      store,
      settings,
      observer,
      nowMs,
      schedule,
      send: (to, chunk) => runner.send(to, { kind: 'snapshot-chunk', chunk }),
      gaveUp: (to) => replica.give({ kind: 'snapshot-not-sent', to }),
      damaged: (stored, why) => this.#noteDamage(stored, why),
      isDamaged: (stored) => stored === this.#damaged,
    });
    this.#loader = new SnapshotLoader({ store, machine, program, time, nowMs, schedule });
    this.#jitter = this.#drawJitter();
    if (store.newest !== null) this.#loader.begin(store.newest);
  }

  /** The state machine is being replaced: nothing is applied and nothing read until it has been. */
  get isLoading(): boolean {
    return this.#loader.isBusy;
  }

  /** A snapshot is being taken or loaded, so a state other than the current one is in use. */
  get isBusy(): boolean {
    return this.#taker.isBusy || this.#loader.isBusy;
  }

  /** The newest snapshot is damaged on this disk, up to this index, and no other has taken its place yet. */
  get damagedAt(): LogIndex | null {
    const damaged = this.#damaged;
    return damaged !== null && damaged === this.#parts.snapshots.newest ? damaged.meta.index : null;
  }

  /** An entry that the disk did not give back, since this process began. */
  get unreadableLogAt(): LogIndex | null {
    return this.#unreadableLogAt;
  }

  /**
   * The disk does not give back an entry up to here, which a follower lacks. What it stands for is in this node's state: once a snapshot covers it, the log
   * begins after it, and the follower is sent the snapshot.
   */
  standInForLog(upTo: LogIndex): void {
    const { core, snapshots, observer, schedule } = this.#parts;
    const { newest } = snapshots;
    if (upTo <= core.log.baseIndex || upTo <= (this.#unreadableLogAt ?? 0)) return;
    // It came of an earlier leader, and this one does not know yet that so much is committed. The follower will ask again.
    if (newest !== null && newest.meta.index > core.commitIndex) return;
    this.#unreadableLogAt = upTo;
    observer({ kind: 'log-damaged', index: upTo });
    if (newest !== null && !this.#lacksEntry)
      this.#replica.give({ kind: 'snapshot-taken', meta: newest.meta, dropUpTo: upTo });
    schedule();
  }

  /** An operator wants one now. */
  ask(done: AdminDone, dropLogUpTo = 0): void {
    if (this.#loader.isBusy || this.#receiver.isBusy)
      done({ kind: 'refused', why: 'this node is installing a snapshot from the leader; try again later' });
    else
      this.#asked.push((answer) => {
        if (answer.kind === 'done') this.#dropLog(dropLogUpTo);
        done(answer);
      });
  }

  /** Drops the log up to this index, as far as the newest snapshot covers it and no transfer needs it. */
  #dropLog(wanted: number): void {
    const { core, snapshots } = this.#parts;
    const meta = snapshots.newest?.meta;
    if (meta === undefined || meta.index > core.commitIndex) return;
    const upTo = this.#outbox.mayDropUpTo(Math.min(wanted, meta.index), core.peers);
    if (upTo > core.log.baseIndex)
      this.#replica.give({ kind: 'snapshot-taken', meta, dropUpTo: logIndex(upTo) });
  }

  tick(): void {
    const { guests, peers, commitIndex } = this.#parts.core;
    this.#outbox.tick((peer) => peers.some(({ id, matchIndex }) => id === peer && matchIndex >= commitIndex));
    // Nobody sends it any more if its node was here with another folder meanwhile.
    for (const { id, progress } of [...guests, ...peers])
      if (progress === 'snapshot' && !this.#outbox.isSendingTo(id))
        this.#replica.give({ kind: 'snapshot-not-sent', to: id });
    this.#receiver.tick(this.#parts.settings.snapshots.stallTicks);
    if (this.#ticksToRetry !== null) this.#ticksToRetry = Math.max(0, this.#ticksToRetry - 1);
  }

  /** Takes, sends and loads a little further. Returns a state that is whole now. Throws if a stored snapshot cannot be read. */
  turn(): LoadedSnapshot | null {
    const { core } = this.#parts;
    if (this.#isDue) {
      this.#ticksToRetry = null;
      this.#jitter = this.#drawJitter();
      this.#taker.begin(() => this.#parts.applier.freeze());
    }
    this.#taker.turn();
    const waits = ({ id, progress }: PeerProgress, to: NodeId): boolean =>
      id === to && progress === 'snapshot';
    this.#outbox.turn((to) => [...core.guests, ...core.peers].some((follower) => waits(follower, to)));
    return this.#loader.turn();
  }

  /** The core wants this follower to have it. */
  send(to: NodeId, term: Term, meta: SnapshotMeta): void {
    this.#outbox.begin(to, term, meta);
  }

  /** What stands for a snapshot that has come. */
  newestFrom(received: SnapshotMeta): SnapshotMeta {
    return newestOf(received, this.#parts.snapshots.newest?.meta ?? null);
  }

  /** The core wants the state machine replaced by the snapshot that has just come. */
  install({ index }: SnapshotMeta): void {
    const { newest } = this.#parts.snapshots;
    if (newest === null || newest.meta.index !== index)
      throw new Error(
        `the snapshot at ${index} is to be installed, but the newest is at ${newest?.meta.index}`,
      );
    this.#abandonTaking();
    this.#loader.begin(newest);
  }

  chunk(from: NodeId, chunk: SnapshotChunk): void {
    const { term, leader } = this.#parts.core;
    this.#receiver.chunk(from, chunk, { term, leader });
  }

  progress(from: NodeId, progress: SnapshotProgress): void {
    this.#outbox.progress(from, progress);
  }

  reconnected(peer: NodeId): void {
    this.#outbox.reconnected(peer);
  }

  leadershipEnded(): void {
    this.#outbox.endAll();
  }

  /**
   * Enough has been applied since the last one, the last one failed or is damaged, or an operator asks. Never while another is being
   * taken, received or loaded, or an entry is partly applied.
   */
  get #isDue(): boolean {
    const { applier, snapshots } = this.#parts;
    if (this.#taker.isBusy || this.#receiver.isBusy || this.#loader.isBusy || applier.isMidEntry)
      return false;
    const isDamaged = this.damagedAt !== null;
    if (applier.appliedIndex <= (snapshots.newest?.meta.index ?? 0) && !isDamaged) {
      this.#tellAsked('there is nothing new since the last snapshot');
      return false;
    }
    if (this.#asked.length > 0) return true;
    if (this.#ticksToRetry !== null) return this.#ticksToRetry === 0;
    return (
      isDamaged ||
      // A leader may be far behind with applying: until it has applied that entry, no snapshot can stand for it.
      (this.#lacksEntry && applier.appliedIndex >= (this.#unreadableLogAt ?? 0)) ||
      applier.bytesSinceSnapshot >= this.#logBytesWanted * (this.#catchesUp ? PATIENCE : 1) ||
      (applier.msSinceSnapshot >= this.#applyMsWanted && !this.#catchesUp && !this.#isStarting)
    );
  }

  /** There is an entry that neither the log nor the newest snapshot can give to a follower. */
  get #lacksEntry(): boolean {
    return (this.#unreadableLogAt ?? 0) > (this.#parts.snapshots.newest?.meta.index ?? 0);
  }

  /** It has just started, as a rule: a snapshot would hold it up, and cover less than one that is taken when it is done. */
  get #catchesUp(): boolean {
    return this.#parts.core.commitIndex - this.#parts.applier.appliedIndex > CATCHING_UP_ENTRIES;
  }

  /** It serves no clients yet. A start applies its log in several parts, and a snapshot between them would delay the rest. */
  get #isStarting(): boolean {
    return this.#replica.own.incarnation === null;
  }

  /** In proportion to what the next one will cost, as far as the last one tells; that may be a leader's. */
  get #logBytesWanted(): number {
    const { snapshots, settings } = this.#parts;
    const { everyLogBytes, logPerSnapshotByte } = settings.snapshots;
    return (1 + this.#jitter) * Math.max(everyLogBytes, logPerSnapshotByte * (snapshots.newest?.bytes ?? 0));
  }

  /** At least as long as the last snapshot took, so that a large state or a slow machine is not kept busy with snapshots. */
  get #applyMsWanted(): number {
    const { everyApplyMs = Infinity } = this.#parts.settings.snapshots;
    return (1 + this.#jitter) * Math.max(everyApplyMs, this.#lastTookMs);
  }

  #drawJitter(): number {
    const { random, settings } = this.#parts;
    const { jitter } = settings.snapshots;
    return jitter === 0 ? 0 : (jitter * random.below(JITTER_STEPS)) / JITTER_STEPS;
  }

  /** What it stands for is in this node's memory: another one takes its place at once. */
  #noteDamage(stored: StoredSnapshot, why: string): void {
    const { observer, schedule } = this.#parts;
    if (stored === this.#damaged) return;
    this.#damaged = stored;
    observer({ kind: 'snapshot-damaged', index: stored.meta.index, why });
    schedule();
  }

  #taken(stored: StoredSnapshot, tookMs: number): void {
    const { meta, bytes } = stored;
    this.#lastTookMs = tookMs;
    this.#parts.observer({ kind: 'snapshot-taken', index: meta.index, bytes, tookMs });
    const { log, peers } = this.#parts.core;
    const trailing = trailingFrom(log, meta.index, this.#parts.settings.snapshots.trailingBytes);
    const unreadable = this.#unreadableLogAt ?? 0;
    const dropUpTo = Math.max(
      log.baseIndex,
      this.#outbox.mayDropUpTo(trailing, peers),
      unreadable <= meta.index ? unreadable : 0,
    );
    this.#replica.give({ kind: 'snapshot-taken', meta, dropUpTo: logIndex(dropUpTo) });
    this.#tellAsked(`took a snapshot of ${bytes} bytes, up to entry ${meta.index}`);
  }

  /** What the core no longer has, the disk need not keep either. */
  dropFromDisk(): void {
    this.#parts.store.dropUpTo(this.#parts.core.log.baseIndex);
  }

  #notTaken(why: string): void {
    this.#parts.observer({ kind: 'snapshot-failed', why });
    for (const done of this.#asked.splice(0)) done({ kind: 'refused', why: `no snapshot was taken: ${why}` });
  }

  #abandonTaking(): void {
    if (!this.#taker.isBusy) return;
    this.#taker.abandon();
    this.#notTaken('the leader is sending a newer one');
  }

  #tellAsked(what: string): void {
    for (const done of this.#asked.splice(0)) done({ kind: 'done', what });
  }
}

/** Up to where the log may be dropped so that at most so many bytes of it stay behind `index`, as they lie on the disk. */
function trailingFrom(log: LogView, index: LogIndex, trailingBytes: number): LogIndex {
  let low: number = log.baseIndex;
  let high: number = index;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const bytes = log.bytesBetween(logIndex(middle), index) + (index - middle) * BESIDE_ENTRY;
    if (bytes <= trailingBytes) high = middle;
    else low = middle + 1;
  }
  return logIndex(low);
}

/** Of a snapshot that has come and the newest in the folder: one may have come since, before the core heard of either, and the file of the first is gone then. */
export function newestOf(received: SnapshotMeta, inFolder: SnapshotMeta | null): SnapshotMeta {
  return inFolder !== null && inFolder.index > received.index ? inFolder : received;
}

/** When snapshots are taken and how they travel. Sizes in bytes, times in ticks. */
export interface SnapshotSettings {
  /** Bytes of applied entries since the last snapshot after which the next one is taken, at the least. */
  readonly everyLogBytes: number;
  /**
   * And at the least so many for each byte of the last one. With 1/4 all snapshots together are four times as much to write as the log,
   * however large the state is, and a log to be applied anew at a start is hardly more than a quarter of it; with 0 its size does not matter.
   */
  readonly logPerSnapshotByte: number;
  /**
   * A snapshot is also taken once applying has taken so many milliseconds since the last one, because a start has to apply the same entries again. Small
   * entries and costly commands get there long before `everyLogBytes`. Never, unless given.
   */
  readonly everyApplyMs?: number;
  /**
   * Each time a node waits for up to so much more, as a share of that, at random: nodes with the same log would otherwise write
   * their snapshots at the same time, and there would be no majority that is not busy with one.
   */
  readonly jitter: number;
  /** Bytes of entries that stay in the log behind a snapshot, so that a briefly slow follower needs none. */
  readonly trailingBytes: number;
  /** Bytes of the file in one message; at most `MAX_CHUNK_BYTES`. */
  readonly chunkBytes: number;
  /** Bytes of a transfer that are sent and not yet acknowledged. */
  readonly windowBytes: number;
  /** A transfer that has not moved for so long is sent again from where the follower stood. */
  readonly resendTicks: number;
  /** A transfer that has not moved for so long is given up. */
  readonly stallTicks: number;
  /** A transfer that takes longer than this is given up: the log that it holds back must not grow for ever. */
  readonly transferTicks: number;
}
