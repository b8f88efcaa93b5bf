/* What a node reports about the cluster's certificate: its status, and warnings with their fixes. Pure. */

import { DAY_MS } from '../../base/units.ts';
import { EXPIRY_WARNING_MS } from '../../secrets/certificate.ts';
import { whyInvalid } from '../../secrets/site-certificate.ts';
import type { OrderFailureCause, SiteCertificateStatus } from '../../status/site-certificate-status.ts';
import type { CertificateRecord, HeldCertificate } from './record.ts';
import { currentCertificate, failureOf, needsOrder, renewalTime } from './schedule.ts';

const ALARM_DELAY_MS = 3 * DAY_MS;

const GIVE_ANOTHER = 'Replace it: npx --no conclave https --cert FILE --key FILE';

const FIXES: Readonly<Record<OrderFailureCause, (name: string) => string>> = {
  dns: (name) => `Check the DNS records of ${name}`,
  'port-80': (name) =>
    `Check that ${name} resolves to this cluster, and that the authority can reach port 80`,
  authority: () => 'Check the authority, and that the nodes can reach it',
};

const iso = (timeMs: number): string => new Date(timeMs).toISOString();

export function siteCertificateStatus(
  record: CertificateRecord | null,
  name: string,
  nowMs: number,
): SiteCertificateStatus {
  if (record === null) return { source: 'none', fingerprint: null, isValid: false, order: null };

  const { source, certificate } = record;
  return {
    source: source.kind,
    ...(source.kind === 'acme' && { directory: source.directory }),
    fingerprint: certificate?.fingerprint ?? null,
    isValid: certificate !== null && whyInvalid(certificate, name, nowMs) === null,
    order: orderStatus(record, nowMs),
  };
}

function orderStatus(record: CertificateRecord, nowMs: number): SiteCertificateStatus['order'] {
  if (!needsOrder(record, nowMs)) return null;

  // An order that is due counts as running, because the leader begins it within a second.
  const failure = failureOf(record.attempts, nowMs);
  if (failure === null) return { state: 'running' };

  const { atMs, retryAtMs } = record.attempts;
  return { state: 'failed', cause: failure.cause, why: failure.why, at: iso(atMs), retryAt: iso(retryAtMs) };
}

/** The warning about the most urgent problem; null if there is none. */
export function certificateWarning(
  record: CertificateRecord | null,
  name: string,
  nowMs: number,
): string | null {
  if (record === null)
    return `${name} has no certificate, so clients cannot connect. Order one: npx --no conclave https --accept-terms. Or give your own, with --cert FILE --key FILE`;

  const { source, certificate } = record;
  const isGiven = source.kind === 'given';
  const problem = certificate === null ? null : whyInvalid(certificate, name, nowMs);
  if (problem === null) return isGiven ? givenExpiry(record, name, nowMs) : failedOrder(record, name, nowMs);

  const rejected = `the certificate ${problem}, so clients reject it`;
  if (isGiven) return `${rejected}. ${GIVE_ANOTHER}`;
  return `${rejected}; ${failedOrder(record, name, nowMs) ?? 'the leader is ordering a new one'}`;
}

function failedOrder(record: CertificateRecord, name: string, nowMs: number): string | null {
  const order = orderStatus(record, nowMs);
  if (order?.state !== 'failed') return null;

  const { cause, why, retryAt } = order;
  return `ordering a certificate for ${name} failed: ${why}. ${FIXES[cause](name)}. The next attempt is at ${retryAt}. To retry sooner: npx --no conclave https --accept-terms`;
}

/** The text of the alarm that administrators get once waiting is unlikely to help; otherwise null. */
export function renewalFailure(record: CertificateRecord | null, name: string, nowMs: number): string | null {
  if (record === null) return null;
  return record.source.kind === 'given'
    ? givenExpiry(record, name, nowMs)
    : overdueOrder(record, name, nowMs);
}

/** Warns before a certificate that an operator has supplied expires, because the cluster cannot renew it. */
function givenExpiry({ certificate }: CertificateRecord, name: string, nowMs: number): string | null {
  if (certificate === null) return null;

  const warnAtMs = Math.max(certificate.endsAtMs - EXPIRY_WARNING_MS, renewalTime(certificate));
  return nowMs >= warnAtMs ? `${expiryOf(certificate, name, nowMs)}. ${GIVE_ANOTHER}` : null;
}

function overdueOrder(record: CertificateRecord, name: string, nowMs: number): string | null {
  const current = currentCertificate(record);
  const dueAtMs = current === null ? record.attempts.sinceMs : renewalTime(current);
  if (dueAtMs === null) return null;

  // The alarm normally waits three days, but a short-lived certificate may expire sooner. So it waits at most
  // half of the time that is left. If renewal is due two days before expiry, the alarm comes after one day.
  const inUse = record.certificate?.isForName === true ? record.certificate : null;
  const leftMs = inUse === null ? 0 : inUse.endsAtMs - dueAtMs;
  const delayMs = leftMs > 0 ? Math.min(ALARM_DELAY_MS, leftMs / 2) : ALARM_DELAY_MS;
  if (nowMs < dueAtMs + delayMs) return null;

  const order = failedOrder(record, name, nowMs) ?? 'the leader is ordering one';
  if (inUse === null) return `${name} still has no certificate; ${order}`;
  return `${expiryOf(inUse, name, nowMs)}, and was not renewed; ${order}`;
}

const expiryOf = ({ endsAtMs }: HeldCertificate, name: string, nowMs: number): string =>
  `the certificate for ${name} ${nowMs < endsAtMs ? 'expires' : 'expired'} at ${iso(endsAtMs)}`;
