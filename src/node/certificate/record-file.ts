/* The file with a node's copy of the certificate (`record.ts`): a line with a checksum, then the JSON. */

import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { lchown, mkdir, open, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { NOTES_FOLDER, systemCode } from '../../disk/disk.ts';
import { TEMP_SUFFIX } from '../../disk/durable-files.ts';

export const recordPath = (nodeFolder: string): string => join(nodeFolder, NOTES_FOLDER, 'certificate');

/** Returns null if there is no file. @throws if it is damaged, or cannot be read. */
export function readRecordFile(path: string): string | null {
  try {
    const [checksum, text = ''] = readFileSync(path, 'utf8').split('\n');
    if (checksum !== hash('sha256', text)) throw new Error('wrong checksum');
    return text;
  } catch (error) {
    if (systemCode(error) === 'ENOENT') return null;
    throw error;
  }
}

/** Replaces the file atomically and durably. Unlike `replaceFile`, it never blocks on a disk that hangs. */
export async function writeRecordFile(path: string, text: string): Promise<void> {
  const folder = dirname(path);
  const draft = `${path}${TEMP_SUFFIX}`;

  // Not recursive, so that a deleted data folder is not recreated.
  await mkdir(folder, { mode: 0o700 }).catch((error: unknown) => {
    if (systemCode(error) !== 'EEXIST') throw error;
  });
  await rm(draft, { force: true });
  await writeFile(draft, `${hash('sha256', text)}\n${text}\n`, { flag: 'wx', mode: 0o600, flush: true });

  // If root runs the node once, its usual user must still own the file. For other users, `lchown` may fail.
  const { uid, gid } = await stat(dirname(folder));
  for (const created of [folder, draft]) await lchown(created, uid, gid).catch(() => undefined);

  await rename(draft, path);
  await using entries = await open(folder, 'r');
  await entries.sync();
}
