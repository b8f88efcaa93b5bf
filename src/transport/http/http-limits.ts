import { RecentMap } from '../../base/memory.ts';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import type { FastifyInstance } from 'fastify';
import { TokenBucket, type Pace } from '../pipe/rate-limits.ts';

/** How long somebody who was answered early may take to read it, and how much of what is still sent is read. */
const GRACE_MS = 2_000;
const GRACE_BYTES = 64 * 1_024;

/** Routes that take large bodies read them, and bound them, by themselves. */
const readOn = new WeakSet<IncomingMessage>();
export const readsOn = (request: IncomingMessage): void => void readOn.add(request);

/** Bounds how long, and how far, the bodies of requests are read. @param withinMs except uploads, to `/files`. */
export function boundBodies(app: FastifyInstance, withinMs: number): void {
  app.addHook('onRequest', async ({ raw, routeOptions }) => {
    if (!hasBody(raw) || routeOptions.url === '/files') return;
    const patience = setTimeout(() => raw.destroy(), withinMs);
    const over = (): void => clearTimeout(patience);
    raw.once('end', over).once('close', over);
  });
  // Without this, Node reads on to the end of whatever a refused caller sends.
  app.addHook('onSend', ({ raw }, reply, payload, done) => {
    const isRead = !hasBody(raw) || raw.complete || raw.readableEnded || readOn.has(raw);
    if (!isRead) reply.header('connection', 'close');
    if (isRead || (typeof payload !== 'string' && !Buffer.isBuffer(payload))) return done(null, payload);
    reply.header('content-length', Buffer.byteLength(payload));
    return done(null, Readable.from(thenWait(payload, raw), { objectMode: false }));
  });
}

/** What handlers may take of a turn of the event loop. */
const TURN_MS = 5;

/** Makes requests wait for a later turn once handlers have used up this one. Otherwise a node would handle all that arrive together without a break. */
export function takeTurns(app: FastifyInstance): void {
  let untilMs: number | null = null;
  const admit = (handle: () => void): void => {
    if (untilMs === null) {
      untilMs = performance.now() + TURN_MS;
      setImmediate(() => (untilMs = null));
    }
    if (performance.now() < untilMs) handle();
    else setImmediate(admit, handle);
  };
  app.addHook('preHandler', (_request, _reply, done) => admit(done));
}

const hasBody = ({ headers }: IncomingMessage): boolean =>
  (headers['content-length'] ?? '0') !== '0' || headers['transfer-encoding'] !== undefined;

/** If the connection were closed at once, many clients would report that instead of the answer. */
async function* thenWait(payload: string | Buffer, raw: IncomingMessage): AsyncGenerator<string | Buffer> {
  yield payload;
  await new Promise<void>((resolve) => {
    let bytes = 0;
    const over = (): void => {
      clearTimeout(patience);
      resolve();
    };
    const patience = setTimeout(over, GRACE_MS);
    raw.once('end', over).once('close', over).once('error', over);
    raw.on('data', (chunk: Buffer) => {
      bytes += chunk.byteLength;
      if (bytes > GRACE_BYTES) raw.pause();
    });
  });
}

/**
 * A limited number of places. While there are enough, each owner gets as many as it asks for. Then owners with the most places give some up, so one address
 * cannot keep out the others.
 */
export class FairPlaces<Holder> {
  readonly #most: number;
  readonly #byOwner = new Map<string, Set<Holder>>();
  #size = 0;

  constructor(most: number) {
    this.#most = most;
  }

  get isFull(): boolean {
    return this.#size >= this.#most;
  }

  /** How many places this owner has. */
  countOf(owner: string): number {
    return this.#byOwner.get(owner)?.size ?? 0;
  }

  take(owner: string, holder: Holder): void {
    const own = this.#byOwner.get(owner) ?? new Set();
    this.#byOwner.set(owner, own.add(holder));
    this.#size += 1;
  }

  /** Call this once for each place that was taken. */
  leave(owner: string, holder: Holder): void {
    const own = this.#byOwner.get(owner);
    if (own?.delete(holder) !== true) return;
    this.#size -= 1;
    if (own.size === 0) this.#byOwner.delete(owner);
  }

  /** The oldest place of the owner with the most places, and how many it has; undefined if all places are free. */
  nextToGo(): { readonly holder: Holder; readonly owner: string; readonly count: number } | undefined {
    let owner = '';
    let most: ReadonlySet<Holder> = new Set();
    for (const [one, own] of this.#byOwner) if (own.size > most.size) [owner, most] = [one, own];
    const [holder] = most;
    return holder === undefined ? undefined : { holder, owner, count: most.size };
  }
}

const MAX_KNOWN = 10_000;

/** Slows somebody down by a name, such as an address: so much at once, and then so much a second. Keeps a bounded number of names. */
export class Paces {
  readonly #pace: Pace;
  /** The most recent one is last. */
  readonly #known = new RecentMap<string, TokenBucket>(MAX_KNOWN);

  constructor(atOnce: number, aSecond: number) {
    this.#pace = { atOnce, perSecond: aSecond };
  }

  isTooFast(name: string, nowMs: number): boolean {
    return this.#known.get(name)?.isEmpty(nowMs) === true;
  }

  note(name: string, nowMs: number): void {
    const bucket = this.#known.get(name) ?? new TokenBucket(this.#pace, nowMs);
    bucket.take();
    this.#known.set(name, bucket);
  }

  /** What was noted does not count. */
  forgive(name: string): void {
    this.#known.get(name)?.take(-1);
  }
}
