import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { Copy } from './project-copies.ts';
import { cpuMsOf } from './cpu-time.ts';
import type { RunOutcome, RunRequest } from './serve-runs.ts';

const PROGRAM = fileURLToPath(new URL('./mutant-process.js', import.meta.url));
/** How many characters from the end of stderr are reported when the process dies. */
const STDERR_TAIL_LENGTH = 400;
const WALL_TIME_FACTOR = 10;
const MIN_CHECK_INTERVAL_MS = 1_000;

/** Runs the simulator of one project copy in a child process, which may safely hang or crash. */
export class CopyRunner {
  readonly #copy: Copy;
  readonly #process: ChildProcess;
  readonly #loaded: Promise<unknown>;
  #stderrTail = '';

  constructor(copy: Copy) {
    this.#copy = copy;
    this.#process = fork(PROGRAM, [this.#copy.folder], { stdio: ['ignore', 'ignore', 'pipe', 'ipc'] });
    this.#process.stderr?.on('data', (bytes: Buffer) => {
      this.#stderrTail = (this.#stderrTail + bytes.toString('utf8')).slice(-STDERR_TAIL_LENGTH);
    });
    this.#loaded = Promise.race([once(this.#process, 'message'), once(this.#process, 'exit')]);
  }

  /**
   * Runs one seed. The run fails if the process dies, uses more than `limitMs` of CPU time, or takes ten
   * times that in wall time. Wall time alone is unreliable on a busy machine.
   */
  async run({ seed, theme }: RunRequest, limitMs: number): Promise<RunOutcome> {
    await this.#loaded;
    if (!this.#isAlive) return { ...failedRun(seed), failure: this.#crashFailure() };
    const answer = new Promise<RunOutcome>((resolve) => {
      const began = { atMs: Date.now(), cpuMs: this.#cpuMs };
      const checkLimits = (): void => {
        const leftMs = limitMs - (this.#cpuMs - began.cpuMs);
        const isLate = Date.now() - began.atMs >= WALL_TIME_FACTOR * limitMs;
        if (leftMs > 0 && !isLate) {
          timer = setTimeout(checkLimits, Math.max(MIN_CHECK_INTERVAL_MS, leftMs));
          return;
        }
        const failure = { invariant: 'Every Run Ends', what: `the run did not end within ${limitMs} ms` };
        finish({ ...failedRun(seed), cpuSeconds: limitMs / 1_000, failure });
      };
      let timer = setTimeout(checkLimits, limitMs);
      const onOutcome = (outcome: RunOutcome): void => finish(outcome);
      const onClose = (): void => finish({ ...failedRun(seed), failure: this.#crashFailure() });
      const finish = (outcome: RunOutcome): void => {
        clearTimeout(timer);
        this.#process.off('message', onOutcome).off('close', onClose);
        resolve(outcome);
      };
      this.#process.once('message', onOutcome).once('close', onClose);
    });
    this.#process.send({ seed, theme });
    return answer;
  }

  /** Kills the process and releases the copy. */
  async stop(): Promise<void> {
    if (this.#isAlive) {
      const gone = once(this.#process, 'exit');
      this.#process.kill('SIGKILL');
      await gone;
    }
    this.#copy.release();
  }

  /** The CPU time of the process, or wall time where that is unavailable. */
  get #cpuMs(): number {
    const { pid } = this.#process;
    return (pid === undefined ? null : cpuMsOf(pid)) ?? Date.now();
  }

  get #isAlive(): boolean {
    return this.#process.exitCode === null && this.#process.signalCode === null;
  }

  #crashFailure(): NonNullable<RunOutcome['failure']> {
    return { invariant: 'The Process Survives', what: `the process died: ${this.#stderrTail.trim()}` };
  }
}

const failedRun = (seed: number) => ({ seed, events: 0, cpuSeconds: 0 });
