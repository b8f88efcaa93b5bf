/* An authenticator app for tests. It follows RFC 6238 by hand, so that it shares no code with the nodes. */

import { createHmac } from 'node:crypto';

export const STEP_MS = 30_000;
/** The secret of the RFC's test vectors, `12345678901234567890`. */
export const SEED = 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ';

const BASE32 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';

/** The code that the app shows at this time. */
export function codeAt(wallTimeMs: number, seed = SEED): string {
  const key = Array.from(seed).reduce((bits, letter) => bits * 32n + BigInt(BASE32.indexOf(letter)), 0n);
  const step = Math.floor(wallTimeMs / STEP_MS);
  const hash = createHmac('sha1', bytesOf(key, 20)).update(bytesOf(step, 8)).digest();

  const number = hash.readUInt32BE(hash.readUInt8(19) & 0xf) & 0x7fff_ffff;
  return `${number % 1_000_000}`.padStart(6, '0');
}

const bytesOf = (value: number | bigint, length: number) =>
  Buffer.from(value.toString(16).padStart(2 * length, '0'), 'hex');
