/* Deletes nightly backups, and warns of expired ones that are kept. */

import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { shellCommand } from '../../base/shell-command.ts';
import { backupFilesFolder } from '../../node/backups/backup-files.ts';
import { printError, shellPath, shortPath } from '../output.ts';
import type { Rotation } from './backup-choices.ts';
import { describeLastCopies } from './describe-files.ts';
import { backupOfPart } from './nightly-rotation.ts';

/** Deletes these nightly backups with all their parts. Throws the system's error. */
export function deleteBackups(folder: string, names: readonly string[]): void {
  for (const name of names) {
    // The snapshot goes first. If the process dies then, the next run removes the other parts as leftovers.
    rmSync(join(folder, name), { force: true });
    for (const entry of readdirSync(folder))
      if (backupOfPart(entry) === name) rmSync(join(folder, entry), { recursive: true, force: true });
  }
}

/** An expired backup may stay for its messages, for the last copies of uploaded files, or for both. */
export function warnOfRetained(folder: string, { kept: forMessages, spared: forFiles }: Rotation): void {
  const shown = (name: string): string => shellPath(join(folder, name), process.cwd());
  const removal = (name: string): string =>
    `${shellCommand('rm -r', [shortPath(join(folder, name), process.cwd())])}*`;

  for (const name of forMessages.filter((other) => !forFiles.has(other)))
    printError(
      `warning: ${shown(name)} is kept, because its cluster has no newer good backup. Once you no longer need that chat, run: ${removal(name)}`,
    );

  for (const [name, files] of forFiles)
    printError(
      `warning: ${shown(name)} is kept, because the newest backup lacks files that it has. It also retains data that users have deleted since.`,
      ...describeLastCopies(files, shortPath(join(folder, backupFilesFolder(name)), process.cwd())),
      forMessages.includes(name)
        ? 'It stays after that too, because its cluster has no newer good backup.'
        : `It expires once a new backup has them. To give them up instead, run: ${removal(name)}`,
    );
}
