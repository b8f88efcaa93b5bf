/* A limit on the sockets of one kind, such as those of the HTTP server or those in a TLS handshake. */

import type { Socket } from 'node:net';
import type { ConnectionMeter } from '../base/meters.ts';
import { rateLimitKey } from '../config/ip-address.ts';
import { FairSlots } from './rate-limits.ts';

/** The usual owner of a socket's slot. */
export const addressKeyOf = (socket: Socket): string => rateLimitKey(socket.remoteAddress ?? '');

/**
 * At the limit, a new socket closes the oldest one of the owner that has the most. So idle sockets cannot
 * lock others out.
 */
export class SocketSlots {
  readonly #limit: number;
  readonly #slots: FairSlots<Socket>;
  /** The owner of each socket that has a slot. */
  readonly #owners = new Map<Socket, string>();
  #evictedCount = 0;

  constructor(limit: number) {
    this.#limit = limit;
    this.#slots = new FairSlots(limit);
  }

  get meter(): ConnectionMeter {
    return { open: this.#owners.size, limit: this.#limit, dropped: this.#evictedCount };
  }

  /** Counts a new socket for its address, until it closes or is released. */
  admit(socket: Socket): void {
    socket.once('close', () => this.release(socket));
    this.take(socket, addressKeyOf(socket));
  }

  /** Counts an admitted socket again, or for another owner. */
  take(socket: Socket, owner: string): void {
    this.release(socket);
    if (socket.destroyed) return;

    const wasFull = this.#slots.isFull;
    this.#owners.set(socket, owner);
    this.#slots.take(owner, socket);

    // Free the evicted socket's slot now. Its `close` comes later, and the next socket must not evict the
    // same one.
    const evicted = wasFull ? this.#slots.nextToEvict()?.holder : undefined;
    if (evicted === undefined) return;
    this.#evictedCount += 1;
    this.release(evicted.destroy());
  }

  /** Frees a socket's slot. Returns its owner; undefined if it had no slot. */
  release(socket: Socket): string | undefined {
    const owner = this.#owners.get(socket);
    if (owner !== undefined) this.#slots.release(owner, socket);
    this.#owners.delete(socket);
    return owner;
  }

  destroyAll(): void {
    for (const socket of this.#owners.keys()) socket.destroy();
  }
}
