/*
 * The TLS certificate for the cluster's `site`, as one node sees it. All nodes share a "record" with the
 * certificate, its source, and the attempts to order it (`record.ts`). This class keeps the node's copy
 * current, begins orders on the leader, and serves the TLS ports, `/status` and operators from that copy.
 */

import type { SecureContext } from 'node:tls';
import { whyInvalid } from '../../secrets/site-certificate.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { keyAuthorization } from '../../transport/acme/account-key.ts';
import type { AdminReply } from '../../transport/http/admin/admin-replies.ts';
import type { SourceRequest } from '../../transport/http/admin/certificate-route.ts';
import { certificateWarning, renewalFailure, siteCertificateStatus } from './certificate-status.ts';
import { chooseSource } from './choose-source.ts';
import { runOrder, type OrderParts } from './run-order.ts';
import { mayOrder } from './schedule.ts';
import { SharedRecord, type SharedRecordParts } from './shared-record.ts';

const TICK_MS = 500;
/** Nodes send a changed record at once. This regular exchange repairs a missed change, or a failed save. */
const EXCHANGE_EVERY_MS = 5_000;

export type ClusterCertificateParts = SharedRecordParts &
  OrderParts & {
    /** Raises the warning about a subject, or clears it with null. Called repeatedly. */
    readonly setWarning: (subject: 'certificate' | 'certificate file', sentence: string | null) => void;
    /** Gets an exception of the background work, which is a bug. */
    readonly onException: (error: unknown) => void;
  };

type CertificateHealth = Pick<
  NodeStatus,
  'siteCertificate' | 'renewalFailure' | 'certificateEndsAt' | 'certificateDoubt'
>;

export class ClusterCertificate {
  readonly #parts: ClusterCertificateParts;
  readonly #shared: SharedRecord;
  readonly #timer: NodeJS.Timeout;
  /** The order that this node is running. */
  #order: { readonly generation: number; readonly cancel: AbortController } | null = null;
  /** Infinity while an exchange is running. */
  #nextExchangeAtMs = 0;
  #hasHeardMajority = false;
  #loggedFingerprint: string | undefined;

  constructor(parts: ClusterCertificateParts) {
    this.#parts = parts;
    this.#shared = new SharedRecord(parts, () => this.#report());
    this.#timer = setInterval(() => this.#tick(), TICK_MS).unref();
  }

  /** Whether this node has a certificate for the site's name that is within its dates. */
  get isValid(): boolean {
    const certificate = this.#shared.record?.certificate ?? null;
    return certificate !== null && whyInvalid(certificate, this.#parts.name, this.#parts.nowMs()) === null;
  }

  /** Read this for each connection. Null while the node has no certificate. */
  get context(): SecureContext | null {
    return this.#shared.record?.certificate?.context ?? null;
  }

  /** The fields of `/status`. */
  get health(): CertificateHealth {
    const { name } = this.#parts;
    const { record } = this.#shared;
    const nowMs = this.#parts.nowMs();
    const certificate = record?.certificate ?? null;
    const failure = renewalFailure(record, name, nowMs);

    return {
      siteCertificate: siteCertificateStatus(record, name, nowMs),
      certificateEndsAt: certificate && new Date(certificate.endsAtMs).toISOString(),
      certificateDoubt: certificate?.doubt ?? null,
      ...(failure !== null && { renewalFailure: failure }),
    };
  }

  /** The answer to an authority's challenge; null if the cluster orders from none. */
  answerChallenge(token: string): string | null {
    const source = this.#shared.record?.source;
    return source?.kind === 'acme' ? keyAuthorization(token, source.accountKey) : null;
  }

  /** Handles another node's exchange of records. */
  answerPeer(body: string): Promise<string> {
    return this.#shared.answer(body);
  }

  chooseSource(request: SourceRequest): Promise<AdminReply> {
    return chooseSource(this.#shared, request, this.#parts);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#order?.cancel.abort();
    await this.#shared.close();
  }

  #tick(): void {
    const { onException, isLeader, nowMs } = this.#parts;
    this.#report();
    if (performance.now() >= this.#nextExchangeAtMs) this.#exchange().catch(onException);

    const { record } = this.#shared;
    if (record === null) return;

    // A new generation means that an operator has chosen another source, so the running order is obsolete.
    if (this.#order !== null && this.#order.generation !== record.generation) this.#order.cancel.abort();
    if (this.#order !== null || !isLeader() || !mayOrder(record, nowMs())) return;

    this.#order = { generation: record.generation, cancel: new AbortController() };
    void runOrder(this.#shared, this.#parts, this.#order.cancel.signal)
      .catch(onException)
      .finally(() => (this.#order = null));
  }

  async #exchange(): Promise<void> {
    this.#nextExchangeAtMs = Infinity;
    try {
      if ((await this.#shared.exchange()) !== 'silent') this.#hasHeardMajority = true;
    } finally {
      // A node that has just started or joined asks at every tick.
      this.#nextExchangeAtMs = performance.now() + (this.#hasHeardMajority ? EXCHANGE_EVERY_MS : 0);
    }
  }

  #report(): void {
    const { name, logger, setWarning, nowMs } = this.#parts;
    const { record, saveProblem } = this.#shared;

    const certificate = record?.certificate ?? null;
    if (certificate !== null && certificate.fingerprint !== this.#loggedFingerprint) {
      const { fingerprint, endsAtMs } = certificate;
      const expiry = new Date(endsAtMs).toISOString();
      logger.info({ fingerprint }, `serving a certificate that expires at ${expiry}`);
      this.#loggedFingerprint = fingerprint;
    }

    // Until the peers have answered, a missing record does not mean that the cluster has no source.
    if (record !== null || this.#hasHeardMajority)
      setWarning('certificate', certificateWarning(record, name, nowMs()));
    setWarning(
      'certificate file',
      saveProblem &&
        `the certificate is only in memory, because it cannot be saved (${saveProblem}). Check the disk`,
    );
  }
}
