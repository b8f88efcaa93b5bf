/* Repairs and parses the JSON of scripts that paste a text into a string without escaping it. */

import { hexDigit } from './webhook-forms.ts';

/** Matches the start of an object, or of a list of objects. */
export const LOOKS_LIKE_JSON = /^\s*(?:\{|\[\s*\{)/;

const SPACE = 0x20;
const QUOTE = 0x22;
const APOSTROPHE = 0x27;
const BACKSLASH = 0x5c;
const LETTER_U = 0x75;
/** The characters that JSON allows after a backslash, besides `u`. */
const ESCAPES = new Set(Buffer.from('"\\/bfnrt'));
const HEX = '0123456789abcdef';
/** Matches the start of a Windows path whose first backslash happens to begin an escape, as in `C:\temp`. */
const PATH_LIKE_ESCAPE = /\b[A-Za-z]:\\[bfnrt]/;
/** Matches a lone backslash before a quotation mark, if a closing bracket or another string follows. */
const LAST_BACKSLASH = /(?<!\\)\\(?="\s{0,64}(?:[}\]]|,\s{0,64}"))/g;
/** A byte that UTF-8 never has. It keeps a backslash from beginning an escape, and is then left out. */
const SEPARATOR = 0xff;
/** A longer text gets only one attempt at a repair, because a second would block the node for too long. */
const MAX_SECOND_REPAIR_BYTES = 32 * 1_024;

/**
 * Parses JSON, or returns undefined. It tolerates raw line breaks and Windows paths in strings, which scripts
 * often send.
 */
export const parseRepairingEscapes = (text: string): unknown =>
  parseStrictJson(text) ?? parseRepaired(Buffer.from(text.trim()));

function parseRepaired(bytes: Buffer): unknown {
  const value = parseStrictJson(repairJsonEscapes(bytes));
  if (value !== undefined || bytes.length > MAX_SECOND_REPAIR_BYTES) return value;

  // In `{"text": "C:\temp\"}`, the last backslash seems to escape the quotation mark that ends the string.
  const separated = bytes.toString('latin1').replace(LAST_BACKSLASH, `\\${String.fromCharCode(SEPARATOR)}`);
  if (separated.length === bytes.length) return undefined;
  return parseStrictJson(repairJsonEscapes(Buffer.from(separated, 'latin1')));
}

/** Parses valid JSON, or returns undefined. */
export function parseStrictJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * Escapes control characters and stray backslashes in the strings of a JSON text, in linear time.
 * Valid JSON stays as it is.
 */
function repairJsonEscapes(bytes: Buffer): string {
  // In the worst case each byte becomes a six-byte escape, `\u00XX`.
  const out = Buffer.allocUnsafe(6 * bytes.length);
  let length = 0;
  let isInString = false;
  let isAsTyped = false;
  const hasUnescapedString = hasStrayBackslash(bytes, 0, bytes.length);

  for (let index = 0; index < bytes.length; index += 1) {
    const byte = bytes[index] ?? 0;
    if (byte === SEPARATOR) continue;

    // A control character, such as a raw line break, becomes `\u00XX`.
    if (isInString && byte < SPACE) {
      length = out.writeUInt32BE(0x5c753030, length); // The four bytes of `\u00`.
      out[length++] = HEX.charCodeAt(byte >> 4);
      out[length++] = HEX.charCodeAt(byte & 0xf);
      continue;
    }

    // Any other byte is copied.
    out[length++] = byte;
    if (byte === QUOTE) {
      isInString = !isInString;
      isAsTyped = isInString && hasUnescapedString && isUnescaped(bytes, index + 1);
    }
    if (byte !== BACKSLASH || !isInString) continue;

    // A backslash takes the next byte along if the two begin an escape. Otherwise it is doubled. Even in a
    // string that is taken as typed, `\"` is a quotation mark, and `\\"` is the end.
    const next = bytes[index + 1] ?? 0;
    if (isAsTyped ? next === QUOTE : beginsEscape(bytes, index)) {
      out[length++] = next;
      index += 1;
    } else if (next === BACKSLASH) {
      for (let count = 0; count < 3; count += 1) out[length++] = BACKSLASH;
      index += 1;
    } else out[length++] = BACKSLASH;
  }
  return out.toString('utf8', 0, length);
}

/**
 * Whether the string that begins at `start` was pasted in unescaped, given that one of the body's was. In
 * `D:\Data\new`, the invalid `\D` shows that `\n` is no line break.
 */
function isUnescaped(bytes: Buffer, start: number): boolean {
  let end = start;
  let hasBackslash = false;
  for (; end < bytes.length && bytes[end] !== QUOTE; end += bytes[end] === BACKSLASH ? 2 : 1)
    hasBackslash ||= bytes[end] === BACKSLASH;
  if (!hasBackslash) return false;

  return hasStrayBackslash(bytes, start, end) || PATH_LIKE_ESCAPE.test(bytes.toString('latin1', start, end));
}

/** `\'` does not count, because it comes from a sender who does escape, by the rules of another language. */
function hasStrayBackslash(bytes: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end; at += bytes[at] === BACKSLASH ? 2 : 1)
    if (bytes[at] === BACKSLASH && bytes[at + 1] !== APOSTROPHE && !beginsEscape(bytes, at)) return true;
  return false;
}

/** Whether the backslash at this index begins a valid JSON escape. */
function beginsEscape(bytes: Buffer, at: number): boolean {
  if (bytes[at + 1] !== LETTER_U) return ESCAPES.has(bytes[at + 1] ?? 0);
  for (let digit = at + 2; digit < at + 6; digit += 1) if (Number.isNaN(hexDigit(bytes[digit]))) return false;
  return true;
}
