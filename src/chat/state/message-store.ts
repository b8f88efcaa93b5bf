import type { Message } from './result.ts';
import type { BytesInPlace, TextInPlace } from '../bytes/byte-writer.ts';
import {
  decodeLine,
  decodeLineHead,
  decodeMessage,
  type LineHead,
  type StoredLine,
} from './message-codec.ts';
import { messageId, type MessageId } from '../ids.ts';
import type { ColdStore } from '../../base/cold-store.ts';
import { ColdMessages } from './cold-messages.ts';
import { MessageHeap, type FrozenSlabs } from './message-heap.ts';
import { MessageIndex, isWaiting, placeOf, slabOf, type FrozenIndex } from './message-index.ts';
import { newSlabRecord, readRecord, type MessageSlab, type SlabRecord } from './message-slab.ts';
import type { Fact } from '../declare/state-hash.ts';

/** Records are read together up to about so many bytes. */
const RUN_BYTES = 8 * 1_024;
/** How many cold slabs a snapshot reads ahead. */
const SLABS_AHEAD = 8;
/** What a page of the index takes in memory at most, besides its messages. Commands are decided by it, so only new rules may change it. */
const PAGE_BYTES = 1_500;
/** What a message takes at most besides the bytes of its text, and three for each letter of its sender's name. */
const MAX_BYTES = 64;

/**
 * All stored messages, under their IDs, which grow by one with each. They lie as bytes in large slabs outside of the heap, with an
 * index above them: a million messages are no work for the garbage collector. Freezing takes the same short time for any number; of
 * the index, a page is copied before its first change after that, and of the messages nothing.
 */
export class MessageStore {
  readonly #index = new MessageIndex();
  readonly #heap: MessageHeap;
  /** Reads and maintains the messages that are not in memory. */
  readonly cold: ColdMessages;
  #length = 0;
  #live = 0;
  #latestBytes = 0;

  /** @param store holds old messages; with null, all stay in memory. No result depends on it, but any read of a message may block on it, or throw. */
  constructor(store: ColdStore | null = null) {
    this.#heap = new MessageHeap(this.#index, store);
    this.cold = new ColdMessages(this.#index, this.#heap, store);
  }

  /** How many messages there ever were: the last one's ID. */
  get length(): number {
    return this.#length;
  }

  /** How many of them are still stored. */
  get live(): number {
    return this.#live;
  }

  /** What its index takes in memory. The same for any two stores with the same messages. */
  get chunkBytes(): number {
    return this.#index.pages * PAGE_BYTES;
  }

  /** What its messages take in memory and in the cold store on this replica, those included that were removed and have not been let go. */
  get heapBytes(): number {
    return this.#heap.bytes;
  }

  get(id: MessageId): Message | undefined {
    const bytes = this.bytesOf(id);
    return bytes === undefined ? undefined : decodeMessage(id, bytes);
  }

  /** The bytes of a stored message, as `encodeMessage` gives them, where they lie. To be used at once. */
  bytesOf(id: MessageId): BytesInPlace | undefined {
    const spot = this.#index.find(id);
    return this.#heap.at(slabOf(spot))?.bytesAt(placeOf(spot));
  }

  /** Like `bytesOf`, but the bytes stay as they are, whatever becomes of the message. */
  bytesToKeep(id: MessageId): BytesInPlace | undefined {
    const spot = this.#index.find(id);
    return this.#heap.at(slabOf(spot))?.bytesToKeep(placeOf(spot));
  }

  has(id: MessageId): boolean {
    return this.#index.find(id) !== 0;
  }

  /** The message with this ID as its conversation has it; undefined if it is not stored, or belongs to none. */
  line(id: MessageId): StoredLine | undefined {
    const bytes = this.bytesOf(id);
    return bytes === undefined ? undefined : (decodeLine(id, bytes) ?? undefined);
  }

  /** Only its head. */
  lineHead(id: MessageId): LineHead | undefined {
    const bytes = this.bytesOf(id);
    return bytes === undefined ? undefined : (decodeLineHead(bytes) ?? undefined);
  }

  /** Whether this is a message of a conversation that was not received yet. */
  isWaiting(id: MessageId): boolean {
    return isWaiting(this.#index.find(id));
  }

  /** Marks whether a stored message of a conversation was not received yet. */
  mark(id: MessageId, state: 'waiting' | 'received'): void {
    this.#index.mark(id, state);
  }

  /** Marks a line as not received. Returns false if it is not stored, or is marked already. */
  beginWaiting(id: MessageId): boolean {
    return this.#index.beginWaiting(id) !== 0;
  }

  /** This ID, or a higher one if nothing between them is stored. */
  passGone(id: MessageId): MessageId {
    return this.#index.passGone(id);
  }

  /** Stores the next message, whose ID is one above the last. Gives its fact, to be used at once. */
  append(from: string, wallTimeMs: number, text: TextInPlace): Fact {
    return this.#append(null, from, wallTimeMs, text, 'received');
  }

  /** The same for a message that belongs to a conversation. */
  appendLine(
    head: LineHead,
    from: string,
    wallTimeMs: number,
    text: TextInPlace,
    state: 'waiting' | 'received',
  ): Fact {
    return this.#append(head, from, wallTimeMs, text, state);
  }

  /** What the message that was stored last takes in memory. */
  get latestBytes(): number {
    return this.#latestBytes;
  }

  /** The fact that a stored message is, to be used at once. */
  factOf(id: MessageId): Fact | undefined {
    const spot = this.#index.find(id);
    return this.#heap.at(slabOf(spot))?.fact(placeOf(spot));
  }

  /** Writes a stored message anew, under its ID. Gives its new fact, to be used at once. */
  rewrite({ id, from, wallTimeMs, ...head }: Omit<StoredLine, 'text'>, text: TextInPlace): Fact {
    const spot = this.#index.find(id);
    const slab = this.#roomFor(from, text);
    this.#index.move(id, this.#heap.newest, slab.usedBytes);
    const fact = slab.write(id, head, from, wallTimeMs, text);
    this.#heap.discard(slabOf(spot), placeOf(spot));
    return fact;
  }

  /** Of an empty store: there were so many messages, and those that are still stored follow by `fillRun`. */
  extendTo(length: number): void {
    this.#length = length;
    this.#index.extendTo(length);
  }

  /** How many messages are stored from one ID to below another. */
  countBetween(from: number, below: number): number {
    return this.#index.countBetween(from, below);
  }

  /** The highest ID that is stored; 0 if there is none. */
  get newest(): MessageId | 0 {
    return this.#index.newest;
  }

  /** The next message has an ID that is higher by so many. */
  skip(count: number): void {
    this.#index.skip(this.#length, this.#length + count);
    this.#length += count;
  }

  /**
   * Stores messages whose records lie one behind the other, as `FrozenMessages.runs` gave them. Each is shown to `accept` before it is stored, with its fact,
   * to be used at once. What `accept` throws, or an `UnreadableBytesError` for what are no records, leaves the store unusable.
   */
  fillRun(records: BytesInPlace, accept: (record: Readonly<SlabRecord>, fact: Fact) => void): void {
    const slab = this.#heap.slabFor(records.end - records.start);
    const record = newSlabRecord();
    let at = slab.usedBytes;
    slab.append(records);
    for (let next = at; at < slab.usedBytes; at = next) {
      next = slab.read(at, record);
      accept(record, slab.fact(at));
      this.#note(record.id, at);
    }
  }

  /** Removes a message. Returns its fact, to be used at once. */
  remove(id: MessageId): Fact | undefined {
    const spot = this.#index.find(id);
    const [number, at] = [slabOf(spot), placeOf(spot)];
    const slab = this.#heap.at(number);
    if (slab === undefined) return undefined;
    this.#index.remove(id, this.#length);
    this.#heap.discard(number, at);
    this.#live -= 1;
    this.#empty(this.#heap.mostWasteful);
    return slab.fact(at);
  }

  /** An immutable view of the present messages. */
  freeze(): FrozenMessages {
    return new FrozenMessages(this.#index.freeze(), this.#heap.freeze(), this.#length);
  }

  #append(
    head: LineHead | null,
    from: string,
    wallTimeMs: number,
    text: TextInPlace,
    state: 'waiting' | 'received',
  ): Fact {
    this.#length += 1;
    this.#live += 1;
    const id = messageId(this.#length);
    const slab = this.#roomFor(from, text);
    this.#index.add(id, this.#heap.newest, slab.usedBytes, state);
    const fact = slab.write(id, head, from, wallTimeMs, text);
    this.#latestBytes = fact.bytes;
    return fact;
  }

  #roomFor(from: string, text: TextInPlace): MessageSlab {
    return this.#heap.slabFor(MAX_BYTES + 3 * from.length + text.end - text.start);
  }

  #note(id: MessageId, at: number): void {
    this.#index.add(id, this.#heap.newest, at);
    this.#live += 1;
  }

  /** Moves a slab's remaining messages elsewhere. The slab is freed with the last one. */
  #empty(number: number): void {
    const slab = this.#heap.at(number)?.loadSync();
    if (slab === undefined) return;
    const record = newSlabRecord();
    for (let at = 0, next = 0; at < slab.usedBytes; at = next) {
      next = slab.read(at, record);
      const { id, start, end } = record;
      if (!this.#index.liesAt(id, number, at)) continue;
      const to = this.#heap.slabFor(end - start);
      this.#index.move(id, this.#heap.newest, to.usedBytes);
      // With its digest: the state's hash holds that one.
      to.append(slab.part(at, next));
      this.#heap.discard(number, at);
    }
  }
}

/** A version of a `MessageStore` that no longer changes. */
export class FrozenMessages {
  readonly length: number;
  readonly #index: FrozenIndex;
  readonly #slabs: FrozenSlabs;

  constructor(index: FrozenIndex, slabs: FrozenSlabs, length: number) {
    this.#index = index;
    this.#slabs = slabs;
    this.length = length;
  }

  get chunkBytes(): number {
    return this.#index.pages * PAGE_BYTES;
  }

  /**
   * The records of all messages as they lie in memory, not copied, many at a time: any other order would look for each on a page of its own.
   * Good until the next ones are asked for.
   */
  *runs(): Generator<BytesInPlace> {
    const reader = new RunReader(this.#index, this.#slabs, this.length);
    for (let run = reader.next(); run !== null; run = reader.next()) yield run;
  }

  /** Whether this is a message of a conversation that was not received yet. */
  isWaiting(id: MessageId): boolean {
    return isWaiting(this.#index.find(id));
  }

  /** In no particular order. */
  *values(): Generator<Message> {
    for (const record of this.records()) yield decodeMessage(record.id, record);
  }

  /** The same as they are stored. One object serves all, one after the other. */
  *records(): Generator<Readonly<SlabRecord>> {
    const record = newSlabRecord();
    for (const { view, start, end } of this.runs())
      for (let at = start; at < end;) {
        at = readRecord(view, at, end, record);
        yield record;
      }
  }
}

/** Finds the records of stored messages that lie one behind the other. */
class RunReader {
  readonly #index: FrozenIndex;
  readonly #slabs: FrozenSlabs;
  readonly #length: number;
  readonly #record = newSlabRecord();
  /** Cold slabs that were read ahead, by their numbers; null while the read is running. */
  readonly #ahead = new Map<number, MessageSlab | null>();
  #slab: MessageSlab | undefined;
  #number = 0;
  #at = 0;

  constructor(index: FrozenIndex, slabs: FrozenSlabs, length: number) {
    this.#index = index;
    this.#slabs = slabs;
    this.#length = length;
  }

  /** The next records that lie together, at least one; null behind the last one. */
  next(): BytesInPlace | null {
    for (; this.#number < this.#slabs.length; this.#advance()) {
      const slab = this.#slab;
      if (slab === undefined) continue;
      this.#skip(slab, 'removed', Infinity);
      const start = this.#at;
      this.#skip(slab, 'stored', start + RUN_BYTES);
      if (this.#at > start) return slab.part(start, this.#at);
    }
    return null;
  }

  /** Goes on to the next slab. Blocks on the disk only if the read ahead has not finished. */
  #advance(): void {
    const number = (this.#number += 1);
    const loaded = this.#ahead.get(number);
    if (loaded !== null) this.#ahead.delete(number);
    this.#slab = loaded ?? this.#slabs[number]?.loadSync();
    this.#at = 0;
    const later = number + SLABS_AHEAD;
    const slab = this.#slabs[later];
    if (slab === undefined || slab.cold === null || this.#ahead.size >= SLABS_AHEAD) return;
    this.#ahead.set(later, null);
    slab.load((it) => (later > this.#number ? this.#ahead.set(later, it) : this.#ahead.delete(later)));
  }

  /** Goes on to the first record that is not such, or that begins at `end` or behind it. */
  #skip(slab: MessageSlab, which: 'stored' | 'removed', end: number): void {
    const record = this.#record;
    while (this.#at < Math.min(end, slab.usedBytes)) {
      const next = slab.read(this.#at, record);
      const isStored = record.id <= this.#length && this.#index.liesAt(record.id, this.#number, this.#at);
      if (isStored !== (which === 'stored')) return;
      this.#at = next;
    }
  }
}
