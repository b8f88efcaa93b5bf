import { copyIntoLarger } from '../../base/memory.ts';
import { countCopy } from '../../base/work.ts';
import { accountIndex, type AccountIndex } from '../ids.ts';

/** An account that has more than this share of history is a flooder. There are at most three. */
const FLOOD_SHARE = 1 / 4;
const MAX_CANDIDATES = 64;
const INITIAL_CAPACITY = 1_024;

/**
 * One measure of history, lines or bytes, by the account that wrote it. The account may be deleted. Derived
 * from the messages.
 *
 * To find the flooders without a scan of all accounts, it keeps a short list of candidates. Suppose history
 * has 800 lines, so that a flooder has more than 200. One scan finds the accounts with more than half of
 * that, the "floor" of 100, and any account that passes 100 later is added. The list then has every flooder
 * for as long as history has at least 400 lines.
 */
export class SenderUsage {
  #total = 0;
  #amounts = new Float64Array(INITIAL_CAPACITY);
  /** Includes every account with more than `#floor`. No result depends on its other members. */
  #candidates = new Set<AccountIndex>();
  /** Infinity while there is no usable list of candidates. */
  #floor = Infinity;

  /** Counts a change. `amount` may be negative. */
  add(sender: AccountIndex, amount: number): void {
    this.#total += amount;

    // Lines of operators, and imported lines without an account, have the sender 0.
    if (sender === 0) return;

    if (sender >= this.#amounts.length)
      this.#amounts = copyIntoLarger(this.#amounts, new Float64Array(2 * sender));
    this.#amounts[sender] = this.#of(sender) + amount;

    if (this.#of(sender) <= this.#floor) return;
    this.#candidates.add(sender);

    // With too many candidates, stop collecting them. The next call of `flooders` then scans all accounts.
    if (this.#candidates.size > MAX_CANDIDATES) this.#floor = Infinity;
  }

  isFlooder(sender: AccountIndex): boolean {
    return this.#of(sender) > this.#total * FLOOD_SHARE;
  }

  /** The flooders, the largest first. */
  flooders(): readonly AccountIndex[] {
    const mayMissFlooders = this.#floor > this.#total * FLOOD_SHARE;
    if (mayMissFlooders) this.#findCandidates();

    return [...this.#candidates]
      .filter((it) => this.isFlooder(it))
      .sort((a, b) => this.#of(b) - this.#of(a) || a - b);
  }

  #of(sender: AccountIndex): number {
    return this.#amounts[sender] ?? 0;
  }

  /** Scans all accounts. The result lasts until history has halved, or there are too many candidates. */
  #findCandidates(): void {
    countCopy(this.#amounts.length);
    this.#floor = (this.#total * FLOOD_SHARE) / 2;
    this.#candidates = new Set();
    for (let sender = accountIndex(1); sender < this.#amounts.length; sender++)
      if (this.#of(sender) > this.#floor) this.#candidates.add(sender);
  }
}
