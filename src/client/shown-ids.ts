/** The IDs of the shown messages that the cluster may push again, oldest first. Some may still be unread. */
export class ShownIds extends Set<number> {
  readonly #unread = new Set<number>();
  readonly unread: ReadonlySet<number> = this.#unread;

  get readIds(): readonly number[] {
    return [...this].filter((id) => !this.#unread.has(id));
  }

  markUnread(id: number): void {
    this.#unread.add(id);
  }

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
