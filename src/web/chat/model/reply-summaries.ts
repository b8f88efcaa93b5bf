/*
 * The summaries behind the "3 replies" button below a message. The newest lines of a conversation include all
 * later ones, so the page usually counts their replies itself. Where it may lack some, it asks a node.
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

/** The range of the shown lines whose threads may have more replies than the page finds; null if none. */
export function rangeForNode({ pages, older, excerpt }: Conversation): IdRange | null {
  // Any line after an excerpt may be a reply.
  if (excerpt !== null) return { first: firstId(excerpt.pages) ?? 0, last: lastId(excerpt.pages) ?? 0 };
  if (older === 'unknown') return null;

  // A thread may continue through a reply that is hidden from the user.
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
  const rootById = new Map<number, number>();
  const loaded = new Map<number, ReplySummary>();
  /** For each message whose only reply is directly below it: the last line of that reply. */
  const adjacentReplies = new Map<number, ConversationLine>();
  /** The last message so far that the room shows. */
  let previousId = 0;

  for (const line of pages.flatMap(({ lines }) => lines)) {
    // A reply to a reply belongs to the same thread as that one.
    const rootId = rootById.get(line.about) ?? line.about;
    if (isReply(line)) rootById.set(line.id, rootId);
    if (!isText(line) || line.isContinued === true) continue;

    const isShownInRoom = line.isComment !== true;
    if (line.about > 0) {
      const summary = withReply(loaded.get(rootId), line, me);
      loaded.set(rootId, summary);

      // A file without a caption, directly after the same author's reply, is part of that reply.
      const adjacentReply = adjacentReplies.get(rootId);
      const extendsReply =
        adjacentReply?.id === previousId && adjacentReply.from === line.from && line.file?.caption === '';
      const isOnlyReplyBelowRoot = summary.count === 1 && previousId === rootId;
      if (isShownInRoom && (isOnlyReplyBelowRoot || extendsReply)) adjacentReplies.set(rootId, line);
      else adjacentReplies.delete(rootId);
    }
    if (isShownInRoom) previousId = line.id;
  }

  // An adjacent reply is not the only one if the node knows of more.
  const summaries = new Map([...loaded, ...fromNode]);
  for (const rootId of adjacentReplies.keys())
    if (summaries.get(rootId)?.count === loaded.get(rootId)?.count) summaries.delete(rootId);
  return summaries;
}

function withReply(before: ReplySummary | undefined, reply: ConversationLine, me: string): ReplySummary {
  const { count = 0, repliers = [], lastComment = 0 } = before ?? {};
  const othersComment = reply.isComment === true && keyOf(reply.from) !== keyOf(me) ? reply.id : 0;

  return {
    count: count + 1,
    lastTime: reply.time,
    repliers: [...repliers.filter((name) => name !== reply.from), reply.from].slice(-MAX_REPLIERS),
    // The user wrote a crossed reply without having seen the one before it.
    lastComment: reply.isCrossed ? lastComment : othersComment,
  };
}
