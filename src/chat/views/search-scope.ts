/*
 * The conversations that a search covers. Each has a list of the IDs of its lines. A search can skip a slab
 * (a block of stored messages) if none of those IDs is in its range. This reads no text, so it reveals none.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { countEntries } from '../../base/work.ts';
import { NO_MESSAGE, type ConversationIndex, type MessageId, type MessageIdOrNone } from '../ids.ts';
import { budgets } from '../state/budgets.ts';
import type { SearchedSlab } from '../state/messages/slab-search.ts';
import type { MessageReader } from './message-reader.ts';

/** `lineIn` looks at no more conversations than this, which bounds its work for a user with many. */
const MAX_TRIES = 8;

export class SearchScope {
  /** How many lines the conversations have, including hidden ones. */
  lineCount = 0;
  /** No line below this ID is readable. */
  #firstId = Infinity;
  readonly #reader: MessageReader;
  readonly #conversations: ConversationIndex[] = [];
  /** The position in `#conversations` of the one that `lineIn` tries next. */
  #nextToTry = 0;

  private constructor(reader: MessageReader) {
    this.#reader = reader;
  }

  /** @param only null for all of the reader's conversations. */
  static *of(reader: MessageReader, only: ConversationIndex | null): Pausing<SearchScope> {
    const scope = new SearchScope(reader);

    // The list may change during a yield, so it is copied.
    for (const index of only === null ? (yield* reader.conversations()).slice() : [only]) {
      while (reader.turn.isOver()) yield;
      countEntries(1);
      const access = reader.accessTo(index);
      const { size, first } = reader.state.conversations.lines.of(index);
      if (access === null || first === undefined) continue;

      scope.#conversations.push(index);
      scope.lineCount += size;
      scope.#firstId = Math.min(scope.#firstId, Math.max(first, access.readsFrom));
    }
    return scope;
  }

  /** The IDs of all lines, in batches. */
  *batches(): Generator<readonly MessageId[]> {
    for (const index of this.#conversations)
      for (let below = Infinity; ;) {
        const ids = this.#reader.state.conversations.lines.of(index).before(below, budgets.batchLines);
        yield ids;
        if (ids.length < budgets.batchLines) break;
        below = Math.min(...ids);
      }
  }

  /** Finds a line of the scope in the slab's range of IDs. Returns `unknown` if it gave up before the end. */
  *lineIn({ range }: SearchedSlab): Pausing<MessageId | 'none' | 'unknown'> {
    if (range.highest.id < this.#firstId) return 'none';
    const { length } = this.#conversations;

    // The conversation that had a line in the last slab is tried first, because it usually has one here too.
    for (let tries = Math.min(length, MAX_TRIES); tries > 0; tries -= 1) {
      while (this.#reader.turn.isOver()) yield;
      const id = this.#lastLineIn(range, this.#conversations[this.#nextToTry]);
      if (id !== NO_MESSAGE) return id;
      this.#nextToTry = (this.#nextToTry + 1) % length;
    }
    return length > MAX_TRIES ? 'unknown' : 'none';
  }

  #lastLineIn(
    { lowest, highest }: SearchedSlab['range'],
    index: ConversationIndex | undefined,
  ): MessageIdOrNone {
    countEntries(1);
    const access = index === undefined ? null : this.#reader.accessTo(index);
    if (index === undefined || access === null) return NO_MESSAGE;

    const [id] = this.#reader.state.conversations.lines.of(index).before(highest.id + 1, 1);
    return id !== undefined && id >= Math.max(lowest.id, access.readsFrom) ? id : NO_MESSAGE;
  }
}
