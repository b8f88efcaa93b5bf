import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { countWithNoun } from '../../base/count-with-noun.ts';
import { writeMattermost } from '../../import-export/mattermost-writer.ts';
import { truncatedList } from '../../import-export/report.ts';
import { readBackup } from '../../node/backups/saved-chat.ts';
import { raiseForViews } from '../../node/backups/saved-views.ts';
import { THIS_RELEASE } from '../../node/release.ts';
import {
  backupFilesFolder,
  checkBackupFiles,
  faultyFiles,
  type CheckedFiles,
} from '../../node/backups/backup-files.ts';
import { describeFaults, describeLost } from '../admin/describe-files.ts';
import { refuseFolder } from '../admin/restore-source.ts';
import { CliError, EXIT, printError, printLines, shellPath } from '../output.ts';
import { absolutePath, locateBackup } from '../admin/backup-paths.ts';

/**
 * `conclave export BACKUP FILE`: converts a backup to Mattermost's bulk import format. It contacts no node.
 * It fails if it had to leave out a file that the backup does not list as lost, although it writes the rest.
 * @throws {CliError} or {BackupError} if nothing was written.
 */
export async function exportCommand(
  backup: string,
  file: string,
  { acceptLoss = false }: { readonly acceptLoss?: boolean } = {},
): Promise<number> {
  const path = absolutePath(file);
  if (!existsSync(dirname(path)))
    throw new CliError(`the folder ${dirname(path)} does not exist. Create it first.`);
  if (existsSync(path)) throw new CliError(`${file} already exists. Choose another file name.`);

  refuseFolder(backup);
  const snapshot = locateBackup(backup);
  const saved = await readBackup(snapshot, backup);
  const chat = raiseForViews(saved).exportViews();
  const folder = backupFilesFolder(snapshot);
  const checked = await checkBackupFiles(saved, snapshot);
  if (checked.unreadable.length > 0 && !acceptLoss)
    throw new CliError(
      `the export failed, because a file of the chat cannot be read. ${describeFaults(checked).join(' ')} Check the permissions and the disk of ${folder}.`,
    );

  const exported = await writeMattermost(
    {
      chat,
      // Identifies this chat in the export, without revealing its secret.
      identity: createHash('sha256').update(`export ${chat.secret}`).digest('hex'),
      version: THIS_RELEASE.version,
      files: folder,
      existingFileIds: new Set(checked.intact.map(({ id }) => id)),
    },
    path,
  );

  const { people, rooms, messages, files, missing } = exported;
  const shownPath = shellPath(path, process.cwd());
  printLines(
    `${shownPath}: ${countWithNoun(people, 'person', 'people')}, ${countWithNoun(rooms, 'room')}, ${countWithNoun(messages, 'message')}, ${countWithNoun(files, 'file')}, in Mattermost's bulk import format.`,
    'The file includes private messages. Protect it like a backup.',
  );
  if (missing.size > 0) warnOfMissingFiles(missing, checked, folder);

  // Rooms and guests with restrictions that Mattermost's format cannot express, and the consequence of each.
  const lostRestrictions = [
    [exported.closed, 'exported as private channels, because the format has no bans or removals'],
    [exported.withHiddenHistory, 'after an import, members can read messages from before they joined'],
    [exported.moderated, 'in Mattermost, every member can post until you moderate the channel'],
    [
      exported.guestsWithoutRoom,
      'exported as deactivated users, because a guest needs a channel in Mattermost. Activating them there makes them members',
    ],
  ] as const;
  for (const [names, effect] of lostRestrictions)
    if (names.length > 0) printError(`warning: ${truncatedList(names)}: ${effect}.`);

  if (acceptLoss || !faultyFiles(checked).some(({ id }) => missing.has(id))) return EXIT.ok;
  printError(`conclave: ${shownPath} lacks files. If that is intended, add --accept-loss.`);
  return EXIT.failed;
}

/** Names the files that the export lacks. `checked` also has profile pictures, which no export includes. */
function warnOfMissingFiles(ids: ReadonlySet<string>, checked: CheckedFiles, folder: string): void {
  const leftOut = (condition: keyof CheckedFiles) => checked[condition].filter(({ id }) => ids.has(id));
  const faults = describeFaults({
    ...checked,
    missing: leftOut('missing'),
    damaged: leftOut('damaged'),
    unreadable: leftOut('unreadable'),
  });
  const where = leftOut('damaged').length > 0 ? 'damaged in or missing from' : 'missing from';

  printError(
    `warning: ${countWithNoun(ids.size, 'file is', 'files are')} ${where} ${shellPath(folder, process.cwd())}. Their messages were exported without them.`,
    ...faults,
    ...describeLost(leftOut('lost')),
    ...(faults.length > 0
      ? ['The export is incomplete. Copy that folder again from the original backup, or export a new backup.']
      : []),
  );
}
