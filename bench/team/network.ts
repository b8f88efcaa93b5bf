/* The network between the pages and the nodes. It delays their WebSockets, but loses nothing. */

import { WebSocket } from 'ws';

/** A connection opens after the TCP handshake and the HTTP upgrade. TLS would add a round trip. */
const ROUND_TRIPS_TO_OPEN = 2;
/** Matches a line of the reply to a numbered request, such as `#7|ok|end`. */
const REPLY = /^#\d+\|/m;
const BEAT = '!beat|\n';

export class Network {
  /** The time of a round trip. A change also applies to open connections. */
  latencyMs = 0;
  /** When a page last sent or received anything but a beat. */
  lastTrafficMs = 0;
  /** When a page last received a reply. */
  lastReplyMs = 0;

  /** Runs a measured step with this latency. Setup runs without latency, which saves minutes. */
  async withLatency<Result>(latencyMs: number, step: () => Promise<Result>): Promise<Result> {
    this.latencyMs = latencyMs;
    try {
      return await step();
    } finally {
      this.latencyMs = 0;
    }
  }
}

/** The part of a browser's WebSocket that the page uses. */
export class DelayedSocket extends EventTarget {
  readonly #network: Network;
  readonly #socket: WebSocket;
  readonly #toNode = new DelayLine();
  readonly #toPage = new DelayLine();

  constructor(url: string, network: Network) {
    super();
    this.#network = network;

    // `close` follows each error.
    this.#socket = new WebSocket(url)
      .on('error', () => undefined)
      .on('open', () => this.#deliver(new Event('open'), ROUND_TRIPS_TO_OPEN))
      .on('message', (data: Buffer) => this.#deliver(new MessageEvent('message', { data: String(data) })))
      .on('close', () => this.#deliver(new Event('close')));
  }

  send(text: string): void {
    this.#network.lastTrafficMs = performance.now();
    this.#toNode.add(this.#network.latencyMs / 2, () => this.#socket.send(text));
  }

  close(): void {
    this.#toNode.add(this.#network.latencyMs / 2, () => this.#socket.close());
  }

  #deliver(event: Event, roundTrips = 1 / 2): void {
    const network = this.#network;
    this.#toPage.add(roundTrips * network.latencyMs, () => {
      const text: string = event instanceof MessageEvent ? event.data : '';
      if (text !== BEAT) network.lastTrafficMs = performance.now();
      if (REPLY.test(text)) network.lastReplyMs = performance.now();
      this.dispatchEvent(event);
    });
  }
}

/** One direction of a connection. As in TCP, nothing overtakes, even if the delay has become shorter. */
class DelayLine {
  readonly #queue: { readonly dueMs: number; readonly arrive: () => void }[] = [];

  add(delayMs: number, arrive: () => void): void {
    if (delayMs === 0 && this.#queue.length === 0) return arrive();

    this.#queue.push({ dueMs: performance.now() + delayMs, arrive });
    if (this.#queue.length === 1) this.#scheduleFirst();
  }

  /** Each arrival is a task of its own, as in a browser. */
  #scheduleFirst(): void {
    const [first] = this.#queue;
    if (first === undefined) return;

    const run = (): void => {
      this.#queue.shift();
      this.#scheduleFirst();
      first.arrive();
    };
    const leftMs = Math.ceil(first.dueMs - performance.now());
    if (leftMs > 0) setTimeout(run, leftMs);
    else setImmediate(run);
  }
}
