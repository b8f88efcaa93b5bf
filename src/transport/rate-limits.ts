/* The limits that all transports use: on one client's rate, on the rate for each key, and on shared slots. */

import { BoundedCache } from '../base/caches.ts';
import { MIB } from '../base/units.ts';

/**
 * A rate limit with a sustained rate (`perSecond`) and a burst (`atOnce`). Changes take effect immediately,
 * also for clients that are being throttled.
 */
export interface RateLimit {
  readonly perSecond: number;
  readonly atOnce: number;
}

/** Tracks one client's use of a rate limit. */
export class TokenBucket {
  readonly #limit: RateLimit;
  /** Tokens used. The number decays at the sustained rate. */
  #used = 0;
  #refilledAtMs: number;

  constructor(limit: RateLimit, nowMs: number) {
    this.#limit = limit;
    this.#refilledAtMs = nowMs;
  }

  /** Refills the bucket, and returns true if no token is available. */
  isEmpty(nowMs: number): boolean {
    const { perSecond, atOnce } = this.#limit;
    this.#used = Math.max(0, this.#used - ((nowMs - this.#refilledAtMs) / 1_000) * perSecond);
    this.#refilledAtMs = nowMs;
    return atOnce - this.#used < 1;
  }

  /** Takes tokens. The bucket can go into debt, which must be refilled first. */
  take(tokens = 1): void {
    this.#used += tokens;
  }
}

/** The memory of one `KeyedRateLimiter`. At about 300 bytes a key, it fits 10,000 addresses. */
const MAX_BYTES = 3 * MIB;

/** A rate limiter with one token bucket per key, such as an address. It keeps a bounded number of keys. */
export class KeyedRateLimiter {
  readonly #limit: RateLimit;
  /** When the map is full, the least recently used key is dropped. */
  readonly #buckets = new BoundedCache<string, TokenBucket>(
    'HTTP rate limits',
    MAX_BYTES,
    (_, key) => 300 + key.length,
  );

  constructor(atOnce: number, perSecond: number) {
    this.#limit = { atOnce, perSecond };
  }

  isLimited(key: string, nowMs: number): boolean {
    return this.#buckets.get(key)?.isEmpty(nowMs) === true;
  }

  /** Takes tokens from the key's bucket, which can go into debt. */
  consume(key: string, nowMs: number, tokens = 1): void {
    const bucket = this.#buckets.get(key) ?? new TokenBucket(this.#limit, nowMs);
    bucket.take(tokens);
    this.#buckets.set(key, bucket);
  }

  /** Refunds the token that `consume` took. */
  refund(key: string): void {
    this.#buckets.get(key)?.take(-1);
  }
}

/**
 * A fixed number of slots, shared fairly. A `holder`, such as a socket, occupies one slot on behalf of an
 * `owner`, such as an IP address. An owner can take any number while some are free. When all are in use, the
 * caller evicts from the owner with the most, so one address cannot lock out the others.
 */
export class FairSlots<Holder> {
  readonly #capacity: number;
  readonly #byOwner = new Map<string, Set<Holder>>();
  #size = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  get isFull(): boolean {
    return this.#size >= this.#capacity;
  }

  /** The number of slots that this owner holds. */
  countOf(owner: string): number {
    return this.#byOwner.get(owner)?.size ?? 0;
  }

  take(owner: string, holder: Holder): void {
    this.#byOwner.getOrInsert(owner, new Set()).add(holder);
    this.#size += 1;
  }

  /** Frees a slot. Call it once for each `take`. */
  release(owner: string, holder: Holder): void {
    const holders = this.#byOwner.get(owner);
    if (holders?.delete(holder) !== true) return;
    this.#size -= 1;
    if (holders.size === 0) this.#byOwner.delete(owner);
  }

  /**
   * Returns the slot to evict, which is the oldest one of the owner with the most slots; undefined if none is
   * taken.
   */
  nextToEvict(): { readonly holder: Holder; readonly owner: string; readonly count: number } | undefined {
    let owner = '';
    let largest: ReadonlySet<Holder> = new Set();
    for (const [candidate, holders] of this.#byOwner)
      if (holders.size > largest.size) {
        owner = candidate;
        largest = holders;
      }

    // A set keeps the order of insertion, so its first holder is the oldest.
    const [holder] = largest;
    return holder === undefined ? undefined : { holder, owner, count: largest.size };
  }
}
