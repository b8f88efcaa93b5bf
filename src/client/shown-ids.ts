/** Far more IDs than a typical mailbox leaves unacknowledged. */
const MAX_REMEMBERED = 20_000;

/** The IDs of the messages that were shown, and that the cluster may push again. */
export class ShownIds {
  /** In the order of showing. */
  readonly #ids: Set<number>;
  /** Those that wait for `markRead`. */
  readonly unread = new Set<number>();
  /** Those whose acknowledgement under the current login may have had no effect. */
  readonly inDoubt = new Set<number>();

  constructor(saved: readonly number[]) {
    this.#ids = new Set(saved);
  }

  get read(): readonly number[] {
    return [...this.#ids].filter((id) => !this.unread.has(id));
  }

  /** Remembers an ID, and returns whether it is new. */
  add(id: number): boolean {
    const isNew = !this.#ids.has(id);
    this.#ids.add(id);
    return isNew;
  }

  forget(id: number): void {
    this.#ids.delete(id);
    this.inDoubt.delete(id);
  }

  forgetReadUpTo(upTo: number): void {
    for (const id of this.read) if (id <= upTo) this.#ids.delete(id);
  }

  /** Forgets the unread messages, and returns their IDs. */
  forgetUnread(): readonly number[] {
    const ids = [...this.unread];
    this.unread.clear();
    for (const id of ids) this.#ids.delete(id);
    return ids;
  }

  /** Forgets the oldest IDs if there are too many. An unread one stays, to block acknowledgements. */
  forgetOldest(onForgotten: (id: number) => void): void {
    for (const id of this.#ids) {
      if (this.#ids.size <= MAX_REMEMBERED || this.unread.has(id)) return;
      this.forget(id);
      onForgotten(id);
    }
  }
}
