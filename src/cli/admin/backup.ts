/*
 * `conclave backup` saves the chat in two steps. It downloads a snapshot from one node into the backup file.
 * Then it saves the files that users have uploaded in a folder next to it, named `FILE.files`.
 */

import { createReadStream, createWriteStream, existsSync, rmSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { createHash } from 'node:crypto';
import { mkdir, readdir, rm } from 'node:fs/promises';
import type { Writable } from 'node:stream';
import { publishFile } from '../../disk/durable-files.ts';
import { linkOrCopy, sizeOf, type RestoredFiles } from '../../node/backups/restore-files.ts';
import { readBackup, verifyBackup } from '../../node/backups/saved-chat.ts';
import type { Credentials } from '../../secrets/cluster-keys.ts';
import { diskErrorCode, systemCode } from '../../disk/disk.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { CliError, EXIT, printError, describeChat, printLines, shellPath, formatSize } from '../output.ts';
import { queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { operatorCredentials } from '../api/credentials.ts';
import { RequestError, requestHttp } from '../api/query-node.ts';
import { fileUrlPath } from '../../chat/text/file-address.ts';
import type { ReferencedFile } from '../../uploads/upload.ts';
import { visibleText } from '../../chat/text/visible-text.ts';

export interface BackupOptions extends ClusterOptions {
  readonly verify?: boolean;
}

/**
 * The timeout for the first byte and for each later pause. It is long, because the node first writes a
 * snapshot.
 */
const TIMEOUT_MS = 120_000;

/**
 * `conclave backup FILE`: saves the whole chat. The file gets its final name only once it is complete and
 * verified.
 * @throws {CliError} if nothing was saved.
 */
export async function backupCommand(file: string, options: BackupOptions): Promise<number> {
  if (options.verify === true) return verify(file);
  await refuseToOverwrite(file);
  const credentials = operatorCredentials(options);
  const failures: string[] = [];
  for (const address of await backupSources(options, credentials)) {
    const sizeOrError = await downloadBackup(address, resolve(file), credentials);
    const isSaved = typeof sizeOrError !== 'string';
    if (isSaved) {
      for (const failure of failures) printError(`warning: ${failure}`);
      const shownPath = shellPath(resolve(file), process.cwd());
      const files = await backupFiles(address, resolve(file), credentials);
      printLines(
        `Saved the whole chat to ${shownPath} (${formatSize(sizeOrError.bytes)}).`,
        `To verify it:   npx --no conclave backup --verify ${shownPath}`,
        `To restore it:  npx --no conclave restore ${shownPath}`,
      );
      if (files.copied > 0)
        printLines(
          `Saved ${files.copied} files to ${backupFilesFolder(shownPath)} (${formatSize(files.bytes)}). Keep that folder next to the backup.`,
        );
      // The saved files were reported above. With `copied: 0`, only the missing ones are described.
      for (const sentence of describeFiles({ ...files, copied: 0 })) printError(`warning: ${sentence}`);
      return EXIT.ok;
    }
    failures.push(sizeOrError);
  }
  throw new CliError(`nothing was saved. ${failures.join(' ')}`);
}

/**
 * Downloads a backup from the node at this address. Returns its size, or an error message.
 * @throws {CliError} if the local file cannot be written, because another node would not help.
 */
async function downloadBackup(
  address: string,
  file: string,
  credentials: readonly Credentials[],
): Promise<{ readonly bytes: number } | string> {
  const partFile = `${file}.part`;
  const streamErrors: NodeJS.ErrnoException[] = [];
  try {
    // Only the owner may read the file, because it holds everything that people wrote.
    const openDestination = (): Writable =>
      createWriteStream(partFile, { mode: 0o600 }).on('error', (error) => streamErrors.push(error));
    const reply = await requestHttp(address, '/backup', {
      timeoutMs: TIMEOUT_MS,
      credentials,
      openDestination,
    });
    if (reply.status !== 200) return `${address} refused the backup: ${refusalMessage(reply.json())}`;
    const verified = await verifyBackup(partFile);
    if (verified.kind === 'damaged') return `${address} sent a damaged backup: ${verified.why}.`;
    publishFile(partFile, file);
    return verified;
  } catch (error) {
    // A broken connection also destroys the stream, but only a failed write names a system call on the file.
    const problem = streamErrors.find(({ syscall }) => /^(open|writev?|close)$/.test(syscall ?? ''));
    if (problem !== undefined) throw new CliError(writeErrorText(file, problem), { cause: problem });
    if (error instanceof RequestError) return `${address} ${error.message}.`;
    throw error;
  } finally {
    discard(partFile);
  }
}

function discard(partFile: string): void {
  try {
    rmSync(partFile, { force: true });
  } catch {
    // The path is not a file that this command wrote, so leave it.
  }
}

function writeErrorText(file: string, problem: NodeJS.ErrnoException): string {
  return diskErrorCode(problem) === 'no-space'
    ? `nothing was saved: the disk that holds ${file} is full (${systemCode(problem)}). Free up space, or choose another disk.`
    : `nothing was saved: ${file} cannot be written (${systemCode(problem)}).`;
}

async function verify(file: string): Promise<number> {
  const chat = await readBackup(file);
  printLines(`${file} is complete. It contains ${describeChat(chat)}.`);
  return EXIT.ok;
}

/** Refuses to overwrite any file except an earlier backup. */
async function refuseToOverwrite(file: string): Promise<void> {
  if (!existsSync(dirname(resolve(file))))
    throw new CliError(`the folder ${dirname(resolve(file))} does not exist. Create it first.`);
  if (!existsSync(file) || (await verifyBackup(file)).kind === 'intact') return;
  throw new CliError(`${file} already exists and is not a backup. Choose another file name.`);
}

/**
 * Returns the addresses of the nodes that can provide a backup: first the one named with `--ask`, then the
 * voters that respond, best first.
 */
async function backupSources(
  options: ClusterOptions,
  credentials: readonly Credentials[],
): Promise<readonly string[]> {
  const { answers, members } = await queryCluster(options, credentials);
  const up = answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));
  const addresses = up
    .filter(({ standing }) => standing === 'voting')
    .toSorted((a, b) => sourcePenalty(a) - sourcePenalty(b))
    .map(({ node }) => members.find(({ id }) => id === node)?.http ?? '')
    .filter((http) => http !== '');
  const namedByUser = options.ask === undefined ? [] : [options.ask];
  const all = [...new Set([...namedByUser, ...addresses])];
  if (all.length > 0) return all;
  throw new CliError(
    'nothing was saved: no member of a cluster responds. Start the nodes. If most are permanently lost, see "npx --no conclave recover --help".',
  );
}

/**
 * Ranks a node as a backup source; lower is better. It needs disk space for the snapshot, and the leader is
 * already busy.
 */
function sourcePenalty({ diskFull, folderGone, role }: NodeStatus): number {
  return (diskFull || folderGone ? 2 : 0) + (role === 'leader' ? 1 : 0);
}

/** Returns the reason in a node's error response, without the prefix that the caller adds itself. */
function refusalMessage(answer: unknown): string {
  const { message } = (answer ?? {}) as { message?: unknown };
  return typeof message === 'string' ? message.replace(/^Nothing was saved: /, '') : 'it gave no reason.';
}

const FILE_TIMEOUT_MS = 60_000;

/** Returns the folder next to a backup that holds its uploaded files, named by ID. */
export const backupFilesFolder = (backup: string): string => `${backup}.files`;

/**
 * Saves the chat's uploaded files next to its backup. Files that an earlier backup in the same folder has are
 * reused, and not downloaded or stored twice. Files that are no longer in the chat are removed from the
 * folder.
 */
export async function backupFiles(
  address: string,
  backup: string,
  credentials: readonly Credentials[],
): Promise<RestoredFiles & { readonly bytes: number }> {
  const files = await fetchFileList(address, credentials);
  const folder = backupFilesFolder(backup);
  const existing = await readdir(folder).catch(() => []);
  if (files.length > 0) await mkdir(folder, { recursive: true, mode: 0o700 });
  const others = await otherBackupFolders(folder);
  const missing: string[] = [];
  let bytes = 0;
  for (const file of files) {
    const target = join(folder, file.id);
    // Keep a file that is already complete. Otherwise reuse it from another backup, or download it.
    if (
      (await sizeOf(target)) === file.bytes ||
      (await reuseFrom(others, file, target)) ||
      (await fetchFile(address, file, target, credentials))
    )
      bytes += file.bytes;
    else missing.push(file.name);
  }
  const currentIds = new Set(files.map(({ id }) => id));
  for (const name of existing) if (!currentIds.has(name)) await rm(join(folder, name), { force: true });
  return { copied: files.length - missing.length, missing, problem: null, bytes };
}

/**
 * Fetches the list of uploaded files.
 * @throws {CliError} on failure, before anything is removed, so an earlier backup keeps its files.
 */
async function fetchFileList(
  address: string,
  credentials: readonly Credentials[],
): Promise<readonly ReferencedFile[]> {
  let why: string;
  try {
    const reply = await requestHttp(address, '/files', { timeoutMs: FILE_TIMEOUT_MS, credentials });
    if (reply.status === 200) return reply.exactJson() as readonly ReferencedFile[];
    // Older versions have no file uploads.
    if (reply.status === 404) return [];
    why = `answered ${reply.status}`;
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    why = error.message;
  }
  throw new CliError(`the messages were saved, but their files were not: ${address} ${why}. Try again.`);
}

/** Returns the `.files` folders of the other backups in the same directory. */
async function otherBackupFolders(folder: string): Promise<readonly string[]> {
  const parentFolder = dirname(folder);
  const names = await readdir(parentFolder);
  return names
    .filter((name) => name.endsWith('.files') && name !== basename(folder))
    .map((name) => join(parentFolder, name));
}

/** Links or copies the file from another backup's folder. Returns whether one had it. */
async function reuseFrom(
  others: readonly string[],
  { id, bytes }: ReferencedFile,
  to: string,
): Promise<boolean> {
  for (const other of others) {
    if ((await sizeOf(join(other, id))) !== bytes) continue;
    await linkOrCopy(join(other, id), to);
    return true;
  }
  return false;
}

/** Downloads an uploaded file and verifies its checksum. Returns whether it was saved. */
async function fetchFile(
  address: string,
  file: ReferencedFile,
  to: string,
  credentials: readonly Credentials[],
): Promise<boolean> {
  const partFile = `${to}.part`;
  try {
    const openDestination = (): Writable => createWriteStream(partFile, { mode: 0o600 });
    const { status } = await requestHttp(address, fileUrlPath(file), {
      timeoutMs: FILE_TIMEOUT_MS,
      credentials,
      openDestination,
    });
    if (status !== 200 || (await checksumOf(partFile)) !== file.checksum) return false;
    publishFile(partFile, to);
    return true;
  } catch {
    return false;
  } finally {
    discard(partFile);
  }
}

async function checksumOf(file: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(file)) hash.update(chunk as Uint8Array);
  return hash.digest('hex');
}

/** Returns lines that report the included and missing files; none if there are no files. */
export function describeFiles({ copied, missing, problem }: RestoredFiles): readonly string[] {
  const included = copied === 0 ? [] : [`It includes ${copied} ${copied === 1 ? 'file' : 'files'}.`];
  if (missing.length === 0) return included;
  // File names are user input.
  const names = missing.slice(0, 5).map(visibleText).join(', ');
  const others = missing.length > 5 ? ` and ${missing.length - 5} more` : '';
  return [
    ...included,
    `Missing files: ${names}${others}${problem === null ? '' : ` (${problem})`}. Their messages are intact.`,
  ];
}
