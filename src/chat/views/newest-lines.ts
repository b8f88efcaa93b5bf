/*
 * Walks back in time through the lines of many conversations. Within a conversation, times rise with IDs.
 * Across conversations they do not, because an import assigns IDs room by room.
 * A conversation with several runs (`state/time-runs.ts`) is walked as if each were a conversation.
 *
 * A line's time is stored with its text, perhaps on the disk, so reading every time would be slow. The walk
 * reads only each conversation's "head", its newest line that is not taken yet. It takes a chunk of lines
 * from the conversation with the newest head, and then reads that conversation's next head. Chunks double, so
 * a conversation gives at most about twice the lines that an exact merge would take.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { countEntries } from '../../base/work.ts';
import type { ConversationIndex } from '../ids.ts';
import { budgets } from '../state/budgets.ts';
import { isOlder, type TimePosition } from '../text/time-position.ts';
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
  /** The last head that the reader can see, if any. It and all newer lines have now been taken. */
  readonly reached: TimePosition | null;
}

export class NewestLines {
  readonly #reader: MessageReader;
  /** A heap with one head for each conversation that has lines left. The newest is first. */
  readonly #heads: Head[];

  private constructor(reader: MessageReader, heads: Head[]) {
    this.#reader = reader;
    this.#heads = heads;
  }

  /** Begins a walk through these lines. */
  static *within(
    reader: MessageReader,
    spans: Iterable<readonly [ConversationIndex, Span]>,
  ): Pausing<NewestLines> {
    const heads: Head[] = [];
    for (const [conversation, span] of spans) {
      while (reader.turn.isOver()) yield;
      const head = yield* headOf(reader, conversation, span, 1);
      if (head !== null) heads.push(head);
    }

    // Only the first half of a heap's positions has children.
    for (let at = heads.length >> 1; at >= 0; at -= 1) {
      while (reader.turn.isOver()) yield;
      const head = heads[at];
      if (head !== undefined) siftDown(heads, head, at);
    }
    return new NewestLines(reader, heads);
  }

  /** The newest line that is not taken yet; null at the end. It may be hidden, so no reply may show it. */
  get frontier(): TimePosition | null {
    return this.#heads[0] ?? null;
  }

  /** Takes about `count` lines, or all that are left. Some may be older than the new `frontier`. */
  *take(count: number): Pausing<Round> {
    const reader = this.#reader;
    const spans = new Map<ConversationIndex, Span>();
    const runStarts = new Map<ConversationIndex, number>();
    let reached: TimePosition | null = null;

    for (let taken = 0; taken < count;) {
      while (reader.turn.isOver()) yield;
      const [head] = this.#heads;
      if (head === undefined) break;
      const { conversation, id, first, chunkLines } = head;

      // A round has one span for each conversation, so another run of it has to wait for the next round.
      if ((runStarts.get(conversation) ?? first) !== first) break;
      runStarts.set(conversation, first);
      if (head.isVisible) reached = head;

      // The chunk's IDs descend from the head, and may pass below the part that the walk covers.
      const chunk = reader.state.conversations.lines.of(conversation).before(id + 1, chunkLines);
      const lowest = Math.max(first, chunk.at(-1) ?? first);

      // If the conversation already has a span in this round, the chunk extends it downwards.
      spans.set(conversation, { first: lowest, below: spans.get(conversation)?.below ?? id + 1 });
      taken += chunk.length;

      const nextChunkLines = Math.min(2 * chunkLines, budgets.searchStep);
      const next = yield* headOf(reader, conversation, { first, below: lowest }, nextChunkLines);
      this.#replaceNewest(next);
    }
    return { spans, reached };
  }

  /** Replaces the newest head. Null removes it, and the heap's last head takes its place. */
  #replaceNewest(next: Head | null): void {
    const head = next ?? this.#heads.pop();
    if (head !== undefined && this.#heads.length > 0) siftDown(this.#heads, head, 0);
  }
}

/** Puts a head at this position of the heap, and moves it down while one of its children is newer. */
function siftDown(heap: Head[], head: Head, start: number): void {
  let at = start;
  for (;;) {
    countEntries(1);
    const left = heap[2 * at + 1];
    const right = heap[2 * at + 2];
    const isRight = left !== undefined && right !== undefined && isOlder(left, right);
    const child = isRight ? right : left;
    if (child === undefined || isOlder(child, head)) break;

    heap[at] = child;
    at = 2 * at + (isRight ? 2 : 1);
  }
  heap[at] = head;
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

    // `reader.head` is unrelated to the walk's heads. It returns a line's header, unless the line is hidden.
    return { wallTimeMs, id, conversation, isVisible: reader.head(id) !== undefined, first, chunkLines };
  });
}
