import type { QueueMeter } from '../../base/meters.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import type { IrcEvent } from './irc-events.ts';

/** The longest time that a client waits for the other nodes to be notified. */
const WAIT_MS = 300;
/** An unreachable node is skipped for this long, because it may be down. */
const BACKOFF_MS = 10_000;
/** The bound for the events that one node has not received. It fits about 500 usual ones. */
const MAX_QUEUED_BYTES = 512 * 1_024;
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
  /** How often a reachable node missed an event, because its queue was full. */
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

    // A character takes up to two bytes.
    const json = JSON.stringify(ircEvent);
    const bytes = EVENT_OVERHEAD_BYTES + 2 * json.length;
    const reachable = others.map((id) => this.#queueTo(id)).filter((queue) => queue.isReachable);
    const queues = reachable.filter((queue) => queue.bytes + bytes <= MAX_QUEUED_BYTES);
    this.#droppedCount += reachable.length - queues.length;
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
    const onSent = (): void => {
      pendingCount -= 1;
      if (pendingCount > 0 || hasTimedOut) return;
      clearTimeout(timer);
      callback();
    };
    for (const queue of queues) queue.add({ json, bytes, onSent });
  }

  /** Stops broadcasting, so that later callers do not wait. */
  close(): void {
    this.#state = 'closed';
  }

  #queueTo(id: NodeId): NodeQueue {
    const nodeQueue = this.#queues.get(id) ?? new NodeQueue(id, this.#parts);
    this.#queues.set(id, nodeQueue);
    return nodeQueue;
  }
}

/** An event for one node, with the callback for when sending has finished. */
interface QueuedEvent {
  readonly json: string;
  readonly bytes: number;
  readonly onSent: () => void;
}

/**
 * The send queue for one node. It has one request in flight at a time, and batches the events that arrive
 * meanwhile.
 */
class NodeQueue {
  /** The size of the events that wait or are in flight. */
  bytes = 0;
  readonly #to: NodeId;
  readonly #parts: OtherNodesParts;
  #queued: QueuedEvent[] = [];
  #isSending = false;
  #backoffUntilMs = Number.NEGATIVE_INFINITY;

  constructor(to: NodeId, parts: OtherNodesParts) {
    this.#to = to;
    this.#parts = parts;
  }

  get isReachable(): boolean {
    return this.#parts.nowMs() >= this.#backoffUntilMs;
  }

  add(queued: QueuedEvent): void {
    this.bytes += queued.bytes;
    this.#queued.push(queued);
    if (!this.#isSending) void this.#drain();
  }

  async #drain(): Promise<void> {
    this.#isSending = true;
    while (this.#queued.length > 0) {
      const items = this.#queued.splice(0, MAX_BATCH_SIZE);
      try {
        await this.#parts.send(this.#to, `[${items.map(({ json }) => json).join(',')}]`);
      } catch {
        this.#backoffUntilMs = this.#parts.nowMs() + BACKOFF_MS;
        // Drop the rest of the queue too, and release its callers below.
        items.push(...this.#queued.splice(0));
      }

      for (const { bytes, onSent } of items) {
        this.bytes -= bytes;
        onSent();
      }
    }
    this.#isSending = false;
  }
}
