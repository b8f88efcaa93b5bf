/*
 * Bounds what a client's pings and pongs cost on a WebSocket. They bypass the backpressure of its service, so
 * a client that sends pings and reads nothing would otherwise make the node buffer any number of pongs.
 */

import type { WebSocket } from 'ws';
import type { QueueMeter } from '../../base/meters.ts';
import { TokenBucket } from '../rate-limits.ts';

/**
 * The rate of pings and pongs above which a client is disconnected. It also saves memory. A fragment of a
 * message keeps the whole chunk that it was read in, and a client could fill the rest of that with pings.
 */
const RATE_LIMIT = { atOnce: 128, perSecond: 10 };
/** The memory of a pong that the socket has not accepted, and of the ping that waits behind it. */
const PONG_BYTES = 1_024;

/** Answers the pings of all WebSockets of a server. */
export class ControlFrames {
  #socketCount = 0;
  #unsentCount = 0;
  /** The pings that were not answered, and the sockets that were closed. */
  #droppedCount = 0;

  /** Each socket has space for one unsent pong. */
  get meter(): QueueMeter {
    return {
      bytes: this.#unsentCount * PONG_BYTES,
      limitBytes: this.#socketCount * PONG_BYTES,
      dropped: this.#droppedCount,
    };
  }

  /** Serves a socket until it closes. Its own `autoPong` must be off. */
  serve(socket: WebSocket): void {
    const isWithinRate = this.#rateLimitFor(socket);
    const answer = this.#answererFor(socket);

    socket.on('pong', isWithinRate);
    socket.on('ping', (ping) => {
      if (isWithinRate()) answer(ping);
    });
  }

  /** Returns a function that counts one ping or pong. Above the rate, it closes the socket and is false. */
  #rateLimitFor(socket: WebSocket): () => boolean {
    const bucket = new TokenBucket(RATE_LIMIT, performance.now());
    let isTerminated = false;

    return () => {
      if (!isTerminated && bucket.isEmpty(performance.now())) {
        isTerminated = true;
        this.#droppedCount += 1;
        socket.terminate();
      }
      bucket.take();
      return !isTerminated;
    };
  }

  /**
   * Returns a function that answers a ping. While a pong is unsent, only the newest ping waits. That is
   * allowed (RFC 6455, section 5.5.3).
   */
  #answererFor(socket: WebSocket): (ping: Buffer) => void {
    let isSending = false;
    let waitingPing: Buffer | null = null;
    const setSending = (isNowSending: boolean): void => {
      this.#unsentCount += Number(isNowSending) - Number(isSending);
      isSending = isNowSending;
    };
    const sendNext = (): void => {
      const ping = socket.readyState === socket.OPEN ? waitingPing : null;
      waitingPing = null;
      setSending(ping !== null);
      // `false` leaves the frame unmasked, as a server must.
      if (ping !== null) socket.pong(ping, false, sendNext);
    };

    this.#socketCount += 1;
    socket.once('close', () => {
      this.#socketCount -= 1;
      setSending(false);
    });

    return (ping) => {
      if (waitingPing !== null) this.#droppedCount += 1;

      // A copy does not keep the rest of its chunk in memory.
      waitingPing = Buffer.from(ping);
      if (!isSending) sendNext();
    };
  }
}
