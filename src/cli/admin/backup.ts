/*
 * `conclave backup` saves the chat in three steps. It downloads a snapshot from one node. Then it collects
 * the uploaded files that this snapshot refers to. Only when it has all of them does it replace an older
 * backup, and tell the cluster that there is a new one. A nightly backup replaces none, so it is saved even
 * if some files cannot be fetched.
 */

import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { formatSize } from '../../base/size-text.ts';
import { conclaveCommand } from '../../base/shell-command.ts';
import { parseAddress } from '../../config/address.ts';
import { diskErrorCode, systemCode } from '../../disk/disk.ts';
import { backupFilesFolder, checkBackupFiles, lostFilesNote } from '../../node/backups/backup-files.ts';
import { readBackup, resemblesBackup } from '../../node/backups/saved-chat.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { filesText } from '../../status/file-copies.ts';
import { CliError, EXIT, printError, describeChat, printLines, shellPath, shortPath } from '../output.ts';
import { queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { clusterIdOf, runningNodes, statusAt, withinCluster } from '../api/one-cluster.ts';
import { withTooOldAsDown } from '../api/too-old.ts';
import { operatorCredentials } from '../api/credentials.ts';
import { splitClusterAdvice } from '../diagnose/split-clusters.ts';
import {
  BackupDownloads,
  FileNotFetchedError,
  type BackupNodes,
  type SavedSnapshot,
  type SpaceCheck,
} from './backup-downloads.ts';
import { BackupDraft } from './backup-draft.ts';
import type { VerifiedBackup } from './backup-inventory.ts';
import { describeFaults, describeLost, listNames } from './describe-files.ts';
import { refuseFolder } from './restore-source.ts';
import { absolutePath, locateBackup } from './backup-paths.ts';

export interface BackupOptions extends ClusterOptions {
  readonly verify?: boolean;
}

/**
 * `conclave backup FILE`: saves the whole chat. Success means that everything acknowledged before the call is
 * in the backup and matches its checksum, except for the files that no node has.
 * @throws {CliError} if nothing was saved. An older backup of that name is then unchanged.
 */
export async function backupCommand(file: string, options: BackupOptions): Promise<number> {
  if (options.verify === true) return verify(file);
  await refuseToOverwrite(file);
  await saveBackup(absolutePath(file), await findNodes(options), 'manual');
  return EXIT.ok;
}

/**
 * Why a backup is made. A `nightly` one leaves out a file that no node sends, where the others fail. The
 * cluster does not record one before the `switch` of the rules, which would hide that no others are made.
 */
type Occasion = 'manual' | 'nightly' | 'switch';

export interface SavedBackup extends VerifiedBackup {
  /** Says which files were left out, and why. Null if the backup is complete. */
  readonly failure: string | null;
}

/**
 * Saves a verified backup at an absolute path. If it is complete, tells the cluster and prints the result.
 * @throws {CliError} if nothing was saved, or what `requireSpace` throws.
 */
export async function saveBackup(
  path: string,
  nodes: BackupNodes,
  occasion: Occasion,
  requireSpace: SpaceCheck = () => undefined,
): Promise<SavedBackup> {
  const downloads = new BackupDownloads(nodes, printWarning, requireSpace);
  const draft = new BackupDraft(path, requireSpace);
  const notFetched: FileNotFetchedError[] = [];
  const snapshot = await save(draft, downloads, (error) => {
    if (occasion !== 'nightly' || !(error instanceof FileNotFetchedError)) throw error;
    notFetched.push(error);
  });

  try {
    draft.removeOlderFiles();
  } catch (error) {
    printWarning(`some files of the older backup were not removed (${(error as Error).message}).`);
  }

  if (notFetched.length === 0) {
    if (occasion !== 'switch') await downloads.confirm();
    report(draft, snapshot);
  }
  for (const sentence of describeLost(draft.lost))
    printWarning(`${sentence} Keep their list, ${shown(lostFilesNote(path))}, next to the backup.`);

  const { summary, files } = snapshot;
  return {
    name: basename(path),
    snapshot: { kind: 'intact', summary, files, lostIds: new Set(draft.lost.map(({ id }) => id)) },
    intactIds: new Set(draft.saved.map(({ id }) => id)),
    failure: describeNotFetched(path, notFetched),
  };
}

const printWarning = (sentence: string): void => printError(`warning: ${sentence}`);

const shown = (path: string): string => shellPath(path, process.cwd());

function describeNotFetched(path: string, errors: readonly FileNotFetchedError[]): string | null {
  const [first] = errors;
  if (first === undefined) return null;

  const names = listNames(errors.map(({ file }) => file));
  return `${shown(path)} has all messages, but lacks ${filesText(errors.length)}: ${names}.\nThe backup has failed, because ${first.why}`;
}

/** Fills the draft and publishes it, or discards it. `onFileError` throws to end the backup. */
async function save(
  draft: BackupDraft,
  downloads: BackupDownloads,
  onFileError: (error: unknown) => void,
): Promise<SavedSnapshot> {
  try {
    draft.begin();
    const snapshot = await downloads.saveSnapshot(draft.snapshotPath);
    for (const file of snapshot.files)
      await draft.addFile(file, (path) => downloads.saveFile(snapshot, file, path)).catch(onFileError);
    draft.publish();
    return snapshot;
  } catch (error) {
    draft.discard();
    // Failed requests are wrapped in other errors, so a system call can only have failed on the disk.
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    throw new CliError(writeErrorText(draft.path, error), { cause: error });
  }
}

function writeErrorText(file: string, problem: unknown): string {
  return diskErrorCode(problem) === 'no-space'
    ? `nothing was saved: the disk that holds ${file} is full (${systemCode(problem)}). Free up space, or choose another disk.`
    : `nothing was saved: ${file} cannot be written (${systemCode(problem)}).`;
}

function report({ path, saved }: BackupDraft, snapshot: SavedSnapshot): void {
  const file = shortPath(path, process.cwd());
  printLines(
    `Saved the whole chat to ${shown(path)} (${formatSize(snapshot.bytes)}).`,
    `To verify it:   ${conclaveCommand('backup --verify', [file])}`,
    `To restore it:  ${conclaveCommand('restore', [file])}`,
  );

  const fileBytes = saved.reduce((sum, { bytes }) => sum + bytes, 0);
  if (saved.length > 0)
    printLines(
      `Saved ${filesText(saved.length)} to ${shown(backupFilesFolder(path))} (${formatSize(fileBytes)}). Keep that folder next to the backup.`,
    );
}

/**
 * `conclave backup --verify FILE`: compares the snapshot and every file with its checksum.
 * @throws {CliError} if a file is missing or damaged, unless no node had it.
 */
async function verify(file: string): Promise<number> {
  refuseFolder(file);
  const path = locateBackup(file);
  const chat = await readBackup(path, file);
  const files = await checkBackupFiles(chat, path);
  for (const sentence of describeLost(files.lost)) printWarning(sentence);

  const faults = describeFaults(files);
  if (faults.length > 0)
    throw new CliError(
      [
        `${file} is incomplete. Its messages are intact, but not all files in ${shown(backupFilesFolder(path))}.`,
        ...faults,
        'Make a new backup if you can. Restoring this one restores everything else, and looks for these files in the backups next to it.',
      ].join('\n'),
    );

  printLines(`${file} is complete. It contains ${describeChat(chat)}.`);
  if (files.intact.length > 0) printLines(`It includes ${filesText(files.intact.length)}.`);
  return EXIT.ok;
}

/** Refuses to overwrite any file except an earlier backup, which may be damaged. */
async function refuseToOverwrite(file: string): Promise<void> {
  const path = absolutePath(file);
  if (!existsSync(dirname(path)))
    throw new CliError(`the folder ${dirname(path)} does not exist. Create it first.`);
  if (!existsSync(path) || (await resemblesBackup(path))) return;
  throw new CliError(`${file} already exists and is not a backup. Choose another file name.`);
}

/**
 * Finds the nodes. Those that can provide a snapshot are first the one named with `--ask`, then the voters
 * that respond, best first.
 */
export async function findNodes(
  options: ClusterOptions,
  credentials: BackupNodes['credentials'] = operatorCredentials(options),
): Promise<BackupNodes> {
  const found = await queryCluster(options, credentials);

  // A member's address may lead to another cluster, whose chat must never replace a backup of this one. So
  // nodes of other clusters count as down. With `--ask`, the node at that address decides which one is meant.
  const askedAddress = parseAddress(options.ask ?? '');
  const asked = askedAddress === undefined ? null : await statusAt(askedAddress, credentials);
  const splitAdvice =
    asked === null ? splitClusterAdvice(runningNodes({ answers: withTooOldAsDown(found.answers) })) : null;
  if (splitAdvice !== null)
    throw new CliError(`nothing was saved, because the nodes belong to different clusters: ${splitAdvice}.`);

  const { answers, members } = withinCluster(found, asked?.clusterId ?? clusterIdOf(found));
  const statuses = runningNodes({ answers });

  const voters = statuses
    .filter(({ standing }) => standing === 'voting')
    .toSorted((a, b) => sourcePenalty(a) - sourcePenalty(b))
    .map(({ node }) => members.find(({ id }) => id === node)?.http ?? '');
  const sources = distinctAddresses([options.ask ?? '', ...voters]);
  if (sources.length === 0)
    throw new CliError(
      'nothing was saved: no member of a cluster responds. Start the nodes. If most are permanently lost, see "npx --no conclave recover --help".',
    );

  const all = distinctAddresses([...sources, ...members.map(({ http }) => http)]);
  return { sources, all, statuses, credentials };
}

const distinctAddresses = (addresses: readonly string[]): readonly string[] =>
  [...new Set(addresses)].filter((address) => address !== '');

/**
 * Ranks a node as a backup source; lower is better. Nodes whose disk cannot take the snapshot come last.
 * Among equals, a follower comes before the leader, which is already busy.
 */
function sourcePenalty({ diskFull, diskStalled, folderGone, role }: NodeStatus): number {
  const diskPenalty = diskFull || diskStalled === true || folderGone ? 2 : 0;
  const leaderPenalty = role === 'leader' ? 1 : 0;
  return diskPenalty + leaderPenalty;
}
