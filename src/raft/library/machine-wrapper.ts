/*
 * The wrapper between a replica and a program's state machine. It supplies the optional methods, hands the
 * machine copies of all bytes, and refuses methods that are async.
 */

import { isGeneratorObject, isUint8Array } from 'node:util/types';
import { describeValue } from '../../base/arguments.ts';
import type { CommittedCommand, StateMachine, StateRestore } from '../../base/ordered-log.ts';
import { copyBytes } from './copies.ts';
import type { ReplicaMachine } from './replica-options.ts';
import type { ReplicaWarning, WarningListener } from './warnings.ts';

const ignore = (): void => undefined;

/**
 * Wraps a machine. An async method throws `TypeError`, because the replica would continue before the method
 * has finished. `warn` gets the harmless mistakes, each at most once.
 */
export function wrapMachine<Result>(
  machine: ReplicaMachine<Result>,
  warn: WarningListener = ignore,
): StateMachine<Result> {
  const returns = new ReturnCheck(warn);
  const wrapped: StateMachine<Result> = {
    genesis: (body) => refuseAsync('genesis', machine.genesis?.(copyBytes(body))),
    apply: (command) => refuseAsync('apply', machine.apply(copyCommand(command))),
    incarnationChanged: (change) => refuseAsync('incarnationChanged', machine.incarnationChanged?.(change)),
    stateHash: () => (machine.stateHash === undefined ? '' : returns.checkHash(machine.stateHash())),
    behaviourChanged: (version) => refuseAsync('behaviourChanged', machine.behaviourChanged?.(version)),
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
    add: (piece) => refuseAsync('add', restore.add(copyBytes(piece))),
    derive: () => returns.checkProgress(refuseAsync('derive', restore.derive?.() ?? 'done')),
    finish: () => refuseAsync('finish', restore.finish()),
  };
}

/** Warns of results that have the wrong type, but cannot damage the state. */
class ReturnCheck {
  readonly #warn: WarningListener;
  readonly #reportedCodes = new Set<string>();

  constructor(warn: WarningListener) {
    this.#warn = warn;
  }

  checkHash(hash: string): string {
    if (typeof hash === 'string') return hash;

    const found = isAsyncResult(hash) ? 'a promise' : describeValue(hash);
    this.#warnOnce({
      code: 'state-hash',
      message: `stateHash must return a string, not ${found}. Otherwise replicas that differ may go unnoticed.`,
    });
    return catchRejection(hash);
  }

  checkProgress(progress: 'more' | 'done'): 'more' | 'done' {
    if (progress === 'more' || progress === 'done') return progress;

    this.#warnOnce({
      code: 'derive-result',
      message: `derive must return 'more' or 'done', not ${describeValue(progress)}, and must not be a generator. It is not called again, so finish must do what is left.`,
    });
    return 'done';
  }

  #warnOnce(warning: ReplicaWarning): void {
    if (this.#reportedCodes.has(warning.code)) return;
    this.#reportedCodes.add(warning.code);
    this.#warn(warning);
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
export function catchRejection<Value>(value: Value): Value {
  if (!isThenable(value)) return value;

  const promise = Promise.resolve(value);
  promise.catch(ignore);
  return promise as Value;
}

/** Throws `TypeError` for an async result. */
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
