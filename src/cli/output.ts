/*
 * What all commands share for their output. In order: errors and exit codes, suggested shell commands,
 * printing, colours, and formats for tables, sizes and times.
 * Messages always suggest commands as `npx --no conclave …`. `rewriteCommands` replaces that with the form
 * that works for how the program was installed and called.
 */

import { basename, delimiter, dirname, join, relative, sep } from 'node:path';
import type { WriteStream } from 'node:tty';
import { styleText } from 'node:util';
import { countWithNoun } from '../base/count-with-noun.ts';
import { conclaveCommand, shellCommand, shellWord, type CommandOptions } from '../base/shell-command.ts';
import { unlessFailed } from '../base/unless-failed.ts';
import type { TextStyle } from '../client/terminal/styled-text.ts';
import type { ClusterConfig } from '../config/cluster-config.ts';
import { PROGRAM_FOLDER, isWithin } from '../config/folders.ts';
import { configFilePath } from '../config/load-config.ts';
import { diskErrorCode, systemCode } from '../disk/disk.ts';
import type { SavedChat } from '../node/backups/saved-chat.ts';
import { bugSiteOf } from '../node/bug-site.ts';
import type { NodeStatus } from '../status/node-status.ts';

/** An expected failure of a command. The message is written for the user. */
export class CliError extends Error {
  override readonly name = 'CliError';
  readonly code = 'CLI';
}

/** A temporary failure. The same command may succeed later. */
export class NotYetError extends CliError {}

/**
 * Exit codes: 1 if a retry may help, 2 if the user has to change something first, and 3 if `conclave replay`
 * finds that a node did not do what its Raft core should.
 */
export const EXIT = { ok: 0, failed: 1, unusable: 2, mismatch: 3 } as const;

export interface Explanation {
  readonly sentence: string;
  readonly exitCode: number;
}

/**
 * Returns the message and exit code for an error. An error that has a `code`, and does not come from a system
 * call, is expected, and only its message is shown. A disk that is full or fails can strike any command, and
 * gets a message too. Any other error is a bug, and is shown with its stack.
 */
export function explainError(error: unknown): Explanation {
  const isExpected =
    error instanceof Error && typeof (error as { code?: unknown }).code === 'string' && !isSystemError(error);
  if (isExpected) {
    // Only a failed request to a node has an address. Its message continues a sentence that begins with that.
    const { at: address = '' } = error as { readonly at?: string };
    return address === ''
      ? { sentence: error.message, exitCode: EXIT.unusable }
      : { sentence: `${address} ${error.message}.`, exitCode: EXIT.failed };
  }

  const isFromProcessCwd = (error as NodeJS.ErrnoException | null)?.syscall === 'uv_cwd';
  if (isFromProcessCwd)
    return {
      sentence: 'the current folder has been deleted. Change to another one.',
      exitCode: EXIT.unusable,
    };

  const diskProblem = error instanceof Error ? describeDiskProblem(error) : null;
  if (diskProblem !== null) return { sentence: diskProblem, exitCode: EXIT.failed };

  // A node and `recover` explain the snapshot of a data folder themselves, so this one is a backup.
  if (bugSiteOf(error)?.kind === 'snapshot')
    return {
      sentence:
        'the backup cannot be loaded, because of a bug. Use an older backup, or a corrected version of Conclave.',
      exitCode: EXIT.failed,
    };

  const trace = error instanceof Error ? (error.stack ?? error.message) : String(error);
  return { sentence: `unexpected error: ${trace}`, exitCode: EXIT.failed };
}

/** Explains a system error that a full, failing or read-only disk causes. Null for any other error. */
function describeDiskProblem(error: Error): string | null {
  if (diskErrorCode(error) === 'no-space')
    return `the disk is full (${error.message}). Free up space, and run the command again.`;
  if (['EIO', 'EROFS'].includes(systemCode(error)))
    return `the disk has failed (${error.message}). Check it with dmesg, and run the command again.`;
  return null;
}

function isSystemError(error: Error): boolean {
  return (error as NodeJS.ErrnoException).errno !== undefined;
}

/** Returns a path for a command in this folder: relative if it is inside the folder, else absolute. */
export function shortPath(path: string, folder: string): string {
  // systemd starts a unit in the root folder, and its log is read in another one.
  if (folder === sep) return path;

  const relativePath = relative(folder, path);
  const isInside = relativePath !== '' && relativePath !== '..' && !relativePath.startsWith(`..${sep}`);
  return isInside ? `.${sep}${relativePath}` : path;
}

/** Like `shortPath`, but quoted, so that it can be copied from a sentence into a shell. */
export const shellPath = (path: string, folder: string): string => shellWord(shortPath(path, folder));

/**
 * Returns a command that moves a data folder away. The new name has a dot, so it is no node's ID. It also has
 * the time, because `mv` would put the folder inside one that an earlier move has left.
 */
export function moveAwayCommand(path: string, folder: string): string {
  const from = shortPath(path, folder);
  return `${shellCommand('mv', [from, `${from}.before-`])}$(date +%F-%H%M%S)`;
}

/**
 * Prefixes a command with `cd`, because another terminal may open in a folder where `npx` does not find
 * Conclave.
 */
export const inFolder = (folder: string, command: string): string =>
  `${shellCommand('cd', [folder])} && ${command}`;

/**
 * Returns the `--config` option that a command in this folder needs to use this configuration in any
 * terminal; empty for the default one.
 */
export function configOption(config: ClusterConfig, folder: string): CommandOptions {
  const isDefaultHere = configFilePath(undefined, folder) === config.file;

  // Another terminal may lack this one's `CONCLAVE_CONFIG`, so the file must also be the default with an
  // empty environment. A wrapper script makes that needless, because it sets the variable in every terminal.
  const hasWrapperScript = (process.env['CONCLAVE_COMMAND'] ?? '') !== '';
  const isDefaultElsewhere = hasWrapperScript || configFilePath(undefined, folder, {}) === config.file;

  return isDefaultHere && isDefaultElsewhere ? {} : { config: shortPath(config.file, folder) };
}

/** Returns the `--config` and `--data` options that a later command needs to find this cluster. */
export const locationOptions = (
  config: ClusterConfig,
  { data }: { readonly data?: string },
): CommandOptions => ({
  ...configOption(config, currentFolder()),
  data: data === undefined ? undefined : shortPath(config.dataDir, currentFolder()),
});

/**
 * The command as messages write it. Without `--no`, npx downloads an unrelated package wherever Conclave is
 * not installed.
 */
const NPX_COMMAND = 'npx --no conclave';
const NPX_PATTERN = /npx --no conclave\b/g;
/** Matches text that is safe inside a JSON string, such as a log line. */
const JSON_SAFE_TEXT = /^[^"\\\p{C}]+$/u;

/**
 * The command that runs this program from `folder`. A wrapper script, such as that of `deploy/`, names itself
 * in `CONCLAVE_COMMAND`. Pure.
 * @param script the path by which the program was called.
 * @param program the folder of its package.json.
 */
export function ownCommand(
  script: string,
  folder: string,
  environment: NodeJS.ProcessEnv,
  program: string = PROGRAM_FOLDER,
): string {
  const wrapperCommand = environment['CONCLAVE_COMMAND'] ?? '';
  if (JSON_SAFE_TEXT.test(wrapperCommand)) return wrapperCommand;

  // A package manager installs a link named `conclave`. The script itself is `conclave.js`.
  const isBinLink = basename(script) === 'conclave';
  // npx adds a folder to PATH, which the user's shell does not have.
  const isRunByNpx = environment['npm_command'] === 'exec';
  const pathFolders = (environment['PATH'] ?? '').split(delimiter);
  if (isBinLink && !isRunByNpx && pathFolders.includes(dirname(script))) return 'conclave';

  // npx finds the program anywhere inside the clone, or inside the project that installed it. That project is
  // the part of the path before `node_modules`.
  const locations = isBinLink ? [program, script] : [program];
  const projects = locations.map((location) => location.split(`${sep}node_modules${sep}`)[0] ?? location);
  if (projects.some((project) => isWithin(folder, project))) return NPX_COMMAND;

  // Elsewhere only a full path works. A link that npx has run may be temporary, so it is not used.
  const fullPath = shellWord(isBinLink && !isRunByNpx ? script : join(program, 'bin', 'conclave.js'));
  return JSON_SAFE_TEXT.test(fullPath) ? fullPath : NPX_COMMAND;
}

/**
 * Returns the systemd template that runs the nodes, such as `conclave@`; null if none is known. All nodes are
 * assumed to use the same one, so it is taken from any node's status. Failing that, a wrapper script may set
 * `CONCLAVE_UNIT`.
 */
export function systemdTemplate(up: readonly Pick<NodeStatus, 'node' | 'unit'>[] = []): string | null {
  // Node n1 in the unit `conclave@n1.service` gives `conclave@`.
  const reportedTemplates = up.flatMap(({ node, unit = '' }) =>
    unit.endsWith(`@${node}.service`) ? [unit.slice(0, -`${node}.service`.length)] : [],
  );
  const template = reportedTemplates[0] ?? process.env['CONCLAVE_UNIT'] ?? '';
  return /^[A-Za-z0-9:_.-]+@$/.test(template) ? template : null;
}

/** Returns the command that starts a node on its machine. */
export function commandToStart(node: string, up?: readonly Pick<NodeStatus, 'node' | 'unit'>[]): string {
  const unit = systemdTemplate(up);
  return unit === null
    ? conclaveCommand('node', [node])
    : shellCommand('systemctl start', [`${unit}${node}`]);
}

/** Returns the command or instruction that restarts a node on its machine. */
export function commandToRestart(node: string, up?: readonly Pick<NodeStatus, 'node' | 'unit'>[]): string {
  const unit = systemdTemplate(up);
  return unit === null
    ? `stop it, then ${conclaveCommand('node', [node])}`
    : shellCommand('systemctl restart', [`${unit}${node}`]);
}

/**
 * Turns this process's `--config` into a `CONCLAVE_CONFIG=…` prefix for another command. Empty if that
 * command finds the same file by itself.
 */
export function configVariable(argv: readonly string[], folder: string): string {
  // Split `--config=FILE`, so that both spellings are two words.
  const words = argv.flatMap((word) =>
    word.startsWith('--config=') ? ['--config', word.slice('--config='.length)] : word,
  );
  const given = words.includes('--config') ? words[words.lastIndexOf('--config') + 1] : undefined;
  const file = configFilePath(given, folder);
  if (file === configFilePath(undefined, folder)) return '';

  const variable = `CONCLAVE_CONFIG=${shellPath(file, folder)} `;
  return JSON_SAFE_TEXT.test(variable) ? variable : '';
}

/**
 * Rewrites the commands in a text, so that they work as printed in the current folder, and reach the same
 * cluster.
 */
export function rewriteCommands(text: string): string {
  if (!text.includes('npx ')) return text;
  const folder = currentFolder();
  const command = ownCommand(process.argv[1] ?? '', folder, process.env);
  const variable = configVariable(process.argv, folder);
  // A line that passes `--config` itself needs no variable.
  return text.replace(/^.*$/gm, (line) =>
    line.replace(NPX_PATTERN, () => (line.includes(' --config ') ? command : `${variable}${command}`)),
  );
}

/** Returns the current folder, or the root if it has been deleted. */
function currentFolder(): string {
  return unlessFailed(() => process.cwd()) ?? sep;
}

/** Prints lines to standard output. Commands in them are rewritten to work in the current folder. */
export const printLines = (...lines: readonly string[]): void =>
  void process.stdout.write(`${rewriteCommands(lines.join('\n'))}\n`);

/**
 * Prints an error or warning to standard error. Commands in it are rewritten to work in the current folder.
 */
export const printError = (...lines: readonly string[]): void =>
  void process.stderr.write(`${rewriteCommands(lines.join('\n'))}\n`);

const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/**
 * Escapes control and invisible characters in one line of JSON, without changing its value. A trailing
 * newline is kept.
 */
export const visibleJson = (json: string): string =>
  json.replace(INVISIBLE, (character) =>
    character === '\n' ? character : character.split('').map(escapeCodeUnit).join(''),
  );

const escapeCodeUnit = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Serializes a value as one line of JSON that is safe to print. */
export const jsonLine = (value: unknown): string => visibleJson(JSON.stringify(value));

export type Style = TextStyle | 'red' | 'green' | 'blue' | 'magenta' | 'gray';

/** Colours a text, or leaves it as it is. */
export type Colours = (style: Style, text: string) => string;

export const withoutColours: Colours = (_style, text) => text;

/** Colours for a terminal; none for a file or a pipe, and none if NO_COLOR is set (no-color.org). */
export function coloursFor(
  stream: Pick<WriteStream, 'isTTY'>,
  env: NodeJS.ProcessEnv = process.env,
): Colours {
  const useColours = stream.isTTY && (env['NO_COLOR'] ?? '') === '' && env['TERM'] !== 'dumb';
  return useColours ? (style, text) => styleText(style, text, { validateStream: false }) : withoutColours;
}

/** Formats a table with aligned columns, headings first. Numeric columns are right-aligned. Pure. */
export function alignTable(
  headings: readonly string[],
  rows: readonly (readonly string[])[],
  numericColumns: ReadonlySet<string>,
): readonly string[] {
  const widths = headings.map((heading, column) =>
    rows.reduce((width, row) => Math.max(width, row[column]?.length ?? 0), heading.length),
  );
  const lineOf = (cells: readonly string[]): string =>
    cells
      .map((cell, column) =>
        numericColumns.has(headings[column] ?? '')
          ? cell.padStart(widths[column] ?? 0)
          : cell.padEnd(widths[column] ?? 0),
      )
      .join('  ')
      .trimEnd();
  return [headings, ...rows].map(lineOf);
}

/** Formats a time, as in `2026-12-20 13:20:05 UTC`. */
export function formatTime(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}

/** Describes the contents of a saved chat, as the end of a sentence. */
export function describeChat({ machine, atMs }: SavedChat): string {
  const { accounts, messages } = machine.counts();
  const counts = `${countWithNoun(accounts, 'account')} and ${countWithNoun(messages, 'message')}`;
  return atMs === null ? counts : `${counts}, as of ${formatTime(atMs)}`;
}
