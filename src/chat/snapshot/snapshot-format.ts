/*
 * The layout of the chat's snapshots, and `ItemSplitter`, which finds the items in one that is being read.
 *
 * A snapshot is a stream of items, cut into pieces of 32 KiB regardless of item boundaries. An item is its
 * length in bytes, a kind, and the fields of that kind. Derived data (sessions, indexes, counts) is left out,
 * so that a snapshot can hardly contradict itself. The items come in this order:
 *
 *     head                             format, rules, limits, counters, hash
 *     account*
 *     (conversations clock* hour* blocks* (pair | room membership*)*)?    from format 4 on
 *     (people record*)?                from format 5 on; records: those of `StoredTables`
 *     records*                         all stored messages, many per item, unordered, in their memory
 *                                      layout (`state/messages/message-slab.ts`)
 *     (mailbox kept*)*                 kept, held: IDs, many in an item
 *     (client device? (result held*)*)*    held: what a `collected` result carries
 *     (node (connection inFlight*)*)*
 *     end
 *
 * The head holds the hash of the frozen state, which the restored state must match. A message enters that
 * hash with the digest stored in its record. Its text is covered by the checksums of the pieces.
 */

import { ConversationScalars, Hour } from '../state/conversation-tables.ts';
import { Pair, Room } from '../state/conversation.ts';
import { PeopleScalars } from '../state/people.ts';
import { Account, Client, Connection } from '../state/records.ts';
import { VERSIONS } from '../version-table.ts';

/** The formats that this program reads. Each version of the rules has one. */
export const OLDEST_FORMAT = Math.min(...VERSIONS.map((it) => it.snapshotFormat));
export const NEWEST_FORMAT = Math.max(...VERSIONS.map((it) => it.snapshotFormat));

/** Half of the largest piece that Raft accepts, so that writing or reading one takes a millisecond or two. */
export const PIECE_BYTES = 32 * 1_024;

/** An item of many messages or IDs ends once it reaches this size. */
export const ITEM_TARGET_BYTES = 8 * 1_024;

/** Far longer than any real item. A longer one is damage, and is refused at once. */
const MAX_ITEM_BYTES = 16 * 1_024 * 1_024;

/**
 * The kind byte of each item. `kept` lists the messages in a mailbox, `held` those that a client's stored
 * result carries, and `pair` is a direct conversation. Code 12 had another meaning before format 3.
 */
export const ITEM = {
  head: 1,
  account: Account.item,
  mailbox: 3,
  kept: 4,
  client: Client.item,
  result: 6,
  held: 7,
  node: 8,
  connection: Connection.item,
  inFlight: 10,
  end: 11,
  records: 13,
  conversations: ConversationScalars.item,
  clock: 15,
  hour: Hour.item,
  blocks: 17,
  pair: Pair.item,
  room: Room.item,
  membership: 20,
  device: 21,
  people: PeopleScalars.item,
} as const;

/** The snapshot is damaged, or this release cannot read it. The live state was not changed. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';
  readonly code = 'CHAT_SNAPSHOT';

  constructor(what: string, options?: ErrorOptions) {
    super(`the snapshot of the chat cannot be restored: ${what}`, options);
  }
}

/** Receives one item, from `start` to `end` (exclusive). The bytes are valid until the call returns. */
type ItemVisitor = (bytes: Uint8Array, start: number, end: number) => void;

/** The initial size of the splitter's buffer. */
const INITIAL_BUFFER_BYTES = 64 * 1_024;

/** Reassembles items from pieces that were cut at arbitrary offsets. */
export class ItemSplitter {
  readonly #visit: ItemVisitor;
  /**
   * The beginning of an incomplete item, including its length prefix. The buffer is reused, to spare the
   * garbage collector.
   */
  #buffer = new Uint8Array(INITIAL_BUFFER_BYTES);
  #bufferedBytes = 0;
  /** How many bytes must be buffered before the item is examined again. */
  #neededBytes = 0;
  /** The start offset of the item whose length was read last. */
  #itemStart = 0;

  /** `visit`: called with each item, in order, as soon as it is complete. */
  constructor(visit: ItemVisitor) {
    this.#visit = visit;
  }

  /** Whether no incomplete item is buffered. */
  get isEmpty(): boolean {
    return this.#bufferedBytes === 0;
  }

  /** Throws a `SnapshotError` for an impossible length, and passes on what the visitor throws. */
  add(piece: Uint8Array): void {
    let at = this.#completeBuffered(piece);
    while (at < piece.length) {
      const end = this.#readItemEnd(piece, at, piece.length);
      if (end === null || end > piece.length) {
        // The piece ends within this item. If even its length prefix is cut off, ask for one more byte at a
        // time. Otherwise wait for the whole item.
        this.#append(piece.subarray(at));
        this.#neededBytes = end === null ? this.#bufferedBytes + 1 : end - at;
        return;
      }

      this.#visit(piece, this.#itemStart, end);
      at = end;
    }
  }

  /** Completes the item that the previous piece cut off. Returns the offset of the next item. */
  #completeBuffered(piece: Uint8Array): number {
    let at = 0;
    while (this.#bufferedBytes > 0 && at < piece.length) {
      const to = Math.min(piece.length, at + this.#neededBytes - this.#bufferedBytes);
      this.#append(piece.subarray(at, to));
      at = to;
      if (this.#bufferedBytes === this.#neededBytes) this.#visitIfComplete();
    }
    return at;
  }

  /** Visits the buffered item if it is complete, and otherwise updates `#neededBytes`. */
  #visitIfComplete(): void {
    const bytes = this.#bufferedBytes;
    const end = this.#readItemEnd(this.#buffer, 0, bytes);
    if (end === bytes) {
      this.#bufferedBytes = 0;
      this.#visit(this.#buffer, this.#itemStart, end);
    } else this.#neededBytes = end ?? bytes + 1;
  }

  /**
   * Appends a copy to the buffer. The buffer grows with the bytes received, not with the length that the item
   * claims.
   */
  #append(part: Uint8Array): void {
    const bytes = this.#bufferedBytes + part.length;
    if (bytes > this.#buffer.length) {
      const larger = new Uint8Array(2 * bytes);
      larger.set(this.#buffer.subarray(0, this.#bufferedBytes));
      this.#buffer = larger;
    }
    this.#buffer.set(part, this.#bufferedBytes);
    this.#bufferedBytes = bytes;
  }

  /**
   * Reads the length prefix at `at`, a varint of up to four bytes, and sets `#itemStart`. Returns the item's
   * end offset; null if the prefix is incomplete.
   */
  #readItemEnd(bytes: Uint8Array, at: number, end: number): number | null {
    let length = 0;
    for (let i = 0; i < 4; i++) {
      const byte = at + i < end ? bytes[at + i] : undefined;
      if (byte === undefined) return null;
      // Each byte has seven bits of the length, the lowest first. Its high bit says that another follows.
      length |= (byte & 0x7f) << (7 * i);
      if (byte >= 0x80) continue;
      if (length === 0 || length > MAX_ITEM_BYTES) break;
      this.#itemStart = at + i + 1;
      return this.#itemStart + length;
    }
    throw new SnapshotError('an item has an impossible length');
  }
}
