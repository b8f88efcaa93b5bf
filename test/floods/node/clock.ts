/*
 * Replaces the timers and the monotonic clock of the node's thread. Timers fire only when the test lets time
 * pass. So timeouts and rate limits act alike on a fast and on a busy machine, and ten minutes cost nothing.
 *
 * The transports end a turn by the clock, so `performance.now` also advances with counted work.
 */

import type { IncomingMessage, Server } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import { Socket } from 'node:net';
import type { TimerOptions } from 'node:timers';
import promises from 'node:timers/promises';
import { whenAborted } from '../../../src/base/arguments.ts';
import { Throttle } from '../../../src/uploads/throttle.ts';
import { $register } from './counters.ts';
import { UNITS_PER_MS } from './reading.ts';
import { unitsDone } from './turns.ts';

const realSetTimeout = setTimeout;
const pending = new Set<Timer>();
let passedMs = 0;
/** When the last pause that a throttle has begun ends. */
let throttledUntilMs = 0;

/** Waits for a millisecond of real time, in which the node runs. */
export const realPause = (): Promise<void> => new Promise((resolve) => void realSetTimeout(resolve, 1));

/** The time until all pauses of the throttles have ended. 0 if no throttle is waiting. */
export const throttledMs = (): number => Math.max(0, throttledUntilMs - passedMs);

/** The part of Node's `Timeout` that the node and its libraries use. */
class Timer {
  readonly #run: () => void;
  readonly #ms: number;
  readonly #repeats: boolean;
  #isCleared = false;
  atMs = 0;

  constructor(kind: 'once' | 'repeats', run: () => void, ms = 0) {
    this.#run = run;
    this.#ms = Math.max(1, ms);
    this.#repeats = kind === 'repeats';
    $register('timers', this).refresh();
  }

  refresh(): this {
    this.atMs = passedMs + this.#ms;
    if (!this.#isCleared) pending.add(this);
    return this;
  }

  clear(): void {
    this.#isCleared = true;
    pending.delete(this);
  }

  fire(): void {
    if (this.#repeats) this.refresh();
    else pending.delete(this);
    this.#run();
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}

/** Moves the clock in one jump, as if the process had been paused. An interval fires at most once. */
export async function jump(ms: number): Promise<void> {
  passedMs += ms;

  const isDue = (timer: Timer): boolean => pending.has(timer) && timer.atMs <= passedMs;
  for (const timer of [...pending].filter(isDue).sort((a, b) => a.atMs - b.atMs)) {
    // An earlier timer may have cleared or restarted this one.
    if (!isDue(timer)) continue;
    timer.fire();
    await promises.setImmediate();
  }
}

/** Like `setTimeout` of `node:timers/promises`. */
const sleep = (ms: number, value: unknown, { signal }: TimerOptions = {}): Promise<unknown> =>
  new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const stopWatching = whenAborted(signal, () => {
      clearTimeout(timer);
      reject(signal?.reason as Error);
    });
    const timer = setTimeout(() => {
      stopWatching();
      resolve(value);
    }, ms);
  });

/** Replaces this thread's timers for good. */
export function installClock(): void {
  const start =
    (kind: 'once' | 'repeats') =>
    (run: (...args: unknown[]) => void, ms?: number, ...args: unknown[]): Timer =>
      new Timer(kind, () => run(...args), ms);
  const clear = (timer?: Timer | null): void => timer?.clear?.();
  Object.assign(globalThis, {
    setTimeout: start('once'),
    setInterval: start('repeats'),
    clearTimeout: clear,
    clearInterval: clear,
  });

  Object.assign(promises, { setTimeout: sleep });
  syncBuiltinESMExports();

  AbortSignal.timeout = (ms) => {
    const controller = new AbortController();
    setTimeout(() => controller.abort(new DOMException('The operation timed out', 'TimeoutError')), ms);
    return controller.signal;
  };

  Socket.prototype.setTimeout = setIdleTimeout;
  performance.now = () => passedMs + unitsDone() / UNITS_PER_MS;
}

/** Notes the pauses of all throttles from now on. */
export function watchThrottles(): void {
  const pauseAfter = Reflect.get(Throttle.prototype, 'pauseAfter');
  Throttle.prototype.pauseAfter = function (this: Throttle, ...args) {
    const pauseMs = pauseAfter.apply(this, args);
    throttledUntilMs = Math.max(throttledUntilMs, passedMs + Math.ceil(pauseMs));
    return pauseMs;
  };
}

const idleTimers = new WeakMap<Socket, NodeJS.Timeout>();

/** Like `Socket.setTimeout`, but it looks for traffic only once in each period. */
function setIdleTimeout(this: Socket, ms: number, onTimeout?: () => void): Socket {
  if (this.destroyed) return this;
  if (!idleTimers.has(this)) this.once('close', () => clearInterval(idleTimers.get(this)));
  clearInterval(idleTimers.get(this));
  if (ms === 0) return this;

  if (onTimeout !== undefined) this.once('timeout', onTimeout);
  let traffic = this.bytesRead + this.bytesWritten;
  const check = (): void => {
    const trafficBefore = traffic;
    traffic = this.bytesRead + this.bytesWritten;
    if (traffic === trafficBefore) this.emit('timeout');
  };
  idleTimers.set(this, setInterval(check, ms));
  return this;
}

/**
 * Node measures a server's `headersTimeout` in native code, by the real clock. This applies that setting to
 * the first request of each connection, by the node's clock.
 */
export function installHeadersTimeout(server: Server): void {
  const timers = new WeakMap<Socket, NodeJS.Timeout>();
  server.on('connection', (socket: Socket) => {
    if (server.headersTimeout === 0) return;
    timers.set(
      socket,
      setTimeout(() => socket.destroy(), server.headersTimeout),
    );
    socket.once('close', () => clearTimeout(timers.get(socket)));
  });

  const onHead = ({ socket }: IncomingMessage): void => clearTimeout(timers.get(socket));
  server.on('request', onHead).on('upgrade', onHead);
}
