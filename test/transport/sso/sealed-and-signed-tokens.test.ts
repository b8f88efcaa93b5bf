/*
 * Single sign-on passes state between nodes in expiring tokens: sealed (encrypted) ones and signed ones. Each
 * is bound to one purpose.
 */

import { expect, test } from 'vitest';
import { seal, sign, unseal, verifySigned } from '../../../src/transport/sso/single-sign-on.ts';

const KEY = 'a key that all nodes share';
const value = { who: 'ann', untilMs: 1_000 };

const TOKEN_KINDS = [
  { name: 'a sealed token', make: seal, read: unseal },
  { name: 'a signed token', make: sign, read: verifySigned },
];

test.each(TOKEN_KINDS)(
  '$name is readable only with the same key and purpose, before it expires',
  ({ make, read }) => {
    const text = make(KEY, 'one use', value);
    expect(text).toMatch(/^[\w.-]+$/);
    expect(read(KEY, 'one use', text, 999)).toEqual(value);
    expect(read(KEY, 'one use', text, 1_000), 'too late').toBe(null);
    expect(read(KEY, 'another use', text, 0)).toBe(null);
    expect(read('the key of another cluster', 'one use', text, 0)).toBe(null);
  },
);

test.each(TOKEN_KINDS)('$name never yields another value when it is altered', ({ make, read }) => {
  const text = make(KEY, 'use', value);
  for (let index = 0; index < text.length; index += 1) {
    const other = text[index] === 'A' ? 'B' : 'A';
    const changed = text.slice(0, index) + other + text.slice(index + 1);
    const found = read(KEY, 'use', changed, 0);
    // The last base64 character has unused bits, so changing it may leave the token valid.
    if (found !== null) expect(found).toEqual(value);
    else expect(found).toBe(null);
  }
  for (const nonsense of ['', '.', '..', 'x', 'x.y', `${text}.${text}`, 'A'.repeat(1e6), '\0', 'é.é'])
    expect(read(KEY, 'use', nonsense, 0)).toBe(null);
});

test('a sealed token does not reveal its content', () => {
  expect(Buffer.from(seal(KEY, 'use', value), 'base64url').toString('latin1')).not.toContain('ann');
});
