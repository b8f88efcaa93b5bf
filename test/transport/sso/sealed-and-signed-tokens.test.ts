/*
 * Single sign-on passes state between nodes in expiring tokens: sealed (encrypted) ones and signed ones. Each
 * is bound to one purpose.
 *
 * `make(key, purpose, value)` creates a token that expires at `value.untilMs`.
 * `read(key, purpose, token, nowMs)` returns the value, or null.
 */

import { expect, test } from 'vitest';
import { seal, sign, unseal, verifySigned } from '../../../src/transport/sso/single-sign-on.ts';
import { DAY_MS, MINUTE_MS } from '../../../src/base/units.ts';

const KEY = 'a key that all nodes share';
const value = { who: 'ann', untilMs: 1_000 };

const TOKEN_KINDS = [
  { name: 'a sealed token', make: seal, read: unseal },
  { name: 'a signed token', make: sign, read: verifySigned },
];

const LIFETIME_MS = 1_000;

test.each(TOKEN_KINDS)('$name from a clock that was far ahead is refused', ({ make, read }) => {
  const madeAt = (aheadMs: number): string => make(KEY, 'use', { untilMs: aheadMs + LIFETIME_MS });
  expect(read(KEY, 'use', madeAt(10 * MINUTE_MS), LIFETIME_MS, 0)).not.toBe(null);
  expect(read(KEY, 'use', madeAt(DAY_MS), LIFETIME_MS, 0)).toBe(null);
});

test.each(TOKEN_KINDS)(
  '$name is readable only with the same key and purpose, before it expires',
  ({ make, read }) => {
    const token = make(KEY, 'one use', value);
    expect(token).toMatch(/^[\w.-]+$/);
    expect(read(KEY, 'one use', token, LIFETIME_MS, 999)).toEqual(value);
    expect(read(KEY, 'one use', token, LIFETIME_MS, 1_000), 'too late').toBe(null);
    expect(read(KEY, 'another use', token, LIFETIME_MS, 0)).toBe(null);
    expect(read('the key of another cluster', 'one use', token, LIFETIME_MS, 0)).toBe(null);
  },
);

test.each(TOKEN_KINDS)('$name never yields another value when it is altered', ({ make, read }) => {
  const token = make(KEY, 'use', value);
  for (let index = 0; index < token.length; index += 1) {
    const other = token[index] === 'A' ? 'B' : 'A';
    const changed = token.slice(0, index) + other + token.slice(index + 1);
    const found = read(KEY, 'use', changed, LIFETIME_MS, 0);
    // The last base64 character has unused bits, so changing it may leave the token valid.
    if (found !== null) expect(found).toEqual(value);
    else expect(found).toBe(null);
  }
  for (const nonsense of ['', '.', '..', 'x', 'x.y', `${token}.${token}`, 'A'.repeat(1e6), '\0', 'é.é'])
    expect(read(KEY, 'use', nonsense, LIFETIME_MS, 0)).toBe(null);
});

test('a sealed token does not reveal its content', () => {
  expect(Buffer.from(seal(KEY, 'use', value), 'base64url').toString('latin1')).not.toContain('ann');
});
