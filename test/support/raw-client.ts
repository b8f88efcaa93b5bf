import { connect, type Socket } from 'node:net';
import type { Address } from '../../src/config/address.ts';
import { until } from './until.ts';

/** How much of the latest output is kept. */
const TAIL_BYTES = 4_096;

/**
 * A TCP client that writes arbitrary bytes, and counts the bytes and lines that it receives, including the
 * greeting.
 */
export class RawClient {
  readonly #socket: Socket;
  bytes = 0;
  /** The last bytes received. */
  tail = '';
  lines = 0;
  isOver = false;

  /** `from` is the local address to connect from. */
  constructor({ host, port }: Address, from?: string) {
    this.#socket = connect({ host, port, ...(from === undefined ? {} : { localAddress: from }) });
    this.#socket.on('error', () => undefined).on('close', () => (this.isOver = true));
    this.#socket.on('data', (bytes: Buffer) => {
      const text = bytes.toString('latin1');
      this.bytes += bytes.length;
      this.lines += text.split('\n').length - 1;
      this.tail = (this.tail + text).slice(-TAIL_BYTES);
    });
  }

  write(text: string | Uint8Array): void {
    this.#socket.write(text);
  }

  /** Stops reading, so that the server's output backs up. */
  stopReading(): void {
    this.#socket.pause();
  }

  /** Waits until `tail` contains the text, and resolves with `tail`. */
  untilReceived(text: string | RegExp): Promise<string> {
    return until(`the client receives ${String(text)}`, async () =>
      (typeof text === 'string' ? this.tail.includes(text) : text.test(this.tail)) ? this.tail : undefined,
    );
  }

  destroy(): void {
    this.#socket.destroy();
  }
}
