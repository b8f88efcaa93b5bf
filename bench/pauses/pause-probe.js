/*
 * Preloaded into every node. Records each stall of the event loop, and how long the main thread ran or waited
 * for a core in it. The rest of a stall was a blocking call. Linux only.
 */
import { appendFileSync, readFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

const POLL_EVERY_MS = 5;
const NOTED_FROM_MS = 10;
const NS_PER_MS = 1e6;

/** The main thread's nanoseconds on a core and in the run queue. Its thread ID is the pid. */
const schedule = () =>
  readFileSync(`/proc/self/task/${process.pid}/schedstat`, 'latin1').split(' ').map(Number);

function watch(file) {
  let seen = { ms: performance.now(), schedule: schedule() };
  const poll = () => {
    const now = { ms: performance.now(), schedule: schedule() };
    const [worked, waited] = now.schedule.map((ns, at) => (ns - seen.schedule[at]) / NS_PER_MS);
    const pauseMs = now.ms - seen.ms - POLL_EVERY_MS;
    seen = now;
    if (pauseMs < NOTED_FROM_MS) return;
    const pause = { pid: process.pid, endedAt: Date.now(), pauseMs, workedMs: worked, waitedMs: waited };
    appendFileSync(file, `${JSON.stringify(pause)}\n`);
  };
  setInterval(poll, POLL_EVERY_MS).unref();
}

const { CONCLAVE_BENCH_PAUSES: file } = process.env;
if (isMainThread && file !== undefined) watch(file);
