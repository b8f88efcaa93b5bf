type KeyPress = Pick<KeyboardEvent, 'key' | 'code' | 'ctrlKey' | 'metaKey' | 'altKey' | 'shiftKey'>;

/**
 * Returns the character of a shortcut with Ctrl or ⌘, in lower case, or `''` for any other key press. In a
 * layout such as Russian or Greek, it is the character that an English keyboard has in that place.
 */
export function shortcutKey({ key, code, ctrlKey, metaKey, altKey, shiftKey }: KeyPress): string {
  // Windows reports AltGr, with which people type letters such as `ę`, as Ctrl+Alt.
  if (!(ctrlKey || metaKey) || altKey) return '';

  // `code` names the physical key, such as `KeyK`. It counts only if `key` is not printable ASCII.
  const inEnglish = code === 'Slash' ? '/' : (/^Key([A-Z])$/.exec(code)?.[1] ?? '');
  const isAscii = /^[!-~]$/.test(key);
  const typed = (isAscii ? key : inEnglish).toLowerCase();

  // Browsers use Ctrl+Shift with letters, but many layouts need Shift for `/`.
  return shiftKey && /[a-z]/.test(typed) ? '' : typed;
}
