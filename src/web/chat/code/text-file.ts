/* Recognizes text files by their names, and reads and decodes their beginnings. */

import type { FileAddress } from '../../../chat/text/file-address.ts';
import { grammarOf } from '../../../chat/text/languages.ts';

/** The most bytes that are read of a file. */
const MAX_BYTES = 16_384;
const TIMEOUT_MS = 10_000;
/** The extensions of text files, besides those of the languages that are colored. */
const PLAIN_EXTENSIONS = new Set('txt text log out err csv tsv conf cfg properties readme'.split(' '));
/** Control characters that texts do not have. Logs may have a terminal's bell and escape. */
// oxlint-disable-next-line no-control-regex
const BINARY = /[\0-\x06\x0e-\x19]/;

/** Returns `log` for `app.log` and for the rotated `app.log.1`, and `makefile` for `Makefile`. */
export const extensionOf = (name: string): string =>
  name
    .toLowerCase()
    .split('.')
    .findLast((part) => !/^\d+$/.test(part)) ?? '';

/** Whether a file seems to be text. Nodes detect only the types of binary files, so the name decides. */
export function isTextFile({ name, type, bytes, isGone }: FileAddress): boolean {
  // A video may end in `.ts`, too.
  if (isGone || bytes === 0 || /^(?:image|video|audio)\//.test(type)) return false;

  const extension = extensionOf(name);
  return PLAIN_EXTENSIONS.has(extension) || grammarOf(extension) !== null;
}

export type Beginning =
  | { readonly kind: 'text'; readonly text: string; readonly isWhole: boolean }
  | { readonly kind: 'binary' | 'unreachable' };

/** Reads a file's beginning from the first of its addresses that serves it. */
export async function readBeginning(addresses: readonly string[]): Promise<Beginning> {
  for (const address of addresses) {
    try {
      // The range has one byte more than is shown, which reveals whether the file is longer.
      const headers = { range: `bytes=0-${MAX_BYTES}` };
      const { ok, body } = await fetch(address, { headers, signal: AbortSignal.timeout(TIMEOUT_MS) });
      if (ok && body !== null) return decode(await firstBytesOf(body));
    } catch {
      // The node is down. The next one is tried.
    }
  }
  return { kind: 'unreachable' };
}

/** Reads up to one byte more than `MAX_BYTES`, even if a proxy has ignored the range. */
async function firstBytesOf(body: ReadableStream<Uint8Array>): Promise<Uint8Array> {
  const bytes = new Uint8Array(MAX_BYTES + 1);
  const reader = body.getReader();
  let length = 0;
  while (length < bytes.length) {
    const { value } = await reader.read();
    if (value === undefined) break;

    const part = value.subarray(0, bytes.length - length);
    bytes.set(part, length);
    length += part.length;
  }

  await reader.cancel();
  return bytes.subarray(0, length);
}

/** Decodes UTF-16 with a byte order mark, UTF-8, or else Windows-1252, in which every byte is valid. */
function decode(bytes: Uint8Array): Beginning {
  const isWhole = bytes.length <= MAX_BYTES;
  // With `stream`, a character that the limit has cut in two is dropped.
  const decodeAs = (encoding: string, throwsIfInvalid = false): string =>
    new TextDecoder(encoding, { fatal: throwsIfInvalid }).decode(bytes.subarray(0, MAX_BYTES), {
      stream: !isWhole,
    });

  let text: string;
  try {
    if (bytes[0] === 0xff && bytes[1] === 0xfe) text = decodeAs('utf-16le');
    else if (bytes[0] === 0xfe && bytes[1] === 0xff) text = decodeAs('utf-16be');
    else text = decodeAs('utf-8', true);
  } catch {
    text = decodeAs('windows-1252');
  }
  return BINARY.test(text) ? { kind: 'binary' } : { kind: 'text', text, isWhole };
}
