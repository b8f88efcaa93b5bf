/* Tells shortcuts from typing, in any keyboard layout. */

type KeyPress = Pick<KeyboardEvent, 'key' | 'code' | 'ctrlKey' | 'metaKey' | 'altKey' | 'shiftKey'>;

export const isApple = (): boolean => /Mac|iPhone|iPad/.test(navigator.userAgent);

/** Whether Ctrl or ⌘ is down. Windows reports AltGr, with which people type `@` or `{`, as Ctrl+Alt. */
export const hasCommandKey = ({ ctrlKey, metaKey, altKey }: KeyPress): boolean =>
  metaKey || (ctrlKey && !altKey);

/** Whether a key's character is typed with these modifiers: none, Shift, AltGr, or a Mac's Option. */
export function hasTypingModifiers({ ctrlKey, metaKey, altKey }: KeyPress): boolean {
  if (metaKey) return false;
  // Ctrl+Option belongs to a Mac's screen reader. Elsewhere, Alt without Ctrl opens the browser's menus.
  return isApple() ? !ctrlKey : ctrlKey === altKey;
}

/** By `code`, the unshifted character of the key with `/` on German and Spanish, and on French keyboards. */
const BELOW_SLASH: Readonly<Record<string, string>> = { Digit7: '7', Period: ':' };

/**
 * Returns the character of a shortcut with Ctrl or ⌘, in lower case, or `''` for any other key press. In a
 * layout such as Russian or Greek, it is the character that an English keyboard has in that place.
 */
export function shortcutKey({ key, code, ctrlKey, metaKey, altKey, shiftKey }: KeyPress): string {
  if (!(ctrlKey || metaKey) || altKey) return '';

  // While ⌘ is down, a Mac may report the character without Shift.
  if (metaKey && shiftKey && BELOW_SLASH[code] === key) return '/';

  // `code` names the physical key, such as `KeyK`. It counts only if `key` is not printable ASCII.
  const inEnglish = code === 'Slash' && !shiftKey ? '/' : (/^Key([A-Z])$/.exec(code)?.[1] ?? '');
  const isAscii = /^[!-~]$/.test(key);
  const typed = (isAscii ? key : inEnglish).toLowerCase();

  // Browsers use Ctrl+Shift with letters, but many layouts need Shift for `/`.
  return shiftKey && /[a-z]/.test(typed) ? '' : typed;
}
