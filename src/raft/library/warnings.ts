/* The library's warnings, how they reach a program, and the check for unknown options. */

import { describeValue } from '../../base/arguments.ts';

/** A problem that does not stop the replica. */
export interface ReplicaWarning {
  /** Stable from release to release. `async-apply` is for every method of the state machine. */
  readonly code:
    | 'async-apply'
    | 'derive-result'
    | 'joining-off'
    | 'node-name'
    | 'other-cluster'
    | 'peer-refused'
    | 'snapshot-failed'
    | 'state-hash'
    | 'timings-differ'
    | 'unknown-option';
  /** What is wrong, and what to do. */
  readonly message: string;
}

export type WarningListener = (warning: ReplicaWarning) => void;

/**
 * Passes a warning to the listener, or emits a process warning if there is none. The listener runs in a
 * microtask, so that neither its calls nor its errors happen inside the replica.
 */
export function reportWarning({ code, message }: ReplicaWarning, onWarning?: WarningListener): void {
  if (typeof onWarning === 'function') queueMicrotask(() => onWarning({ code, message }));
  else process.emitWarning(message, { type: 'ConclaveWarning', code });
}

/** The names of a type's options. A table of this type compiles only if it has exactly those. */
export type OptionNames<Options> = Readonly<Record<keyof Options, true>>;

/**
 * Warns of each option of the function `owner` that is neither `known` nor `tolerated`. It is no error,
 * because released programs may pass such options. Values are never shown, because they may be secrets.
 */
export function warnOfUnknownOptions(
  owner: string,
  options: unknown,
  known: object,
  { tolerated = {}, onWarning }: { tolerated?: object; onWarning?: WarningListener | undefined } = {},
): void {
  for (const name of Object.keys(options ?? {})) {
    if (Object.hasOwn(known, name) || Object.hasOwn(tolerated, name)) continue;

    const message = `${owner} ignores the unknown option ${describeValue(name)}. Use one of these: ${Object.keys(known).join(', ')}.`;
    const warning: ReplicaWarning = { code: 'unknown-option', message };

    // A listener may throw because it uses the replica, which does not exist yet. That must not end a program
    // that ran before unknown options were reported.
    const tryListener = (listener: WarningListener): void => {
      try {
        listener(warning);
      } catch {
        reportWarning(warning);
      }
    };
    reportWarning(warning, typeof onWarning === 'function' ? () => tryListener(onWarning) : undefined);
  }
}
