/* Turns the first bytes of a file into the text of its preview, whichever program and system wrote them. */

import { decodeWideText, looksLikeText } from '../../../base/text-detection.ts';
import { decodeLegacyText } from './legacy-encodings.ts';
import { plainOutput } from './terminal-output.ts';

/**
 * Returns the text to show; null for binary data.
 * @param isWhole false if the file continues, so that `bytes` may end within a character.
 */
export function previewText(bytes: Uint8Array, isWhole: boolean, extension: string): string | null {
  const text = decodeWideText(bytes) ?? decodeNarrowText(bytes, isWhole);
  if (!looksLikeText(text)) return null;

  // A progress bar redraws its line after a carriage return. But some Mac programs end every line with one.
  // It redraws only if the text also has line feeds, either between lines or after a percentage.
  const isTable = extension === 'csv' || extension === 'tsv';
  const isReturnLineBreak = isTable || !/\n.|\d%[^%\r\n]*\r?\n/.test(text);
  return plainOutput(isReturnLineBreak ? text.replace(/\r{1,2}\n|\r/g, '\n') : text);
}

/** Decodes UTF-8 or a legacy encoding. */
function decodeNarrowText(bytes: Uint8Array, isWhole: boolean): string {
  const utf8 = new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes, { stream: !isWhole });
  const text = isMostlyValid(utf8) ? utf8.replace(/^\ufeff/, '') : decodeLegacyText(bytes);

  // PowerShell's `>>` appends UTF-16 to any file, which puts a zero after each ASCII character.
  // oxlint-disable-next-line no-control-regex
  return text.replace(/(?:[^\0]\0){3,}/g, (run) => run.replaceAll('\0', ''));
}

/** Tells damaged UTF-8 from other encodings, which form a valid character by chance, but rarely a word. */
function isMostlyValid(utf8: string): boolean {
  const runs = utf8.match(/\P{ASCII}+/gu) ?? [];
  const damagedRuns = runs.filter((run) => run.includes('\ufffd')).length;
  if (utf8.startsWith('\ufeff') || damagedRuns <= runs.length / 2) return true;

  // A script without spaces may have only one run.
  const errors = utf8.split('\ufffd').length - 1;
  return errors <= runs.join('').length / 4;
}
