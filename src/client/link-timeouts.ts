import type { ClientLimits } from './client-types.ts';

/**
 * How many round trips one step may take. Opening a WebSocket takes up to five: DNS, TCP, two for TLS, and
 * the upgrade. A long reply takes several too, because TCP starts slowly.
 */
const ROUND_TRIPS_PER_STEP = 6;

type Limits = Pick<ClientLimits, 'connectTimeoutMs' | 'silenceMs' | 'maxRoundTripMs'>;

/**
 * The client's two timeouts, which grow on a slow link. They follow the measured round trip, and not the
 * number of failures, so an outage does not slow down a later failover.
 */
export class LinkTimeouts {
  readonly #limits: Required<Limits>;
  /** The fastest exchange on the latest connection. A slower one may have waited for the cluster. */
  #roundTripMs = 0;
  /** When the exchange that is being measured began; null if there is none. */
  #startedAtMs: number | null = null;
  /** The connection attempts that have timed out since the last one that opened. */
  #timedOutAttempts = 0;

  constructor({ connectTimeoutMs, silenceMs, maxRoundTripMs = 0 }: Limits) {
    this.#limits = { connectTimeoutMs, silenceMs, maxRoundTripMs };
  }

  get roundTripMs(): number {
    return this.#roundTripMs;
  }

  /** How long to wait for a reply. */
  get silenceMs(): number {
    return Math.max(this.#limits.silenceMs, ROUND_TRIPS_PER_STEP * this.#roundTripMs);
  }

  /** Records the start of a connection attempt to one of `nodeCount` nodes. Returns how long it may take. */
  startAttempt(nodeCount: number, nowMs: number): number {
    const { connectTimeoutMs, maxRoundTripMs } = this.#limits;
    this.#startedAtMs = nowMs;

    // If all nodes time out, the link is either dead or slow, and one long attempt shows which. The others
    // stay short, to notice soon that a dead link is back. With three nodes, every fourth attempt is long,
    // so each node gets its turn.
    const isLong = this.#timedOutAttempts % (nodeCount + 1) === nodeCount;
    return Math.max(connectTimeoutMs, ROUND_TRIPS_PER_STEP * (isLong ? maxRoundTripMs : this.#roundTripMs));
  }

  attemptTimedOut(): void {
    this.#timedOutAttempts += 1;
  }

  /** Records that a connection has opened, and forgets the round trips of earlier ones. */
  opened(nowMs: number): void {
    this.#timedOutAttempts = 0;
    this.#roundTripMs = this.#limits.maxRoundTripMs;
    this.replied(nowMs);
  }

  /** Starts a measurement. No earlier request may be outstanding, or its reply would pass for a fast one. */
  requested(nowMs: number): void {
    this.#startedAtMs = nowMs;
  }

  replied(nowMs: number): void {
    if (this.#startedAtMs === null) return;
    this.#roundTripMs = Math.min(this.#roundTripMs, nowMs - this.#startedAtMs);
    this.#startedAtMs = null;
  }
}
