/*
 * The summaries behind the "3 replies" button below a message. The page has usually loaded every line after
 * that message, so it counts the replies itself. Where it may lack some, it asks a node.
 *
 * A line's `about` is the ID of the message that it replies to, or 0. A comment is a reply that appears only
 * in its thread.
 */

import { MAX_REPLIERS } from '../../../chat/text/repliers.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { isText, keyOf, type Conversation } from './conversation.ts';
import { firstId, isReply, lastId, type Page, type ReplySummaries, type ReplySummary } from './history.ts';
import type { IdRange } from './reloading.ts';
import { lastOrphanReply } from './threads.ts';

/** The IDs of the messages whose summaries must come from a node; null if the page can count them all. */
export function rangeForNode({ pages, older, excerpt }: Conversation): IdRange | null {
  // An excerpt is old history, shown after a jump. Its replies may be among the unloaded lines after it.
  if (excerpt !== null) return { first: firstId(excerpt.pages) ?? 0, last: lastId(excerpt.pages) ?? 0 };

  const hasHistory = older !== 'unknown';
  if (!hasHistory) return null;

  // If a reply's parent is hidden from the user, the reply may belong to the thread of any earlier message.
  const first = firstId(pages) ?? 0;
  const last = lastOrphanReply({ pages }, first);
  return last === 0 ? null : { first, last };
}

/**
 * Summarizes the direct and indirect replies to the messages of these pages. It omits a message whose only
 * reply is directly below it, because that reply is visible anyway. A comment is not visible there, so it
 * always counts.
 * @param fromNode the summaries that a node has sent, which replace those of the loaded lines.
 */
export function summarizeReplies(
  pages: readonly Page[],
  me: string,
  fromNode: ReplySummaries = new Map(),
): ReplySummaries {
  const summaries = new Map(fromNode);

  for (const [rootId, replies] of repliesByRoot(pages)) {
    const summary = fromNode.get(rootId) ?? summarize(replies, me);
    const areAllLoaded = summary.count === replies.length;
    if (areAllLoaded && isOneReplyBelow(rootId, replies)) summaries.delete(rootId);
    else summaries.set(rootId, summary);
  }
  return summaries;
}

interface PlacedReply {
  readonly line: ConversationLine;
  /** The ID of the message that the room shows directly above it. */
  readonly aboveId: number;
}

/** Groups the replies by the ID of their thread's first message. */
function repliesByRoot(pages: readonly Page[]): ReadonlyMap<number, readonly PlacedReply[]> {
  const rootById = new Map<number, number>();
  const threads = new Map<number, PlacedReply[]>();
  let aboveId = 0;

  for (const line of pages.flatMap(({ lines }) => lines)) {
    // A reply to a reply belongs to the same thread as that one.
    const rootId = rootById.get(line.about) ?? line.about;
    if (isReply(line)) rootById.set(line.id, rootId);
    if (!isText(line) || line.isContinued === true) continue;

    if (line.about > 0) {
      const replies = threads.get(rootId) ?? [];
      replies.push({ line, aboveId });
      threads.set(rootId, replies);
    }
    if (line.isComment !== true) aboveId = line.id;
  }
  return threads;
}

/** Whether the room shows these as one reply directly below the message: a line, and its author's files. */
const isOneReplyBelow = (rootId: number, replies: readonly PlacedReply[]): boolean =>
  replies.every(({ line, aboveId }, at) => {
    if (line.isComment === true) return false;

    const previous = replies[at - 1]?.line;
    if (previous === undefined) return aboveId === rootId;
    return aboveId === previous.id && line.from === previous.from && line.file?.caption === '';
  });

function summarize(replies: readonly PlacedReply[], me: string): ReplySummary {
  const lines = replies.map(({ line }) => line);
  const newestFirst = [...new Set(lines.map(({ from }) => from).toReversed())];

  // A last reply by the user means that they have read the thread, unless it crossed one they had not seen.
  const last = lines.findLast(({ isCrossed }) => !isCrossed);
  const isOthersComment = last?.isComment === true && keyOf(last.from) !== keyOf(me);

  return {
    count: lines.length,
    lastTime: lines.at(-1)?.time ?? '',
    repliers: newestFirst.slice(0, MAX_REPLIERS).toReversed(),
    lastComment: isOthersComment ? last.id : 0,
  };
}
