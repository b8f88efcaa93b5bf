/*
 * Prepares a file for sending from the terminal chat: resolves the typed path, and removes location metadata.
 */

import { openAsBlob } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { FileContent } from '../messages.ts';
import { ClientError } from '../requests.ts';
import { removePhotoLocation } from '../location-metadata/photo.ts';
import { withoutVideoLocation } from '../location-metadata/video.ts';

const PHOTO = /\.(?:jpe?g|png|webp|avif|hei[cf]|tiff?|dng)$/i;
const VIDEO = /\.(?:mp4|m4v|mov|3gp)$/i;

/**
 * Resolves text that was typed, or dropped on the terminal, to file paths. Terminals insert a path verbatim,
 * in single or double quotes, with backslash escapes, or as a file URL. A file name can itself contain those
 * characters, so each reading is checked on disk. If no file exists, returns the likeliest path.
 */
export async function resolveTypedPaths(typed: string): Promise<readonly string[]> {
  const words = shellWords(typed);
  const onlyWord = words.length === 1 ? words[0] : undefined;
  const isQuoted = /^(?:'.*'|".*")$/s.test(typed);

  const interpretations = [typed];
  if (onlyWord !== undefined) interpretations.push(onlyWord);
  if (isQuoted) interpretations.push(typed.slice(1, -1));

  for (const interpretation of interpretations) {
    const found = await fileAt(interpretation);
    if (found !== null) return [found];
  }

  // Several dropped files arrive as one word each.
  const pathsOfWords = await Promise.all(words.map(fileAt));
  const found = pathsOfWords.filter((path) => path !== null);
  if (found.length > 0 && found.length === words.length) return found;
  return [expandHome(onlyWord ?? typed)];
}

const expandHome = (path: string): string => (path.startsWith('~/') ? join(homedir(), path.slice(2)) : path);

/** Returns the path if a file exists there. Also tries both Unicode normal forms of accented letters. */
async function fileAt(typed: string): Promise<string | null> {
  const path = typed.startsWith('file://') && URL.canParse(typed) ? pathOfFileUrl(typed) : expandHome(typed);
  for (const candidate of new Set([path, path.normalize('NFC'), path.normalize('NFD')])) {
    const stats = await stat(candidate).catch(() => null);
    if (stats?.isFile() === true) return candidate;
  }
  return null;
}

function pathOfFileUrl(address: string): string {
  try {
    return fileURLToPath(address);
  } catch {
    return address;
  }
}

/** Splits text into words as a shell does. An unclosed quotation mark is part of a name. */
function shellWords(typed: string): readonly string[] {
  const words: string[] = [];
  // One of: a single-quoted text, a double-quoted text, an escaped character, spaces, any other character.
  const piece = /'([^']*)'|"((?:[^"\\]|\\[^])*)"|\\([^])|(\s+)|([^])/gy;
  let word = '';
  for (const [, single, double, escaped, space, other] of typed.matchAll(piece)) {
    if (space === undefined) {
      // Within double quotes, a backslash escapes only these four characters.
      const unescapedDouble = double?.replaceAll(/\\(["\\$`])/g, '$1');
      word += single ?? unescapedDouble ?? escaped ?? other ?? '';
    } else if (word !== '') {
      words.push(word);
      word = '';
    }
  }
  return word === '' ? words : [...words, word];
}

/**
 * Returns the path or content to upload. Location metadata is removed from photos and videos. Throws
 * `ClientError` if that fails.
 */
export async function fileToSend(path: string): Promise<string | FileContent> {
  try {
    if (VIDEO.test(path)) {
      const video = await openAsBlob(path);
      const cleaned = await withoutVideoLocation(video);
      return cleaned === video
        ? path
        : { name: basename(path), bytes: new Uint8Array(await cleaned.arrayBuffer()) };
    }

    if (!PHOTO.test(path)) return path;
    const bytes = await readFile(path);
    removePhotoLocation(bytes);
    return { name: basename(path), bytes };
  } catch (cause) {
    // A missing file is reported by the upload.
    if ((await fileAt(path)) === null) return path;
    const reason = (cause as Error).message;
    throw new ClientError(
      'NOT_DONE',
      `${basename(path)} was not sent, because its location could not be removed (${reason}).`,
      { cause },
    );
  }
}
