/*
 * A clock that skips the waiting. While any process has work, or the disk or a socket is busy, it nearly
 * stands still. Otherwise it jumps to the next timer.
 *
 * So the product keeps its real timeouts, and none of them expires because the machine that runs the test is
 * busy.
 */

import { performance } from 'node:perf_hooks';
import timers from 'node:timers/promises';
import { currentProcess, runAs } from './hosted-process.ts';

const realImmediate = setImmediate;
const realDateNow = Date.now;

/** The turns of the event loop without any event, after which nothing is under way. */
const QUIET_TURNS = 2;
/** The time that each busy turn takes. Without it, a loop that polls the clock would never end. */
const TURN_MS = 0.005;

/** The further milliseconds that an impatient process counts for each one that passes. */
const IMPATIENCE = 100;

const pendingTimers = new Set<Timer>();
let nowMs = performance.now();
/** The wall-clock time at which `nowMs` was 0. */
let originMs = realDateNow() - nowMs;
/** Grows whenever a callback is scheduled or runs. */
let activity = 0;
let busyOperations = 0;
let state: 'stopped' | 'turning' | 'waiting-for-operations' = 'stopped';

/** Implements what the product and its libraries use of Node's `Timeout`. */
class Timer {
  dueMs = 0;
  readonly #owner = currentProcess();
  readonly #callback: () => void;
  readonly #delayMs: number;
  readonly #repeats: boolean;

  constructor(callback: () => void, delayMs: number, kind: 'once' | 'repeating') {
    this.#callback = callback;
    this.#delayMs = delayMs >= 1 ? delayMs : 1;
    this.#repeats = kind === 'repeating';
    this.refresh();
  }

  refresh(): this {
    this.dueMs = nowMs + this.#delayMs;
    pendingTimers.add(this);
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  fire(): void {
    pendingTimers.delete(this);
    if (this.#owner?.hasEnded === true) return;

    if (this.#repeats) this.refresh();
    runAs(this.#owner, this.#callback);
  }
}

/**
 * Keeps the clock from jumping during work that the event loop cannot see, such as that of the thread pool.
 * Returns the function to call when the work has ended.
 */
export function beginOperation(): () => void {
  busyOperations += 1;
  return () => {
    busyOperations -= 1;
    activity += 1;
    if (state === 'waiting-for-operations' && busyOperations === 0) keepTurning();
  };
}

/** Runs the clock until `work` has ended. It starts at the real time, which the times of files follow. */
export async function withClock<Result>(work: () => Promise<Result>): Promise<Result> {
  originMs = realDateNow() - nowMs;
  keepTurning();
  try {
    return await work();
  } finally {
    state = 'stopped';
    pendingTimers.clear();
  }
}

let lastEvents = 0;
let quietTurns = 0;
let nextTurn: NodeJS.Immediate | undefined;

function keepTurning(): void {
  state = 'turning';
  nextTurn ??= runAs(undefined, () => realImmediate(turn));
}

/** Runs once in each turn of the event loop, and fires at most one timer. */
function turn(): void {
  nextTurn = undefined;
  if (state === 'stopped') return;
  if (busyOperations > 0) {
    state = 'waiting-for-operations';
    return;
  }
  keepTurning();

  // Data that is sent over loopback arrives at once, and libuv counts it as an event in the next turn.
  const events = activity + performance.nodeTiming.uvMetricsInfo.events;
  quietTurns = events === lastEvents ? quietTurns + 1 : 0;
  lastEvents = events;
  nowMs += TURN_MS;

  const timer = earliestTimer();
  if (timer === undefined || (timer.dueMs > nowMs && quietTurns < QUIET_TURNS)) return;
  nowMs = Math.max(nowMs, timer.dueMs);
  activity += 1;
  timer.fire();
}

function earliestTimer(): Timer | undefined {
  let earliest: Timer | undefined;
  for (const timer of pendingTimers) if (timer.dueMs < (earliest?.dueMs ?? Infinity)) earliest = timer;
  return earliest;
}

type Callback = (...args: readonly unknown[]) => void;

/** Replaces the timers and clocks of this process. Node's own modules keep the real ones. */
export function installClock(): void {
  const realClear = clearTimeout;
  const clear = (timer?: Timer | NodeJS.Timeout): void =>
    timer instanceof Timer ? void pendingTimers.delete(timer) : realClear(timer);
  const wallMs = (): number => Math.floor(originMs + nowMs);

  performance.now = processTimeMs;
  Date.now = wallMs;
  Object.assign(timers, { setTimeout: pause });
  Object.assign(globalThis, {
    setTimeout: (callback: Callback, ms: number, ...args: readonly unknown[]) =>
      new Timer(() => callback(...args), ms, 'once'),
    setInterval: (callback: Callback, ms: number, ...args: readonly unknown[]) =>
      new Timer(() => callback(...args), ms, 'repeating'),
    clearTimeout: clear,
    clearInterval: clear,
    setImmediate: countedImmediate,
    Date: new Proxy(Date, {
      construct: (RealDate, args) => Reflect.construct(RealDate, args.length === 0 ? [wallMs()] : args),
    }),
  });
}

/** The monotonic time that the current process sees. */
function processTimeMs(): number {
  const impatientMs = Math.max(0, nowMs - (currentProcess()?.impatientFromMs ?? Infinity));
  return nowMs + IMPATIENCE * impatientMs;
}

function countedImmediate(callback: Callback, ...args: readonly unknown[]): NodeJS.Immediate {
  const owner = currentProcess();
  activity += 1;
  return realImmediate(() => {
    activity += 1;
    if (owner?.hasEnded !== true) callback(...args);
  });
}

/** Replaces `setTimeout` of `node:timers/promises`. */
function pause(ms: number, value?: unknown, { signal }: { signal?: AbortSignal } = {}): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const owner = currentProcess();
    if (owner?.hasEnded === true) return;
    owner?.step('pause');
    signal?.throwIfAborted();

    const timer = new Timer(() => resolve(value), ms, 'once');
    signal?.addEventListener('abort', () => {
      pendingTimers.delete(timer);
      reject(signal.reason);
    });
  });
}
