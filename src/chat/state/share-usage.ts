import { copyIntoLarger } from '../../base/memory.ts';
import { countCopy } from '../../base/work.ts';
import { accountIndex } from '../ids.ts';
import { isWebhookShare, type Share, type WebhookShare } from './shares.ts';

/** A share with more than this part of history is a "flooder". Its lines go first when space runs out. */
export const FLOOD_PART = 1 / 4;
const MAX_CANDIDATES = 64;
const INITIAL_CAPACITY = 1_024;

/**
 * One measure of history, lines or bytes, by "share". A share is an account, which may be deleted, or all
 * webhooks of one user. Derived from the messages.
 *
 * To find the flooders without a scan of all shares, it keeps a short list of candidates. Suppose history has
 * 800 lines, so that a flooder has more than 200. One scan finds the shares with more than half of that, the
 * "floor" of 100, and any share that passes 100 later is added. The list then has every flooder for as long
 * as history has at least 400 lines.
 */
export class ShareUsage {
  #total = 0;
  /** By the account's index. */
  #ofAccounts = new Float64Array(INITIAL_CAPACITY);
  /** Few users have webhooks, so this has only the shares that are in use. */
  readonly #ofWebhooks = new Map<WebhookShare, number>();
  /** Includes every share with more than `#floor`. No result depends on its other members. */
  #candidates = new Set<Share>();
  /** Infinity while there is no usable list of candidates. */
  #floor = Infinity;

  /** Counts a change. `amount` may be negative. */
  add(share: Share, amount: number): void {
    this.#total += amount;

    // Lines of operators, and imported lines without an account, have the share 0.
    if (share === 0) return;

    const used = this.#of(share) + amount;
    this.#set(share, used);

    if (used <= this.#floor) return;
    this.#candidates.add(share);

    // With too many candidates, stop collecting them. The next call of `flooders` then scans all shares.
    if (this.#candidates.size > MAX_CANDIDATES) this.#floor = Infinity;
  }

  isFlooder(share: Share): boolean {
    return this.#of(share) > this.#total * FLOOD_PART;
  }

  /**
   * The flooders, the largest first. Users' webhooks precede all accounts, so that they cannot grow beyond a
   * quarter at the cost of a busy user, such as their creator.
   */
  flooders(): readonly Share[] {
    const mayMissFlooders = this.#floor > this.#total * FLOOD_PART;
    if (mayMissFlooders) this.#findCandidates();

    const flooders = [...this.#candidates]
      .filter((it) => this.isFlooder(it))
      // A tie goes to the lower number, so that all replicas get the same order.
      .sort((a, b) => this.#of(b) - this.#of(a) || a - b);
    return [...flooders.filter(isWebhookShare), ...flooders.filter((it) => !isWebhookShare(it))];
  }

  #of(share: Share): number {
    return (isWebhookShare(share) ? this.#ofWebhooks.get(share) : this.#ofAccounts[share]) ?? 0;
  }

  #set(share: Share, used: number): void {
    if (isWebhookShare(share)) {
      if (used === 0) this.#ofWebhooks.delete(share);
      else this.#ofWebhooks.set(share, used);
      return;
    }

    if (share >= this.#ofAccounts.length)
      this.#ofAccounts = copyIntoLarger(this.#ofAccounts, new Float64Array(2 * share));
    this.#ofAccounts[share] = used;
  }

  /** Scans all shares. The result lasts until history has halved, or there are too many candidates. */
  #findCandidates(): void {
    countCopy(this.#ofAccounts.length + this.#ofWebhooks.size);
    this.#floor = (this.#total * FLOOD_PART) / 2;
    this.#candidates = new Set();

    for (let share = accountIndex(1); share < this.#ofAccounts.length; share++)
      if ((this.#ofAccounts[share] ?? 0) > this.#floor) this.#candidates.add(share);
    for (const [share, used] of this.#ofWebhooks) if (used > this.#floor) this.#candidates.add(share);
  }
}
