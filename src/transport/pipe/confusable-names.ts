import { meterFor } from '../../base/caches.ts';
import { skeleton } from '../../chat/text/look-alikes.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';

/** How many names are indexed in one turn of the event loop. That takes one or two milliseconds. */
const NAMES_PER_TURN = 2_000;
/** The memory of an indexed name, at most. */
const NAME_BYTES = 150;

/**
 * Finds accounts whose names look like a new name. Indexes all names once, over several turns, and after that
 * only new ones. Starts again when most indexed names belong to deleted accounts.
 */
export class ConfusableNames {
  readonly #views: ChatViews;
  /**
   * Maps a name's skeleton to the name's index in creation order. Names that look alike have the same
   * skeleton.
   */
  readonly #indexBySkeleton = new Map<string, number>();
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
    if (names.length < this.#indexedCount || this.#indexBySkeleton.size > maxSize) {
      this.#indexBySkeleton.clear();
      this.#indexedCount = 0;
      this.#meter.bytes = 0;
    }

    const end = this.#indexedCount + NAMES_PER_TURN;
    for (; this.#indexedCount < names.length; this.#indexedCount += 1) {
      if (this.#indexedCount === end) return 'more';
      const existing = names.at(this.#indexedCount);
      if (existing === undefined) continue;

      const nameSkeleton = skeleton(existing);
      const earlierIndex = this.#indexBySkeleton.get(nameSkeleton);
      // The oldest name with a skeleton stays in the index, unless its account was deleted.
      if (earlierIndex === undefined || names.at(earlierIndex) === undefined)
        this.#indexBySkeleton.set(nameSkeleton, this.#indexedCount);
      this.#meter.bytes = NAME_BYTES * this.#indexBySkeleton.size;
    }

    return 'ready';
  }

  /** Returns the existing account name that looks like `name`; undefined if there is none. */
  find(name: string): string | undefined {
    const index = this.#indexBySkeleton.get(skeleton(name));
    return index === undefined ? undefined : this.#views.freezeNames().at(index);
  }
}
