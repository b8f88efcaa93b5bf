/*
 * Abuse protection for client connections. In this order: per-address quotas, the throttling of password
 * guesses, and counts of recent problems for warnings.
 */

import { BoundedCache } from '../../base/caches.ts';
import { MIB, MINUTE_MS } from '../../base/units.ts';
import { isOwnMachine } from '../../config/ip-address.ts';
import { TokenBucket, type RateLimit } from '../rate-limits.ts';
import type { PipeOptions } from './pipe-context.ts';

const SECONDS_PER_HOUR = 3_600;
/** The memory for all addresses' quotas. At 500 bytes each, it fits over 10,000. */
const MAX_QUOTA_BYTES = 5 * MIB;

/** The shared limits of all connections from one address: on commands, and on creating accounts. */
export interface Quota {
  readonly commands: TokenBucket;
  readonly accounts: TokenBucket;
}

/** Keeps one quota per address. A quota outlives its connections, so reconnecting does not reset it. */
export class AddressQuotas {
  readonly #commands: RateLimit;
  readonly #accounts: RateLimit;
  readonly #byAddress = new BoundedCache<string, Quota>('address quotas', MAX_QUOTA_BYTES, () => 500);

  constructor(options: PipeOptions) {
    this.#commands = {
      get perSecond() {
        return options.clientLimits.commandsPerSecond;
      },
      get atOnce() {
        return 2 * options.clientLimits.commandsPerSecond;
      },
    };
    this.#accounts = {
      get perSecond() {
        return options.clientLimits.accountsPerHour / SECONDS_PER_HOUR;
      },
      get atOnce() {
        return options.clientLimits.accountsPerHour;
      },
    };
  }

  /** Returns the address's quota, or null for loopback, which has none. */
  of(addressKey: string, nowMs: number): Quota | null {
    if (isOwnMachine(addressKey)) return null;
    const quota = this.#byAddress.get(addressKey) ?? {
      commands: new TokenBucket(this.#commands, nowMs),
      accounts: new TokenBucket(this.#accounts, nowMs),
    };
    this.#byAddress.set(addressKey, quota);
    return quota;
  }
}

/** The wait after a wrong password doubles from the first of these values up to the second. */
const FIRST_WAIT_MS = 1_000;
const LONGEST_WAIT_MS = 60_000;
/** Failures are forgotten after this time without a wrong password. */
const FORGOTTEN_AFTER_MS = 15 * MINUTE_MS;
/**
 * The memory for the records of wrong passwords. At 400 bytes each, it fits over 10,000. Passwords are
 * checked slowly, so an attacker needs minutes to evict a record by making that many others.
 */
const MAX_GUESSER_BYTES = 4 * MIB;

/** An address that has given wrong passwords for an account. */
interface Guesser {
  failures: number;
  lastMs: number;
}

/**
 * Slows down password guessing. Each wrong password doubles the wait before the next attempt. Failures are
 * counted per address and account, so an attacker cannot lock out an owner who connects from elsewhere. Keeps
 * a bounded number of entries.
 */
export class LoginThrottle {
  readonly #guessers = new BoundedCache<string, Guesser>('wrong passwords', MAX_GUESSER_BYTES, () => 400);
  readonly #options: Pick<PipeOptions, 'freeGuesses'>;

  constructor(options: Pick<PipeOptions, 'freeGuesses'>) {
    this.#options = options;
  }

  /** Returns how long this address must wait before it may try this account again; 0 if it may try now. */
  waitMs(addressKey: string, account: number, nowMs: number): number {
    const entry = this.#guessers.get(keyOf(addressKey, account));
    const { freeGuesses } = this.#options;
    if (entry === undefined || entry.failures < freeGuesses) return 0;
    if (nowMs - entry.lastMs >= FORGOTTEN_AFTER_MS) return 0;

    // With 5 free guesses, the fifth failure is followed by 1 s, the sixth by 2 s, and so on.
    const pauseMs = Math.min(
      LONGEST_WAIT_MS,
      FIRST_WAIT_MS * 2 ** Math.min(16, entry.failures - freeGuesses),
    );
    return Math.max(0, entry.lastMs + pauseMs - nowMs);
  }

  /** Records a wrong password. Returns the number of consecutive failures. */
  recordFailure(addressKey: string, account: number, nowMs: number): number {
    const key = keyOf(addressKey, account);
    const previous = this.#guessers.get(key);
    const isExpired = previous === undefined || nowMs - previous.lastMs >= FORGOTTEN_AFTER_MS;
    const failures = (isExpired ? 0 : previous.failures) + 1;
    this.#guessers.set(key, { failures, lastMs: nowMs });
    return failures;
  }

  recordSuccess(addressKey: string, account: number): void {
    this.#guessers.delete(keyOf(addressKey, account));
  }
}

const keyOf = (addressKey: string, account: number): string => `${account} ${addressKey}`;

/** Problems of clients that an operator should know about. */
export type Problem =
  /** A client connected when all slots were taken. */
  | 'crowded'
  /** Slow readers were disconnected because they held too much memory. */
  | 'slow-readers'
  /** An address in `trustedProxies` was refused because it sent no PROXY header. */
  | 'no-proxy-header'
  | 'wrong-password';

/** How many occurrences within one to two minutes trigger a warning. */
const WARNING_THRESHOLDS: Readonly<Record<Problem, number>> = {
  crowded: 1,
  'slow-readers': 1,
  'no-proxy-header': 1,
  'wrong-password': 100,
};
const WINDOW_MS = 60_000;

/** Counts problems in windows of a minute. Only the current window and the one before it count. */
export class Problems {
  #previousWindow = new Map<Problem, number>();
  #currentWindow = new Map<Problem, number>();
  #windowStartMs = 0;

  note(problem: Problem, nowMs: number): void {
    this.#advanceWindow(nowMs);
    this.#currentWindow.set(problem, (this.#currentWindow.get(problem) ?? 0) + 1);
  }

  has(problem: Problem, nowMs: number): boolean {
    this.#advanceWindow(nowMs);
    return (
      (this.#previousWindow.get(problem) ?? 0) + (this.#currentWindow.get(problem) ?? 0) >=
      WARNING_THRESHOLDS[problem]
    );
  }

  #advanceWindow(nowMs: number): void {
    const windows = Math.floor((nowMs - this.#windowStartMs) / WINDOW_MS);
    if (windows < 1) return;
    this.#previousWindow = windows === 1 ? this.#currentWindow : new Map();
    this.#currentWindow = new Map();
    this.#windowStartMs += windows * WINDOW_MS;
  }
}
