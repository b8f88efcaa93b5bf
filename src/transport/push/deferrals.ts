/*
 * The messages that would have notified an account while it had paused notifications, which is called being
 * "quiet". When the pause ends, each conversation causes one notification.
 */

import type { AccountIndex } from '../../chat/ids.ts';
import type { Deferral } from './pending.ts';

/** The most deferred messages of an account in one conversation. */
const MAX_PER_CONVERSATION = 100;
/** How many conversations one call of `ended` checks, in rotation. */
const CHECKS_PER_CALL = 100;

const keyOf = ({ account, source }: Deferral): string => `${account} ${source.conversation}`;

export class Deferrals {
  /** By account and conversation, oldest first. No list is empty. */
  readonly #lists = new Map<string, readonly Deferral[]>();

  /**
   * Adds a message. Returns the one that has become superfluous, if any, which the caller must `delete`. That
   * is the message itself if it is known already. In a full list it is the second oldest, so that the first
   * and the newest ones remain.
   */
  add(deferral: Deferral): Deferral | undefined {
    const others = this.#lists.get(keyOf(deferral)) ?? [];
    if (others.some(({ id }) => id === deferral.id)) return deferral;

    const list = [...others, deferral].toSorted((a, b) => a.id - b.id);
    this.#lists.set(keyOf(deferral), list);
    return list.length > MAX_PER_CONVERSATION ? list[1] : undefined;
  }

  delete(deferral: Deferral): void {
    const key = keyOf(deferral);
    const list = this.#lists.get(key) ?? [];
    const index = list.indexOf(deferral);
    if (index === -1) return;

    if (list.length === 1) this.#lists.delete(key);
    else this.#lists.set(key, list.toSpliced(index, 1));
  }

  /** Checks the next few conversations, and returns the lists of those whose account is no longer quiet. */
  ended(isQuiet: (account: AccountIndex) => boolean): readonly (readonly Deferral[])[] {
    const ended: (readonly Deferral[])[] = [];
    let checksLeft = Math.min(this.#lists.size, CHECKS_PER_CALL);
    for (const [key, list] of this.#lists) {
      if (checksLeft === 0) break;
      checksLeft -= 1;

      // Move the list to the end of the map, so that the next call begins with those that were not checked.
      this.#lists.delete(key);
      this.#lists.set(key, list);

      const [oldest] = list;
      if (oldest !== undefined && !isQuiet(oldest.account)) ended.push(list);
    }
    return ended;
  }
}
