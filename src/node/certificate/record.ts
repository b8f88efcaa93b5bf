/*
 * The "record" holds all that the cluster knows about its TLS certificate: the source that an operator chose,
 * the attempts to order from it, and the certificate in use. Every node keeps a copy outside the Raft log,
 * because the log goes into backups and the record has private keys. Nodes merge each other's copies.
 */

import { z } from 'zod';
import { readSiteCertificate, type SiteCertificate } from '../../secrets/site-certificate.ts';

/** The range of `Date`. */
const TimeMs = z.number().min(0).max(8.64e15);

const Source = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('acme'), directory: z.string(), accountKey: z.string() }),
  z.object({ kind: z.literal('given') }),
]);

const Attempts = z.object({
  /** Rises with every change of these fields. */
  revision: z.int(),
  /** The orders that were begun since the last one that succeeded. */
  count: z.int(),
  /** For how many of them the authority has issued a certificate, which counts against its limits. */
  issued: z.int(),
  /** When the first of them began. */
  sinceMs: TimeMs.nullable(),
  /** When the last of them began or, if it has failed, ended. */
  atMs: TimeMs,
  /** The end of the back-off. */
  retryAtMs: TimeMs,
  /** The authority's `Retry-After`, which binds operators too. */
  notBeforeMs: TimeMs,
  last: z.discriminatedUnion('kind', [
    z.object({ kind: z.enum(['none', 'running']) }),
    z.object({ kind: z.literal('failed'), cause: z.enum(['dns', 'port-80', 'authority']), why: z.string() }),
  ]),
});
export type Attempts = Readonly<z.output<typeof Attempts>>;

/** `doubt` says why clients may reject its chain. */
const StoredCertificate = z.object({ generation: z.int(), pem: z.string(), doubt: z.string().nullable() });

const StoredRecord = z.object({
  /** Rises whenever an operator chooses another source, or gives a certificate. */
  generation: z.int(),
  source: Source,
  attempts: Attempts,
  /** After a change of source, the old certificate stays in use, with its old generation. */
  certificate: StoredCertificate.nullable(),
});
type StoredRecord = z.output<typeof StoredRecord>;

export type HeldCertificate = SiteCertificate & Readonly<z.output<typeof StoredCertificate>>;

export interface CertificateRecord extends Readonly<Omit<StoredRecord, 'attempts' | 'certificate'>> {
  readonly attempts: Attempts;
  readonly certificate: HeldCertificate | null;
}

/**
 * Merges two copies. The order and the number of merges do not matter, so all nodes reach the same record.
 * The source and the certificate are chosen separately, so that a new source keeps the old certificate.
 */
export function mergeRecords(one: CertificateRecord | null, other: CertificateRecord): CertificateRecord {
  if (one === null) return other;

  // The texts only break ties, in the same way on every node.
  const chosen = higher(one, other, ({ generation, source, attempts }) => [
    generation,
    canonical(Source, source),
    attempts.revision,
    canonical(Attempts, attempts),
  ]);
  if (one.certificate === null || other.certificate === null)
    return { ...chosen, certificate: one.certificate ?? other.certificate };

  // The later issue wins, even if it expires earlier, because authorities shorten their lifetimes.
  const certificate = higher(one.certificate, other.certificate, (it) => [
    Number(it.isForName),
    it.generation,
    it.startsAtMs,
    it.endsAtMs,
    it.pem,
  ]);
  return { ...chosen, certificate };
}

/** Returns the value with the higher rank. The first difference decides, so `[2, 0]` beats `[1, 9]`. */
function higher<Value>(one: Value, other: Value, rankOf: (value: Value) => (number | string)[]): Value {
  const otherRank = rankOf(other);
  for (const [index, own] of rankOf(one).entries()) {
    const others = otherRank[index] ?? own;
    if (own !== others) return own > others ? one : other;
  }
  return one;
}

/** JSON with only the schema's keys, in the schema's order. */
const canonical = (schema: z.ZodType, value: unknown): string => JSON.stringify(schema.parse(value));

/** Equal records give equal texts. */
export const encodeRecord = (record: CertificateRecord | null): string =>
  canonical(StoredRecord.nullable(), record);

/** @throws if the text is no record, or its certificate and key do not fit each other. */
export function decodeRecord(text: string, name: string): CertificateRecord | null {
  const stored = StoredRecord.nullable().parse(JSON.parse(text));
  if (stored === null) return null;

  const { certificate } = stored;
  return {
    ...stored,
    certificate: certificate && { ...certificate, ...readSiteCertificate(certificate.pem, name) },
  };
}
