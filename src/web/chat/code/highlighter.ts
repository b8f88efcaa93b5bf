/*
 * Has code colored by a worker, one block at a time. Anybody can write code that takes a grammar very long,
 * so a worker that misses its deadline is ended. Whatever fails or exceeds a limit stays plain text.
 */

import type { Grammar } from '../../../chat/text/languages.ts';
import type { Token } from './tokenize.ts';

/** Longer code stays plain. A message and the preview of a file both fit. */
const MAX_CODE_LENGTH = 16_384;
/** The time for one block. It is generous, because the page does not wait for it. */
const DEADLINE_MS = 5_000;
/** Beyond this many waiting blocks, the oldest stays plain. */
const MAX_WAITING = 50;
const MAX_CACHED = 100;

export interface HighlightRequest {
  readonly code: string;
  readonly grammar: Grammar;
}

export type HighlightWorker = Pick<Worker, 'postMessage' | 'terminate'> & EventTarget;

interface Job extends HighlightRequest {
  readonly resolve: (tokens: readonly Token[]) => void;
}

export class Highlighter {
  readonly #startWorker: () => Promise<HighlightWorker | null>;
  #worker: HighlightWorker | null = null;
  #isWorking = false;
  readonly #waiting: Job[] = [];
  /** The tokens of recent blocks, oldest first. A block that has failed has none, and is not tried again. */
  readonly #cache = new Map<string, readonly Token[]>();

  /** @param startWorker resolves with a worker that has loaded, or with null if none can be loaded now. */
  constructor(startWorker: () => Promise<HighlightWorker | null>) {
    this.#startWorker = startWorker;
  }

  /** Resolves with the tokens of some code, or with none if it stays plain. */
  tokensOf(code: string, grammar: Grammar): Promise<readonly Token[]> {
    if (code.length > MAX_CODE_LENGTH) return Promise.resolve([]);
    const cached = this.#cache.get(cacheKey({ code, grammar }));
    if (cached !== undefined) return Promise.resolve(cached);

    return new Promise((resolve) => {
      this.#waiting.push({ code, grammar, resolve });
      if (this.#waiting.length > MAX_WAITING) this.#waiting.shift()?.resolve([]);
      if (!this.#isWorking) void this.#work();
    });
  }

  async #work(): Promise<void> {
    this.#isWorking = true;
    while (this.#waiting.length > 0) {
      this.#worker ??= await this.#startWorker();
      if (this.#worker === null) break;

      // The latest block is the most likely to be still in view.
      const job = this.#waiting.pop();
      job?.resolve(this.#cache.get(cacheKey(job)) ?? (await this.#run(this.#worker, job)));
    }

    // Jobs are left only if the worker did not load. They are not cached, so a later request tries again.
    for (const { resolve } of this.#waiting.splice(0)) resolve([]);
    this.#isWorking = false;
  }

  async #run(worker: HighlightWorker, { code, grammar }: Job): Promise<readonly Token[]> {
    const request: HighlightRequest = { code, grammar };
    worker.postMessage(request);
    const tokens = await nextAnswer(worker, DEADLINE_MS);
    if (tokens === null) this.#worker = null;

    this.#cache.set(cacheKey(request), tokens ?? []);
    const [oldestKey = ''] = this.#cache.keys();
    if (this.#cache.size > MAX_CACHED) this.#cache.delete(oldestKey);
    return tokens ?? [];
  }
}

const cacheKey = ({ code, grammar }: HighlightRequest): string => `${grammar} ${code}`;

/** Resolves with a worker's next message. A worker that fails or is late is ended, and the result is null. */
export function nextAnswer(worker: HighlightWorker, deadlineMs: number): Promise<readonly Token[] | null> {
  return new Promise((resolve) => {
    const settle = (event?: Event): void => {
      clearTimeout(timer);
      worker.removeEventListener('message', settle);
      worker.removeEventListener('error', settle);

      if (event?.type === 'message') return resolve((event as MessageEvent<readonly Token[]>).data);
      worker.terminate();
      resolve(null);
    };

    const timer = setTimeout(settle, deadlineMs);
    worker.addEventListener('message', settle);
    worker.addEventListener('error', settle);
  });
}
