/*
 * Makes each connection of the HTTP server count against exactly one limit. A new connection takes one of the
 * server's slots. Routes move it to another limit by emitting the events below on the server.
 *
 * Each slot has an owner, which is normally the client's address. When all slots are taken, the owner with
 * the most loses its oldest connection. `release` returns the owner, or undefined if the socket had no slot.
 */

import type { Server, Socket } from 'node:net';
import type { ConnectionMeter } from '../../base/meters.ts';
import { MAX_ARRIVALS } from '../../uploads/arrivals.ts';
import { SocketSlots, addressKeyOf } from '../socket-slots.ts';
import { CODE_ACCEPTED, TRANSFER_ENDED, TRANSFER_STARTED, WEB_SOCKET_ACCEPTED } from './http-limits.ts';

export class HttpSlots {
  readonly #slots: SocketSlots;
  /** The sockets that have given up their slot for an upload, each with the owner that gets it back. */
  readonly #uploading = new Map<Socket, string>();

  constructor(server: Server, maxConnections: number) {
    const slots = new SocketSlots(maxConnections);
    this.#slots = slots;

    server.on('connection', (socket: Socket) => slots.admit(socket));

    // A connection that has sent a webhook's code gets another owner than the rest of its address. So a flood
    // of other connections from that address does not evict it.
    server.on(CODE_ACCEPTED, (socket: Socket) => {
      if (slots.release(socket) !== undefined) slots.take(socket, `${addressKeyOf(socket)} with a code`);
    });

    // Uploads have their own limit, `MAX_ARRIVALS`. It is checked here too, because the file store stops
    // counting an aborted upload before it has cleaned up.
    server.on(TRANSFER_STARTED, (socket: Socket) => {
      const owner = this.#uploading.size < MAX_ARRIVALS ? slots.release(socket) : undefined;
      if (owner !== undefined) this.#uploading.set(socket, owner);
    });
    server.on(TRANSFER_ENDED, (socket: Socket) => {
      const owner = this.#uploading.get(socket);
      this.#uploading.delete(socket);
      if (owner !== undefined) slots.take(socket, owner);
    });

    // A WebSocket counts against the limit of its service. A refused one keeps its slot until it is closed.
    server.on(WEB_SOCKET_ACCEPTED, (socket: Socket) => slots.release(socket));
  }

  /** The connections that are neither uploading nor WebSockets. */
  get meter(): ConnectionMeter {
    return this.#slots.meter;
  }

  /** How many open connections count against the limit for uploads. */
  get uploadingCount(): number {
    return [...this.#uploading.keys()].filter(({ destroyed }) => !destroyed).length;
  }
}
