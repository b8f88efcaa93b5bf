/* The keys of ACME (RFC 8555). Every node uses these, so they do not load the library. */

import { createPublicKey, generateKeyPairSync, hash } from 'node:crypto';

/** A key for an account or a certificate, as PEM. */
export function newPrivateKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return privateKey.export({ type: 'pkcs8', format: 'pem' });
}

/**
 * The answer to an HTTP challenge (§8.1). It needs no knowledge of the order, so any node can give it. It
 * proves control of the name only for the account with this key, so anyone may see it.
 */
export function keyAuthorization(token: string, accountKey: string): string {
  // A thumbprint hashes these members in this order (RFC 7638).
  const { crv, kty, x, y } = createPublicKey(accountKey).export({ format: 'jwk' });
  return `${token}.${hash('sha256', JSON.stringify({ crv, kty, x, y }), 'base64url')}`;
}
