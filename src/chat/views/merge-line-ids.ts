/*
 * Merges the IDs of lines (messages and events) from many conversations into one sorted sequence.
 * IDs increase across the whole chat, and each conversation has a sorted list of its own. The
 * merge is lazy, because callers usually need only the first few.
 *
 * There are two kinds of generators here. A `Pausing` one prepares a merge, and its bare `yield` lets other
 * requests run. It returns an `IdSequence`, which never pauses, and whose `yield` gives the next ID.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { messageId, type ConversationIndex, type MessageId } from '../ids.ts';
import type { IdList } from '../state/containers/message-lists.ts';
import { buildHeap, siftDown, takeLowest } from '../state/containers/min-heap.ts';
import { isConfined } from '../state/guests.ts';
import { unreceivedBy } from '../state/presence.ts';
import { countEntries } from '../../base/work.ts';
import type { MessageReader } from './message-reader.ts';

/**
 * If the whole chat has at most this many new messages for each of the account's conversations, checking
 * every new ID is faster than merging the conversations.
 */
const FULL_SCAN_THRESHOLD = 2;
/** Each batch of IDs from a conversation is this many times as large as the last, up to `MAX_BATCH`. */
const BATCH_GROWTH = 4;
const MAX_BATCH = 32;

/** IDs in order. Each is found only when it is requested. */
type IdSequence = IterableIterator<MessageId>;

/** A range of a conversation's lines. `first` is inclusive, and `below` exclusive. */
export interface Span {
  readonly first: number;
  readonly below: number;
}

/** One input of the merge, which is one conversation. */
interface MergeSource {
  /** Its next ID, by which the heap orders it. */
  key: MessageId;
  readonly rest: IdSequence;
}

/**
 * Returns the candidate IDs above `after` for the reader's conversations, in order, up to the newest message
 * at the time of the call. The reader must still check each.
 */
export function* idsAfter(reader: MessageReader, after: number, of: 'all' | 'rooms'): Pausing<IdSequence> {
  const { state, account } = reader;
  const { conversations, lastMessage } = state;
  const { firstLine } = conversations;

  // Messages from before conversations existed (IDs below `firstLine`) are included only until they are
  // received.
  const legacy = of === 'all' && after + 1 < firstLine ? unreceivedBy(state, account) : [];

  const start = Math.max(after, firstLine - 1);
  const indexes = conversations.of(account);
  const span = { first: start + 1, below: lastMessage + 1 };
  const spanOf = (index: ConversationIndex): Span | null => {
    if (conversations.lines.lastId(index) <= start) return null;
    if (conversations.isPair(index)) return of === 'rooms' ? null : span;

    // `indexes` includes the rooms that have invited, removed or banned the account. Their number of lines is
    // secret, and would show in the notice of a gap.
    return reader.accessTo(index) === null ? null : span;
  };

  // A guest must not even learn how many rooms have banned them, so their conversations count as one.
  const conversationCount = isConfined(state, account) ? 1 : indexes.length;
  const isFullScan = lastMessage - start <= FULL_SCAN_THRESHOLD * conversationCount;
  const ids = isFullScan ? allIdsIn(span) : yield* mergeConversationIds(reader, indexes, spanOf);
  if (legacy.length === 0) return ids;

  const legacyAfter = legacy.filter((id) => id > after && id < firstLine);
  return chained(legacyAfter, ids);
}

function* chained(first: Iterable<MessageId>, second: Iterable<MessageId>): IdSequence {
  yield* first;
  yield* second;
}

function* allIdsIn({ first, below }: Span): IdSequence {
  for (let id = first; id < below; id++) yield messageId(id);
}

/** Takes at most `max` IDs from a sequence, and leaves the rest in it. */
export function takeIds(ids: Iterator<MessageId>, max: number): readonly MessageId[] {
  const taken: MessageId[] = [];
  while (taken.length < max) {
    const next = ids.next();
    if (next.done === true) break;
    taken.push(next.value);
  }
  return taken;
}

/**
 * Returns the line IDs of these conversations as one ascending sequence.
 * It pauses while it prepares the merge, because an account may have thousands of conversations.
 * @param spanOf gives the range of each conversation. Null leaves it out.
 */
export function* mergeConversationIds(
  { state, turn }: Pick<MessageReader, 'state' | 'turn'>,
  indexes: readonly ConversationIndex[],
  spanOf: (index: ConversationIndex) => Span | null,
): Pausing<IdSequence> {
  // Find the first ID of each conversation. The list may change during a pause, so it is copied.
  const sources: MergeSource[] = [];
  for (const index of indexes.slice()) {
    while (turn.isOver()) yield;
    countEntries(1);
    const span = spanOf(index);
    if (span === null) continue;

    const rest = idsWithin(state.conversations.lines.of(index), span);
    const first = rest.next();
    if (first.done !== true) sources.push({ key: first.value, rest });
  }

  // With a heap, each ID takes few steps, however many conversations there are.
  yield* buildHeap(sources, turn);
  return drain(sources);
}

/** Yields the IDs of a heap of sources in order. */
function* drain(sources: MergeSource[]): IdSequence {
  for (let source = sources[0]; source !== undefined; source = sources[0]) {
    yield source.key;

    // The source at the top advances to its next ID, and sinks to its new place.
    const next = source.rest.next();
    if (next.done === true) {
      takeLowest(sources);
    } else {
      source.key = next.value;
      siftDown(sources, source);
    }
  }
}

/** Yields a list's IDs within a span, read in growing batches, because callers usually need only a few. */
function* idsWithin(lines: IdList, { first, below }: Span): IdSequence {
  // Each batch begins just beyond this ID.
  let cursor = first - 1;

  for (let batchSize = 1; ; batchSize = Math.min(BATCH_GROWTH * batchSize, MAX_BATCH)) {
    const batch = lines.after(cursor, batchSize);
    for (const id of batch) {
      if (id >= below) return;
      yield id;
      cursor = id;
    }

    if (batch.length < batchSize) return;
  }
}
