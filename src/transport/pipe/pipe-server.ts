/*
 * The TCP server of the chat's line protocol. `PipeServer` connects sockets, timers and password hashing to
 * `PipeService`, which has no I/O of its own. `PipeSocket` queues the output of one socket. Bytes are "taken"
 * once the kernel has accepted them.
 */

import { createServer, type Server, type Socket } from 'node:net';
import type { Duplex, Writable } from 'node:stream';
import type { ConnectionMeter } from '../../base/meters.ts';
import { isLoopback } from '../../config/ip-address.ts';
import { listen } from '../listen.ts';
import type { PlainPorts } from '../plain-ports.ts';
import { slotsFor } from './admission.ts';
import { Arrivals } from './arrivals.ts';
import { ClientSockets } from './client-sockets.ts';
import { PasswordHasher } from './passwords/password-hasher.ts';
import {
  socketId,
  type PasswordJobId,
  type PipeListener,
  type PipeOutput,
  type SocketId,
} from './pipe-context.ts';
import type { PipeService } from './pipe-service.ts';
import type { ScryptPool } from './passwords/scrypt-pool.ts';
import { closeDeadConnections } from './tcp-table.ts';

/** The interval at which the service checks its timeouts. */
const TICK_EVERY_MS = 10;
/** The tick interval while nothing is pending. */
const QUIET_TICK_EVERY_MS = 1_000;
/**
 * The idle time after which TCP keep-alives start. A connection that does not answer them ends within some
 * seconds.
 */
const KEEP_ALIVE_AFTER_MS = 10_000;
/** How often connections whose peer has vanished are looked for. */
const DEAD_CHECK_EVERY_MS = 10_000;
/** How long an ended socket may go on sending before it is destroyed. */
const LINGER_MS = 2_000;
/** How many refused connections may stay open at a time, so that they can read the reason. */
const MAX_REFUSED_SOCKETS = 64;

interface PipeServerOptions {
  /** The longest time that `close` waits for the outcome of pending commands, and for stalled sockets. */
  readonly closeWithinMs: number;
  /**
   * The service's connection limit, which may change. A few connections above it are refused with a message,
   * and further ones are closed at once.
   */
  readonly maxConnections: number;
  /** Where passwords are hashed. The default is this node's threads. */
  readonly scrypt?: ScryptPool;
}

/** An incoming connection. */
interface AcceptedConnection {
  /** The protocol's byte stream. */
  readonly stream: Duplex;
  /** The underlying TCP socket, which is the stream itself or the socket below a WebSocket. */
  readonly tcp: Socket;
  readonly listener: PipeListener;
  /** The client's address, for limits. */
  readonly remoteAddress: string;
}

/** The socket of a client. */
interface ClientSocket {
  readonly pipeSocket: PipeSocket<Duplex>;
  readonly tcp: Socket;
  /** Records that the connection has ended, although `tcp` may stay open. */
  readonly leave: () => void;
}

/**
 * Does the I/O for `PipeService`, which makes all decisions. It owns the sockets, timers and the password
 * hasher. All output of one turn of the event loop goes to each socket in one write.
 */
export class PipeServer implements PipeOutput {
  readonly #options: PipeServerOptions;
  readonly #hasher: PasswordHasher;
  readonly #sockets = new Map<SocketId, ClientSocket>();
  readonly #tcpSockets = new ClientSockets();
  /** How many lingering sockets were closed early, to make room. */
  #evictedCount = 0;
  readonly #servers: Server[] = [];
  #service: PipeService | null = null;
  #lastSocketId = 0;
  #scheduledFlush: NodeJS.Immediate | null = null;
  /** Whether the last flush used up its time budget, and left work undone. */
  #hasBacklog = false;
  /** The timer of the next tick. Null while no connection is left and no logout waits for a retry. */
  #timer: NodeJS.Timeout | null = null;
  /** The tick interval: `usual` is the fast one, and `quiet` the slow one. */
  #pace: 'usual' | 'quiet' = 'quiet';
  #deadCheckAtMs = 0;
  readonly #arrivals = new Arrivals(
    (id) => this.#sockets.get(id),
    (id, bytes, input) => this.#service?.arrived(id, bytes, input),
  );
  #state: 'open' | 'closed' = 'open';
  /** Set by `close`, which waits until the service is idle, and then until no socket is left. */
  #onIdle: (() => void) | null = null;
  #onEmpty: (() => void) | null = null;

  constructor(options: PipeServerOptions) {
    this.#options = options;
    this.#hasher = new PasswordHasher(undefined, options.scrypt);
  }

  /** The sockets of all clients of the chat, whether they use TCP, TLS, a WebSocket or IRC. */
  get meter(): ConnectionMeter {
    const dropped = this.#evictedCount + (this.#service?.counts.refusedConnections ?? 0);
    return { open: this.#tcpSockets.size, limit: this.#maxSockets, dropped };
  }

  /** Connects the service. Call this once, before `listen`. */
  serve(service: PipeService): void {
    this.#service = service;
  }

  /**
   * Listens, and returns the actual port (`port` may be 0). Rejects with a `ListenError` that names the
   * address.
   */
  async listen(host: string, port: number, plainPorts?: PlainPorts): Promise<number> {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (tcp) =>
      this.accept({
        stream: tcp,
        tcp,
        listener: { ...listenerOf(server), ...plainPorts?.describeClient(tcp) },
        remoteAddress: tcp.remoteAddress ?? 'unknown',
      }),
    );

    const actualPort = await listen(server, { host, port });
    this.#servers.push(server);
    return actualPort;
  }

  /** Serves a connection from any listener. All listeners share the same limits. */
  accept(connection: AcceptedConnection): void {
    const { stream, tcp } = connection;
    tcp.setKeepAlive(true, KEEP_ALIVE_AFTER_MS);

    // Close the TCP socket too, because an IRC client's would outlive its stream, and count nowhere.
    if (!this.#tcpSockets.has(tcp) && !this.#makeRoom()) {
      if (this.#state === 'open') this.#service?.countRefusal();
      stream.destroy();
      tcp.destroy();
      return;
    }

    const leave = this.#tcpSockets.enter(tcp);
    stream.once('close', leave);
    if (this.#state === 'open') this.#opened(connection, leave);
    else stream.destroy();
  }

  /**
   * Returns whether another socket fits. The limit for an address does not apply to lingering sockets, so one
   * address could fill the node with them. They therefore give way while the service has a free slot.
   */
  #makeRoom(): boolean {
    if (this.#tcpSockets.size < this.#maxSockets) return true;

    const hasFreeSlot = (this.#service?.connections ?? 0) < this.#options.maxConnections;
    if (!hasFreeSlot || !this.#tcpSockets.closeLingering()) return false;
    this.#evictedCount += 1;
    return true;
  }

  /**
   * Flushes the output of this turn. Called after the log has applied entries, so that replies do not wait
   * for the event loop.
   */
  flush(): void {
    // `flush` has two callers: the log, and the immediate that `wake` schedules. Normally each call gets a
    // `new` time budget, and makes the scheduled one unnecessary. But during a backlog, a call from the log
    // continues the `same` budget. Only the scheduled call renews it, so that sockets are read in between.
    const turn = this.#hasBacklog && this.#scheduledFlush !== null ? 'same' : 'new';
    if (turn === 'new' && this.#scheduledFlush !== null) {
      clearImmediate(this.#scheduledFlush);
      this.#scheduledFlush = null;
    }

    this.#service?.flush(turn);
    const hasMoreWork = this.#service?.work(turn) === 'more';
    this.#hasBacklog = hasMoreWork && this.#service?.hasBacklog === true;
    if (hasMoreWork) this.wake();

    if (this.#service?.isIdle === true) this.#onIdle?.();
  }

  /** Stops accepting connections, waits for the replies to pending commands, and closes every socket. */
  async close(): Promise<void> {
    const closed = this.#servers.map(
      (server) => new Promise<void>((resolve) => server.close(() => resolve())),
    );

    // Let the service answer its pending commands and log its connections out, within the time limit.
    const service = this.#service;
    if (service !== null && this.#state === 'open') {
      this.#state = 'closed';
      const idle = new Promise<void>((resolve) => {
        this.#onIdle = resolve;
        setTimeout(resolve, this.#options.closeWithinMs).unref();
      });
      service.shutdown();
      this.flush();
      await idle;
    }

    this.#stopTimer();
    this.#arrivals.stop();

    // End the remaining sockets, and destroy those that do not close in time.
    for (const { pipeSocket } of this.#sockets.values()) pipeSocket.end();
    const destroyTimer = setTimeout(() => this.#destroyAll(), LINGER_MS);
    await Promise.all([...closed, this.#untilEmpty()]);
    clearTimeout(destroyTimer);
  }

  // ---- calls from the service ----

  write(id: SocketId, text: string, bytes: number): void {
    this.#tickFast();
    this.#sockets.get(id)?.pipeSocket.write(text, bytes);
  }

  checkArrival(id: SocketId, when: 'soon' | 'at-once'): void {
    this.#arrivals.checkArrival(id, when);
  }

  end(id: SocketId): void {
    const client = this.#sockets.get(id);
    if (client === undefined) return;

    const { socket } = client.pipeSocket;
    client.pipeSocket.end();
    client.leave();
    // Reads and discards further input. Closing a socket with unread bytes would lose the last reply.
    socket.resume();

    // The timer ends with the socket, which it would otherwise keep in memory.
    const linger = setTimeout(() => socket.destroy(), LINGER_MS).unref();
    socket.once('close', () => clearTimeout(linger));
  }

  destroy(id: SocketId): void {
    this.#sockets.get(id)?.pipeSocket.socket.destroy();
  }

  pauseReading(id: SocketId): void {
    this.#sockets.get(id)?.pipeSocket.socket.pause();
  }

  resumeReading(id: SocketId): void {
    this.#sockets.get(id)?.pipeSocket.socket.resume();
  }

  hashPassword(job: PasswordJobId, password: string): void {
    this.#hasher.hash(password, (answer) => this.#service?.passwordAnswered(job, answer));
  }

  checkPassword(job: PasswordJobId, password: string, passwordHash: string): void {
    this.#hasher.check(password, passwordHash, (answer) => this.#service?.passwordAnswered(job, answer));
  }

  hasCachedPassword(passwordHash: string): boolean {
    return this.#hasher.hasCached(passwordHash);
  }

  isPasswordCached(password: string, passwordHash: string): boolean {
    return this.#hasher.isCached(password, passwordHash);
  }

  remotePasswordThreads(): number {
    return this.#options.scrypt?.remote?.count() ?? 0;
  }

  wake(): void {
    this.#tickFast();
    this.#scheduledFlush ??= setImmediate(() => {
      this.#scheduledFlush = null;
      this.flush();
    });
  }

  // ---- socket events ----

  #opened({ stream: socket, tcp, listener, remoteAddress }: AcceptedConnection, leave: () => void): void {
    this.#tickFast();
    this.#lastSocketId += 1;
    const id = socketId(this.#lastSocketId);
    const pipeSocket = new PipeSocket(socket, (bytes) => this.#service?.taken(id, bytes));
    this.#sockets.set(id, { pipeSocket, tcp, leave });

    socket.on('data', (bytes: Buffer) => {
      this.#tickFast();
      this.#service?.received(id, bytes);
    });
    socket.on('end', () => {
      this.#tickFast();
      this.#service?.ended(id);
    });
    // Every error is followed by `close`, which does the cleanup.
    socket.on('error', () => {});
    socket.on('close', () => {
      this.#sockets.delete(id);
      this.#tickFast();
      this.#service?.closed(id);
      if (this.#sockets.size === 0) this.#onEmpty?.();
    });

    this.#service?.opened(id, listener, remoteAddress);
  }

  /** Switches to fast ticks, because new activity may have started a timeout. */
  #tickFast(): void {
    if (this.#pace === 'usual') return;
    this.#pace = 'usual';
    this.#scheduleTick();
  }

  #scheduleTick(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    const ms = this.#pace === 'usual' ? TICK_EVERY_MS : this.#quietTickInMs;
    // `setImmediate` ensures that sockets are read between two ticks.
    this.#timer = setTimeout(() => setImmediate(() => this.#tick()), ms);
  }

  get #quietTickInMs(): number {
    return Math.min(QUIET_TICK_EVERY_MS, Math.ceil(this.#service?.beats.dueInMs ?? Infinity));
  }

  #tick(): void {
    if (this.#timer === null) return;
    this.#pace = this.#service?.tick() ?? 'quiet';
    this.#scheduleTick();

    const nowMs = performance.now();
    if (nowMs - this.#deadCheckAtMs >= DEAD_CHECK_EVERY_MS) {
      this.#deadCheckAtMs = nowMs;
      void closeDeadConnections([...this.#sockets.values()].map(({ tcp }) => tcp));
    }

    // `close` waits for the service to become idle, which only `flush` reports.
    if (this.#onIdle !== null) this.wake();
    if (this.#service?.isIdle === true) this.#stopTimer();
  }

  #stopTimer(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    this.#pace = 'quiet';
  }

  #destroyAll(): void {
    for (const { pipeSocket } of this.#sockets.values()) pipeSocket.socket.destroy();
  }

  /** Resolves when no socket is left. */
  async #untilEmpty(): Promise<void> {
    if (this.#sockets.size === 0) return;
    await new Promise<void>((resolve) => {
      this.#onEmpty = resolve;
    });
  }

  /** The socket limit. It exceeds the service's limit, so that refused clients can be sent a reason. */
  get #maxSockets(): number {
    return slotsFor(this.#options.maxConnections) + MAX_REFUSED_SOCKETS;
  }
}

/** Describes a plain TCP listener. With `guess` framing, a pause can end a command that has no newline. */
const listenerOf = (server: Server): PipeListener => {
  const address = server.address();
  const isLocal = address !== null && typeof address === 'object' && isLoopback(address.address);
  return { reach: isLocal ? 'loopback' : 'network', framing: 'guess' };
};

/**
 * The largest single write. Sockets only report complete writes, so small ones show the progress of a slow
 * but steady reader.
 */
const MAX_WRITE_BYTES = 64 * 1_024;
/**
 * Queued text is collected up to this length, and then converted to bytes, which need half the memory and no
 * garbage collection.
 */
const MAX_QUEUED_CHARACTERS = 8 * 1_024;

/** Wraps a client's socket, with one write in progress at a time and a queue for further output. */
export class PipeSocket<Socket extends Writable> {
  readonly socket: Socket;
  readonly #onAccepted: (bytes: number) => void;
  /** The total number of bytes that the socket has accepted. */
  takenBytes = 0;
  /** The size of the write in progress; 0 if there is none. */
  #writingBytes = 0;
  /** The queued output: first these buffers, and then the text that is not converted yet. */
  #queuedBuffers: Buffer[] = [];
  #queuedText = '';
  #state: 'open' | 'ending' = 'open';

  constructor(socket: Socket, onAccepted: (bytes: number) => void) {
    this.socket = socket;
    this.#onAccepted = onAccepted;
  }

  /** `bytes` is the text's length in UTF-8. */
  write(text: string, bytes: number): void {
    if (this.#writingBytes === 0 && bytes <= MAX_WRITE_BYTES) {
      this.#writingBytes = bytes;
      // A text with one byte for each character is ASCII, for which Latin-1 is the fastest encoding.
      this.socket.write(text, bytes === text.length ? 'latin1' : 'utf8', this.#onWritten);
      return;
    }

    this.#queuedText += text;
    if (this.#queuedText.length >= MAX_QUEUED_CHARACTERS) this.#encodeQueuedText();
    if (this.#writingBytes === 0) this.#writeNext();
  }

  /** Ends the socket once all queued output has been passed to it. */
  end(): void {
    this.#state = 'ending';
    if (this.#isQueueEmpty) this.socket.end();
  }

  get #isQueueEmpty(): boolean {
    return this.#queuedBuffers.length === 0 && this.#queuedText === '';
  }

  #encodeQueuedText(): void {
    this.#queuedBuffers.push(Buffer.from(this.#queuedText));
    this.#queuedText = '';
  }

  #writeNext(): void {
    if (this.#queuedBuffers.length === 0 && this.#queuedText !== '') this.#encodeQueuedText();
    const [first] = this.#queuedBuffers;
    if (first === undefined) return;

    const piece = first.subarray(0, MAX_WRITE_BYTES);
    if (piece.length === first.length) this.#queuedBuffers.shift();
    else this.#queuedBuffers[0] = first.subarray(MAX_WRITE_BYTES);

    this.#writingBytes = piece.length;
    this.socket.write(piece, this.#onWritten);
    if (this.#state === 'ending' && this.#isQueueEmpty) this.socket.end();
  }

  /**
   * One callback for all writes of the socket. A failed write is followed by `close`, so the error needs no
   * handling.
   */
  readonly #onWritten = (error?: Error | null): void => {
    const bytes = this.#writingBytes;
    this.#writingBytes = 0;
    if (error) return;
    this.takenBytes += bytes;
    this.#writeNext();
    this.#onAccepted(bytes);
  };
}
