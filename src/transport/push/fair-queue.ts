/*
 * Runs asynchronous jobs so that a backlog delays only its own source. Senders take turns, and so do the
 * conversations of each sender. A "source" is one sender in one conversation. No sender and no conversation
 * may fill all slots, so a job from another source starts at once, even if the running ones hang.
 */

import type { AccountIndex, ConversationIndex } from '../../chat/ids.ts';
import type { PushSource } from '../../chat/views/push-subscribers.ts';

const MAX_RUNNING = 32;
const MAX_RUNNING_PER_CONVERSATION = 16;
const MAX_RUNNING_PER_SENDER = 8;

interface FairQueueParts<Item> {
  /**
   * Runs one job for the item. Starting a job does not remove the item, which gets further turns until `work`
   * or another caller deletes it.
   */
  readonly work: (item: Item) => Promise<void>;
  /** Whether the items of this source must wait. Call `resume` when that may have changed. */
  readonly isHeld?: (source: PushSource) => boolean;
  /** Called after jobs have ended, and the next ones have started. */
  readonly onProgress?: () => void;
}

export class FairQueue<Item extends { readonly source: PushSource }> {
  readonly #parts: FairQueueParts<Item>;
  /** The items by sender, then by conversation. Each of the three levels is in the order of its turns. */
  readonly #waiting = new Map<AccountIndex, Map<ConversationIndex, Set<Item>>>();
  /** The source of each job that occupies a slot. */
  readonly #running: PushSource[] = [];
  /** The sources of the jobs that have ended in this turn of the event loop. */
  #ended: PushSource[] = [];

  constructor(parts: FairQueueParts<Item>) {
    this.#parts = parts;
  }

  add(item: Item): void {
    const { sender, conversation } = item.source;
    const conversations = this.#waiting.get(sender) ?? new Map<ConversationIndex, Set<Item>>();
    const items = conversations.get(conversation) ?? new Set();
    this.#waiting.set(sender, conversations.set(conversation, items.add(item)));

    // Start this source's jobs at once. That is fair, as every other waiting item is held or over a limit.
    while (items.size > 0 && this.#mayStart(item.source)) this.#startFirst(items);
  }

  delete(item: Item): void {
    const { sender, conversation } = item.source;
    const conversations = this.#waiting.get(sender);
    const items = conversations?.get(conversation);
    items?.delete(item);
    if (items?.size === 0) conversations?.delete(conversation);
    if (conversations?.size === 0) this.#waiting.delete(sender);
  }

  /** How many items of this sender and conversation are waiting. */
  countOf({ sender, conversation }: PushSource): number {
    return this.#waiting.get(sender)?.get(conversation)?.size ?? 0;
  }

  /** Starts as many jobs as the limits allow. */
  resume(): void {
    // A sender that gets a turn moves to the end of the map, where this loop meets it again.
    for (const [sender, conversations] of this.#waiting) {
      if (this.#running.length >= MAX_RUNNING) return;
      if (this.#runningWith('sender', sender) >= MAX_RUNNING_PER_SENDER) continue;

      // A turn is one job, for the sender's first conversation that may start one.
      for (const [conversation, items] of conversations) {
        if (!this.#mayStart({ sender, conversation })) continue;
        moveToEnd(this.#waiting, sender, conversations);
        moveToEnd(conversations, conversation, items);
        this.#startFirst(items);
        break;
      }
    }
  }

  #mayStart(source: PushSource): boolean {
    return (
      this.#running.length < MAX_RUNNING &&
      this.#runningWith('conversation', source.conversation) < MAX_RUNNING_PER_CONVERSATION &&
      this.#runningWith('sender', source.sender) < MAX_RUNNING_PER_SENDER &&
      this.#parts.isHeld?.(source) !== true
    );
  }

  #runningWith(field: keyof PushSource, value: number): number {
    let count = 0;
    for (const source of this.#running) if (source[field] === value) count += 1;
    return count;
  }

  #startFirst([item]: Set<Item>): void {
    if (item === undefined) throw new Error('a queue of push notifications kept an empty entry');
    this.#running.push(item.source);

    // The slot is freed in the next turn of the event loop. Most jobs end immediately, so thousands could
    // otherwise run in one.
    void this.#parts.work(item).finally(() => {
      const isFirstInThisTurn = this.#ended.length === 0;
      this.#ended.push(item.source);
      if (isFirstInThisTurn) setImmediate(() => this.#freeSlots());
    });
  }

  #freeSlots(): void {
    for (const source of this.#ended) this.#running.splice(this.#running.indexOf(source), 1);
    this.#ended = [];
    this.resume();
    this.#parts.onProgress?.();
  }
}

function moveToEnd<Key, Value>(map: Map<Key, Value>, key: Key, value: Value): void {
  map.delete(key);
  map.set(key, value);
}
