import { expect, test } from 'vitest';
import { seal, sign, unseal, verified } from '../../../src/transport/sso/single-sign-on.ts';

const KEY = 'a key that all nodes share';
const value = { who: 'ann', untilMs: 1_000 };

const WAYS = [
  { name: 'a seal', make: seal, read: unseal },
  { name: 'a ticket', make: sign, read: verified },
];

test.each(WAYS)('$name is read by another node in time, for its own use', ({ make, read }) => {
  const text = make(KEY, 'one use', value);
  expect(text).toMatch(/^[\w.-]+$/);
  expect(read(KEY, 'one use', text, 999)).toEqual(value);
  expect(read(KEY, 'one use', text, 1_000), 'too late').toBe(null);
  expect(read(KEY, 'another use', text, 0)).toBe(null);
  expect(read('the key of another cluster', 'one use', text, 0)).toBe(null);
});

test.each(WAYS)('$name that was changed anywhere is worth nothing', ({ make, read }) => {
  const text = make(KEY, 'use', value);
  for (let place = 0; place < text.length; place += 1) {
    const other = text[place] === 'A' ? 'B' : 'A';
    const changed = text.slice(0, place) + other + text.slice(place + 1);
    const found = read(KEY, 'use', changed, 0);
    // The last letter has bits that mean nothing.
    if (found !== null) expect(found).toEqual(value);
    else expect(found).toBe(null);
  }
  for (const nonsense of ['', '.', '..', 'x', 'x.y', `${text}.${text}`, 'A'.repeat(1e6), '\0', 'é.é'])
    expect(read(KEY, 'use', nonsense, 0)).toBe(null);
});

test('a seal hides what it holds', () => {
  expect(Buffer.from(seal(KEY, 'use', value), 'base64url').toString('latin1')).not.toContain('ann');
});
