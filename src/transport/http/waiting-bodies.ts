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

import { setImmediate } from 'node:timers/promises';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { unlessStopped } from '../../base/unless-stopped.ts';
import { Throttle } from '../../uploads/throttle.ts';
import { ByteBudget, type ByteLimits, type Claim } from './byte-budget.ts';
import { CODE_ACCEPTED, headBytes, unreadBytes } from './http-limits.ts';
import { HookError } from './webhook-errors.ts';

const MIB = 2 ** 20;

/** `perOwner` and `total` bound the bytes that the lane's requests hold in memory. */
interface LaneLimits extends ByteLimits {
  /** A body up to this size is parsed at once. */
  readonly unqueuedBytes: number;
  /** The limit for parsing. It also leaves most iterations of the event loop to other work. */
  readonly bytesPerSecond?: number;
}

/** One webhook's share fits its whole burst of posts at the largest size. */
const WITH_CODE = { perOwner: 20 * MIB, total: 64 * MIB, unqueuedBytes: 2_000 };
/** The limits of the other two lanes, for an unknown code and for none. */
const WITHOUT_CODE = { perOwner: 4 * MIB, total: 16 * MIB, unqueuedBytes: 0, bytesPerSecond: 2 * MIB };

/** The limit for bodies that are parsed but not yet answered. As objects, JSON takes up to 20 times more. */
const MAX_PARSED_BYTES = 2 * MIB;
/** An owner's larger bodies have their own queue, so that its ordinary messages do not wait behind them. */
const ORDINARY_BODY_BYTES = 16 * 1_024;
/** The memory of a `Buffer` besides its bytes. A body may arrive one byte at a time. */
const CHUNK_OVERHEAD_BYTES = 256;

/** A promise chain that gives each queued body of all lanes its own iteration of the event loop. */
let lastTurn = Promise.resolve();

/** A body that has been read, and waits to be parsed. */
interface Queued {
  /** The key of its queue. */
  readonly queue: string;
  readonly bytes: number;
  /** Lets the route parse the body. */
  start(): void;
}

/** The budget of one kind of request, and the queues that take turns at parsing. */
class Lane {
  readonly budget: ByteBudget;
  readonly #unqueuedBytes: number;
  readonly #throttle: Throttle | null;
  /** The bodies that wait to be parsed, by the key of their queue. The first queue is next. */
  readonly #queues = new Map<string, Set<Queued>>();
  /** The bodies that had their turn, and whose requests are not yet answered. */
  readonly #parsed = new Set<Queued>();
  #parsedBytes = 0;
  #isRunning = false;

  constructor(limits: LaneLimits) {
    this.budget = new ByteBudget(limits);
    this.#unqueuedBytes = limits.unqueuedBytes;
    this.#throttle = limits.bytesPerSecond === undefined ? null : new Throttle(limits.bytesPerSecond);
  }

  /** Starts a body in its turn. Call `remove` when it is evicted, or no longer in use. */
  add(body: Queued): void {
    if (body.bytes <= this.#unqueuedBytes) return body.start();

    const queue = this.#queues.get(body.queue) ?? new Set<Queued>();
    this.#queues.set(body.queue, queue.add(body));
    void this.#run();
  }

  remove(body: Queued): void {
    const queue = this.#queues.get(body.queue);
    queue?.delete(body);
    if (queue?.size === 0) this.#queues.delete(body.queue);

    if (this.#parsed.delete(body)) this.#parsedBytes -= body.bytes;
    void this.#run();
  }

  /** Starts the queued bodies one by one, until none is left or too many are parsed. `remove` resumes it. */
  async #run(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;

    while (this.#queues.size > 0 && this.#parsedBytes < MAX_PARSED_BYTES) {
      lastTurn = lastTurn.then(() => setImmediate());
      await lastTurn;

      // The waiting bodies may have been evicted meanwhile.
      const body = this.#takeNext();
      if (body === undefined) break;

      this.#parsed.add(body);
      this.#parsedBytes += body.bytes;

      // The throttle pauses longer after a body that took longer to parse. The route parses it in microtasks,
      // which all run before the next tick.
      const startMs = performance.now();
      body.start();
      await new Promise((resolve) => process.nextTick(resolve));
      await this.#throttle?.pace(body.bytes, performance.now() - startMs);
    }
    this.#isRunning = false;
  }

  /** Takes the oldest body of the first queue, which then moves to the end. */
  #takeNext(): Queued | undefined {
    for (const queue of this.#queues.values())
      for (const body of queue) {
        queue.delete(body);
        this.#queues.delete(body.queue);
        if (queue.size > 0) this.#queues.set(body.queue, queue);
        return body;
      }
    return undefined;
  }
}

const tooManyWaiting = (): HookError =>
  new HookError('rate-limited', 'Nothing was done: too many requests are waiting at this node.');

/**
 * The memory of one request, from its arrival to its response. The request holds a claim on its lane's
 * budget. A claim that grows beyond the budget evicts the largest claim of the largest owner, which may be
 * itself.
 *
 * While a request waits for the cluster, evicting it would free nothing. Its claim is then "pinned": other
 * requests cannot evict it, and only its own growth can. A request goes through these phases:
 * 1. From the constructor on, its code is checked. It is pinned.
 * 2. During `read`, its body arrives and waits to be parsed. It is not pinned.
 * 3. After `read`, it is parsed and posted. It is pinned.
 * 4. For a form that may have files, `beginStreaming` follows, and they are stored. It is not pinned.
 */
export class WaitingBody {
  /** Rejects with a `HookError` if the request has to make room for others. */
  readonly evicted: Promise<never>;
  readonly #lane: Lane;
  readonly #owner: string;
  readonly #claim: Claim;
  /**
   * The bytes that the request is known to hold: its head, and what `add` has counted. This is the size of
   * the claim, except in phase 1, when the claim also has an estimate for the unread body.
   */
  #heldBytes: number;
  /** The body's entry in the lane, from the end of its reading until the request leaves the lane. */
  #queued: Queued | null = null;
  #isEvicted = false;

  /**
   * @param unread what Node may buffer of the body. It counts until `read` counts the real bytes instead.
   * @throws {HookError} if there is no room.
   */
  constructor(lane: Lane, owner: string, { raw }: FastifyRequest, unread: number) {
    let reject: (error: HookError) => void;
    this.evicted = new Promise((_, rejectEvicted) => (reject = rejectEvicted));
    this.evicted.catch(() => undefined);

    this.#lane = lane;
    this.#owner = owner;
    this.#claim = lane.budget.claim(owner, () => {
      this.#isEvicted = true;
      this.#leaveQueue();
      reject(tooManyWaiting());
    });

    // Phase 1. If the request does not fit, `resize` evicts this very claim, and so runs the callback above.
    this.#heldBytes = headBytes(raw);
    this.#claim.isPinned = true;
    this.#claim.resize(this.#heldBytes + unread);
    if (this.#isEvicted) throw tooManyWaiting();
  }

  /** Reads chunks until they end or exceed `maxBytes`, and resolves when it is their turn to be parsed. */
  async read(source: AsyncIterable<Buffer>, maxBytes: number): Promise<Buffer> {
    // Phase 2. From here on, the chunks count instead of the estimate of what Node has buffered.
    this.#claim.isPinned = false;
    this.#claim.resize(this.#heldBytes);

    const chunks: Buffer[] = [];
    let bytes = 0;
    const iterator = source[Symbol.asyncIterator]();
    const unlessEvicted = unlessStopped(this.evicted);
    try {
      while (bytes <= maxBytes && !this.#isEvicted) {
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
    if (this.#isEvicted) throw tooManyWaiting();

    // Wait in the lane, which calls `start` when it is this body's turn.
    const queue = `${bytes > ORDINARY_BODY_BYTES ? 'large' : 'ordinary'} ${this.#owner}`;
    await unlessEvicted(
      new Promise<void>((start) => {
        this.#queued = { queue, bytes, start };
        this.#lane.add(this.#queued);
      }),
    );

    // Phase 3.
    this.#claim.isPinned = true;
    return Buffer.concat(chunks);
  }

  /** Begins phase 4. Streaming may take long, so the body leaves the lane, where it would hold up others. */
  beginStreaming(): void {
    this.#claim.isPinned = false;
    this.#leaveQueue();
  }

  /** Counts more bytes that the request keeps in memory. */
  add(bytes: number): void {
    this.#heldBytes += bytes;
    this.#claim.resize(this.#heldBytes);
  }

  release(): void {
    this.#claim.release();
    this.#leaveQueue();
  }

  #leaveQueue(): void {
    if (this.#queued !== null) this.#lane.remove(this.#queued);
    this.#queued = null;
  }
}

const waitingBodies = new WeakMap<FastifyRequest, WaitingBody>();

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

/** Gives each request to these routes a `WaitingBody`. */
export function boundWaitingBodies(routes: FastifyInstance, owners: BodyOwners): void {
  const withCode = new Lane(WITH_CODE);
  const withUnknownCode = new Lane(WITHOUT_CODE);
  const withoutCode = new Lane(WITHOUT_CODE);

  routes.addHook('onRequest', async (request) => {
    const code = owners.codeOf(request);
    const owner = code === '' ? null : owners.ownerOf(code);
    if (owner !== null) {
      waitingBodies.set(request, new WaitingBody(withCode, owner, request, unreadBytes(request.raw)));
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
