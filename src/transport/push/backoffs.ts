/*
 * Remembers which subscriptions and push services get no requests for a while. A failure pauses only its
 * subscription, unless it shows that the whole service is down. A service is identified by its origin.
 */

import { BoundedCache } from '../../base/caches.ts';
import { MIB } from '../../base/units.ts';
import type { AccountIndex } from '../../chat/ids.ts';
import type { Subscription } from '../../chat/state/settings-and-hooks.ts';

/** A service counts as hung once it has left the requests for this many accounts in a row unanswered. */
const SILENT_ACCOUNTS = 8;

export class Backoffs {
  /**
   * The end of each pause. A service's is stored under its origin. A subscription's is stored under its
   * address, in its account's share of the cache, so that one account cannot evict everybody's entries.
   */
  readonly #untilMs = new BoundedCache<string, number>(
    'push backoffs',
    2 * MIB,
    (_, key) => 200 + key.length,
  );
  /** For each origin, the accounts whose requests went unanswered since the service last responded. */
  readonly #unanswered = new BoundedCache<string, readonly AccountIndex[]>(
    'silent push services',
    2 ** 16,
    (_, origin) => 300 + origin.length,
  );

  /** How long this subscription still gets no requests; 0 if it is not paused. */
  remainingMs(origin: string, { address, account }: Subscription): number {
    const untilMs = Math.max(this.#untilMs.get(origin) ?? 0, this.#untilMs.get(address, account) ?? 0);
    return Math.max(0, untilMs - performance.now());
  }

  pauseSubscription({ address, account }: Subscription, ms: number): void {
    this.#untilMs.set(address, performance.now() + ms, account);
  }

  /** Without this pause, a node that has no internet access would wait in vain for each notification. */
  pauseService(origin: string, ms: number): void {
    this.#untilMs.set(origin, performance.now() + ms);
  }

  onAnswer(origin: string): void {
    this.#unanswered.delete(origin);
  }

  /** Pauses a subscription whose request got no response, and its service too if that seems to hang. */
  onNoAnswer(origin: string, subscription: Subscription, ms: number): void {
    this.pauseSubscription(subscription, ms);

    // Accounts are counted instead of requests, so that one user's subscriptions cannot pause a service.
    const others = (this.#unanswered.get(origin) ?? []).filter((it) => it !== subscription.account);
    const accounts = [...others, subscription.account].slice(-SILENT_ACCOUNTS);
    this.#unanswered.set(origin, accounts);
    if (accounts.length === SILENT_ACCOUNTS) this.pauseService(origin, ms);
  }
}
