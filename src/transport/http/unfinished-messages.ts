/*
 * Bounds the WebSocket messages that have begun to arrive. `ws` holds each until its end, and a client can
 * withhold that end for as long as it stays connected. `ws` does not report what it holds, so this file
 * counts the bytes that it was given since its last message.
 */

import type { Socket } from 'node:net';
import type { WebSocket } from 'ws';
import { FairQueue } from '../../base/fair-queue.ts';
import type { QueueMeter } from '../../base/meters.ts';

/** The bound for all sockets together. It is enough for about 500 of the largest messages. */
const LIMIT_BYTES = 32 * 1_024 * 1_024;
/** Less than this counts with its connection, so that ordinary commands never enter the queue. */
const MIN_QUEUED_BYTES = 4_096;
/** What a client's ping or pong has besides its payload. */
const CONTROL_HEADER_BYTES = 6;

/** The unfinished messages of a server. At the bound, the address with the most loses its oldest socket. */
export class UnfinishedMessages {
  readonly #queue = new FairQueue<WebSocket>({
    limitBytes: LIMIT_BYTES,
    drops: 'oldest',
    onDropped: (socket) => socket.terminate(),
  });

  get meter(): QueueMeter {
    return this.#queue.meter;
  }

  /** Counts a socket's input until it closes. `tcp` must pass its input on in small pieces. */
  watch(socket: WebSocket, tcp: Socket, address: string): void {
    let heldBytes = 0;
    let hasMessageEnded = false;

    socket.on('message', () => {
      hasMessageEnded = true;
      this.#queue.delete(socket);
    });
    tcp.once('close', () => this.#queue.delete(socket));

    // Pings and pongs are not held, and an idle connection sends any number of them.
    const discount = (payload: Buffer): void => {
      heldBytes -= CONTROL_HEADER_BYTES + payload.length;
    };
    socket.on('ping', discount).on('pong', discount);

    // This runs after `ws` has parsed the piece. If a message ended in it, its small rest is not counted.
    tcp.on('data', (piece: Buffer) => {
      heldBytes = hasMessageEnded ? 0 : heldBytes + piece.length;
      hasMessageEnded = false;
      if (heldBytes < MIN_QUEUED_BYTES || socket.readyState !== socket.OPEN) return;

      if (this.#queue.has(socket)) this.#queue.resize(socket, heldBytes);
      else this.#queue.add(socket, { owner: address }, heldBytes);
    });
  }
}
