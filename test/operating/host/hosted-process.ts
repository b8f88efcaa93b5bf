/*
 * Nodes and commands all run in one real process, because starting hundreds of processes would take minutes.
 * Each of them is a `HostedProcess`. Its code runs in its own asynchronous context, by which the other files
 * of this folder know whose timer, file or socket they are handling.
 */

import { AsyncLocalStorage } from 'node:async_hooks';

/**
 * Something that a process is about to do, and that others can notice. An interruption strikes at a step.
 * A `write` needs disk space, and a `rename` or another `change`, such as a sync, does not.
 */
export type Step = 'write' | 'rename' | 'change' | 'request' | 'program' | 'pause' | 'output';

/** The error codes that a step on the disk can be made to fail with. */
export type DiskFault = 'ENOSPC' | 'EIO';

/** Thrown at a process that tries to act after its end. Its error handlers then run, but to no effect. */
export class EndedError extends Error {
  override readonly name = 'EndedError';
}

const context = new AsyncLocalStorage<HostedProcess | undefined>();

/** The process whose code is running. Undefined for the test's own code, which meets no faults. */
export const currentProcess = (): HostedProcess | undefined => context.getStore();

/** Runs code as that process, or as the test itself. What the code starts belongs to the same one. */
export const runAs = <Result>(owner: HostedProcess | undefined, code: () => Result): Result =>
  context.run(owner, code);

/** A node or a command. */
export class HostedProcess {
  /** The name of its machine. */
  readonly host: string;
  /** The ID of its node; null for a command. */
  readonly nodeId: string | null;
  stdout = '';
  stderr = '';
  /** What happens to the next write to `stdout`; see `output.ts`. */
  reader: 'ready' | 'stalled' | 'full' = 'ready';
  hasLostOutput = false;
  /** Called before each step. It may end the process, or return the error with which the step fails. */
  onStep: (step: Step) => DiskFault | null = () => null;
  /** New connections wait for this, so that something else can happen first. */
  delay: Promise<unknown> = Promise.resolve();
  /** From this time on, its `performance.now` runs fast, so that it soon gives up waiting. */
  impatientFromMs = Infinity;
  readonly #releases = new Set<() => void>();
  #hasEnded = false;

  constructor(host: string, nodeId: string | null = null) {
    this.host = host;
    this.nodeId = nodeId;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Announces a step. @throws {EndedError} if the process has ended, or ends at this step. */
  step(step: Step): DiskFault | null {
    const fault = this.#hasEnded ? null : runAs(undefined, () => this.onStep(step));
    if (this.#hasEnded) throw new EndedError();
    return fault;
  }

  /** Registers how to release a resource at the end. Returns a function that cancels this. */
  atEnd(release: () => void): () => void {
    if (this.#hasEnded) release();
    else this.#releases.add(release);
    return () => void this.#releases.delete(release);
  }

  /** Ends the process as SIGKILL would. It has no further effect, and its sockets and files are closed. */
  end(): void {
    this.#hasEnded = true;
    for (const release of this.#releases) runAs(this, release);
    this.#releases.clear();
  }
}
