/* Makes certificates with any name and dates, which neither Node nor Debian's openssl can (RFC 5280 §4.1). */

import { X509Certificate, generateKeyPairSync, sign } from 'node:crypto';
import { isIPv4 } from 'node:net';

/** A DER value: its tag, its length, and its parts. */
function der(tag: number, ...parts: readonly (Buffer | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  const { length } = content;
  const longForm = length < 256 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...(length < 128 ? [length] : longForm)]), content]);
}

const sequence = (...parts: readonly Buffer[]): Buffer => der(0x30, ...parts);
const integer = (value: number): Buffer => der(0x02, Buffer.of(value));
const objectId = (hex: string): Buffer => der(0x06, Buffer.from(hex, 'hex'));
const time = (ms: number): Buffer => der(0x18, new Date(ms).toISOString().replaceAll(/[-:T]|\.\d+/g, ''));
const commonName = (name: string): Buffer =>
  sequence(der(0x31, sequence(objectId('550403'), der(0x0c, name))));
const extension = (id: string, value: Buffer): Buffer => sequence(objectId(id), der(0x04, sequence(value)));

const ECDSA_WITH_SHA256 = sequence(objectId('2a8648ce3d040302'));
const alternativeName = (name: string): Buffer =>
  extension('551d11', isIPv4(name) ? der(0x87, Buffer.from(name.split('.').map(Number))) : der(0x82, name));
/** The "CA Issuers" URL, which marks a public authority. */
const ISSUER_URL = extension(
  '2b06010505070101',
  sequence(objectId('2b06010505073002'), der(0x86, 'http://authority.test/issuer.der')),
);

/** The basic constraint "CA: true". */
const IS_AUTHORITY = extension('551d13', der(0x01, Buffer.of(0xff)));

interface CertificateOptions {
  /** A host name, or an IPv4 address. */
  readonly name: string;
  readonly startsAtMs: number;
  readonly endsAtMs: number;
  /** The default is a self-signed certificate. An issuer's own certificate is not included. */
  readonly issuer?: 'public' | 'private' | { readonly name: string; readonly key: string };
  /** Whether it can be the `issuer` of others. */
  readonly isAuthority?: true;
}

/** Returns the certificate and its key as PEM, and both in one text. */
export function issueCertificate({ name, startsAtMs, endsAtMs, issuer, isAuthority }: CertificateOptions) {
  const newKeys = () => generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const keys = newKeys();
  const signer =
    typeof issuer === 'string'
      ? { name: 'Unknown Issuer', key: newKeys().privateKey }
      : (issuer ?? { name, key: keys.privateKey });
  const extensions = [
    isAuthority ? IS_AUTHORITY : alternativeName(name),
    ...(issuer === 'public' ? [ISSUER_URL] : []),
  ];

  const [version, serialNumber] = [der(0xa0, integer(2)), integer(1)];
  const body = sequence(
    version,
    serialNumber,
    ECDSA_WITH_SHA256,
    commonName(signer.name),
    sequence(time(startsAtMs), time(endsAtMs)),
    commonName(name),
    keys.publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(...extensions)),
  );
  const signature = sign('sha256', body, signer.key);

  const cert = String(
    new X509Certificate(sequence(body, ECDSA_WITH_SHA256, der(0x03, Buffer.of(0), signature))),
  );
  const key = keys.privateKey.export({ type: 'pkcs8', format: 'pem' });
  return { cert, key, pem: cert + key };
}
