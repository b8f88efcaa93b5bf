import { RecentMap } from '../../base/memory.ts';

const MAX_MARKS = 10_000;

/**
 * Caches the exact timestamps that clients have sent in `MARKREAD`. The chat stores only the last read
 * message, which may be much older or not exist.
 */
export class ReadMarks {
  readonly #marks = new RecentMap<string, number>(MAX_MARKS);

  /** Moves a mark forward. An earlier time is ignored. */
  raise(account: string, conversation: string, timeMs: number): void {
    const key = `${account} ${conversation}`.toLowerCase();
    this.#marks.set(key, Math.max(timeMs, this.#marks.get(key) ?? 0));
  }

  /** Returns the mark's time, or 0 if there is none. */
  find(account: string, conversation: string): number {
    return this.#marks.get(`${account} ${conversation}`.toLowerCase()) ?? 0;
  }
}
