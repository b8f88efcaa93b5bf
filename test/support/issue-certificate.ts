/* Makes certificates with any name and dates, with the library that acme-client brings. */

import { KeyObject, webcrypto } from 'node:crypto';
import { createRequire } from 'node:module';
import type * as X509 from '@peculiar/x509';

const x509 = createRequire(import.meta.url)('@peculiar/x509') as typeof X509;
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };

interface Wish {
  readonly name: string;
  readonly startsAtMs: number;
  readonly endsAtMs: number;
  /** The default is a self-signed certificate. An issuer's own certificate is not included. */
  readonly issuer?: 'public' | 'private';
}

/** Returns the certificate and its key as PEM, and both in one text. */
export async function issueCertificate({ name, startsAtMs, endsAtMs, issuer }: Wish) {
  const newKeys = () => webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const keys = await newKeys();
  const issuerUrl = new x509.AuthorityInfoAccessExtension({
    caIssuers: ['http://authority.test/issuer.der'],
  });

  const certificate = await x509.X509CertificateGenerator.create({
    subject: `CN=${name}`,
    issuer: `CN=${issuer === undefined ? name : 'Unknown Issuer'}`,
    notBefore: new Date(startsAtMs),
    notAfter: new Date(endsAtMs),
    publicKey: keys.publicKey,
    signingKey: (issuer === undefined ? keys : await newKeys()).privateKey,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.SubjectAlternativeNameExtension([{ type: 'dns', value: name }]),
      ...(issuer === 'public' ? [issuerUrl] : []),
    ],
  });

  const cert = `${certificate.toString('pem')}\n`;
  const key = String(KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' }));
  return { cert, key, pem: cert + key };
}
