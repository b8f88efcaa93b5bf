import { expect, it } from 'vitest';
import { searchTerms } from '../../../src/chat/text/search-terms.ts';

const ANY = { words: [], from: [], sinceMs: 0, untilMs: Infinity, hasFile: false };
const MARCH = Date.UTC(2026, 2, 1);

it.each([
  ['Tea  CAFÉ tea', { words: ['tea', 'cafe'] }],
  ['from:Ann tea FROM:@bob', { words: ['tea'], from: ['ann', 'bob'] }],
  ['after:2026-03-01', { sinceMs: MARCH }],
  ['before:2026-3-1', { untilMs: MARCH }],
  ['after:2026-03-01T12:30+01:00', { sinceMs: MARCH + 11.5 * 3_600_000 }],
  ['after:2026-03-01t12:30z', { sinceMs: MARCH + 12.5 * 3_600_000 }],
  ['after:2026-03-01T12:30', { sinceMs: MARCH + 12.5 * 3_600_000 }],
  [
    'after:2026-02-01 after:2026-03-01 before:2026-03-01 before:2026-04-01',
    { sinceMs: MARCH, untilMs: MARCH },
  ],
  ['has:file Has:File', { hasFile: true }],
  // Invalid filters are ordinary words.
  [
    'from: from:a|b after:noon after:2026-02-31 before:2026-13-01 has:cake',
    {
      words: ['from:', 'from:a|b', 'after:noon', 'after:2026-02-31', 'before:2026-13-01', 'has:cake'],
    },
  ],
  ['', {}],
])('searchTerms parses "%s"', (typed, terms) => {
  expect(searchTerms(typed)).toEqual({ ...ANY, ...terms });
});
