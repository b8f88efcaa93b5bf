/*
 * Helpers with which the public libraries (client and Raft) check their callers' arguments and handle abort
 * signals.
 */

/**
 * The part of `AbortSignal` that the libraries use. It is declared here so that their users need neither DOM
 * nor Node types.
 */
export interface AbortSignalLike {
  readonly aborted: boolean;
  readonly reason?: unknown;
  addEventListener(type: 'abort', listener: () => void): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

export const isAbortSignal = (value: unknown): value is AbortSignalLike =>
  typeof value === 'object' &&
  value !== null &&
  'aborted' in value &&
  'addEventListener' in value &&
  typeof value.addEventListener === 'function';

/**
 * Calls `callback` once when the signal is aborted. Returns a function that removes the listener. Does
 * nothing without a signal.
 */
export function whenAborted(signal: AbortSignalLike | undefined, callback: () => void): () => void {
  if (signal === undefined) return () => undefined;
  const stop = (): void => signal.removeEventListener('abort', onAbort);
  const onAbort = (): void => {
    stop();
    callback();
  };
  signal.addEventListener('abort', onAbort);
  return stop;
}

const MAX_QUOTED_LENGTH = 60;

/** Describes an invalid argument for an error message: `"10"`, `undefined`, `an array`. */
export function describeValue(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return JSON.stringify(
        value.length > MAX_QUOTED_LENGTH ? `${value.slice(0, MAX_QUOTED_LENGTH)}…` : value,
      );
    case 'function':
      return 'a function';
    case 'object':
      if (value === null) return 'null';
      return Array.isArray(value) ? 'an array' : 'an object';
    default:
      return String(value);
  }
}
