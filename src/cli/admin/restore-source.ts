/* Reads the backup that `conclave restore PATH` means, or lists the choices that a folder offers. */

import { readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { joinWithAnd } from '../../base/join-with-and.ts';
import { conclaveCommand, type CommandOptions } from '../../base/shell-command.ts';
import { unlessFailed } from '../../base/unless-failed.ts';
import { visibleText } from '../../chat/text/visible-text.ts';
import {
  backupFilesFolder,
  faultyFiles,
  filesNotIntact,
  filesOf,
  readLostIds,
  type CheckedFiles,
  type FoundFiles,
} from '../../node/backups/backup-files.ts';
import { readBackup, type SavedChat } from '../../node/backups/saved-chat.ts';
import { filesText } from '../../status/file-copies.ts';
import { CliError, printError, printLines, shellPath, shortPath } from '../output.ts';
import {
  chooseCopies,
  chooseRestore,
  isSameCluster,
  type FaultyBackup,
  type IntactBackup,
  type RestoreChoice,
} from './backup-choices.ts';
import { readFileCopies, readInventory } from './backup-inventory.ts';
import { listNames } from './describe-files.ts';
import { listBackups } from './nightly-rotation.ts';
import { absolutePath, locateBackup } from './backup-paths.ts';

/** A chat, and where each of its files is intact. That may be in another backup of the same folder. */
export interface RestoreSource extends FoundFiles {
  /** The absolute path of the snapshot. */
  readonly file: string;
  readonly chat: SavedChat;
}

/**
 * @param path a backup, or a folder of them.
 * @param options the arguments that a repeated command needs after its path.
 * @throws {CliError} if the operator has to choose; otherwise the errors of `readBackup`.
 */
export async function readRestoreSource(path: string, options: CommandOptions): Promise<RestoreSource> {
  const chosen = isFolder(path) ? await chooseInFolder(path, options) : path;
  const file = locateBackup(chosen);
  const chat = await readBackup(file, chosen);
  return { file, chat, ...(await findCopies(file, filesOf(chat))) };
}

/** Finds a backup's files in its own folder of files, or in those next to it. */
async function findCopies(file: string, files: IntactBackup['files']): Promise<FoundFiles> {
  const folder = dirname(file);
  const backup = { name: basename(file), files, lostIds: readLostIds(file) };
  const { checked, placeOf } = await chooseCopies(readFileCopies(folder), backup);
  return { checked, placeOf: (upload) => backupFilesFolder(join(folder, placeOf(upload))) };
}

async function chooseInFolder(folder: string, options: CommandOptions): Promise<string> {
  const path = absolutePath(folder);
  const inventory = await readInventory(path).catch((cause: Error) => {
    throw new CliError(`${folder} cannot be read (${cause.message}). Check its permissions.`, { cause });
  });
  const choice = await chooseRestore(inventory);
  const shown = (name: string): string => shellPath(join(path, name), process.cwd());

  if (choice.chosen !== null) {
    for (const backup of choice.faulty) printError(`warning: ${describeFault(backup)}`);
    printLines(`The newest backup that can be restored is ${shown(choice.chosen.name)}.`);
    return join(path, choice.chosen.name);
  }

  const faults = choice.faulty.map(describeFault);
  if (choice.intact.length === 0)
    throw new CliError(
      [
        `${folder} has no backup that can be restored. Name another folder, or a backup file.`,
        ...faults,
      ].join('\n'),
    );

  const commands: string[] = [];
  for (const backup of choice.intact.toSorted((a, b) => a.name.localeCompare(b.name, 'en'))) {
    const { checked } = await findCopies(locateBackup(join(path, backup.name)), backup.files);
    const loss = describeLoss(backup, checked, choice);
    const file = shortPath(join(path, backup.name), process.cwd());
    const command = conclaveCommand('restore', [file], {
      ...options,
      'accept-loss': faultyFiles(checked).length > 0,
    });
    commands.push(`  This chat (${backup.summary}) ${loss}`, `    ${command}`);
  }
  const problem = `${folder} ${describeDoubt(choice)}. Run the command for the one that you want:`;
  throw new CliError([problem, ...commands, ...faults].join('\n'));
}

/** Says why no backup was chosen. */
function describeDoubt({ intact, faulty }: RestoreChoice): string {
  // A nightly backup's name has the start of its cluster's ID.
  const starts = new Set([...intact, ...faulty].flatMap(({ nightly }) => nightly?.cluster ?? []));
  const others = intact
    .filter(({ nightly }) => nightly === null)
    .filter((backup) => !intact.some((other) => other.nightly !== null && isSameCluster(other, backup)))
    .filter(({ head }) => ![...starts].some((start) => head?.clusterId.startsWith(start)));
  const clusters = starts.size + others.length;

  if (clusters > 1) return `has backups of ${clusters} clusters`;
  if (intact.length > 1) return 'has a backup that is newer than the nightly ones';
  if (others.length > 0 || intact[0]?.nightly === null) return 'has no nightly backup that can be restored';
  return 'has a backup that cannot be read, and may be the newest';
}

/** Says what restoring this backup loses of all that the folder has. */
function describeLoss(
  backup: IntactBackup,
  checked: CheckedFiles,
  { intact, faulty }: RestoreChoice,
): string {
  const losses = intact.flatMap((other) => {
    if (other === backup) return [];
    if (!isSameCluster(other, backup)) return `what only ${visibleText(other.name)} has`;
    return other.nightly === null ? `the later messages in ${visibleText(other.name)}` : [];
  });
  if (faulty.length > 0) losses.push('any later messages in the backups below');

  const lacking = filesNotIntact(checked);
  if (lacking.length > 0) losses.push(`${filesText(lacking.length)} (${listNames(lacking)})`);

  return losses.length === 0 ? 'loses nothing that the folder has' : `loses ${joinWithAnd(losses)}`;
}

const describeFault = ({ name, kind, why }: FaultyBackup): string =>
  visibleText(kind === 'damaged' ? why : `${name} cannot be read: ${why}`);

/** @throws {CliError} if a command that needs one backup was given a folder. */
export function refuseFolder(path: string): void {
  if (!isFolder(path)) return;

  const latest = listBackups(readdirSync(path)).at(-1);
  const example =
    latest === undefined
      ? ''
      : `, such as ${shellPath(join(absolutePath(path), latest.name), process.cwd())}`;
  throw new CliError(`${path} is a folder. Name a backup file${example}.`);
}

function isFolder(path: string): boolean {
  // If this fails, reading the path as a backup reports the cause.
  return unlessFailed(() => statSync(path).isDirectory()) ?? false;
}
