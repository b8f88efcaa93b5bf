/*
 * Services post their own JSON. Its outcome must be in the post, and what strangers wrote in it must be mere
 * text. The payloads follow each service's documentation, and are reduced to the fields that matter.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { withoutYielding } from '../../../src/base/work.ts';
import type { Markup } from '../../../src/chat/text/inline-markup.ts';
import { markup } from '../../../src/chat/text/markup.ts';
import { mentionsIn } from '../../../src/chat/text/mentions.ts';
import { NO_NAMES } from '../../../src/chat/text/slack/dialects.ts';
import { decodeBody, type Body } from '../../../src/transport/webhooks/webhook-forms.ts';
import { eventIn, postedText } from '../../../src/transport/webhooks/webhook-text.ts';

function textOfBody(body: Body, event = ''): string {
  const posted = withoutYielding(postedText(body, '', () => false, NO_NAMES, event));
  return posted.kind === 'text' ? posted.text : '';
}

const textOf = (json: unknown, event = ''): string =>
  textOfBody({ kind: 'text', text: JSON.stringify(json) }, event);

const URL = 'https://git.example/7';
const repository = { name: 'shop', html_url: 'https://git.example/shop', archived: false };
const github = (fields: object): object => ({ action: 'created', ...fields, repository });
const gitlab = (object_attributes: object): object => ({
  object_attributes,
  project: { name: 'shop', web_url: URL },
});
const links = { html: { href: URL } };

type Outcome = string | number | boolean;
/** A payload for an outcome, two outcomes, and the line that the first one must give. */
type Pair = readonly [
  name: string,
  payload: (outcome: Outcome) => object,
  bad: Outcome,
  good: Outcome,
  line: string,
];

// prettier-ignore
const PAIRS: readonly Pair[] = [
  ["GitHub's deployment", (state) => github({ deployment_status: { state, environment: 'live', target_url: URL } }),
    'failure', 'success', `deployment_status (failure): live ${URL}`],
  ["GitHub's review", (state) => github({ review: { state, body: null, html_url: URL } }),
    'changes_requested', 'approved', `review (changes_requested): ${URL}`],
  ["GitHub's closed pull request", (merged) => github({ pull_request: { title: 'Fix', state: 'closed', merged } }),
    false, true, 'pull_request (closed, not merged): Fix'],
  ["GitHub's check suite", (conclusion) => github({ check_suite: { head_branch: 'main', status: 'completed', conclusion } }),
    'failure', 'success', 'check_suite (completed, failure): main'],
  ["GitHub's page build", (status) => github({ build: { status, url: 'https://api.git.example/1' } }),
    'errored', 'built', 'build (errored)'],
  ["GitHub's push", (forced) => ({ ref: 'refs/heads/main', forced, repository }), true, false, 'forced: true'],
  ["GitLab's pipeline", (status) => gitlab({ ref: 'main', status, url: URL }),
    'failed', 'success', `object_attributes (failed): main ${URL}`],
  ["GitLab's merge request", (action) => gitlab({ title: 'Fix', state: 'opened', action }),
    'unapproved', 'approved', 'object_attributes (opened, unapproved): Fix'],
  ["Bitbucket's build status", (state) => ({ commit_status: { name: 'Tests', state, url: URL, type: 'build' } }),
    'FAILED', 'SUCCESSFUL', `commit_status (FAILED): Tests ${URL}`],
  ["Bitbucket's pull request", (state) => ({ pullrequest: { title: 'Fix', state, links } }),
    'DECLINED', 'MERGED', `pullrequest (DECLINED): Fix ${URL}`],
  ['a top-level type', (type) => ({ id: 'e1', type }), 'charge.failed', 'charge.succeeded', 'type: charge.failed'],
  ['a nested type', (type) => ({ review: { type } }), 'review_rejected', 'review_approved', 'review (type=review_rejected)'],
  ['a flag', (ok) => ({ job: 'backup', ok }), false, true, 'ok: false'],
  ['a number', (exitCode) => ({ job: { name: 'backup', exitCode } }), 2, 0, 'job (exitCode=2): backup'],
  ['a word under any name', (db) => ({ checks: { db } }), 'down', 'up', 'checks (db=down)'],
  ['an object below a title', (name) => ({ issue: { summary: 'Cart', status: { name } } }),
    'Reopened', 'Done', 'issue.status (Reopened)'],
  ['a card with a color', (color) => ({ embeds: [{ title: 'Build', color }] }), 0xff0000, 0x00ff00, 'embeds (🔴): Build'],
  ['a card with facts', (value) => ({ facts: [{ name: 'Status', value }] }), 'Red', 'Green', 'facts (Red): Status'],
  ['a status beside a text', (status) => ({ text: 'Backup', status }), 'failed', 'ok', 'status: failed'],
  ['any outcome beside a text', (exit_code) => ({ text: 'Backup', exit_code }), 2, 0, 'exit_code: 2'],
  ['a nested outcome beside a text', (status) => ({ text: 'Backup', job: { name: 'db', status } }),
    'failed', 'ok', 'job (failed)'],
  ["the color of Teams' card", (themeColor) => ({ text: 'Build', themeColor }), 'FF0000', '00FF00', '🔴'],
  ["Azure's alert", (monitorCondition) => ({ essentials: { alertRule: 'CPU', monitorCondition } }),
    'Fired', 'Resolved', 'essentials (monitorCondition=Fired): CPU'],
  ["AppVeyor's build", (passed) => ({ eventData: { projectName: 'shop', passed } }),
    false, true, 'eventData (not passed): shop'],
];

describe('the outcome in other JSON', () => {
  it.each(PAIRS)('is posted for %s', (_, payload, bad, good, line) => {
    expect(textOf(payload(bad)).split('\n')).toContain(line);
    expect(textOf(payload(good))).not.toBe('');
    expect(textOf(payload(good)).split('\n')).not.toContain(line);
  });

  it('is taken from a header, but not for a message that was written for a chat', () => {
    const event = eventIn({ 'x-event-key': 'pullrequest:unapproved' });
    expect(textOf({ pullrequest: { title: 'Fix' } }, event)).toBe('pullrequest:unapproved\npullrequest: Fix');
    expect(textOf({ text: 'Fix' }, event)).toBe('Fix');
  });

  it("is posted with its name for a service's form", async () => {
    const form = 'type=sms&To=%2B1512&MessageStatus=undelivered&Body=Hi%0AMessageStatus%3A+sent&n=1&n=2';
    expect(textOfBody(await decodeBody(Buffer.from(form), 'application/x-www-form-urlencoded'))).toBe(
      'MessageStatus: undelivered\ntype: sms\nTo: +1512\nn: 1, 2\nBody:\n> Hi\n> MessageStatus: sent',
    );
  });

  it("is not taken from Slack's hidden metadata", () => {
    expect(textOf({ text: 'Hi', metadata: { event_payload: { status: 'failed' } } })).toBe('Hi');
  });

  it('precedes long texts and lists, which a limit cuts', () => {
    const commits = Array.from({ length: 2_000 }, (_, id) => ({ message: `${id} ${'x'.repeat(90)}` }));
    const text = textOf({ log: 'x\n'.repeat(30_000), commits, build: { status: 'failed' } });
    expect(text).toMatch(/^build \(failed\)\ncommits: 0 x/);
  });

  it("shortens a list's name, which each of its items repeats", () => {
    expect(textOf({ ['k'.repeat(1_000)]: [{ status: 'failed' }] })).toBe(`${'k'.repeat(64)} (failed)`);
  });

  it('names the job that failed, and counts those that passed', () => {
    const builds = ['a', 'b', 'c', 'd'].map((name) => ({
      name,
      status: name === 'c' ? 'failed' : 'success',
    }));
    expect(textOf({ builds })).toBe('builds (failed): c\nbuilds (success): 3');
  });

  it('keeps the titles and links of those that passed, after the one that failed', () => {
    const items = ['ok', 'ok', 'ok', 'failed'].map((status, at) => ({ title: `t${at}`, status }));
    expect(textOf({ items })).toBe('items (failed): t3\nitems (ok): t0\nitems (ok): t1\nitems (ok): t2');
  });

  it('comes without secrets and personal data', () => {
    const text = textOf({
      callback_url: 'https://hub.example/hook/hush',
      monitor: { name: 'shop', status: 'down', url: 'https://ann:hush@shop.example', env: { STATE: 'hush' } },
      hook: { status: 'failed', url: 'https://chat.example/hooks/hush', secret: { status: 'hush' } },
      customer: {
        name: 'hush',
        email: 'hush@a.example',
        status: 'blocked',
        address: { city: 'a', state: 'hush' },
      },
    });
    expect(text).toBe('monitor (down): shop\nhook (failed)\ncustomer (blocked)');
  });
});

describe("a stranger's text", () => {
  const FILE = `/files/${'a'.repeat(32)}/a.png?bytes=1`;
  const FRAGMENTS = [
    '@all,@here,@ann,<!channel>,<@ann>,<!subteam^S1|@oncall>,&lt;,@,all,*,**,_,~,~~,`,```,|,|-|,\\,x',
    `<https://evil.example|a>,[a](https://evil.example),[,](,https://a.example/,${FILE},/me `,
    ' ,\n,\r,\u2028,\n# ,\n> ,\n- ,\nstatus: ok,\x01,\x03,\x1b\x1b[0m[0m,\x1b]',
  ].flatMap((line) => line.split(','));
  const anyText = fc
    .array(fc.constantFrom(...FRAGMENTS), { minLength: 1, maxLength: 8 })
    .map((it) => it.join(''));

  /** The parts that are neither words, quotes nor links that show their URL. */
  const powersIn = (parts: readonly Markup[]): readonly Markup[] =>
    parts.flatMap((part) => {
      if (part.type === 'quote') return powersIn(part.content);
      if (part.type !== 'link') return part.type === 'words' ? [] : part;
      const label = part.content.map((it) => ('text' in it ? it.text : '')).join('');
      return part.url.endsWith(label) && label.length > 1 ? [] : part;
    });

  function expectNoPowers(text: string): void {
    expect(mentionsIn(text)).toEqual([]);
    expect(powersIn(markup(text))).toEqual([]);
    expect(text).not.toMatch(/[^\P{Cc}\n]|^\/me |\/files\/a{32}\//u);
  }

  it('in other JSON mentions nobody, has no markup, and forges no line', async () => {
    await fc.assert(
      fc.property(anyText, anyText, anyText, (ref, title, message) => {
        const alerts = [{ labels: { alertname: title, [ref]: message } }];
        const issue = { state: ref, title, html_url: URL };
        const text = textOf({ ref, issue, commits: [{ message }], alerts, repository });

        expectNoPowers(text);
        for (const line of text.split(/[\n\u2028]/))
          expect(line).toMatch(/^(?:ref|issue|commits|alerts|repository|>)/);
        expect(text.split('\n')).toContain('repository: shop https://git.example/shop');
      }),
    );
  });

  it('in a form or in malformed JSON mentions nobody, and has no markup', async () => {
    await fc.assert(
      fc.property(anyText, anyText, (subject, body) => {
        expectNoPowers(
          textOfBody({
            kind: 'form',
            form: [
              ['subject', subject],
              ['body', body],
            ],
          }),
        );
        expectNoPowers(textOfBody({ kind: 'text', text: `{"id": 1, "title": "${subject}" ${body}` }));
      }),
    );
  });

  it('in the `text` of a relayed email or SMS mentions nobody, and has no markup', async () => {
    await fc.assert(
      fc.property(anyText, (text) => {
        expectNoPowers(textOf({ From: '+15551234567', To: '+15557654321', Text: text }));
        const form = Object.entries({ from: 'Eve <eve@evil.example>', to: 'ops', text });
        expectNoPowers(textOfBody({ kind: 'form', form }));
      }),
    );
    expect(textOf({ from: '4915112345', to: 'ops', text: 'Hi' })).toBe('from: 4915112345\nto: ops\ntext: Hi');
    expect(textOf({ from: '1.2.0', to: '1.3.0', text: '@ann' })).toBe('@ann');
  });

  it('cannot build a mention from nested terminal codes where typed mentions are off', () => {
    expect(mentionsIn(textOf({ text: '@\x1b\x1b[0m[0mall', link_names: 0 }))).toEqual([]);
  });

  it("leaves the sender's own text its powers", () => {
    expect(textOf({ message: '*Down* <!channel>' })).toBe('**Down** @all');
    const form = [
      ['text', '*Down* @ann'],
      ['subject', '@ann'],
    ] as const;
    expect(textOfBody({ kind: 'form', form })).toBe('**Down** @ann\n@\u034fann');
  });
});
