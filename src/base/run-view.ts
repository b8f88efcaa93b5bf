import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Pausing } from './cold-store.ts';

/**
 * Runs a long-running query on the chat's state (a "view", written as a generator) to completion, one step
 * per turn of the event loop. A step yields undefined to let other work run, or disk reads to wait for.
 */
export async function runView<Result>(query: Pausing<Result>): Promise<Result> {
  for (;;) {
    const { done, value } = query.next();
    if (done === true) return value;
    if (value !== undefined) await new Promise<void>((resolve) => value.whenDone(resolve));
    await nextTurn();
  }
}
