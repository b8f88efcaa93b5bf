/*
 * Merges the IDs of lines (messages and events) from many conversations into one sorted sequence, for pushes
 * and for search. IDs increase across the whole chat, and each conversation has a sorted list of its own. The
 * merge is lazy, because callers usually need only the first few.
 */

import { messageId, type AccountIndex, type ConversationIndex, type MessageId } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { IdList } from '../state/containers/message-lists.ts';
import { unreceivedBy } from '../state/presence.ts';

/**
 * Up to this many new messages per conversation, scanning all messages is faster than merging the
 * conversations.
 */
const FULL_SCAN_THRESHOLD = 2;
/** The first and the largest batch of IDs read from a conversation. */
const FIRST_BATCH = 4;
const MAX_BATCH = 32;

/**
 * Yields candidate IDs above `after` for the account's conversations, in order. The caller must check that
 * the account may read each.
 */
export function* idsAfter(
  state: ChatState,
  account: AccountIndex,
  after: number,
  of: 'all' | 'rooms',
): Generator<MessageId> {
  const { conversations, messages } = state;
  const { firstLine } = conversations;
  if (of === 'all' && after + 1 < firstLine) {
    // Messages from before conversations existed (IDs below `firstLine`) are included only until they are
    // received.
    for (const id of unreceivedBy(state, account)) if (id > after && id < firstLine) yield id;
  }
  const start = Math.max(after, firstLine - 1);
  const ownConversations = conversations.of(account);
  if (messages.length - start <= FULL_SCAN_THRESHOLD * ownConversations.length) {
    for (let id = start + 1; id <= messages.length; id++) yield messageId(id);
    return;
  }
  const wanted =
    of === 'all' ? ownConversations : ownConversations.filter((index) => !conversations.isPair(index));
  yield* mergeConversationIds(state, wanted, start, 'after');
}

/**
 * Merges the line IDs of these conversations into one sorted sequence, ascending above `from` or descending
 * below it.
 * @param spanOf gives the range of each conversation in a descending merge. Null leaves a conversation out.
 */
export function* mergeConversationIds(
  state: ChatState,
  indexes: readonly ConversationIndex[],
  from: number,
  direction: 'after' | 'before',
  spanOf?: (index: ConversationIndex) => Span | null,
): Generator<MessageId> {
  const sign = direction === 'after' ? 1 : -1;
  const sources: MergeSource[] = [];
  // Only the first ID of each list is read now, because a caller needs few of an account's thousands of
  // lists.
  for (const index of indexes) {
    if (direction === 'after' && state.conversations.lines.lastId(index) <= from) continue;
    const span = spanOf?.(index);
    if (span === null) continue;
    const lines = state.conversations.lines.of(index);
    const first = lines[direction](Math.min(from, span?.below ?? from), 1)[0];
    if (first === undefined || first < (span?.first ?? 0)) continue;
    const rest = span === undefined ? idsFrom(lines, first, direction) : idsWithin(lines, span, first);
    sources.push({ next: sign * first, rest });
  }
  // Build a min-heap of the sources. Each ID then takes few steps, however many conversations there are.
  for (let at = sources.length >> 1; at >= 0; at -= 1) {
    const source = sources[at];
    if (source !== undefined) siftDown(sources, source, at);
  }
  for (let source = sources[0]; source !== undefined; source = sources[0]) {
    yield messageId(sign * source.next);
    const next = source.rest.next();
    if (next.done !== true) {
      source.next = sign * next.value;
      siftDown(sources, source);
      continue;
    }
    const last = sources.pop();
    if (last !== undefined && last !== source) siftDown(sources, last);
  }
}

/** A range of a conversation's lines. `first` is inclusive, and `below` exclusive. */
export interface Span {
  readonly first: number;
  readonly below: number;
}

/** Yields the IDs of a span that are less than `below`, descending. */
function* idsWithin(lines: IdList, { first }: Span, below: number): Generator<MessageId, undefined> {
  for (const id of idsFrom(lines, below, 'before')) {
    if (id < first) return;
    yield id;
  }
}

/** One input of the merge. */
interface MergeSource {
  /** Its next ID, negated if the order is descending. */
  next: number;
  readonly rest: Iterator<MessageId>;
}

/** Puts `source` at this position of the heap, and sifts it down. */
function siftDown(heap: MergeSource[], source: MergeSource, start = 0): void {
  let at = start;
  for (;;) {
    const left = heap[2 * at + 1];
    const right = heap[2 * at + 2];
    const isRight = right !== undefined && left !== undefined && right.next < left.next;
    const child = isRight ? right : left;
    if (child === undefined || source.next <= child.next) break;
    heap[at] = child;
    at = 2 * at + (isRight ? 2 : 1);
  }
  heap[at] = source;
}

/** Yields a list's IDs, read in growing batches, because callers usually need only a few. */
function* idsFrom(
  lines: IdList,
  from: number,
  direction: 'after' | 'before',
): Generator<MessageId, undefined> {
  let last = from;
  for (let batchSize = FIRST_BATCH; ; batchSize = Math.min(2 * batchSize, MAX_BATCH)) {
    const batch = lines[direction](last, batchSize);
    yield* batch;
    if (batch.length < batchSize) return;
    last = batch.at(-1) ?? last;
  }
}
