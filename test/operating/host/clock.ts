/*
 * A clock that skips the waiting. While any process has work, or a socket has events, it nearly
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
const TURN_MS = 2 ** -8;
/** Each run begins at a whole minute of both clocks, so that its periodic work falls on the same steps. */
const MINUTE_MS = 60_000;

/** The further milliseconds that an impatient process counts for each one that passes. */
const IMPATIENCE = 100;

/** By how many milliseconds the wall clock of a machine is ahead, by its name. Tests change it at will. */
export const clockErrors = new Map<string, number>();

const pendingTimers = new Set<Timer>();
let nowMs = MINUTE_MS;
/** The wall-clock time at which `nowMs` was 0. */
let originMs = realDateNow() - nowMs;
/** Grows whenever a callback is scheduled or runs. */
let activity = 0;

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

/** Runs the clock until `work` has ended. It starts near the real time, which the times of files follow. */
export async function withClock<Result>(work: () => Promise<Result>): Promise<Result> {
  const nextMinute = (ms: number): number => Math.ceil(ms / MINUTE_MS) * MINUTE_MS;
  nowMs = nextMinute(nowMs);
  originMs = nextMinute(realDateNow()) - nowMs;

  scheduleTurn();
  try {
    return await work();
  } finally {
    clearImmediate(nextTurn);
    pendingTimers.clear();
  }
}

let lastEvents = 0;
let quietTurns = 0;
let nextTurn: NodeJS.Immediate | undefined;

function scheduleTurn(): void {
  nextTurn = realImmediate(turn);
}

/** Runs once in each turn of the event loop, and fires at most one timer. */
function turn(): void {
  scheduleTurn();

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

/** Replaces the timers and clocks of this process. `network.ts` replaces those of Node's sockets. */
export function installClock(): void {
  const realClear = clearTimeout;
  const clear = (timer?: Timer | NodeJS.Timeout): void =>
    timer instanceof Timer ? void pendingTimers.delete(timer) : realClear(timer);
  const wallMs = (): number =>
    Math.floor(originMs + nowMs) + (clockErrors.get(currentProcess()?.host ?? '') ?? 0);

  performance.now = processTimeMs;
  performance.eventLoopUtilization = () => ({ idle: nowMs, active: 0, utilization: 0 });
  Date.now = wallMs;
  AbortSignal.timeout = timeoutSignal;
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

function timeoutSignal(ms: number): AbortSignal {
  const controller = new AbortController();
  setTimeout(() => controller.abort(new DOMException('The operation timed out', 'TimeoutError')), ms);
  return controller.signal;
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
