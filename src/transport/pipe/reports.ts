/* The events of the security log, and their rate limits. `node/monitoring/security-log.ts` writes them. */

import type { AccountEvent } from '../../chat/views/chat-views.ts';
import { KeyedRateLimiter } from '../rate-limits.ts';
import type { Connection } from './connection.ts';

/** Events that an operator, or a program that bans addresses, should find in the log. */
export type Report =
  /**
   * `account` is the ID, or null if no such account exists, because the typed text may have been a password.
   * `failures` counts consecutive failures for this account and address.
   */
  | {
      readonly kind: 'login-failed';
      readonly address: string;
      readonly account: string | null;
      readonly failures: number;
    }
  | { readonly kind: 'connection-refused'; readonly address: string; readonly why: string }
  /** `address` is null if no client's connection sent the command, as for an operator's. */
  | (AccountEvent & { readonly address: string | null; readonly isIrc: boolean });

/** `unwritten` is the number of reports suppressed since the last one. */
export type Reporter = (report: Report, unwritten: number) => void;

/** Above this rate, reports are counted but not written, so that attackers cannot fill the disk. */
const REPORTS_PER_SECOND = 20;

/** Account events of one kind also have a burst, because a whole team may log in at once. */
const ACCOUNT_EVENTS_AT_ONCE = 2_000;
/** One account's part of that, so that its flood does not hide the events of others. */
const ONE_ACCOUNT = { atOnce: 30, perSecond: 0.1 };

/** Passes reports on, at a limited rate. */
export class Reports {
  readonly #reporter: Reporter;
  #second = Number.NEGATIVE_INFINITY;
  #written = 0;
  #suppressed = 0;

  // Each kind of account event has its own limits, so a flood of logins hides no change of a password.
  readonly #byKind = new KeyedRateLimiter(ACCOUNT_EVENTS_AT_ONCE, REPORTS_PER_SECOND);
  readonly #byAccount = new KeyedRateLimiter(ONE_ACCOUNT.atOnce, ONE_ACCOUNT.perSecond);
  readonly #suppressedByKind = new Map<AccountEvent['kind'], number>();

  constructor(reporter: Reporter) {
    this.#reporter = reporter;
  }

  loginFailed({ address }: Connection, account: string | null, failures: number, nowMs: number): void {
    this.#report({ kind: 'login-failed', address, account, failures }, nowMs);
  }

  connectionRefused(address: string, why: string, nowMs: number): void {
    this.#report({ kind: 'connection-refused', address, why }, nowMs);
  }

  accountEvent(event: AccountEvent, connection: Connection | undefined, nowMs: number): void {
    const { kind, name } = event;
    const accountKey = `${kind} ${name}`;
    const suppressed = this.#suppressedByKind.get(kind) ?? 0;
    if (this.#byAccount.isLimited(accountKey, nowMs) || this.#byKind.isLimited(kind, nowMs)) {
      this.#suppressedByKind.set(kind, suppressed + 1);
      return;
    }

    this.#byAccount.consume(accountKey, nowMs);
    this.#byKind.consume(kind, nowMs);
    this.#suppressedByKind.delete(kind);

    const isIrc = connection?.listener.by === 'irc';
    this.#reporter({ ...event, address: connection?.address ?? null, isIrc }, suppressed);
  }

  #report(report: Report, nowMs: number): void {
    const second = Math.floor(nowMs / 1_000);
    if (second !== this.#second) this.#written = 0;
    this.#second = second;

    if (this.#written >= REPORTS_PER_SECOND) {
      this.#suppressed += 1;
      return;
    }

    this.#written += 1;
    this.#reporter(report, this.#suppressed);
    this.#suppressed = 0;
  }
}
