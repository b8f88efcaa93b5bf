import { useState } from 'preact/hooks';
import { wholeText } from '../../../chat/text/whole-message.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import type { WholeLine } from '../model/rows.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';

/**
 * Gives each line the text of its whole message, once the other files are loaded. The cluster lists only one
 * line of a message among pins and search results.
 */
export function useWholeTexts(
  lines: readonly ConversationLine[],
  load: (line: ConversationLine) => Promise<WholeLine>,
): readonly ConversationLine[] {
  // The texts are stored by the line's ID and own text, so that an edited message is loaded again.
  const [texts, setTexts] = useState<ReadonlyMap<string, string>>(new Map());
  const versionOf = ({ id, text }: ConversationLine): string => `${id}|${text}`;

  useAsyncEffect([lines.map(versionOf).join()], async (isCurrent) => {
    for (const line of lines.filter((one) => !texts.has(versionOf(one)))) {
      const message = await load(line);
      if (!isCurrent()) return;
      setTexts((known) => new Map(known).set(versionOf(line), wholeText(message)));
    }
  });

  return lines.map((line) => ({ ...line, text: texts.get(versionOf(line)) ?? line.text }));
}
