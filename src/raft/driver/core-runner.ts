import type { NodeId } from '../../base/ordered-log.ts';
import type { Effect, HardState } from '../core/effect.ts';
import type { Input } from '../core/input.ts';
import type { LogIndex, Ticket } from '../core/ids.ts';
import type { Message } from '../core/messages.ts';
import type { Backlog } from './backlog.ts';
import { nodeOf } from './node-core.ts';
import { isStored, type Entry } from '../core/entry.ts';
import type { LogPosition } from '../core/snapshot-meta.ts';
import type { LogBatch } from '../storage/stores.ts';
import { Outbox, type Frame } from './frames.ts';
import type { ReplicaParts, ReplicaStore } from './make-replica.ts';
import type { Replica } from './replica.ts';

/** How long `hedge` waits before sending to all followers. A majority usually responds several times sooner. */
const HEDGE_AFTER_MS = 1;

/** Copying this many bytes can take 10 ms. */
const LONG_COPY_BYTES = 8 * 1024 * 1024;

type Persist = Extract<Effect, { kind: 'persist' }>;

/** The effects that `Replica` carries out, because they need more than the disk and the network. */
export type OtherEffect = Exclude<Effect, { kind: 'send' | 'persist' | 'commit' }>;

/** Steps the core, and merges a turn's effects into one disk batch and one write per peer. A turn is one pass over the queued inputs (see `Replica`). */
export class CoreRunner<Result> {
  readonly #replica: Replica<Result>;
  readonly #parts: ReplicaParts<Result>;
  readonly #outbox = new Outbox();
  readonly #batcher = new PersistBatcher();
  readonly #diskBackedSends: DiskBackedSends;
  /** The last ticket passed to the store, and the last one that it confirmed. A ticket is the sequence number of a write. */
  #requestedTicket = 0;
  #confirmedTicket = 0;
  /** Whether anything was written since the last tick. */
  #hasWritten = false;
  /** Nodes that must learn of this turn's commits at once. */
  readonly #dirtyNodes = new Set<NodeId>();
  /** The deadline for the followers that usually form the majority. Null if no entries are withheld from the others. */
  #hedgeDeadline: { readonly commitIndex: LogIndex; readonly endsAtMs: number } | null = null;
  /** The memory before `oldest` is freed once ticket `after` is confirmed. Until then, truncated entries may still be being written from it. */
  #pendingFree: { readonly oldest: Entry; readonly after: number } | null = null;

  constructor(replica: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#replica = replica;
    this.#parts = parts;
    const send = (to: NodeId, message: Message): void => {
      this.#send(to, message);
      parts.schedule();
    };
    this.#diskBackedSends = new DiskBackedSends(parts.store, send, (upTo) =>
      replica.snapshots.replaceUnreadableLog(upTo),
    );
  }

  step(input: Input): void {
    for (const effect of this.#parts.core.step(input)) this.#perform(effect);
  }

  send(to: NodeId, frame: Frame): void {
    this.#outbox.add(to, frame);
  }

  flush(): void {
    this.#outbox.flush(this.#parts.network);
  }

  /** Resends a leader's heartbeats if `bytes` is large. A large command is copied several times within one turn, and no tick passes meanwhile. */
  heartbeatIfLargeCopy(bytes: number): void {
    const { core, network } = this.#parts;
    if (bytes >= LONG_COPY_BYTES && core.role === 'leader') this.#outbox.repeatHeartbeats(network, core.term);
  }

  /** Drops the frames queued for this peer, which may have reconnected with another data folder. */
  forget(peer: NodeId): void {
    this.#outbox.forget(peer);
    this.#diskBackedSends.forget(peer);
  }

  /** Evicts commands from memory, up to the index that the backlog allows, once enough have accumulated. */
  release(backlog: Pick<Backlog, 'evictableUpTo'>): void {
    const { core, store, keptLogBytes, memory } = this.#parts;
    if (this.#pendingFree !== null && this.#pendingFree.after <= this.#confirmedTicket) {
      memory?.freeBefore(this.#pendingFree.oldest.bytes);
      this.#pendingFree = null;
    }
    if (store.readEntries === undefined || core.bytesInMemory < 2 * keptLogBytes) return;
    if (this.#pendingFree !== null) return;
    const oldest = core.release(backlog.evictableUpTo(), keptLogBytes);
    if (oldest !== null && memory !== null) this.#pendingFree = { oldest, after: this.#requestedTicket };
  }

  tick(): void {
    this.#outbox.tick();
    this.#hasWritten = false;
  }

  /** True if frames are held back until the next tick, or if a write since the last tick still needs its end mark and timestamp handled. */
  get waitsForTick(): boolean {
    return this.#hasWritten || this.#outbox.hasHeldBack;
  }

  /**
   * Sends withheld entries to all followers if the usually fast ones have not committed them within `HEDGE_AFTER_MS`. Otherwise one slow disk would delay
   * a message.
   */
  hedge(): void {
    const { core, nowMs, scheduleLater } = this.#parts;
    if (!core.hasPutOff) {
      this.#hedgeDeadline = null;
      return;
    }
    if (this.#hedgeDeadline?.commitIndex !== core.commitIndex)
      this.#hedgeDeadline = { commitIndex: core.commitIndex, endsAtMs: nowMs() + HEDGE_AFTER_MS };
    if (nowMs() < this.#hedgeDeadline.endsAtMs) scheduleLater();
    else this.step({ kind: 'hurry', to: null });
  }

  /** Marks a node that must learn of this turn's commits at once, because they include its commands or updates for its connections. */
  markDirty(node: NodeId): void {
    if (node !== this.#parts.id) this.#dirtyNodes.add(node);
  }

  /** On the leader, sends the commit index at once to the nodes marked by `markDirty`. */
  notifyDirtyNodes(): void {
    if (this.#dirtyNodes.size === 0) return;
    const { core, network } = this.#parts;
    if (core.role === 'leader')
      for (const to of this.#dirtyNodes) {
        this.step({ kind: 'hurry', to });
        this.#outbox.release(network, to);
      }
    this.#dirtyNodes.clear();
  }

  /** Passes the turn's batch to the store, if there is one. */
  persist(): void {
    const gathered = this.#batcher.take();
    if (gathered === null) return;
    const { store, observer, nowMs } = this.#parts;
    const { batch, ticket } = gathered;
    const startedMs = nowMs();
    this.#requestedTicket = ticket;
    this.#hasWritten = true;
    store.append(batch, () => {
      this.#confirmedTicket = ticket;
      observer({ kind: 'persisted', entries: batch.entries.length, tookMs: nowMs() - startedMs });
      this.#replica.persisted(ticket);
    });
  }

  #send(to: NodeId, message: Message): void {
    this.#parts.observer({ kind: 'sent', to, message });
    this.#outbox.add(to, { kind: 'raft', message });
  }

  #perform(effect: Effect): void {
    switch (effect.kind) {
      case 'send':
        if (!this.#diskBackedSends.take(effect.to, effect.message)) this.#send(effect.to, effect.message);
        return;
      case 'persist':
        this.#parts.observer(withNodeName(effect));
        this.#batcher.add(effect);
        for (const { bytes } of effect.entries) this.heartbeatIfLargeCopy(bytes.byteLength);
        return;
      case 'commit':
        // `ApplyTurn` applies the committed entries later in this turn.
        this.#parts.observer(effect);
        return;
      case 'role-changed':
        this.#diskBackedSends.forgetAll();
        this.#replica.perform(effect);
        return;
      default:
        this.#replica.perform(effect);
    }
  }
}

/** Replaces the server ID in `votedFor` with the node name, for the observer. */
function withNodeName(effect: Persist): Persist {
  const { hardState } = effect;
  if (hardState === null || hardState.votedFor === null) return effect;
  return { ...effect, hardState: { ...hardState, votedFor: nodeOf(hardState.votedFor) } };
}

/** Merges the persist effects of one turn into one batch. It takes one write and one sync, and is confirmed by the highest ticket. */
export class PersistBatcher {
  #ticket: Ticket | null = null;
  #hardState: HardState | null = null;
  #reset: LogPosition | null = null;
  #truncateFrom: LogIndex | null = null;
  #entries: Entry[] = [];

  add(effect: Persist): void {
    this.#ticket = effect.ticket;
    if (effect.hardState !== null) this.#hardState = effect.hardState;
    if (effect.reset !== null) this.#resetTo(effect.reset);
    if (effect.truncateFrom !== null) this.#truncate(effect.truncateFrom);
    for (const entry of effect.entries) this.#entries.push(entry);
  }

  /** Returns the batch and starts a new one. Returns null if there is nothing to persist. */
  take(): { readonly batch: LogBatch; readonly ticket: Ticket } | null {
    if (this.#ticket === null) return null;
    const batch = {
      hardState: this.#hardState,
      reset: this.#reset,
      truncateFrom: this.#truncateFrom,
      entries: this.#entries,
    };
    const ticket = this.#ticket;
    this.#ticket = null;
    this.#hardState = null;
    this.#reset = null;
    this.#truncateFrom = null;
    this.#entries = [];
    return { batch, ticket };
  }

  /** Resets the log to continue after this position. That discards all collected and stored entries. */
  #resetTo(reset: LogPosition): void {
    this.#reset = reset;
    this.#truncateFrom = null;
    this.#entries = [];
  }

  #truncate(from: LogIndex): void {
    const first = this.#entries[0];
    if (this.#reset !== null || (first !== undefined && first.index < from)) {
      this.#entries = this.#entries.filter((entry) => entry.index < from);
      return;
    }
    // All collected entries are truncated. Any earlier ones are already in the store, which must truncate them.
    this.#entries = [];
    this.#truncateFrom = this.#truncateFrom === null || from < this.#truncateFrom ? from : this.#truncateFrom;
  }
}

type AppendEntries = Extract<Message, { kind: 'append-entries' }>;

/** Failed reads of the same entries before they count as damaged. A disk error may be transient. */
const MAX_READ_ATTEMPTS = 4;
/** The size at which the table of failed reads is cleared. */
const MAX_TRACKED_FAILURES = 100;

/**
 * Sends AppendEntries whose commands must first be read from disk. Later AppendEntries to the same peer queue behind them, because a follower rejects
 * entries that arrive out of order. To Raft this is a slow network, and a failed read is a lost message. A queued message belongs to its term, and
 * must not be sent after that term ends.
 */
class DiskBackedSends {
  readonly #store: Pick<ReplicaStore, 'readEntries'>;
  readonly #send: (to: NodeId, message: AppendEntries) => void;
  readonly #onUnreadable: (upTo: LogIndex) => void;
  /** The queued messages for each peer. The first of each queue is being read. */
  readonly #waiting = new Map<NodeId, AppendEntries[]>();

  /** The number of failed reads, by the index of their first entry. */
  readonly #failures = new Map<LogIndex, number>();

  /** `send` sends a complete message in the next turn. `unreadable` reports that some entry up to that index is permanently unreadable. */
  constructor(
    store: Pick<ReplicaStore, 'readEntries'>,
    send: (to: NodeId, message: AppendEntries) => void,
    unreadable: (upTo: LogIndex) => void,
  ) {
    this.#store = store;
    this.#send = send;
    this.#onUnreadable = unreadable;
  }

  /** Queues the message and returns true if it needs a disk read, or must wait behind one that does. */
  take(to: NodeId, message: Message): boolean {
    if (message.kind !== 'append-entries') return false;
    const waiting = this.#waiting.get(to);
    if (waiting !== undefined) waiting.push(message);
    else if (!hasStored(message)) return false;
    else {
      const queue = [message];
      this.#waiting.set(to, queue);
      this.#read(to, queue);
    }
    return true;
  }

  /** Drops the messages queued for this peer. */
  forget(peer: NodeId): void {
    this.#waiting.delete(peer);
  }

  /** Drops all queued messages. */
  forgetAll(): void {
    this.#waiting.clear();
    this.#failures.clear();
  }

  #read(to: NodeId, queue: AppendEntries[]): void {
    const [message] = queue;
    const stored = message?.entries.filter(isStored) ?? [];
    this.#store.readEntries?.(stored, (read, transient) => {
      if (this.#waiting.get(to) !== queue || message === undefined) return;
      if (read === null) {
        // Treat the whole queue as lost in transit. The leader will probe this follower again.
        this.#waiting.delete(to);
        if (transient === undefined) this.#countFailure(stored);
        return;
      }
      const byIndex = new Map(read.map((entry) => [entry.index, entry]));
      queue[0] = { ...message, entries: message.entries.map((entry) => byIndex.get(entry.index) ?? entry) };
      // More of the message's entries may have been evicted during the read.
      this.#drain(to, queue);
    });
  }

  #countFailure(stored: readonly Entry[]): void {
    const [first] = stored;
    const last = stored.at(-1);
    if (first === undefined || last === undefined) return;
    const times = (this.#failures.get(first.index) ?? 0) + 1;
    if (this.#failures.size === MAX_TRACKED_FAILURES) this.#failures.clear();
    this.#failures.set(first.index, times);
    if (times >= MAX_READ_ATTEMPTS) this.#onUnreadable(last.index);
  }

  #drain(to: NodeId, queue: AppendEntries[]): void {
    for (let next = queue[0]; next !== undefined && !hasStored(next); next = queue[0]) {
      queue.shift();
      this.#send(to, next);
    }
    if (queue.length === 0) this.#waiting.delete(to);
    else this.#read(to, queue);
  }
}

const hasStored = ({ entries }: AppendEntries): boolean => entries.some(isStored);

/**
 * Milliseconds after which a turn starts no more work, so that heartbeats and sockets are not starved. The entries after a snapshot arrive in
 * megabytes, and a freshly started process needs ten times as long for them.
 */
const TURN_MS = 8;
/** The part of `TURN_MS` for processing inputs. The rest is for the work that they cause. */
const INPUT_MS = 4;
/** The minimum for each later part of a turn. Without it, a process that competes for a CPU could take in more than it applies. */
const MIN_PART_MS = 2;

/** The time budget that the parts of a turn share. Each part does some work before it checks the budget, so all of them make progress. */
export class TurnTime {
  readonly #nowMs: () => number;
  #beganMs = 0;
  #untilMs = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Starts a turn with the budget for its inputs, and returns the start time. */
  begin(): number {
    this.#beganMs = this.#nowMs();
    this.#untilMs = this.#beganMs + INPUT_MS;
    return this.#beganMs;
  }

  /** Starts the next part of the turn. */
  nextPart(): void {
    this.#untilMs = Math.max(this.#beganMs + TURN_MS, this.#nowMs() + MIN_PART_MS);
  }

  /** Whether the current part has time left. */
  get hasTimeLeft(): boolean {
    return this.#nowMs() < this.#untilMs;
  }
}
