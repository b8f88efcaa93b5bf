import { clearingIn, isCleared, type ConversationLine } from '../../../client/server-line.ts';
import type { ChatState } from './chat-state.ts';
import { isText, type Conversation } from './conversation.ts';
import { firstId, isReply, type Page } from './history.ts';

/** The key of a thread's draft and files, which keeps them apart from those of its conversation. */
export const threadDraftKey = (rootId: number): string => `/${rootId}`;

/**
 * Returns the current lines (messages) of a thread, with later replies, edits and purges applied. A purge is
 * an operator's removal of a user's messages.
 * @param fetched the thread as the cluster returned it.
 * @param pages the loaded history of its conversation, which has the later changes.
 */
export function currentThreadLines(
  fetched: readonly ConversationLine[],
  pages: readonly Page[],
): readonly ConversationLine[] {
  const lines = new Map(fetched.map((line) => [line.id, line]));

  const isInThread = (line: ConversationLine): boolean => {
    // A message with several files has one line for each, with consecutive IDs.
    const isFurtherFile = line.isContinued === true && lines.has(line.id - 1);
    if (isFurtherFile) return true;
    if (!isReply(line)) return false;

    // If the root is hidden from the user, it is known only as the parent of the first fetched line.
    const { about: parentId } = line;
    return lines.has(parentId) || parentId === fetched[0]?.about;
  };

  for (const page of pages)
    for (const line of page.lines) {
      if (lines.has(line.id) || isInThread(line)) lines.set(line.id, line);

      // An undelivered message outlasts its purge as an empty line. Texts are left to the session, which
      // removes or reloads them, because one in the range may have survived, as a namesake's does.
      const purge = clearingIn(line);
      if (purge === null) continue;
      for (const [id, one] of lines) if (!isText(one) && isCleared(purge, one)) lines.delete(id);
    }

  return [...lines.values()].sort((a, b) => a.id - b.id);
}

/**
 * Returns the ID of the last loaded reply that may be in this thread through a message that is not loaded, or
 * is hidden from the user; 0 if there is none. Only the cluster can tell whether it is.
 */
export function lastOrphanReply({ pages }: Pick<Conversation, 'pages'>, rootId: number): number {
  const lines = pages.flatMap((page) => page.lines);
  const loadedIds = new Set(lines.map(({ id }) => id));

  // `about` is the ID of a reply's parent. Every reply in the thread has a higher ID than the root.
  const orphan = lines.findLast((line) => isReply(line) && line.about > rootId && !loadedIds.has(line.about));
  return orphan?.id ?? 0;
}

/** A thread whose first message has expired, was purged, or is hidden from the user. */
export interface RootlessThread {
  /** The ID of the missing message. */
  readonly rootId: number;
  /** The ID of a reply to that message. The thread panel opens there. */
  readonly replyId: number;
}

/**
 * Finds the threads that have comments (replies that the room does not show) but no first message to open
 * them from. Returns each by the ID of its first comment, where the room shows a link instead.
 * @param quoted has null for messages that the cluster did not return.
 */
export function rootlessThreads(
  { pages, older }: Pick<Conversation, 'pages' | 'older'>,
  quoted: ChatState['quoted'],
): ReadonlyMap<number, RootlessThread> {
  // All lines from this ID on are loaded.
  const loadedFrom = older === 'nothing' ? 0 : (firstId(pages) ?? 0);
  /** The thread of each loaded line; null if it is in no rootless thread. */
  const threads = new Map<number, RootlessThread | null>();
  const threadOf = (line: ConversationLine): RootlessThread | null => {
    if (!isReply(line)) return null;

    // Lines are visited in order, so a loaded parent has been visited, and the reply is in the same thread.
    const { id, about: parentId } = line;
    const parentThread = threads.get(parentId);
    if (parentThread !== undefined) return parentThread;

    // The parent is gone if it should be among the loaded lines, or if the cluster did not return it.
    const isParentGone = parentId > loadedFrom || quoted.get(parentId) === null;
    return isParentGone ? { rootId: parentId, replyId: id } : null;
  };

  const byRoot = new Map<number, readonly [firstCommentId: number, RootlessThread]>();
  for (const line of pages.flatMap(({ lines }) => lines)) {
    const thread = threadOf(line);
    threads.set(line.id, thread);
    if (thread !== null && line.isComment && isText(line) && !byRoot.has(thread.rootId))
      byRoot.set(thread.rootId, [line.id, thread]);
  }
  return new Map(byRoot.values());
}
