/*
 * Handles an operator's choice of where the cluster's certificate comes from: an ACME authority, or a given
 * file. The choice goes into the record that all nodes share (`record.ts`). Each new choice has a higher
 * `generation`, and the highest wins.
 */

import { SiteCertificateError, checkSiteCertificate } from '../../secrets/site-certificate.ts';
import { newPrivateKey } from '../../transport/acme/account-key.ts';
import type { AdminReply } from '../../transport/http/admin/admin-replies.ts';
import type { SourceRequest } from '../../transport/http/admin/certificate-route.ts';
import type { CertificateRecord } from './record.ts';
import { NO_ATTEMPTS, afterRetryRequest, failureOf, needsOrder } from './schedule.ts';
import type { SharedRecord } from './shared-record.ts';

const NO_MAJORITY: AdminReply = {
  code: 'refused',
  message:
    'Nothing was done: the node could not reach a majority of nodes that run with the key site. To see why: npx --no conclave status',
};
const NOT_STORED: AdminReply = {
  code: 'unknown',
  message:
    'No majority of the nodes has saved this yet. It may still take effect. Check their disks, and retry.',
};
const OVERTAKEN: AdminReply = {
  code: 'refused',
  message: 'Another request has changed the certificate at the same time. Check it: npx --no conclave status',
};

/** Any node can do this. It replies `done` once a majority has saved the change. */
export async function chooseSource(
  shared: SharedRecord,
  request: SourceRequest,
  { name, nowMs }: { readonly name: string; readonly nowMs: () => number },
): Promise<AdminReply> {
  // Hear from a majority first, so that the new generation is higher than any that a majority has stored.
  if ((await shared.exchange()) === 'silent') return NO_MAJORITY;

  let record: CertificateRecord;
  try {
    record = recordFor(request, shared.record, name, nowMs());
  } catch (error) {
    if (!(error instanceof SiteCertificateError)) throw error;
    return { code: 'refused', message: error.message };
  }

  shared.merge(record);
  if ((await shared.exchange()) !== 'stored') return NOT_STORED;
  if (shared.record?.generation !== record.generation) return OVERTAKEN;
  return { code: 'done', message: describe(record, name, nowMs()) };
}

function recordFor(
  request: SourceRequest,
  known: CertificateRecord | null,
  name: string,
  nowMs: number,
): CertificateRecord {
  // With the time in it, requests to two nodes differ even if neither node knows of the other's.
  const generation = Math.max((known?.generation ?? 0) + 1, Math.floor(nowMs));

  if (request.source === 'given') {
    const certificate = { ...checkSiteCertificate(request.pem, name, nowMs), generation };
    return { generation, source: { kind: 'given' }, attempts: NO_ATTEMPTS, certificate };
  }

  // Choosing the same authority again only asks for an earlier retry.
  const { directory } = request;
  if (known?.source.kind === 'acme' && known.source.directory === directory)
    return { ...known, attempts: afterRetryRequest(known.attempts, nowMs) };

  const source = { kind: 'acme', directory, accountKey: newPrivateKey() } as const;
  return { generation, source, attempts: NO_ATTEMPTS, certificate: null };
}

function describe(record: CertificateRecord, name: string, nowMs: number): string {
  const { source, attempts } = record;
  if (source.kind === 'given') return `The cluster serves ${name} with the given certificate.`;
  if (!needsOrder(record, nowMs))
    return `The cluster keeps its certificate for ${name}, and renews it in time.`;

  if (failureOf(attempts, nowMs) !== null)
    return `The authority has asked to wait, so the next order is at ${new Date(attempts.retryAtMs).toISOString()}.`;
  return `The cluster is ordering a certificate for ${name} from ${source.directory}.`;
}
