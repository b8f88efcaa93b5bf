/*
 * A support bundle contains the nodes' recent log lines. It must not leak secrets or personal data. Log level
 * 20 is debug, 30 is info and 40 is warn.
 */

import { expect, it } from 'vitest';
import { redacted } from '../../../src/cli/diagnose/bundle.ts';
import { newSecret } from '../../../src/secrets/cluster-keys.ts';
import { RECENT_LINES, RecentLog } from '../../../src/node/monitoring/recent-log.ts';

it.each([
  ['the login in a URL', 'smtp://ann:p@ss@mail.example.com:587', 'smtp://[removed]@mail.example.com:587'],
  ['a query string', 'GET /login/done?code=abc&state=d failed', 'GET /login/done?[removed] failed'],
  ['a secret', `cannot read /etc/conclave/${newSecret()}.`, 'cannot read /etc/conclave/[removed].'],
  [
    "a user's name and a webhook's code",
    'POST /people/ann/ban, /hooks/k7mq',
    'POST /people/[removed] /hooks/[removed]',
  ],
  ["a room's name", 'POST /rooms/sales/owner', 'POST /rooms/[removed]'],
  ['an email address', 'an email to <ann.b+c@example.co.uk> failed', 'an email to <[email]> failed'],
  [
    "neither a unit's name nor a node's address",
    'conclave@n1.service at 192.0.2.11:8001',
    'conclave@n1.service at 192.0.2.11:8001',
  ],
])('a support bundle redacts %s', (_, text, expected) => {
  expect(redacted(text)).toBe(expected);
});

it('RecentLog keeps the last lines, except debug lines and lines about clients', () => {
  const recent = new RecentLog();
  for (let count = 0; count <= RECENT_LINES; count++) recent.add(`{"level":30,"msg":"${count}"}\n`);
  recent.add('{"level":20,"msg":"applied"}\n');
  recent.add('{"level":40,"event":"login-failed","account":"ann"}\n');
  expect([recent.lines.length, recent.lines.at(-1)]).toEqual([
    RECENT_LINES,
    `{"level":30,"msg":"${RECENT_LINES}"}`,
  ]);
});
