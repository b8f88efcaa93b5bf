/* Reads and checks the certificate of a `site`, whose chain and private key are one PEM text. */

import { X509Certificate, createPrivateKey, type KeyObject } from 'node:crypto';
import { createSecureContext, type SecureContext } from 'node:tls';
import { MINUTE_MS } from '../base/units.ts';
import { missingChainMessage, missingIssuer } from './certificate.ts';

/** A long chain with RSA keys takes about 10 kB. */
export const MAX_PEM_LENGTH = 64 * 1_024;
/** Some authorities date a certificate to the second of its issue, by a clock that may be ahead of ours. */
const CLOCK_TOLERANCE_MS = 5 * MINUTE_MS;

const CERTIFICATE_BLOCK = /-----BEGIN CERTIFICATE-----[^-]*(?:-----END CERTIFICATE-----)?/g;
const KEY_BLOCK = /-----BEGIN (?:RSA |EC )?PRIVATE KEY-----[^-]+-----END (?:RSA |EC )?PRIVATE KEY-----/g;

export interface SiteCertificate {
  /** The chain, beginning with the site's own certificate, and then the key. */
  readonly pem: string;
  readonly context: SecureContext;
  /** SHA-256, as `X509Certificate.fingerprint256` writes it. */
  readonly fingerprint: string;
  readonly startsAtMs: number;
  readonly endsAtMs: number;
  /** Whether it covers the site's name. */
  readonly isForName: boolean;
}

/** Why a certificate is unusable. The message is a sentence for the operator, and never quotes the key. */
export class SiteCertificateError extends Error {
  override readonly name = 'SiteCertificateError';
  readonly code = 'UNUSABLE_CERTIFICATE';
}

/**
 * Checks a certificate that an operator has given. Its blocks may be in any order, with other text around.
 * @returns the certificate, and in `doubt` why clients may reject it, depending on whom they trust.
 * @throws {SiteCertificateError} if its key, name or dates do not fit, or its chain is certainly incomplete.
 */
export function checkSiteCertificate(
  pem: string,
  name: string,
  nowMs: number,
): SiteCertificate & { readonly doubt: string | null } {
  const certificate = readSiteCertificate(pem, name);
  const problem = whyInvalid(certificate, name, nowMs);
  if (problem !== null) throw new SiteCertificateError(`The certificate ${problem}.`);

  const missing = missingIssuer(certificate.pem);
  const doubt = missing === null ? null : missingChainMessage(`for ${name}`, missing);
  if (missing?.fault === 'certain') throw new SiteCertificateError(`${doubt?.replace(/^the/, 'The')}.`);
  return { ...certificate, doubt };
}

/** Continues "the certificate" with the reason why clients reject its name or dates; null if they do not. */
export function whyInvalid(
  { isForName, startsAtMs, endsAtMs }: Pick<SiteCertificate, 'isForName' | 'startsAtMs' | 'endsAtMs'>,
  name: string,
  nowMs: number,
): string | null {
  if (!isForName) return `is not valid for ${name}`;
  if (nowMs >= endsAtMs) return `expired at ${new Date(endsAtMs).toISOString()}`;
  if (nowMs < startsAtMs - CLOCK_TOLERANCE_MS)
    return `is not valid until ${new Date(startsAtMs).toISOString()}`;
  return null;
}

/** @throws {SiteCertificateError} unless the text has a certificate and its key, which TLS can use. */
export function readSiteCertificate(text: string, name: string): SiteCertificate {
  if (text.length > MAX_PEM_LENGTH)
    throw new SiteCertificateError('The certificate and its key exceed 64 kB. Include only its own chain.');

  const certificates = certificatesOf(text);
  const privateKey = keyOf(text);
  const leaf = certificates.find((certificate) => certificate.checkPrivateKey(privateKey));
  if (leaf === undefined)
    throw new SiteCertificateError('The private key does not belong to the certificate.');

  // One file may be given as both the certificate and the key, which repeats every block.
  const cert = [...new Set([leaf, ...certificates].map(String))].join('');
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' });
  const context = explained('TLS cannot use the certificate. Its key or signature may be too weak.', () =>
    createSecureContext({ cert, key }),
  );

  return {
    pem: cert + key,
    context,
    fingerprint: leaf.fingerprint256,
    startsAtMs: leaf.validFromDate.getTime(),
    endsAtMs: leaf.validToDate.getTime(),
    // Browsers ignore the subject, and accept a wildcard only as a whole label.
    isForName: leaf.checkHost(name, { subject: 'never', partialWildcards: false }) !== undefined,
  };
}

function certificatesOf(text: string): readonly X509Certificate[] {
  const blocks = text.match(CERTIFICATE_BLOCK);
  if (blocks === null)
    throw new SiteCertificateError('Found no certificate. Use a PEM file, which has "BEGIN CERTIFICATE".');

  return explained('A certificate of the chain is damaged or incomplete.', () =>
    blocks.map((block) => new X509Certificate(block)),
  );
}

function keyOf(text: string): KeyObject {
  const [block] = text.match(KEY_BLOCK) ?? [];
  if (block !== undefined) return explained('The private key is damaged.', () => createPrivateKey(block));

  throw new SiteCertificateError(
    text.includes('ENCRYPTED')
      ? 'The private key has a passphrase. Remove it: openssl pkey -in KEY -out NEW_KEY'
      : 'Found no private key. Use a PEM file, which has "BEGIN PRIVATE KEY".',
  );
}

/** Replaces OpenSSL's error message, which is unhelpful and may quote the text. */
function explained<Result>(sentence: string, run: () => Result): Result {
  try {
    return run();
  } catch {
    throw new SiteCertificateError(sentence);
  }
}
