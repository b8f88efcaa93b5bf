/**
 * What is used of an `AbortSignal`. Any of them is one; written out, it needs neither the types of the DOM nor those of Node in a
 * program that is type-checked against the libraries.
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

/** Calls `act` when the signal is aborted, unless what is returned was called before. Does nothing of its own without a signal. */
export function whenAborted(signal: AbortSignalLike | undefined, act: () => void): () => void {
  if (signal === undefined) return () => undefined;
  const stop = (): void => signal.removeEventListener('abort', onAbort);
  const onAbort = (): void => {
    stop();
    act();
  };
  signal.addEventListener('abort', onAbort);
  return stop;
}

const LONGEST = 60;

/** What somebody handed in, as the end of a sentence that refuses it: `"10"`, `undefined`, `an array`. */
export function nameValue(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return JSON.stringify(value.length > LONGEST ? `${value.slice(0, LONGEST)}…` : value);
    case 'function':
      return 'a function';
    case 'object':
      if (value === null) return 'null';
      return Array.isArray(value) ? 'an array' : 'an object';
    default:
      return String(value);
  }
}
