/*
 * Runs the jobs of one line of the notifications' queue, a few at a time. No sender and no conversation may
 * fill all slots, so a job from another source starts at once, even if the running ones hang.
 *
 * The queue holds all pending notifications. A "line" is the part of it that waits for one kind of work, such
 * as the requests to one push service. An item's "source" is the sender and the conversation of its message.
 */

import type { FairQueue } from '../../base/fair-queue.ts';
import type { PushSource } from '../../chat/views/push-subscribers.ts';
import { queueSourceOf, type Pending } from './pending.ts';

const MAX_RUNNING = 32;
const MAX_RUNNING_PER_CONVERSATION = 16;
const MAX_RUNNING_PER_SENDER = 8;

interface PushJobsParts<Item> {
  readonly queue: FairQueue<Pending>;
  /** The name of the line in `queue`. Only this object may put items there. */
  readonly line: string;
  /** Runs one job. The item has left the line, and counts until `work` deletes it from the queue. */
  readonly work: (item: Item) => Promise<void>;
  /** Whether the items of this source must wait. Call `resume` when that may have changed. */
  readonly isHeld?: (source: PushSource) => boolean;
  /** Called after jobs have ended, and the next ones have started. */
  readonly onProgress?: () => void;
}

export class PushJobs<Item extends Pending> {
  readonly #parts: PushJobsParts<Item>;
  /** The source of each job that occupies a slot. */
  readonly #running: PushSource[] = [];
  /** The sources of the jobs that have ended in this turn of the event loop. */
  #ended: PushSource[] = [];

  constructor(parts: PushJobsParts<Item>) {
    this.#parts = parts;
  }

  /** Lets an item of the queue wait for a job. */
  add(item: Item): void {
    const { queue, line } = this.#parts;
    queue.enqueue(item, line);

    // Start this source's jobs at once. That is fair, as every other waiting item is held or over a limit.
    while (this.#mayStart(item.source)) {
      const next = queue.nextOf(queueSourceOf(item.source), line);
      if (next === undefined) return;
      this.#start(next);
    }
  }

  /** Gives an item whose job has just started a further turn, before the other items of its source. */
  repeat(item: Item): void {
    this.#parts.queue.enqueue(item, this.#parts.line, 'first');
  }

  /** How many items of this sender and conversation are waiting. */
  countOf(source: PushSource): number {
    return this.#parts.queue.countWaiting(queueSourceOf(source), this.#parts.line);
  }

  /** Starts as many jobs as the limits allow. */
  resume(): void {
    if (this.#running.length >= MAX_RUNNING) return;

    const { queue, line } = this.#parts;
    for (const item of queue.turns(line, ({ source }) => this.#mayStart(source))) {
      this.#start(item);
      if (this.#running.length >= MAX_RUNNING) return;
    }
  }

  #mayStart(source: PushSource): boolean {
    return (
      this.#running.length < MAX_RUNNING &&
      this.#runningWith('sender', source.sender) < MAX_RUNNING_PER_SENDER &&
      this.#runningWith('conversation', source.conversation) < MAX_RUNNING_PER_CONVERSATION &&
      this.#parts.isHeld?.(source) !== true
    );
  }

  #runningWith(field: keyof PushSource, value: number): number {
    let count = 0;
    for (const source of this.#running) if (source[field] === value) count += 1;
    return count;
  }

  #start(item: Pending): void {
    this.#running.push(item.source);

    // The slot is freed in the next turn of the event loop. Most jobs end immediately, so thousands could
    // otherwise run in one.
    void this.#parts.work(item as Item).finally(() => {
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
