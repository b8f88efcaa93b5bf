import type { Connection, PendingRequest } from './connection.ts';

/**
 * Tracks numbered commands that have timed out, but may still be executed. If a client repeats such a number
 * and it cannot be executed now, the reply must not claim that nothing was done.
 */
export class InDoubt {
  readonly #open = new Map<string, PendingRequest>();
  readonly #keys = new WeakMap<PendingRequest, string>();

  begin(connection: Connection, pending: PendingRequest): void {
    const key = keyOf(connection, pending);
    if (key === null) return;
    this.#keys.set(pending, key);
    this.#open.set(key, pending);
  }

  /** Removes a command whose outcome is now known. */
  end(pending: PendingRequest): void {
    const key = this.#keys.get(pending);
    if (key !== undefined && this.#open.get(key) === pending) this.#open.delete(key);
  }

  has(connection: Connection, pending: PendingRequest): boolean {
    const key = this.#open.size === 0 ? null : keyOf(connection, pending);
    return key !== null && this.#open.has(key);
  }
}

const keyOf = ({ role }: Connection, { tag }: PendingRequest): string | null =>
  role.kind === 'client' && tag !== null ? `${role.clientId} ${tag}` : null;
