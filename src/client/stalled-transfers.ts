/*
 * Moves a file transfer away from a silent node.
 *
 * A client cannot distinguish a silent node from a slow link, so a stalled attempt is never cut. A spare
 * transfer starts beside it, and the first result counts. If the attempt continues, the spare is cancelled.
 */

import type { AbortSignalLike } from '../base/arguments.ts';
import { ClientError } from './requests.ts';

const CHECK_EVERY_MS = 500;
/** An attempt has stalled after this long without progress. It doubles with each spare. */
export const STALL_MS = 1_000;
/**
 * A stall that is this many times as long gets a spare even if the client has not moved, because a proxy may
 * have passed the transfer to another node than the client's.
 */
const LONG_STALL_FACTOR = 10;

/** What one attempt at a transfer is given. */
export interface Attempt {
  /** Aborts once the attempt is over, for whatever reason. */
  readonly signal: AbortSignal;
  /** Passes on the chunks of a body, and records each as progress. */
  readonly track: (chunks: Chunks) => AsyncIterable<Uint8Array>;
}

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

interface SpareOptions<Value> {
  readonly signal: AbortSignalLike | undefined;
  readonly stallMs: number;
  /** Whether the client has left the connection on which the attempt began. */
  readonly hasMoved: () => Promise<boolean>;
  /** Runs the transfer again from its start. */
  readonly runSpare: (signal: AbortSignal, stallMs: number) => Promise<Value>;
}

/** Runs an attempt, and a spare while it stalls. Rejects if `hasMoved` does. */
export function withSpare<Value>(
  run: (attempt: Attempt) => Promise<Value>,
  { signal, stallMs, hasMoved, runSpare }: SpareOptions<Value>,
): Promise<Value> {
  const attempt = new AbortController();
  let spare: AbortController | null = null;
  let idleMs = 0;
  let isChecking = false;
  let timer: NodeJS.Timeout | undefined;

  const cancelBoth = (): void => {
    spare?.abort(signal?.reason);
    attempt.abort(signal?.reason);
  };

  async function* track(chunks: Chunks): AsyncIterable<Uint8Array> {
    for await (const chunk of chunks) {
      // `fetch` keeps reading the body of a request that has failed.
      attempt.signal.throwIfAborted();

      idleMs = 0;
      spare?.abort();
      spare = null;
      yield chunk;
    }
  }

  const result = new Promise<Value>((resolve, reject) => {
    const check = async (): Promise<void> => {
      idleMs += CHECK_EVERY_MS;
      if (idleMs <= stallMs || isChecking || spare !== null) return;

      // Bytes may flow again while the client looks for a node.
      isChecking = true;
      const limitMs = (await hasMoved()) ? stallMs : stallMs * LONG_STALL_FACTOR;
      isChecking = false;
      if (idleMs <= limitMs || attempt.signal.aborted) return;

      const started = new AbortController();
      spare = started;
      stallMs *= 2;
      runSpare(started.signal, stallMs).then(resolve, (error: unknown) => {
        if (spare !== started) return;

        // The attempt itself may hold the space that the spare lacks.
        const isFull = error instanceof ClientError && error.code === 'FULL';
        if (isFull && !attempt.signal.aborted) spare = null;
        else reject(error);
      });
    };
    timer = setInterval(() => void check().catch(reject), CHECK_EVERY_MS);

    signal?.addEventListener('abort', cancelBoth);
    if (signal?.aborted === true) cancelBoth();

    run({ signal: attempt.signal, track }).then(resolve, (error: unknown) => {
      // A running spare already is the retry.
      if (spare === null || error instanceof ClientError) reject(error);
      attempt.abort();
    });
  });

  return result.finally(() => {
    clearInterval(timer);
    signal?.removeEventListener('abort', cancelBoth);
    cancelBoth();
  });
}
