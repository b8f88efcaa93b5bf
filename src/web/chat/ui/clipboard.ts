/* Copies text to the clipboard, also on plain HTTP, where browsers have no Clipboard API. */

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
