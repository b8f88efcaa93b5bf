/* Time limits for HTTP routes that wait for the cluster. */

import type { FastifyReply } from 'fastify';
import type { TaskDone } from '../pipe/submissions.ts';

/**
 * The timeout for admin requests, shorter than a connection's idle timeout. A change that is not committed by
 * then may still take effect.
 */
export const ADMIN_TIMEOUT_MS = 8_000;
/** How long a route waits for its node to catch up before a linearizable read. */
export const CATCH_UP_TIMEOUT_MS = 3_000;

/**
 * Resolves with the value that `start` calls back with, or with `timeoutValue` after `ms`. The operation is
 * not canceled.
 */
export const withCallbackTimeout = <Answer>(
  ms: number,
  timeoutValue: Answer,
  start: (callback: (answer: Answer) => void) => void,
): Promise<Answer> =>
  new Promise((resolve) => {
    const timer = setTimeout(() => resolve(timeoutValue), ms);
    start((answer) => {
      clearTimeout(timer);
      resolve(answer);
    });
  });

/**
 * Submits a command to the cluster through `submit`, and resolves with its outcome and result. After `ms` the
 * outcome is `in-doubt`, because the command may still take effect.
 */
export const outcomeWithin = (ms: number, submit: (done: TaskDone) => void): Promise<Parameters<TaskDone>> =>
  withCallbackTimeout<Parameters<TaskDone>>(ms, ['in-doubt'], (callback) =>
    submit((...answer) => callback(answer)),
  );

/** Shorter than the idle timeouts of nodes and their clients. */
const KEEP_ALIVE_MS = 3_000;

/**
 * Sends `102 Processing` periodically while `work` runs, to keep the connection open until the final status
 * is known.
 */
export async function withKeepAlive<Done>({ raw }: FastifyReply, work: () => Promise<Done>): Promise<Done> {
  const timer = setInterval(() => raw.writeProcessing(), KEEP_ALIVE_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
  }
}
