/*
 * Puts faults between the hosted processes and the real file system, by wrapping the functions of `node:fs`.
 * A disk is a folder. It can be full or slow, and single files on it can be unreadable.
 *
 * Only the blocking functions are wrapped, and `thread-pool.ts` builds the others from them. Each goes
 * through `Call`, which decides before the real function runs, and keeps the books afterwards.
 */

import fs from 'node:fs';
import { constants } from 'node:os';
import { resolve, sep } from 'node:path';
import { LOG_RESERVE_BYTES } from '../../../src/uploads/file-folder.ts';
import { EndedError, currentProcess, runAs, type DiskFault, type HostedProcess } from './hosted-process.ts';
import { UnsyncedPaths, movedPath } from './unsynced-paths.ts';

/** A `low` disk has room for messages, but not for uploaded files. On a `full` one, no file can grow. */
export type DiskSpace = 'ample' | 'low' | 'full';

const BLOCK_BYTES = 4_096;
const FREE_BYTES: Readonly<Record<DiskSpace, number>> = {
  ample: 100 * LOG_RESERVE_BYTES,
  low: LOG_RESERVE_BYTES / 2,
  full: 0,
};

/** The faults of all disks. Tests change them at will. */
export const disks = {
  /** The space by folder. It is ample everywhere else. */
  space: new Map<string, DiskSpace>(),
  /** The milliseconds that it takes to give a finished file its name, by the start of its temporary path. */
  slow: new Map<string, number>(),
  /** Every access to these files fails. */
  unreadable: new Set<string>(),
};

export function spaceAt(path: string): DiskSpace {
  for (const [folder, space] of disks.space) if ((path + sep).startsWith(folder + sep)) return space;
  return 'ample';
}

/** How long a slow disk delays an asynchronous call; undefined if it does not. */
export function delayOf(functionName: string, args: readonly unknown[]): number | undefined {
  if (functionName !== 'rename') return undefined;
  return [...disks.slow].find(([prefix]) => String(args[0]).startsWith(prefix))?.[1];
}

/** The kernel's tables of sockets follow real time, and list other tests too. Not every system has them. */
const SOCKET_TABLES = '/proc/net/';

const unsyncedByProcess = new WeakMap<HostedProcess, UnsyncedPaths>();

/** Starts to record what this process writes and does not sync. */
export function watchSyncs(owner: HostedProcess): UnsyncedPaths {
  const unsynced = new UnsyncedPaths();
  unsyncedByProcess.set(owner, unsynced);
  return unsynced;
}

/**
 * What each wrapped function does. `fills` creates a file and writes it. `names` adds a name to a folder.
 * `syncs` is only recorded, because the page cache survives a kill.
 */
const EFFECTS = {
  open: 'opens',
  close: 'closes',
  access: 'reads',
  fstat: 'reads',
  lstat: 'reads',
  read: 'reads',
  readdir: 'reads',
  readFile: 'reads',
  stat: 'reads',
  statfs: 'measures',
  write: 'writes',
  writev: 'writes',
  appendFile: 'writes',
  copyFile: 'fills',
  writeFile: 'fills',
  link: 'names',
  mkdir: 'names',
  rename: 'renames',
  rm: 'removes',
  rmdir: 'removes',
  unlink: 'removes',
  fdatasync: 'syncs',
  fsync: 'syncs',
} as const;

type FunctionName = keyof typeof EFFECTS;
type AnyFunction = (...args: readonly unknown[]) => unknown;

/** These functions change their second argument. */
const WITH_SOURCE: ReadonlySet<FunctionName> = new Set(['copyFile', 'link', 'rename']);

const real = { ...fs };

interface OpenFile {
  path: string;
  /** Cancels the closing at the end of its process. */
  readonly forget: () => void;
}

const openFiles = new Map<unknown, OpenFile>();

/** One call of a function by a hosted process. */
class Call {
  readonly #owner: HostedProcess;
  readonly #name: FunctionName;
  readonly #args: readonly unknown[];
  /** The file that the call is about. */
  readonly #path: string;
  /** Whether the call adds that file to its folder. */
  readonly #creates: boolean;

  constructor(owner: HostedProcess, name: FunctionName, args: readonly unknown[]) {
    this.#owner = owner;
    this.#name = name;
    this.#args = args;

    const target = args[WITH_SOURCE.has(name) ? 1 : 0];
    this.#path = typeof target === 'string' ? resolve(target) : (openFiles.get(target)?.path ?? '');

    const effect = EFFECTS[name];
    const mayCreate = effect === 'opens' ? /[wa]/.test(String(args[1])) : ['fills', 'names'].includes(effect);
    this.#creates = mayCreate && !real.existsSync(this.#path);
  }

  /** Throws the error with which the call fails, if any. */
  admit(): void {
    if (this.#owner.hasEnded) throw new EndedError();

    try {
      const fault = this.#fault();
      if (fault !== null) throw systemError(fault, this.#name, this.#path);
    } catch (error) {
      // Such a function opens the file before it writes, so a failure leaves the file empty.
      if (EFFECTS[this.#name] === 'fills' && typeof this.#args[0] === 'string')
        unwrapped(() => real.writeFileSync(this.#path, '', { mode: 0o600 }));
      throw error;
    }
  }

  #fault(): DiskFault | null {
    if (disks.unreadable.has(this.#path) && this.#name !== 'close') return 'EIO';
    if (this.#path.startsWith(SOCKET_TABLES)) return 'EIO';

    if (this.#needsSpace()) {
      const fault = this.#owner.step('write');
      return fault ?? (spaceAt(this.#path) === 'full' ? 'ENOSPC' : null);
    }

    if (this.#name === 'rename') return this.#owner.step('rename');
    const isChange = ['writes', 'names', 'removes', 'syncs'].includes(EFFECTS[this.#name]);
    return isChange ? this.#owner.step('change') : null;
  }

  #needsSpace(): boolean {
    if (this.#name === 'mkdir') return this.#creates;
    if (this.#name !== 'write' && this.#name !== 'writev')
      return ['writes', 'fills'].includes(EFFECTS[this.#name]);

    // A write into the middle of a file, such as a preallocated segment of the log, needs no new space.
    const [file] = this.#args;
    const position = this.#args[this.#name === 'write' ? 4 : 2];
    return typeof position !== 'number' || position >= real.fstatSync(Number(file)).size;
  }

  /** The result of a call that does not reach the real file system; null for all others. */
  get ownResult(): { readonly value: unknown } | null {
    if (EFFECTS[this.#name] === 'syncs') return { value: undefined };
    if (EFFECTS[this.#name] !== 'measures') return null;

    const blocksOf = (space: DiskSpace): number => FREE_BYTES[space] / BLOCK_BYTES;
    return {
      value: { frsize: BLOCK_BYTES, blocks: blocksOf('ample'), bavail: blocksOf(spaceAt(this.#path)) },
    };
  }

  /** Call this just before the real function. A closed descriptor's number can be reused at once. */
  begin(): void {
    const [descriptor] = this.#args;
    if (this.#name !== 'close' || !openFiles.has(descriptor)) return;

    openFiles.get(descriptor)?.forget();
    openFiles.delete(descriptor);
    expireLock(Number(descriptor), this.#path);
  }

  /** Records the effect of a call that has succeeded. */
  succeeded(result: unknown): void {
    const effect = EFFECTS[this.#name];
    const unsynced = unsyncedByProcess.get(this.#owner);

    if (this.#creates) unsynced?.named(this.#path);
    if (effect === 'writes' || effect === 'fills') unsynced?.written(this.#path);
    if (effect === 'syncs') unsynced?.synced(this.#path);
    if (effect === 'opens') trackFile(this.#owner, result as number, this.#path);

    if (effect === 'renames') {
      const from = resolve(String(this.#args[0]));
      unsynced?.renamed(from, this.#path);
      for (const file of openFiles.values()) file.path = movedPath(file.path, from, this.#path);
    }
  }
}

export function systemError(code: DiskFault, name: FunctionName, path: string): Error {
  const syscall = name === 'writeFile' ? 'write' : name.toLowerCase();
  const reason = code === 'ENOSPC' ? 'no space left on device' : 'i/o error';
  // Node names the path only if the function was given one.
  const hasPath = !['write', 'writev', 'fsync', 'fdatasync', 'read'].includes(syscall);

  const error = new Error(`${code}: ${reason}, ${syscall}${hasPath ? ` '${path}'` : ''}`);
  return Object.assign(error, { code, errno: -constants.errno[code], syscall }, hasPath ? { path } : {});
}

/** The name under which a node prepares the lock file of its folder. */
const LOCK_FILE = /\/lock\.[^/]+$/;

/** Empties a lock that its holder closes, which makes it stale. It names the real process, which lives on. */
function expireLock(descriptor: number, path: string): void {
  if (LOCK_FILE.test(path)) real.ftruncateSync(descriptor);
}

/** Remembers the path of an open file, and closes it when its process ends. */
function trackFile(owner: HostedProcess, descriptor: number, path: string): void {
  const close = (): void => {
    openFiles.delete(descriptor);
    expireLock(descriptor, path);
    real.closeSync(descriptor);
  };

  // The error handlers of an ended process still run, and must not find another file under that number.
  const forget = owner.atEnd(() => runAs(undefined, () => setTimeout(close, 0)));
  openFiles.set(descriptor, { path, forget });
}

/** Whether a real blocking function is running. It may call others, which are no steps of their own. */
let isInRealFunction = false;

function unwrapped<Result>(code: () => Result): Result {
  const before = isInRealFunction;
  isInRealFunction = true;
  try {
    return code();
  } finally {
    isInRealFunction = before;
  }
}

function callOf(name: FunctionName, args: readonly unknown[]): Call | null {
  const owner = currentProcess();
  return owner === undefined || isInRealFunction ? null : new Call(owner, name, args);
}

const wrap =
  (name: FunctionName, original: AnyFunction): AnyFunction =>
  (...args) => {
    const call = callOf(name, args);
    if (call === null) return original(...args);

    call.admit();
    call.begin();
    const { value } = call.ownResult ?? { value: unwrapped(() => original(...args)) };
    call.succeeded(value);
    return value;
  };

/** Wraps the blocking functions of `node:fs` in this process. */
export function installDisks(): void {
  for (const name of Object.keys(EFFECTS) as FunctionName[])
    Reflect.set(fs, `${name}Sync`, wrap(name, Reflect.get(fs, `${name}Sync`) as AnyFunction));
}
