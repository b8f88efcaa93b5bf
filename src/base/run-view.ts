import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Pause } from './cold-store.ts';

/**
 * Runs a long-running query (a generator) to completion, one step per turn of the event loop. It waits for
 * any disk reads that a step yields.
 */
export async function runView<Result>(query: Generator<Pause, Result>): Promise<Result> {
  for (;;) {
    const { done, value } = query.next();
    if (done === true) return value;
    if (value !== undefined) await new Promise<void>((resolve) => value.whenDone(resolve));
    await nextTurn();
  }
}
