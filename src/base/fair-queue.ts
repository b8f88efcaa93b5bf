/*
 * The queue for work that several owners share. It has a bound in bytes, and is fair in two ways:
 * - Space. When it is full, whoever holds the most loses an item. So a flood displaces itself.
 * - Turns. Owners take turns, so a backlog delays only its own owner.
 *
 * Each item has a "source": its owner, such as a sender, and perhaps a group, such as a room. A "line" is a
 * named order of turns. Most queues have one, and others one for each kind of work.
 *
 * An item counts from `add` until it is deleted or dropped. In between, it can wait in a line for its turn,
 * any number of times. An email, for example, waits in a line, is sent, pauses, and waits again for a retry.
 */

import type { QueueMeter } from './meters.ts';
import { Ranking, type Rank } from './ranking.ts';
import { Rotation, interleave, type Source } from './rotation.ts';

export type { Source };

export interface FairQueueOptions<Item> {
  /** The bound for all items. It may be a getter, and then applies from the next `add` or `resize` on. */
  readonly limitBytes: number;
  /** A lower bound for the items of one owner. */
  readonly ownerLimitBytes?: number;
  /** Which of its items a source loses. Among equally large ones, it loses the oldest. */
  readonly drops: 'oldest' | 'newest' | 'largest';
  /** Must free an item that did not fit. That may be the item that was just added or resized. */
  readonly onDropped: (item: Item) => void;
}

/** The queue's own memory for a source. It is charged with the first item, and freed with the last. */
export const SOURCE_BYTES = 2_000;

interface Entry<Item> {
  readonly item: Item;
  readonly flow: Flow<Item>;
  bytes: number;
  /** Whether other items cannot displace it. */
  isPinned: boolean;
  /** The line in which it waits, if any. */
  line: Rotation<Entry<Item>> | null;
}

/** The items of one source, that is, of one owner in one group. */
interface Flow<Item> {
  readonly source: Source;
  /** Oldest first. */
  readonly entries: Set<Entry<Item>>;
  /** Its owner's share, and then its group's if it has one, each with this flow's rank there. */
  parts: readonly { readonly share: Share<Item>; readonly rank: Rank<Flow<Item>> }[];
  pinnedCount: number;
  bytes: number;
}

/** All flows of one owner, or of one group. */
interface Share<Item> {
  readonly key: string;
  readonly flows: Ranking<Flow<Item>>;
  bytes: number;
}

const ownerKey = ({ owner }: Source): string => `owner ${owner}`;
const flowKey = ({ owner, group }: Source): string => JSON.stringify([owner, group]);

/**
 * To make room, the queue finds the owner or group with the most bytes, and drops an item of its largest
 * flow. So neither one sender in many rooms nor many senders in one room can displace the others. Among
 * equals, the one that has held items for longer loses.
 */
export class FairQueue<Item> {
  readonly #options: FairQueueOptions<Item>;
  readonly #entries = new Map<Item, Entry<Item>>();
  readonly #flows = new Map<string, Flow<Item>>();
  /** The shares by their key, and by their size. */
  readonly #shares = new Map<string, Rank<Share<Item>>>();
  readonly #ranking = new Ranking<Share<Item>>();
  /** The lines by name, in the order of their turns. A line stays for good, so there must be few names. */
  readonly #lines = new Map<string, Rotation<Entry<Item>>>();
  #bytes = 0;
  #dropped = 0;

  constructor(options: FairQueueOptions<Item>) {
    this.#options = options;
  }

  get meter(): QueueMeter {
    return { bytes: this.#bytes, limitBytes: this.#options.limitBytes, dropped: this.#dropped };
  }

  has(item: Item): boolean {
    return this.#entries.has(item);
  }

  /** All items, oldest first. The caller may delete items while it iterates. */
  items(): Iterable<Item> {
    return this.#entries.keys();
  }

  // ---- space ----

  /**
   * Counts a new item, and drops what no longer fits. Returns whether the item stays.
   * @param bytes its memory, including about 200 bytes for its entry here.
   */
  add(item: Item, source: Source, bytes: number): boolean {
    if (this.has(item)) throw new Error('an item was added to a queue twice');

    const flow = this.#flows.get(flowKey(source)) ?? this.#beginFlow(source);
    const entry = { item, flow, bytes: 0, isPinned: false, line: null };
    flow.entries.add(entry);
    this.#entries.set(item, entry);
    return this.resize(item, bytes);
  }

  /** Changes the size of an item, and drops what no longer fits. Returns whether the item is in the queue. */
  resize(item: Item, bytes: number): boolean {
    const entry = this.#entries.get(item);
    if (entry === undefined) return false;

    // A pin does not protect an item from its own growth. Otherwise the bound could not hold.
    const wasPinned = entry.isPinned;
    this.setPinned(item, false);
    this.#charge(entry.flow, bytes - entry.bytes);
    entry.bytes = bytes;
    const dropped = this.#makeRoom(entry);
    this.setPinned(item, wasPinned);

    // The queue is consistent again, so the callback may use it.
    this.#dropped += dropped.length;
    for (const victim of dropped) this.#options.onDropped(victim);
    return this.has(item);
  }

  /** Pin an item while dropping it would not free its memory. Other items then cannot displace it. */
  setPinned(item: Item, isPinned: boolean): void {
    const entry = this.#entries.get(item);
    if (entry === undefined || entry.isPinned === isPinned) return;

    entry.isPinned = isPinned;
    entry.flow.pinnedCount += isPinned ? 1 : -1;
    this.#rerank(entry.flow);
  }

  /** Removes an item, also from its line. Returns whether it was in the queue. */
  delete(item: Item): boolean {
    const entry = this.#entries.get(item);
    if (entry === undefined) return false;

    const { flow } = entry;
    entry.line?.delete(entry, flow.source);
    this.#entries.delete(item);
    flow.entries.delete(entry);
    if (entry.isPinned) flow.pinnedCount -= 1;

    this.#charge(flow, -entry.bytes);
    if (flow.entries.size === 0) this.#endFlow(flow);
    return true;
  }

  /** Deletes items until both bounds hold, after `grown` was resized. Returns them. */
  #makeRoom(grown: Entry<Item>): readonly Item[] {
    const { limitBytes, ownerLimitBytes = limitBytes } = this.#options;
    const ownerShare = this.#shares.get(ownerKey(grown.flow.source))?.value;

    // An item that could never fit displaces nothing.
    if (grown.bytes + SOURCE_BYTES > Math.min(limitBytes, ownerLimitBytes)) {
      this.delete(grown.item);
      return [grown.item];
    }

    // The bounds held before, so they hold again at the latest when `grown` itself is gone.
    const dropped: Item[] = [];
    while (this.has(grown.item)) {
      const isOwnerOver = (ownerShare?.bytes ?? 0) > ownerLimitBytes;
      if (!isOwnerOver && this.#bytes <= limitBytes) break;

      const { item } = this.#victimIn(isOwnerOver ? ownerShare : this.#ranking.largest);
      this.delete(item);
      dropped.push(item);
    }
    return dropped;
  }

  /** Chooses the item that a share loses, which is one of its largest flow. */
  #victimIn(share: Share<Item> | undefined): Entry<Item> {
    const { drops } = this.#options;
    let victim: Entry<Item> | undefined;

    // The entries come oldest first, so for `newest`, each replaces the one before.
    for (const entry of share?.flows.largest?.entries ?? []) {
      if (entry.isPinned) continue;
      if (drops === 'oldest') return entry;
      if (drops === 'newest' || victim === undefined || entry.bytes > victim.bytes) victim = entry;
    }

    if (victim === undefined) throw new Error('a full queue has nothing to drop');
    return victim;
  }

  #beginFlow(source: Source): Flow<Item> {
    const flow: Flow<Item> = { source, entries: new Set(), parts: [], pinnedCount: 0, bytes: 0 };
    this.#flows.set(flowKey(source), flow);

    // The flow joins its owner's share and its group's. Either may be new.
    const keys =
      source.group === undefined ? [ownerKey(source)] : [ownerKey(source), `group ${source.group}`];
    flow.parts = keys.map((key) => {
      const shareRank = this.#shares.get(key) ?? this.#ranking.add({ key, flows: new Ranking(), bytes: 0 });
      this.#shares.set(key, shareRank);
      return { share: shareRank.value, rank: shareRank.value.flows.add(flow) };
    });

    this.#charge(flow, SOURCE_BYTES);
    return flow;
  }

  #endFlow(flow: Flow<Item>): void {
    this.#charge(flow, -SOURCE_BYTES);
    this.#flows.delete(flowKey(flow.source));

    // A share ends with its last flow.
    for (const { share, rank } of flow.parts) {
      share.flows.delete(rank);
      const shareRank = this.#shares.get(share.key);
      if (!share.flows.isEmpty || shareRank === undefined) continue;

      this.#ranking.delete(shareRank);
      this.#shares.delete(share.key);
    }
  }

  #charge(flow: Flow<Item>, bytes: number): void {
    this.#bytes += bytes;
    flow.bytes += bytes;
    for (const { share } of flow.parts) share.bytes += bytes;
    this.#rerank(flow);
  }

  /** Updates the ranks of a flow and of its shares. Whatever has only pinned items ranks as empty. */
  #rerank(flow: Flow<Item>): void {
    const canLose = flow.entries.size > flow.pinnedCount;
    for (const { share, rank } of flow.parts) {
      share.flows.resize(rank, canLose ? flow.bytes : 0);
      const shareRank = this.#shares.get(share.key);
      if (shareRank !== undefined)
        this.#ranking.resize(shareRank, share.flows.largest === undefined ? 0 : share.bytes);
    }
  }

  // ---- turns ----

  /** Whether an item waits in a line. */
  get isAnyWaiting(): boolean {
    for (const line of this.#lines.values()) if (!line.isEmpty) return true;
    return false;
  }

  /**
   * Lets an item wait for its turn, before or after the others of its source. It leaves the line in which it
   * waited before. Nothing happens if the item is not in the queue.
   */
  enqueue(item: Item, lineName = '', place: 'first' | 'last' = 'last'): void {
    const entry = this.#entries.get(item);
    if (entry === undefined) return;

    entry.line?.delete(entry, entry.flow.source);
    entry.line = this.#lines.get(lineName) ?? new Rotation();
    entry.line.add(entry, entry.flow.source, place);
    this.#lines.set(lineName, entry.line);
  }

  /** Gives the next item its turn. The lines take turns too. The item leaves its line, and still counts. */
  next(): Item | undefined {
    for (const [name, line] of this.#lines) {
      const [item] = this.turns(name, () => true);
      if (item === undefined) continue;

      // A map keeps the order of insertion.
      this.#lines.delete(name);
      this.#lines.set(name, line);
      return item;
    }
    return undefined;
  }

  /** Gives the items of one line their turns, and skips each source whose first item may not start. */
  *turns(lineName: string, mayStart: (item: Item) => boolean): Generator<Item> {
    for (const entry of this.#lines.get(lineName)?.takeWhile(({ item }) => mayStart(item)) ?? []) {
      entry.line = null;
      yield entry.item;
    }
  }

  /** Gives the first item of one source its turn. */
  nextOf(source: Source, lineName: string): Item | undefined {
    const entry = this.#lines.get(lineName)?.takeOf(source);
    if (entry !== undefined) entry.line = null;
    return entry?.item;
  }

  /** How many items of a source wait in a line. */
  countWaiting(source: Source, lineName: string): number {
    return this.#lines.get(lineName)?.countOf(source) ?? 0;
  }

  /** The waiting items, in the order in which `next` would return them. */
  inOrder(): readonly Item[] {
    return interleave(Array.from(this.#lines.values(), (line) => line.inOrder())).map(({ item }) => item);
  }
}
