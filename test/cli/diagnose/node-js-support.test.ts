/* Each case is a Node.js version, today's date, and the expected advice (undefined for none). */

import { expect, it } from 'vitest';
import { nodeJsAdvice } from '../../../src/cli/diagnose/node-js-support.ts';

it.each([
  ['26.1.0', '2028-12-25', undefined],
  [
    '26.1.0',
    '2029-04-30',
    'Node.js 26 gets security fixes only until 2029-04-30. Upgrade to the current LTS version',
  ],
  [
    '26.1.0',
    '2030-01-01',
    'Node.js 26 has had no security fixes since 2029-04-30. Upgrade to the current LTS version',
  ],
  ['30.0.0', '2030-01-01', undefined],
  ['', '2030-01-01', undefined],
])('advises an upgrade only near or after the end of support: Node.js %j on %s', (version, day, advice) => {
  expect(nodeJsAdvice(version, Date.parse(day))[0]).toBe(advice);
});
