/*
 * Detects that this node is cut off: it runs, but cannot serve. Knowing a leader does not show the opposite,
 * because a node whose own packets are dropped still hears the leader's heartbeats. So the node makes
 * linearizable reads, which need the leader, a majority, and the links in both directions.
 */

import { refusalText } from '../../chat/text/refusals.ts';
import type { OrderedLog } from '../../base/ordered-log.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';

/** The checks within `cutOffAfterMs`. Slower timings thus also make an idle node check less often. */
const CHECKS = 6;

/** Longer than an election with a split vote, and shorter than a command waits. By default, 3 seconds. */
export const cutOffAfterMs = ({ commandTimeoutMs, electionTimeoutMs }: ClusterConfig['timings']): number =>
  Math.max(5 * electionTimeoutMs, 0.6 * commandTimeoutMs);

interface Context {
  readonly log: Pick<OrderedLog, 'read'>;
  readonly clock: { nowMs(): number };
  readonly options: { readonly cutOffAfterMs: number };
  readonly isDiskStalled?: () => boolean;
}

export class LeaderContact {
  readonly #context: Context;
  #checkAtMs = 0;
  /**
   * The checks since the last success. They are counted instead of the time, because the replies to a process
   * that was paused may be waiting in its sockets.
   */
  #unansweredChecks = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * Whether reads have failed for longer than an election takes. A disk that hangs counts too, because reads
   * in an idle chat succeed without it.
   */
  get isLost(): boolean {
    return this.#unansweredChecks > CHECKS || this.#context.isDiskStalled?.() === true;
  }

  /** Whether half of that time is over. A proxy should know early, because it waits for several checks. */
  get isInDoubt(): boolean {
    return this.#unansweredChecks > CHECKS / 2;
  }

  /** Why a client is refused while the contact is lost. */
  get refusal(): string {
    return refusalText('no-leader', { limit: Math.ceil(this.#context.options.cutOffAfterMs / 1_000) });
  }

  /** Starts a read if one is due. It does not wait for the previous one, which may have been dropped. */
  poll(): void {
    const { clock, log, options } = this.#context;
    const isDue = clock.nowMs() >= this.#checkAtMs;

    if (isDue) {
      // Polls come at their own pace, so a check that is a little late does not delay the next.
      const intervalMs = options.cutOffAfterMs / CHECKS;
      this.#checkAtMs = Math.max(this.#checkAtMs, clock.nowMs() - intervalMs / 2) + intervalMs;
      this.#unansweredChecks += 1;
    }

    // A node in doubt reads at every poll, so that it serves again as soon as it can.
    if (isDue || this.isInDoubt) log.read();
  }

  /** Called when any read or command of this node has succeeded. */
  confirm(): void {
    this.#unansweredChecks = 0;
  }
}
