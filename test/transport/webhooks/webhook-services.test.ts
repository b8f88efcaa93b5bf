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
    `ref: refs/heads/main\nrepository: shop ${SITE}\nsender: ann\nhead_commit: Fix the cart ${SITE}/commit/abc`,
  ],
  [
    'a failed GitHub workflow',
    {
      action: 'completed',
      workflow_run: { ...run, html_url: `${SITE}/runs/1`, head_commit: commit },
      sender,
    },
    `action: completed\nworkflow_run (completed, failure): Fix the cart ${SITE}/runs/1\nsender: ann`,
  ],
  [
    'a GitHub release without a name',
    { action: 'published', release: { html_url: `${SITE}/v1`, tag_name: 'v1', name: null, body: 'Notes' } },
    `action: published\nrelease: v1 ${SITE}/v1`,
  ],
  [
    "Sentry's older webhook plugin",
    { level: 'error', message: '', url: 'https://sentry.example/27', event: { title: 'TypeError' } },
    'level: error\nurl: https://sentry.example/27\nevent: TypeError',
  ],
  [
    'a Sentry metric alert',
    {
      action: 'critical',
      actor: { id: 'sentry', name: 'Sentry' },
      data: { description_title: 'Too many errors', web_url: 'https://sentry.example/4' },
    },
    'action: critical\ndata: Too many errors https://sentry.example/4',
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
    'alerts: Disk: Full (instance=db1)\nalerts: Disk: Full (instance=db2)',
  ],
  [
    "a comment in GitLab's format",
    {
      object_attributes: { note: 'Needs\nwork', url: `${SITE}/1#note_2` },
      user: { username: 'ann', email: 'a@b.example' },
    },
    `object_attributes: Needs work ${SITE}/1#note_2\nuser: ann`,
  ],
  [
    "a comment in Bitbucket's format",
    { comment: { content: { raw: 'Needs work' }, links: { html: { href: `${SITE}/1` } } } },
    `comment: Needs work ${SITE}/1`,
  ],
])('a webhook posts the title and link of %s', (_, body, text) => {
  expect(withoutYielding(convertSlackMessages([body], 'webhook', NO_NAMES, 8_000))).toBe(text);
});
