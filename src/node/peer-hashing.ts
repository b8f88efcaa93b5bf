/*
 * Shares password hashing (scrypt) between nodes. A node with a queue of passwords borrows idle threads of
 * the other nodes. It sends a password and a salt, and gets the derived key back. Every response also offers
 * a number of threads. The comparison, the throttle and the login stay with the node that the client is
 * connected to. Requests only travel on encrypted connections.
 */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import type { NodeId } from '../base/ordered-log.ts';
import { HASH_BYTES, SCRYPT_COST } from '../transport/pipe/passwords/password-hasher.ts';
import type { OnKey, RemoteThreads, ScryptJob, ScryptPool } from '../transport/pipe/passwords/scrypt-pool.ts';
import { otherMembers } from './members.ts';
import type { NodeFiles } from './node-files.ts';
import type { Replication } from './replication.ts';

/** A route on the peer port. */
const SCRYPT_PATH = '/scrypt';

/** A node is sent passwords only for this long after it has offered threads. */
const OFFER_VALID_MS = 5_000;
/** The time between two requests for an offer. */
const PROBE_EVERY_MS = 1_000;
const MAX_OFFERED_THREADS = 64;

/** A request without a job only asks how many threads the node offers. */
const HashRequest = z.object({
  job: z.object({ password: z.string(), salt: z.base64(), cost: z.unknown() }).optional(),
});
/** `key` is missing if the job was declined. */
const HashResponse = z.object({ threads: z.int().min(0), key: z.base64().optional() });
type HashResponse = z.infer<typeof HashResponse>;

/** Offers this node's idle threads to the other nodes, and lets it use theirs. */
export function sharePasswordHashing(self: NodeId, { node, scrypt }: Replication, files: NodeFiles): void {
  files.peerServer.confidentialHandlers.set(SCRYPT_PATH, (body) => hashForPeer(scrypt, body));
  scrypt.remote = new PeerThreads({
    others: () => otherMembers(node, self),
    send: (to, body) => files.peers.requestConfidential(to, SCRYPT_PATH, body),
    nowMs: () => performance.now(),
  });
}

/**
 * Handles another node's request, and rejects if it is malformed. Declines a job whose scrypt cost differs
 * from this version's, to bound its time and memory.
 */
export async function hashForPeer(pool: ScryptPool, body: string): Promise<string> {
  const { job } = HashRequest.parse(JSON.parse(body));

  // The key is null if there is no job, the job is declined, or the pool cannot take it.
  const key = await new Promise<Buffer | null>((resolve) => {
    if (job === undefined || !isDeepStrictEqual(job.cost, SCRYPT_COST)) return resolve(null);
    const salt = Buffer.from(job.salt, 'base64');
    if (!pool.runForPeer({ password: job.password, salt, keyBytes: HASH_BYTES, cost: SCRYPT_COST }, resolve))
      resolve(null);
  });

  return JSON.stringify({ threads: pool.spareThreads, key: key?.toString('base64') } satisfies HashResponse);
}

interface PeerThreadsOptions {
  readonly others: () => readonly NodeId[];
  /**
   * Calls `hashForPeer` on a node. Rejects if the node is down, is too old, or has no encrypted connection.
   */
  readonly send: (node: NodeId, body: string) => Promise<string>;
  readonly nowMs: () => number;
}

interface Peer {
  readonly id: NodeId;
  /** The number of threads in its last offer. */
  offered: number;
  offeredAtMs: number;
  /** Requests that are not answered yet. */
  pending: number;
}

/** The threads that other nodes offer. Sends nothing while no password waits. */
export class PeerThreads implements RemoteThreads {
  readonly #options: PeerThreadsOptions;
  #peers: readonly Peer[] = [];
  #probedAtMs = -Infinity;

  constructor(options: PeerThreadsOptions) {
    this.#options = options;
  }

  /** Returns how many remote threads are available, and asks for new offers if that is due. */
  count(): number {
    this.#probe();
    return this.#peers.reduce((sum, peer) => sum + this.#threadsOf(peer), 0);
  }

  /**
   * Sends a job to a node with a free thread. Returns false if none can take it. Other nodes compute only
   * keys of the standard length and cost.
   */
  run({ password, salt, keyBytes, cost }: ScryptJob, done: OnKey): boolean {
    if (keyBytes !== HASH_BYTES || !isDeepStrictEqual(cost, SCRYPT_COST)) return false;

    const peer = this.#peers.find((it) => it.pending < this.#threadsOf(it));
    if (peer === undefined) return false;
    void this.#request(peer, { job: { password, salt: salt.toString('base64'), cost } }).then(done);
    return true;
  }

  #threadsOf({ offered, offeredAtMs }: Peer): number {
    return this.#options.nowMs() - offeredAtMs < OFFER_VALID_MS ? offered : 0;
  }

  /** Refreshes the list of peers, and requests an offer from each idle one that has no valid offer. */
  #probe(): void {
    const nowMs = this.#options.nowMs();
    if (nowMs - this.#probedAtMs < PROBE_EVERY_MS) return;
    this.#probedAtMs = nowMs;

    this.#peers = this.#options
      .others()
      .map((id) => this.#peers.find((it) => it.id === id) ?? { id, offered: 0, offeredAtMs: 0, pending: 0 });
    for (const peer of this.#peers)
      if (peer.pending === 0 && this.#threadsOf(peer) === 0) void this.#request(peer, {});
  }

  /**
   * Resolves with the key, or with null. A node that fails or declines a job gets no other until it makes a
   * new offer.
   */
  async #request(peer: Peer, request: z.infer<typeof HashRequest>): Promise<Buffer | null> {
    peer.pending += 1;
    const response = await this.#options
      .send(peer.id, JSON.stringify(request))
      .then((text) => HashResponse.parse(JSON.parse(text)))
      .catch((): HashResponse => ({ threads: 0 }));

    const key = Buffer.from(response.key ?? '', 'base64');
    const hasKey = key.length === HASH_BYTES;

    peer.pending -= 1;
    peer.offeredAtMs = this.#options.nowMs();
    const hasFailedJob = request.job !== undefined && !hasKey;
    peer.offered = hasFailedJob ? 0 : Math.min(response.threads, MAX_OFFERED_THREADS);
    return hasKey ? key : null;
  }
}
