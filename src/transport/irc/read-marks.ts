import { BoundedCache } from '../../base/caches.ts';

/**
 * Caches the exact timestamps that clients have sent in `MARKREAD`. The chat stores only the last read
 * message, which may be much older or not exist.
 */
export class ReadMarks {
  readonly #marks = new BoundedCache<string, number>('IRC read marks', 4 * 2 ** 20, () => 300);

  /** Moves a mark forward. An earlier time is ignored. */
  raise(account: string, conversation: string, timeMs: number): void {
    const latestMs = Math.max(timeMs, this.find(account, conversation));
    this.#marks.set(keyOf(conversation), latestMs, keyOf(account));
  }

  /** Returns the mark's time, or 0 if there is none. */
  find(account: string, conversation: string): number {
    return this.#marks.get(keyOf(conversation), keyOf(account)) ?? 0;
  }
}

/** A copy, because a slice of a string would keep the client's whole line in memory. */
const keyOf = (name: string): string => structuredClone(name.toLowerCase());
