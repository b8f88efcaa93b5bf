/* Locates Conclave's installation folder, and resolves the path of the data folder. */

import { existsSync, readFileSync, readdirSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { homedir } from 'node:os';
import { unlessFailed } from '../base/unless-failed.ts';
import { IDENTITY_FILE } from '../disk/disk.ts';

/**
 * The folder of Conclave's `package.json`. It is searched for, because this code may run from source or from
 * a bundle.
 */
export const PROGRAM_FOLDER = findPackageRoot(dirname(fileURLToPath(import.meta.url)));

/** Resolves a file that ships with Conclave, relative to the folder of `package.json`. */
export const programFile = (name: string): string => join(PROGRAM_FOLDER, name);

/** Whether a path is this folder, or lies below it. */
export function isWithin(path: string, folder: string): boolean {
  const relativePath = relative(folder, path);
  return relativePath !== '..' && !relativePath.startsWith(`..${sep}`) && !isAbsolute(relativePath);
}

/**
 * Whether a path, after resolving links, is inside a `node_modules`, where package managers delete unknown
 * files. The path need not exist.
 */
export function isBelowNodeModules(path: string): boolean {
  return realPath(resolve(path)).split(sep).includes('node_modules');
}

/** Resolves symbolic links in the part of the path that exists. */
function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return dirname(path) === path ? path : join(realPath(dirname(path)), basename(path));
  }
}

function findPackageRoot(folder: string): string {
  return existsSync(join(folder, 'package.json')) ? folder : findPackageRoot(dirname(folder));
}

/**
 * A resolved data folder, or why the path cannot be resolved safely. `why` is an error message, to be printed
 * after the setting's key.
 */
type DataFolder =
  | {
      readonly kind: 'folder';
      readonly path: string;
      /** A notice for an operator who may expect the data elsewhere. */
      readonly notice: string | null;
    }
  | { readonly kind: 'unclear'; readonly why: string };

const HOME_PREFIX = /^(~|\$HOME|\$\{HOME\})(?=\/|$)/;
/** Text that a shell would expand, such as another user's home or a variable. */
const SHELL_EXPANSION = /^~[^/]*|\$\w+|\$\{[^}]*\}/;

/**
 * Resolves a data path. A leading `~`, `$HOME` or `${HOME}` means the home folder. If a folder with that
 * literal name holds node data, it is used instead, because Conclave 0.1.0 expanded nothing.
 * @param baseFolder the base of a relative path.
 */
export function findDataFolder(configuredPath: string, baseFolder: string): DataFolder {
  const literal = resolve(baseFolder, configuredPath);
  if (HOME_PREFIX.test(configuredPath)) return resolveInHome(configuredPath, literal);

  // Refuse a path that was probably meant otherwise, unless a folder with that literal name exists.
  const [word] = SHELL_EXPANSION.exec(configuredPath) ?? [];
  if (word !== undefined && !existsSync(literal))
    return {
      kind: 'unclear',
      why: `${word} is not expanded; only a leading ~ or $HOME is. Write the full path`,
    };

  return { kind: 'folder', path: literal, notice: null };
}

/** Resolves a path that starts with the home folder. `literal` is the same path without expansion. */
function resolveInHome(configuredPath: string, literal: string): DataFolder {
  const home = homeFolder();
  const path = home === null ? null : join(home, configuredPath.replace(HOME_PREFIX, ''));

  if (hasNodeData(literal)) {
    const advice =
      path === null ? '' : ` To use the home folder, stop all nodes and move the data to ${path}.`;
    return {
      kind: 'folder',
      path: literal,
      notice: `Using the data that an earlier release stored in ${literal}.${advice}`,
    };
  }

  if (path === null) return { kind: 'unclear', why: 'this user has no home folder. Write the full path' };
  return { kind: 'folder', path, notice: null };
}

function homeFolder(): string | null {
  // `homedir` throws if the user has no account entry, which is common in containers.
  const home = unlessFailed(homedir);
  return home !== null && isAbsolute(home) ? home : null;
}

function hasNodeData(folder: string): boolean {
  const nodes = unlessFailed(() => readdirSync(folder)) ?? [];
  return nodes.some((node) => existsSync(join(folder, node, IDENTITY_FILE)));
}

/** The version of this program, such as `1.2.0`. */
export const ownVersion = (): string =>
  (JSON.parse(readFileSync(programFile('package.json'), 'utf8')) as { version: string }).version;
