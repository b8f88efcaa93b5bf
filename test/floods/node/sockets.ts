/*
 * Counts the real sockets of the node's thread, whatever its meters say.
 *
 * It also stands in for the kernel's buffers. On loopback they take several megabytes for each client that
 * does not read, so the node would not notice such a client. And it stands in for a slow network between the
 * node and the outside services, because only this thread has the node's clock.
 */

import { subscribe } from 'node:diagnostics_channel';
import { Socket } from 'node:net';
import { $register } from './counters.ts';
import { connectionName } from './reading.ts';

/** What the kernel accepts for a client that does not read. */
const SEND_BUFFER_BYTES = 16 * 1_024;

export class Sockets {
  readonly #accepted = new Set<Socket>();
  readonly #outgoing = new Set<Socket>();
  /** The beginning of the addresses whose clients do not read. Null while all clients read. */
  #stalledPrefix: string | null = null;
  /** The writes that wait for those clients. */
  readonly #blockedWrites = new Set<() => void>();
  /** How long a write to an outside service takes. */
  latencyMs = 0;

  /** Observes this thread's sockets from now on. */
  constructor() {
    subscribe('net.server.socket', (message) => {
      const { socket } = message as { readonly socket: Socket };
      track(this.#accepted, $register('accepted sockets', socket));
      if (this.#isStalled(socket)) this.#limitSendBuffer(socket);
    });

    // The channel for outgoing sockets misses those of TLS on some versions of Node.
    const onConnect = (socket: Socket): void => {
      track(this.#outgoing, $register('outgoing sockets', socket));
      this.#addLatency(socket);
    };
    const connect = Reflect.get(Socket.prototype, 'connect') as (...args: unknown[]) => Socket;
    Socket.prototype.connect = function (this: Socket, ...args: unknown[]) {
      onConnect(this);
      return connect.apply(this, args);
    };
  }

  get accepted(): number {
    return this.#accepted.size;
  }

  /** The `connectionName` of each accepted socket. */
  get acceptedNames(): readonly string[] {
    return Array.from(this.#accepted, (it) => connectionName(it.remoteAddress, it.remotePort, it.localPort));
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

  #limitSendBuffer(socket: Socket): void {
    let sentBytes = 0;
    holdWrites(socket, (bytes, resume) => {
      sentBytes += bytes;
      if (!this.#isStalled(socket) || sentBytes <= SEND_BUFFER_BYTES) return null;

      this.#blockedWrites.add(resume);
      return () => this.#blockedWrites.delete(resume);
    });
  }

  #addLatency(socket: Socket): void {
    holdWrites(socket, (_bytes, resume) => {
      if (this.latencyMs === 0) return null;

      const timer = setTimeout(resume, this.latencyMs);
      return () => clearTimeout(timer);
    });
  }
}

/**
 * Lets `hold` delay a socket's writes. As with a full buffer, such a write ends late, or fails on a close.
 * @param hold returns null for a write that may go on. Otherwise it calls `resume` later, and returns a
 * function that cancels that call.
 */
function holdWrites(socket: Socket, hold: (bytes: number, resume: () => void) => (() => void) | null): void {
  for (const method of ['_write', '_writev'] as const) {
    const write = socket[method]!.bind(socket) as (...args: unknown[]) => void;
    socket[method] = (...args: unknown[]): void => {
      // `_write` gets one chunk, and `_writev` a list of them.
      const chunks = (Array.isArray(args[0]) ? args[0] : [{ chunk: args[0] }]) as {
        chunk: Buffer | string;
      }[];
      const bytes = chunks.reduce((sum, { chunk }) => sum + chunk.length, 0);

      const resume = (): void => {
        cancel?.();
        socket.off('close', resume);
        write(...args);
      };
      const cancel = hold(bytes, resume);
      if (cancel === null) write(...args);
      else socket.once('close', resume);
    };
  }
}

function track(sockets: Set<Socket>, socket: Socket): void {
  sockets.add(socket);
  socket.once('close', () => sockets.delete(socket));
}
