import { wholeText } from '../../../chat/text/whole-message.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { loadedMessage } from '../model/rows.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { loadMessage } from '../session/related-lines.ts';
import { inBatches } from '../session/scheduling.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';

/**
 * Gives each line the text of its whole message, once the other files are loaded. The cluster lists only one
 * line of a message among pins and search results.
 */
export function useWholeTexts(
  lines: readonly ConversationLine[],
  { state, session }: ChatProps,
): readonly ConversationLine[] {
  useAsyncEffect([lines.map(({ id }) => id).join(), state.reloads], async (isCurrent) => {
    await inBatches(lines, async (line) => {
      if (isCurrent()) await loadMessage(session, line);
    });
  });

  return lines.map((line) => ({ ...line, text: wholeText(loadedMessage(state, line)) }));
}
