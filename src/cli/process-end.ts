/*
 * How the process ends, and what must not end or stall it:
 * - `endProcess` exits without hanging, and `makeTerminalNonBlocking` keeps a frozen terminal from blocking;
 * - `onStopSignals` reports stop requests, allowing for `nohup` and for the exit of a parent npm process;
 * - `stopInTime` limits how long a clean shutdown may take.
 */

import type { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { performance } from 'node:perf_hooks';
import { readFileSync, readlinkSync } from 'node:fs';
import { unlessFailed } from '../base/unless-failed.ts';

/** How long to wait for a server's log to be flushed, and again for pending system calls. */
const TIMEOUT_MS = 1_000;
const POLL_EVERY_MS = 20;

/** Operations that run in the thread pool, where they may block on a disk or on DNS. */
const THREAD_POOL_RESOURCES: ReadonlySet<string> = new Set([
  'FSReqCallback',
  'FSReqPromise',
  'GetAddrInfoReqWrap',
  'GetNameInfoReqWrap',
]);

/**
 * Flushes the output and exits with this code, within about two seconds. `process.exit` waits for the thread
 * pool, and would hang forever on an unresponsive disk. In that case the process kills itself with SIGKILL.
 */
export async function endProcess(exitCode: number): Promise<never> {
  await Promise.race([Promise.all([process.stdout, process.stderr].map(untilWritten)), sleep(TIMEOUT_MS)]);
  if (!(await threadPoolDrains())) process.kill(process.pid, 'SIGKILL');
  // Linux ignores that signal in a container's first process, which must therefore wait for the threads.
  process.exit(exitCode);
}

/** Resolves when the stream is flushed, or has failed. */
export async function untilWritten(stream: Writable): Promise<void> {
  if (stream.writableLength === 0 || !stream.writable) return;
  await new Promise<void>((resolve) => {
    // Write callbacks run in order, even after errors, so this one runs last.
    stream.write('', () => resolve());
  });
}

/** Waits for the thread pool to become idle. Returns false on timeout. */
async function threadPoolDrains(): Promise<boolean> {
  const deadlineMs = performance.now() + TIMEOUT_MS;
  while (process.getActiveResourcesInfo().some((resource) => THREAD_POOL_RESOURCES.has(resource))) {
    if (performance.now() > deadlineMs) return false;
    await sleep(POLL_EVERY_MS);
  }
  return true;
}

/** A terminal stream with Node.js's undocumented `_handle`, which has existed since 0.x. */
interface TerminalStream extends Writable {
  readonly isTTY?: boolean;
  readonly _handle?: { setBlocking?(isBlocking: boolean): void };
}

/**
 * Makes writes to a terminal non-blocking, so that they are buffered as for a pipe. By default they block the
 * whole process, and Ctrl-S or a hung SSH session would stop a node at its next log line.
 */
export function makeTerminalNonBlocking(
  streams: readonly TerminalStream[] = [process.stdout, process.stderr],
): void {
  for (const stream of streams) if (stream.isTTY === true) stream._handle?.setBlocking?.(false);
}

const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
/**
 * Signals within this time of the first count as one request. A single Ctrl-C reaches a process from the
 * terminal, again from npm, and as a SIGTERM from its parent.
 */
const SIGNAL_DEBOUNCE_MS = 1_000;

type StopSignal = (typeof STOP_SIGNALS)[number];

interface StopHandlers {
  /** Called on the first stop request, for a clean shutdown. */
  stop(reason: StopSignal | 'the parent npm process exited'): void;
  /** Called on another request a second or more later, to stop immediately. */
  stopNow(signal: StopSignal): void;
}

/**
 * Listens for stop signals, and for the exit of the npm process that started this one. SIGHUP is ignored
 * under `nohup`.
 * @param now a monotonic clock, in milliseconds.
 * @returns a function that stops listening.
 */
export function onStopSignals(
  handlers: StopHandlers,
  now: () => number = () => performance.now(),
): () => void {
  const ignoresHangup = isHangupIgnored();
  let hungUp = false;
  let firstRequestAtMs: number | null = null;

  const listener = (signal: StopSignal): void => {
    if (signal === 'SIGHUP' && ignoresHangup) {
      hungUp = true;
      return;
    }

    if (firstRequestAtMs === null) {
      firstRequestAtMs = now();
      handlers.stop(signal);
    } else if (now() - firstRequestAtMs >= SIGNAL_DEBOUNCE_MS) {
      handlers.stopNow(signal);
    }
  };
  for (const signal of STOP_SIGNALS) process.on(signal, listener);

  const stopWatching = onNpmGone(() => {
    // A hangup kills npm even under nohup, and must not stop this process.
    if (firstRequestAtMs !== null || hungUp) return;
    firstRequestAtMs = now();
    handlers.stop('the parent npm process exited');
  });

  return () => {
    stopWatching();
    for (const signal of STOP_SIGNALS) process.removeListener(signal, listener);
  };
}

/** Set by `up` for its nodes if it runs under `nohup`, which they cannot detect themselves. */
export const HANGUP_VARIABLE = 'CONCLAVE_IGNORES_HANGUP';

/** `O_ACCMODE` and `O_WRONLY`, for the open flags of a file descriptor. */
const ACCESS_MODE = 0o3;
const WRITE_ONLY = 0o1;

/**
 * Whether this process was started by `nohup`, and so must survive its terminal. The signal disposition
 * cannot be queried, because Node.js resets SIGHUP at startup. Two traces of `nohup` are checked instead: its
 * name in `$_`, which most shells set, and a write-only `/dev/null` that replaces a terminal on standard
 * input.
 */
export function isHangupIgnored(env: NodeJS.ProcessEnv = process.env): boolean {
  return env[HANGUP_VARIABLE] === '1' || /(^|\/)nohup$/.test(env['_'] ?? '') || isStdinFromNohup();
}

function isStdinFromNohup(): boolean {
  try {
    const flags = /^flags:\s*([0-7]+)/m.exec(readFileSync('/proc/self/fdinfo/0', 'utf8'))?.[1] ?? '0';
    const mode = Number.parseInt(flags, 8) & ACCESS_MODE;
    return mode === WRITE_ONLY && readlinkSync('/proc/self/fd/0') === '/dev/null';
  } catch {
    return false;
  }
}

const PARENT_POLL_MS = 500;
/** Matches a program such as `sh` or `/bin/bash`. */
const SHELL = /(^|\/)(ba|da|a|z|k)?sh$/;
/** Matches a process title such as `npm exec conclave`, or a script such as `/usr/lib/npm-cli.js`. */
const PACKAGE_MANAGER = /(^|\/)(npm|npx|pnpm|yarn)([ .-]|$)/;
/** A single `&` that sends a command to the background; not that of `&&`, `2>&1` or `&>`. */
const BACKGROUND = /(^|[^&>])&([^&>]|$)/;

/**
 * Calls back when the parent exits, if that is npm or the shell that npm started. npm forwards SIGTERM only
 * to that shell, and many shells do not pass it on. This process would keep running unnoticed, holding its
 * ports and its folder. The exit of any other parent is ignored.
 * @returns a function that stops watching.
 */
function onNpmGone(callback: () => void): () => void {
  const parent = process.ppid;
  if (process.env['npm_lifecycle_event'] === undefined || !isNpmCommandLine(commandLineOf(parent)))
    return () => undefined;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    callback();
  }, PARENT_POLL_MS).unref();
  return () => clearInterval(timer);
}

/** Whether this command line is that of npm, or of a shell that waits for its command. Pure. */
export function isNpmCommandLine([
  program = '',
  firstArgument = '',
  script = '',
]: readonly string[]): boolean {
  if (SHELL.test(program)) return firstArgument === '-c' && !BACKGROUND.test(script);
  return PACKAGE_MANAGER.test(program) || PACKAGE_MANAGER.test(firstArgument);
}

function commandLineOf(pid: number): readonly string[] {
  // On systems without /proc, the shell execs the program, so SIGTERM reaches it.
  return unlessFailed(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')) ?? [];
}

/**
 * The time limit for a clean shutdown, which is below the kill timeout of supervisors. Its steps take at
 * most:
 * - 1 s to transfer leadership (3 s where elections are slow)
 * - 2 s to close connections, and 2 s more for those that do not read
 * - 1 s each to retry the transfer, to finish pending commands, and to record the shutdown
 */
export const STOP_TIMEOUT_MS = 8_000;

/**
 * Waits for a clean shutdown, with a timeout, so that an unresponsive disk cannot keep a node from exiting.
 * Acknowledged data is durable either way.
 * @returns `in-order` if the shutdown finished in time.
 * @throws whatever the shutdown throws.
 */
export async function stopInTime(
  stop: Promise<void>,
  timeoutMs: number = STOP_TIMEOUT_MS,
): Promise<'in-order' | 'out-of-time'> {
  const cancelTimeout = new AbortController();
  try {
    return await Promise.race([
      stop.then(() => 'in-order' as const),
      sleep(timeoutMs, 'out-of-time' as const, { signal: cancelTimeout.signal }),
    ]);
  } finally {
    cancelTimeout.abort();
  }
}
