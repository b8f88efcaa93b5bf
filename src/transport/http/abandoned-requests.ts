/*
 * Bounds the "abandoned" requests: those whose client has gone while their route still waits, such as for a
 * missing file or for the sign-on provider. They have no connection, so the limit on connections does not
 * bound them. They cannot be ended either, so new requests are refused instead.
 */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { QueueMeter } from '../../base/meters.ts';
import { MIB } from '../../base/units.ts';
import { rateLimitKey } from '../../config/ip-address.ts';
import type { ClientAddresses } from './http-gate.ts';
import { headBytes } from './http-limits.ts';

/** The space for the abandoned requests of one route. So a slow route does not block the others. */
const ROUTE_SPACE_BYTES = 16 * MIB;
/**
 * An address may use this share of a route's free space. So a flood blocks only its own address, and leaves
 * most of the space to the next one.
 */
const ADDRESS_SHARE = 1 / 8;
/** The memory of a handler that waits, besides its request. */
const HANDLER_BYTES = 8_192;

/** An abandoned request counts under two keys: its route, and its address at that route. */
interface Charge {
  readonly keys: readonly [route: string, address: string];
  readonly bytes: number;
}

export class AbandonedRequests {
  readonly #addresses: ClientAddresses;
  /**
   * The memory of one request on every connection. Those requests are already accepted, so if their clients
   * all leave at once, this much is added whether there is space or not.
   */
  readonly #burstBytes: number;
  /** The unanswered requests. Each is `connected` until its client leaves, and then charged. */
  readonly #unanswered = new WeakMap<FastifyRequest, Charge | 'connected'>();
  readonly #bytesByKey = new Map<string, number>();
  #bytes = 0;
  #refusedCount = 0;

  /** `maxConnections` and `maxHeadBytes` bound the requests that still have a connection. */
  constructor(addresses: ClientAddresses, maxConnections: number, maxHeadBytes: number) {
    this.#addresses = addresses;
    this.#burstBytes = maxConnections * (maxHeadBytes + HANDLER_BYTES);
  }

  get meter(): QueueMeter {
    const limitBytes = this.#serverSpaceBytes + this.#burstBytes;
    return { bytes: this.#bytes, limitBytes, dropped: this.#refusedCount };
  }

  /** The space for all routes together. One route alone cannot exceed it, not even with a burst. */
  get #serverSpaceBytes(): number {
    return ROUTE_SPACE_BYTES + this.#burstBytes;
  }

  /**
   * Watches each request from just before its route until its response.
   * @param isCountedElsewhere whether another limit counts the request until it is answered.
   */
  watch(app: FastifyInstance, isCountedElsewhere: (request: FastifyRequest) => boolean): void {
    app.addHook('preHandler', (request, reply, done) => {
      if (isCountedElsewhere(request)) return done();
      // This hook runs a second time if a route passes its request on with `callNotFound`.
      if (this.#unanswered.has(request)) return done();
      if (!this.#hasSpaceFor(request)) return this.#refuse(reply);

      this.#unanswered.set(request, 'connected');
      if (request.raw.socket.destroyed) this.#onClosed(request, reply);
      else reply.raw.once('close', () => this.#onClosed(request, reply));
      return done();
    });

    // This hook runs even if the client has gone.
    app.addHook('onSend', (request, _reply, payload, done) => {
      const charge = this.#unanswered.get(request);
      this.#unanswered.delete(request);
      if (typeof charge === 'object') this.#count(charge, -1);
      done(null, payload);
    });
  }

  #hasSpaceFor(request: FastifyRequest): boolean {
    if (this.#bytes === 0) return true;
    if (this.#bytes >= this.#serverSpaceBytes) return false;

    const [route, address] = this.#keysOf(request);
    const freeBytes = ROUTE_SPACE_BYTES - (this.#bytesByKey.get(route) ?? 0);
    return (this.#bytesByKey.get(address) ?? 0) < freeBytes * ADDRESS_SHARE;
  }

  #refuse(reply: FastifyReply): void {
    this.#refusedCount += 1;
    const message = 'Nothing was done: too many requests are waiting at this node. Try again in a moment.';
    void reply.code(503).header('retry-after', '5').send({ code: 'too-many', message });
  }

  #onClosed(request: FastifyRequest, reply: FastifyReply): void {
    // A route that writes its own response, as `/events` does, has `sent` it, and ends with its connection.
    if (this.#unanswered.get(request) !== 'connected' || reply.sent) return;

    const charge = { keys: this.#keysOf(request), bytes: headBytes(request.raw) + HANDLER_BYTES };
    this.#unanswered.set(request, charge);
    this.#count(charge, 1);
  }

  #keysOf({ raw, routeOptions: { url: route = '' } }: FastifyRequest): Charge['keys'] {
    return [route, `${rateLimitKey(this.#addresses.of(raw))} ${route}`];
  }

  #count({ keys, bytes }: Charge, sign: 1 | -1): void {
    this.#bytes += sign * bytes;
    for (const key of keys) {
      const keyBytes = (this.#bytesByKey.get(key) ?? 0) + sign * bytes;
      if (keyBytes === 0) this.#bytesByKey.delete(key);
      else this.#bytesByKey.set(key, keyBytes);
    }
  }
}
