import type { NodeId } from '../../base/ordered-log.ts';
import { isOnlyOnDisk, type Entry } from '../core/entry.ts';
import { NO_INDEX, type LogIndex } from '../core/ids.ts';
import type { AppendEntries, Message } from '../core/messages.ts';
import type { Raft } from '../core/raft.ts';
import type { ReplicaStore } from './make-replica.ts';

/** Failed reads of the same entries before they count as damaged. A disk error may be transient. */
const MAX_READ_ATTEMPTS = 4;
/** The size at which the table of failed reads is cleared. */
const MAX_TRACKED_FAILURES = 100;

/**
 * Sends AppendEntries whose commands were evicted from memory, and must first be read from disk. Later
 * AppendEntries to the same peer queue behind them, because a follower rejects entries that arrive out of
 * order. To Raft this is a slow network, and a failed read is a lost message. A queued message belongs to its
 * term, and must not be sent after that term ends.
 */
export class DiskBackedSends {
  readonly #store: Pick<ReplicaStore, 'readEntries'>;
  readonly #send: (to: NodeId, message: AppendEntries) => void;
  readonly #onUnreadable: (upTo: LogIndex) => void;
  /** The queued messages for each peer. The first of each queue is being read. */
  readonly #queues = new Map<NodeId, AppendEntries[]>();

  /**
   * How often reading a range of entries has failed. Overlapping ranges share one counter, whose key is a log
   * index that they all include.
   */
  readonly #failures = new Map<LogIndex, number>();
  /**
   * The peers that wait for a disk read. `index` is the last entry that the peer needs, and `ticks` is how
   * long nothing could be committed during its wait. A peer stays in this table if its read fails
   * transiently, so that retries do not restart the count.
   */
  readonly #outstandingReads = new Map<NodeId, { readonly index: number; ticks: number }>();
  #commitIndexAtLastTick = 0;
  /** How often this node has stepped down as leader since a read last succeeded. */
  #stepDowns = 0;

  /**
   * `send` sends a complete message in the next turn. `onUnreadable` reports that some entry up to that index
   * is permanently unreadable.
   */
  constructor(
    store: Pick<ReplicaStore, 'readEntries'>,
    send: (to: NodeId, message: AppendEntries) => void,
    onUnreadable: (upTo: LogIndex) => void,
  ) {
    this.#store = store;
    this.#send = send;
    this.#onUnreadable = onUnreadable;
  }

  /** Queues the message and returns true if it needs a disk read, or must wait behind one that does. */
  queueIfNeeded(to: NodeId, message: Message): boolean {
    if (message.kind !== 'append-entries') return false;

    const existingQueue = this.#queues.get(to);
    if (existingQueue !== undefined) {
      existingQueue.push(message);
      return true;
    }

    if (!needsDiskRead(message)) return false;
    const queue = [message];
    this.#queues.set(to, queue);
    this.#read(to, queue);
    return true;
  }

  /** Drops the messages queued for this peer. */
  forget(peer: NodeId): void {
    this.#queues.delete(peer);
    this.#outstandingReads.delete(peer);
  }

  /** Drops all queued messages. */
  forgetAll(): void {
    this.#queues.clear();
    this.#failures.clear();
    this.#outstandingReads.clear();
  }

  /**
   * Gives up leadership, through `stepDown`, if this node's disk is so slow that it blocks commits. That is
   * the case once a responsive follower has waited two election timeouts for a read, while nothing was
   * committed. Each step-down doubles that time, or leaders with slow disks would take turns forever.
   */
  tick(core: Raft, electionTicks: number, stepDown: () => void): void {
    const { commitIndex, log } = core;
    const isStuck = commitIndex === this.#commitIndexAtLastTick && commitIndex < log.lastIndex;
    this.#commitIndexAtLastTick = commitIndex;

    // A wait counts only while reading could unblock commits: the follower responds, and lacks the entries.
    let longestWait = 0;
    for (const [to, read] of this.#outstandingReads) {
      const peer = core.peers.find(({ id }) => id === to);
      const isWaiting =
        peer !== undefined && peer.matchIndex < read.index && peer.ticksSinceHeard < electionTicks;
      read.ticks = isStuck && isWaiting ? read.ticks + 1 : 0;
      longestWait = Math.max(longestWait, read.ticks);
    }

    if (longestWait < 2 * electionTicks * 2 ** this.#stepDowns) return;

    // The core may decline, for example if the other voters could not elect a leader without it.
    stepDown();
    if (core.role !== 'leader') this.#stepDowns += 1;
  }

  /** Reads the evicted commands of the queue's first message, and then sends what is complete. */
  #read(to: NodeId, queue: AppendEntries[]): void {
    const [message] = queue;
    if (message === undefined) return;
    const evicted = message.entries.filter(isOnlyOnDisk);
    const lastIndex = evicted.at(-1)?.index ?? NO_INDEX;

    // Record the wait. If an earlier read for this peer failed transiently, its wait continues, with the
    // ticks counted so far. `coversEarlier` is true if this read reaches at least as far as that one.
    const earlier = this.#outstandingReads.get(to) ?? { index: NO_INDEX, ticks: 0 };
    const coversEarlier = lastIndex >= earlier.index;
    this.#outstandingReads.set(to, { index: Math.max(earlier.index, lastIndex), ticks: earlier.ticks });

    this.#store.readEntries?.(evicted, (read, transient) => {
      const isQueueDropped = this.#queues.get(to) !== queue;
      if (isQueueDropped) return;

      // A result is final if it is a success or a permanent failure. The wait ends with a final result for
      // all the entries that the peer needs.
      const isFinal = transient === undefined;
      if (isFinal && coversEarlier) this.#outstandingReads.delete(to);

      // If the read failed, treat the whole queue as lost in transit. The leader will probe this follower
      // again.
      if (read === null) {
        this.#queues.delete(to);
        if (isFinal) this.#countFailure(evicted);
        return;
      }

      this.#stepDowns = 0;
      const byIndex = new Map(read.map((entry) => [entry.index, entry]));
      queue[0] = { ...message, entries: message.entries.map((entry) => byIndex.get(entry.index) ?? entry) };

      // The message may need another read, because more of its entries may have been evicted meanwhile.
      this.#drain(to, queue);
    });
  }

  /** Counts a failed read of these entries, and reports them as unreadable once the attempts are used up. */
  #countFailure(evicted: readonly Entry[]): void {
    const [first] = evicted;
    const last = evicted.at(-1);
    if (first === undefined || last === undefined) return;

    // A retry may ask for a slightly later range, because the follower has advanced meanwhile. So overlapping
    // reads count as the same read. For example, a failed read of 5 to 9 is counted under 9, and so is the
    // next one, of 6 to 10.
    const key = [...this.#failures.keys()].find((at) => at >= first.index && at <= last.index) ?? last.index;
    const failureCount = (this.#failures.get(key) ?? 0) + 1;
    if (this.#failures.size === MAX_TRACKED_FAILURES) this.#failures.clear();
    this.#failures.set(key, failureCount);

    if (failureCount >= MAX_READ_ATTEMPTS) this.#onUnreadable(last.index);
  }

  /** Sends the complete messages at the front of the queue, and starts reading for the next one. */
  #drain(to: NodeId, queue: AppendEntries[]): void {
    for (let next = queue[0]; next !== undefined && !needsDiskRead(next); next = queue[0]) {
      queue.shift();
      this.#send(to, next);
    }

    if (queue.length === 0) this.#queues.delete(to);
    else this.#read(to, queue);
  }
}

/** Whether the message has entries whose commands are only on disk. */
const needsDiskRead = ({ entries }: AppendEntries): boolean => entries.some(isOnlyOnDisk);
