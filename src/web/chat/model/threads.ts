import { clearingIn, isCleared, type ConversationLine } from '../../../client/server-line.ts';
import { isReply, type Page } from './history.ts';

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
  // A line belongs to the thread in three cases (`about` is the ID of the message that it replies to).
  // - It replies to one of the thread's lines.
  // - It has the same parent as the first fetched line, which is a reply if the root is hidden from the user.
  // - It holds a further file of the line before it (`isContinued`).
  const isInThread = (line: ConversationLine): boolean =>
    (isReply(line) && (lines.has(line.about) || line.about === fetched[0]?.about)) ||
    (line.isContinued === true && lines.has(line.id - 1));
  for (const page of pages)
    for (const line of page.lines) {
      if (lines.has(line.id) || isInThread(line)) lines.set(line.id, line);
      const purge = clearingIn(line);
      if (purge !== null) for (const [id, one] of lines) if (isCleared(purge, one)) lines.delete(id);
    }
  return [...lines.values()].sort((a, b) => a.id - b.id);
}
