import { formatSize } from '../../base/size-text.ts';
/*
 * A message carries an attached file as an address at the end of its text. These functions write, parse and
 * rewrite such addresses, and format file names and sizes.
 */

/**
 * The address of a file, which ends the text of its message:
 * `/files/ID/photo.jpg?bytes=81234&type=image/jpeg&size=800x600`. Clients without support for files show it
 * as text.
 */
export interface FileAddress {
  /** 32 hex digits. */
  readonly id: string;
  readonly name: string;
  readonly bytes: number;
  /** The media type, such as `image/jpeg`, detected from the content and not from the name. */
  readonly type: string;
  /** The displayed size of an image. Null for other files, or if unknown. */
  readonly width: number | null;
  readonly height: number | null;
  /** Whether the file was removed, to free space or together with its message. */
  readonly isGone: boolean;
}

/** The parsed text of a message with a file. */
interface FileText {
  /** The text sent with the file. May be empty. */
  readonly caption: string;
  /**
   * The origin in the address, such as `http://192.0.2.11:8001`. Null in stored texts, because every node
   * serves the file.
   */
  readonly site: string | null;
  readonly file: FileAddress;
}

const MAX_NAME_CHARACTERS = 100;
/** The longest file name in a URL. A character has up to four bytes, and a byte is written like `%F0`. */
export const MAX_ENCODED_NAME_LENGTH = MAX_NAME_CHARACTERS * 4 * 3;

/** Captures the origin, ID, encoded name, bytes, type, width, height and `gone` flag. */
const ADDRESS = new RegExp(
  String.raw`(?:^|\s)(https?:\/\/[^\s/]+)?\/files\/([0-9a-f]{32})\/([^\s/?]{1,${MAX_ENCODED_NAME_LENGTH}})\?bytes=(\d{1,15})(?:&type=([\w.+-]+\/[\w.+-]+))?(?:&size=(\d{1,6})x(\d{1,6}))?(&gone=yes)?$`,
);
const DEFAULT_TYPE = 'application/octet-stream';

/** The text with which a file is sent. */
export function textWithFile(caption: string, file: FileAddress): string {
  const address = formatFileAddress(file);
  return caption === '' ? address : `${caption} ${address}`;
}

export function formatFileAddress({ id, name, bytes, type, width, height, isGone }: FileAddress): string {
  const size = width === null || height === null ? '' : `&size=${width}x${height}`;
  return `${fileUrlPath({ id, name })}?bytes=${bytes}&type=${type}${size}${isGone ? '&gone=yes' : ''}`;
}

/** Where a node serves the file. */
export const fileUrlPath = ({ id, name }: Pick<FileAddress, 'id' | 'name'>): string =>
  `/files/${id}/${encodeURIComponent(name)}`;

/**
 * The path that opens a file for the readers of its "carrier", a message that ends with its address. The
 * readers of the file's own message need no carrier.
 */
export const fileLinkPath = (file: Pick<FileAddress, 'id' | 'name'>, carrier: number | undefined): string =>
  fileUrlPath(file) + (carrier === undefined ? '' : `?in=${carrier}`);

/** Parses the file address at the end of a text. Returns null if there is none. */
export function parseFileText(text: string): FileText | null {
  // Fast path for nearly every text.
  if (!text.includes('/files/')) return null;

  const found = ADDRESS.exec(text);
  if (found === null) return null;

  const [, site = null, id = '', encoded = '', bytes, type = DEFAULT_TYPE, width, height, gone] = found;
  const name = decodeFileName(encoded);
  if (name === null) return null;

  return {
    caption: text.slice(0, found.index),
    site,
    file: {
      id,
      name,
      bytes: Number(bytes),
      type,
      width: width === undefined ? null : Number(width),
      height: height === undefined ? null : Number(height),
      isGone: gone !== undefined,
    },
  };
}

/** The maximum number of addresses that are read from the end of one text. */
export const MAX_CARRIED_FILES = 10;

/** Parses all file addresses at the end of a text. A forwarded message can have several. */
export function parseAllFiles(text: string): {
  readonly caption: string;
  readonly files: readonly FileAddress[];
} {
  const files: FileAddress[] = [];
  let caption = text;
  for (
    let found = parseFileText(text);
    found !== null && files.length < MAX_CARRIED_FILES;
    found = parseFileText(caption)
  ) {
    files.unshift(found.file);
    caption = found.caption;
  }
  return { caption, files };
}

/** The IDs of the files that a message with this text opens for its readers. */
export const carriedFiles = (text: string): readonly string[] =>
  parseAllFiles(text).files.flatMap(({ id, isGone }) => (isGone ? [] : id));

/** Every address has this. */
export const ADDRESS_MARK = '?bytes=';

/**
 * The IDs of the files that a text could carry. An address counts in any position, because it would end the
 * text if what follows it were removed.
 */
export const addressedFiles = (text: string): readonly string[] =>
  text.includes(ADDRESS_MARK) ? text.split(/\s+/).flatMap((word) => fileOfWord(word) ?? []) : [];

/** Turns the addresses of these files into plain links, which open a file for no further reader. */
export const withPlainLinks = (text: string, ids: ReadonlySet<string>): string =>
  text.replace(/\S+/g, (word) =>
    ids.has(fileOfWord(word) ?? '') ? word.slice(0, word.lastIndexOf(ADDRESS_MARK)) : word,
  );

/** An address is one whole word. One that is marked as gone opens nothing, and so does not count. */
function fileOfWord(word: string): string | null {
  const file = parseFileText(word)?.file;
  return file === undefined || file.isGone ? null : file.id;
}

/** Marks those of a text's files as gone for which `exists` is false. */
export function withFilesGone(text: string, exists: (id: string) => boolean): string {
  // The addresses are taken off the end of the text, one at a time.
  let unchecked = text;
  let checked = '';
  for (let count = 0; count < MAX_CARRIED_FILES; count += 1) {
    const found = parseFileText(unchecked);
    if (found === null) break;

    // `address` includes the space and the origin before the path.
    const { caption, file } = found;
    const address = unchecked.slice(caption.length);
    const beforePath = address.slice(0, address.lastIndexOf(`/files/${file.id}/`));
    const isUpToDate = file.isGone || exists(file.id);
    const newAddress = isUpToDate ? address : beforePath + formatFileAddress({ ...file, isGone: true });

    checked = newAddress + checked;
    unchecked = caption;
  }
  return unchecked + checked;
}

/** Makes the file address in a text absolute, with the origin `site`. */
export function withAbsoluteFileAddress(text: string, site: string | null): string {
  const hasRelativeAddress = site !== null && parseFileText(text)?.site === null;
  if (!hasRelativeAddress) return text;
  const at = text.lastIndexOf('/files/');
  return `${text.slice(0, at)}${site}${text.slice(at)}`;
}

/**
 * Rewrites a text for clients that show no files, with each file's name, size and link.
 * @param carrierOf returns the message that the link to a file must name, if any.
 */
export function plainFileText(text: string, carrierOf?: (id: string) => number | undefined): string {
  let caption = text;
  let described = '';
  for (let count = 0; count < MAX_CARRIED_FILES; count += 1) {
    const found = parseFileText(caption);
    if (found === null) break;

    const { site, file } = found;
    const where = file.isGone ? 'is gone' : `${site ?? ''}${fileLinkPath(file, carrierOf?.(file.id))}`;
    caption = found.caption;
    described = `${caption === '' ? '' : ' '}${file.name} (${formatSize(file.bytes)}) ${where}${described}`;
  }
  return caption + described;
}

/** The message whose text a line shows. An `edit` line has the new text of the message that it is about. */
export const shownMessage = (line: {
  readonly id: number;
  readonly kind?: string;
  readonly about?: number;
}) => (line.kind === 'edit' ? (line.about ?? line.id) : line.id);

/**
 * Sanitizes a file name. Removes the path, control characters and line breaks, and shortens a long name but
 * keeps its extension.
 */
export function sanitizeFileName(raw: string): string {
  const name = (raw.split(/[/\\]/).at(-1) ?? '')
    // Drop control and format characters, but keep the joiners and selectors that scripts and emoji need.
    .replace(/(?!\p{Join_Control}|\p{Variation_Selector})[\p{C}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu, '')
    // Windows forbids these characters in file names.
    .replace(/[|<>:"?*]/g, '_')
    .trim()
    .replace(/^\.+/, '');

  const characters = Array.from(name);
  if (characters.length <= MAX_NAME_CHARACTERS) return name === '' ? 'file' : name;
  const extension = /\.[A-Za-z0-9]{1,10}$/.exec(name)?.[0] ?? '';
  return `${characters.slice(0, MAX_NAME_CHARACTERS - extension.length).join('')}${extension}`;
}

function decodeFileName(encoded: string): string | null {
  try {
    return sanitizeFileName(decodeURIComponent(encoded));
  } catch {
    return null;
  }
}

/** Precedes the name of a file that an import left out, in the text of its message. */
export const NOT_IMPORTED_MARK = '(file not imported: ';
