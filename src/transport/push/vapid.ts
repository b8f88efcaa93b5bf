/* Signs requests to push services with the cluster's key (VAPID, RFC 8292). */

import { createECDH } from 'node:crypto';
import { SignJWT, importJWK } from 'jose';
import { BoundedCache } from '../../base/caches.ts';
import { HOUR_MS } from '../../base/units.ts';

/** Services accept a token that is valid for 24 hours at most. Ours is renewed after half of its lifetime. */
const TOKEN_LIFETIME_MS = 12 * HOUR_MS;
const TOKEN_RENEWAL_MS = 6 * HOUR_MS;
/** The bound for the cached tokens. It fits about a hundred. */
const MAX_CACHED_BYTES = 2 ** 17;

/** A cached `Authorization` header for a push service. */
interface Token {
  readonly header: string;
  readonly madeMs: number;
}

/** Identifies the sender to each push service (RFC 8292). */
export class PushTokens {
  readonly #cache = new BoundedCache<string, Token>(
    'push tokens',
    MAX_CACHED_BYTES,
    ({ header }, key) => 300 + 2 * (header.length + key.length),
  );

  /**
   * Returns the `Authorization` header. `contact` is where the service can report problems. `nowMs` is
   * wall-clock time, which services check.
   */
  async headerFor(origin: string, key: string, contact: string | null, nowMs: number): Promise<string> {
    const cacheKey = [origin, key, contact].join(' ');
    const cached = this.#cache.get(cacheKey);
    if (cached !== undefined && Math.abs(nowMs - cached.madeMs) < TOKEN_RENEWAL_MS) return cached.header;

    const header = await headerOf(origin, key, contact, nowMs);
    this.#cache.set(cacheKey, { header, madeMs: nowMs });
    return header;
  }
}

async function headerOf(origin: string, key: string, contact: string | null, nowMs: number): Promise<string> {
  const publicKey = publicKeyOf(key);
  // A JSON Web Key also needs the two coordinates of the public key. They follow one byte that gives the
  // format of the point.
  const point = Buffer.from(publicKey, 'base64url').subarray(1);
  const [x, y] = [point.subarray(0, 32), point.subarray(32)].map((half) => half.toString('base64url'));
  const signingKey = await importJWK({ kty: 'EC', crv: 'P-256', d: key, x: x ?? '', y: y ?? '' }, 'ES256');

  const token = new SignJWT(contact === null ? {} : { sub: contact })
    .setProtectedHeader({ typ: 'JWT', alg: 'ES256' })
    .setAudience(origin)
    .setExpirationTime(Math.floor((nowMs + TOKEN_LIFETIME_MS) / 1_000));
  return `vapid t=${await token.sign(signingKey)}, k=${publicKey}`;
}

const CURVE = 'prime256v1';

/**
 * Creates the private key with which the cluster signs requests to push services (RFC 8292), in base64url.
 */
export function newPushKey(): string {
  const pair = createECDH(CURVE);
  pair.generateKeys();
  // Restore leading zeros, because other software requires the full length.
  return Buffer.from(pair.getPrivateKey('hex').padStart(64, '0'), 'hex').toString('base64url');
}

/** Returns the public key that browsers subscribe with, as an uncompressed point in base64url. */
export function publicKeyOf(privateKey: string): string {
  const pair = createECDH(CURVE);
  pair.setPrivateKey(privateKey, 'base64url');
  return pair.getPublicKey('base64url');
}
