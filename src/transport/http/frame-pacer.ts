/*
 * Bounds the time that WebSocket frames take in one turn of the event loop. `ws` parses all that it is given,
 * and one read from a socket can hold ten thousand empty frames. So it gets its input in pieces, and the
 * sockets take turns.
 *
 * A stream with a listener for `readable` does not flow. It emits `data`, on which `ws` parses, only for the
 * bytes that a call of `read` returns.
 */

import type { Socket } from 'node:net';
import type { WebSocket } from 'ws';

/** The time for all WebSockets of a server in one turn. It includes the handlers of their messages. */
const TURN_MS = 5;
/** A piece holds at most 700 frames, which take about a millisecond. */
const PIECE_BYTES = 4_096;
/** Input up to this size never waits, so that an ordinary command is not delayed by other sockets' bursts. */
const SMALL_INPUT_BYTES = 256;

interface Input {
  readonly socket: WebSocket;
  readonly tcp: Socket;
}

/** Passes the input of all WebSockets of a server to their parsers. */
export class FramePacer {
  /** The sockets that have more input. The next one is first. */
  readonly #waiting = new Set<Input>();
  #spentMs = 0;
  #isNextTurnScheduled = false;

  /** Paces a socket until it closes. Call it in the tick in which the socket has opened. */
  serve(socket: WebSocket, tcp: Socket): void {
    const input = { socket, tcp };
    const wake = (): void => this.#wake(input);
    tcp.on('readable', wake).on('resume', wake);

    // When a connection breaks, `ws` would parse its whole buffer at once. That input is lost instead, like
    // what is still in the kernel. After an orderly close, nothing is left.
    tcp.prependOnceListener('close', () => {
      this.#waiting.delete(input);
      tcp.removeAllListeners('data');
      // With no listener left, reading discards the buffer.
      while (tcp.readableLength > 0 && tcp.read() !== null);
    });
  }

  #wake(input: Input): void {
    if (input.tcp.readableLength <= SMALL_INPUT_BYTES) {
      while (parsePiece(input) === 'more');
      return;
    }

    this.#waiting.add(input);
    this.#parseWaiting();
  }

  /** Parses pieces until none is left, or this turn's time is used up. */
  #parseWaiting(): void {
    // A socket with more input goes to the back of the line, where this loop finds it again.
    for (const input of this.#waiting) {
      if (this.#spentMs >= TURN_MS) break;
      this.#waiting.delete(input);

      const beganMs = performance.now();
      if (parsePiece(input) === 'more') this.#waiting.add(input);
      this.#spentMs += performance.now() - beganMs;
    }

    if (this.#isNextTurnScheduled) return;
    this.#isNextTurnScheduled = true;
    setImmediate(() => this.#beginTurn());
  }

  #beginTurn(): void {
    this.#isNextTurnScheduled = false;
    this.#spentMs = 0;
    if (this.#waiting.size > 0) this.#parseWaiting();
  }
}

/** Lets `ws` parse the next piece of a socket's input, unless the socket's service has paused it. */
function parsePiece({ socket, tcp }: Input): 'more' | 'done' {
  if (socket.isPaused && tcp.readableLength > 0) return 'done';

  // Only a call without a size notices the end of the input.
  const piece: unknown = tcp.readableLength > PIECE_BYTES ? tcp.read(PIECE_BYTES) : tcp.read();
  return piece !== null && tcp.readableLength > 0 ? 'more' : 'done';
}
