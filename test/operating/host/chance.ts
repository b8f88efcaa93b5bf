/* Derives all random values of the product from a seed, such as its election timeouts and its IDs. */

import crypto from 'node:crypto';
import { seededRandom } from '../../../src/raft/core/random.ts';

/** The largest bound that `seededRandom` accepts. */
const MAX_BOUND = 2 ** 31;

let random = seededRandom(0);

export function seedChance(seed: number): void {
  random = seededRandom(seed);
}

function randomBytes(count: number): Buffer {
  const bytes = Buffer.alloc(count);
  for (let index = 0; index < count; index += 1) bytes[index] = random.below(256);
  return bytes;
}

const randomInt = (first: number, second?: number): number =>
  second === undefined ? random.below(first) : first + random.below(second - first);

/** Replaces the sources of chance. TLS keeps its own, which decides nothing but the encrypted bytes. */
export function installChance(): void {
  Math.random = () => random.below(MAX_BOUND) / MAX_BOUND;
  Object.assign(crypto, { randomBytes, randomInt });
}
