/**
 * The IDs of the messages that the client has shown, and that the cluster may push again, oldest first.
 * With the option `acknowledge: 'when-read'`, a shown message is also "unread" until `markRead`.
 */
export class ShownIds extends Set<number> {
  readonly #unread = new Set<number>();
  readonly unread: ReadonlySet<number> = this.#unread;

  get readIds(): readonly number[] {
    return [...this].filter((id) => !this.#unread.has(id));
  }

  /** The caller has added the ID already. */
  markUnread(id: number): void {
    this.#unread.add(id);
  }

  /** Adds the ID if it is missing, so that a repeat of a read message is not shown. */
  markRead(id: number): void {
    this.add(id);
    this.#unread.delete(id);
  }

  deleteReadUpTo(upTo: number): void {
    for (const id of this.readIds) if (id <= upTo) this.delete(id);
  }

  deleteUnread(): void {
    for (const id of this.#unread) this.delete(id);
    this.#unread.clear();
  }
}
