/* Edits the composer's text in ways that the browser's undo can revert. */

import { splitProse } from '../../../chat/text/mentions.ts';
import { markup } from '../../../chat/text/markup.ts';
import { BOLD, STRIKETHROUGH } from '../../../chat/text/slack-marks.ts';

/** Replaces part of a field's text as if it had been typed, so that undo works. */
export function typeInto(field: HTMLTextAreaElement, start: number, end: number, text: string): void {
  field.focus();
  field.setSelectionRange(start, end);

  // `execCommand` is deprecated, but every browser has it, and nothing else preserves the undo history.
  // Behind an open dialog, the field cannot take the focus, and the command would type into the dialog.
  if (document.activeElement === field && document.execCommand('insertText', false, text)) return;
  field.setRangeText(text, start, end, 'end');
  field.dispatchEvent(new InputEvent('input', { bubbles: true }));
}

/**
 * Returns `[words](URL)` for a URL that is pasted over selected words. Returns null if the paste should
 * simply replace them, as in code or in another link.
 */
export function linkOver(text: string, start: number, end: number, pasted: string): string | null {
  const selected = text.slice(start, end);
  const words = selected.trim();
  if (words === '' || !/^https?:\/\/\S+$/.test(pasted.trim())) return null;

  // In `[label](https://…)`, the label is followed by `](http`, and the address follows `](`.
  const isInLinkLabel = /^[^[\n]*\]\(http/.test(text.slice(end));
  const isLinkAddress = text.endsWith('](', start);
  if (!isWithinProse(text, start, end) || isInLinkLabel || isLinkAddress) return null;

  // A parenthesis in the URL would end the link.
  const link = `[${words}](${pasted.trim().replaceAll('(', '%28').replaceAll(')', '%29')})`;
  const [first, second] = markup(link);
  const parsesAsOneLink = first?.type === 'link' && second === undefined;

  // The selected spaces around the words stay. A function keeps `replace` from interpreting a `$` in the
  // link.
  return parsesAsOneLink ? selected.replace(words, () => link) : null;
}

/** Whether a range lies within one stretch of prose, and so has no code or URL in it. */
function isWithinProse(text: string, start: number, end: number): boolean {
  // Finds the part in which the range starts. `splitProse` puts prose at even indexes.
  let partEnd = 0;
  for (const [index, part] of splitProse(text).entries()) {
    partEnd += part.length;
    if (partEnd > start) return index % 2 === 0 && partEnd >= end;
  }
  return partEnd >= end;
}

/** Handles a paste. If a URL is pasted over selected words, they become a link. */
export function pasteLink(event: ClipboardEvent & { readonly currentTarget: HTMLTextAreaElement }): void {
  const { value, selectionStart: start, selectionEnd: end } = event.currentTarget;
  const link = linkOver(value, start, end, event.clipboardData?.getData('text/plain') ?? '');
  if (link === null) return;
  event.preventDefault();
  typeInto(event.currentTarget, start, end, link);
}

const hasSlackMarks = (text: string): boolean => [BOLD, STRIKETHROUGH].some((it) => text.search(it) >= 0);

/**
 * Whether a text has Slack's `*bold*` or `~struck~` outside code and URLs, which are at odd indexes. It runs
 * on each keystroke, so a text without such marks is not parsed.
 */
export const hasSlackMarkup = (text: string): boolean =>
  hasSlackMarks(text) && splitProse(text).some((part, at) => at % 2 === 0 && hasSlackMarks(part));
