/*
 * Reads the files of a chat export. `openFiles` gives a zip, a folder or a single file the same interface.
 * The functions at the end read one file from it, as text, as a JSON list or line by line, within a size
 * limit.
 */

import { closeSync, createReadStream, openSync, readSync } from 'node:fs';
import { opendir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { crc32, inflateRawSync } from 'node:zlib';
import type { Entry, ZipFile } from 'yauzl';
import yauzl from 'yauzl';
import { shellCommand } from '../base/shell-command.ts';
import { MIB } from '../base/units.ts';
import { visibleText } from '../chat/text/visible-text.ts';
import { ArchiveError, type ArchiveNotes } from './archive.ts';
import { decodeUtf8, utf8Chunks } from './encodings.ts';

/**
 * Read-only access to the files of an export, which is a zip, an unpacked folder or a single file. Names are
 * only lookup keys, so an export cannot cause a write to any path.
 */
export interface ArchiveFiles {
  /** The paths of all files, with `/` between folders. */
  readonly names: Iterable<string>;
  /** Returns the size in bytes, or undefined if there is no such file. */
  sizeOf(name: string): number | undefined;
  open(name: string): Promise<Readable>;
  /** A faster way to read a small file. If it returns null, `open` reads the file or reports its damage. */
  readSmall?(name: string): Buffer | null;
  close(): void;
}

/** Metadata files that operating systems add. */
const SYSTEM_FILES = /(?:^|\/)(?:__MACOSX\/|\.DS_Store$|\._|Thumbs\.db$|desktop\.ini$)/;
/** A safety limit, far above the size of any real export. */
const MAX_FILES = 5_000_000;
/** Folders at this depth are not searched. */
const MAX_DEPTH = 12;

/**
 * Opens an export as a folder, a single file or a zip, depending on the path.
 * @throws {ArchiveError} if there is nothing to read.
 */
export async function openFiles(path: string): Promise<ArchiveFiles> {
  const stats = await stat(path).catch((error: NodeJS.ErrnoException) => {
    throw new ArchiveError(
      error.code === 'ENOENT' ? `there is no file ${path}.` : `${path} cannot be read (${error.code}).`,
    );
  });
  if (stats.isDirectory()) return folderFiles(path);

  // The parts of a split zip end in `.z01` or `.001`.
  if (/\.(?:z\d\d|zip\.\d{3}|\d{3})$/i.test(path)) throw splitZipError(path);
  if (/\.(?:jsonl?|txt)$/i.test(path)) return singleFile(path, stats.size);
  if (/\.(?:sqlite|db)$/i.test(path)) throw slackdumpFormatError(path);
  if (/\.(?:tar|t?gz|bz2|xz|zst|7z|rar)$/i.test(path))
    throw new ArchiveError(
      `${path} is not a zip file. Unpack it, and import the folder. ${OTHER_CHATS_ADVICE}`,
    );
  return zipFiles(path);
}

export const OTHER_CHATS_ADVICE =
  "Exports of Zulip, Rocket.Chat and other chats must be converted to Mattermost's bulk format first.";

/** slackdump is a third-party tool that downloads a Slack workspace. */
export const slackdumpFormatError = (path: string): ArchiveError =>
  new ArchiveError(
    `${path} is in one of slackdump's own formats. Convert it with "slackdump convert -f export -o slack.zip", followed by its path, and import slack.zip.`,
  );

const splitZipError = (path: string): ArchiveError => {
  const baseName = path.replace(/\.(?:z\d\d|\d{3})$/i, '').replace(/\.zip$/i, '');
  const howToJoin = /\.\d{3}$/.test(path)
    ? `${shellCommand('cat', [`${baseName}.zip.`])}* > whole.zip`
    : `${shellCommand('zip -s 0', [`${baseName}.zip`], { out: 'whole.zip' })}, with all parts in one folder`;
  return new ArchiveError(
    `${path} is one part of an archive that was split. Join the parts first: ${howToJoin}. Then import whole.zip.`,
  );
};

function singleFile(path: string, bytes: number): ArchiveFiles {
  const name = basename(path);
  return {
    names: [name],
    sizeOf: (requested) => (requested === name ? bytes : undefined),
    open: () => Promise.resolve(createReadStream(path)),
    close: () => undefined,
  };
}

/** Lists a folder. Symbolic links are skipped, because they could point anywhere. */
async function folderFiles(folder: string): Promise<ArchiveFiles> {
  const sizes = new Map<string, number>();
  const pendingFolders: string[] = [''];
  for (let subfolder = pendingFolders.pop(); subfolder !== undefined; subfolder = pendingFolders.pop()) {
    const directory = await opendir(join(folder, subfolder)).catch((error: Error) => throwUnreadable(error));
    for await (const entry of directory) {
      const name = `${subfolder}${entry.name}`;
      if (SYSTEM_FILES.test(name) || SYSTEM_FILES.test(`${name}/`)) continue;

      if (entry.isDirectory() && name.split('/').length < MAX_DEPTH) pendingFolders.push(`${name}/`);
      if (entry.isFile()) {
        const { size } = await stat(join(folder, name)).catch((error: Error) => throwUnreadable(error));
        sizes.set(name, size);
      }
      if (sizes.size > MAX_FILES) throw tooManyFilesError(folder);
    }
  }

  // Callers look files up by their composed names (NFC), but macOS stores umlauts decomposed.
  const byName = new Map([...sizes.keys()].map((name) => [name.normalize('NFC'), name]));
  return {
    get names() {
      return byName.keys();
    },
    sizeOf: (name) => sizes.get(byName.get(name) ?? ''),
    open: (name) => Promise.resolve(createReadStream(join(folder, byName.get(name) ?? name))),
    close: () => undefined,
  };
}

/** Reports a listed file that cannot be opened. `ENOENT` means that its name is not valid UTF-8. */
function throwUnreadable({ path = '', code }: NodeJS.ErrnoException): never {
  throw new ArchiveError(
    code === 'ENOENT'
      ? `the name of ${visibleText(path)} is not written in UTF-8. Import the zip file instead of the unpacked folder.`
      : `${visibleText(path)} cannot be read (${code}).`,
  );
}

const tooManyFilesError = (path: string): ArchiveError =>
  new ArchiveError(
    `${path} has more than ${MAX_FILES.toLocaleString('en')} files, which is too many for an export. Check the path.`,
  );

/**
 * The fields needed to read a zip entry. Only these are kept, because an export may have hundreds of
 * thousands of entries.
 */
type EntryLocation = Pick<
  Entry,
  | 'relativeOffsetOfLocalHeader'
  | 'crc32'
  | 'compressedSize'
  | 'uncompressedSize'
  | 'compressionMethod'
  | 'generalPurposeBitFlag'
>;

/** The zip compression methods that are supported. */
const STORED = 0;
const DEFLATE = 8;
/** The names of other compression methods, for the error message. */
const METHODS: Readonly<Record<number, string>> = {
  9: 'Deflate64',
  12: 'BZip2',
  14: 'LZMA',
  93: 'Zstandard',
  95: 'XZ',
};

async function zipFiles(path: string): Promise<ArchiveFiles> {
  const zip = await openZip(path);
  const locations = new Map<string, EntryLocation>();

  try {
    for await (const entry of zip.eachEntry()) {
      const name = entryName(entry);
      if (name.endsWith('/') || SYSTEM_FILES.test(name)) continue;
      checkReadable(path, entry);
      if (locations.size >= MAX_FILES) throw tooManyFilesError(path);
      locations.set(name, locationOf(entry));
    }
  } catch (error) {
    zip.close();
    throw error instanceof ArchiveError ? error : damagedZipError(path, error);
  }

  // yauzl keeps its own descriptor to itself.
  const descriptor = openSync(path, 'r');
  return {
    get names() {
      return locations.keys();
    },
    sizeOf: (name) => locations.get(name)?.uncompressedSize,
    async open(name) {
      const location = locations.get(name);
      if (location === undefined) throw new ArchiveError(`${path} has no file ${name}.`);
      return Readable.from(readEntry(zip, location), { objectMode: false });
    },
    readSmall(name) {
      const location = locations.get(name);
      return location === undefined || !zip.isOpen ? null : readSmallEntry(descriptor, location);
    },
    close() {
      if (zip.isOpen) closeSync(descriptor);
      zip.close();
    },
  };
}

const SMALL_ENTRY_BYTES = MIB;
/** An entry's data follows this header, a name and an extra field. The header has the lengths of both. */
const LOCAL_HEADER = { bytes: 30, nameLengthAt: 26, extraLengthAt: 28 } as const;

/**
 * Reads an entry without streams or threads, which cost more than inflating a few kilobytes. Slack's export
 * has such a file for each room and day. Returns null if the entry is large or damaged.
 */
function readSmallEntry(descriptor: number, location: EntryLocation): Buffer | null {
  const { relativeOffsetOfLocalHeader: start, compressedSize, uncompressedSize } = location;
  if (Math.max(compressedSize, uncompressedSize) > SMALL_ENTRY_BYTES) return null;

  const read = (position: number, length: number): Buffer => {
    const bytes = Buffer.allocUnsafe(length);
    return bytes.subarray(0, readSync(descriptor, bytes, 0, length, position));
  };
  try {
    const header = read(start, LOCAL_HEADER.bytes);
    const nameBytes = header.readUInt16LE(LOCAL_HEADER.nameLengthAt);
    const extraBytes = header.readUInt16LE(LOCAL_HEADER.extraLengthAt);
    const data = read(start + LOCAL_HEADER.bytes + nameBytes + extraBytes, compressedSize);

    const isStored = location.compressionMethod === STORED;
    const content = isStored ? data : inflateRawSync(data, { maxOutputLength: SMALL_ENTRY_BYTES });
    return content.length === uncompressedSize && crc32(content) === location.crc32 ? content : null;
  } catch {
    return null;
  }
}

/** Yields an entry's bytes, and then throws unless they match its CRC-32. yauzl checks only the size. */
async function* readEntry(zip: ZipFile, location: EntryLocation): AsyncGenerator<Buffer> {
  const content = await zip.openReadStreamPromise(Object.assign(new yauzl.Entry(), location));

  let checksum = 0;
  for await (const chunk of content as AsyncIterable<Buffer>) {
    checksum = crc32(chunk, checksum);
    yield chunk;
  }

  if (checksum !== location.crc32) throw new Error('does not match its checksum');
}

/** @throws {ArchiveError} if the entry is encrypted, or compressed with an unsupported method. */
function checkReadable(path: string, entry: Entry): void {
  if (entry.isEncrypted()) throw new ArchiveError(`${path} is encrypted. Unpack it, and import the folder.`);
  if (entry.compressionMethod !== STORED && entry.compressionMethod !== DEFLATE)
    throw new ArchiveError(
      `${path} is compressed with ${METHODS[entry.compressionMethod] ?? 'a method'}, which is not supported. Unpack it, and import the folder.`,
    );
}

async function openZip(path: string): Promise<ZipFile> {
  try {
    return await yauzl.openPromise(path, { lazyEntries: true, autoClose: false, decodeStrings: false });
  } catch (error) {
    if (/multi-disk/.test((error as Error).message)) throw splitZipError(path);
    throw damagedZipError(path, error);
  }
}

const damagedZipError = (path: string, cause: unknown): ArchiveError =>
  new ArchiveError(
    `${path} is not a zip file, or is damaged: ${(cause as Error).message.replace(/\.$/, '')}. If it was downloaded, compare its size with the original, and download it again.`,
    { cause },
  );

const locationOf = (entry: Entry): EntryLocation => ({
  relativeOffsetOfLocalHeader: entry.relativeOffsetOfLocalHeader,
  crc32: entry.crc32,
  compressedSize: entry.compressedSize,
  uncompressedSize: entry.uncompressedSize,
  compressionMethod: entry.compressionMethod,
  generalPurposeBitFlag: entry.generalPurposeBitFlag,
});

const utf8 = new TextDecoder('utf-8', { fatal: true });

/**
 * Decodes and normalizes an entry's name. Many programs write UTF-8 without declaring it, and macOS
 * decomposes umlauts.
 */
function entryName({ fileNameRaw, generalPurposeBitFlag, extraFields }: Entry): string {
  let name: string;
  try {
    name = utf8.decode(fileNameRaw);
  } catch {
    name = yauzl.getFileNameLowLevel(generalPurposeBitFlag, fileNameRaw, extraFields, false);
  }
  return name.replaceAll('\\', '/').normalize('NFC');
}

/**
 * The 256 characters of code page 437, each at the index of its byte. Zip readers assume this code page for
 * names without a declared encoding.
 */
const CP437 = yauzl.getFileNameLowLevel(0, Buffer.from(Array.from({ length: 256 }, (_, at) => at)), [], true);
/** The encodings that zip programs actually use instead of code page 437. */
const ENCODINGS = [
  'utf-8',
  'shift_jis',
  'gbk',
  'big5',
  'euc-kr',
  'ibm866',
  'windows-1250',
  'windows-1251',
  'windows-1252',
];

/**
 * Guesses the possible originals of a file name that was decoded with the wrong code page. It recovers the
 * bytes, assuming code page 437 or Latin-1, and decodes them in each likely encoding.
 */
export function otherSpellings(name: string): readonly string[] {
  // A character that the assumed encoding lacks gives -1 or a code above 255, which rules that guess out.
  const guesses = [Array.from(name, (it) => CP437.indexOf(it)), Array.from(name, (it) => it.charCodeAt(0))];
  return guesses
    .filter((bytes) => bytes.every((byte) => byte >= 0 && byte < 256))
    .flatMap((bytes) =>
      ENCODINGS.map((it) => new TextDecoder(it).decode(Uint8Array.from(bytes)).normalize('NFC')),
    );
}

/** Reads a whole file. @throws {TooLargeError} above `maxBytes`, or {ArchiveError} for a wrong encoding. */
export async function readText(files: ArchiveFiles, name: string, maxBytes: number): Promise<string> {
  const size = files.sizeOf(name) ?? 0;
  if (size > maxBytes) throw new TooLargeError(size, maxBytes);

  // Reading a small file waits for nothing, so signals and closing connections get their turn first.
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
  return decodeUtf8(Buffer.concat(parts, bytes), name);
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
    // Programs in Go write an empty list as null. An empty file is kept as `''`, for the message below.
    const list: unknown = text.trim() === '' ? '' : (JSON.parse(text) ?? []);
    if (Array.isArray(list)) return list;
    notes.addMalformed(name, list === '' ? 'is empty' : 'is not a JSON list');
  } catch (error) {
    if (error instanceof ArchiveError) throw error;
    notes.addMalformed(name, error instanceof SyntaxError ? 'is not valid JSON' : (error as Error).message);
  }
  return [];
}

const NEWLINE = 0x0a;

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
        : decodeUtf8(Buffer.concat(parts, bytes), `${name}, line ${lineNumber}`);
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
