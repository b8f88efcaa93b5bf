import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import type { NodeId } from '../../base/ordered-log.ts';

/** A route on the peer port. */
export const RESETS_PATH = '/password-resets';

/** Each other node waits this much longer than the one before it, so that usually only one sends. */
const TAKE_OVER_AFTER_MS = 120_000;
const MAX_PENDING = 1_000;

const RequestSchema = z.object({
  id: z.uuid(),
  mail: z.string(),
  languages: z.string().optional(),
  /** The account's credential version at the time of the request. Nodes before 0.6.0 omit it. */
  credentialVersion: z.int().optional(),
});
const NoteSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('requested'), request: RequestSchema, afterMs: z.int().min(0).max(3_600_000) }),
  z.object({ kind: z.literal('finished'), id: z.uuid() }),
]);

/**
 * A request for a password reset link. It does not contain the link, because each node builds one with its
 * own URL.
 */
export type ResetRequest = z.output<typeof RequestSchema>;
type Note = z.output<typeof NoteSchema>;

/** The channel to the other nodes, outside the Raft log. */
export interface ResetPeers {
  others(): readonly NodeId[];
  send(to: NodeId, path: string, body: string): Promise<void>;
}

/**
 * Tracks the password links that no node has sent yet. The node that receives a request notifies its peers,
 * which send the link unless it is reported as sent. Requests stay out of the log, because anybody can make
 * them without an account.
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
   * The `requested` notes of each request, one per peer. A `finished` note waits for them, so that it never
   * arrives first.
   */
  readonly #announced = new Map<string, readonly Promise<unknown>[]>();

  constructor(peers: ResetPeers | undefined, takeOver: (request: ResetRequest) => void) {
    this.#peers = peers;
    this.#takeOver = takeOver;
  }

  has(id: string): boolean {
    return this.#pending.has(id);
  }

  /** Registers a request that this node received, and announces it to the peers. */
  begin(mail: string, languages?: string, credentialVersion?: number): ResetRequest {
    const request = { id: randomUUID(), mail, languages, credentialVersion };
    this.#pending.set(request.id, undefined);
    const notes = (this.#peers?.others() ?? []).map((to, rank) =>
      this.#notify(to, { kind: 'requested', request, afterMs: (rank + 1) * TAKE_OVER_AFTER_MS }),
    );
    this.#announced.set(request.id, notes);
    return request;
  }

  /** Ends a request on all nodes, because the link was sent or no node can send it. */
  finish(id: string): void {
    const announcements = this.#announced.get(id) ?? [];
    this.forget(id);
    for (const [rank, to] of (this.#peers?.others() ?? []).entries())
      void Promise.resolve(announcements[rank]).then(() => this.#notify(to, { kind: 'finished', id }));
  }

  /** Ends a request on this node only. */
  forget(id: string): void {
    clearTimeout(this.#pending.get(id));
    this.#pending.delete(id);
    this.#announced.delete(id);
  }

  /** Handles a note from a peer. */
  receive(body: string): void {
    const note = noteIn(body);
    if (note?.kind === 'finished') this.forget(note.id);
    if (note?.kind !== 'requested' || this.has(note.request.id) || this.#pending.size >= MAX_PENDING) return;
    const timer = setTimeout(() => this.#takeOver(note.request), note.afterMs).unref();
    this.#pending.set(note.request.id, timer);
  }

  /** Sends a note once. A node that is down or runs an earlier release misses it. */
  async #notify(to: NodeId, note: Note): Promise<void> {
    await this.#peers?.send(to, RESETS_PATH, JSON.stringify(note)).catch(() => undefined);
  }
}

function noteIn(body: string): Note | undefined {
  try {
    return NoteSchema.parse(JSON.parse(body));
  } catch {
    return undefined;
  }
}
