import { whenAborted, type AbortSignalLike } from '../base/arguments.ts';
import type { PushedMessage } from './server-line.ts';

/** A call of `next` that is waiting for a message. */
interface Reader {
  readonly resolve: (message: PushedMessage | null) => void;
  readonly reject: (error: Error) => void;
}

type State =
  | { readonly kind: 'open' }
  /** Rejects readers until it is opened again. */
  | { readonly kind: 'interrupted'; readonly error: Error }
  | { readonly kind: 'closed' };

/**
 * A queue of received messages for one or more readers (the loops over `client.messages()`). Each message
 * goes to one reader. The cluster keeps its own copy of unread messages in the account's mailbox.
 */
export class Inbox {
  readonly #queued = new Map<number, PushedMessage>();
  /**
   * The times of the messages that a reader has taken but not finished, by ID. They are ignored if they
   * arrive again. A message with such an ID and another time is from a chat that was set up again.
   */
  readonly #inProgress = new Map<number, string>();
  readonly #readers = new Set<Reader>();
  #state: State = { kind: 'open' };

  /** The number of messages that no reader has taken yet. */
  get size(): number {
    return this.#queued.size;
  }

  add(message: PushedMessage): void {
    const isRepeat = this.#inProgress.get(message.id) === message.time || this.#queued.has(message.id);
    if (isRepeat || this.#state.kind === 'closed') return;

    const [reader] = this.#readers;
    if (reader === undefined) {
      this.#queued.set(message.id, message);
      return;
    }
    this.#readers.delete(reader);
    this.#inProgress.set(message.id, message.time);
    reader.resolve(message);
  }

  /**
   * Drops messages that the cluster has taken back, to deliver them after the next login. Those that a reader
   * is already handling are not affected.
   */
  withdraw(ids: readonly number[]): void {
    for (const id of ids) this.#queued.delete(id);
  }

  /**
   * Resolves with the next message, or with null if the inbox is closed or the signal aborts. Rejects if the
   * inbox is interrupted.
   */
  next(signal?: AbortSignalLike): Promise<PushedMessage | null> {
    if (signal?.aborted === true || this.#state.kind === 'closed') return Promise.resolve(null);

    const [message] = this.#queued.values();
    if (message !== undefined) {
      this.#queued.delete(message.id);
      this.#inProgress.set(message.id, message.time);
      return Promise.resolve(message);
    }

    if (this.#state.kind === 'interrupted') return Promise.reject(this.#state.error);

    // The queue is empty, so wait until a message arrives or the signal aborts.
    return new Promise((resolve, reject) => {
      const stopListening = whenAborted(signal, () => {
        this.#readers.delete(reader);
        resolve(null);
      });
      const reader: Reader = {
        resolve: (message) => {
          stopListening();
          resolve(message);
        },
        reject: (error) => {
          stopListening();
          reject(error);
        },
      };
      this.#readers.add(reader);
    });
  }

  markFinished(id: number): void {
    this.#inProgress.delete(id);
  }

  /** Rejects waiting and later readers with this reason, until `open`. */
  interrupt(error: Error): void {
    if (this.#state.kind === 'closed') return;
    this.#state = { kind: 'interrupted', error };
    for (const reader of this.#readers) reader.reject(error);
    this.#readers.clear();
  }

  open(): void {
    if (this.#state.kind === 'interrupted') this.#state = { kind: 'open' };
  }

  /** Ends all reads. Queued messages are dropped here, but stay in the cluster's mailbox. */
  close(): void {
    this.#state = { kind: 'closed' };
    this.#queued.clear();
    for (const reader of this.#readers) reader.resolve(null);
    this.#readers.clear();
  }
}
