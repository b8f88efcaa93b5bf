/*
 * The lock that keeps two processes from using one data folder. The file `lock` holds JSON that describes the
 * process that holds the lock (`Holder`). That process also keeps a kernel lock (flock) on the file. A lock
 * is stale if its holder has exited. The parts below acquire and release the lock, identify the holder, and
 * take the kernel lock.
 */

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
import { unlessFailed } from '../base/unless-failed.ts';
import { adoptFile, makeFolder } from './durable-files.ts';
import { DiskError, diskErrorCode, isNotFound } from './disk.ts';

const LOCK_FILE = 'lock';
const MAX_ATTEMPTS = 5;

export interface FolderLock {
  /** The name of the lock file. */
  readonly name: string;
  /**
   * Reacquires the lock if its file was removed. Throws `DiskError` `locked` if another process has acquired
   * it.
   */
  renew(): void;
  release(): void;
}

/**
 * Locks a data folder against other processes. The lock file identifies its holder, which also keeps a kernel
 * lock on it. A stale lock is taken over, even if its PID has been reused. Throws `DiskError` `locked`,
 * naming the folder and the holder, or another `DiskError` if the lock cannot be written.
 *
 * If the disk is full, calls `freeSpace` and retries. The folder is probably unused at that moment, but that
 * is not guaranteed.
 *
 * Where kernel locks work (see `takeKernelLock`), processes in other containers are excluded too. Elsewhere,
 * only processes whose PIDs are visible from here are excluded.
 */
export function lockFolder(folder: string, freeSpace: () => void = () => undefined): FolderLock {
  const path = join(resolve(folder), LOCK_FILE);
  let held = acquireFreeingSpace(folder, path, freeSpace);
  return {
    name: LOCK_FILE,
    renew: () => {
      if (readIfThere(path) === held.text) return;
      const renewed = acquire(folder, path);
      closeSync(held.file);
      held = renewed;
    },
    release: () => release(path, held),
  };
}

function acquireFreeingSpace(folder: string, path: string, freeSpace: () => void): HeldLock {
  try {
    return acquire(folder, path);
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'no-space') throw error;
    freeSpace();
    return acquire(folder, path);
  }
}

interface HeldLock {
  /** The JSON that this process wrote to the lock file. */
  readonly text: string;
  /** The descriptor that holds the kernel lock while it is open. */
  readonly file: number;
}

function acquire(folder: string, path: string): HeldLock {
  // The nonce distinguishes two locks of one process.
  const text = JSON.stringify({ ...thisProcess(), nonce: randomBytes(8).toString('hex') });

  // Another process may be starting at the same time, and take or remove the lock between any two calls.
  try {
    makeFolder(folder);
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
      const existingLock = openIfThere(path);
      if (existingLock !== null) {
        removeIfStale(folder, path, existingLock);
        continue;
      }
      const file = createLockFile(path, text);
      if (file !== null) return { text, file };
    }
  } catch (cause) {
    throw lockingError(folder, path, cause);
  }

  throw lockedError(folder, path, null);
}

/**
 * Atomically creates the lock file, already written and locked. It is prepared under a temporary name and
 * then linked, because a link, unlike a rename, fails if the name exists.
 * @returns its descriptor, or null if a lock file exists.
 */
function createLockFile(path: string, text: string): number | null {
  const tempPath = tempPathOf(path);
  const file = openSync(tempPath, 'wx+', 0o600);
  try {
    adoptFile(file, tempPath);
    writeFileSync(file, text);
    takeKernelLock(file);
    linkSync(tempPath, path);
    return file;
  } catch (error) {
    closeSync(file);
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return null;
    throw error;
  } finally {
    // On a full disk the temporary file exists but is empty.
    rmSync(tempPath, { force: true });
  }
}

/**
 * Removes the lock file if it is stale, and throws if a process still holds it. `file` is an open descriptor
 * of the lock file, which this function closes.
 */
function removeIfStale(folder: string, path: string, file: number): void {
  try {
    // Try to take the kernel lock. `isKernelLocked` means that another process has it.
    const isKernelLocked = takeKernelLock(file) === 'held-by-another';
    const text = readFileSync(file, 'utf8');
    const holder = parseHolder(text);

    // A holder in another container or machine cannot be seen from here. Only its kernel lock shows that it
    // runs.
    const isHolderRunning = holder !== null && (isRunning(holder) || (isKernelLocked && isElsewhere(holder)));
    if (isHolderRunning) {
      // Without a kernel lock and both start times, as on macOS, the PID may be another program's by now.
      const isCertain = isKernelLocked || (holder.started !== null && processStart(holder.pid) !== null);
      const advice = isCertain ? '' : ` If that process is not a node, delete ${path}.`;
      throw lockedError(folder, path, holder, advice);
    }

    // The recorded holder has exited, so the kernel lock belongs to another process that is taking over.
    if (isKernelLocked) throw lockedError(folder, path, null);

    // The lock is stale. But another process may have removed this file before the kernel lock was taken
    // here, and then the file now at `path` is not the one that was checked.
    if (isStillAt(path, file)) unlinkUnlessReplaced(path, text);
  } finally {
    closeSync(file);
  }
}

/**
 * Removes a stale lock. Another process may already have replaced it with its own. So the file is first
 * renamed and reread, and is restored if its content differs.
 */
function unlinkUnlessReplaced(path: string, staleText: string): void {
  const tempPath = tempPathOf(path);
  try {
    renameSync(path, tempPath);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
    throw error;
  }

  if (readFileSync(tempPath, 'utf8') !== staleText) linkSync(tempPath, path);
  unlinkSync(tempPath);
}

/**
 * Returns a unique temporary name. The PID alone is not enough, because the node may be process 1 in each of
 * two containers.
 */
function tempPathOf(path: string): string {
  return `${path}.${process.pid}-${randomBytes(6).toString('hex')}.tmp`;
}

/** Removes the file before unlocking it, so that no process finds the lock file present but unlocked. */
function release(path: string, { text, file }: HeldLock): void {
  try {
    if (readIfThere(path) === text) unlinkSync(path);
  } finally {
    closeSync(file);
  }
}

function isStillAt(path: string, file: number): boolean {
  return nullIfMissing(() => statSync(path))?.ino === fstatSync(file).ino;
}

function readIfThere(path: string): string | null {
  return nullIfMissing(() => readFileSync(path, 'utf8'));
}

function openIfThere(path: string): number | null {
  return nullIfMissing(() => openSync(path, 'r+'));
}

function nullIfMissing<T>(operation: () => T): T | null {
  try {
    return operation();
  } catch (error) {
    if (isNotFound(error)) return null;
    throw error;
  }
}

function lockedError(folder: string, path: string, holder: Holder | null, advice = ''): DiskError {
  const who = holder === null ? 'another process that is just starting' : describeHolder(holder);
  const startedAt = holder?.since ?? null;
  // The first 16 characters of an ISO time are the date, hour and minute, such as `2025-01-31T09:30`.
  const since = startedAt === null ? '' : `, since ${startedAt.slice(0, 16).replace('T', ' ')} UTC`;
  return new DiskError(
    'locked',
    path,
    `${who} is already using the data folder ${resolve(folder)}${since}. Stop it first, or give this node its own folder.${advice}`,
  );
}

/** Converts an error that occurred while locking into a `DiskError` for the operator. */
function lockingError(folder: string, path: string, cause: unknown): DiskError {
  const code = cause instanceof DiskError ? cause.code : diskErrorCode(cause);
  if (code === 'no-space') return diskFullError(folder, path, cause);
  if (cause instanceof DiskError) return cause;

  const reason = `cannot lock the folder ${resolve(folder)}: ${(cause as Error).message}`;
  return new DiskError(code, path, reason, { cause });
}

function diskFullError(folder: string, path: string, cause: unknown): DiskError {
  return new DiskError(
    'no-space',
    path,
    `cannot lock the data folder ${resolve(folder)}: the disk is full. Free up space, then start this node again.`,
    { cause },
  );
}

/**
 * The process that holds a folder's lock, as recorded in the lock file. Earlier releases may have written
 * fewer fields.
 */
export interface Holder {
  readonly pid: number;
  /** The boot ID and the process's start time (see `processStart`). Null if unavailable. */
  readonly started: string | null;
  readonly host: string | null;
  /** The PID namespace, such as `pid:[4026531836]`, which differs between containers. Null if unavailable. */
  readonly processes: string | null;
  /** When it started, in ISO 8601. Only for messages. */
  readonly since: string | null;
}

export function thisProcess(): Holder {
  return {
    pid: process.pid,
    started: processStart(process.pid),
    host: hostname(),
    processes: pidNamespace(),
    since: new Date(performance.timeOrigin).toISOString(),
  };
}

/** Returns null for invalid content, such as a file truncated by a power failure. */
function parseHolder(text: string): Holder | null {
  try {
    const { pid, started, host, processes, since } = JSON.parse(text) as Partial<Holder>;
    if (pid === undefined || !Number.isSafeInteger(pid) || pid <= 0) return null;
    return {
      pid,
      started: started ?? null,
      host: stringIfMatches(host, /^[\w.-]{1,255}$/),
      processes: stringIfMatches(processes, /^pid:\[\d+\]$/),
      since: stringIfMatches(since, /^\d{4}-\d\d-\d\dT\d\d:\d\d:[\d.]+Z$/),
    };
  } catch {
    return null;
  }
}

/** Whether the holder is running and visible from here. Processes in other containers are not visible. */
export function isRunning({ pid, started }: Holder): boolean {
  if (!isAlive(pid)) return false;

  // Another process may have got the same PID since. If a start time is unknown, assume that it is the
  // holder.
  const startedNow = processStart(pid);
  return started === null || startedNow === null || started === startedNow;
}

/** Whether the holder is in another container or on another machine, so that its PID is meaningless here. */
export function isElsewhere({ host, processes }: Holder): boolean {
  return host !== null && (host !== hostname() || processes !== pidNamespace());
}

/**
 * Describes the holder for an error message, such as `process 7 on 3fa8c1d2 (another container or machine)`.
 */
function describeHolder(holder: Holder): string {
  return isElsewhere(holder)
    ? `process ${holder.pid} on ${holder.host} (another container or machine)`
    : `process ${holder.pid}`;
}

function pidNamespace(): string | null {
  return unlessFailed(() => readlinkSync('/proc/self/ns/pid'));
}

const stringIfMatches = (value: unknown, pattern: RegExp): string | null =>
  typeof value === 'string' && pattern.test(value) ? value : null;

/** Field positions in /proc/PID/stat, counted after the name in parentheses. */
const STAT_STATE_FIELD = 0;
const STAT_START_TIME_FIELD = 19;

/**
 * Returns the machine's boot ID and the process's start time, which distinguish processes with the same PID.
 * Returns null if there is no /proc or no such process.
 */
export function processStart(pid: number): string | null {
  const fields = procStatFields(pid);
  const startTime = fields?.[STAT_START_TIME_FIELD];
  if (startTime === undefined) return null;
  return `${readText('/proc/sys/kernel/random/boot_id') ?? 'unknown boot'} ${startTime}`;
}

/** Whether a process with this PID is running. Zombies do not count. */
export function isAlive(pid: number): boolean {
  const state = procStatFields(pid)?.[STAT_STATE_FIELD];
  // Z is a zombie, and X is dead.
  if (state === 'Z' || state === 'X') return false;
  try {
    // Signal 0 only tests for existence. EPERM means that the process exists, but belongs to another user.
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

/** The fields of /proc/PID/stat after the process's name, which may itself contain spaces and parentheses. */
function procStatFields(pid: number): readonly string[] | null {
  const stat = readText(`/proc/${pid}/stat`);
  return stat === null ? null : stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

function readText(path: string): string | null {
  return unlessFailed(() => readFileSync(path, 'utf8').trim());
}

/** Locking can be slow on a network file system. */
const FLOCK_TIMEOUT_MS = 5_000;
/** The first descriptor after standard error. */
const INHERITED_DESCRIPTOR = 3;

/** `impossible`: the `flock` program is missing, or the file system does not support such locks. */
type KernelLock = 'acquired' | 'held-by-another' | 'impossible';

/**
 * Takes a flock(2) lock on an open file. The lock applies across containers and, over NFS, across machines.
 * It is released when this process closes the file or exits for any reason.
 *
 * Node has no API for it, so the `flock` program (util-linux or BusyBox) locks an inherited descriptor. That
 * works because the lock belongs to the open file, not to the process that took it. No other child inherits
 * the descriptor, so the lock cannot outlive this process.
 */
export function takeKernelLock(file: number): KernelLock {
  // `-x` asks for an exclusive lock, and `-n` fails at once instead of waiting for it.
  const { status, stderr } = spawnSync('flock', ['-x', '-n', String(INHERITED_DESCRIPTOR)], {
    stdio: ['ignore', 'ignore', 'pipe', file],
    timeout: FLOCK_TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
  if (status === 0) return 'acquired';
  // BusyBox exits with 1 on every failure, but prints a message unless the lock is held.
  return status === 1 && stderr.byteLength === 0 ? 'held-by-another' : 'impossible';
}
