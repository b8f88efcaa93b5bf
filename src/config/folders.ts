import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { homedir } from 'node:os';
import { IDENTITY_FILE } from '../files/disk.ts';
import { UNREADABLE } from './config-error.ts';

/** The folder of the program's `package.json`: this code may run from the sources, or from a bundle. */
export const PROGRAM_FOLDER = rootAbove(dirname(fileURLToPath(import.meta.url)));

/** The path of a file that comes with the program, by its name in the folder of `package.json`. */
export const programFile = (name: string): string => join(PROGRAM_FOLDER, name);

/** Whether a path is this folder, or lies below it. */
export function isWithin(path: string, folder: string): boolean {
  const way = relative(folder, path);
  return way !== '..' && !way.startsWith(`..${sep}`) && !isAbsolute(way);
}

/** Whether a path really lies below a `node_modules`, where package managers delete what they have not put there. It need not exist. */
export function isBelowNodeModules(path: string): boolean {
  return realPath(resolve(path)).split(sep).includes('node_modules');
}

/** With the links resolved of as much of it as exists. */
function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return dirname(path) === path ? path : join(realPath(dirname(path)), basename(path));
  }
}

function rootAbove(folder: string): string {
  return existsSync(join(folder, 'package.json')) ? folder : rootAbove(dirname(folder));
}

/** Where data lie; or why a path cannot be meant as it is written, as the end of a sentence that begins with its key. */
type DataFolder =
  | {
      readonly kind: 'folder';
      readonly path: string;
      /** For an operator who looks for the data there. */
      readonly notice: string | null;
    }
  | { readonly kind: 'unclear'; readonly why: string };

const HOME = /^(~|\$HOME|\$\{HOME\})(?=\/|$)/;
/** What a shell would replace: another person's home, or a variable. */
const SHELL_WORD = /^~[^/]*|\$\w+|\$\{[^}]*\}/;

/**
 * Finds the folder that a path means: `~`, `$HOME` and `${HOME}` at its beginning are the home folder. A folder that really has such a name
 * and holds nodes is taken as it is: Conclave 0.1.0 replaced nothing. `from`: where a relative path starts.
 */
export function findDataFolder(written: string, from: string): DataFolder {
  const literal = resolve(from, written);
  if (HOME.test(written)) return inHome(written, literal);
  const [word] = SHELL_WORD.exec(written) ?? [];
  if (word !== undefined && !existsSync(literal))
    return {
      kind: 'unclear',
      why: `${word} is not expanded; only a leading ~ or $HOME is. Write the full path`,
    };
  if (written.includes(UNREADABLE) && !existsSync(literal))
    return {
      kind: 'unclear',
      why: 'the file is not saved as UTF-8, so this path cannot be read; save it as UTF-8',
    };
  return { kind: 'folder', path: literal, notice: null };
}

function inHome(written: string, literal: string): DataFolder {
  const home = homeFolder();
  const path = home === null ? null : join(home, written.replace(HOME, ''));
  if (holdsNodes(literal)) {
    const cure = path === null ? '' : ` To use the home folder, stop all nodes and move the data to ${path}.`;
    return {
      kind: 'folder',
      path: literal,
      notice: `Using the data that an earlier release stored in ${literal}.${cure}`,
    };
  }
  if (path === null) return { kind: 'unclear', why: 'this user has no home folder. Write the full path' };
  return { kind: 'folder', path, notice: null };
}

function homeFolder(): string | null {
  try {
    const home = homedir();
    return isAbsolute(home) ? home : null;
  } catch {
    // A user whom the system does not know, as containers have them.
    return null;
  }
}

function holdsNodes(folder: string): boolean {
  try {
    return readdirSync(folder).some((node) => existsSync(join(folder, node, IDENTITY_FILE)));
  } catch {
    return false;
  }
}
