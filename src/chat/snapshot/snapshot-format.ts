import { ConversationScalars, Hour } from '../state/conversation-tables.ts';
import { Pair, Room } from '../state/conversation.ts';
import { PeopleScalars } from '../state/people.ts';
import { Account, Client, Connection } from '../state/records.ts';

/**
 * A snapshot is a stream of items, cut into pieces of 32 KiB without regard to where an item ends. An item is its length
 * in bytes and then its bytes: a kind, and the fields of that kind. What can be derived from other items is not in it
 * (sessions, indexes, counts), so that a snapshot can hardly contradict itself. In this order:
 *
 *     head                             format, rules, limits, counters, hash
 *     account*
 *     (conversations clock* hour* blocks* (pair | room place*)*)?    from format 4 on
 *     (people record*)?                                              from format 5 on; records: those of `StoredTables`
 *     records*                         all messages that are stored, many in an item, in no particular order, as they lie in memory (`state/message-memory.ts`)
 *     (mailbox kept*)*                 kept, held: IDs, many in an item
 *     (client device? (result held*)*)*    held: what a `collected` result carries
 *     (node (connection inFlight*)*)*
 *     end
 *
 * The head's hash is that of the state as it was frozen: what is rebuilt must have the same. A message counts in it with the digest that its record bears: the checksums of the pieces cover its text.
 */
export const FORMAT = 3;

/** The same with conversations: written by a state that has them. Which messages are theirs, the messages say. */
export const WITH_CONVERSATIONS = 4;

/** The same with people: written by a state that knows of them. */
export const WITH_PEOPLE = 5;

/** The same with margins and what came with them: written by a state that goes by the rules that know them. */
export const WITH_MARGINS = 6;
/** The version of the rules that introduced these items. */
export const FIRST_WITH_MARGINS = 4;

/** The same with talks, app passwords, company logins and mail, and with what imports and operators of rooms store. */
export const WITH_APPS = 7;
export const FIRST_WITH_APPS = 5;

/** The same with flags on lines, and the records and fields of version 6 of the rules. */
export const WITH_FLAGS = 8;

/** Half of what a piece may be: it is made, and taken in, in a millisecond or two. */
export const PIECE_BYTES = 32 * 1_024;

/** An item of many messages or IDs ends when it has so many bytes. */
export const GATHERED_BYTES = 8 * 1_024;

/** Far longer than any real item. A longer one is damage, and is refused at once. */
const MAX_ITEM_BYTES = 16 * 1_024 * 1_024;

/** 12 was something else before format 3. */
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
  place: 20,
  device: 21,
  people: PeopleScalars.item,
} as const;

/** These bytes are not a state that this program can restore. Nothing was changed by them. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';
  readonly code = 'CHAT_SNAPSHOT';

  constructor(what: string, options?: ErrorOptions) {
    super(`the snapshot of the chat cannot be restored: ${what}`, options);
  }
}

/** An item lies in these bytes, from `start` to before `end`; it is good until the call returns. */
type ItemVisitor = (bytes: Uint8Array, start: number, end: number) => void;

const FIRST_CAPACITY = 64 * 1_024;

/** Finds the items in pieces that were cut anywhere. */
export class ItemSplitter {
  readonly #visit: ItemVisitor;
  /** The beginning of an incomplete item, with its length. The buffer is reused, to spare the garbage collector. */
  #held = new Uint8Array(FIRST_CAPACITY);
  #heldBytes = 0;
  /** How many bytes of it there must be before it is worth looking again. */
  #neededBytes = 0;
  /** Where the item begins whose length was read last. */
  #start = 0;

  /** `visit`: called with each item, in order, as soon as it is complete. */
  constructor(visit: ItemVisitor) {
    this.#visit = visit;
  }

  /** Nothing of an item is left over. */
  get isEmpty(): boolean {
    return this.#heldBytes === 0;
  }

  /** Throws a `SnapshotError` for a length that cannot be, and what the visitor throws. */
  add(piece: Uint8Array): void {
    let at = this.#completeCut(piece);
    while (at < piece.length) {
      const end = this.#endOf(piece, at, piece.length);
      if (end === null || end > piece.length) {
        this.#hold(piece.subarray(at));
        this.#neededBytes = end === null ? this.#heldBytes + 1 : end - at;
        return;
      }
      this.#visit(piece, this.#start, end);
      at = end;
    }
  }

  /** Takes what is missing of an item that the last piece cut off. Returns where the next one begins. */
  #completeCut(piece: Uint8Array): number {
    let at = 0;
    while (this.#heldBytes > 0 && at < piece.length) {
      const to = Math.min(piece.length, at + this.#neededBytes - this.#heldBytes);
      this.#hold(piece.subarray(at, to));
      at = to;
      if (this.#heldBytes === this.#neededBytes) this.#lookAgain();
    }
    return at;
  }

  #lookAgain(): void {
    const bytes = this.#heldBytes;
    const end = this.#endOf(this.#held, 0, bytes);
    if (end === bytes) {
      this.#heldBytes = 0;
      this.#visit(this.#held, this.#start, end);
    } else this.#neededBytes = end ?? bytes + 1;
  }

  /** Takes a copy. Room doubles with what is really there, whatever a length claims. */
  #hold(part: Uint8Array): void {
    const bytes = this.#heldBytes + part.length;
    if (bytes > this.#held.length) {
      const larger = new Uint8Array(2 * bytes);
      larger.set(this.#held.subarray(0, this.#heldBytes));
      this.#held = larger;
    }
    this.#held.set(part, this.#heldBytes);
    this.#heldBytes = bytes;
  }

  /** Reads the length that stands here, and notes where the item begins. Returns where it ends; null if the length is not whole. */
  #endOf(bytes: Uint8Array, at: number, end: number): number | null {
    let length = 0;
    for (let i = 0; i < 4; i++) {
      const byte = at + i < end ? bytes[at + i] : undefined;
      if (byte === undefined) return null;
      length |= (byte & 0x7f) << (7 * i);
      if (byte >= 0x80) continue;
      if (length === 0 || length > MAX_ITEM_BYTES) break;
      this.#start = at + i + 1;
      return this.#start + length;
    }
    throw new SnapshotError('an item has an impossible length');
  }
}
