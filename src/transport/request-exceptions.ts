/*
 * Decides what an exception means that was thrown while a node handled a request. Parsers, encoders and
 * queries do not change the replicated state, so a bug in them fails only its request. If it stopped the
 * node, the client would resend the request to the next one, until the cluster had no majority.
 *
 * An exception in Raft, or a failed read of the history file, is fatal even if a request led to it. `apply`
 * and reads of the log run in Raft's own turn, outside every request, so their exceptions never get here.
 */

import { channel } from 'node:diagnostics_channel';
import type { OrderedLog } from '../base/ordered-log.ts';
import { TokenBucket } from './rate-limits.ts';

interface ExceptionOutput {
  log(message: string, stack: string): void;
  /** Stops the node. */
  halt(error: unknown): void;
  nowMs(): number;
}

const NO_OUTPUT: ExceptionOutput = { log: () => undefined, halt: () => undefined, nowMs: () => 0 };

const FATAL_CODES: ReadonlySet<unknown> = new Set(['RAFT_INVARIANT', 'HISTORY_UNREADABLE']);
const LOG_RATE = { atOnce: 5, perSecond: 1 / 60 };

/** Gets each exception that is counted. Tests subscribe to it, so that a refusal cannot hide a bug. */
const exceptionChannel = channel('conclave:request-exception');

/** Counts and logs the exceptions of one node's requests, on all transports. */
export class RequestExceptions {
  /** The number of exceptions that were not fatal, whether or not they were logged. */
  count = 0;
  readonly #output: ExceptionOutput;
  readonly #logBudget: TokenBucket;
  #hasRaftFailed = false;

  constructor(output: Partial<ExceptionOutput> = {}) {
    this.#output = { ...NO_OUTPUT, ...output };
    this.#logBudget = new TokenBucket(LOG_RATE, this.#output.nowMs());
  }

  /**
   * Counts and logs an exception, or stops the node if it is fatal.
   * @param where the kind of request, or the pattern of its route. It must not contain any input.
   */
  report(error: unknown, where: string): 'contained' | 'fatal' {
    if (this.#hasRaftFailed || FATAL_CODES.has(Object(error).code)) {
      this.#output.halt(error);
      return 'fatal';
    }

    this.count += 1;
    exceptionChannel.publish(error);

    if (!this.#logBudget.isEmpty(this.#output.nowMs())) {
      this.#logBudget.take();
      const message = `request exception ${this.count} in ${where}: only this request failed. Please report it as a bug`;
      this.#output.log(message, stackWithoutMessage(error));
    }
    return 'contained';
  }

  /** Like `report`, but throws a fatal exception again. */
  contain(error: unknown, where: string): void {
    if (this.report(error, where) === 'fatal') throw error;
  }

  /** Wraps the replicated log, so that whatever it throws is fatal. */
  watch(log: OrderedLog): OrderedLog {
    return {
      submit: (command) => this.#inRaft(() => log.submit(command)),
      withdraw: (id) => this.#inRaft(() => log.withdraw(id)),
      read: () => this.#inRaft(() => log.read()),
      leader: () => this.#inRaft(() => log.leader()),
    };
  }

  #inRaft<Result>(call: () => Result): Result {
    try {
      return call();
    } catch (error) {
      this.#hasRaftFailed = true;
      throw error;
    }
  }
}

/** Returns an error's class, code and frames. The message is left out, because it may quote a user. */
export function stackWithoutMessage(error: unknown): string {
  if (!(error instanceof Error)) return `a thrown ${typeof error}`;
  const { name, message, stack = '', code = '' } = error as NodeJS.ErrnoException;

  // The message is removed first, because some of its lines may look like frames.
  const lines = stack.replace(message, '').split('\n');
  const frames = lines.filter((line) => line.startsWith('    at '));
  return [/^[A-Z_]+$/.test(code) ? `${name} ${code}` : name, ...frames].join('\n');
}
