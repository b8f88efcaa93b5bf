/* Recognizes text files, and reads their beginnings. */

import type { FileAddress } from '../../../chat/text/file-address.ts';
import { isLanguage } from '../../../chat/text/languages.ts';
import { loadFileTools } from '../session/load-file-tools.ts';
import type { Preview } from './preview-text.ts';

/** The most bytes that are read of a file. */
const MAX_BYTES = 16_384;
const TIMEOUT_MS = 10_000;
/** The extensions of text files, besides those of languages. */
const PLAIN_EXTENSIONS = new Set('out err tsv conf cfg readme reg'.split(' '));

/** Returns `log` for `app.log` and for the rotated `app.log.1`, and `makefile` for `Makefile`. */
export const extensionOf = (name: string): string =>
  name
    .toLowerCase()
    .split('.')
    .findLast((part) => !/^\d+$/.test(part)) ?? '';

/**
 * Whether a file seems to be text. The name counts too, because nodes up to 0.8 gave texts no type or a wrong
 * one, such as `audio/mpeg` or `image/bmp`.
 */
export function isTextFile({ name, type, bytes, width, isGone }: FileAddress): boolean {
  if (isGone || bytes === 0) return false;
  if (type.startsWith('text/') || type === 'application/xml') return true;

  const extension = extensionOf(name);
  const isPicture = width !== null && type !== 'image/bmp';
  const isVideo = extension === 'ts' && type === 'video/mp2t';
  return !isPicture && !isVideo && (PLAIN_EXTENSIONS.has(extension) || isLanguage(extension));
}

export type Beginning = Preview | { readonly kind: 'unreachable' };

/** Reads a file's beginning from the first of its addresses that serves it. */
export async function readBeginning(addresses: readonly string[], extension = ''): Promise<Beginning> {
  for (const address of addresses) {
    try {
      // The range has one byte more than is shown, which reveals whether the file is longer.
      const headers = { range: `bytes=0-${MAX_BYTES}` };
      const { ok, body } = await fetch(address, { headers, signal: AbortSignal.timeout(TIMEOUT_MS) });
      if (ok && body !== null) return await decode(await firstBytesOf(body), extension);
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

async function decode(bytes: Uint8Array, extension: string): Promise<Beginning> {
  const tools = await loadFileTools();
  if (tools === null) return { kind: 'unreachable' };

  const isWhole = bytes.length <= MAX_BYTES;
  return tools.previewOf(bytes.subarray(0, MAX_BYTES), isWhole, extension);
}
