import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

/** The headers that open a WebSocket. */
export const UPGRADE_HEADERS =
  'connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\n' +
  'sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n';

/**
 * The node's end of a connection without a kernel, whose buffers would hide megabytes of unread output. Like
 * a real socket, it counts a written text in `writableLength` by its characters.
 */
export class MemorySocket extends Duplex {
  readonly remoteAddress: string;
  /** The output that the client has read, with one character for each byte. */
  received = '';
  /** The true size of the output that it has not read, and the number of all writes. */
  unreadBytes = 0;
  writeCount = 0;
  #isReading = true;
  #finishWrite: (() => void) | null = null;

  constructor(remoteAddress: string) {
    super({ decodeStrings: false });
    this.remoteAddress = remoteAddress;
  }

  get asSocket(): Socket {
    return this as unknown as Socket;
  }

  stopReading(): void {
    this.#isReading = false;
  }

  resumeReading(): void {
    const finish = this.#finishWrite;
    this.#isReading = true;
    this.#finishWrite = null;
    finish?.();
  }

  override write(chunk: string | Buffer, ...others: unknown[]): boolean {
    const encoding = typeof others[0] === 'string' ? (others[0] as BufferEncoding) : 'utf8';
    this.unreadBytes += Buffer.byteLength(chunk, encoding);
    this.writeCount += 1;
    return super.write(chunk, ...(others as [BufferEncoding]));
  }

  override _write(chunk: string | Buffer, encoding: BufferEncoding, done: () => void): void {
    const finish = (): void => {
      const bytes = typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk;
      this.unreadBytes -= bytes.length;
      this.received += bytes.toString('latin1');
      done();
    };
    if (this.#isReading) finish();
    else this.#finishWrite = finish;
  }

  override _read(): void {}

  setTimeout(): void {}

  setKeepAlive(): void {}
}

/** The output that these sockets hold. A closed one has freed it. */
export const unreadBytesOf = (sockets: Iterable<MemorySocket>): number =>
  [...sockets].reduce((sum, socket) => sum + (socket.destroyed ? 0 : socket.unreadBytes), 0);
