/*
 * The leader orders one certificate. It writes each step to the record that all nodes share (`record.ts`), so
 * that a later leader keeps the back-off, and stays within the authority's rate limits.
 */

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

/** Orders a certificate if the records of a majority allow it. A `canceled` order stores no result. */
export async function runOrder(
  shared: SharedRecord,
  parts: OrderParts,
  canceled: AbortSignal,
): Promise<void> {
  const { name, logger, nowMs } = parts;

  // Merge a majority's copies first. Every order is stored on a majority before it begins, so none is missed.
  if ((await shared.exchange()) === 'silent') return;
  const { record } = shared;
  if (record?.source.kind !== 'acme' || !mayOrder(record, nowMs())) return;
  if (!parts.isLeader() || canceled.aborted) return;

  // If an operator chooses another source meanwhile, that newer record wins each merge over these attempts.
  let { attempts } = record;
  const updateRecord = (next: Attempts, certificate = record.certificate): void => {
    attempts = next;
    shared.merge({ ...record, attempts, certificate });
  };
  const onIssued = async (): Promise<void> => {
    updateRecord(afterIssue(attempts));
    await shared.exchange();
  };

  const signal = AbortSignal.any([canceled, AbortSignal.timeout(ORDER_TIMEOUT_MS)]);
  try {
    updateRecord(afterBegin(attempts, nowMs()));
    await storeOnMajority(shared, signal);

    // A new leader may have begun an order at the same moment. Stop if its attempts have replaced ours.
    if (shared.record?.attempts !== attempts) return;

    const { directory, accountKey } = record.source;
    logger.info(`ordering a certificate for ${name} from ${new URL(directory).host}`);
    const pem = await parts.order({ name, directory, accountKey, signal, nowMs, onIssued });
    const issued = checkIssued(pem, record, parts);
    const certificate = { ...issued, generation: record.generation, doubt: doubtAbout(issued) };
    updateRecord(afterSuccess(attempts), certificate);
  } catch (error) {
    if (canceled.aborted) return;
    updateRecord(afterFailure(attempts, failureFrom(error), nowMs()));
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

/** A warning if this machine trusts no root of the chain, as with Let's Encrypt's staging service. */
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

  // An unknown root only causes a warning, but a certificate without its intermediate authority is refused.
  const isAlone = issued.pem.match(/BEGIN CERTIFICATE/g)?.length === 1;
  if (isAlone && missingIssuer(issued.pem)?.fault === 'certain') refuse('lacks its chain');

  // If the record still needed an order with this certificate in it, orders would follow without end.
  const certificate = { ...issued, generation: record.generation, doubt: null };
  if (needsOrder(mergeRecords(record, { ...record, certificate }), nowMs()))
    refuse('is already due for renewal');
  return issued;
}
