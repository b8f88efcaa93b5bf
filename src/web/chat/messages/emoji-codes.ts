import { useEffect, useState } from 'preact/hooks';
import type { ConversationLine } from '../../../client/server-line.ts';
import { loadEmoji } from '../composer/emoji.tsx';
import { withKnownEmoji } from '../composer/completion.tsx';

const CODE = /(?<!\w):[\w+-]+:/;

/** Whether a line is a webhook's or bot's notice that may contain a code such as `:tada:`. The composer replaces codes before it sends a message. */
const hasCodes = (line: ConversationLine | null | undefined): boolean =>
  line?.kind === 'notice' && CODE.test(line.text);

/** Returns a function that gives a line's text with emoji in place of their codes. Loads the emoji list only if one of these lines needs it. */
export function useEmojiCodes(
  lines: readonly (ConversationLine | null | undefined)[],
): (line: ConversationLine) => string {
  const isNeeded = lines.some(hasCodes);
  const [, setIsLoaded] = useState(false);
  useEffect(() => {
    if (isNeeded) void loadEmoji().then(() => setIsLoaded(true));
  }, [isNeeded]);
  return (line) => (hasCodes(line) ? withKnownEmoji(line.text) : line.text);
}
