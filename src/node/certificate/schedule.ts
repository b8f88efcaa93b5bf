/*
 * When the cluster orders a certificate, and how an order changes the record's `attempts`. Pure. Let's
 * Encrypt allows five failed validations an hour, and five certificates for the same name a week.
 */

import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../base/units.ts';
import type { OrderFailure } from '../../transport/acme/order-failure.ts';
import type { Attempts, CertificateRecord, HeldCertificate } from './record.ts';

/** No other order begins for this long, even if the node that began this one has died. */
export const ORDER_TIMEOUT_MS = 90_000;

/** The waits after the first failures in a row. Later ones are an hour. */
const FIRST_WAITS_MS = [1, 5, 15, 45].map((minutes) => minutes * MINUTE_MS);
/** After this many issued certificates that were lost or unusable, each order waits for days. */
const MAX_QUICK_ISSUES = 3;
const WAIT_AFTER_ISSUES_MS = 3 * DAY_MS;
/** The longest of Let's Encrypt's limits lasts a week. */
const MAX_RETRY_AFTER_MS = 7 * DAY_MS;

export const NO_ATTEMPTS: Attempts = {
  revision: 0,
  count: 0,
  issued: 0,
  sinceMs: null,
  atMs: 0,
  retryAtMs: 0,
  notBeforeMs: 0,
  last: { kind: 'none' },
};

/** The time at which a third of the lifetime remains. */
export const renewalTime = ({
  startsAtMs,
  endsAtMs,
}: Pick<HeldCertificate, 'startsAtMs' | 'endsAtMs'>): number => endsAtMs - (endsAtMs - startsAtMs) / 3;

/** The record's certificate, if it is for the site's name and comes from the present source. */
export const currentCertificate = ({ generation, certificate }: CertificateRecord): HeldCertificate | null =>
  certificate?.isForName === true && certificate.generation >= generation ? certificate : null;

/** Whether the authority owes the cluster a certificate. */
export function needsOrder(record: CertificateRecord, nowMs: number): boolean {
  const current = currentCertificate(record);
  return record.source.kind === 'acme' && (current === null || nowMs >= renewalTime(current));
}

export function mayOrder(record: CertificateRecord, nowMs: number): boolean {
  const { atMs, retryAtMs } = record.attempts;
  // A clock that was far ahead has been corrected. Its back-off could outlast the certificate.
  const isFromFuture = atMs > nowMs + HOUR_MS;
  return needsOrder(record, nowMs) && (nowMs >= retryAtMs || isFromFuture);
}

const waitMs = ({ count, issued }: Pick<Attempts, 'count' | 'issued'>): number =>
  issued >= MAX_QUICK_ISSUES ? WAIT_AFTER_ISSUES_MS : (FIRST_WAITS_MS[count - 1] ?? HOUR_MS);

const revised = (attempts: Attempts, changes: Partial<Attempts>): Attempts => ({
  ...attempts,
  ...changes,
  revision: attempts.revision + 1,
});

/** An order begins. Its back-off is set now, so that it also holds after a crash. */
export function afterBegin(attempts: Attempts, nowMs: number): Attempts {
  const count = attempts.count + 1;
  return revised(attempts, {
    count,
    sinceMs: attempts.sinceMs ?? nowMs,
    atMs: nowMs,
    retryAtMs: nowMs + Math.max(ORDER_TIMEOUT_MS, waitMs({ ...attempts, count })),
    last: { kind: 'running' },
  });
}

/** The authority has agreed to issue a certificate, which has yet to be fetched and checked. */
export function afterIssue(attempts: Attempts): Attempts {
  const issued = attempts.issued + 1;
  const retryAtMs = Math.max(attempts.retryAtMs, attempts.atMs + waitMs({ ...attempts, issued }));
  return revised(attempts, { issued, retryAtMs });
}

export function afterFailure(attempts: Attempts, failure: OrderFailure, nowMs: number): Attempts {
  const { cause, why, retryAfterMs = 0 } = failure;
  const notBeforeMs = nowMs + Math.min(retryAfterMs, MAX_RETRY_AFTER_MS);
  return revised(attempts, {
    atMs: nowMs,
    notBeforeMs,
    retryAtMs: Math.max(notBeforeMs, nowMs + waitMs(attempts)),
    last: { kind: 'failed', cause, why },
  });
}

export const afterSuccess = ({ revision }: Attempts): Attempts => ({
  ...NO_ATTEMPTS,
  revision: revision + 1,
});

/** An operator asks for another order now. The count stays, so the wait after that order is no shorter. */
export function afterRetryRequest(attempts: Attempts, nowMs: number): Attempts {
  if (nowMs < attempts.notBeforeMs || failureOf(attempts, nowMs) === null) return attempts;
  return revised(attempts, { retryAtMs: 0, last: { kind: 'none' } });
}

/** The time for the result of an order to reach all nodes, or for the next leader to begin its own. */
const RESULT_DELAY_MS = 15_000;

/** Why the last order has failed; null if it has not, or is still running. */
export function failureOf({ last, atMs }: Attempts, nowMs: number): OrderFailure | null {
  if (last.kind === 'failed') return last;

  const isAbandoned = last.kind === 'running' && nowMs > atMs + ORDER_TIMEOUT_MS + RESULT_DELAY_MS;
  return isAbandoned ? { cause: 'authority', why: 'the node that ordered stopped before the answer' } : null;
}
