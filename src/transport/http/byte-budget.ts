/*
 * Bounds the memory that requests hold while they wait, for each owner and in total. The caller chooses the
 * owner, such as the sender's address.
 */

export interface ByteLimits {
  readonly perOwner: number;
  readonly total: number;
}

/** The bytes of one request or connection. */
export interface Claim {
  /**
   * Sets the size. If that exceeds a limit, claims are evicted. Those may be other claims that are not
   * pinned, and this claim itself, pinned or not.
   */
  resize(bytes: number): void;
  /** Set while an eviction would not free the memory. Other claims then cannot evict this one. */
  isPinned: boolean;
  /** Frees the bytes for good. */
  release(): void;
}

interface Entry extends Claim {
  bytes: number;
  readonly onEvicted: () => void;
}

/** The claims of one owner. */
interface Share {
  /** Oldest first. */
  readonly entries: Set<Entry>;
  bytes: number;
}

/**
 * When a limit is exceeded, the owner with the most bytes loses its largest claim. So a flood displaces
 * itself, and a small request gets through even if it has the same owner as a flood of large ones.
 */
export class ByteBudget {
  readonly #limits: ByteLimits;
  readonly #shares = new Map<string, Share>();
  #bytes = 0;

  constructor(limits: ByteLimits) {
    this.#limits = limits;
  }

  /**
   * Creates an empty claim.
   * @param onEvicted must drop the bytes. The claim is already released.
   */
  claim(owner: string, onEvicted: () => void): Claim {
    const share = this.#shares.get(owner) ?? { entries: new Set(), bytes: 0 };

    // A claim that has left its share is released, and further calls do nothing.
    const entry: Entry = {
      bytes: 0,
      isPinned: false,
      onEvicted,
      resize: (bytes) => {
        if (!share.entries.has(entry)) return;
        this.#setBytes(share, entry, bytes);
        this.#makeRoom(share, entry);
      },
      release: () => {
        if (!share.entries.delete(entry)) return;
        this.#setBytes(share, entry, 0);
        if (share.entries.size === 0) this.#shares.delete(owner);
      },
    };

    share.entries.add(entry);
    this.#shares.set(owner, share);
    return entry;
  }

  #setBytes(share: Share, entry: Entry, bytes: number): void {
    const growth = bytes - entry.bytes;
    share.bytes += growth;
    this.#bytes += growth;
    entry.bytes = bytes;
  }

  /**
   * Evicts claims until both limits hold again, after the claim `grown` of the share `own` was resized. The
   * limits held before that, so this ends at the latest when it has evicted `grown` itself.
   */
  #makeRoom(own: Share, grown: Entry): void {
    const { perOwner, total } = this.#limits;
    while (own.bytes > perOwner || this.#bytes > total) {
      // An owner over its own limit must make room itself. Over the total, any owner may have to.
      const shares = own.bytes > perOwner ? [own] : [...this.#shares.values()];
      const evictable = ({ entries }: Share): Entry[] =>
        [...entries].filter((entry) => !entry.isPinned || entry === grown);

      const share = largestOf(shares.filter((it) => evictable(it).length > 0));
      const victim = largestOf(evictable(share));
      victim.release();
      victim.onEvicted();
    }
  }
}

/** Returns the first of the largest. */
const largestOf = <Sized extends { readonly bytes: number }>(all: readonly Sized[]): Sized =>
  all.reduce((largest, other) => (other.bytes > largest.bytes ? other : largest));
