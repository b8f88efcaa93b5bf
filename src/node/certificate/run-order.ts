/* The leader's part: one order of a certificate, with each of its steps noted in the shared record. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { readSiteCertificate, whyInvalid, type SiteCertificate } from '../../secrets/site-certificate.ts';
import { missingIssuer } from '../../secrets/certificate.ts';
import type { AcmeOrder } from '../../transport/acme/order-certificate.ts';
import { OrderError, failureFrom } from '../../transport/acme/order-failure.ts';
import { mergeRecords, type Attempts, type CertificateRecord } from './record.ts';
import {
  ORDER_TIMEOUT_MS,
  afterBegin,
  afterFailure,
  afterIssue,
  afterSuccess,
  mayOrder,
  needsOrder,
} from './schedule.ts';
import type { SharedRecord } from './shared-record.ts';

const STORE_AGAIN_MS = 1_000;

export interface OrderParts {
  readonly name: string;
  readonly logger: Pick<Logger, 'info'>;
  /** The cluster's clock. */
  readonly nowMs: () => number;
  readonly isLeader: () => boolean;
  /** Resolves with the chain and its key, in one text. */
  readonly order: (order: AcmeOrder) => Promise<string>;
}

/** Orders a certificate if the records of a majority allow it. A `canceled` order notes no result. */
export async function runOrder(
  shared: SharedRecord,
  parts: OrderParts,
  canceled: AbortSignal,
): Promise<void> {
  const { name, logger, nowMs } = parts;

  // An earlier leader may have ordered. It has stored that on a majority, of which one node answers here.
  if ((await shared.exchange()) === 'silent') return;
  const { record } = shared;
  if (record?.source.kind !== 'acme' || !mayOrder(record, nowMs())) return;
  if (!parts.isLeader() || canceled.aborted) return;

  // Each note is merged, so it has no effect if an operator has chosen another source meanwhile.
  let { attempts } = record;
  const note = (next: Attempts, certificate = record.certificate): void => {
    attempts = next;
    shared.merge({ ...record, attempts, certificate });
  };
  const onIssued = async (): Promise<void> => {
    note(afterIssue(attempts));
    await shared.exchange();
  };

  const signal = AbortSignal.any([canceled, AbortSignal.timeout(ORDER_TIMEOUT_MS)]);
  try {
    note(afterBegin(attempts, nowMs()));
    await storeOnMajority(shared, signal);
    // Another node may have begun an order in the same moment, as leadership passed to it.
    if (shared.record?.attempts !== attempts) return;

    const { directory, accountKey } = record.source;
    logger.info(`ordering a certificate for ${name} from ${new URL(directory).host}`);
    const pem = await parts.order({ name, directory, accountKey, signal, nowMs, onIssued });
    const issued = checkIssued(pem, record, parts);
    note(afterSuccess(attempts), { ...issued, generation: record.generation, doubt: doubtAbout(issued) });
  } catch (error) {
    if (canceled.aborted) return;
    note(afterFailure(attempts, failureFrom(error), nowMs()));
  }
  await shared.exchange();
}

async function storeOnMajority(shared: SharedRecord, signal: AbortSignal): Promise<void> {
  while ((await shared.exchange()) !== 'stored') {
    await sleep(STORE_AGAIN_MS, undefined, { signal }).catch(() => {
      throw new OrderError(
        'it was not sent, because no majority of the nodes could save it. Check their disks',
      );
    });
  }
}

/** Says so if the chain leads to no authority that this machine trusts, as that of a staging directory. */
function doubtAbout({ pem }: SiteCertificate): string | null {
  const missing = missingIssuer(pem);
  return (
    missing &&
    `the certificate leads to the unknown authority ${JSON.stringify(missing.name)}, so browsers may reject it`
  );
}

/** @throws unless the new certificate is better than the one in use. */
function checkIssued(pem: string, record: CertificateRecord, { name, nowMs }: OrderParts): SiteCertificate {
  const issued = readSiteCertificate(pem, name);
  const refuse = (problem: string): never => {
    throw new OrderError(`the authority sent a certificate that ${problem}`);
  };

  const problem = whyInvalid(issued, name, nowMs());
  if (problem !== null) refuse(problem);

  // The root may be unknown here, as that of a staging directory is. So only a lone certificate is refused.
  const isAlone = issued.pem.split('BEGIN CERTIFICATE').length === 2;
  if (isAlone && missingIssuer(issued.pem)?.fault === 'certain') refuse('lacks its chain');

  // Otherwise the next order would follow at once, without end.
  const certificate = { ...issued, generation: record.generation, doubt: null };
  if (needsOrder(mergeRecords(record, { ...record, certificate }), nowMs()))
    refuse('is already due for renewal');
  return issued;
}
