import { performance } from 'node:perf_hooks';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { readdir, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import type { DiskStatus } from '../transport/http/node-status.ts';

/** Looks that follow each other more closely are one. */
const POLL_EVERY_MS = 5;
const WINDOW_MS = 60_000;

/**
 * Watches for how long this process attends to nothing else: while it does not, no heartbeat is sent or heard. It has no timer, so that it wakes nobody: whoever is awake
 * calls `look`, and since the look before, the process has worked without a pause for at most as long as it has worked at all.
 */
export class EventLoopWatch {
  #lookedAtMs = performance.now();
  #workedMs = workedMs();
  #window = { sinceMs: this.#lookedAtMs, longestMs: 0, beforeMs: 0 };

  /** To be called whenever the node has done something. `lateMs`: by so much its timer was late, because the process stood still. */
  look(lateMs = 0): void {
    const nowMs = performance.now();
    if (nowMs - this.#lookedAtMs < POLL_EVERY_MS && lateMs === 0) return;
    const worked = workedMs();
    const pauseMs = Math.max(worked - this.#workedMs, lateMs);
    this.#lookedAtMs = nowMs;
    this.#workedMs = worked;
    if (nowMs - this.#window.sinceMs >= WINDOW_MS)
      this.#window = { sinceMs: nowMs, longestMs: 0, beforeMs: this.#window.longestMs };
    if (pauseMs > this.#window.longestMs) this.#window.longestMs = pauseMs;
  }

  /** The longest pause of at least the last minute, and of at most the last two. Milliseconds, whole. */
  get longestPauseMs(): number {
    this.look();
    return Math.round(Math.max(this.#window.beforeMs, this.#window.longestMs));
  }

  /** What was before is of no interest: starting takes as long as it takes. */
  begin(): void {
    this.#lookedAtMs = performance.now();
    this.#workedMs = workedMs();
    this.#window = { sinceMs: this.#lookedAtMs, longestMs: 0, beforeMs: 0 };
  }
}

/** How long the event loop has not waited for anything, since it began. */
const workedMs = (): number => performance.eventLoopUtilization().active;

/** Kept for the log, snapshots, the other nodes, and whatever the process needs itself; where there are few, a quarter. */
const KEPT_FILES = 512;
/** HTTP is for monitors and operators; where there are few files, it has an eighth. */
const HTTP_CONNECTIONS = 512;

/** How many connections a node takes, so that its log can always grow. */
interface ConnectionBounds {
  readonly clients: number;
  readonly http: number;
}

/**
 * Every connection is an open file. `configured`: of clients; `openFiles`: how many the process may have, null if there is no limit
 * or it is unknown.
 */
export function connectionBounds(configured: number, openFiles: number | null): ConnectionBounds {
  if (openFiles === null) return { clients: configured, http: HTTP_CONNECTIONS };
  const http = Math.min(HTTP_CONNECTIONS, Math.floor(openFiles / 8));
  const kept = Math.min(KEPT_FILES, Math.floor(openFiles / 4));
  return { clients: Math.min(configured, openFiles - http - kept), http };
}

/** How many files this process may have open; null if there is no limit, or the system does not tell. */
export function openFilesLimit(): number | null {
  const limit = Number(ofLinux() ?? ofShell());
  return Number.isSafeInteger(limit) && limit > 0 ? limit : null;
}

function ofLinux(): string | null {
  try {
    return /^Max open files\s+(\S+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? null;
  } catch {
    return null;
  }
}

/** A shell that this process starts has the same limit. */
function ofShell(): string | null {
  try {
    return execFileSync('/bin/sh', ['-c', 'ulimit -n'], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    });
  } catch {
    return null;
  }
}

/** The systemd unit of this process; null if it is none's. */
export function ownUnit(): string | null {
  try {
    return unitIn(readFileSync('/proc/self/cgroup', 'utf8'));
  } catch {
    return null;
  }
}

/**
 * The unit by the control group that systemd has made for it. Only an instance of a template tells what the units of other nodes are called. Whatever a person
 * starts at a terminal is in a scope. Pure.
 */
export const unitIn = (cgroup: string): string | null =>
  /\/([A-Za-z0-9:_.-]+@[A-Za-z0-9:_.-]+\.service)$/m.exec(cgroup)?.[1] ?? null;

/** What the system and Node.js say of this process. */
export interface ProcessFacts {
  readonly cpuSeconds: number;
  readonly startSeconds: number;
  readonly memory: NodeJS.MemoryUsage;
  /** Null where the system does not tell. */
  readonly openFiles: number | null;
}

export async function processFacts(): Promise<ProcessFacts> {
  const { user, system } = process.cpuUsage();
  return {
    cpuSeconds: (user + system) / 1e6,
    startSeconds: performance.timeOrigin / 1_000,
    memory: process.memoryUsage(),
    openFiles: await openFiles(),
  };
}

async function openFiles(): Promise<number | null> {
  try {
    // One of them is that of this look.
    return (await readdir('/proc/self/fd')).length - 1;
  } catch {
    return null;
  }
}

const DISK_EVERY_MS = 60_000;
const KEEP_EVERY_MS = 600_000;
/** After a start the node rebuilds its history file, which says nothing about how fast the disk fills. */
const REBUILDING_MS = 600_000;
const KEPT_FOR_MS = 24 * 3_600_000;

/** What a disk said at one moment. */
export interface DiskLook {
  /** When it was measured, by a clock that never falls. */
  readonly atMs: number;
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

/** Looks once a minute how much room the disk of a folder has. */
export class DiskWatch {
  readonly #folder: string;
  readonly #steadyFromMs = performance.now() + REBUILDING_MS;
  #looks: readonly DiskLook[] = [];
  #newest: DiskLook | null = null;
  #timer: NodeJS.Timeout | null = null;
  #state: 'open' | 'closed' = 'open';

  constructor(folder: string) {
    this.#folder = folder;
    void this.#look();
  }

  /** Null while nothing is known. */
  get room(): DiskStatus | null {
    return this.#newest === null ? null : roomBy(this.#looks, this.#newest);
  }

  /** Bytes of all files in the folder; null if it cannot be read. */
  async folderBytes(): Promise<number | null> {
    try {
      const names = await readdir(this.#folder);
      const sizes = await Promise.all(names.map((name) => sizeOf(join(this.#folder, name))));
      return sizes.reduce((sum, size) => sum + size, 0);
    } catch {
      return null;
    }
  }

  close(): Promise<void> {
    this.#state = 'closed';
    if (this.#timer !== null) clearTimeout(this.#timer);
    return Promise.resolve();
  }

  /** The next look waits for this one: a disk that hangs is not asked again. */
  async #look(): Promise<void> {
    try {
      const { bavail, blocks, bsize } = await statfs(this.#folder);
      const look = { atMs: performance.now(), freeBytes: bavail * bsize, sizeBytes: blocks * bsize };
      this.#newest = look;
      if (look.atMs >= this.#steadyFromMs) this.#looks = withLook(this.#looks, look);
    } catch {
      // A folder that is gone has an alarm of its own.
      this.#newest = null;
    }
    if (this.#state === 'open') this.#timer = setTimeout(() => void this.#look(), DISK_EVERY_MS).unref();
  }
}

/** Keeps one look every ten minutes, for a day. Pure. */
export function withLook(looks: readonly DiskLook[], look: DiskLook): readonly DiskLook[] {
  const last = looks.at(-1);
  if (last !== undefined && look.atMs - last.atMs < KEEP_EVERY_MS) return looks;
  return [...looks.filter(({ atMs }) => look.atMs - atMs <= KEPT_FOR_MS), look];
}

/** Pure. */
export function roomBy(looks: readonly DiskLook[], newest: DiskLook): DiskStatus {
  const { freeBytes, sizeBytes, atMs } = newest;
  const oldest = looks[0] ?? newest;
  return { freeBytes, sizeBytes, shrunk: { bytes: oldest.freeBytes - freeBytes, inMs: atMs - oldest.atMs } };
}

/** A file may go while its folder is read. */
async function sizeOf(file: string): Promise<number> {
  try {
    return (await stat(file)).size;
  } catch {
    return 0;
  }
}
