/*
 * Replaces a code such as `:tada:` with its emoji as it is typed or pasted into the composer. Undo brings the
 * code back, and it then stays text.
 */

import { useRef } from 'preact/hooks';
import type { Wait } from '../session/waits.ts';
import { ANY_CODE, cachedEmoji, expandEmojiCodes, loadEmoji, type EmojiCategory } from './emoji.tsx';
import { typeInto } from './text-editing.ts';

interface TypedEmoji {
  /** Expands the codes that an input has completed. `before` is the field's previous text. */
  readonly onInput: (event: InputEvent, before: string) => void;
  /** Set while the field has codes that wait for the list of emoji. */
  readonly pending: { readonly current: Wait };
}

export function useTypedEmoji(): TypedEmoji {
  const pending = useRef<Wait>(null);

  const onInput = ({ inputType, currentTarget }: InputEvent, before: string): void => {
    const field = currentTarget as HTMLTextAreaElement;
    // Undo and redo (`history…`) and deletions expand nothing.
    if (/^(history|delete)/.test(inputType) || !ANY_CODE.test(field.value)) return;

    const from = commonPrefixLength(before, field.value);
    if (cachedEmoji() !== null) return expandInField(field, from, field.selectionEnd);

    // The user goes on typing while the list is loading, so all the text from here on is expanded.
    pending.current ??= loadEmoji().then(() => {
      pending.current = null;
      if (field.isConnected) expandInField(field, from, field.value.length);
    });
  };
  return { onInput, pending };
}

function commonPrefixLength(a: string, b: string): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length += 1;
  return length;
}

/** Expands the codes that end within a range. The focus and the caret stay where they are. */
function expandInField(field: HTMLTextAreaElement, from: number, to: number): void {
  const categories = cachedEmoji() ?? [];
  const { value, selectionEnd } = field;
  const change = expandCodesFrom(value.slice(0, to), from, categories);
  if (change === null) return;

  const focused = document.activeElement as HTMLElement | null;
  typeInto(field, change.start, to, change.text);
  focused?.focus();

  const upToCaret = expandCodesFrom(value.slice(0, selectionEnd), from, categories);
  const caret = upToCaret === null ? selectionEnd : upToCaret.start + upToCaret.text.length;
  field.setSelectionRange(caret, caret);
}

/**
 * Expands the codes that end after the offset `from`. Returns the text that replaces everything from `start`
 * on, or null if nothing changes.
 */
export function expandCodesFrom(
  text: string,
  from: number,
  categories: readonly EmojiCategory[],
): { readonly start: number; readonly text: string } | null {
  if (!text.includes(':', from)) return null;
  // The first code may have begun earlier.
  const start = /:[\w+-]*$/.exec(text.slice(0, from))?.index ?? from;

  // The whole text is expanded, because a code block or URL may begin before `start`. The emoji codes
  // before `start` must stay as they are, so that part of the result is dropped.
  const earlier = expandEmojiCodes(text.slice(0, start), categories);
  const whole = expandEmojiCodes(text, categories);
  const expanded = whole.slice(earlier.length);
  return whole.startsWith(earlier) && expanded !== text.slice(start) ? { start, text: expanded } : null;
}
