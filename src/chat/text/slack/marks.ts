/*
 * Finds Slack's marks for styles: `*bold*`, `_italic_` and `~struck~`. A pair counts only where the chat can
 * show a style. Elsewhere, as in `/tmp/*old*`, its characters stay text, so that none is lost.
 */

import { mayClose, mayOpen } from '../inline-markup.ts';
import type { Style } from './spans.ts';

/** The chat's mark for each style. */
export const CHAT_MARKS: Readonly<Record<Style, string>> = { bold: '**', struck: '~~', italic: '_' };

const SLACK_MARKS: Readonly<Record<string, Style>> = { '*': 'bold', '~': 'struck', _: 'italic' };

/** The chat's parser looks at no more than this many characters on each side of a mark. */
export const CONTEXT = 16;

/** Whether the chat's parser lets a style begin at this offset. */
export function canOpenAt(text: string, at: number): boolean {
  const before = text.slice(Math.max(0, at - CONTEXT), at);
  // The parser is asked about a trial text, in which a mark and a letter follow.
  return mayOpen(`${before}*x`, before.length, before.length + 1);
}

/** Whether the chat's parser lets this mark end a style before this text. `x` stands for the styled text. */
export const canCloseBefore = (mark: string, after: string): boolean =>
  mayClose(`x${mark}${after.slice(0, CONTEXT)}`, 1, 1 + mark.length);

/** A style, with the offsets of its two marks. */
export interface MarkPair {
  readonly style: Style;
  readonly opener: number;
  readonly closer: number;
}

/** Matches what makes a text worth a style. NUL stands for code or a reference. */
const CONTENT = /[\0\p{L}\p{N}\p{Extended_Pictographic}]/u;

/** Matches a run of marks, or the end of a line. The `_` of `snake_case` can neither open nor close. */
const MARK_RUN = /\*+|(?!(?<=[a-z\d])_[a-z\d])_+|~+|\n/gi;
/** Matches the start of a style. `*.log` and `~/notes` are names of files, but a bold path is common. */
const OPENER = /^(?:[*_~][^\s./]|\*\/[a-z])/i;

/** Finds the pairs of marks. Each is on one line. Pairs of different styles may overlap. */
export function* markPairsIn(text: string): Generator<MarkPair, void> {
  if (!/[*_~]/.test(text)) return;
  const openers = new Map<Style, number>();

  for (const { index: at, 0: run } of text.matchAll(MARK_RUN)) {
    const style = SLACK_MARKS[run.charAt(0)];

    // A line break ends all open styles.
    if (style === undefined) {
      openers.clear();
      continue;
    }

    // A doubled mark is Markdown's, or no mark at all.
    if (run.length > 1) {
      openers.delete(style);
      continue;
    }

    // A single mark closes its open style if it can, and otherwise may open one.
    const opener = openers.get(style);
    const followsContent = /[^\s\\]/.test(text.charAt(at - 1));
    if (opener !== undefined && followsContent && canCloseBefore(CHAT_MARKS[style], text.slice(at + 1))) {
      openers.delete(style);
      if (CONTENT.test(text.slice(opener + 1, at))) yield { style, opener, closer: at };
    } else if (OPENER.test(text.slice(at, at + 3)) && canOpenAt(text, at)) openers.set(style, at);
  }
}
