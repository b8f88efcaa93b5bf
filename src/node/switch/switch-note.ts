/*
 * The "note" is a file that keeps the countdowns of `rules-switch.ts` across restarts. A downgrade must reset
 * them, even if all nodes are downgraded at once, so that none observes it. Two things ensure that:
 * - A release with another newest version of the rules deletes the note when it reads it.
 * - Release 1.2.0 knows of no note. But at its start it deletes every `*.part` in the folder of uploads, so
 *   the note has such a name.
 */

import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { unlessFailed } from '../../base/unless-failed.ts';
import { adoptPath, replaceFile } from '../../disk/durable-files.ts';
import { BACKUP_FAILURES } from '../../status/rules-switch.ts';
import { SWITCH_NOTE } from '../../uploads/file-folder.ts';
import { filesFolder } from '../node-files.ts';

/** The time left until this node may switch, try again after a failure, and delete its backup. */
export type Countdowns = Readonly<z.output<typeof Countdowns>>;
const Countdowns = z.object({
  waitMs: z.int().min(0),
  retryMs: z.int().min(0),
  keepMs: z.int().min(0),
  /** The backups that this node has begun. */
  attempts: z.int().min(0),
  failure: z.enum(BACKUP_FAILURES).nullable(),
});

/** No method throws, because a failing disk has its own warning, and a lost note only delays the switch. */
export interface SwitchNote {
  read(): Countdowns | null;
  write(counts: Countdowns): void;
  remove(): void;
}

/** @param folderId ties the note to its data folder, since operators may copy uploads between nodes. */
export function switchNoteIn(nodeFolder: string, folderId: string, version: number): SwitchNote {
  const path = join(filesFolder(nodeFolder), SWITCH_NOTE);
  const Note = z.object({ folderId: z.literal(folderId), version: z.literal(version), counts: Countdowns });
  const remove = (): void => void unlessFailed(() => rmSync(path));

  return {
    read() {
      const note = unlessFailed(() => Note.parse(JSON.parse(readFileSync(path, 'utf8'))));
      if (note === null) remove();
      return note?.counts ?? null;
    },
    write(counts) {
      unlessFailed(() => {
        if (!existsSync(dirname(path))) {
          // Not recursive, so that a deleted data folder is not recreated.
          mkdirSync(dirname(path), { mode: 0o700 });
          adoptPath(dirname(path));
        }
        replaceFile(path, `${JSON.stringify({ folderId, version, counts })}\n`);
      });
    },
    remove,
  };
}
