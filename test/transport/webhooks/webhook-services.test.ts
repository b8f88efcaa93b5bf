/* Services that know nothing of Slack post their own JSON, with the title and link in nested objects. */

import { expect, it } from 'vitest';
import { withoutYielding } from '../../../src/base/work.ts';
import { convertSlackMessages } from '../../../src/chat/text/slack/convert.ts';
import { NO_NAMES } from '../../../src/chat/text/slack/dialects.ts';

const SITE = 'https://github.example/acme/shop';
const sender = { login: 'ann', html_url: 'https://github.example/ann' };
const repository = { name: 'shop', owner: sender, html_url: SITE, url: 'https://api.github.example/shop' };
const commit = { id: 'abc', message: 'Fix the cart', url: `${SITE}/commit/abc`, author: { name: 'Ann' } };
const run = { name: 'CI', display_title: 'Fix the cart', status: 'completed', conclusion: 'failure' };

it.each([
  [
    'a GitHub push',
    { ref: 'refs/heads/main', repository, sender, commits: [commit], head_commit: commit },
    `refs/heads/main\nshop ${SITE}\nFix the cart ${SITE}/commit/abc`,
  ],
  [
    'a failed GitHub workflow',
    {
      action: 'completed',
      workflow_run: { ...run, html_url: `${SITE}/runs/1`, head_commit: commit },
      sender,
    },
    `completed\nfailure: Fix the cart ${SITE}/runs/1`,
  ],
  [
    'a GitHub release without a name',
    { action: 'published', release: { html_url: `${SITE}/v1`, tag_name: 'v1', name: null, body: 'Notes' } },
    `published\nv1 ${SITE}/v1`,
  ],
  [
    "Sentry's older webhook plugin",
    { level: 'error', message: '', url: 'https://sentry.example/27', event: { title: 'TypeError' } },
    'level: error\nurl: https://sentry.example/27\nTypeError',
  ],
  [
    'a Sentry metric alert',
    {
      action: 'critical',
      actor: { id: 'sentry', name: 'Sentry' },
      data: { description_title: 'Too many errors', web_url: 'https://sentry.example/4' },
    },
    'critical\nToo many errors https://sentry.example/4',
  ],
  [
    "each of Alertmanager's alerts, although they have one summary",
    {
      version: '4',
      groupKey: '{}',
      truncatedAlerts: 0,
      commonAnnotations: { summary: 'Full' },
      alerts: ['db1', 'db2'].map((instance) => ({
        labels: { alertname: 'Disk', instance, token: 'hush' },
        annotations: { summary: 'Full' },
      })),
    },
    'Disk: Full (instance=db1)\nDisk: Full (instance=db2)',
  ],
])('a webhook posts the title and link of %s', (_, body, text) => {
  expect(withoutYielding(convertSlackMessages([body], 'webhook', NO_NAMES, 8_000))).toBe(text);
});
