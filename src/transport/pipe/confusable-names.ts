/*
 * An index of account names by their "skeleton", a key that is equal for names of the same shape, such as
 * `mal`, `maI` and `ma1`. Some names share a skeleton without looking alike, such as `lili` and `illi`, so
 * those that the index finds are then compared one by one.
 */

import { meterFor } from '../../base/caches.ts';
import { MAX_PER_KEY, areAlike, lookOf, skeleton } from '../../chat/text/look-alikes.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';

/** How many names are indexed in one turn of the event loop. That takes one or two milliseconds. */
const NAMES_PER_TURN = 2_000;
/** The memory of an indexed name, at most. */
const NAME_BYTES = 150;

/** Names a skeleton's slots `mal`, `mal 1`, `mal 2`. That is unambiguous, as account names have no space. */
const slotOf = (key: string, position: number): string => (position === 0 ? key : `${key} ${position}`);

/**
 * Finds accounts whose names look like a new name. Indexes all names once, over several turns, and after that
 * only new ones. Starts again when most indexed names belong to deleted accounts.
 */
export class ConfusableNames {
  readonly #views: ChatViews;
  /**
   * Maps a slot to a name's index in creation order. Names that look alike have the same skeleton, and each
   * skeleton has `MAX_PER_KEY` slots, which are filled in order.
   */
  readonly #indexBySlot = new Map<string, number>();
  readonly #meter = meterFor(this, 'look-alike names', 0);
  #indexedCount = 0;

  constructor(views: ChatViews) {
    this.#views = views;
  }

  /** Indexes the next batch of names. Returns `ready` once `find` may be called. */
  indexMore(): 'ready' | 'more' {
    const names = this.#views.freezeNames();
    // Above twice the number of accounts, most indexed names belong to deleted ones.
    const maxSize = 2 * this.#views.counts().accounts + NAMES_PER_TURN;
    this.#meter.limitBytes = NAME_BYTES * (maxSize + NAMES_PER_TURN);

    // The list is shorter if the state was replaced by an older one.
    if (names.length < this.#indexedCount || this.#indexBySlot.size > maxSize) {
      this.#indexBySlot.clear();
      this.#indexedCount = 0;
      this.#meter.bytes = 0;
    }

    const end = this.#indexedCount + NAMES_PER_TURN;
    for (; this.#indexedCount < names.length; this.#indexedCount += 1) {
      if (this.#indexedCount === end) return 'more';
      const existing = names.at(this.#indexedCount);
      if (existing === undefined) continue;

      // The name takes the first slot that is empty, or whose account was deleted.
      const key = skeleton(existing);
      for (let position = 0; position < MAX_PER_KEY; position++) {
        const earlierIndex = this.#indexBySlot.get(slotOf(key, position));
        if (earlierIndex !== undefined && names.at(earlierIndex) !== undefined) continue;
        this.#indexBySlot.set(slotOf(key, position), this.#indexedCount);
        break;
      }
      this.#meter.bytes = NAME_BYTES * this.#indexBySlot.size;
    }

    return 'ready';
  }

  /** Returns the names of the existing accounts that look like `name`. */
  find(name: string): readonly string[] {
    const look = lookOf(name);
    return [...new Set(look.keys)].flatMap((key) => {
      const candidates = this.#namesWith(key);

      // If all slots are taken, a look-alike may be missing from the index. So every candidate counts as one.
      return candidates.length === MAX_PER_KEY
        ? candidates
        : candidates.filter((it) => areAlike(look, lookOf(it)));
    });
  }

  #namesWith(key: string): readonly string[] {
    const names = this.#views.freezeNames();
    const found: string[] = [];
    for (let position = 0; position < MAX_PER_KEY; position++) {
      const index = this.#indexBySlot.get(slotOf(key, position));
      if (index === undefined) break;

      const existing = names.at(index);
      if (existing !== undefined) found.push(existing);
    }
    return found;
  }
}
