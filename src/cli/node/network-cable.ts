/* A simulated network outage, which `conclave up` and `demo` can request from a node that they started. */

import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { SECURED_SOCKET_CHANNEL } from '../../secrets/cluster-keys.ts';

/**
 * A socket with the undocumented `parser` field of Node.js's HTTP server. It is null after an upgrade, such
 * as to WebSocket.
 */
interface HttpSocket extends Socket {
  readonly parser?: object | null;
}

/**
 * Sockets are polled during an outage, because a connection to the exempt HTTP port may upgrade to WebSocket,
 * and must then be paused.
 */
const POLL_EVERY_MS = 50;

type CableState =
  | { readonly kind: 'plugged-in' }
  | { readonly kind: 'unplugged'; readonly exemptPort: number; readonly pollTimer: NodeJS.Timeout };

/**
 * Simulates unplugging this process from the network, without the privileges that a firewall needs. While it
 * is unplugged, no connection reads or writes, whether old or new. The system still accepts connections,
 * clients get no error, and pending data arrives if the outage ends in time. HTTP on one port is exempt, so
 * that the node can be watched.
 */
export class NetworkCable {
  readonly #sockets = new Set<HttpSocket>();
  readonly #pausedSockets = new Set<HttpSocket>();
  #state: CableState = { kind: 'plugged-in' };

  /** Create it before the first connection, because earlier sockets are not tracked. */
  constructor() {
    const track = (message: unknown): void => this.#track((message as { readonly socket: Socket }).socket);
    for (const channel of ['net.server.socket', 'net.client.socket', SECURED_SOCKET_CHANNEL])
      subscribe(channel, track);
  }

  /** @param exemptPort the local port on which HTTP keeps working. */
  unplug(exemptPort: number): void {
    if (this.#state.kind === 'unplugged') return;
    this.#state = {
      kind: 'unplugged',
      exemptPort,
      pollTimer: setInterval(() => this.#pauseAll(), POLL_EVERY_MS),
    };
    this.#pauseAll();
  }

  plugIn(): void {
    if (this.#state.kind === 'plugged-in') return;
    clearInterval(this.#state.pollTimer);
    this.#state = { kind: 'plugged-in' };

    const paused = [...this.#pausedSockets];
    this.#pausedSockets.clear();
    for (const socket of paused) {
      socket.uncork();
      socket.resume();
    }
  }

  #track(socket: HttpSocket): void {
    this.#sockets.add(socket);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      this.#pausedSockets.delete(socket);
    });
    // The owner of the socket may resume it meanwhile.
    socket.on('resume', () => {
      if (this.#pausedSockets.has(socket)) socket.pause();
    });
    this.#pauseSocket(socket);
  }

  #pauseAll(): void {
    for (const socket of this.#sockets) this.#pauseSocket(socket);
  }

  #pauseSocket(socket: HttpSocket): void {
    if (this.#state.kind === 'plugged-in' || this.#pausedSockets.has(socket)) return;
    // Plain HTTP on the exempt port goes on. A WebSocket there, which has no parser, is paused.
    if (socket.localPort === this.#state.exemptPort && socket.parser !== null) return;
    this.#pausedSockets.add(socket);
    socket.cork();
    socket.pause();
  }
}
