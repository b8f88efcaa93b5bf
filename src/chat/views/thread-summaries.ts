/*
 * Summarizes the threads that begin in a range of a conversation, for one account. The index of replies says
 * which of them count, so only a thread's first message and its last few replies are read.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { countEntries } from '../../base/work.ts';
import { NO_MESSAGE, type ConversationIndex, type MessageId, type MessageIdOrNone } from '../ids.ts';
import { SCAN_COMPLETE, budgets } from '../state/budgets.ts';
import { FLAG, isCrossed, isText } from '../state/messages/message-codec.ts';
import type { Reply } from '../state/reply-index.ts';
import type { Refusal } from '../state/result.ts';
import { formerAuthor } from '../text/former-author.ts';
import { MAX_REPLIERS } from '../text/repliers.ts';
import type { Line } from './conversation-types.ts';
import type { MessageReader } from './message-reader.ts';
import { accessByName } from './room-views.ts';

export interface SummariesQuery {
  readonly conversation: string;
  /** The range of the threads' first messages. Both ends are included. */
  readonly first: number;
  readonly last: number;
  /** Returns true if the page should end early. */
  readonly isLate?: () => boolean;
}

/** What the account sees of a thread's replies. Deleted ones and a message's further files do not count. */
export interface ThreadSummary {
  /** The thread's first message. */
  readonly id: MessageId;
  readonly count: number;
  readonly lastReply: MessageId;
  readonly lastMs: number;
  /** The authors of the latest replies, the most recent last. A `~` marks one without an account. */
  readonly repliers: readonly string[];
  /**
   * The last reply, if another user posted it only to the thread (a "comment"); otherwise `NO_MESSAGE`. This
   * ignores the account's own "crossed" replies, which it sent without having seen the lines before them.
   */
  readonly lastComment: MessageIdOrNone;
}

export interface SummariesPage {
  readonly threads: readonly ThreadSummary[];
  /** The ID at which the next page begins. `SCAN_COMPLETE` after the last page. */
  readonly next: number;
}

/** Returns one page of summaries, oldest first. It omits the threads in which the account sees no reply. */
export function* threadSummariesIn(
  reader: MessageReader,
  { conversation: name, first, last, isLate }: SummariesQuery,
): Pausing<SummariesPage | Refusal> {
  const access = accessByName(reader, name);
  if (typeof access === 'string') return access;

  const { index } = access.conversation;
  const lines = reader.state.conversations.lines.of(index);
  const maxLines = budgets.reactionLines;
  const ids = lines.after(first - 1, maxLines).filter((id) => id <= last);
  let pageEnd = ids.length < maxLines ? last : (ids.at(-1) ?? last);

  const threads: ThreadSummary[] = [];
  for (const id of ids) {
    while (reader.turn.isOver()) yield;
    const summary = yield* summaryOf(reader, index, id);
    if (summary === null) continue;

    threads.push(summary);
    if (isLate?.() === true) {
      pageEnd = id;
      break;
    }
  }

  // The account may have left the conversation during a yield, and may have joined it again.
  const readsFrom = reader.accessTo(index)?.readsFrom ?? Infinity;
  return {
    threads: threads.filter(({ id }) => id >= readsFrom),
    next: pageEnd < last ? pageEnd + 1 : SCAN_COMPLETE,
  };
}

/** Null unless the message is visible, begins a thread, and has a reply that the account may read. */
function* summaryOf(
  reader: MessageReader,
  conversation: ConversationIndex,
  id: MessageId,
): Pausing<ThreadSummary | null> {
  const { state, turn } = reader;
  if (state.replies.firstTo(id) === undefined) return null;

  // A message that is itself a reply begins no thread. Its replies count in its parent's thread.
  yield* reader.load([id]);
  if (reader.head(id)?.about !== NO_MESSAGE) return null;

  const readable: Reply[] = [];
  for (const reply of state.replies.below(id, state.lastMessage)) {
    while (turn.isOver()) yield;
    if (reply.author !== null && reader.mayRead(reply.id, { conversation, sender: reply.author }))
      readable.push(reply);
  }

  const latest = yield* latestOf(reader, readable);
  return latest && { id, count: readable.length, ...latest };
}

/** Reads replies from the newest on, until it has found the last authors. Null if none is left to read. */
function* latestOf(
  reader: MessageReader,
  replies: readonly Reply[],
): Pausing<Omit<ThreadSummary, 'id' | 'count'> | null> {
  let last: Line | undefined;
  // Undefined until the newest reply that is not crossed has decided it.
  let lastComment: MessageIdOrNone | undefined;
  const names = new Set<string>();
  const namedAccounts = new Set<Reply['author']>();

  for (const { id, author } of replies.toReversed()) {
    if (names.size === MAX_REPLIERS) break;
    countEntries(1);
    while (reader.turn.isOver()) yield;
    if (lastComment !== undefined && namedAccounts.has(author)) continue;

    // The reply may have been deleted since it was counted.
    yield* reader.load([id]);
    const line = reader.line(id);
    if (line === null || !isText(line.kind)) continue;

    const { flags = 0, from, isAuthorGone } = line;
    last ??= line;
    const isOthersComment = (flags & FLAG.thread) !== 0 && author !== reader.account;
    if (!isCrossed({ flags })) lastComment ??= isOthersComment ? id : NO_MESSAGE;

    // Imported authors without an account share one index, so each of their replies has to be read.
    names.add(isAuthorGone ? formerAuthor(from, line.conversation) : from);
    if (!isAuthorGone) namedAccounts.add(author);
  }

  if (last === undefined) return null;
  return {
    lastReply: last.id,
    lastMs: last.wallTimeMs,
    repliers: [...names].toReversed(),
    lastComment: lastComment ?? NO_MESSAGE,
  };
}
