/*
 * The backups that releases have written, one for each format of the snapshot. Each is of the release's
 * stored data, to which `ARCHIVIST` has added a room with files.
 */

import { existsSync, readFileSync } from 'node:fs';
import { unpackFolder } from './folder-archive.ts';
import { RELEASES, releaseOf } from './stored-release.ts';

/** The result of `conclave backup FILE`, relative to the unpacked folder. Its uploads are beside it. */
export const BACKUP = 'chat.backup';
/** The folder of `conclave backup --nightly`. Its first backup lacks the files and `LAST_TEXT`. */
export const NIGHTLY = 'nightly';

export const ARCHIVIST = { name: 'archivist', password: 'of the recorded backup', room: '#vault' };
export const FIRST_TEXT = 'before the first backup';
export const LAST_TEXT = 'before the last backup 📦';

/** The content of the room's files. The second has every byte value, and is longer than one read. */
export const UPLOADS: readonly Buffer<ArrayBuffer>[] = [
  Buffer.from('R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7', 'base64'),
  Buffer.from(Array.from({ length: 200_001 }, (_, at) => (at + Math.floor(at / 4_096)) % 256)),
];

export const RELEASES_WITH_BACKUP = RELEASES.filter((version) => existsSync(releaseOf(version).backup));

export function unpackBackup(version: string, folder: string): void {
  unpackFolder(readFileSync(releaseOf(version).backup), folder);
}
