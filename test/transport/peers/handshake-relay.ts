/* A relay between two nodes, which stops at each step of their handshakes. */

import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { once } from 'node:events';
import type { Address } from '../../../src/config/address.ts';

/** One connection through the relay. */
export interface Attempt {
  /** The name of its credentials, which the dialler's first bytes show. Null until then. */
  credential: string | null;
  isOver: boolean;
}

interface RelayEvents {
  /**
   * Called at a `flight` of the attempt with this index. Flight 0 is the TCP connection, before the
   * acceptor knows of it. Each further one is what a side sends until the other answers, before it arrives.
   */
  atStep(attempt: number, flight: number): void;
  /** Whether the acceptor holds a connection that has not identified itself. */
  hasAccepted(): boolean;
  attemptEnded(): void;
}

export class HandshakeRelay implements Disposable {
  readonly attempts: Attempt[] = [];
  readonly #server = createServer({ noDelay: true }, (near) => this.#relay(near));
  readonly #sockets: Socket[] = [];
  readonly #to: Address;
  readonly #events: RelayEvents;

  constructor(to: Address, events: RelayEvents) {
    this.#to = to;
    this.#events = events;
  }

  async listen(): Promise<Address> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return { host: '127.0.0.1', port: (this.#server.address() as AddressInfo).port };
  }

  [Symbol.dispose](): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #relay(near: Socket): void {
    const attempt: Attempt = { credential: null, isOver: false };
    const index = this.attempts.push(attempt) - 1;
    this.#events.atStep(index, 0);

    const far = connect({ ...this.#to, noDelay: true });
    this.#sockets.push(near, far);
    near.on('error', () => undefined).on('close', () => far.end());
    far.on('error', () => undefined);
    far.on('close', () => {
      near.end();
      attempt.isOver = true;
      this.#events.attemptEnded();
    });

    let flight = 0;
    let lastReceiver: Socket | null = null;
    const forwardTo = (receiver: Socket) => (bytes: Buffer) => {
      attempt.credential ??= /conclave peer [0-9a-f]{8}/.exec(bytes.toString('latin1'))?.[0] ?? 'plain';
      if (receiver !== lastReceiver) this.#events.atStep(index, (flight += 1));
      lastReceiver = receiver;
      receiver.write(bytes);
    };

    // A change at the first flight must find the acceptor waiting for it.
    const forwardOnceAccepted = (): void => {
      if (this.#events.hasAccepted() || far.destroyed) near.on('data', forwardTo(far));
      else setImmediate(forwardOnceAccepted);
    };
    far.on('data', forwardTo(near)).once('connect', forwardOnceAccepted);
  }
}
