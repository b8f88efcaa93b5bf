import type { NodeId } from '../../base/ordered-log.ts';
import type { IrcEvent } from './irc-events.ts';

/** The longest time that a client waits for the other nodes to be notified. */
const WAIT_MS = 300;
/** An unreachable node is skipped for this long, because it may be down. */
const BACKOFF_MS = 10_000;
const MAX_QUEUED_EVENTS = 500;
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

  constructor(parts: OtherNodesParts) {
    this.#parts = parts;
  }

  /**
   * Sends an event to all reachable nodes.
   * @param callback called once they have it, or after a timeout. It must not throw.
   */
  broadcast(ircEvent: IrcEvent, callback: () => void = () => undefined): void {
    const others = this.#state === 'open' ? this.#parts.others() : [];
    for (const id of this.#queues.keys()) if (!others.includes(id)) this.#queues.delete(id);

    const queues = others.map((id) => this.#queueTo(id)).filter((queue) => queue.acceptsEvents);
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
    for (const queue of queues) queue.add(ircEvent, onSent);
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
  readonly ircEvent: IrcEvent;
  readonly onSent: () => void;
}

/**
 * The send queue for one node. It has one request in flight at a time, and batches the events that arrive
 * meanwhile.
 */
class NodeQueue {
  readonly #to: NodeId;
  readonly #parts: OtherNodesParts;
  #queued: QueuedEvent[] = [];
  #isSending = false;
  #backoffUntilMs = Number.NEGATIVE_INFINITY;

  constructor(to: NodeId, parts: OtherNodesParts) {
    this.#to = to;
    this.#parts = parts;
  }

  get acceptsEvents(): boolean {
    return this.#parts.nowMs() >= this.#backoffUntilMs && this.#queued.length < MAX_QUEUED_EVENTS;
  }

  add(ircEvent: IrcEvent, onSent: () => void): void {
    this.#queued.push({ ircEvent, onSent });
    if (!this.#isSending) void this.#drain();
  }

  async #drain(): Promise<void> {
    this.#isSending = true;
    while (this.#queued.length > 0) {
      const items = this.#queued.splice(0, MAX_BATCH_SIZE);
      try {
        await this.#parts.send(this.#to, JSON.stringify(items.map(({ ircEvent }) => ircEvent)));
      } catch {
        this.#backoffUntilMs = this.#parts.nowMs() + BACKOFF_MS;
        // Drop the rest of the queue too, and release its callers below.
        items.push(...this.#queued.splice(0));
      }
      for (const { onSent } of items) onSent();
    }
    this.#isSending = false;
  }
}
