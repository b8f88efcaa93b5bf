/*
 * Counts the real sockets of the node's thread, whatever its meters say.
 *
 * It also stands in for the kernel's buffers. On loopback they take several megabytes for each client that
 * does not read, so the node would not notice such a client.
 */

import { subscribe } from 'node:diagnostics_channel';
import { Socket } from 'node:net';
import { $register } from './counters.ts';

/** What the kernel accepts for a client that does not read. */
const SEND_BUFFER_BYTES = 16 * 1_024;

export class Sockets {
  readonly #accepted = new Set<Socket>();
  readonly #outgoing = new Set<Socket>();
  /** The beginning of the addresses whose clients do not read. Null while all clients read. */
  #stalledPrefix: string | null = null;
  /** The writes that wait for those clients. */
  readonly #blockedWrites = new Set<() => void>();

  /** Observes this thread's sockets from now on. */
  constructor() {
    subscribe('net.server.socket', (message) => {
      const { socket } = message as { readonly socket: Socket };
      track(this.#accepted, $register('accepted sockets', socket));
      if (this.#isStalled(socket)) this.#limitSendBuffer(socket);
    });

    // The channel for outgoing sockets misses those of TLS on some versions of Node.
    const outgoing = this.#outgoing;
    const connect = Reflect.get(Socket.prototype, 'connect') as (...args: unknown[]) => Socket;
    Socket.prototype.connect = function (this: Socket, ...args: unknown[]) {
      track(outgoing, $register('outgoing sockets', this));
      return connect.apply(this, args);
    };
  }

  get accepted(): number {
    return this.#accepted.size;
  }

  /** The port that each outgoing socket is connected to. */
  get outgoingPorts(): readonly (number | undefined)[] {
    return Array.from(this.#outgoing, ({ remotePort }) => remotePort);
  }

  /** A number that changes whenever a socket opens, closes or reads. */
  get activity(): number {
    return [...this.#accepted, ...this.#outgoing].reduce((sum, { bytesRead }) => sum + 1 + bytesRead, 0);
  }

  /** Blocks the writes to clients that connect from addresses with this prefix. Null unblocks them. */
  stallReaders(prefix: string | null): void {
    this.#stalledPrefix = prefix;
    if (prefix === null) for (const resume of this.#blockedWrites) resume();
  }

  #isStalled({ remoteAddress = '' }: Socket): boolean {
    return this.#stalledPrefix !== null && remoteAddress.startsWith(this.#stalledPrefix);
  }

  /** A stream has one write in progress. As with a full buffer, it ends late, or fails on a close. */
  #limitSendBuffer(socket: Socket): void {
    let sentBytes = 0;
    for (const method of ['_write', '_writev'] as const) {
      const write = socket[method]!.bind(socket) as (...args: unknown[]) => void;
      socket[method] = (...args: unknown[]): void => {
        // `_write` gets one chunk, and `_writev` a list of them.
        const chunks = (Array.isArray(args[0]) ? args[0] : [{ chunk: args[0] }]) as {
          chunk: Buffer | string;
        }[];
        for (const { chunk } of chunks) sentBytes += chunk.length;
        if (!this.#isStalled(socket) || sentBytes <= SEND_BUFFER_BYTES) return write(...args);

        const resume = (): void => {
          this.#blockedWrites.delete(resume);
          socket.off('close', resume);
          write(...args);
        };
        this.#blockedWrites.add(resume);
        socket.once('close', resume);
      };
    }
  }
}

function track(sockets: Set<Socket>, socket: Socket): void {
  sockets.add(socket);
  socket.once('close', () => sockets.delete(socket));
}
