/*
 * A real node in a worker thread of this process. The thread has its own heap, so a measurement leaves out
 * the clients and the outside services. Its timers fire only when the test lets time pass (`clock.ts`).
 */

import { setTimeout as pause } from 'node:timers/promises';
import { MessageChannel, Worker, type MessagePort } from 'node:worker_threads';
import { within } from '../../support/until.ts';
import type { Calls, NodeOptions } from './main.ts';

/** A collection visits the whole young generation, so it is kept small. */
const RESOURCE_LIMITS = { maxYoungGenerationSizeMb: 16, maxOldGenerationSizeMb: 1_024 };

/** The clock's step while a client waits for the node. */
const STEP_MS = 25;
/** How far the clock runs for one wait. The node's timeouts, which would end a flood, are longer. */
const ALLOWANCE_MS = 4_000;
/** How often a client and the node may wake each other before they count as settled anyway. */
const MAX_ROUNDS = 8;
/** The real time for each millisecond on the node's clock, once a wait has used up its allowance. */
const CRAWL_MS = 25;
/**
 * A wait fails after this many such steps. Each needs both threads to run and the node to settle, so a busy
 * machine slows them down as much as the client.
 */
const MAX_CRAWL_STEPS = 1_000;

export class MeteredNode {
  readonly #worker: Worker;
  readonly #port: MessagePort;
  readonly #pending = new Map<number, PendingCall>();
  #lastId = 0;
  /** The error that has ended the thread. */
  #crash: Error | null = null;

  /** @param program the file that `buildNode` has returned. */
  constructor(program: string, options: NodeOptions) {
    const { port1, port2 } = new MessageChannel();
    this.#port = port1.on('message', ([id, result]: [number, never]) =>
      this.#pending.get(id)?.resolve(result),
    );

    this.#worker = new Worker(program, {
      workerData: { ...options, port: port2 },
      transferList: [port2],
      resourceLimits: RESOURCE_LIMITS,
      execArgv: [],
    });
    this.#worker.on('error', (cause: Error) => {
      this.#crash = new Error(`the node crashed: ${cause.stack}`, { cause });
      for (const { reject } of this.#pending.values()) reject(this.#crash);
    });
  }

  /** Calls a function of `main.ts`. */
  async call<Name extends keyof Calls>(
    name: Name,
    ...[argument]: Parameters<Calls[Name]>
  ): Promise<Awaited<ReturnType<Calls[Name]>>> {
    if (this.#crash !== null) throw this.#crash;

    const id = ++this.#lastId;
    const result = new Promise<never>((resolve, reject) => this.#pending.set(id, { resolve, reject }));
    this.#port.postMessage([id, name, argument], []);
    try {
      return await within(`the node has answered the call ${name}`, result);
    } finally {
      this.#pending.delete(id);
    }
  }

  /** Lets time pass in one jump, and waits until the node and its clients are idle. */
  async pass(ms: number): Promise<void> {
    await this.call('pass', ms);
    for (let round = 0; round < MAX_ROUNDS; round++) if (!(await this.call('settle'))) return;
  }

  /** Runs `write` while the node stands still, so that it finds all of that input in one turn. */
  async receiveAtOnce(write: () => void): Promise<void> {
    const flag = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
    const unblocked = this.call('block', flag);
    await Promise.race([unblocked, Atomics.waitAsync(flag, 0, 0).value]);

    try {
      write();
    } finally {
      Atomics.store(flag, 0, 2);
      Atomics.notify(flag, 0);
    }
    await unblocked;
  }

  /**
   * Lets time pass until a client has finished. After `ALLOWANCE_MS`, the clock only crawls. So a flood that
   * blocks the client does not simply time out, and a client that a busy machine has delayed still finishes.
   */
  async during<Result>(what: string, work: Promise<Result>): Promise<Result> {
    const state = { isOver: false };
    const result = work.finally(() => (state.isOver = true));
    // The caller gets the rejection, but only after the step in progress.
    result.catch(() => undefined);

    await this.call('settle');
    for (let passedMs = 0; !state.isOver && passedMs < ALLOWANCE_MS; passedMs += STEP_MS)
      await this.call('pass', STEP_MS);

    for (let steps = 0; !state.isOver; steps++) {
      if (steps === MAX_CRAWL_STEPS) throw new Error(`gave up waiting until ${what}`);
      await pause(CRAWL_MS);
      await this.call('pass', 1);
    }
    return result;
  }

  /** Ends the thread, which closes its sockets and files. */
  async stop(): Promise<void> {
    this.#port.close();
    await this.#worker.terminate();
  }
}

interface PendingCall {
  readonly resolve: (result: never) => void;
  readonly reject: (error: Error) => void;
}
