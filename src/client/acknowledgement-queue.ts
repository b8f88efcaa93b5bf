/** The content of the command `6|id`, which tells the cluster not to push that message or earlier ones. */
export interface Acknowledgement {
  readonly id: number;
  /** The messages whose IDs can be forgotten once it is answered. */
  readonly covers: readonly number[];
}

/**
 * The pushed messages that wait for an acknowledgement, in the order of their pushes. A direct message is
 * "urgent", because it occupies the mailbox until then. A line of a room can wait, because its
 * acknowledgement only moves the position from which a device resumes.
 */
export class AcknowledgementQueue {
  readonly #ids = new Set<number>();
  /** Those of `#ids` that are not urgent. */
  readonly #canWait = new Set<number>();
  /** A live view of the messages that the user has not read yet. They must not be acknowledged. */
  readonly #unread: ReadonlySet<number>;
  /** Since when an acknowledgement is possible; null while none is. */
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

  letWait(id: number): void {
    if (this.#ids.has(id)) this.#canWait.add(id);
  }

  /** Restarts the wait at the first urgent message, because lines of rooms may have waited for hours. */
  beforeUrgentPush(nowMs: number): void {
    if (!this.status.isUrgent && this.#waitingSinceMs !== null) this.#waitingSinceMs = nowMs;
  }

  /** Returns the widest possible acknowledgement. If there is none, the wait ends until more is read. */
  next(): Acknowledgement | null {
    // An acknowledgement is cumulative. So it must precede every unread message, in the queue and by ID.
    const pushed = [...this.#ids];
    const unread = pushed.filter((id) => this.#unread.has(id));
    const lowestUnread = unread.reduce((a, b) => Math.min(a, b), Infinity);
    const beforeUnread = unread[0] === undefined ? pushed : pushed.slice(0, pushed.indexOf(unread[0]));
    const last = beforeUnread.findLast((id) => id < lowestUnread);

    // A withdrawn message may be pushed again after newer ones. After the pushes 7, 9 and 8, this
    // acknowledges 8 and covers 7 and 8. A later one acknowledges 9.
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
