/* Turns the first bytes of a file into the text of its preview. */

import stripAnsi from 'strip-ansi';
import { looksLikeText } from '../../../base/looks-like-text.ts';
import { decodeText, strictDecoderFor } from '../../../base/text-encoding.ts';

export type Preview =
  | { readonly kind: 'text'; readonly text: string; readonly isWhole: boolean }
  /** The file is text in an encoding that is not read, such as Windows-1252. */
  | { readonly kind: 'undecodable' }
  | { readonly kind: 'binary' };

/** A crash or a log rotation leaves zeros in a file. UTF-32 has at most three zeros in a row. */
// oxlint-disable-next-line no-control-regex
const RUN_OF_ZEROS = /\0{4,}/g;

/** @param isWhole false if the file continues, so that `bytes` may end inside a character. */
export function previewOf(bytes: Uint8Array, isWhole: boolean, extension: string): Preview {
  if (!looksLikeText(decodeText(bytes))) return { kind: 'binary' };

  let text: string;
  try {
    // With `stream`, the decoder keeps back a character that is cut off, instead of throwing.
    text = strictDecoderFor(bytes).decode(bytes, { stream: !isWhole }).replaceAll(RUN_OF_ZEROS, '');
  } catch {
    return { kind: 'undecodable' };
  }

  // UTF-16 without a byte order mark is often valid UTF-8, with a zero beside each letter.
  if (text.includes('\0')) return { kind: 'undecodable' };
  return { kind: 'text', text: linesOf(stripAnsi(text), extension).map(asOnScreen).join('\n'), isWhole };
}

/** A line feed between two lines, or after a percentage, as in `10%\r100% done\n`. */
const SIGN_OF_LOG = /\n.|\d%[^%\r\n]*\r?\n/;

/** In a log, a lone carriage return redraws a progress bar. Elsewhere it ends a line, as on old Macs. */
function linesOf(text: string, extension: string): readonly string[] {
  const isTable = extension === 'csv' || extension === 'tsv';
  const isLog = !isTable && SIGN_OF_LOG.test(text);
  return text.split(isLog ? '\n' : /\r{1,2}\n|\r|\n/);
}

/** The control characters that programs put between fields. */
// oxlint-disable-next-line no-control-regex
const FIELD_SEPARATOR = /[\x01\v\x1c-\x1f]/g;

/** Returns what a terminal would leave of a line: its last drawing, without control characters. */
function asOnScreen(line: string): string {
  const lastDrawing = line.split('\r').findLast((drawing) => drawing !== '') ?? '';

  // Each backspace deletes a character. `man` writes a bold letter twice, with a backspace between.
  const shown = lastDrawing.split('\b').reduce((before, after) => before.slice(0, -1) + after);
  return shown.replaceAll(FIELD_SEPARATOR, ' ').replaceAll(/(?!\t)\p{Cc}/gu, '');
}
