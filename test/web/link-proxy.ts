/*
 * A proxy on loopback that stands for the link between a browser and a node.
 *
 * It gives Chromium a broken, silent or slow link, in `unread-and-unsent.deep.test.ts` and
 * `bad-link.deep.test.ts`.
 */

import { connect, createServer, type Socket } from 'node:net';

/** A `silent` link holds all data back until it is open again. A `broken` one refuses connections. */
type LinkState = 'open' | 'silent' | 'broken' | 'bad-gateway';

const after = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

export class LinkProxy {
  roundTripMs = 0;
  #state: LinkState = 'open';
  readonly #sockets = new Set<Socket>();
  readonly #server;
  /** What waits for the end of a silence. */
  readonly #held: (() => void)[] = [];

  constructor(port: number, nodePort: number) {
    this.#server = createServer((client) => this.#accept(client, nodePort)).listen(port, '127.0.0.1');
  }

  set(state: LinkState): void {
    this.#state = state;
    if (state === 'broken' || state === 'bad-gateway') this.cut();
    if (state !== 'silent') for (const resume of this.#held.splice(0)) resume();
  }

  /** Ends the connections that are open. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#sockets.clear();
  }

  close(): void {
    this.#server.close();
    this.set('broken');
  }

  #accept(client: Socket, nodePort: number): void {
    client.on('error', () => undefined);
    if (this.#state === 'broken') return void client.destroy();
    if (this.#state === 'bad-gateway')
      return void client.end('HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n');

    // The handshakes of TCP and TLS take one round trip each.
    const node = connect(nodePort, '127.0.0.1').on('error', () => undefined);
    this.#forward(client, node, 2 * this.roundTripMs);
    this.#forward(node, client, 0);
  }

  #forward(from: Socket, to: Socket, handshakesMs: number): void {
    let delivered: Promise<unknown> = Promise.resolve();
    let extraMs = handshakesMs;
    const delay = (action: () => void): void => {
      delivered = Promise.all([delivered, after(extraMs + this.roundTripMs / 2)]).then(async () => {
        if (this.#state === 'silent') await new Promise<void>((resume) => this.#held.push(resume));
        action();
      });
      extraMs = 0;
    };

    this.#sockets.add(from);
    from.on('data', (bytes) => delay(() => to.write(bytes)));
    from.on('close', () => delay(() => to.destroy()));
  }
}
