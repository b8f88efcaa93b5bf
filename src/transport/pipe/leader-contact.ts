/*
 * Detects that this node is cut off: it runs, but cannot serve. Knowing a leader does not show the opposite,
 * because a node whose own packets are dropped still hears the leader's heartbeats. So the node makes
 * linearizable reads, which need the leader, a majority, and the links in both directions.
 */

import { refusalText } from '../../chat/text/refusals.ts';
import type { OrderedLog } from '../../base/ordered-log.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';

const CHECK_EVERY_MS = 250;

/** Longer than an election with a split vote, and shorter than a command waits. By default, 3 seconds. */
export const cutOffAfterMs = ({ commandTimeoutMs, electionTimeoutMs }: ClusterConfig['timings']): number =>
  Math.max(5 * electionTimeoutMs, 0.6 * commandTimeoutMs);

interface Context {
  readonly log: Pick<OrderedLog, 'read'>;
  readonly clock: { nowMs(): number };
  readonly options: { readonly cutOffAfterMs: number };
}

export class LeaderContact {
  readonly #context: Context;
  #checkAtMs = 0;
  /**
   * The time since a read last succeeded. Each check adds one interval, however late it runs, because the
   * replies to a process that was paused may be waiting in its sockets.
   */
  #lostForMs = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Whether reads have failed for longer than an election takes. */
  get isLost(): boolean {
    return this.#lostForMs > this.#context.options.cutOffAfterMs;
  }

  /** Whether half of that time is over. A proxy should know early, because it waits for several checks. */
  get isInDoubt(): boolean {
    return this.#lostForMs > this.#context.options.cutOffAfterMs / 2;
  }

  /** Why a client is refused while the contact is lost. */
  get refusal(): string {
    return refusalText('no-leader', { limit: Math.ceil(this.#context.options.cutOffAfterMs / 1_000) });
  }

  /** Starts a read if one is due. It does not wait for the previous one, which may have been dropped. */
  poll(): void {
    const nowMs = this.#context.clock.nowMs();
    if (nowMs < this.#checkAtMs) return;

    // Polls come at their own pace, so a check that is a little late does not delay the next.
    this.#checkAtMs = Math.max(this.#checkAtMs, nowMs - CHECK_EVERY_MS / 2) + CHECK_EVERY_MS;
    this.#lostForMs += CHECK_EVERY_MS;
    this.#context.log.read();
  }

  /** Called when any read or command of this node has succeeded. */
  confirm(): void {
    this.#lostForMs = 0;
  }
}
