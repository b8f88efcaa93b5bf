import { RecentMap } from '../../base/memory.ts';

const MAX_MARKS = 10_000;

/**
 * Up to when people have read, as precisely as their clients have said it. The chat knows up to which message, which may be long before or be none yet.
 */
export class ReadMarks {
  readonly #marks = new RecentMap<string, number>(MAX_MARKS);

  /** Marks only rise. */
  raise(account: string, conversation: string, timeMs: number): void {
    const key = `${account} ${conversation}`.toLowerCase();
    this.#marks.set(key, Math.max(timeMs, this.#marks.get(key) ?? 0));
  }

  /** 0: none. */
  find(account: string, conversation: string): number {
    return this.#marks.get(`${account} ${conversation}`.toLowerCase()) ?? 0;
  }
}
