/* Opens a chat export. `openFiles` gives a zip, a folder or a single file the same interface. */

import { isUtf8 } from 'node:buffer';
import { closeSync, createReadStream, openSync, readSync } from 'node:fs';
import { opendir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { crc32, inflateRawSync } from 'node:zlib';
import type { Entry, ZipFile } from 'yauzl';
import yauzl from 'yauzl';
import { shellCommand } from '../base/shell-command.ts';
import { MIB } from '../base/units.ts';
import { visibleText } from '../chat/text/visible-text.ts';
import { ArchiveError } from './archive.ts';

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

/**
 * Decodes and normalizes an entry's name. Many programs write UTF-8 without declaring it, as Slack does, and
 * macOS decomposes umlauts.
 */
function entryName({ fileNameRaw, generalPurposeBitFlag, extraFields }: Entry): string {
  const name = isUtf8(fileNameRaw)
    ? fileNameRaw.toString()
    : yauzl.getFileNameLowLevel(generalPurposeBitFlag, fileNameRaw, extraFields, false);
  return name.replaceAll('\\', '/').normalize('NFC');
}
