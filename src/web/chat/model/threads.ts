import { clearingIn, isCleared, type ConversationLine } from '../../../client/server-line.ts';
import { isReply, type Page } from './history.ts';

/**
 * Returns the current lines of a thread, with later replies, edits and purges applied.
 * @param known the thread as the cluster returned it.
 * @param pages the loaded history of its conversation, which has the later changes.
 */
export function threadNow(
  known: readonly ConversationLine[],
  pages: readonly Page[],
): readonly ConversationLine[] {
  const lines = new Map(known.map((line) => [line.id, line]));
  // A line belongs to the thread if it replies to one of its lines (`about` is the parent's ID), or holds a
  // further file of one. If the root is hidden from the user, `known` begins with a reply, whose siblings
  // also belong to the thread.
  const isInThread = (line: ConversationLine): boolean =>
    (isReply(line) && (lines.has(line.about) || line.about === known[0]?.about)) ||
    (line.isContinued === true && lines.has(line.id - 1));
  for (const page of pages)
    for (const line of page.lines) {
      if (lines.has(line.id) || isInThread(line)) lines.set(line.id, line);
      const purge = clearingIn(line);
      if (purge !== null) for (const [id, it] of lines) if (isCleared(purge, it)) lines.delete(id);
    }
  return [...lines.values()].sort((a, b) => a.id - b.id);
}
