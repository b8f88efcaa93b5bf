import process from 'node:process';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/**
 * Collects all garbage. It waits for the next turn first, because a `WeakRef` holds its target until then.
 */
export async function collectGarbage(): Promise<void> {
  setFlagsFromString('--expose-gc');
  const gc = runInNewContext('gc') as () => void;
  // Array buffers are freed in the background, and the second collection waits for that.
  for (let round = 0; round < 2; round++) {
    await setImmediate();
    gc();
  }
}

/** The bytes of all reachable objects and array buffers. */
export async function reachableBytes(): Promise<{ readonly heap: number; readonly buffers: number }> {
  await collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return { heap: heapUsed, buffers: arrayBuffers };
}
