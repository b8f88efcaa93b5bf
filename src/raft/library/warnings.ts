/* The library's warnings, and how they reach a program. */

/** A problem that does not stop the replica. */
export interface ReplicaWarning {
  /** Stable from release to release. */
  readonly code:
    | 'derive-result'
    | 'joining-off'
    | 'node-name'
    | 'other-cluster'
    | 'peer-refused'
    | 'snapshot-failed'
    | 'state-hash'
    | 'timings-differ';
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
