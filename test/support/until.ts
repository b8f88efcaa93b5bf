import { availableParallelism, loadavg } from 'node:os';
import process from 'node:process';
import { clearInterval, setInterval } from 'node:timers';
import { setTimeout as pause } from 'node:timers/promises';

/** Far longer than any step takes on an idle machine, so a wait this long is a hang. */
const TIMEOUT_MS = 120_000;
/**
 * The polling interval starts at the first value and grows to the second. Polling three nodes for their
 * status takes most of 20 ms of processor time.
 */
const FIRST_PAUSE_MS = 20;
const LONGEST_PAUSE_MS = 100;
const GROWTH = 1.25;

/** Scales the timeout by the system load, because everything is slower when processes compete for cores. */
const timeoutMs = (): number => TIMEOUT_MS * Math.max(1, (loadavg()[0] ?? 0) / availableParallelism());

/** Fake timers stop the global `performance` and `setInterval`, but not this clock or imported timers. */
const realMs = (): number => 1_000 * process.uptime();

type NotYet = undefined | null | false;

/**
 * Polls until `probe` returns something other than `undefined`, `null` or `false`, and resolves with that.
 * @param what describes the awaited condition, for the timeout error.
 */
export async function until<Found>(
  what: string,
  probe: () => Promise<Found | NotYet> | Found | NotYet,
): Promise<Found> {
  const began = realMs();
  for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(LONGEST_PAUSE_MS, GROWTH * pauseMs)) {
    // A probe has its own deadline, because one that connects to a dying node may never get a reply.
    const result = probe();
    const found = await (result instanceof Promise ? within(what, result) : result);
    if (found !== undefined && found !== null && found !== false) return found;
    if (realMs() - began > timeoutMs()) throw new Error(`timed out waiting until ${what}`);
    await pause(pauseMs);
  }
}

/** Resolves with the promise's value, or rejects after the timeout with an error that names `what`. */
export async function within<Value>(what: string, promise: Promise<Value>): Promise<Value> {
  const began = realMs();
  let timer: NodeJS.Timeout | undefined;
  const timedOut = new Promise<never>((_resolve, reject) => {
    timer = setInterval(() => {
      if (realMs() - began > timeoutMs()) reject(new Error(`timed out waiting until ${what}`));
    }, 1_000);
  });
  try {
    return await Promise.race([promise, timedOut]);
  } finally {
    clearInterval(timer);
  }
}
