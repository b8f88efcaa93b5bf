/*
 * Finds the replies to a message without reading any message. A reply's "parent" is the message in its
 * `about`, which is older and in the same conversation.
 *
 * The index is derived, and is in no snapshot. An entry depends only on its own stored line, so entries can
 * be added in any order, and the index is complete as soon as the messages are. No command reads it.
 */

import { meterFor } from '../../base/caches.ts';
import { countCopy, countEntries } from '../../base/work.ts';
import { NO_MESSAGE, accountIndex, messageId, type AccountIndex, type MessageId } from '../ids.ts';
import { addToHeap, takeLowest } from './containers/min-heap.ts';
import { FLAG, isText, type LineHead } from './messages/message-codec.ts';

/** The offsets of an entry's cells. Entries are sorted by parent, and then by ID. */
const PARENT = 0;
const ID = 1;
/** Holds the account's index plus one, or `NO_AUTHOR`. Index 0 is taken by imported authors. */
const AUTHOR = 2;
const CELLS = 3;
const NO_AUTHOR = 0;

const PAGE_ENTRIES = 256;
/** Most replies are to recent messages, so the last page keeps more than half of its entries in a split. */
const KEPT_IN_LAST_PAGE = 192;
/** What V8 allocates for a page besides its cells. */
const PAGE_OVERHEAD_BYTES = 300;
const MAX_UINT32 = 2 ** 32 - 1;
/** The work that one search for an entry is counted as (`base/work.ts`). */
const SEARCH_UNITS = 10;

type ReplyHead = Pick<LineHead, 'kind' | 'sender' | 'about' | 'flags'>;

export interface Reply {
  readonly parent: MessageId;
  readonly id: MessageId;
  /** Null if the reply is deleted, or is only the second or a later file of a message. */
  readonly author: AccountIndex | null;
}

/** An edit also has an `about`, but is no reply. A deleted reply counts, as it may have replies itself. */
const isReply = ({ kind, about }: ReplyHead): boolean =>
  about !== NO_MESSAGE && (isText(kind) || kind === 'deleted');

/** The replies of all conversations, in sorted pages outside the JavaScript heap. */
export class ReplyIndex {
  /** No page is empty. */
  readonly #pages: Page[] = [];
  readonly #meter = meterFor(this, 'replies', 0);

  /** Records a line that was stored or rewritten, if it is a reply. */
  set(id: MessageId, head: ReplyHead): void {
    if (!isReply(head)) return;
    const { kind, about: parent, sender, flags } = head;
    const isCounted = isText(kind) && (flags & FLAG.continued) === 0;

    const at = this.#pageFor(parent, id);
    const page = this.#pages[at] ?? this.#addPage(at, new Page());
    const bytesBefore = page.bytes;
    page.set(parent, id, isCounted ? sender + 1 : NO_AUTHOR);
    this.#charge(page.bytes - bytesBefore);

    if (page.size < PAGE_ENTRIES) return;
    const isLast = at === this.#pages.length - 1;
    this.#addPage(at + 1, page.splitAt(isLast ? KEPT_IN_LAST_PAGE : PAGE_ENTRIES / 2));
  }

  /** Forgets a line that is removed. Its own replies stay, but no longer lead to its parent. */
  remove(id: MessageId, head: ReplyHead): void {
    if (!isReply(head)) return;
    const at = this.#pageFor(head.about, id);
    const page = this.#pages[at];
    page?.remove(head.about, id);

    // Without merging, a purge could leave a whole page for each reply that it spares.
    if (page?.size === 0) this.#removePage(at);
    else this.#mergeWithNext(at);
    this.#mergeWithNext(at - 1);
  }

  /** The oldest direct reply to `parent` whose ID is above `after`. */
  firstTo(parent: MessageId, after: number = parent): Reply | undefined {
    const at = this.#pageFor(parent, after + 1);
    const page = this.#pages[at];
    const reply = page?.replyAt(page.rowFor(parent, after + 1)) ?? this.#pages[at + 1]?.replyAt(0);
    return reply?.parent === parent ? reply : undefined;
  }

  /**
   * Yields the direct and indirect replies to a message, oldest first. The walk would miss some of the
   * replies that arrive while it pauses. So pass the newest ID at its start as `upTo`, where it ends.
   */
  *below(message: MessageId, upTo: MessageId): Generator<Reply, undefined> {
    // For each visited message, the heap has its oldest reply that was not visited yet.
    const pending: { readonly key: MessageId; readonly reply: Reply }[] = [];
    const add = (reply: Reply | undefined): void => reply && addToHeap(pending, { key: reply.id, reply });
    add(this.firstTo(message));

    for (let top = takeLowest(pending); top !== undefined && top.key <= upTo; top = takeLowest(pending)) {
      const { reply } = top;
      add(this.firstTo(reply.parent, reply.id));
      add(this.firstTo(reply.id));
      yield reply;
    }
  }

  /** The position of the last page that begins at or before this entry; 0 if there is none. */
  #pageFor(parent: number, id: number): number {
    countEntries(SEARCH_UNITS);
    let low = 0;
    let high = this.#pages.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#pages[middle]?.isBelow(0, parent, id + 1) === true) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  #mergeWithNext(at: number): void {
    const [page, next] = [this.#pages[at], this.#pages[at + 1]];
    if (page === undefined || next === undefined || page.size + next.size > PAGE_ENTRIES / 2) return;

    const bytesBefore = page.bytes;
    page.append(next);
    this.#charge(page.bytes - bytesBefore);
    this.#removePage(at + 1);
  }

  #addPage(at: number, page: Page): Page {
    countCopy(this.#pages.length - at);
    this.#pages.splice(at, 0, page);
    this.#charge(page.bytes);
    return page;
  }

  #removePage(at: number): void {
    countCopy(this.#pages.length - at);
    const [page] = this.#pages.splice(at, 1);
    this.#charge(-(page?.bytes ?? 0));
  }

  /** The index evicts nothing, so its limit is its size. The chat's limits on stored messages bound both. */
  #charge(bytes: number): void {
    this.#meter.bytes += bytes;
    this.#meter.limitBytes = this.#meter.bytes;
  }
}

/** Up to `PAGE_ENTRIES` sorted entries. The cells have 32 bits until an ID needs more. */
class Page {
  size = 0;
  #cells: Uint32Array | Float64Array = new Uint32Array(CELLS * PAGE_ENTRIES);

  get bytes(): number {
    return this.#cells.byteLength + PAGE_OVERHEAD_BYTES;
  }

  /** Whether the entry in this row sorts before the one with this parent and ID. */
  isBelow(row: number, parent: number, id: number): boolean {
    const ownParent = this.#cell(row, PARENT);
    return ownParent < parent || (ownParent === parent && this.#cell(row, ID) < id);
  }

  /** The row that has this entry, or at which it would be inserted. */
  rowFor(parent: number, id: number): number {
    let low = 0;
    let high = this.size;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.isBelow(middle, parent, id)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  replyAt(row: number): Reply | undefined {
    if (row >= this.size) return undefined;
    const author = this.#cell(row, AUTHOR);
    return {
      parent: messageId(this.#cell(row, PARENT)),
      id: messageId(this.#cell(row, ID)),
      author: author === NO_AUTHOR ? null : accountIndex(author - 1),
    };
  }

  /** Inserts an entry, or replaces its author. */
  set(parent: number, id: number, author: number): void {
    if (id > MAX_UINT32) this.#widen();

    const row = this.rowFor(parent, id);
    if (!this.#has(row, id)) {
      this.#cells.copyWithin(CELLS * (row + 1), CELLS * row, CELLS * this.size);
      this.size += 1;
    }

    this.#cells[CELLS * row + PARENT] = parent;
    this.#cells[CELLS * row + ID] = id;
    this.#cells[CELLS * row + AUTHOR] = author;
  }

  remove(parent: number, id: number): void {
    const row = this.rowFor(parent, id);
    if (!this.#has(row, id)) return;

    this.#cells.copyWithin(CELLS * row, CELLS * (row + 1), CELLS * this.size);
    this.size -= 1;
  }

  /** Moves the entries from this row on to a new page. */
  splitAt(row: number): Page {
    const rest = new Page();
    rest.append(this, row);
    this.size = row;
    return rest;
  }

  /** Copies another page's entries, from the row `from` on, behind this one's. */
  append(other: Page, from = 0): void {
    if (other.#cells instanceof Float64Array) this.#widen();
    this.#cells.set(other.#cells.subarray(CELLS * from, CELLS * other.size), CELLS * this.size);
    this.size += other.size - from;
  }

  #has(row: number, id: number): boolean {
    return row < this.size && this.#cell(row, ID) === id;
  }

  #cell(row: number, offset: number): number {
    return this.#cells[CELLS * row + offset] ?? 0;
  }

  /** Each restore from a backup makes IDs continue hundreds of millions higher. */
  #widen(): void {
    if (this.#cells instanceof Uint32Array) this.#cells = new Float64Array(this.#cells);
  }
}
