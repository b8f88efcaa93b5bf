import { setTimeout as sleep } from 'node:timers/promises';

/** Timers are too imprecise for shorter pauses. */
const MIN_PAUSE_MS = 10;
/**
 * The pause after a write, as a multiple of the time that the write took. It leaves the disk to the Raft log.
 */
const PAUSE_FACTOR = 4;
/** Caps the pause, so that uploads continue after a disk has stalled for seconds. */
const MAX_PAUSE_MS = 250;

/**
 * Limits the combined rate of incoming files, so that messages have priority. On a busy disk, each write is
 * followed by a longer pause.
 */
export class Throttle {
  readonly #bytesPerMs: number;
  /** When all bytes so far would have arrived if they came at exactly this pace. */
  #dueAtMs = 0;

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1_000;
  }

  /**
   * Resolves when more bytes may be read.
   * @param busyMs how long the disk was busy with files since the last call.
   * @param signal ends the pause early.
   */
  async pace(bytes: number, busyMs = 0, signal?: AbortSignal): Promise<void> {
    const nowMs = performance.now();
    const backlogMs = Math.max(0, this.#dueAtMs - nowMs);
    const pauseMs = this.pauseAfter(bytes, busyMs, nowMs);
    if (pauseMs < MIN_PAUSE_MS) return;

    try {
      await sleep(pauseMs, undefined, { signal });
    } catch {
      // Only callers that wait may add to the backlog. Otherwise, a client that keeps sending one piece and
      // leaving could delay all other uploads without a bound.
      this.#dueAtMs -= pauseMs - backlogMs;
    }
  }

  /** How long to pause before reading more. */
  pauseAfter(bytes: number, busyMs: number, nowMs: number): number {
    const forDiskMs = Math.min(MAX_PAUSE_MS, PAUSE_FACTOR * busyMs);
    this.#dueAtMs = Math.max(nowMs, this.#dueAtMs) + Math.max(bytes / this.#bytesPerMs, forDiskMs);
    return this.#dueAtMs - nowMs;
  }
}
