import { randomBytes } from 'node:crypto';
import {
  closeSync,
  fstatSync,
  linkSync,
  openSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { hostname } from 'node:os';
import { spawnSync } from 'node:child_process';
import { adoptFile, makeFolder } from './durable-files.ts';
import { DiskError, diskErrorCode, isNothingThere } from './disk.ts';

const LOCK = 'lock';
const ATTEMPTS = 5;

export interface FolderLock {
  /** The name of its file. */
  readonly name: string;
  /** Takes it again if its file has been removed. Throws `DiskError` `locked` if another process was quicker. */
  renew(): void;
  /** Gives the folder free. */
  release(): void;
}

/**
 * Keeps a second process out of a data folder, by a file that names the process which uses it, and which that process keeps locked. A lock whose process is
 * gone is taken over, even if another process has got its number since. Throws `DiskError` `locked`, naming the
 * folder and the process, or another `DiskError` if the lock cannot be written.
 *
 * `makeRoom` is called if the disk has no room for the lock, which is tried again then. No process has the folder at that moment, but this is not certain.
 *
 * Where the system can lock a file (see `takeKernelLock`), processes of other containers are kept out too; elsewhere only those whose numbers can be looked up from here.
 */
export function lockFolder(folder: string, makeRoom: () => void = () => undefined): FolderLock {
  const path = join(resolve(folder), LOCK);
  let taken = takeWithRoom(folder, path, makeRoom);
  return {
    name: LOCK,
    renew: () => {
      if (readIfThere(path) === taken.text) return;
      const again = take(folder, path);
      closeSync(taken.file);
      taken = again;
    },
    release: () => release(path, taken),
  };
}

function takeWithRoom(folder: string, path: string, makeRoom: () => void): Taken {
  try {
    return take(folder, path);
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'no-space') throw error;
    makeRoom();
    return take(folder, path);
  }
}

interface Taken {
  readonly text: string;
  /** Keeps it locked while it is open. */
  readonly file: number;
}

function take(folder: string, path: string): Taken {
  const text = JSON.stringify(thisProcess());
  try {
    makeFolder(folder);
    for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
      const held = openIfThere(path);
      if (held === null) {
        const file = claim(path, text);
        if (file !== null) return { text, file };
      } else takeOver(folder, path, held);
    }
  } catch (cause) {
    const code = cause instanceof DiskError ? cause.code : diskErrorCode(cause);
    if (code === 'no-space') throw full(folder, path, cause);
    if (cause instanceof DiskError) throw cause;
    const why = `cannot lock the folder ${resolve(folder)}: ${(cause as Error).message}`;
    throw new DiskError(code, path, why, { cause });
  }
  throw locked(folder, path, null);
}

/** Makes the lock, complete and locked at once, if there is none. @returns the open file that keeps it locked. */
function claim(path: string, mine: string): number | null {
  const aside = asideOf(path);
  const file = openSync(aside, 'wx+', 0o600);
  try {
    adoptFile(file, aside);
    writeFileSync(file, mine);
    takeKernelLock(file);
    linkSync(aside, path);
    return file;
  } catch (error) {
    closeSync(file);
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return null;
    throw error;
  } finally {
    // There, but empty, if the disk is full.
    rmSync(aside, { force: true });
  }
}

/** Removes a lock that no process holds any more. Throws if one does. */
function takeOver(folder: string, path: string, file: number): void {
  try {
    const isHeld = takeKernelLock(file) === 'held-by-another';
    const text = readFileSync(file, 'utf8');
    const holder = parseHolder(text);
    const isSeen = holder !== null && isRunning(holder);
    if (isSeen || (isHeld && holder !== null && isElsewhere(holder))) throw locked(folder, path, holder);
    // Another process is taking it over from one that is gone.
    if (isHeld) throw locked(folder, path, null);
    // Only the process that has the file locked removes it. It may have been removed before we locked it.
    if (isStillAt(path, file)) removeStale(path, text);
  } finally {
    closeSync(file);
  }
}

/**
 * Removes a lock that was found stale. Another process may have done so first, and have made its own: what was moved away
 * is therefore looked at again, and put back if it is another.
 */
function removeStale(path: string, stale: string): void {
  const aside = asideOf(path);
  try {
    renameSync(path, aside);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
    throw error;
  }
  if (readFileSync(aside, 'utf8') !== stale) linkSync(aside, path);
  unlinkSync(aside);
}

/** A name that no other process takes: in each of two containers the node may be process 1. */
function asideOf(path: string): string {
  return `${path}.${process.pid}-${randomBytes(6).toString('hex')}.tmp`;
}

/** Unlocked last: who sees the lock free finds none any more. */
function release(path: string, { text, file }: Taken): void {
  try {
    if (readIfThere(path) === text) unlinkSync(path);
  } finally {
    closeSync(file);
  }
}

function isStillAt(path: string, file: number): boolean {
  return ifThere(() => statSync(path))?.ino === fstatSync(file).ino;
}

function readIfThere(path: string): string | null {
  return ifThere(() => readFileSync(path, 'utf8'));
}

function openIfThere(path: string): number | null {
  return ifThere(() => openSync(path, 'r+'));
}

function ifThere<T>(look: () => T): T | null {
  try {
    return look();
  } catch (error) {
    if (isNothingThere(error)) return null;
    throw error;
  }
}

function locked(folder: string, path: string, holder: Holder | null): DiskError {
  const who = holder === null ? 'another process that is just starting' : nameOf(holder);
  const at = holder?.since ?? null;
  const since = at === null ? '' : `, since ${at.slice(0, 16).replace('T', ' ')} UTC`;
  return new DiskError(
    'locked',
    path,
    `${who} is already using the data folder ${resolve(folder)}${since}. Stop it first, or give this node its own folder.`,
  );
}

function full(folder: string, path: string, cause: unknown): DiskError {
  return new DiskError(
    'no-space',
    path,
    `cannot lock the data folder ${resolve(folder)}: the disk is full. Free up space, then start this node again.`,
    { cause },
  );
}

/** Which process holds the lock of a folder, by the lock file. An earlier release may have written less than this. */
interface Holder {
  readonly pid: number;
  /** See `processStart`; null where the system does not tell. */
  readonly started: string | null;
  readonly host: string | null;
  /** Which processes the number is counted among: each container has its own. Null where the system does not tell. */
  readonly processes: string | null;
  /** ISO 8601. */
  readonly since: string | null;
}

function thisProcess(): Holder {
  return {
    pid: process.pid,
    started: processStart(process.pid),
    host: hostname(),
    processes: processesHere(),
    since: new Date().toISOString(),
  };
}

/** Null for what is no lock of ours: a file that was cut short when the power failed. */
function parseHolder(text: string): Holder | null {
  try {
    const { pid, started, host, processes, since } = JSON.parse(text) as Partial<Holder>;
    if (pid === undefined || !Number.isSafeInteger(pid) || pid <= 0) return null;
    return {
      pid,
      started: started ?? null,
      host: matching(host, /^[\w.-]{1,255}$/),
      processes: matching(processes, /^pid:\[\d+\]$/),
      since: matching(since, /^\d{4}-\d\d-\d\dT\d\d:\d\d:[\d.]+Z$/),
    };
  } catch {
    return null;
  }
}

/** Whether the process runs, as far as it can be seen from here: that of another container cannot. */
function isRunning({ pid, started }: Holder): boolean {
  if (!isAlive(pid)) return false;
  const startedNow = processStart(pid);
  return started === null || startedNow === null || started === startedNow;
}

/** Whether its number is one of another container or machine, and says nothing here. */
function isElsewhere({ host, processes }: Holder): boolean {
  return host !== null && (host !== hostname() || processes !== processesHere());
}

/** `process 7 on 3fa8c1d2 (another container or machine)` */
function nameOf(holder: Holder): string {
  return isElsewhere(holder)
    ? `process ${holder.pid} on ${holder.host} (another container or machine)`
    : `process ${holder.pid}`;
}

function processesHere(): string | null {
  try {
    return readlinkSync('/proc/self/ns/pid');
  } catch {
    return null;
  }
}

const matching = (value: unknown, pattern: RegExp): string | null =>
  typeof value === 'string' && pattern.test(value) ? value : null;

/** Where the fields of /proc/PID/stat stand, counted behind the name in parentheses. */
const STATE = 0;
const START_TIME = 19;

/**
 * What tells a living process from an earlier one with the same number: when it started, and in which boot of the
 * machine. Null if the system does not say (it has no /proc), or if there is no such process.
 */
export function processStart(pid: number): string | null {
  const fields = statOf(pid);
  const startTime = fields?.[START_TIME];
  if (startTime === undefined) return null;
  return `${readText('/proc/sys/kernel/random/boot_id') ?? 'unknown boot'} ${startTime}`;
}

/** Whether a process of this number runs. One that has died but was not yet taken note of by its parent does not. */
export function isAlive(pid: number): boolean {
  const state = statOf(pid)?.[STATE];
  if (state === 'Z' || state === 'X') return false;
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

function statOf(pid: number): readonly string[] | null {
  const stat = readText(`/proc/${pid}/stat`);
  return stat === null ? null : stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

function readText(path: string): string | null {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    return null;
  }
}

/** A network file system may take its time. */
const TIMEOUT_MS = 5_000;
/** The first place behind standard error. */
const INHERITED = 3;

/** `impossible`: the system has no program `flock`, or the file system knows no such locks. */
type KernelLock = 'taken' | 'held-by-another' | 'impossible';

/**
 * Takes the system's own lock (flock(2)) on an open file. It holds among all processes that reach the file, in whatever container, and over NFS on whatever
 * machine; and it ends when this process closes the file or ends, however it does. Node has no call for it, so the program `flock` (of util-linux
 * or BusyBox) takes it on the descriptor that it inherits: such a lock belongs to the open file, not to the process that took it.
 * Nothing else inherits the descriptor, so nothing that outlives this process keeps the lock.
 */
function takeKernelLock(file: number): KernelLock {
  const { status, stderr } = spawnSync('flock', ['-x', '-n', String(INHERITED)], {
    stdio: ['ignore', 'ignore', 'pipe', file],
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
  if (status === 0) return 'taken';
  // BusyBox ends with 1 whatever happened, but says what if it is anything else.
  return status === 1 && stderr.byteLength === 0 ? 'held-by-another' : 'impossible';
}
