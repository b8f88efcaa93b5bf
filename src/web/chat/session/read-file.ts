/*
 * Reads the files that the user attaches. A browser's `File` only points to the disk, and becomes unreadable
 * as soon as the file changes there. So it is copied at once, and a log can grow while the user types.
 */

import { say } from '../i18n/say.ts';

/** A larger file stays on the disk until it is uploaded. */
const MAX_COPIED_BYTES = 32 * 2 ** 20;
/** How often a file that keeps changing is opened again. */
const MAX_ATTEMPTS = 20;

/** The entries of dropped and pasted files. An entry tells a folder from a file, and can open it again. */
const entries = new WeakMap<File, FileSystemEntry>();

/** Returns the files and folders of a drop or paste. It must be called during the event. */
export function filesOf({ files, items }: DataTransfer): readonly File[] {
  const fileItems = [...items].filter(({ kind }) => kind === 'file');
  return [...files].map((file, index) => {
    const entry = fileItems[index]?.webkitGetAsEntry();
    if (entry) entries.set(file, entry);
    return file;
  });
}

/** Returns a file's present content, or a sentence that says why it cannot be read. */
export async function readFile(chosen: File): Promise<File | string> {
  const entry = entries.get(chosen);
  if (entry?.isDirectory === true) return say('It is a folder. Send its files, or a zip file of it.');

  const reopen = (): Promise<File> =>
    new Promise((resolve, reject) => (entry as FileSystemFileEntry).file(resolve, reject));

  for (let attempt = 1; ; attempt++) {
    try {
      const file = attempt === 1 ? chosen : await reopen();
      if (file.size > MAX_COPIED_BYTES) return (await whyUnreadable(file)) ?? file;

      // The browser's memory for copies may be used up, which shows only when the copy is read.
      const copy = new File([await file.arrayBuffer()], chosen.name, { type: chosen.type });
      return (await whyUnreadable(copy)) === null ? copy : file;
    } catch (error) {
      if (entry === undefined || attempt === MAX_ATTEMPTS) return explainReadError(error);
    }
  }
}

/** Returns why a file cannot be read now; null if it can. */
export const whyUnreadable = (file: Blob): Promise<string | null> =>
  file
    .slice(0, 1)
    .arrayBuffer()
    .then(() => null, explainReadError);

/** Browsers report the same error for a file that has changed, and for one that the user may not read. */
export function explainReadError(error: unknown): string {
  const { name } = error as Error;
  if (name === 'RangeError') return say('uploadTooLarge');
  if (name === 'NotFoundError') return say('It was moved or deleted.');
  return say('It has changed or is in use, or access is denied. Attach a copy.');
}
