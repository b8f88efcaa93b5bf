/*
 * Streams a node's events to the pages that watch the cluster, as server-sent events (`addEventsRoute`) or
 * over a WebSocket (`EventSockets`). Both kinds of reader share a limited number of slots (`takeSlot`), and
 * `StreamReader` bounds the memory that a slow one uses.
 */

import type { FastifyInstance, FastifyReply } from 'fastify';
import type { WebSocket } from 'ws';
import type { ConnectionMeter, QueueMeter } from '../../base/meters.ts';
import { isOwnMachine, rateLimitKey } from '../../config/ip-address.ts';
import { FairSlots } from '../rate-limits.ts';
import { ClientAddresses } from './http-gate.ts';
import { admits } from './admin/admin-guard.ts';
import type { SocketHandler } from './web-sockets.ts';

/** The source of this node's events for `GET /events`. */
export interface EventStream {
  /**
   * Calls back with the current state first, then with each event.
   * @returns a function that unsubscribes.
   */
  subscribe(listener: StreamListener): () => void;
}

/**
 * Receives a `StreamMessage` as JSON. A `replaceable` message may be dropped, because the next of its kind
 * supersedes it.
 */
export type StreamListener = (json: string, priority: 'needed' | 'replaceable') => void;

/** How long a browser waits before it reconnects. */
const RETRY_MS = 500;

/** Adds `GET /events`, which streams this node's events as server-sent events. */
export function addEventsRoute(
  app: FastifyInstance,
  stream: EventStream,
  addresses = new ClientAddresses(),
): void {
  app.get('/events', { ...admits('anyone'), exposeHeadRoute: false }, async (request, reply) => {
    // The CORS header is already set for allowed origins. Other pages could not read the stream, but would
    // occupy a slot.
    if (request.headers.origin !== undefined && !reply.hasHeader('access-control-allow-origin'))
      return refuse(reply, 403, 'not-allowed', 'Only pages of the nodes of this cluster may read this.');

    // The client may have gone while the request waited. No `close` would then end its subscription.
    if (request.raw.socket.destroyed) return refuse(reply, 400, 'bad-request', 'The connection is closed.');

    const releaseSlot = takeSlot(stream, addresses.of(request.raw), () => reply.raw.destroy());
    if (releaseSlot === null)
      return refuse(reply, 503, 'too-many', `${MAX_READERS} others read this already.`);

    serve(reply, stream, releaseSlot);
    return reply;
  });
}

function refuse(reply: FastifyReply, status: number, code: string, message: string): FastifyReply {
  return reply.code(status).send({ code, message });
}

function serve(reply: FastifyReply, stream: EventStream, onClose: () => void): void {
  reply.header('content-type', 'text/event-stream').hijack();
  const { raw } = reply;
  raw.writeHead(200, reply.getHeaders() as Record<string, string>);
  raw.write(`retry: ${RETRY_MS}\n\n`);

  const unsubscribe = subscribe(stream, new StreamReader(raw));
  raw.on('error', () => {});
  raw.once('close', () => {
    unsubscribe();
    onClose();
  });
}

/** "Try again later" (RFC 6455, section 7.4). */
const TRY_AGAIN_LATER = 1013;

/**
 * Serves the messages of `GET /events` over a WebSocket, `ws://HOST:PORT/events`. A browser allows only six
 * HTTP connections per server, and each open page would otherwise use one.
 */
export class EventSockets {
  readonly #stream: EventStream;
  readonly #addresses: ClientAddresses;

  constructor(stream: EventStream, addresses = new ClientAddresses()) {
    this.#stream = stream;
    this.#addresses = addresses;
  }

  readonly open: SocketHandler = (socket, _tcp, request) => {
    const { sockets } = readersOf(this.#stream);
    const disconnect = (): void => {
      sockets.delete(socket);
      socket.terminate();
    };
    const releaseSlot = takeSlot(this.#stream, this.#addresses.of(request), disconnect);
    if (releaseSlot === null) return socket.close(TRY_AGAIN_LATER);

    const output = {
      get writableLength() {
        return socket.bufferedAmount;
      },
      write: (json: Buffer) => socket.send(json, { binary: false }),
      destroy: disconnect,
    };
    sockets.add(socket);
    // A WebSocket delimits its messages itself, so the JSON is sent as it is.
    const unsubscribe = subscribe(this.#stream, new StreamReader(output, (json) => json));

    socket.once('close', () => {
      sockets.delete(socket);
      unsubscribe();
      releaseSlot();
    });
  };

  /** Closes all sockets, which would otherwise keep the server from closing. */
  close(): void {
    for (const socket of readersOf(this.#stream).sockets) socket.terminate();
  }
}

/** More than enough for the operators who watch a cluster. */
const MAX_READERS = 64;
/** The reader slots that are reserved for the node's own machine. */
const RESERVED_LOCAL_SLOTS = 8;

/** The readers of one stream. */
class Readers {
  /** A slot's `owner` is the reader's address, and its `holder` disconnects the reader. */
  readonly slots = new FairSlots<() => void>(MAX_READERS);
  readonly subscribed = new Set<StreamReader>();
  /** The readers that use a WebSocket. The others are connections of the HTTP server. */
  readonly sockets = new Set<WebSocket>();
  /** The readers that were refused or evicted, and the messages that slow readers have missed. */
  droppedReaders = 0;
  droppedMessages = 0;
}

const readersByStream = new WeakMap<EventStream, Readers>();

function readersOf(stream: EventStream): Readers {
  return readersByStream.getOrInsertComputed(stream, () => new Readers());
}

/** Passes the stream's messages to a reader. Returns a function that ends that. */
function subscribe(stream: EventStream, reader: StreamReader): () => void {
  const readers = readersOf(stream);
  readers.subscribed.add(reader);
  const unsubscribe = stream.subscribe((json, priority) => {
    if (!reader.take(json, priority)) readers.droppedMessages += 1;
  });

  return () => {
    readers.subscribed.delete(reader);
    unsubscribe();
  };
}

/** The meters of a stream's output, and of its WebSockets. Without a stream, both are empty. */
export function eventMetersOf(stream: EventStream | undefined): {
  readonly eventStreams: QueueMeter;
  readonly eventSockets: ConnectionMeter;
} {
  const readers = stream === undefined ? new Readers() : readersOf(stream);
  const bytes = [...readers.subscribed].reduce((sum, { bufferedBytes }) => sum + bufferedBytes, 0);
  const limitBytes = MAX_READERS * (MAX_BUFFERED_BYTES + FRAMING_BYTES);

  return {
    eventStreams: { bytes, limitBytes, dropped: readers.droppedMessages },
    eventSockets: { open: readers.sockets.size, limit: MAX_READERS, dropped: readers.droppedReaders },
  };
}

/**
 * Takes a reader slot. When all are in use, it evicts a reader from an address that has more of them.
 * @param disconnect is called if this reader is evicted later.
 * @returns a function that frees the slot; null if this address gets none.
 */
export function takeSlot(stream: EventStream, address: string, disconnect: () => void): (() => void) | null {
  const readers = readersOf(stream);
  const { slots } = readers;
  const owner = rateLimitKey(address);

  if (slots.isFull) {
    // Either this reader is refused, or another is evicted.
    readers.droppedReaders += 1;
    const evictable = slots.nextToEvict();
    const slotsHeld = slots.countOf(owner);
    if (evictable === undefined) return null;

    // Evict only if the other address holds at least two more slots than this one, because with one more the
    // two would only swap places. The node's own machine may also evict for its reserved slots.
    const isFairer = evictable.count > slotsHeld + 1;
    const hasReservedSlot =
      isOwnMachine(owner) && slotsHeld < RESERVED_LOCAL_SLOTS && evictable.owner !== owner;
    if (!isFairer && !hasReservedSlot) return null;

    slots.release(evictable.owner, evictable.holder);
    evictable.holder();
  }

  slots.take(owner, disconnect);
  return () => slots.release(owner, disconnect);
}

/** The part of an HTTP response that a stream is written to. */
interface StreamOutput {
  readonly writableLength: number;
  /** It gets bytes, because a stream would count a text in `writableLength` by its characters. */
  write(bytes: Buffer): unknown;
  destroy(): void;
}

/**
 * The limit of bytes buffered for one reader. A slower reader is disconnected, and gets the current state
 * when it reconnects.
 */
const MAX_BUFFERED_BYTES = 256 * 1_024;
/** What HTTP or WebSocket adds to the messages of a full buffer: the last one's header, and some pings. */
const FRAMING_BYTES = 1_024;
/** While more than this is buffered, a reader skips replaceable messages. */
const SLOW_BYTES = 16 * 1_024;

/** Writes the stream to one browser, and bounds the bytes buffered for a slow one. */
export class StreamReader {
  readonly #output: StreamOutput;
  readonly #frame: (json: string) => string;
  #isDisconnected = false;

  /** @param frame encodes a message. The default is a server-sent event. */
  constructor(output: StreamOutput, frame = (json: string): string => `data: ${json}\n\n`) {
    this.#output = output;
    this.#frame = frame;
  }

  get bufferedBytes(): number {
    return this.#isDisconnected ? 0 : this.#output.writableLength;
  }

  /** Writes a message, unless the reader is too slow for it. Returns whether it did. */
  take(json: string, priority: 'needed' | 'replaceable'): boolean {
    const { bufferedBytes } = this;
    if (this.#isDisconnected || (priority === 'replaceable' && bufferedBytes > SLOW_BYTES)) return false;

    const bytes = Buffer.from(this.#frame(json));
    this.#isDisconnected = bufferedBytes + bytes.length > MAX_BUFFERED_BYTES;
    if (this.#isDisconnected) this.#output.destroy();
    else this.#output.write(bytes);
    return !this.#isDisconnected;
  }
}
