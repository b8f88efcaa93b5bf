/*
 * Bounds and meters the memory of derived data: the indexes and caches that `memoryMB` does not count. Each
 * one has a `Meter`, and a node's status shows the sum of all meters in its process.
 * docs/reference/limits.md lists the main ones.
 *
 * Anybody can read that sum, so the size of an entry must not depend on what a message says.
 */

/** The memory of one index or cache, and its bound. Both are upper estimates of what V8 allocates. */
export interface Meter {
  readonly name: string;
  bytes: number;
  limitBytes: number;
  /** How many entries a `BoundedCache` has evicted for lack of space. */
  evicted: number;
}

const meters = new Set<Meter>();
/** Removes a meter once its index or cache has been garbage-collected. */
const collected = new FinalizationRegistry<Meter>((meter) => meters.delete(meter));

/** Creates the meter of an index or cache. It counts until `holder` is garbage-collected. */
export function meterFor(holder: object, name: string, limitBytes: number): Meter {
  const meter = { name, bytes: 0, limitBytes, evicted: 0 };
  meters.add(meter);
  collected.register(holder, meter);
  return meter;
}

/** The meters of this process, oldest first. */
export const allMeters = (): readonly Meter[] => [...meters];

/** Whose request added an entry, usually an account. Null in a cache whose entries belong to nobody. */
type Owner = number | string | null;

/** One owner's entries, least recently set first. */
interface Share<Key, Value> {
  readonly entries: Map<Key, { readonly value: Value; readonly bytes: number }>;
  bytes: number;
}

/** The memory of an empty `Share`. */
const SHARE_BYTES = 400;

/**
 * What an owner's share costs besides its entries. It is charged with the first entry, and freed with the
 * last.
 */
const overheadOf = (owner: Owner): number => (owner === null ? 0 : SHARE_BYTES);

/**
 * A map with a bound in bytes. When it is full, an owner with more than an even share loses its own least
 * recently set entries. So one account cannot evict the entries of an account that has fewer.
 *
 * For example, ann has 90 entries and bob 10, all of one size, and the cache is full. Whichever of them adds
 * an entry, ann loses her oldest.
 */
export class BoundedCache<Key, Value> {
  readonly #meter: Meter;
  readonly #bytesOf: (value: Value, key: Key) => number;
  readonly #onEvicted: ((value: Value) => void) | undefined;
  readonly #shares = new Map<Owner, Share<Key, Value>>();

  /**
   * @param bytesOf the memory of an entry, including its key and about 100 bytes for its slot.
   * @param onEvicted gets each value that is removed for lack of space.
   */
  constructor(
    name: string,
    limitBytes: number,
    bytesOf: (value: Value, key: Key) => number,
    onEvicted?: (value: Value) => void,
  ) {
    this.#meter = meterFor(this, name, limitBytes);
    this.#bytesOf = bytesOf;
    this.#onEvicted = onEvicted;
  }

  get(key: Key, owner: Owner = null): Value | undefined {
    return this.#shares.get(owner)?.entries.get(key)?.value;
  }

  /**
   * Makes this the owner's newest entry, unless it alone exceeds the bound. Its size is measured only now, so
   * call this again after changing a value.
   */
  set(key: Key, value: Value, owner: Owner = null): void {
    this.delete(key, owner);
    const bytes = this.#bytesOf(value, key);
    if (bytes + overheadOf(owner) > this.#meter.limitBytes) return;

    const share = this.#shares.get(owner) ?? { entries: new Map(), bytes: 0 };
    const isFirstEntry = share.entries.size === 0;
    this.#charge(share, isFirstEntry ? bytes + overheadOf(owner) : bytes);
    share.entries.set(key, { value, bytes });
    this.#shares.set(owner, share);

    while (this.#meter.bytes > this.#meter.limitBytes) {
      this.#evictOldestOf(this.#ownerToShrink(owner, share));
    }
  }

  /** Returns whether the entry existed. */
  delete(key: Key, owner: Owner = null): boolean {
    const share = this.#shares.get(owner);
    const entry = share?.entries.get(key);
    if (share === undefined || entry === undefined) return false;

    share.entries.delete(key);
    const wasLastEntry = share.entries.size === 0;
    const freedBytes = wasLastEntry ? entry.bytes + overheadOf(owner) : entry.bytes;
    this.#charge(share, -freedBytes);
    if (wasLastEntry) this.#shares.delete(owner);
    return true;
  }

  /** Chooses who loses an entry after `owner` has added one. The new entry itself always stays. */
  #ownerToShrink(owner: Owner, share: Share<Key, Value>): Owner {
    const hasOlderEntry = share.entries.size > 1;
    const holdsAtLeastAverage = share.bytes * this.#shares.size >= this.#meter.bytes;
    return hasOlderEntry && holdsAtLeastAverage ? owner : this.#largeOwnerBesides(share);
  }

  #evictOldestOf(owner: Owner): void {
    const [oldest] = this.#shares.get(owner)?.entries ?? [];
    if (oldest === undefined) throw new Error('a cache above its limit has no entry to evict');

    const [key, { value }] = oldest;
    this.delete(key, owner);
    this.#meter.evicted += 1;
    this.#onEvicted?.(value);
  }

  #charge(share: Share<Key, Value>, bytes: number): void {
    share.bytes += bytes;
    this.#meter.bytes += bytes;
  }

  /**
   * Finds another owner whose share is at least the average of all shares but `own`. The owners that the
   * search skips move to the end of the map, so that the next search does not begin with them again.
   */
  #largeOwnerBesides(own: Share<Key, Value>): Owner {
    const otherOwners = this.#shares.size - 1;
    const bytesOfOthers = this.#meter.bytes - own.bytes;
    for (const [owner, share] of this.#shares) {
      if (share !== own && share.bytes * otherOwners >= bytesOfOthers) return owner;

      // A map keeps the order of insertion.
      this.#shares.delete(owner);
      this.#shares.set(owner, share);
    }
    throw new Error('a full cache has no entries');
  }
}
