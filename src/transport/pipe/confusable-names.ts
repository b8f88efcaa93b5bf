import { skeleton } from '../../chat/pipe/names-and-passwords.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';

/** How many names are indexed in one turn. That takes one or two milliseconds. */
const NAMES_PER_TURN = 2_000;

/** Finds accounts whose names look like a new name. Indexes all names once, over several turns, and after that only new ones. */
export class ConfusableNames {
  readonly #views: ChatViews;
  /** Maps a name's skeleton to the name's index in creation order. Names that look alike have the same skeleton. */
  readonly #places = new Map<string, number>();
  #known = 0;

  constructor(views: ChatViews) {
    this.#views = views;
  }

  /** Indexes the next batch of names. Returns `ready` once `of` may be called. */
  learn(): 'ready' | 'more' {
    const names = this.#views.freezeNames();
    // The state was replaced by an older one.
    if (names.length < this.#known) this.#known = 0;
    for (const end = this.#known + NAMES_PER_TURN; this.#known < names.length; this.#known += 1) {
      if (this.#known === end) return 'more';
      const known = names.at(this.#known);
      if (known === undefined) continue;
      const looks = skeleton(known);
      const before = this.#places.get(looks);
      if (before === undefined || names.at(before) === undefined) this.#places.set(looks, this.#known);
    }
    return 'ready';
  }

  /** Returns the existing account name that looks like `name`; undefined if there is none. */
  of(name: string): string | undefined {
    const place = this.#places.get(skeleton(name));
    return place === undefined ? undefined : this.#views.freezeNames().at(place);
  }
}
