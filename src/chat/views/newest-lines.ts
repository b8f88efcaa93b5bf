/*
 * Walks back in time through the lines of many conversations. Within a conversation, times rise with IDs.
 * Across conversations they do not, because an import assigns IDs room by room.
 *
 * A line's time is stored with its text, perhaps on the disk, so reading every time would be slow. The walk
 * reads only each conversation's "head", its newest line that is not taken yet. It takes a chunk of lines
 * from the conversation with the newest head, and then reads that conversation's next head. Chunks double, so
 * a conversation gives at most about twice the lines that an exact merge would take.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { countCopy, countEntries } from '../../base/work.ts';
import type { ConversationIndex } from '../ids.ts';
import { budgets } from '../state/budgets.ts';
import { isOlder, oldestFirst, type TimePosition } from '../text/time-position.ts';
import { sortInSteps } from './in-steps.ts';
import type { Span } from './merge-line-ids.ts';
import { readWithoutBlocking, type MessageReader } from './message-reader.ts';

/** The newest line of a conversation that is not taken yet. */
interface Head extends TimePosition {
  readonly conversation: ConversationIndex;
  readonly isVisible: boolean;
  /** The lowest ID that the walk covers in this conversation. */
  readonly first: number;
  /** How many lines the chunk has that begins here. */
  readonly chunkLines: number;
}

/** The lines that one call of `take` returns. */
export interface Round {
  readonly spans: ReadonlyMap<ConversationIndex, Span>;
  /** A line that the reader sees, and down to which all lines are taken now. Null if no head was visible. */
  readonly reached: TimePosition | null;
}

export class NewestLines {
  readonly #reader: MessageReader;
  /** One for each conversation that has lines left. The newest is last. */
  readonly #heads: Head[];

  private constructor(reader: MessageReader, heads: readonly Head[]) {
    this.#reader = reader;
    this.#heads = heads.slice();
  }

  /** Begins a walk through these lines. */
  static *within(reader: MessageReader, spans: Round['spans']): Pausing<NewestLines> {
    const heads: Head[] = [];
    for (const [conversation, span] of spans) {
      while (reader.turn.isOver()) yield;
      const head = yield* headOf(reader, conversation, span, 1);
      if (head !== null) heads.push(head);
    }
    return new NewestLines(reader, yield* sortInSteps(heads, oldestFirst));
  }

  /** The newest line that is not taken yet; null at the end. It may be hidden, so no reply may show it. */
  get frontier(): TimePosition | null {
    return this.#heads.at(-1) ?? null;
  }

  /** Takes at least `count` lines, or all that are left. Some may be older than the new `frontier`. */
  *take(count: number): Pausing<Round> {
    const reader = this.#reader;
    const spans = new Map<ConversationIndex, Span>();
    let reached: TimePosition | null = null;

    for (let taken = 0; taken < count;) {
      while (reader.turn.isOver()) yield;
      const head = this.#heads.pop();
      if (head === undefined) break;
      const { conversation, id, first, chunkLines } = head;
      if (head.isVisible) reached = head;

      // The chunk extends the span that its conversation already has in this round.
      const chunk = reader.state.conversations.lines.of(conversation).before(id + 1, chunkLines);
      const lowest = Math.max(first, chunk.at(-1) ?? first);
      spans.set(conversation, { first: lowest, below: spans.get(conversation)?.below ?? id + 1 });
      taken += chunk.length;

      const nextChunkLines = Math.min(2 * chunkLines, budgets.searchStep);
      const next = yield* headOf(reader, conversation, { first, below: lowest }, nextChunkLines);
      if (next !== null) this.#insert(next);
    }
    return { spans, reached };
  }

  /** Inserts a head at its place, which a binary search finds. */
  #insert(head: Head): void {
    let low = 0;
    for (let high = this.#heads.length; low < high;) {
      countEntries(1);
      const middle = (low + high) >>> 1;
      if (isOlder(this.#heads[middle] ?? head, head)) low = middle + 1;
      else high = middle;
    }

    countCopy(this.#heads.length - low);
    this.#heads.splice(low, 0, head);
  }
}

/** Reads the newest line of a span. Null if it has none, or if the reader has lost the conversation. */
function headOf(
  reader: MessageReader,
  conversation: ConversationIndex,
  { first, below }: Span,
  chunkLines: number,
): Pausing<Head | null> {
  countEntries(1);
  return readWithoutBlocking(reader.state, () => {
    const [id] = reader.state.conversations.lines.of(conversation).before(below, 1);
    if (id === undefined || id < first) return null;

    const wallTimeMs = reader.timeOf(id);
    if (wallTimeMs === undefined) return null;
    return { wallTimeMs, id, conversation, isVisible: reader.head(id) !== undefined, first, chunkLines };
  });
}
