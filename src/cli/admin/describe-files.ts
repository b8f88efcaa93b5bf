/* The sentences in which `backup`, `restore` and `recover` report on uploaded files. */

import { shellCommand, shellWord } from '../../base/shell-command.ts';
import { visibleText } from '../../chat/text/visible-text.ts';
import type { CheckedFiles } from '../../node/backups/backup-files.ts';
import { filesText } from '../../status/file-copies.ts';
import type { ReferencedFile } from '../../uploads/upload.ts';
import { CliError } from '../output.ts';

/** The most names in one sentence. A backup without its folder can lack many thousands of files. */
const MAX_NAMES = 200;
/** The most files that one suggested command names. */
const MAX_FILES_IN_COMMAND = 20;
const GUIDE = 'docs/guides/troubleshooting.md#pictures-are-missing';
const UNREADABLE_ADVICE =
  'An unreadable copy may be intact, and may be in a folder next to that one. Check the permissions and the disk.';

export function listNames(files: readonly ReferencedFile[]): string {
  // File names are user input.
  const names = files.slice(0, MAX_NAMES).map(({ name }) => visibleText(name));
  const others = files.length > MAX_NAMES ? ` and ${files.length - MAX_NAMES} more` : '';
  return `${names.join(', ')}${others}`;
}

/** Returns a sentence that names the files; none if there are no files. */
const nameFiles = (label: string, files: readonly ReferencedFile[]): readonly string[] =>
  files.length === 0 ? [] : [`${label}: ${listNames(files)}.`];

/** Returns the names of the files whose last copies are in `folder`, and the command that puts them back. */
export function describeLastCopies(files: readonly ReferencedFile[], folder: string): readonly string[] {
  // The node's folder for files may be gone too, and the node cannot read a copy that belongs to root.
  const target = '/var/lib/conclave/n1/files';
  const steps = [
    shellCommand('cd', [folder]),
    shellCommand('mkdir -p', [target]),
    shellCommand('cp', [...files.map(({ id }) => id), target]),
    shellCommand('chown -R conclave', [target]),
  ];
  const advice =
    files.length > MAX_FILES_IN_COMMAND
      ? `To put them back, copy them from ${shellWord(folder)} to any node (${GUIDE}).`
      : `To put them back, copy them into files/ in any node's data folder, as in: ${steps.join(' && ')}`;
  return [...nameFiles('Last copies', files), advice];
}

export const describeLost = (lost: readonly ReferencedFile[]): readonly string[] =>
  nameFiles('Missing files that no node had when the backup was made', lost);

/** Names the files that should be intact, and are not. */
export const describeFaults = ({ missing, damaged, unreadable }: CheckedFiles): readonly string[] => [
  ...nameFiles('Missing files', missing),
  ...nameFiles('Damaged files', damaged),
  ...nameFiles('Unreadable files', unreadable),
];

/** Describes the files that a new cluster would lack. `source` is where they were looked for. */
export const describeExpectedLoss = (files: CheckedFiles, source: string): readonly string[] => [
  ...describeFaults(files),
  `They were expected in ${source}.`,
  ...(files.unreadable.length === 0 ? [] : [UNREADABLE_ADVICE]),
];

/** Explains why an intact file could not be copied into the draft of a new cluster. */
export function throwNotCopied(error: unknown): never {
  throw new CliError(
    `no cluster was created, because a file could not be copied (${(error as Error).message}). Correct that error, and run the command again.`,
  );
}

/** Counts the restored files, and names all others. `source` is where they were looked for. */
export function describeRestoredFiles(files: CheckedFiles, source: string): readonly string[] {
  const included = files.intact.length === 0 ? [] : [`It includes ${filesText(files.intact.length)}.`];
  const faults = describeFaults(files);
  const leftOut = [...faults, ...describeLost(files.lost)];
  if (leftOut.length === 0) return included;

  const remedy = `They were expected in ${source}. If you have them in a backup, copy the contents of its .files folder into files/ in any node's data folder (${GUIDE}).`;
  return [
    ...included,
    ...leftOut,
    'These files were left out. Their messages are intact.',
    ...(faults.length === 0 ? [] : [remedy]),
    ...(files.unreadable.length === 0 ? [] : [UNREADABLE_ADVICE]),
  ];
}
