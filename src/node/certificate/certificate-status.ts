/* What a node reports about the cluster's certificate: its status, and warnings with their fixes. Pure. */

import { DAY_MS } from '../../base/units.ts';
import { EXPIRY_WARNING_MS } from '../../secrets/certificate.ts';
import { whyInvalid } from '../../secrets/site-certificate.ts';
import type { OrderFailureCause, SiteCertificateStatus } from '../../status/site-certificate-status.ts';
import type { CertificateRecord } from './record.ts';
import { currentCertificate, failureOf, needsOrder, renewalTime } from './schedule.ts';

const OVERDUE_MS = 3 * DAY_MS;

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
  const problem = certificate && whyInvalid(certificate, name, nowMs);
  const rejected = problem === null ? null : `the certificate ${problem}, so clients reject it`;
  if (source.kind === 'given')
    return rejected === null ? renewalFailure(record, name, nowMs) : `${rejected}. ${GIVE_ANOTHER}`;

  const failed = failedOrder(record, name, nowMs);
  return rejected === null ? failed : `${rejected}; ${failed ?? 'the leader is ordering a new one'}`;
}

function failedOrder(record: CertificateRecord, name: string, nowMs: number): string | null {
  const order = orderStatus(record, nowMs);
  if (order?.state !== 'failed') return null;

  const { cause, why, retryAt } = order;
  return `ordering a certificate for ${name} failed: ${why}. ${FIXES[cause](name)}. The next attempt is at ${retryAt}. To retry sooner: npx --no conclave https --accept-terms`;
}

/** The sentence for administrators, once waiting is unlikely to help; otherwise null. */
export function renewalFailure(record: CertificateRecord | null, name: string, nowMs: number): string | null {
  if (record === null) return null;

  const { source, certificate, attempts } = record;
  const expiry =
    certificate && `${nowMs < certificate.endsAtMs ? 'expires' : 'expired'} at ${iso(certificate.endsAtMs)}`;
  if (source.kind === 'given') {
    const warnAtMs =
      certificate && Math.max(certificate.endsAtMs - EXPIRY_WARNING_MS, renewalTime(certificate));
    return warnAtMs !== null && nowMs >= warnAtMs
      ? `the certificate for ${name} ${expiry}. ${GIVE_ANOTHER}`
      : null;
  }

  const current = currentCertificate(record);
  const dueAtMs = current === null ? attempts.sinceMs : renewalTime(current);
  if (dueAtMs === null) return null;

  // A short-lived certificate would expire within three days, so leave half of its time for the repair.
  const leftMs = certificate?.isForName === true ? certificate.endsAtMs - dueAtMs : 0;
  const patienceMs = leftMs > 0 ? Math.min(OVERDUE_MS, leftMs / 2) : OVERDUE_MS;
  if (nowMs < dueAtMs + patienceMs) return null;

  const state =
    certificate?.isForName === true
      ? `the certificate for ${name} ${expiry}, and was not renewed`
      : `${name} still has no certificate`;
  return `${state}; ${failedOrder(record, name, nowMs) ?? 'the leader is ordering one'}`;
}
