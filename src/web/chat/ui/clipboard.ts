/* Copies text to the clipboard, also on plain HTTP, where browsers have no Clipboard API. */

import { useEffect, useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import { announce } from './announce.ts';

/** How long a button shows that it has copied. */
const CONFIRMATION_MS = 2_000;

type CopyOutcome = 'copied' | 'cannotCopy' | null;

/** For a button that copies `text`. Returns the outcome of a recent click, and the click handler. */
export function useCopy(text: string): readonly [CopyOutcome, () => void] {
  const [outcome, setOutcome] = useState<CopyOutcome>(null);
  useEffect(() => {
    if (outcome === null) return undefined;
    announce(say(outcome));
    const timer = setTimeout(() => setOutcome(null), CONFIRMATION_MS);
    return () => clearTimeout(timer);
  }, [outcome]);

  return [outcome, () => void copyText(text).then((isDone) => setOutcome(isDone ? 'copied' : 'cannotCopy'))];
}

/** Resolves with whether the text was copied. */
export async function copyText(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return copyFromField(text);
  }
}

function copyFromField(text: string): boolean {
  const focused = document.activeElement;
  // The field is read-only and out of the layout, so that no keyboard opens and nothing scrolls.
  const field = Object.assign(document.createElement('textarea'), { value: text, readOnly: true });
  field.style.cssText = 'position: fixed; top: 0; opacity: 0';

  // An open modal dialog traps the focus, so the field must be inside it.
  (focused?.closest('dialog') ?? document.querySelector('dialog[open]') ?? document.body).append(field);
  field.select();
  const isDone = document.execCommand('copy');

  if (focused instanceof HTMLElement) focused.focus({ preventScroll: true });
  field.remove();
  return isDone;
}
