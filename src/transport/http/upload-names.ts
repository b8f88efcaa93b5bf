/*
 * Reads the name that a client gives to an uploaded file, on every route for uploads.
 *
 * PowerShell and other .NET programs write a name with non-ASCII letters as the "encoded words" of email
 * headers (RFC 2047): `=?utf-8?B?w5xiZXJzaWNodC5jc3Y=?=` stands for `Übersicht.csv`.
 */

import { sanitizeFileName } from '../../chat/text/file-address.ts';

/** Captures the charset, `B` (Base64) or `Q` (quoted-printable), and the text: visible ASCII except `?`. */
const ENCODED_WORD = /^=\?([\w-]{1,40})\?([BQ])\?([!->@-~]+)\?=$/i;
/** No header of a form is longer. A longer name is not decoded, which bounds the work. */
const MAX_ENCODED_CHARACTERS = 4_096;

/** The name under which a file is stored. It is decoded before its path is cut, as Base64 has slashes. */
export function uploadName(sentName: string): string {
  // Clients sanitize the name again, and a download needs the exact name. One pass may not be enough: it
  // turns `. notes` into ` notes`, and can cut a long name after a space.
  let name = sanitizeFileName(decodeWords(sentName) ?? sentName);
  while (name !== sanitizeFileName(name)) name = sanitizeFileName(name);
  return name;
}

/** Decodes a name that consists of encoded words. Returns null for any other name. */
function decodeWords(name: string): string | null {
  if (!name.startsWith('=?') || name.length > MAX_ENCODED_CHARACTERS) return null;

  // A long name has several words. The spaces between them are not part of it.
  const words = name.split(/\s+/).map((word) => ENCODED_WORD.exec(word));
  if (!words.every((word) => word !== null)) return null;

  // The bytes are joined first, because a sender may cut a character in two. The first word's charset
  // counts for all.
  const bytes = Buffer.concat(words.map(([, , encoding = '', text = '']) => bytesOf(encoding, text)));
  try {
    return new TextDecoder(words[0]?.[1]).decode(bytes);
  } catch {
    // The charset is unknown.
    return null;
  }
}

function bytesOf(encoding: string, text: string): Buffer {
  if (encoding.toUpperCase() === 'B') return Buffer.from(text, 'base64');

  // In the encoding `Q`, `_` stands for a space, and `=E4` for a byte.
  const unescaped = text
    .replaceAll('_', ' ')
    .replaceAll(/=([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return Buffer.from(unescaped, 'latin1');
}
