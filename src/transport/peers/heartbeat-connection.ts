import { connect, type Socket } from 'node:net';
import { connectPsk, type Credentials } from '../../secrets/cluster-keys.ts';
import { encodeFrames, encodeOpening, type HeartbeatOpening } from './protocol.ts';

/** The main connection counts as backlogged once this much is queued on it: 20 ms at 100 Mbit/s. */
export const BACKLOG_BYTES = 256 * 1024;
/**
 * A backlog is assumed to last this long after the queue was last that full, because the kernel's buffers
 * hold bytes that Node no longer counts.
 */
const BACKLOG_MS = 3_000;
/** The shortest interval between two attempts to open the heartbeat connection. */
const REDIAL_MS = 1_000;

/**
 * A second connection to a peer, which exists only while the main one is backlogged. It carries copies of
 * heartbeats and other short frames, so that they overtake the backlog. Every frame also goes over the main
 * connection, so a failure here loses nothing and is not reported.
 */
export class HeartbeatConnection {
  readonly #main: Socket;
  readonly #credential: Credentials;
  readonly #opening: HeartbeatOpening;
  #socket: Socket | null = null;
  #isOpen = false;
  #dialledAtMs = -Infinity;
  /** Closes this connection when the backlog is over. Null while there is no backlog. */
  #backlogTimer: NodeJS.Timeout | null = null;

  /**
   * `main` is the open main connection, and `credential` is what it authenticated with. `opening` is the
   * first frame to send, which ties the new connection to the main one.
   */
  constructor(main: Socket, credential: Credentials, opening: HeartbeatOpening) {
    this.#main = main;
    this.#credential = credential;
    this.#opening = opening;
  }

  /**
   * During a backlog, sends copies of the frames that may overtake it. Call this before writing them to the
   * main connection. `queuedBytes` is the size that its queue will have with all these frames.
   */
  copy(
    frames: readonly Uint8Array[],
    queuedBytes: number,
    mayOvertake: (frame: Uint8Array) => boolean,
  ): void {
    // Each write that finds the queue this full begins a backlog, or prolongs the current one.
    if (queuedBytes >= BACKLOG_BYTES) {
      if (this.#backlogTimer === null) this.#backlogTimer = setTimeout(() => this.close(), BACKLOG_MS);
      else this.#backlogTimer.refresh();
    }
    if (this.#backlogTimer === null) return;

    // No copy is queued for later, because the main connection carries the frame anyway.
    if (this.#socket === null) return this.#dial();
    if (!this.#isOpen || this.#socket.writableNeedDrain) return;
    const copies = frames.filter(mayOvertake);
    if (copies.length > 0) this.#socket.write(encodeFrames(copies));
  }

  /** Closes the connection until the next backlog. */
  close(): void {
    clearTimeout(this.#backlogTimer ?? undefined);
    this.#backlogTimer = null;
    this.#socket?.destroy();
  }

  #dial(): void {
    const { remoteAddress: host, remotePort: port } = this.#main;
    if (host === undefined || port === undefined || performance.now() - this.#dialledAtMs < REDIAL_MS) return;
    this.#dialledAtMs = performance.now();

    const credential = this.#credential;
    const socket = this.#adoptSocket(connect({ host, port, noDelay: true }));
    socket.once('connect', () => {
      if (credential.kind === 'plain') this.#open();
      else this.#adoptSocket(connectPsk(socket, credential.key)).once('secureConnect', () => this.#open());
    });
  }

  /** Makes this the current socket. With a key, the TCP socket is adopted first, and then the TLS one. */
  #adoptSocket(socket: Socket): Socket {
    this.#socket = socket;
    return socket
      .on('error', () => socket.destroy())
      .once('close', () => {
        if (this.#socket !== socket) return;
        this.#socket = null;
        this.#isOpen = false;
      });
  }

  #open(): void {
    // `connectPsk`, the TLS handshake with the shared key, destroys the socket if the peer has no key.
    if (this.#socket?.destroyed !== false) return;
    this.#isOpen = true;
    this.#socket.resume().write(encodeFrames([encodeOpening(this.#opening)]));
  }
}
