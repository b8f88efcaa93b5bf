/*
 * What a node learns from the operating system, for its status and metrics. The parts are independent:
 * - `EventLoopWatch` measures pauses of the event loop.
 * - `openFilesLimit` and `connectionBounds` derive connection limits from the limit on open files.
 * - `ownUnit` finds the process's systemd unit, and `processUsage` its CPU, memory and open files.
 * - `DiskWatch` samples free disk space, and its trend over a day.
 */

import { performance } from 'node:perf_hooks';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { readdir, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { DAY_MS } from '../../base/units.ts';
import { unlessFailed } from '../../base/unless-failed.ts';
import { diskSpace } from '../../disk/disk-space.ts';
import type { DiskStatus } from '../../status/node-status.ts';

/** The minimum interval between two measurements. */
const MIN_MEASURE_INTERVAL_MS = 5;
/** The length of the periods for which the longest pause is kept. */
const WINDOW_MS = 60_000;

/**
 * Measures how long the event loop is blocked, which delays heartbeats. It has no timer, so it never wakes an
 * idle process. Instead, active code calls `measure`. The loop's active time since the previous call is an
 * upper bound for the longest pause.
 */
export class EventLoopWatch {
  #measuredAtMs = performance.now();
  #activeMs = activeMs();
  /** The longest pause in the current one-minute window, and in the previous one. */
  #window = { sinceMs: this.#measuredAtMs, longestMs: 0, previousLongestMs: 0 };

  /**
   * Call this whenever the node has done work. `lateMs` is how late its timer fired because the process was
   * stalled.
   */
  measure(lateMs = 0): void {
    const nowMs = performance.now();
    if (nowMs - this.#measuredAtMs < MIN_MEASURE_INTERVAL_MS && lateMs === 0) return;

    const activeNowMs = activeMs();
    const pauseMs = Math.max(activeNowMs - this.#activeMs, lateMs);
    this.#measuredAtMs = nowMs;
    this.#activeMs = activeNowMs;

    if (nowMs - this.#window.sinceMs >= WINDOW_MS)
      this.#window = { sinceMs: nowMs, longestMs: 0, previousLongestMs: this.#window.longestMs };
    if (pauseMs > this.#window.longestMs) this.#window.longestMs = pauseMs;
  }

  /** The longest pause in the last one to two minutes, in whole milliseconds. */
  get longestPauseMs(): number {
    this.measure();
    return Math.round(Math.max(this.#window.previousLongestMs, this.#window.longestMs));
  }

  /** Resets the measurement, so that startup does not count as a pause. */
  begin(): void {
    this.#measuredAtMs = performance.now();
    this.#activeMs = activeMs();
    this.#window = { sinceMs: this.#measuredAtMs, longestMs: 0, previousLongestMs: 0 };
  }
}

/** The event loop's total active time. */
const activeMs = (): number => performance.eventLoopUtilization().active;

/**
 * File descriptors reserved for the log, snapshots, peers and the process itself. A quarter of the open-file
 * limit is reserved instead if that is less.
 */
const MAX_RESERVED_FILES = 512;
/**
 * The limit for HTTP connections, which serve monitors and operators. It is an eighth of the open-file limit
 * instead if that is less.
 */
const MAX_HTTP_CONNECTIONS = 512;

/** Connection limits that leave enough file descriptors for the log. */
export interface ConnectionBounds {
  readonly clients: number;
  readonly http: number;
}

/**
 * Fits the connection limits into the open-file limit, because each connection uses a file descriptor.
 * @param configured the configured limit for clients.
 * @param openFiles the process's limit; null if unlimited or unknown.
 */
export function connectionBounds(configured: number, openFiles: number | null): ConnectionBounds {
  if (openFiles === null) return { clients: configured, http: MAX_HTTP_CONNECTIONS };

  const http = Math.min(MAX_HTTP_CONNECTIONS, Math.floor(openFiles / 8));
  const reserved = Math.min(MAX_RESERVED_FILES, Math.floor(openFiles / 4));
  return { clients: Math.min(configured, openFiles - http - reserved), http };
}

/** This process's open-file limit; null if unlimited or unknown. */
export function openFilesLimit(): number | null {
  const limit = Number(limitFromProc() ?? limitFromShell());
  return Number.isSafeInteger(limit) && limit > 0 ? limit : null;
}

function limitFromProc(): string | null {
  const limits = unlessFailed(() => readFileSync('/proc/self/limits', 'utf8')) ?? '';
  return /^Max open files\s+(\S+)/m.exec(limits)?.[1] ?? null;
}

/** Asks a shell for the limit, on systems without `/proc`. The shell inherits this process's limit. */
function limitFromShell(): string | null {
  try {
    return execFileSync('/bin/sh', ['-c', 'ulimit -n'], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    });
  } catch {
    return null;
  }
}

/** The systemd unit of this process; null if there is none. */
export function ownUnit(): string | null {
  return unlessFailed(() => unitIn(readFileSync('/proc/self/cgroup', 'utf8')));
}

/**
 * Extracts the systemd unit from the path of a control group: `/system.slice/conclave@n1.service` gives
 * `conclave@n1.service`. Only a name with `@` matches, because only from such a name can the units of the
 * other nodes be derived. A process that was started from a terminal ends in `.scope`, and does not match.
 * Pure.
 */
export const unitIn = (cgroup: string): string | null =>
  /\/([A-Za-z0-9:_.-]+@[A-Za-z0-9:_.-]+\.service)$/m.exec(cgroup)?.[1] ?? null;

/** The resource usage of this process. */
export interface ProcessUsage {
  readonly cpuSeconds: number;
  readonly startSeconds: number;
  readonly memory: NodeJS.MemoryUsage;
  /** Null if the system does not report it. */
  readonly openFiles: number | null;
}

export function processUsage(openFiles: number | null): ProcessUsage {
  const { user, system } = process.cpuUsage();
  return {
    cpuSeconds: (user + system) / 1e6,
    startSeconds: performance.timeOrigin / 1_000,
    memory: process.memoryUsage(),
    openFiles,
  };
}

export async function countOpenFiles(): Promise<number | null> {
  try {
    // Subtract the descriptor that `readdir` itself uses.
    return (await readdir('/proc/self/fd')).length - 1;
  } catch {
    return null;
  }
}

const DISK_SAMPLE_EVERY_MS = 1_000;
const TREND_INTERVAL_MS = 600_000;
/**
 * The trend ignores samples for this long after a start, because a starting node rewrites its file of old
 * messages, which would look like a filling disk.
 */
const REBUILDING_MS = 600_000;
const TREND_PERIOD_MS = DAY_MS;

/** One sample of a disk's space. */
export interface DiskSample {
  /** When it was measured, by a monotonic clock. */
  readonly atMs: number;
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

/** Samples the free space on a folder's disk once a second. */
export class DiskWatch {
  readonly #folder: string;
  readonly #trendStartMs = performance.now() + REBUILDING_MS;
  #trendSamples: readonly DiskSample[] = [];
  #newest: DiskSample | null = null;
  #timer: NodeJS.Timeout | null = null;
  #state: 'open' | 'closed' = 'open';

  constructor(folder: string) {
    this.#folder = folder;
    void this.#takeSample();
  }

  /** Null while nothing is known. */
  get status(): DiskStatus | null {
    return this.#newest === null ? null : diskStatusOf(this.#trendSamples, this.#newest);
  }

  /** Bytes of the files directly in the folder, so without uploads; null if it cannot be read. */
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

  /** Takes a sample, and only then schedules the next, so that calls to a hung disk don't pile up. */
  async #takeSample(): Promise<void> {
    try {
      const sample = { ...diskSpace(this.#folder, await statfs(this.#folder)), atMs: performance.now() };
      // An infinite size means that the file system does not report one.
      this.#newest = sample.sizeBytes === Infinity ? null : sample;
      if (sample.atMs >= this.#trendStartMs) this.#trendSamples = withSample(this.#trendSamples, sample);
    } catch {
      // A missing folder has its own warning.
      this.#newest = null;
    }

    if (this.#state === 'open')
      this.#timer = setTimeout(() => void this.#takeSample(), DISK_SAMPLE_EVERY_MS).unref();
  }
}

/** Adds a sample to those of the trend, which are one per ten minutes for a day. Pure. */
export function withSample(samples: readonly DiskSample[], sample: DiskSample): readonly DiskSample[] {
  const last = samples.at(-1);
  if (last !== undefined && sample.atMs - last.atMs < TREND_INTERVAL_MS) return samples;
  return [...samples.filter(({ atMs }) => sample.atMs - atMs <= TREND_PERIOD_MS), sample];
}

/** The disk's status. `shrunk` is the trend: how far free space has fallen since the oldest sample. Pure. */
export function diskStatusOf(samples: readonly DiskSample[], newest: DiskSample): DiskStatus {
  const { freeBytes, sizeBytes, atMs } = newest;
  const oldest = samples[0] ?? newest;
  return { freeBytes, sizeBytes, shrunk: { bytes: oldest.freeBytes - freeBytes, inMs: atMs - oldest.atMs } };
}

/** Returns 0 on failure, because a file may be deleted while its folder is read. */
async function sizeOf(file: string): Promise<number> {
  try {
    return (await stat(file)).size;
  } catch {
    return 0;
  }
}
