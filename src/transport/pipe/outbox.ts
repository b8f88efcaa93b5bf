/*
 * The output side of connections: an `Outbox` for each, and `Writes`, which flushes them all at the end of a
 * turn of the event loop.
 *
 * Text passes four stages. It is added to the outbox, written to the socket, accepted by the kernel, and has
 * arrived once the client acknowledges it at the TCP level. A direct message is "in flight" until then. Its
 * "ordinal" is its sequence number on the connection.
 */

import { countBytes } from '../../base/work.ts';
import { asciiOnly } from '../../chat/text/visible-text.ts';
import type { Connection } from './connection.ts';
import type { PipeService } from './pipe-service.ts';

/** Links an offset in a connection's output to the last in-flight message written before it. */
interface Checkpoint {
  /** The total number of bytes written to the socket, up to and including the message at `ordinal`. */
  readonly atByte: number;
  readonly ordinal: number;
  /** When the message was written. */
  readonly atMs: number;
}

/** The memory of a checkpoint. */
const CHECKPOINT_BYTES = 80;

/**
 * The output buffer of one socket. It counts the bytes that the socket has not accepted yet, and tracks which
 * in-flight messages have reached the client.
 */
export class Outbox {
  #unflushedText = '';
  #writtenBytes = 0;
  #acceptedBytes = 0;
  #lastProgressAtMs = 0;
  /**
   * The ordinals of the last message that was added, the last that was written to the socket, and the last
   * that has arrived. For example, messages 4 and 5 are added, and a write that ends at byte 900 makes the
   * checkpoint (900, 5). Once the client has acknowledged 900 bytes, both messages have arrived.
   */
  #addedOrdinal = 0;
  #checkpointOrdinal = 0;
  #arrivedOrdinal = 0;
  #checkpoints: Checkpoint[] = [];
  #abandoned = false;

  /** Bytes that the socket has not accepted yet. Text that is not flushed yet is counted in characters. */
  get bufferedBytes(): number {
    return this.#writtenBytes - this.#acceptedBytes + this.#unflushedText.length;
  }

  /** The buffered output, and the records of the output that the kernel holds. */
  get heldBytes(): number {
    return this.bufferedBytes + this.#checkpoints.length * CHECKPOINT_BYTES;
  }

  /** All in-flight messages up to this ordinal have reached the client. */
  get arrivedOrdinal(): number {
    return this.#arrivedOrdinal;
  }

  /** Whether the output includes messages that are not known to have arrived. */
  get hasUnconfirmedMessages(): boolean {
    return this.#addedOrdinal > this.#arrivedOrdinal;
  }

  /** Whether the socket is closed, so that further output is dropped. */
  get isAbandoned(): boolean {
    return this.#abandoned;
  }

  add(text: string): void {
    if (!this.#abandoned) this.#unflushedText += text;
  }

  /** Records that the text added so far includes all in-flight messages up to this ordinal. */
  markWrittenUpTo(ordinal: number): void {
    this.#addedOrdinal = Math.max(this.#addedOrdinal, ordinal);
  }

  /** Removes and returns the collected text. The caller must write it now, and then call `written`. */
  takeText(characters: 'all' | 'ascii-only'): string {
    const text = this.#unflushedText;
    this.#unflushedText = '';
    return characters === 'all' ? text : asciiOnly(text);
  }

  /** Records that the text from `takeText` was written, and its size in bytes. */
  written(bytes: number, nowMs: number): void {
    if (this.#abandoned) return;

    // A stall is measured from the moment at which the socket first has bytes pending.
    if (bytes > 0 && this.#writtenBytes === this.#acceptedBytes) this.#lastProgressAtMs = nowMs;
    this.#writtenBytes += bytes;

    // If the text had new messages, remember the byte that the client must acknowledge for them.
    if (this.#addedOrdinal <= this.#checkpointOrdinal) return;
    this.#checkpointOrdinal = this.#addedOrdinal;
    this.#checkpoints.push({ atByte: this.#writtenBytes, ordinal: this.#addedOrdinal, atMs: nowMs });
  }

  /** Records that the socket has accepted `bytes` more bytes. */
  taken(bytes: number, nowMs: number): void {
    this.#acceptedBytes += bytes;
    this.#lastProgressAtMs = nowMs;
  }

  /** Records the total number of bytes that the client has acknowledged. */
  arrived(bytes: number): void {
    let passed = 0;
    for (const checkpoint of this.#checkpoints) {
      if (checkpoint.atByte > bytes) break;
      this.#arrivedOrdinal = checkpoint.ordinal;
      passed += 1;
    }
    if (passed > 0) this.#checkpoints.splice(0, passed);
  }

  /** Ensures that messages written after the time `ms` do not count as delivered, even if they arrive. */
  ignoreDeliveriesSince(ms: number): void {
    this.#checkpoints = this.#checkpoints.filter(({ atMs }) => atMs <= ms);
    this.#checkpointOrdinal = this.#checkpoints.at(-1)?.ordinal ?? this.#arrivedOrdinal;
    this.#addedOrdinal = this.#checkpointOrdinal;
  }

  /** Drops all pending output, because the socket is closed. */
  abandon(): void {
    this.#abandoned = true;
    this.#unflushedText = '';
    this.ignoreDeliveriesSince(Number.NEGATIVE_INFINITY);
    this.#acceptedBytes = this.#writtenBytes;
  }

  /** Returns how long the socket has accepted none of the pending bytes; 0 if none are pending. */
  stalledMs(nowMs: number): number {
    return this.#writtenBytes > this.#acceptedBytes ? nowMs - this.#lastProgressAtMs : 0;
  }
}

/** Batches the output of a turn into one write per socket, at the end of the turn. */
export class Writes {
  readonly #service: PipeService;
  /** Connections with `waitsForFlush` set, and some that were flushed since. */
  #toFlush: Connection[] = [];
  #isFlushScheduled = false;

  constructor(service: PipeService) {
    this.#service = service;
  }

  write(connection: Connection, text: string): void {
    countBytes(text.length);
    connection.outbox.add(text);
    if (!connection.waitsForFlush) this.#scheduleFlush(connection);
  }

  /** Records that the output includes all in-flight messages up to this ordinal. */
  markWrittenUpTo(connection: Connection, ordinal: number): void {
    connection.outbox.markWrittenUpTo(ordinal);
    if (!connection.waitsForFlush) this.#scheduleFlush(connection);
  }

  /** Schedules a flush, unless one is scheduled already. */
  wake(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#service.context.output.wake();
  }

  flush(): void {
    this.#isFlushScheduled = false;
    if (this.#toFlush.length === 0) return;

    const connections = this.#toFlush;
    this.#toFlush = [];
    const nowMs = this.#service.context.clock.nowMs();
    for (const connection of connections) if (connection.waitsForFlush) this.#flush(connection, nowMs);
  }

  flushOne(connection: Connection): void {
    this.#flush(connection, this.#service.context.clock.nowMs());
  }

  /** Records that the socket has accepted `bytes` more bytes. */
  taken(connection: Connection, bytes: number): void {
    connection.outbox.taken(bytes, this.#service.context.clock.nowMs());
  }

  /**
   * Starts a check whether the connection's messages have arrived. The check is urgent if the connection is
   * about to end.
   */
  checkArrival({ socket, phase }: Connection): void {
    this.#service.context.output.checkArrival(socket, phase.kind === 'open' ? 'soon' : 'at-once');
  }

  #scheduleFlush(connection: Connection): void {
    connection.waitsForFlush = true;
    this.#toFlush.push(connection);
    this.wake();
  }

  #flush(connection: Connection, nowMs: number): void {
    connection.waitsForFlush = false;
    const { outbox } = connection;

    // The original client, which sends no newlines (`unframed`), can only decode ASCII.
    const text = outbox.takeText(connection.framer.framing === 'unframed' ? 'ascii-only' : 'all');
    const bytes = text === '' ? 0 : Buffer.byteLength(text);

    outbox.written(bytes, nowMs);
    if (bytes > 0) this.#service.context.output.write(connection.socket, text, bytes);
    if (connection.hasUnconfirmedMessages) this.checkArrival(connection);
  }
}
