/*
 * Bounds the "abandoned" requests: those whose client has gone while their route still waits, such as for a
 * missing file or for the sign-on provider. They have no connection, so the limit on connections does not
 * bound them. They cannot be ended either, so new requests are refused instead.
 */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { QueueMeter } from '../../base/meters.ts';
import { rateLimitKey } from '../pipe/rate-limits.ts';
import type { ClientAddresses } from './http-gate.ts';
import { headBytes } from './http-limits.ts';
import { hasWaitingBody } from './waiting-bodies.ts';

/** The space for abandoned requests. Those that have a connection when it runs out may still be added. */
const SPACE_BYTES = 16 * 2 ** 20;
/**
 * An owner is one address at one route. It may use this share of the free space. So a flood blocks only its
 * own address at the slow route, and leaves most of the space to the next owner.
 */
const OWNER_SHARE = 1 / 8;
/** The memory of a route that waits, besides its request. */
const ROUTE_BYTES = 8_192;

export class AbandonedRequests {
  readonly #addresses: ClientAddresses;
  readonly #limitBytes: number;
  /** The requests that are not answered yet. One that is abandoned has its owner and its size. */
  readonly #unanswered = new WeakMap<FastifyRequest, { owner: string; bytes: number } | 'connected'>();
  readonly #bytesByOwner = new Map<string, number>();
  #bytes = 0;
  #refusedCount = 0;

  /** @param maxConnections and `maxHeadBytes` bound the requests that still have a connection. */
  constructor(addresses: ClientAddresses, maxConnections: number, maxHeadBytes: number) {
    this.#addresses = addresses;
    this.#limitBytes = SPACE_BYTES + maxConnections * (maxHeadBytes + ROUTE_BYTES);
  }

  get meter(): QueueMeter {
    return { bytes: this.#bytes, limitBytes: this.#limitBytes, dropped: this.#refusedCount };
  }

  /** Watches each request from just before its route until its response. */
  watch(app: FastifyInstance): void {
    app.addHook('preHandler', (request, reply, done) => {
      // The requests of webhooks count in their lanes until they are answered.
      if (hasWaitingBody(request)) return done();
      if (!this.#hasSpaceFor(request)) return this.#refuse(reply);

      this.#unanswered.set(request, 'connected');
      if (request.raw.socket.destroyed) this.#onClosed(request, reply);
      else reply.raw.once('close', () => this.#onClosed(request, reply));
      return done();
    });

    // This hook runs even if the client has gone.
    app.addHook('onSend', (request, _reply, payload, done) => {
      const counted = this.#unanswered.get(request);
      this.#unanswered.delete(request);
      if (typeof counted === 'object') this.#charge(counted.owner, -counted.bytes);
      done(null, payload);
    });
  }

  #hasSpaceFor(request: FastifyRequest): boolean {
    if (this.#bytes === 0) return true;

    const ownBytes = this.#bytesByOwner.get(this.#ownerOf(request)) ?? 0;
    return ownBytes < (SPACE_BYTES - this.#bytes) * OWNER_SHARE;
  }

  #refuse(reply: FastifyReply): void {
    this.#refusedCount += 1;
    const message = 'Nothing was done: too many requests are waiting at this node. Try again in a moment.';
    void reply.code(503).header('retry-after', '5').send({ code: 'too-many', message });
  }

  #onClosed(request: FastifyRequest, reply: FastifyReply): void {
    // A route that writes its own response, as `/events` does, has `sent` it, and ends with its connection.
    if (this.#unanswered.get(request) !== 'connected' || reply.sent) return;

    const counted = { owner: this.#ownerOf(request), bytes: headBytes(request.raw) + ROUTE_BYTES };
    this.#unanswered.set(request, counted);
    this.#charge(counted.owner, counted.bytes);
  }

  #ownerOf({ raw, routeOptions }: FastifyRequest): string {
    return `${rateLimitKey(this.#addresses.of(raw))} ${routeOptions.url ?? ''}`;
  }

  #charge(owner: string, bytes: number): void {
    const ownBytes = (this.#bytesByOwner.get(owner) ?? 0) + bytes;
    if (ownBytes === 0) this.#bytesByOwner.delete(owner);
    else this.#bytesByOwner.set(owner, ownBytes);
    this.#bytes += bytes;
  }
}
