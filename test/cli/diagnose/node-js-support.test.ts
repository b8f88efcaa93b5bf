/* Each case is a Node.js version, today's date, and the expected advice (undefined for none). */

import { expect, it } from 'vitest';
import { nodeJsAdvice } from '../../../src/cli/diagnose/node-js-support.ts';

it.each([
  [
    '20.20.2',
    '2026-12-25',
    'Node.js 20 has had no security fixes since 2026-04-30. Upgrade to Node.js 24 or 26',
  ],
  ['25.1.0', '2026-12-25', 'Node.js 25 has had no security fixes since 2026-06-01. Upgrade to Node.js 26'],
  ['22.12.0', '2026-12-25', undefined],
  [
    '22.12.0',
    '2027-04-30',
    'Node.js 22 gets security fixes only until 2027-04-30. Upgrade to Node.js 24 or 26',
  ],
  [
    '26.0.0',
    '2030-01-01',
    'Node.js 26 has had no security fixes since 2029-04-30. Upgrade to the current LTS version',
  ],
  ['30.0.0', '2030-01-01', undefined],
  ['', '2030-01-01', undefined],
])('advises an upgrade only near or after the end of support: Node.js %j on %s', (version, day, advice) => {
  expect(nodeJsAdvice(version, Date.parse(day))[0]).toBe(advice);
});
