/*
 * Reads one file of an export as text, as a JSON list or line by line, within a size limit. A file in another
 * encoding than UTF-8 or UTF-16 stops the import, because garbled messages cannot be corrected later.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { strictDecoderFor } from '../base/text-encoding.ts';
import { MIB } from '../base/units.ts';
import { visibleText } from '../chat/text/visible-text.ts';
import { ArchiveError, type ArchiveNotes } from './archive.ts';
import type { ArchiveFiles } from './archive-files.ts';

const NEWLINE = 0x0a;

/** Reads a whole file. @throws {TooLargeError} above `maxBytes`, or {ArchiveError} for a wrong encoding. */
export async function readText(files: ArchiveFiles, name: string, maxBytes: number): Promise<string> {
  const size = files.sizeOf(name) ?? 0;
  if (size > maxBytes) throw new TooLargeError(size, maxBytes);

  // `readSmall` is synchronous. Without this pause, many small files would block signals and sockets.
  await nextTurn();
  const small = files.readSmall?.(name) ?? null;
  const chunks = small === null ? await files.open(name) : [small];

  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of utf8Chunks(chunks, name)) {
    bytes += part.length;
    if (bytes > maxBytes) throw new TooLargeError(bytes, maxBytes);
    parts.push(part);
  }
  return decode(Buffer.concat(parts, bytes), name);
}

/**
 * Parses a file with a JSON list. If it cannot be read, records the problem in `notes` and returns no items.
 * @throws {ArchiveError} for a wrong encoding.
 */
export async function readList(
  files: ArchiveFiles,
  name: string,
  maxBytes: number,
  notes: ArchiveNotes,
): Promise<readonly unknown[]> {
  try {
    const text = await readText(files, name, maxBytes);
    const isEmpty = text.trim() === '';

    // Programs in Go write an empty list as null.
    const list: unknown = isEmpty ? undefined : (JSON.parse(text) ?? []);
    if (Array.isArray(list)) return list;
    notes.addMalformed(name, isEmpty ? 'is empty' : 'is not a JSON list');
  } catch (error) {
    if (error instanceof ArchiveError) throw error;
    notes.addMalformed(name, error instanceof SyntaxError ? 'is not valid JSON' : (error as Error).message);
  }
  return [];
}

/**
 * A part of an export is too large to read into memory. The message continues a sentence that begins with the
 * part's name.
 */
export class TooLargeError extends Error {
  constructor(bytes: number, maxBytes: number) {
    const needed = Math.ceil(bytes / MIB);
    super(
      `is larger than the read limit of ${Math.floor(maxBytes / MIB)} MB: add --read-mb ${needed} to read it`,
    );
  }
}

/** Yields the bytes of a text file. @throws {ArchiveError} if it is damaged, or cannot be read. */
async function* chunksOf(files: ArchiveFiles, name: string): AsyncGenerator<Uint8Array> {
  try {
    yield* utf8Chunks(await files.open(name), name);
  } catch (cause) {
    if (cause instanceof ArchiveError) throw cause;
    throw new ArchiveError(
      `${visibleText(name)} cannot be read (${(cause as Error).message}). If the export is damaged, download it again.`,
      { cause },
    );
  }
}

/** Yields the lines of a file. For a line of more than `maxBytes` bytes, it yields an error instead. */
export async function* linesOf(
  files: ArchiveFiles,
  name: string,
  maxBytes: number,
): AsyncGenerator<string | TooLargeError> {
  // The pieces of the current line, and its size so far.
  let parts: Uint8Array[] = [];
  let bytes = 0;
  let lineNumber = 0;

  const finishLine = (): string | TooLargeError => {
    lineNumber += 1;
    const line =
      bytes > maxBytes
        ? new TooLargeError(bytes, maxBytes)
        : decode(Buffer.concat(parts, bytes), `${name}, line ${lineNumber}`);
    parts = [];
    bytes = 0;
    return line;
  };

  // The bytes of a line that is too long are only counted.
  const append = (part: Uint8Array): void => {
    bytes += part.length;
    if (bytes > maxBytes) parts = [];
    else if (part.length > 0) parts.push(part);
  };

  for await (const piece of chunksOf(files, name)) {
    let from = 0;
    for (let end = piece.indexOf(NEWLINE); end !== -1; end = piece.indexOf(NEWLINE, from)) {
      append(piece.subarray(from, end));
      from = end + 1;
      yield finishLine();
    }
    append(piece.subarray(from));
  }

  // The last line may lack its line break.
  if (bytes > 0) yield finishLine();
}

/** Converts UTF-16 to UTF-8, so that lines can be split at a byte. UTF-8 passes through unchecked. */
async function* utf8Chunks(
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
  name: string,
): AsyncGenerator<Buffer> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  for await (const chunk of chunks) {
    decoder ??= strictDecoderFor(chunk);
    yield decoder.encoding === 'utf-8' ? chunk : Buffer.from(decode(chunk, name, decoder));
  }
}

/** UTF-32, and UTF-16 without a byte order mark, may decode without an error, but with zeros: `[\0{\0`. */
// oxlint-disable-next-line no-control-regex
const LETTER_AND_ZERO = /^\0{0,3}[^\0]\0/;

/**
 * Decodes strictly, but drops a character that is cut off at the end. A truncated file is then invalid JSON.
 * @param where the file, and the position in it.
 * @throws {ArchiveError} for another encoding.
 */
function decode(bytes: Uint8Array, where: string, decoder = strictDecoderFor(bytes)): string {
  let text: string;
  try {
    text = decoder.decode(bytes, { stream: true });
  } catch {
    throw encodingError(where);
  }

  if (LETTER_AND_ZERO.test(text)) throw encodingError(where);
  return text;
}

const encodingError = (where: string): ArchiveError =>
  new ArchiveError(
    `${visibleText(where)} is not UTF-8. Import the original export, or convert the file from its encoding, as in "iconv -f WINDOWS-1252 -t UTF-8 FILE > NEW". If it is UTF-8 with a few damaged bytes, use "-c -f UTF-8" to drop them.`,
  );
