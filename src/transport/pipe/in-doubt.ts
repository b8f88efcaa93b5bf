import type { Connection, PendingRequest } from './connection.ts';

/**
 * Tracks commands that are "in doubt": they have timed out, but may still be executed. A client numbers its
 * commands (in the request's tag), and retries under the same number. If the retry cannot be executed now,
 * its reply must not claim that nothing was done.
 */
export class InDoubt {
  readonly #byKey = new Map<string, PendingRequest>();
  readonly #keys = new WeakMap<PendingRequest, string>();

  /** Records a command that has timed out. */
  begin(connection: Connection, pending: PendingRequest): void {
    const key = keyOf(connection, pending);
    if (key === null) return;
    this.#keys.set(pending, key);
    this.#byKey.set(key, pending);
  }

  /** Removes a command whose outcome is now known. */
  end(pending: PendingRequest): void {
    const key = this.#keys.get(pending);
    if (key !== undefined && this.#byKey.get(key) === pending) this.#byKey.delete(key);
  }

  /** Whether an earlier request with the same client and number is in doubt. */
  has(connection: Connection, pending: PendingRequest): boolean {
    const key = this.#byKey.size === 0 ? null : keyOf(connection, pending);
    return key !== null && this.#byKey.has(key);
  }
}

/** The client's ID and the command's number. Null for a request that is not numbered. */
const keyOf = ({ role }: Connection, { tag }: PendingRequest): string | null =>
  role.kind === 'client' && tag !== null ? `${role.clientId} ${tag}` : null;
