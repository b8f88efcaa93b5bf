/* Decodes text that a person may have saved with any editor or shell. */

/** The character that replaces invalid UTF-8. */
export const REPLACEMENT_CHARACTER = '\uFFFD';

/** Decodes UTF-8 or UTF-16 (which PowerShell's `>` writes), and removes a byte order mark. */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder(detectJsonEncoding(bytes)).decode(bytes);
}

/**
 * Detects the encoding of a JSON text from its first two bytes. FF FE and FE FF are the byte order marks of
 * UTF-16. Without a mark, a zero byte also indicates UTF-16, because JSON begins with an ASCII character.
 */
export function detectJsonEncoding([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be';
  return 'utf-8';
}
