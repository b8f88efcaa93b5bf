import { FairQueue } from '../../base/fair-queue.ts';
import type { QueueMeter } from '../../base/meters.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import { MIB } from '../../base/units.ts';
import type { IrcEvent } from './irc-events.ts';

/** The longest time that a client waits for the other nodes to be notified. */
const WAIT_MS = 300;
/** An unreachable node is skipped for this long, because it may be down. */
const BACKOFF_MS = 10_000;
/** The bound for the events that one node has not received. It fits those of about 500 users. */
const MAX_QUEUED_BYTES = 1.5 * MIB;
/** The memory of a queued event besides its text, with its callback and its timer. */
const EVENT_OVERHEAD_BYTES = 800;
const MAX_BATCH_SIZE = 100;

export interface OtherNodesParts {
  readonly others: () => readonly NodeId[];
  readonly send: (to: NodeId, body: string) => Promise<void>;
  readonly nowMs: () => number;
}

/** Broadcasts IRC-only events to the other nodes, without a delivery guarantee. */
export class OtherNodes {
  readonly #parts: OtherNodesParts;
  readonly #queues = new Map<NodeId, NodeQueue>();
  #state: 'open' | 'closed' = 'open';
  /** How often a node has missed an event, because its queue was full or it was unreachable. */
  #droppedCount = 0;

  constructor(parts: OtherNodesParts) {
    this.#parts = parts;
  }

  get meter(): QueueMeter {
    const bytes = [...this.#queues.values()].reduce((sum, queue) => sum + queue.bytes, 0);
    return { bytes, limitBytes: this.#queues.size * MAX_QUEUED_BYTES, dropped: this.#droppedCount };
  }

  /**
   * Sends an event to all reachable nodes.
   * @param callback called once they have it, or after a timeout. It must not throw.
   */
  broadcast(ircEvent: IrcEvent, callback: () => void = () => undefined): void {
    const others = this.#state === 'open' ? this.#parts.others() : [];
    for (const id of this.#queues.keys()) if (!others.includes(id)) this.#queues.delete(id);

    const queues = others.map((id) => this.#queueTo(id)).filter((queue) => queue.isReachable);
    this.#droppedCount += others.length - queues.length;
    if (queues.length === 0) {
      callback();
      return;
    }

    // The wait ends with the timeout or with the last node, whichever comes first.
    let hasTimedOut = false;
    const timer = setTimeout(() => {
      hasTimedOut = true;
      callback();
    }, WAIT_MS);

    let pendingCount = queues.length;
    const onEnded = (outcome: Outcome): void => {
      if (outcome === 'dropped') this.#droppedCount += 1;
      pendingCount -= 1;
      if (pendingCount > 0 || hasTimedOut) return;
      clearTimeout(timer);
      callback();
    };

    const json = JSON.stringify(ircEvent);
    for (const queue of queues) queue.add({ json, onEnded }, senderOf(ircEvent));
  }

  /** Stops broadcasting, so that later callers do not wait. */
  close(): void {
    this.#state = 'closed';
  }

  #queueTo(id: NodeId): NodeQueue {
    return this.#queues.getOrInsertComputed(id, () => new NodeQueue(id, this.#parts));
  }
}

/** The user whose action an event reports. */
function senderOf(ircEvent: IrcEvent): string {
  switch (ircEvent.kind) {
    case 'why':
      // The key of a reason begins with its author's account, as in `by 12 renamed 7`.
      return ircEvent.deed.split(' ', 2).join(' ');
    case 'invited':
      return ircEvent.by;
    case 'read':
      return ircEvent.account;
    default:
      return ircEvent.name;
  }
}

type Outcome = 'sent' | 'dropped';

/** An event for one node. */
interface QueuedEvent {
  readonly json: string;
  readonly onEnded: (outcome: Outcome) => void;
}

/**
 * The send queue for one node. It has one request in flight at a time, and batches the events that arrive
 * meanwhile. Senders share its space, but do not take turns, because the order of their events matters: a
 * temporary account's name may pass from one user to another.
 */
class NodeQueue {
  readonly #to: NodeId;
  readonly #parts: OtherNodesParts;
  /** The events that wait or are in flight. */
  readonly #events = new FairQueue<QueuedEvent>({
    limitBytes: MAX_QUEUED_BYTES,
    drops: 'newest',
    onDropped: ({ onEnded }) => onEnded('dropped'),
  });
  #isSending = false;
  #backoffUntilMs = Number.NEGATIVE_INFINITY;

  constructor(to: NodeId, parts: OtherNodesParts) {
    this.#to = to;
    this.#parts = parts;
  }

  get bytes(): number {
    return this.#events.meter.bytes;
  }

  get isReachable(): boolean {
    return this.#parts.nowMs() >= this.#backoffUntilMs;
  }

  add(queued: QueuedEvent, sender: string): void {
    // A character takes up to two bytes.
    this.#events.add(queued, { owner: sender }, EVENT_OVERHEAD_BYTES + 2 * queued.json.length);
    if (!this.#isSending) void this.#drain();
  }

  async #drain(): Promise<void> {
    this.#isSending = true;
    while (this.bytes > 0) {
      const batch = [...this.#events.items()].slice(0, MAX_BATCH_SIZE);

      // An event in flight stays in memory anyway, so a full queue must not drop it.
      for (const queued of batch) this.#events.setPinned(queued, true);

      try {
        await this.#parts.send(this.#to, `[${batch.map(({ json }) => json).join(',')}]`);
        this.#end(batch, 'sent');
      } catch {
        // The rest of the queue is dropped too, so that its callers do not wait.
        this.#backoffUntilMs = this.#parts.nowMs() + BACKOFF_MS;
        this.#end([...this.#events.items()], 'dropped');
      }
    }
    this.#isSending = false;
  }

  #end(events: readonly QueuedEvent[], outcome: Outcome): void {
    for (const queued of events) if (this.#events.delete(queued)) queued.onEnded(outcome);
  }
}
