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

/** A majority usually answers several times sooner. */
const TIMEOUT_MS = 1;

/** Copying this many bytes can take 10 ms. */
const LONG_COPY_BYTES = 8 * 1024 * 1024;

type Persist = Extract<Effect, { kind: 'persist' }>;

/** What a core asks for that concerns more than the disk and the network. */
export type OtherEffect = Exclude<Effect, { kind: 'send' | 'persist' | 'commit' }>;

/** Steps the core, and gathers what a turn's steps ask for: one batch to the disk, one write a peer. */
export class CoreRunner<Result> {
  readonly #replica: Replica<Result>;
  readonly #parts: ReplicaParts<Result>;
  readonly #outbox = new Outbox();
  readonly #gathering = new PersistGathering();
  readonly #stored: StoredSends;
  /** The last ticket that the disk was given, and the last one that it has confirmed. */
  #asked = 0;
  #confirmed = 0;
  /** Whether anything was given to the disk since the last tick. */
  #hasWritten = false;
  /** Nodes that are to be told at once of what this turn commits. */
  readonly #concerned = new Set<NodeId>();
  /** Until when the followers that usually make the majority may take; null: nothing is put off. */
  #patience: { readonly commitIndex: LogIndex; readonly endsAtMs: number } | null = null;
  /** The memory before these commands is free once the disk has all that was asked of it by then: entries that were cut off the log may still be written. */
  #freeing: { readonly oldest: Entry; readonly after: number } | null = null;

  constructor(replica: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#replica = replica;
    this.#parts = parts;
    const send = (to: NodeId, message: Message): void => {
      this.#send(to, message);
      parts.schedule();
    };
    this.#stored = new StoredSends(parts.store, send, (upTo) => replica.snapshots.standInForLog(upTo));
  }

  step(input: Input): void {
    for (const effect of this.#parts.core.step(input)) this.#carryOut(effect);
  }

  send(to: NodeId, frame: Frame): void {
    this.#outbox.add(to, frame);
  }

  flush(): void {
    this.#outbox.flush(this.#parts.network);
  }

  /** A large command is copied several times within one turn, and no tick passes meanwhile. A leader sends heartbeats between the copies. */
  betweenCopies(bytes: number): void {
    const { core, network } = this.#parts;
    if (bytes >= LONG_COPY_BYTES && core.role === 'leader') this.#outbox.repeatHeartbeats(network, core.term);
  }

  /** Drops what waits for this peer: it may be another server by now. */
  forget(peer: NodeId): void {
    this.#outbox.forget(peer);
    this.#stored.forget(peer);
  }

  /** Lets commands leave memory, when enough of them have gathered: those up to where the backlog says. */
  release(backlog: Pick<Backlog, 'mayLeave'>): void {
    const { core, store, keptLogBytes, memory } = this.#parts;
    if (this.#freeing !== null && this.#freeing.after <= this.#confirmed) {
      memory?.freeBefore(this.#freeing.oldest.bytes);
      this.#freeing = null;
    }
    if (store.readEntries === undefined || core.bytesInMemory < 2 * keptLogBytes) return;
    if (this.#freeing !== null) return;
    const oldest = core.release(backlog.mayLeave(), keptLogBytes);
    if (oldest !== null && memory !== null) this.#freeing = { oldest, after: this.#asked };
  }

  tick(): void {
    this.#outbox.tick();
    this.#hasWritten = false;
  }

  /** Something is held back until the next tick, or was written since the last: its mark, and the time that it tells, are seen to with a tick. */
  get waitsForTick(): boolean {
    return this.#hasWritten || this.#outbox.holdsBack;
  }

  /**
   * What was put off for some followers is not committed: the others may have become slow. They have a moment; then everybody is sent it. Without that, a message would wait for
   * one disk that hesitates.
   */
  hedge(): void {
    const { core, nowMs, scheduleLater } = this.#parts;
    if (!core.hasPutOff) {
      this.#patience = null;
      return;
    }
    if (this.#patience?.commitIndex !== core.commitIndex)
      this.#patience = { commitIndex: core.commitIndex, endsAtMs: nowMs() + TIMEOUT_MS };
    if (nowMs() < this.#patience.endsAtMs) scheduleLater();
    else this.step({ kind: 'hurry', to: null });
  }

  /** This node is to be told at once of what this turn commits: its own commands, or news for its connections, are part of it. */
  concern(node: NodeId): void {
    if (node !== this.#parts.id) this.#concerned.add(node);
  }

  /** A leader tells those whom the turn's commits concern at once. */
  tellConcerned(): void {
    if (this.#concerned.size === 0) return;
    const { core, network } = this.#parts;
    if (core.role === 'leader')
      for (const to of this.#concerned) {
        this.step({ kind: 'hurry', to });
        this.#outbox.release(network, to);
      }
    this.#concerned.clear();
  }

  /** Hands the turn's batch to the disk, if there is one. */
  persist(): void {
    const gathered = this.#gathering.take();
    if (gathered === null) return;
    const { store, observer, nowMs } = this.#parts;
    const { batch, ticket } = gathered;
    const startedMs = nowMs();
    this.#asked = ticket;
    this.#hasWritten = true;
    store.append(batch, () => {
      this.#confirmed = ticket;
      observer({ kind: 'persisted', entries: batch.entries.length, tookMs: nowMs() - startedMs });
      this.#replica.persisted(ticket);
    });
  }

  #send(to: NodeId, message: Message): void {
    this.#parts.observer({ kind: 'sent', to, message });
    this.#outbox.add(to, { kind: 'raft', message });
  }

  #carryOut(effect: Effect): void {
    switch (effect.kind) {
      case 'send':
        if (!this.#stored.take(effect.to, effect.message)) this.#send(effect.to, effect.message);
        return;
      case 'persist':
        this.#parts.observer(withNode(effect));
        this.#gathering.add(effect);
        for (const { bytes } of effect.entries) this.betweenCopies(bytes.byteLength);
        return;
      case 'commit':
        // Applied in this turn's one pass.
        this.#parts.observer(effect);
        return;
      case 'role-changed':
        this.#stored.forgetAll();
        this.#replica.carryOut(effect);
        return;
      default:
        this.#replica.carryOut(effect);
    }
  }
}

/** For people: votes are given to servers, and written so. */
function withNode(effect: Persist): Persist {
  const { hardState } = effect;
  if (hardState === null || hardState.votedFor === null) return effect;
  return { ...effect, hardState: { ...hardState, votedFor: nodeOf(hardState.votedFor) } };
}

/** Gathers the persist effects of one turn into one batch: one write and one sync, confirmed by the highest ticket. */
export class PersistGathering {
  #ticket: Ticket | null = null;
  #hardState: HardState | null = null;
  #reset: LogPosition | null = null;
  #truncateFrom: LogIndex | null = null;
  #entries: Entry[] = [];

  add(effect: Persist): void {
    this.#ticket = effect.ticket;
    if (effect.hardState !== null) this.#hardState = effect.hardState;
    if (effect.reset !== null) this.#begin(effect.reset);
    if (effect.truncateFrom !== null) this.#truncate(effect.truncateFrom);
    for (const entry of effect.entries) this.#entries.push(entry);
  }

  /** The batch, and the gathering begins anew; null if nothing was asked for. */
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

  /** The log goes on after this position: whatever was gathered, or lies in the log's hands, is gone before it. */
  #begin(reset: LogPosition): void {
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
    // Everything gathered is cut again; what reaches below it is already in the log's hands.
    this.#entries = [];
    this.#truncateFrom = this.#truncateFrom === null || from < this.#truncateFrom ? from : this.#truncateFrom;
  }
}

type AppendEntries = Extract<Message, { kind: 'append-entries' }>;

/** The same entries are asked for this often before they count as damaged: a disk may fail once. */
const READ_AT_MOST = 4;
const MAX_FAILURES = 100;

/**
 * AppendEntries with commands that have left memory, on their way through the disk. What is to follow them to the same peer waits behind them: a follower refuses
 * entries that come before those they follow. To Raft all this is a slow network, and what cannot be read is a lost message.
 * It speaks for the term in which it was sent: when that is over, nothing of it may leave.
 */
class StoredSends {
  readonly #store: Pick<ReplicaStore, 'readEntries'>;
  readonly #send: (to: NodeId, message: AppendEntries) => void;
  readonly #unreadable: (upTo: LogIndex) => void;
  /** What waits for each peer. The first of each is being read. */
  readonly #waiting = new Map<NodeId, AppendEntries[]>();

  /** How often the disk has not given back what begins with an entry. */
  readonly #failures = new Map<LogIndex, number>();

  /** `send`: sends a message that is whole, with the next turn. `unreadable`: the disk will never give back all entries up to here. */
  constructor(
    store: Pick<ReplicaStore, 'readEntries'>,
    send: (to: NodeId, message: AppendEntries) => void,
    unreadable: (upTo: LogIndex) => void,
  ) {
    this.#store = store;
    this.#send = send;
    this.#unreadable = unreadable;
  }

  /** Takes a message if it has to wait for the disk, or behind another that does. */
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

  /** Drops what waits for this peer. */
  forget(peer: NodeId): void {
    this.#waiting.delete(peer);
  }

  /** Drops all that waits. */
  forgetAll(): void {
    this.#waiting.clear();
    this.#failures.clear();
  }

  #read(to: NodeId, queue: AppendEntries[]): void {
    const [message] = queue;
    const stored = message?.entries.filter(isStored) ?? [];
    this.#store.readEntries?.(stored, (read, hindrance) => {
      if (this.#waiting.get(to) !== queue || message === undefined) return;
      if (read === null) {
        // As if all of it was lost on the way: the leader will ask how far this follower is.
        this.#waiting.delete(to);
        if (hindrance === undefined) this.#countFailure(stored);
        return;
      }
      const byIndex = new Map(read.map((entry) => [entry.index, entry]));
      queue[0] = { ...message, entries: message.entries.map((entry) => byIndex.get(entry.index) ?? entry) };
      // Others of its entries may have left memory while these were read.
      this.#goOn(to, queue);
    });
  }

  #countFailure(stored: readonly Entry[]): void {
    const [first] = stored;
    const last = stored.at(-1);
    if (first === undefined || last === undefined) return;
    const times = (this.#failures.get(first.index) ?? 0) + 1;
    if (this.#failures.size === MAX_FAILURES) this.#failures.clear();
    this.#failures.set(first.index, times);
    if (times >= READ_AT_MOST) this.#unreadable(last.index);
  }

  #goOn(to: NodeId, queue: AppendEntries[]): void {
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
 * Milliseconds after which a turn begins nothing more: heartbeats and sockets get their turn, too. What follows a snapshot comes in
 * megabytes, and a process that has just started needs ten times as long for the same.
 */
const TURN_MS = 8;
/** The part of it for taking inputs in; the rest is for what follows from them. */
const TAKING_MS = 4;
/** What a later part has, however late it is: more can come in than is applied otherwise, in a process that has to wait for a core. */
const LEAST_MS = 2;

/** The time of the turn that is running, which its parts share. Each part does something without asking: so all of them get on. */
export class TurnTime {
  readonly #nowMs: () => number;
  #beganMs = 0;
  #untilMs = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** The turn begins, with what has come in. Returns when. */
  begin(): number {
    this.#beganMs = this.#nowMs();
    this.#untilMs = this.#beganMs + TAKING_MS;
    return this.#beganMs;
  }

  /** Another part of it begins. */
  nextPart(): void {
    this.#untilMs = Math.max(this.#beganMs + TURN_MS, this.#nowMs() + LEAST_MS);
  }

  /** There is time for more in this part. */
  get mayDoMore(): boolean {
    return this.#nowMs() < this.#untilMs;
  }
}
