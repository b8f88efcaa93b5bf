/* Resolves the paths that operators give for backups, so that every path to a backup acts alike. */

import { existsSync, lstatSync, readlinkSync, realpathSync } from 'node:fs';
import { dirname, isAbsolute, resolve, sep } from 'node:path';
import { backupFilesFolder, lostFilesNote } from '../../node/backups/backup-files.ts';

/**
 * Makes a path absolute. As for the operating system, `link/..` is the folder above the link's target,
 * whereas `resolve` would drop both parts. Later links stay, so that messages show the operator's own names.
 */
export function absolutePath(path: string): string {
  const parts = path.split(sep);
  const afterDots = parts.lastIndexOf('..') + 1;
  if (afterDots === 0) return resolve(path);

  const start = parts.slice(0, afterDots).join(sep);
  return resolve(existsSync(start) ? realpathSync.native(start) : start, ...parts.slice(afterDots));
}

/**
 * Returns the absolute path of a backup's snapshot, under the name that its other parts share. For the link
 * `latest` to `monday.backup`, that is the target, because the files are in `monday.backup.files`.
 */
export function locateBackup(file: string): string {
  const path = absolutePath(file);
  // A dangling or circular link does not exist. Reading it reports the cause.
  if (!existsSync(path) || !lstatSync(path).isSymbolicLink()) return path;

  const link = readlinkSync(path);
  const target = locateBackup(isAbsolute(link) ? link : `${dirname(path)}${sep}${link}`);

  // If only the snapshot was moved, and replaced by a link, its parts are still next to that link.
  return hasParts(path) && !hasParts(target) ? path : target;
}

const hasParts = (backup: string): boolean =>
  existsSync(backupFilesFolder(backup)) || existsSync(lostFilesNote(backup));
