/*
 * Lets the closed loop of `measure` drive another system. The loop writes one line for each message, and
 * expects one line for each reply. A `Codec` translates both into the system's own protocol. The codecs are
 * hand-written, because a client library would compete with the servers for the processor.
 */

import { once } from 'node:events';
import { connect, Socket } from 'node:net';
import { classifyByPrefix, type SenderConnection } from '../../src/cli/local/chat-load.ts';

export type Outcome = 'acknowledged' | 'refused';

export interface Decoded {
  /** One for each write that the server has answered. */
  readonly outcomes: readonly Outcome[];
  /** What the protocol requires in response, such as the answer to a ping. */
  readonly response: string;
}

/** The client's side of one connection, without I/O. Each character of a string is one byte (Latin-1). */
export interface Codec {
  /** The first bytes to send. */
  readonly opening: string;
  /** Returns the bytes that store these texts. */
  encode(texts: readonly string[]): string;
  /** Reads the next bytes from the server. They may end in the middle of a reply. */
  decode(bytes: string): Decoded;
}

const TEXT = 'the quick brown fox jumps over the lazy dog and '.repeat(3).slice(0, 100);
const classify = classifyByPrefix([
  ['acknowledged', 'acknowledged'],
  ['refused', 'refused'],
]);

let connectionCount = 0;

/** The first word of a text, which no other text has. */
export const keyOf = (text: string): string => text.slice(0, text.indexOf(' '));

export async function connectTo(port: number): Promise<Socket> {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true });
  await once(socket, 'connect');
  return socket.setEncoding('latin1');
}

/** Opens a connection that stores texts of 100 bytes. */
export async function openSender(port: number, codec: Codec): Promise<SenderConnection> {
  connectionCount += 1;
  const prefix = `k${connectionCount}-`;
  let serial = 0;
  const nextLine = (): string => {
    serial += 1;
    const head = `${prefix}${serial} `;
    return `${head}${TEXT.slice(head.length)}\n`;
  };
  return { socket: new TranslatingSocket(await connectTo(port), codec), classify, nextLine, listener: null };
}

/**
 * Takes whole lines, and emits one line for each outcome. The loop pairs an outcome with the connection's
 * oldest open write. If a server answers out of order, as etcd can, its rate and mean latency stay exact, but
 * its p99 can look better than it is.
 */
class TranslatingSocket extends Socket {
  readonly #wire: Socket;
  readonly #codec: Codec;

  constructor(wire: Socket, codec: Codec) {
    super();
    this.#wire = wire;
    this.#codec = codec;
    wire.on('data', (bytes: string) => this.#receive(bytes));
    wire.on('error', () => this.destroy()).on('close', () => this.destroy());
    this.#send(codec.opening);
  }

  override _write(lines: string, _encoding: BufferEncoding, done: () => void): void {
    this.#send(this.#codec.encode(lines.slice(0, -1).split('\n')));
    done();
  }

  /** Does nothing, because replies are pushed as they arrive. */
  override _read(): void {}

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#wire.destroy();
    done(error);
    this.emit('close', error !== null);
  }

  #receive(bytes: string): void {
    const { outcomes, response } = this.#codec.decode(bytes);
    this.#send(response);
    if (outcomes.length > 0) this.push(`${outcomes.join('\n')}\n`, 'latin1');
  }

  #send(bytes: string): void {
    if (bytes !== '') this.#wire.write(bytes, 'latin1');
  }
}

/** Sends a request on a new connection, and returns the first group of `reply` once that matches. */
export async function ask(port: number, request: string, reply: RegExp): Promise<string> {
  const socket = await connectTo(port);
  socket.setTimeout(3_000, () => socket.destroy(new Error(`port ${port} did not answer`)));
  socket.write(request, 'latin1');
  let received = '';
  for await (const bytes of socket) {
    received += bytes as string;
    const [, answer] = reply.exec(received) ?? [];
    if (answer !== undefined) return answer;
  }
  throw new Error(`port ${port} closed the connection`);
}
