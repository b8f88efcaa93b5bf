/* Turns an operation with a callback into a promise with a time limit. */

import type { TaskDone } from './pipe/submissions.ts';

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
