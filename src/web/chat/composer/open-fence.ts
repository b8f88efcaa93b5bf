/* Finds out whether the caret is in a block of code, where Enter adds a line instead of sending. */

import { codeIn } from '../../../chat/text/code-spans.ts';

/**
 * Returns what Enter inserts if the caret follows an opening fence that is not closed before it; otherwise
 * null. In a quote, the new line needs the quote's marker.
 */
export function lineBreakInFence(text: string, caret: number): string | null {
  const before = text.slice(0, caret);
  if (!before.includes('```')) return null;

  // The renderer's own parser decides. The fence is open if a line of code and a closing fence would
  // complete a block. The closing fence is as long as the longest run of backticks.
  const fence = before.split(/[^`]+/).reduce((longest, run) => (run.length > longest.length ? run : longest));
  const completesBlock = (lineBreak: string): boolean => {
    const last = codeIn(`${before}${lineBreak}x${lineBreak}${fence}`).at(-1);
    return last !== undefined && last.end > caret;
  };
  return ['\n', '\n> '].find(completesBlock) ?? null;
}
