/** The content of the command `6|id`, which tells the cluster not to push that message or earlier ones. */
export interface Acknowledgement {
  readonly id: number;
  /** The IDs in the queue that it acknowledges, including `id`. */
  readonly covers: readonly number[];
}

/**
 * The pushed messages that wait for an acknowledgement, in the order of their pushes. A direct message is
 * "urgent", because it occupies the mailbox until then. A line of a room can wait, because its
 * acknowledgement only moves the position from which the client resumes after a reconnect.
 *
 * `ShownMessages` fills the queue. `ClientSession` watches `status`, and sends `next()` once enough messages
 * have been read, or an urgent one has waited long enough.
 */
export class AcknowledgementQueue {
  readonly #ids = new Set<number>();
  /** Those of `#ids` that are not urgent. */
  readonly #canWait = new Set<number>();
  /** A live view of the messages that the user has not read yet. They must not be acknowledged. */
  readonly #unread: ReadonlySet<number>;
  /** The start of the wait: since when a read message has been here. Null if there is nothing to send. */
  #waitingSinceMs: number | null = null;

  constructor(unread: ReadonlySet<number>) {
    this.#unread = unread;
  }

  get status(): { readCount: number; isUrgent: boolean; waitingSinceMs: number | null } {
    const readCount = Math.max(0, this.#ids.size - this.#unread.size);
    return { readCount, isUrgent: this.#ids.size > this.#canWait.size, waitingSinceMs: this.#waitingSinceMs };
  }

  has(id: number): boolean {
    return this.#ids.has(id);
  }

  /** Appends a message. One that was pushed before moves to the end. */
  add(id: number, nowMs: number): void {
    this.#ids.delete(id);
    this.#ids.add(id);
    this.startWaitIfRead(id, nowMs);
  }

  startWaitIfRead(id: number, nowMs: number): void {
    if (this.#ids.has(id) && !this.#unread.has(id)) this.#waitingSinceMs ??= nowMs;
  }

  /** Marks a message as not urgent. */
  letWait(id: number): void {
    if (this.#ids.has(id)) this.#canWait.add(id);
  }

  /** Restarts the wait for the first urgent message. After hours of room lines, it would be due at once. */
  beforeUrgentPush(nowMs: number): void {
    if (!this.status.isUrgent && this.#waitingSinceMs !== null) this.#waitingSinceMs = nowMs;
  }

  /** Returns the acknowledgement that covers the most messages. If there is none, it ends the wait. */
  next(): Acknowledgement | null {
    // An acknowledgement is cumulative. So it must precede every unread message, in the queue and by ID.
    // After the pushes 7, 9 and 8, of which 8 is unread, only 7 can be acknowledged.
    const pushed = [...this.#ids];
    const unread = pushed.filter((id) => this.#unread.has(id));
    const lowestUnread = unread.reduce((a, b) => Math.min(a, b), Infinity);
    const beforeUnread = unread[0] === undefined ? pushed : pushed.slice(0, pushed.indexOf(unread[0]));
    const last = beforeUnread.findLast((id) => id < lowestUnread);

    // IDs can be out of order, because a message may be pushed again after newer ones. Once 7, 9 and 8 are
    // all read, this acknowledges 8 and covers 7 and 8. A later call acknowledges 9.
    if (last !== undefined) return { id: last, covers: beforeUnread.filter((id) => id <= last) };
    this.#waitingSinceMs = null;
    return null;
  }

  /** Removes the messages of an answered acknowledgement. The others begin to wait anew. */
  remove(covers: readonly number[], nowMs: number): void {
    for (const id of covers) this.delete(id);
    this.#waitingSinceMs = this.#ids.size === 0 ? null : nowMs;
  }

  delete(id: number): void {
    this.#ids.delete(id);
    this.#canWait.delete(id);
  }

  clear(): void {
    this.#ids.clear();
    this.#canWait.clear();
    this.#waitingSinceMs = null;
  }
}
