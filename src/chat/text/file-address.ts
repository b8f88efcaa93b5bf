/**
 * The address of a file, as it stands at the end of the text that brought it: `/files/ID/photo.jpg?bytes=81234&type=image/jpeg&size=800x600`. Programs
 * that know nothing of files show it as it is.
 */
export interface FileAddress {
  /** 32 hex digits. */
  readonly id: string;
  readonly name: string;
  readonly bytes: number;
  /** By what is in the file, and not by its name: `image/jpeg`. */
  readonly type: string;
  /** The size of a picture as it is shown; null: it is none, or its size is not known. */
  readonly width: number | null;
  readonly height: number | null;
  /** It was removed to make room for newer files, or with its message. */
  readonly isGone: boolean;
}

/** A text that brought a file, taken apart. */
interface FileText {
  /** What was said with it; may be empty. */
  readonly caption: string;
  /** The node that the address names, such as `http://192.0.2.11:8001`; null in what is stored: all nodes have the file. */
  readonly site: string | null;
  readonly file: FileAddress;
}

const ADDRESS =
  /(?:^|\s)(https?:\/\/[^\s/]+)?\/files\/([0-9a-f]{32})\/([^\s/?]{1,1000})\?bytes=(\d{1,15})(?:&type=([\w.+-]+\/[\w.+-]+))?(?:&size=(\d{1,6})x(\d{1,6}))?(&gone=yes)?$/;
const DEFAULT_TYPE = 'application/octet-stream';
const MAX_NAME_CHARACTERS = 100;

/** The text with which a file is sent. */
export function textWithFile(caption: string, file: FileAddress): string {
  const address = addressOf(file);
  return caption === '' ? address : `${caption} ${address}`;
}

export function addressOf({ id, name, bytes, type, width, height, isGone }: FileAddress): string {
  const size = width === null || height === null ? '' : `&size=${width}x${height}`;
  return `${pathOf({ id, name })}?bytes=${bytes}&type=${type}${size}${isGone ? '&gone=yes' : ''}`;
}

/** The text as it is shown once its file has been removed. */
export const withFileGone = (text: string, file: FileAddress): string =>
  `${text.slice(0, text.lastIndexOf('/files/'))}${addressOf({ ...file, isGone: true })}`;

/** Where a node serves the file. */
export const pathOf = ({ id, name }: Pick<FileAddress, 'id' | 'name'>): string =>
  `/files/${id}/${encodeURIComponent(name)}`;

/** Null for a text that brought no file. */
export function fileIn(text: string): FileText | null {
  // Nearly every text.
  if (!text.includes('/files/')) return null;
  const found = ADDRESS.exec(text);
  if (found === null) return null;
  const [, site = null, id = '', encoded = '', bytes, type = DEFAULT_TYPE, width, height, gone] = found;
  const name = decoded(encoded);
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

/** The same text with an address that can be opened: at this node. */
export function completeFileText(text: string, site: string | null): string {
  if (site === null || fileIn(text)?.site !== null) return text;
  const at = text.lastIndexOf('/files/');
  return `${text.slice(0, at)}${site}${text.slice(at)}`;
}

/** The same text for people whose client shows no files: with words for the file, and its address. */
export function plainFileText(text: string): string {
  const found = fileIn(text);
  if (found === null) return text;
  const { caption, site, file } = found;
  const words = `${file.name} (${sizeInWords(file.bytes)})`;
  const where = file.isGone ? 'is gone' : `${site ?? ''}${pathOf(file)}`;
  return `${caption === '' ? '' : `${caption} `}${words} ${where}`;
}

const UNITS = ['bytes', 'kB', 'MB', 'GB'] as const;

/** `812 bytes`, `81 kB`, `3.4 MB`. */
export function sizeInWords(bytes: number): string {
  let value = bytes;
  let unit = 0;
  while (value >= 999.5 && unit < UNITS.length - 1) {
    value /= 1_000;
    unit += 1;
  }
  const digits = unit < 2 || value >= 99.5 ? 0 : 1;
  return bytes === 1 ? '1 byte' : `${value.toFixed(digits)} ${UNITS[unit]}`;
}

/** What a file may be called: one name without a path, control characters or line breaks, and not endlessly long. Its ending stays. */
export function fileNameOf(given: string): string {
  const name = (given.split(/[/\\]/).at(-1) ?? '')
    .replace(/(?!\p{Join_Control}|\p{Variation_Selector})[\p{C}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu, '')
    .replace(/[|<>:"?*]/g, '_')
    .trim()
    .replace(/^\.+/, '');
  const characters = Array.from(name);
  if (characters.length <= MAX_NAME_CHARACTERS) return name === '' ? 'file' : name;
  const ending = /\.[A-Za-z0-9]{1,10}$/.exec(name)?.[0] ?? '';
  return `${characters.slice(0, MAX_NAME_CHARACTERS - ending.length).join('')}${ending}`;
}

function decoded(encoded: string): string | null {
  try {
    return fileNameOf(decodeURIComponent(encoded));
  } catch {
    return null;
  }
}
