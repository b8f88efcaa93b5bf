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
  typeof value.addEventListener === 'function' &&
  'removeEventListener' in value &&
  typeof value.removeEventListener === 'function';

/** The callbacks that wait for one signal, and the one listener that calls them. */
interface AbortWatch {
  readonly callbacks: Set<() => void>;
  readonly listener: () => void;
}

/** Calls that share a signal share a listener, because Node warns of a leak above ten listeners. */
const watches = new WeakMap<AbortSignalLike, AbortWatch>();

/**
 * Calls `callback` once when the signal is aborted. Returns a function that cancels this. Does nothing
 * without a signal.
 */
export function whenAborted(signal: AbortSignalLike | undefined, callback: () => void): () => void {
  if (signal === undefined) return () => undefined;
  const { callbacks, listener } = watches.get(signal) ?? startWatching(signal);

  // The last callback to leave removes the shared listener. A second call does nothing.
  const stop = (): void => {
    const wasWaiting = callbacks.delete(onAbort);
    if (!wasWaiting || callbacks.size > 0) return;
    signal.removeEventListener('abort', listener);
    watches.delete(signal);
  };

  const onAbort = (): void => {
    stop();
    callback();
  };
  callbacks.add(onAbort);
  return stop;
}

function startWatching(signal: AbortSignalLike): AbortWatch {
  const callbacks = new Set<() => void>();
  const listener = (): void => {
    for (const callback of callbacks) callback();
  };
  const watch = { callbacks, listener };

  signal.addEventListener('abort', listener);
  watches.set(signal, watch);
  return watch;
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

/** The names of a type's options. A table of this type compiles only if it has exactly those. */
export type OptionNames<Options> = Readonly<Record<keyof Options, true>>;

/**
 * The error message for the first option of the function `owner` that is not `known`, or null. It never shows
 * a value, because that may be a secret.
 */
export function unknownOptionMessage(owner: string, options: unknown, known: object): string | null {
  if (typeof options !== 'object' || options === null || isAbortSignal(options)) return null;

  const unknown = Object.keys(options).find((name) => !Object.hasOwn(known, name));
  if (unknown === undefined) return null;
  return `${owner} has no option ${describeValue(unknown)}. Use one of these: ${Object.keys(known).join(', ')}.`;
}
