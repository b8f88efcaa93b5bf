/*
 * Streams a node's events to the pages that watch the cluster, as server-sent events (`addEventsRoute`) or
 * over a WebSocket (`EventSockets`). Both kinds of reader share a limited number of slots (`takeSlot`), and
 * `StreamReader` bounds the memory that a slow one uses.
 */

import type { FastifyInstance, FastifyReply } from 'fastify';
import type { WebSocket } from 'ws';
import { ClientAddresses } from './http-gate.ts';
import { admits } from './admin/admin-guard.ts';
import type { SocketHandler } from './web-sockets.ts';
import { isOwnMachine, rateLimitKey } from '../pipe/rate-limits.ts';
import { FairSlots } from './http-limits.ts';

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

  const reader = new StreamReader(raw);
  const unsubscribe = stream.subscribe((json, priority) => reader.take(json, priority));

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
  readonly #sockets = new Set<WebSocket>();

  constructor(stream: EventStream, addresses = new ClientAddresses()) {
    this.#stream = stream;
    this.#addresses = addresses;
  }

  readonly open: SocketHandler = (socket, _tcp, request) => {
    const releaseSlot = takeSlot(this.#stream, this.#addresses.of(request), () => socket.terminate());
    if (releaseSlot === null) return socket.close(TRY_AGAIN_LATER);

    const output = {
      get writableLength() {
        return socket.bufferedAmount;
      },
      write: (json: string) => socket.send(json),
      destroy: () => socket.terminate(),
    };
    const reader = new StreamReader(output, (json) => json);
    const unsubscribe = this.#stream.subscribe((json, priority) => reader.take(json, priority));

    this.#sockets.add(socket);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      unsubscribe();
      releaseSlot();
    });
  };

  /** Closes all sockets, which would otherwise keep the server from closing. */
  close(): void {
    for (const socket of this.#sockets) socket.terminate();
  }
}

/** More than enough for the operators who watch a cluster. */
const MAX_READERS = 64;
/** The reader slots that are reserved for the node's own machine. */
const RESERVED_LOCAL_SLOTS = 8;

/**
 * The reader slots of each stream. A slot's `owner` is the reader's address, and its `holder` is the function
 * that disconnects the reader.
 */
const slotsByStream = new WeakMap<EventStream, FairSlots<() => void>>();

/**
 * Takes a reader slot. When all are in use, it evicts a reader from an address that has more of them.
 * @param disconnect is called if this reader is evicted later.
 * @returns a function that frees the slot; null if this address gets none.
 */
export function takeSlot(stream: EventStream, address: string, disconnect: () => void): (() => void) | null {
  const slots = slotsByStream.get(stream) ?? new FairSlots(MAX_READERS);
  slotsByStream.set(stream, slots);
  const owner = rateLimitKey(address);

  if (slots.isFull) {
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
  write(text: string): unknown;
  destroy(): void;
}

/**
 * The limit of bytes buffered for one reader. A slower reader is disconnected, and gets the current state
 * when it reconnects.
 */
const MAX_BUFFERED_BYTES = 256 * 1_024;
/** While more than this is buffered, a reader skips replaceable messages. */
const SLOW_BYTES = 16 * 1_024;

/** Writes the stream to one browser, and bounds the bytes buffered for a slow one. */
export class StreamReader {
  readonly #output: StreamOutput;
  readonly #frame: (json: string) => string;

  /** @param frame encodes a message. The default is a server-sent event. */
  constructor(output: StreamOutput, frame = (json: string): string => `data: ${json}\n\n`) {
    this.#output = output;
    this.#frame = frame;
  }

  /** Writes a message, unless the reader is too slow for it. */
  take(json: string, priority: 'needed' | 'replaceable'): void {
    const bufferedBytes = this.#output.writableLength;
    if (priority === 'replaceable' && bufferedBytes > SLOW_BYTES) return;
    if (bufferedBytes > MAX_BUFFERED_BYTES) this.#output.destroy();
    else this.#output.write(this.#frame(json));
  }
}
