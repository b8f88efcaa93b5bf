/*
 * Bounds the memory and the time that requests to the webhooks' routes take.
 *
 * A webhook's secret is its "code", which Slack's and Mattermost's APIs call a token. What a request has in
 * its URL or header decides its "owner", whose share of the memory it uses:
 * - With a known code, the owner is the user who created the webhook. An operator's webhook is its own owner.
 * - With an unknown code, the owner is the sender's address. The request waits until this node has caught up
 *   with the cluster, because the webhook may be new.
 * - Without a code, the owner is the sender's address too. The body must be parsed, as the code may be in it.
 *
 * Each of these three kinds has its own `Lane`, so a flood of one kind cannot displace the others.
 */

import type { FastifyInstance, FastifyRequest } from 'fastify';
import { FairQueue } from '../../base/fair-queue.ts';
import type { QueueMeter } from '../../base/meters.ts';
import { MIB } from '../../base/units.ts';
import { unlessStopped } from '../../base/unless-stopped.ts';
import { Throttle } from '../../uploads/throttle.ts';
import { CODE_ACCEPTED, headBytes, unreadBytes } from '../http/http-limits.ts';
import { HookError } from './webhook-errors.ts';
import { ownTurn } from './webhook-turns.ts';

interface LaneLimits {
  /** The bounds for the bytes that the lane's requests hold in memory. */
  readonly perOwner: number;
  readonly total: number;
  /** A body up to this size is parsed at once. */
  readonly unqueuedBytes: number;
  /** The limit for parsing. It also leaves most iterations of the event loop to other work. */
  readonly bytesPerSecond?: number;
}

/** One webhook's share fits its whole burst of posts at 256 KiB each. */
const WITH_CODE = { perOwner: 20 * MIB, total: 64 * MIB, unqueuedBytes: 2_000 };
/** The limits of the other two lanes, for an unknown code and for none. */
const WITHOUT_CODE = { perOwner: 4 * MIB, total: 16 * MIB, unqueuedBytes: 0, bytesPerSecond: 2 * MIB };

/** The limit for bodies that are parsed but not yet answered. As objects, JSON takes up to 20 times more. */
const MAX_PARSED_BYTES = 2 * MIB;
/** Larger bodies wait in a line of their own, so that ordinary messages do not wait behind them. */
const ORDINARY_BODY_BYTES = 16 * 1_024;
/** The memory of a `Buffer` besides its bytes. A body may arrive one byte at a time. */
const CHUNK_OVERHEAD_BYTES = 256;

/** A request, as its lane knows it. */
interface LaneRequest {
  /** The size of its body, once that is read. */
  bodyBytes: number;
  /** Lets the route parse the body. */
  start(): void;
  /** Refuses the request, because it has to make room for others. */
  evict(): void;
}

/** The requests of one kind. Their owners share its memory, and take turns at parsing. */
class Lane {
  /** An owner loses its largest request, so a small one gets through a flood from the same address. */
  readonly queue: FairQueue<LaneRequest>;
  readonly #unqueuedBytes: number;
  readonly #throttle: Throttle | null;
  /** The requests that had their turn, and are not yet answered. */
  readonly #parsed = new Set<LaneRequest>();
  #parsedBytes = 0;
  #isRunning = false;

  constructor(limits: LaneLimits) {
    this.queue = new FairQueue({
      limitBytes: limits.total,
      ownerLimitBytes: limits.perOwner,
      drops: 'largest',
      onDropped: (request) => request.evict(),
    });
    this.#unqueuedBytes = limits.unqueuedBytes;
    this.#throttle = limits.bytesPerSecond === undefined ? null : new Throttle(limits.bytesPerSecond);
  }

  /** Starts a request in its turn. Call `endTurn` when it is evicted, or its parsed body is not in use. */
  awaitTurn(request: LaneRequest): void {
    if (request.bodyBytes <= this.#unqueuedBytes) return request.start();

    this.queue.enqueue(request, request.bodyBytes > ORDINARY_BODY_BYTES ? 'large' : 'ordinary');
    void this.#run();
  }

  endTurn(request: LaneRequest): void {
    if (this.#parsed.delete(request)) this.#parsedBytes -= request.bodyBytes;
    void this.#run();
  }

  /** Starts waiting bodies one by one, until none is left or too many are parsed. `endTurn` resumes it. */
  async #run(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;

    while (this.queue.isAnyWaiting && this.#parsedBytes < MAX_PARSED_BYTES) {
      // Each body gets its own iteration of the event loop.
      await ownTurn();

      // The waiting bodies may have been evicted meanwhile.
      const request = this.queue.next();
      if (request === undefined) break;

      this.#parsed.add(request);
      this.#parsedBytes += request.bodyBytes;

      // The throttle pauses longer after a body that took longer to parse. The route parses it in microtasks,
      // which all run before the next tick.
      const startMs = performance.now();
      request.start();
      await new Promise((resolve) => process.nextTick(resolve));
      await this.#throttle?.pace(request.bodyBytes, performance.now() - startMs);
    }
    this.#isRunning = false;
  }
}

const tooManyWaiting = (): HookError =>
  new HookError('rate-limited', 'Nothing was done: too many requests are waiting at this node.');

/**
 * The memory of one request, from its arrival to its response. If it grows beyond a bound of its lane, it
 * evicts the largest request of the largest owner, which may be itself. While it waits for the cluster to
 * check its code or to store its post, evicting it would free nothing. So it is then pinned against others.
 */
export class WaitingBody {
  /** Rejects with a `HookError` if the request has to make room for others. */
  readonly evicted: Promise<never>;
  readonly #lane: Lane;
  readonly #request: LaneRequest;
  /** Resolves when the lane lets the route parse the body. */
  readonly #turn = Promise.withResolvers<void>();
  /** The request's head, and what `add` has counted. */
  #heldBytes: number;

  /**
   * @param unread what Node may buffer of the body. It counts until `read` counts the real bytes instead.
   * @throws {HookError} if there is no room.
   */
  constructor(lane: Lane, owner: string, { raw }: FastifyRequest, unread: number) {
    const { promise, reject } = Promise.withResolvers<never>();
    this.evicted = promise;
    this.evicted.catch(() => undefined);

    this.#lane = lane;
    this.#request = {
      bodyBytes: 0,
      start: this.#turn.resolve,
      evict: () => {
        this.release();
        reject(tooManyWaiting());
      },
    };

    this.#heldBytes = headBytes(raw);
    if (!lane.queue.add(this.#request, { owner }, this.#heldBytes + unread)) throw tooManyWaiting();
    lane.queue.setPinned(this.#request, true);
  }

  /** Reads chunks until they end or exceed `maxBytes`, and resolves when it is their turn to be parsed. */
  async read(source: AsyncIterable<Buffer>, maxBytes: number): Promise<Buffer> {
    const { queue } = this.#lane;
    queue.setPinned(this.#request, false);
    // From here on, the chunks count instead of `unread`.
    queue.resize(this.#request, this.#heldBytes);

    const chunks: Buffer[] = [];
    let bytes = 0;
    const iterator = source[Symbol.asyncIterator]();
    const unlessEvicted = unlessStopped(this.evicted);
    try {
      while (bytes <= maxBytes && queue.has(this.#request)) {
        const next = await unlessEvicted(iterator.next());
        if (next.done === true) break;
        chunks.push(next.value);
        bytes += next.value.length;
        this.add(next.value.length + CHUNK_OVERHEAD_BYTES);
      }
    } finally {
      // This is not awaited. After an eviction it would wait for the requested chunk, which may never come.
      iterator.return?.().catch(() => undefined);
    }
    if (!queue.has(this.#request)) throw tooManyWaiting();

    this.#request.bodyBytes = bytes;
    this.#lane.awaitTurn(this.#request);
    await unlessEvicted(this.#turn.promise);

    queue.setPinned(this.#request, true);
    return Buffer.concat(chunks);
  }

  /** Call this before a form's files are stored. That may take long, so the body gives up its turn. */
  beginStreaming(): void {
    this.#lane.queue.setPinned(this.#request, false);
    this.#lane.endTurn(this.#request);
  }

  /** Counts more bytes that the request keeps in memory. */
  add(bytes: number): void {
    this.#heldBytes += bytes;
    this.#lane.queue.resize(this.#request, this.#heldBytes);
  }

  release(): void {
    this.#lane.queue.delete(this.#request);
    this.#lane.endTurn(this.#request);
  }
}

const waitingBodies = new WeakMap<FastifyRequest, WaitingBody>();

/** Whether this is a webhook's request, which counts in its lane until it is answered. */
export const hasWaitingBody = (request: FastifyRequest): boolean => waitingBodies.has(request);

export function waitingBodyOf(request: FastifyRequest): WaitingBody {
  const body = waitingBodies.get(request);
  if (body === undefined) throw new Error('this route does not bound its waiting bodies');
  return body;
}

export interface BodyOwners {
  /** The code in the URL or a header. Empty if there is none. */
  codeOf(request: FastifyRequest): string;
  /** Whose share a code uses; null if it is unknown. All webhooks of one user have the same. */
  ownerOf(code: string): string | null;
  addressOf(request: FastifyRequest): string;
}

/** The three lanes of a server. */
export class BodyLanes {
  readonly withCode = new Lane(WITH_CODE);
  readonly withUnknownCode = new Lane(WITHOUT_CODE);
  readonly withoutCode = new Lane(WITHOUT_CODE);

  get meters(): Readonly<Record<'withCode' | 'withUnknownCode' | 'withoutCode', QueueMeter>> {
    return {
      withCode: this.withCode.queue.meter,
      withUnknownCode: this.withUnknownCode.queue.meter,
      withoutCode: this.withoutCode.queue.meter,
    };
  }
}

/** Gives each request to these routes a `WaitingBody`. */
export function boundWaitingBodies(routes: FastifyInstance, lanes: BodyLanes, owners: BodyOwners): void {
  const { withCode, withUnknownCode, withoutCode } = lanes;

  routes.addHook('onRequest', async (request) => {
    const code = owners.codeOf(request);
    const owner = code === '' ? null : owners.ownerOf(code);
    if (owner !== null) {
      waitingBodies.set(request, new WaitingBody(withCode, owner, request, unreadBytes(request.raw)));

      // From now on, the limit for connections counts this socket apart from its address's other sockets.
      routes.server.emit(CODE_ACCEPTED, request.socket);
      return;
    }

    // Without a code, the route reads the body or refuses at once, so none of it waits unread.
    const [lane, unread] = code === '' ? [withoutCode, 0] : [withUnknownCode, unreadBytes(request.raw)];
    waitingBodies.set(request, new WaitingBody(lane, owners.addressOf(request), request, unread));
  });

  // The route holds the body until it responds, even if the client has gone before. This hook runs then too.
  routes.addHook('onSend', (request, _reply, payload, done) => {
    waitingBodies.get(request)?.release();
    done(null, payload);
  });
}
