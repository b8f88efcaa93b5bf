/* The lines that a node logs about refusals for lack of space. */

import type { Logger } from 'pino';
import type { RefusalWatcher } from '../../chat/views/space-refusals.ts';

const INTERVAL_MS = 60_000;

/**
 * Logs at most one refusal a minute for each limit, because any client can cause any number of them. The
 * field `unwritten` counts those that were suppressed before this one.
 * @param nowMs a monotonic clock.
 */
export function logRefusals(logger: Pick<Logger, 'warn'>, nowMs: () => number): RefusalWatcher['onRefusal'] {
  const lastLines = new Map<string, { readonly atMs: number; unwritten: number }>();

  return ({ name, limit }, sender) => {
    const last = lastLines.get(name);
    if (last !== undefined && nowMs() - last.atMs < INTERVAL_MS) {
      last.unwritten += 1;
      return;
    }
    lastLines.set(name, { atMs: nowMs(), unwritten: 0 });

    // The field `event` keeps the line, and so the user's name, out of `doctor --bundle`.
    logger.warn(
      { event: 'no-space', limit: name, unwritten: last?.unwritten || undefined },
      `a request from ${sender ?? 'a visitor or an operator'} was refused for lack of space (${name}=${limit}). For the fix, run npx --no conclave status`,
    );
  };
}
