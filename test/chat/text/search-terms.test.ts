/*
 * `searchTerms` splits a typed search into words, without case and accents, and the filters from:, after:,
 * before: and has:file. Each row lists only the fields that differ from an empty search.
 */

import { expect, it } from 'vitest';
import { searchTerms } from '../../../src/chat/text/search-terms.ts';

const EMPTY_SEARCH = { words: [], from: [], sinceMs: 0, untilMs: Infinity, hasFile: false };
const MARCH_1 = Date.UTC(2026, 2, 1);

it.each([
  ['Tea  CAFÉ tea', { words: ['tea', 'cafe'] }],
  ['from:Ann tea FROM:@bob', { words: ['tea'], from: ['ann', 'bob'] }],
  ['after:2026-03-01', { sinceMs: MARCH_1 }],
  ['before:2026-3-1', { untilMs: MARCH_1 }],
  ['after:2026-03-01T12:30+01:00', { sinceMs: MARCH_1 + 11.5 * 3_600_000 }],
  ['after:2026-03-01t12:30z', { sinceMs: MARCH_1 + 12.5 * 3_600_000 }],
  ['after:2026-03-01T12:30', { sinceMs: MARCH_1 + 12.5 * 3_600_000 }],
  [
    'after:2026-02-01 after:2026-03-01 before:2026-03-01 before:2026-04-01',
    { sinceMs: MARCH_1, untilMs: MARCH_1 },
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
  expect(searchTerms(typed)).toEqual({ ...EMPTY_SEARCH, ...terms });
});
