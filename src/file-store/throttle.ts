import { setTimeout as sleep } from 'node:timers/promises';

/** Timers are too imprecise for shorter pauses. */
const LEAST_REST_MS = 10;
/** The pause after a write, as a multiple of the time that the write took. It leaves the disk to the log. */
const RESTS = 4;
/** Caps the pause, so that uploads continue after a disk has stalled for seconds. */
const LONGEST_REST_MS = 250;

/** Limits the combined rate of incoming files, so that messages have priority. On a busy disk, each write is followed by a longer pause. */
export class Throttle {
  readonly #bytesPerMs: number;
  /** When all bytes so far would have arrived if they came at exactly this pace. */
  #dueAtMs = 0;

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1_000;
  }

  /** Resolves when more bytes may be read. @param busyMs how long the disk was busy with files since the last call. */
  async took(bytes: number, busyMs = 0): Promise<void> {
    const restMs = this.restAfter(bytes, busyMs, performance.now());
    if (restMs >= LEAST_REST_MS) await sleep(restMs);
  }

  /** How long to pause before reading more. */
  restAfter(bytes: number, busyMs: number, nowMs: number): number {
    const forDiskMs = Math.min(LONGEST_REST_MS, RESTS * busyMs);
    this.#dueAtMs = Math.max(nowMs, this.#dueAtMs) + Math.max(bytes / this.#bytesPerMs, forDiskMs);
    return this.#dueAtMs - nowMs;
  }
}
