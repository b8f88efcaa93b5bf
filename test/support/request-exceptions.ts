/*
 * A node turns an exception in a request into a refusal, which a test could mistake for a correct one. So
 * every such exception fails the running test, unless the test claims it with `takeRequestExceptions`.
 *
 * Services in this process publish their exceptions on a diagnostics channel. For other processes, this file
 * reads along in their output. A node always logs its first exceptions, and does so before it replies, so
 * this also works for a node that is killed.
 */

import type { ChildProcess } from 'node:child_process';
import { channel, subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Readable } from 'node:stream';
import { inspect } from 'node:util';
import { afterAll, afterEach } from 'vitest';

const LOG_LINE = /request exception \d+ in /;
const MAX_LINE_LENGTH = 8_192;

// Once a channel without subscribers is collected, Node can also forget a newer one of the same name. Holding
// them globally prevents that, even after `vi.resetModules`.
Object.assign(globalThis, {
  heldChannels: [channel('conclave:request-exception'), channel('child_process')],
});

const unclaimed: unknown[] = [];

/** Returns and forgets the exceptions so far: errors from this process, and log lines from others. */
export const takeRequestExceptions = (): readonly unknown[] => unclaimed.splice(0);

/** Adds the check to the current test file. */
export function failOnRequestExceptions(): void {
  // An earlier file of this process that failed to load has not run its `afterAll`.
  stopListening();
  subscribe('conclave:request-exception', onException);
  subscribe('child_process', onChildProcess);

  afterEach(assertNoneUnclaimed);
  afterAll(() => {
    stopListening();
    assertNoneUnclaimed();
  });
}

function stopListening(): void {
  unsubscribe('conclave:request-exception', onException);
  unsubscribe('child_process', onChildProcess);
}

function assertNoneUnclaimed(): void {
  const found = takeRequestExceptions();
  if (found.length > 0)
    throw new Error(
      `Requests threw ${found.length} exception(s) that no test planted. The first: ${inspect(found[0])}`,
    );
}

function onException(error: unknown): void {
  unclaimed.push(error);
}

function onChildProcess(message: unknown): void {
  const { process: child } = message as { readonly process: ChildProcess };
  child.once('spawn', () => {
    for (const output of [child.stdout, child.stderr]) if (output) readAlong(output);
  });
}

/** Searches a stream as its bytes arrive. A `data` listener would take them from a test that reads later. */
function readAlong(output: Readable): void {
  const push = output.push.bind(output);
  let unfinishedLine = '';

  output.push = (chunk: Buffer | null, encoding) => {
    const lines = (unfinishedLine + (chunk?.toString('latin1') ?? '\n')).split('\n');
    unfinishedLine = (lines.pop() ?? '').slice(-MAX_LINE_LENGTH);
    unclaimed.push(...lines.filter((line) => LOG_LINE.test(line)));
    return push(chunk, encoding);
  };
}
