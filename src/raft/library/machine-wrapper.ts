/*
 * The wrapper between a replica and a program's state machine. It supplies the optional methods, hands the
 * machine copies of all bytes, and reports methods that are async.
 */

import { isGeneratorObject, isUint8Array } from 'node:util/types';
import { describeValue } from '../../base/arguments.ts';
import type { CommittedCommand, StateMachine, StateRestore } from '../../base/ordered-log.ts';
import { copyBytes } from './copies.ts';
import type { ReplicaMachine } from './replica-options.ts';
import type { ReplicaWarning } from './warnings.ts';

/** Receives a state machine's mistakes. */
export interface MistakeListener {
  /** Called at most once for each method. */
  readonly warn: (warning: ReplicaWarning) => void;
  /** Called with the rejection of an async method, where a synchronous one would have stopped the replica. */
  readonly fail: (error: unknown) => void;
}

const ignore = (): void => undefined;

/** Wraps a machine. Without a listener, only the mistakes that throw are reported. */
export function wrapMachine<Result>(
  machine: ReplicaMachine<Result>,
  listener: MistakeListener = { warn: ignore, fail: ignore },
): StateMachine<Result> {
  const returns = new ReturnCheck(listener);
  const wrapped: StateMachine<Result> = {
    genesis: (body) => returns.check('genesis', machine.genesis?.(copyBytes(body))),
    // The proposer gets the result, and with it a rejection.
    apply: (command) => returns.check('apply', machine.apply(copyCommand(command)), ignore),
    incarnationChanged: (change) => returns.check('incarnationChanged', machine.incarnationChanged?.(change)),
    stateHash: () => (machine.stateHash === undefined ? '' : returns.checkHash(machine.stateHash())),
    behaviourChanged: (version) => returns.check('behaviourChanged', machine.behaviourChanged?.(version)),
    takeSnapshot: () => startIteration(machine.takeSnapshot()),
    beginRestore: () => wrapRestore(refuseAsync('beginRestore', machine.beginRestore()), returns),
  };

  // `takeConcerned`, a hint about which nodes' clients wait for output, is optional for the node too. So it
  // needs no default.
  return machine.takeConcerned === undefined
    ? wrapped
    : { ...wrapped, takeConcerned: () => refuseAsync('takeConcerned', machine.takeConcerned?.() ?? []) };
}

/** The commands of a log entry share one object, whose bytes the log also sends to other replicas. */
function copyCommand(command: CommittedCommand): CommittedCommand {
  const { index, node, incarnation, clusterTimeMs, start, end } = command;
  const bytes = copyBytes(command.bytes, start, end);
  return { index, node, incarnation, clusterTimeMs, bytes, start: 0, end: bytes.length };
}

function wrapRestore(restore: StateRestore, returns: ReturnCheck): StateRestore {
  return {
    // The reader of the snapshot's file reuses its buffers.
    add: (piece) => returns.check('add', restore.add(copyBytes(piece))),
    derive: () => returns.checkProgress(restore.derive?.() ?? 'done'),
    finish: () => returns.check('finish', restore.finish()),
  };
}

/**
 * Checks what a machine's methods return. An async method causes only a warning, because one that awaits
 * nothing works, and released programs may have one.
 */
class ReturnCheck {
  readonly #listener: MistakeListener;
  readonly #reportedMethods = new Set<string>();

  constructor(listener: MistakeListener) {
    this.#listener = listener;
  }

  check<Value>(method: string, value: Value, onRejected = this.#listener.fail): Value {
    if (!isAsyncResult(value)) return value;

    this.#warnOnce(method, {
      code: 'async-apply',
      message: `${method} is async or returned a promise, but the replica does not wait for it. Every method of the state machine must be synchronous, or replicas may lose state or differ.`,
    });
    return catchRejection(value, onRejected);
  }

  checkHash(hash: string): string {
    if (typeof hash === 'string' || isAsyncResult(hash)) return this.check('stateHash', hash, ignore);

    this.#warnOnce('stateHash', {
      code: 'state-hash',
      message: `stateHash must return a string, not ${describeValue(hash)}. Otherwise replicas that differ may go unnoticed.`,
    });
    return hash;
  }

  checkProgress(progress: 'more' | 'done'): 'more' | 'done' {
    if (progress === 'more' || progress === 'done' || isAsyncResult(progress))
      return this.check('derive', progress);

    this.#warnOnce('derive', {
      code: 'derive-result',
      message: `derive must return 'more' or 'done', not ${describeValue(progress)}, and must not be a generator. It is not called again, so the restored state may be incomplete.`,
    });
    return 'done';
  }

  #warnOnce(method: string, warning: ReplicaWarning): void {
    if (this.#reportedMethods.has(method)) return;
    this.#reportedMethods.add(method);
    this.#listener.warn(warning);
  }
}

/** Converts what `stateHash` returned to text. Returns null if different states could get the same text. */
export function hashText(hash: unknown): string | null {
  if (typeof hash === 'string' || typeof hash === 'number' || typeof hash === 'bigint') return String(hash);
  return isUint8Array(hash) ? Buffer.from(hash).toString('hex') : null;
}

const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function';

/** Whether this is the result of an async function or generator, or any other thenable. */
export const isAsyncResult = (value: unknown): boolean =>
  isThenable(value) ||
  (typeof value === 'object' && isGeneratorObject(value) && Symbol.asyncIterator in value);

/**
 * Keeps a thenable's rejection from ending the process. Returns a promise in its place, so that its `then` is
 * called only once. Any other value is returned as it is.
 */
export function catchRejection<Value>(value: Value, onRejected: (error: unknown) => void = ignore): Value {
  if (!isThenable(value)) return value;

  const promise = Promise.resolve(value);
  promise.catch(onRejected);
  return promise as Value;
}

/** Throws `TypeError` for an async result, in the methods whose result the replica needs at once. */
function refuseAsync<Value>(method: string, value: Value): Value {
  if (!isAsyncResult(value)) return value;

  catchRejection(value);
  throw asyncError(method);
}

const asyncError = (method: string): TypeError => new TypeError(`${method} must not be async`);

/**
 * Returns the snapshot's pieces as an iterator, and requests the first piece immediately. The body of a
 * generator does not run before that, and it must capture the state before another command is applied.
 */
function startIteration(
  snapshot: Iterable<Uint8Array> | Iterator<Uint8Array, unknown>,
): Iterator<Uint8Array, undefined> {
  if (Symbol.asyncIterator in refuseAsync('takeSnapshot', snapshot)) throw asyncError('takeSnapshot');

  // In an array of promises, the first one fails the snapshot, and the others are never requested.
  if (Array.isArray(snapshot)) for (const piece of snapshot) catchRejection(piece);

  const pieces: Iterator<Uint8Array, unknown> =
    Symbol.iterator in snapshot ? snapshot[Symbol.iterator]() : snapshot;
  return continueIteration(pieces, nextPiece(pieces));
}

/** Yields the piece that was already requested (`first`), and then the remaining ones. */
function* continueIteration(
  pieces: Iterator<Uint8Array, unknown>,
  first: IteratorResult<Uint8Array, unknown>,
): Generator<Uint8Array, undefined> {
  for (let next = first; next.done !== true; next = nextPiece(pieces)) yield next.value;
  return undefined;
}

function nextPiece(pieces: Iterator<Uint8Array, unknown>): IteratorResult<Uint8Array, unknown> {
  const next = refuseAsync('takeSnapshot', pieces.next());
  if (next.done !== true) refuseAsync('takeSnapshot', next.value);
  return next;
}
