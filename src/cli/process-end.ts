import type { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { performance } from 'node:perf_hooks';
import { readFileSync, readlinkSync } from 'node:fs';

/** How long a reader of what was printed may take for the rest, and the system for what it was asked. */
const TIMEOUT_MS = 1_000;
const POLL_EVERY_MS = 20;

/** What runs in a thread of the pool and may wait there for a disk or a name server. */
const THREADED: ReadonlySet<string> = new Set([
  'FSReqCallback',
  'FSReqPromise',
  'GetAddrInfoReqWrap',
  'GetNameInfoReqWrap',
]);

/**
 * Ends this process within about two seconds: writes out what was printed, as long as it is read, and exits with this code.
 * `process.exit` waits for the threads of the pool, for ever if a disk does not answer one of them; then SIGKILL ends the process.
 */
export async function endProcess(exitCode: number): Promise<never> {
  await Promise.all([process.stdout, process.stderr].map((stream) => untilWritten(stream, TIMEOUT_MS)));
  if (await threadsComeBack()) process.exit(exitCode);
  process.kill(process.pid, 'SIGKILL');
  return new Promise(() => undefined);
}

/** Resolves when all that was written so far is out, or the reader has gone, and after this time in any case. */
async function untilWritten(stream: Writable, withinMs: number): Promise<void> {
  if (stream.writableLength === 0 || !stream.writable) return;
  const written = new Promise<void>((resolve) => {
    // Writes are done in their order, and told of one by one even if they fail.
    stream.write('', () => resolve());
  });
  await Promise.race([written, sleep(withinMs)]);
}

async function threadsComeBack(): Promise<boolean> {
  const givesUpAt = performance.now() + TIMEOUT_MS;
  while (process.getActiveResourcesInfo().some((resource) => THREADED.has(resource))) {
    if (performance.now() > givesUpAt) return false;
    await sleep(POLL_EVERY_MS);
  }
  return true;
}

/** What Node keeps of a terminal. It is not documented, and has been there since Node 0.x. */
interface TerminalStream extends Writable {
  readonly isTTY?: boolean;
  readonly _handle?: { setBlocking?(isBlocking: boolean): void };
}

/**
 * Writes to a terminal as to a pipe: what it does not take waits in the stream. Node waits for a terminal, with everything else that the process does: Ctrl-S,
 * or a connection to this machine that hangs, would stop a node at its next line.
 */
export function writeWithoutWaiting(
  streams: readonly TerminalStream[] = [process.stdout, process.stderr],
): void {
  for (const stream of streams) if (stream.isTTY === true) stream._handle?.setBlocking?.(false);
}

const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
/**
 * Signals that come this soon after the first are one wish: a single Ctrl-C reaches a process from the terminal, once
 * more from the npm that runs it, and as a SIGTERM from the parent that heard it too.
 */
const ONE_WISH_MS = 1_000;

type StopSignal = (typeof STOP_SIGNALS)[number];

interface StopHandlers {
  /** The first wish: stop in good order. */
  stop(reason: StopSignal | 'the parent npm process exited'): void;
  /** Asked again, a second or more later: stop at once. */
  stopNow(signal: StopSignal): void;
}

/**
 * Listens for whatever asks a process to stop: signals, but for the SIGHUP that `nohup` is to keep away, and the end of the npm that started it.
 * @param now milliseconds of a clock that never goes back.
 * @returns a function that stops listening.
 */
export function onStopSignals(
  handlers: StopHandlers,
  now: () => number = () => performance.now(),
): () => void {
  const ignoresHangup = isHangupIgnored();
  let hungUp = false;
  let firstAt: number | null = null;
  const listener = (signal: StopSignal): void => {
    if (signal === 'SIGHUP' && ignoresHangup) hungUp = true;
    else if (firstAt === null) {
      firstAt = now();
      handlers.stop(signal);
    } else if (now() - firstAt >= ONE_WISH_MS) handlers.stopNow(signal);
  };
  for (const signal of STOP_SIGNALS) process.on(signal, listener);
  const stopLooking = onNpmGone(() => {
    // The hangup ends npm, which nohup cannot protect.
    if (firstAt !== null || hungUp) return;
    firstAt = now();
    handlers.stop('the parent npm process exited');
  });
  return () => {
    stopLooking();
    for (const signal of STOP_SIGNALS) process.removeListener(signal, listener);
  };
}

/** Tells the nodes that `up` starts what only `up` itself can see. */
export const HANGUP_VARIABLE = 'CONCLAVE_IGNORES_HANGUP';

const ACCESS_MODE = 0o3;
const WRITE_ONLY = 0o1;

/**
 * Whether `nohup` has started this process, so that the end of the terminal must not end it. The system cannot be asked: Node has made SIGHUP deadly
 * again before any program runs. What `nohup` leaves behind tells: its name, which most shells put into `_`, and, where standard input was a terminal,
 * a `/dev/null` in its place that is open for writing only.
 */
export function isHangupIgnored(env: NodeJS.ProcessEnv = process.env): boolean {
  return env[HANGUP_VARIABLE] === '1' || /(^|\/)nohup$/.test(env['_'] ?? '') || isInputOfNohup();
}

function isInputOfNohup(): boolean {
  try {
    const flags = /^flags:\s*([0-7]+)/m.exec(readFileSync('/proc/self/fdinfo/0', 'utf8'))?.[1] ?? '0';
    const mode = Number.parseInt(flags, 8) & ACCESS_MODE;
    return mode === WRITE_ONLY && readlinkSync('/proc/self/fd/0') === '/dev/null';
  } catch {
    return false;
  }
}

const PARENT_LOOK_EVERY_MS = 500;
const SHELL = /(^|\/)(ba|da|a|z|k)?sh$/;
const PACKAGE_MANAGER = /(^|\/)(npm|npx|pnpm|yarn)([ .-]|$)/;
/** A single `&` that sends a command to the background; not that of `&&`, `2>&1` or `&>`. */
const BACKGROUND = /(^|[^&>])&([^&>]|$)/;

/**
 * Calls back when npm, or the shell in which npm has started this process, has ended. npm hands SIGTERM to that shell alone, and many shells hand nothing
 * on: the program would live on unseen, with its ports and its folder. Whatever else has started this process may end as it likes.
 * @returns a function that stops looking.
 */
function onNpmGone(callback: () => void): () => void {
  const parent = process.ppid;
  if (process.env['npm_lifecycle_event'] === undefined || !isOfNpm(commandLineOf(parent)))
    return () => undefined;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    callback();
  }, PARENT_LOOK_EVERY_MS).unref();
  return () => clearInterval(timer);
}

/** Whether a process with this command line is npm, or its shell, and waits for what it has started. Pure. */
export function isOfNpm([program = '', first = '', text = '']: readonly string[]): boolean {
  if (SHELL.test(program)) return first === '-c' && !BACKGROUND.test(text);
  return PACKAGE_MANAGER.test(program) || PACKAGE_MANAGER.test(first);
}

function commandLineOf(pid: number): readonly string[] {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
  } catch {
    // Elsewhere the shell puts the program in its own place, and SIGTERM reaches it.
    return [];
  }
}

/**
 * What all steps of a stop in good order may take together: handing leadership over 1 s (3 where elections are slow), connections 2 s and 2 s more for those that take nothing, then
 * handing over if that failed, settling and saying farewell, 1 s each. Shorter than supervisors wait before they use force.
 */
export const STOP_WITHIN_MS = 8_000;

/**
 * Waits for a stop in good order, but not for ever: a disk that does not answer must not keep a node from ending. What was
 * acknowledged is durable in any case.
 * @throws what the stop throws.
 */
export async function stopInTime(
  stop: Promise<void>,
  withinMs: number = STOP_WITHIN_MS,
): Promise<'in-order' | 'out-of-time'> {
  const enough = new AbortController();
  try {
    return await Promise.race([
      stop.then(() => 'in-order' as const),
      sleep(withinMs, 'out-of-time' as const, { signal: enough.signal }),
    ]);
  } finally {
    enough.abort();
  }
}
