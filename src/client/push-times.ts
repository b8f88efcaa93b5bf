import { NO_MESSAGE } from '../chat/ids.ts';

/** The maximum number of times that are remembered one by one. */
const MAX_TIMES = 5_000;

/** Whether a message was pushed to the client earlier. `unknown`: its time is no longer remembered. */
export type Familiarity = 'pushed-before' | 'never-pushed' | 'unknown';

/**
 * Recognizes a pushed message by its ID together with its time. An ID alone is unique only within one chat,
 * and a chat that was set up again at the same address counts from 1 again. A message keeps its time for
 * ever, even if it is edited.
 *
 * Nothing here assumes that times rise with IDs. They differ between conversations, and fall back after a
 * wrong clock was corrected.
 */
export class PushTimes {
  /** The times of the latest pushes by ID, oldest first. */
  readonly #timesMs = new Map<number, number>();
  /** The highest ID and the latest time among the earlier pushes that are not in `#timesMs`. */
  #older: { readonly maxId: number; readonly maxTimeMs: number };

  /** @param savedIds the messages that an earlier run has shown. A state file does not have their times. */
  constructor(savedIds: readonly number[]) {
    const maxTimeMs = savedIds.length === 0 ? -Infinity : Infinity;
    this.#older = { maxId: Math.max(NO_MESSAGE, ...savedIds), maxTimeMs };
  }

  /** Records a push, and returns what was known about the message before. */
  record(id: number, timeMs: number): Familiarity {
    const familiarity = this.#familiarity(id, timeMs);
    this.#timesMs.delete(id);
    this.#timesMs.set(id, timeMs);
    this.#dropOldest();
    return familiarity;
  }

  #dropOldest(): void {
    for (const [id, timeMs] of this.#timesMs) {
      if (this.#timesMs.size <= MAX_TIMES) return;
      this.#timesMs.delete(id);
      const { maxId, maxTimeMs } = this.#older;
      this.#older = { maxId: Math.max(maxId, id), maxTimeMs: Math.max(maxTimeMs, timeMs) };
    }
  }

  #familiarity(id: number, timeMs: number): Familiarity {
    // An unreadable time is NaN, which only `Object.is` finds equal to itself.
    const knownMs = this.#timesMs.get(id);
    if (knownMs !== undefined) return Object.is(knownMs, timeMs) ? 'pushed-before' : 'never-pushed';

    return id > this.#older.maxId || timeMs > this.#older.maxTimeMs ? 'never-pushed' : 'unknown';
  }
}
