/*
 * The one bound in bytes that all pending notifications share, whichever queue they are in.
 *
 * A "flow" is what one sender has pending in one conversation. When the budget is exceeded, the sender or the
 * conversation that holds the most loses the oldest items of its largest flows. So neither one sender in many
 * conversations nor many senders in one room can displace the notifications of others.
 */

import { meterFor, type Meter } from '../../base/caches.ts';
import type { PushSource } from '../../chat/views/push-subscribers.ts';
import { bytesOf, type Pending } from './pending.ts';

const LIMIT_BYTES = 16 * 2 ** 20;
/** A flow's own memory, here and in the queues. */
const FLOW_BYTES = 1_200;
/** The part of the budget that is freed at once, so that the flows need not be ranked for every new item. */
const FREED_PART = 1 / 16;

interface Flow {
  readonly source: PushSource;
  /** Oldest first. */
  readonly items: Set<Pending>;
  bytes: number;
}

/** The flows of one sender, or of one conversation. */
interface Group {
  readonly flows: Flow[];
  bytes: number;
}

const keyOf = ({ sender, conversation }: PushSource): string => `${sender} ${conversation}`;

export class PushBudget {
  /** Holds the total of all flows in `bytes`, and reports it in the node's status. */
  readonly #meter: Meter = meterFor(this, 'push notifications', LIMIT_BYTES);
  readonly #flows = new Map<string, Flow>();

  /**
   * Counts an item. Returns the items that no longer fit, which the caller must drop. Those of the largest
   * sender or conversation come first. The new item may be among them.
   */
  add(item: Pending): readonly Pending[] {
    const key = keyOf(item.source);
    const flow = this.#flows.get(key) ?? { source: item.source, items: new Set(), bytes: 0 };
    const isNewFlow = flow.items.size === 0;
    this.#charge(flow, bytesOf(item) + (isNewFlow ? FLOW_BYTES : 0));
    flow.items.add(item);
    this.#flows.set(key, flow);

    return this.#meter.bytes > this.#meter.limitBytes ? this.#makeSpace() : [];
  }

  delete(item: Pending): void {
    const key = keyOf(item.source);
    const flow = this.#flows.get(key);
    if (flow?.items.delete(item) !== true) return;

    const isFlowEmpty = flow.items.size === 0;
    this.#charge(flow, -bytesOf(item) - (isFlowEmpty ? FLOW_BYTES : 0));
    if (isFlowEmpty) this.#flows.delete(key);
  }

  /** All items that are counted. */
  items(): readonly Pending[] {
    return [...this.#flows.values()].flatMap(({ items }) => [...items]);
  }

  #charge(flow: Flow, bytes: number): void {
    flow.bytes += bytes;
    this.#meter.bytes += bytes;
  }

  /** Drops items, and returns them. Each flow is in two groups: its sender's and its conversation's. */
  #makeSpace(): readonly Pending[] {
    const targetBytes = this.#meter.limitBytes * (1 - FREED_PART);
    const groups = [...this.#groupedBy('sender'), ...this.#groupedBy('conversation')];
    const dropped: Pending[] = [];

    // The largest groups lose items first, but at most half of their bytes. Otherwise the largest could lose
    // everything, while one of nearly the same size loses nothing.
    for (const { flows, bytes } of groups.sort((a, b) => b.bytes - a.bytes)) {
      const excessBytes = this.#meter.bytes - targetBytes;
      if (excessBytes <= 0) break;
      this.#trim(flows, Math.min(excessBytes, bytes / 2), dropped);
    }
    return dropped;
  }

  #groupedBy(field: 'sender' | 'conversation'): Iterable<Group> {
    const groups = new Map<number, Group>();
    for (const flow of this.#flows.values()) {
      const group = groups.get(flow.source[field]) ?? { flows: [], bytes: 0 };
      group.flows.push(flow);
      group.bytes += flow.bytes;
      groups.set(flow.source[field], group);
    }
    return groups.values();
  }

  /** Frees `bytes` by cutting the largest flows down to a common size. Adds their items to `dropped`. */
  #trim(flows: Flow[], bytes: number, dropped: Pending[]): void {
    const targetBytes = this.#meter.bytes - bytes;
    flows.sort((a, b) => b.bytes - a.bytes);
    const maxFlowBytes = levelThatFrees(flows, bytes);

    for (const flow of flows) {
      for (const item of flow.items) {
        if (flow.bytes <= maxFlowBytes || this.#meter.bytes <= targetBytes) break;
        this.delete(item);
        dropped.push(item);
      }
    }
  }
}

/**
 * The size to which flows, largest first, must be cut to free `bytes`. To free 6 from flows of 9, 7 and 2,
 * the first two are cut to 5.
 */
function levelThatFrees(flows: readonly Flow[], bytes: number): number {
  let sum = 0;
  for (const [index, flow] of flows.entries()) {
    // Try to cut only the flows so far. That works if the next flow is not above the resulting level.
    sum += flow.bytes;
    const level = (sum - bytes) / (index + 1);
    if (level >= (flows[index + 1]?.bytes ?? 0)) return level;
  }
  return 0;
}
