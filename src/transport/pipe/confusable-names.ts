import { looksOf } from '../../chat/pipe/names-and-passwords.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';

/** Names that are looked at in a turn: a millisecond's work or two. */
const NAMES_PER_TURN = 2_000;

/** Finds accounts whose names look like a new one. It goes through all names once, some in each turn, and from then on only through new ones. */
export class LookAlikes {
  readonly #views: ChatViews;
  /** Names by their looks, each as its place in the order of creation. */
  readonly #places = new Map<string, number>();
  #known = 0;

  constructor(views: ChatViews) {
    this.#views = views;
  }

  /** Goes on looking through names. Says whether `of` can be asked. */
  learn(): 'ready' | 'more' {
    const names = this.#views.freezeNames();
    // The state was replaced by that of an earlier time.
    if (names.length < this.#known) this.#known = 0;
    for (const end = this.#known + NAMES_PER_TURN; this.#known < names.length; this.#known += 1) {
      if (this.#known === end) return 'more';
      const known = names.at(this.#known);
      if (known === undefined) continue;
      const looks = looksOf(known);
      const before = this.#places.get(looks);
      if (before === undefined || names.at(before) === undefined) this.#places.set(looks, this.#known);
    }
    return 'ready';
  }

  /** The name of the account that looks like this one; undefined if there is none. */
  of(name: string): string | undefined {
    const place = this.#places.get(looksOf(name));
    return place === undefined ? undefined : this.#views.freezeNames().at(place);
  }
}
