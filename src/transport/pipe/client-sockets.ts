/*
 * Counts the TCP sockets of the chat's clients, from their first connection to the service until they close.
 * A socket may outlive its connections: it "lingers" after a refusal or a farewell, so that the client can
 * read that. An IRC client's socket may also carry two connections at once.
 */

import type { Socket } from 'node:net';

export class ClientSockets {
  /** For each socket, how many of its connections have not ended. */
  readonly #connectionCounts = new Map<Socket, number>();
  /** The sockets whose connections have all ended, oldest first. */
  readonly #lingering = new Set<Socket>();

  get size(): number {
    return this.#connectionCounts.size;
  }

  has(tcp: Socket): boolean {
    return this.#connectionCounts.has(tcp);
  }

  /** Counts a connection of this socket. Returns the function to call when it ends, which may be repeated. */
  enter(tcp: Socket): () => void {
    if (tcp.destroyed) return () => undefined;
    if (!this.has(tcp)) tcp.once('close', () => this.#forget(tcp));
    this.#connectionCounts.set(tcp, (this.#connectionCounts.get(tcp) ?? 0) + 1);
    this.#lingering.delete(tcp);

    let hasEnded = false;
    return () => {
      const count = this.#connectionCounts.get(tcp);
      if (hasEnded || count === undefined) return;

      hasEnded = true;
      this.#connectionCounts.set(tcp, count - 1);
      if (count === 1) this.#lingering.add(tcp);
    };
  }

  /** Closes the socket that has lingered longest. Returns whether there was one. */
  closeLingering(): boolean {
    const [oldest] = this.#lingering;
    if (oldest !== undefined) this.#forget(oldest.destroy());
    return oldest !== undefined;
  }

  #forget(tcp: Socket): void {
    this.#connectionCounts.delete(tcp);
    this.#lingering.delete(tcp);
  }
}
