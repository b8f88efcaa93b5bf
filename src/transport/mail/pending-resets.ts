import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import type { QueueMeter } from '../../base/meters.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import { HOUR_MS, MIB } from '../../base/units.ts';
import { WorkLimit } from '../../base/work-limit.ts';

/** The HTTP path on the peer port at which nodes exchange these messages. */
export const RESETS_PATH = '/password-resets';

/** Each other node waits this much longer than the one before it, so that usually only one sends. */
const TAKE_OVER_AFTER_MS = 120_000;
/** The bound for the requests of peers, and the memory of one with its timer. */
const MAX_STANDBY_BYTES = 2 * MIB;
const REQUEST_BYTES = 2_000;
/** The limits for unacknowledged messages, in total and per peer (the "owner"). Each holds a connection. */
const MESSAGES_IN_PROGRESS = { bytesEach: 64 * 1_024, max: 256, maxPerOwner: 64 };

const RequestSchema = z.object({
  id: z.uuid(),
  mail: z.string(),
  languages: z.string().optional(),
  /** The account's credential version at the time of the request. */
  credentialVersion: z.int(),
});
const PeerMessageSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('requested'), request: RequestSchema, afterMs: z.int().min(0).max(HOUR_MS) }),
  z.object({ kind: z.literal('finished'), id: z.uuid() }),
]);

/**
 * A request for a password reset link. It does not contain the link, because each node builds one with its
 * own URL.
 */
export type ResetRequest = z.output<typeof RequestSchema>;
type PeerMessage = z.output<typeof PeerMessageSchema>;

/** The channel to the other nodes, outside the Raft log. */
export interface ResetPeers {
  others(): readonly NodeId[];
  send(to: NodeId, path: string, body: string): Promise<void>;
}

/**
 * Tracks the password reset links that no node has emailed yet. The node that receives a request announces it
 * to its peers. Each of them takes over after a delay, unless the request is reported as finished. Requests
 * stay out of the Raft log, because anybody can make them without an account.
 */
export class PendingResets {
  readonly #peers: ResetPeers | undefined;
  readonly #takeOver: (request: ResetRequest) => void;
  /**
   * The pending requests by ID. A request from a peer has the timer after which this node sends the link
   * itself.
   */
  readonly #pending = new Map<string, NodeJS.Timeout | undefined>();
  /**
   * For each request, the sending of its `requested` messages, one per peer. A `finished` message waits for
   * them, so that it never arrives first.
   */
  readonly #announced = new Map<string, readonly Promise<unknown>[]>();
  readonly #messages = new WorkLimit(MESSAGES_IN_PROGRESS);
  #droppedCount = 0;

  constructor(peers: ResetPeers | undefined, takeOver: (request: ResetRequest) => void) {
    this.#peers = peers;
    this.#takeOver = takeOver;
  }

  /**
   * The memory of the peers' requests: all pending ones, except those that this node announced itself. The
   * queue of emails counts the latter.
   */
  get meter(): QueueMeter {
    const bytes = (this.#pending.size - this.#announced.size) * REQUEST_BYTES;
    return { bytes, limitBytes: MAX_STANDBY_BYTES, dropped: this.#droppedCount };
  }

  /** The messages that peers have not acknowledged yet. */
  get messagesMeter(): QueueMeter {
    return this.#messages.meter;
  }

  has(id: string): boolean {
    return this.#pending.has(id);
  }

  /** Registers a request that this node received, and announces it to the peers. */
  begin(mail: string, languages: string | undefined, credentialVersion: number): ResetRequest {
    const request = { id: randomUUID(), mail, languages, credentialVersion };
    this.#pending.set(request.id, undefined);

    const announcements = (this.#peers?.others() ?? []).map((to, peerIndex) =>
      this.#notify(to, { kind: 'requested', request, afterMs: (peerIndex + 1) * TAKE_OVER_AFTER_MS }),
    );
    this.#announced.set(request.id, announcements);
    return request;
  }

  /** Ends a request on all nodes, because the link was sent or no node can send it. */
  finish(id: string): void {
    const announcements = this.#announced.get(id) ?? [];
    this.forget(id);
    for (const [peerIndex, to] of (this.#peers?.others() ?? []).entries())
      void Promise.resolve(announcements[peerIndex]).then(() => this.#notify(to, { kind: 'finished', id }));
  }

  /** Ends a request on this node only. */
  forget(id: string): void {
    clearTimeout(this.#pending.get(id));
    this.#pending.delete(id);
    this.#announced.delete(id);
  }

  /** Handles a message from a peer. */
  receive(body: string): void {
    const message = parseMessage(body);
    if (message?.kind === 'finished') this.forget(message.id);
    if (message?.kind !== 'requested' || this.has(message.request.id)) return;

    if (this.meter.bytes + REQUEST_BYTES > MAX_STANDBY_BYTES) {
      this.#droppedCount += 1;
      return;
    }

    const timer = setTimeout(() => this.#takeOver(message.request), message.afterMs).unref();
    this.#pending.set(message.request.id, timer);
  }

  /** Sends a message once. A node misses it if it is down or hangs. */
  async #notify(to: NodeId, message: PeerMessage): Promise<void> {
    const send = async () => this.#peers?.send(to, RESETS_PATH, JSON.stringify(message));
    await this.#messages.run(to, send)?.catch(() => undefined);
  }
}

function parseMessage(body: string): PeerMessage | undefined {
  try {
    return PeerMessageSchema.parse(JSON.parse(body));
  } catch {
    return undefined;
  }
}
