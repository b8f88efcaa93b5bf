import { clearingIn, isCleared, type ConversationLine } from '../../../client/server-line.ts';
import { isReply, type Page } from './history.ts';

/** Returns the current lines of a thread. @param known the thread as the cluster returned it. Later changes come from `pages`. */
export function threadNow(
  known: readonly ConversationLine[],
  pages: readonly Page[],
): readonly ConversationLine[] {
  const lines = new Map(known.map((line) => [line.id, line]));
  // The thread begins with a reply if its real first message is hidden from the user.
  const isInThread = (line: ConversationLine): boolean =>
    (isReply(line) && (lines.has(line.about) || line.about === known[0]?.about)) ||
    (line.isContinued === true && lines.has(line.id - 1));
  for (const page of pages)
    for (const line of page.lines) {
      if (lines.has(line.id) || isInThread(line)) lines.set(line.id, line);
      const clearing = clearingIn(line);
      if (clearing !== null) for (const [id, it] of lines) if (isCleared(clearing, it)) lines.delete(id);
    }
  return [...lines.values()].sort((a, b) => a.id - b.id);
}
