import { describe, expect, it } from 'vitest';
import { postedText, unwrapMultipart } from '../../../src/transport/http/webhooks.ts';
import { SLACK_BODIES } from './slack-bodies.ts';

/** As Alertmanager's Slack receiver sends it with its own templates. */
const ALERTMANAGER = {
  channel: '#alerts',
  username: 'Alertmanager',
  attachments: [
    {
      title: '[FIRING:1] InstanceDown (n2:8002 conclave page)',
      title_link: 'http://monitor:9093/#/alerts?receiver=chat',
      text: '',
      fallback:
        '[FIRING:1] InstanceDown (n2:8002 conclave page) | http://monitor:9093/#/alerts?receiver=chat',
      callback_id: '',
      footer: '',
      color: 'danger',
      mrkdwn_in: ['fallback', 'pretext', 'text'],
    },
  ],
};

/** As Grafana's contact point for Slack sends it, with a mention of the channel. */
const GRAFANA = {
  channel: '#alerts',
  username: 'Grafana',
  attachments: [
    {
      title: '[FIRING:1] DiskFull (Ops db1)',
      title_link: 'http://grafana:3000/alerting/grafana/abc/view?orgId=1',
      text: '**Firing**\n\nValue: A=97\nLabels:\n - alertname = DiskFull\n',
      fallback: '[FIRING:1] DiskFull (Ops db1)',
      footer: 'Grafana v11.2.0',
      footer_icon: 'https://grafana.com/static/assets/img/fav32.png',
      color: '#D63232',
      ts: 1_700_000_000,
      pretext: '<!channel|channel>',
      mrkdwn_in: ['pretext'],
    },
  ],
};

/** As Gitea's Slack webhook sends a push. */
const GITEA = {
  channel: '#dev',
  text: '[<http://git.example/test/repo|test/repo>:<http://git.example/test/repo/src/branch/test|test>] <http://git.example/test/repo/compare/2020558fe2e3...2020558fe2e4|1 new commit> pushed by user1',
  username: 'gitea',
  icon_url: '',
  unfurl_links: 0,
  link_names: 0,
  attachments: [
    {
      fallback: '',
      color: '#dd4b39',
      title: 'http://git.example/test/repo',
      title_link: 'http://git.example/test/repo',
      text: '<http://git.example/test/repo/commit/2020558fe2e4|2020558>: a &lt; b &amp; c - user1',
    },
  ],
};

describe('what a program posts', () => {
  it.each([
    ['plain text', 'disk full', 'disk full'],
    ['JSON', { text: 'disk full' }, 'disk full'],
    ['JSON that curl calls a form', '{"text": "disk full"}', 'disk full'],
    ['a form with a payload', `payload=${encodeURIComponent('{"text":"50 % + more"}')}`, '50 % + more'],
    ['text with a brace', '{disk} full', '{disk} full'],
    ['several lines', 'one\r\ntwo\n', 'one\ntwo'],
    ['nothing', '', ''],
    ['no body', undefined, ''],
    ['JSON with another field than Slack reads', { alert: 'disk' }, 'disk'],
    ['JSON with settings only', { channel: '#ops', username: 'cron', icon_emoji: ':x:' }, ''],
    [
      'JSON with line breaks, as a script writes it',
      '{"text": "no backup:\n\tdisk full"}',
      'no backup:\n\tdisk full',
    ],
    [
      'JSON with a path of Windows',
      String.raw`{"text": "C:\Users is \"full\""}`,
      String.raw`C:\Users is "full"`,
    ],
    ['JSON behind a mark of PowerShell', '\ufeff{"text": "disk full"}', 'disk full'],
    ['JSON with a quote that is not escaped', '{"text": "disk "db1" full"}', '{"text": "disk "db1" full"}'],
    ['several messages in JSON', '[{"text": "one"}, {"text": "two"}]', 'one\ntwo'],
    ['a form with a token', 'token=x&payload=%7B%22text%22%3A%22disk%22%7D', 'disk'],
    ['null for a text', { text: null, attachments: [null, 7, {}], blocks: 'x' }, ''],
    ['blocks', { blocks: [{ type: 'section', text: { type: 'mrkdwn', text: 'disk full' } }] }, 'disk full'],
    ['fields', { attachments: [{ title: 'Disk', fields: [{ title: 'db1', value: 97 }] }] }, 'Disk\ndb1: 97'],
    ['only a fallback', { attachments: [{ fallback: 'disk full' }] }, 'disk full'],
  ])('is read from %s', (_, body, text) => {
    expect(postedText(body)).toBe(text);
  });

  it('is what people read of an alert by Alertmanager', () => {
    expect(postedText(ALERTMANAGER)).toBe(
      '[FIRING:1] InstanceDown (n2:8002 conclave page)\nhttp://monitor:9093/#/alerts?receiver=chat',
    );
  });

  it('is what people read of an alert by Grafana, and its mention of the channel is one of everybody', () => {
    expect(postedText(GRAFANA)).toBe(
      '@all\n[FIRING:1] DiskFull (Ops db1)\n**Firing**\n\nValue: A=97\nLabels:\n - alertname = DiskFull\n' +
        'http://grafana:3000/alerting/grafana/abc/view?orgId=1',
    );
  });

  it('is what people read of a push by Gitea, each line with its links', () => {
    const repository = 'http://git.example/test/repo';
    expect(postedText(GITEA)).toBe(
      `[test/repo:test] 1 new commit pushed by user1 ${repository}/src/branch/test ${repository}/compare/2020558fe2e3...2020558fe2e4\n` +
        `2020558: a < b & c - user1 ${repository}/commit/2020558fe2e4`,
    );
  });

  it.each(SLACK_BODIES)('is what people read of %s', (_, body, text) => {
    expect(postedText(body)).toBe(text);
    if (typeof body !== 'string') expect(postedText(JSON.stringify(body), 'application/json')).toBe(text);
  });

  it.each([
    ['*db1* is *down now*.', '**db1** is **down now**.'],
    ['*<https://a.example/1|Build 1>* failed', '**Build 1** failed https://a.example/1'],
    ...[
      '**bold**, 2*3*4, */5 * * * *, *.log and *.txt',
      '`*code*` https://a.example/?q=*all*',
      '```\n*code*\n```',
    ].map((text) => [text, text]),
  ])("has Slack's bold as bold: %j", (text, posted) => {
    expect(postedText({ text })).toBe(posted);
    expect(postedText(text)).toBe(text);
  });

  it('keeps what only looks like a mark of Slack', () => {
    const text = 'a < b, List<Item>, <b>bold</b>, <!DOCTYPE html>, <- here, 3 > 2 &copy; <# 1> <a@b>';
    expect(postedText({ text })).toBe(text);
  });

  it('names mail addresses, groups and times by their words', () => {
    expect(
      postedText({
        text: '<mailto:ops@a.example|ops@a.example> <mailto:x@a.example|Ops> <!subteam^S1|@oncall> <!date^1700000000^{date}|yesterday> <tel:112>',
      }),
    ).toBe('ops@a.example Ops @oncall yesterday 112 x@a.example');
  });

  it('is unpacked from the parts of a form', async () => {
    const boundary = '-'.repeat(24).concat('d74496d66958873e');
    const part = (name: string, text: string): string =>
      `--${boundary}\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${text}\r\n`;
    const type = `multipart/form-data; boundary=${boundary}`;
    const read = async (...parts: readonly string[]): Promise<string> =>
      postedText(await unwrapMultipart(`${parts.join('')}--${boundary}--\r\n`, type), type);
    expect(await read(part('payload', '{"text":"disk full"}'))).toBe('disk full');
    expect(await read(part('text', 'disk'), part('host', 'db1'))).toBe('disk\ndb1');
    expect(await unwrapMultipart('--b no form', type)).toBe('--b no form');
  });

  it('reads no more of a large message than a text can hold', () => {
    let read = 0;
    const field = (): object => ({
      title: 'host',
      get value() {
        read += 1;
        return `db${read}`;
      },
    });
    const section = (): object => ({ type: 'section', text: field() });
    const many = <It>(make: () => It): readonly It[] => Array.from({ length: 15_500 }, make);
    for (const body of [
      { attachments: [{ fields: many(field) }] },
      { attachments: many(() => ({ fields: [field()] })) },
      { text: 'x', blocks: many(section) },
      { attachments: many(() => ({ blocks: [section()] })) },
    ]) {
      read = 0;
      expect(Buffer.byteLength(postedText(body))).toBeGreaterThan(7_000);
      expect(read).toBeLessThan(3_000);
    }
  });

  it('reads no more parts than Slack takes, however little they say', () => {
    let read = 0;
    const silent = (): object => ({
      get type() {
        read += 1;
        return 'section';
      },
    });
    const many = Array.from({ length: 20_000 }, silent);
    expect(postedText({ blocks: many, attachments: [{ blocks: many }] })).toBe('');
    expect(postedText({ blocks: [{ type: 'section', parts: many.map((it) => ({ elements: [it] })) }] })).toBe(
      '',
    );
    expect(read).toBeLessThan(10_000);
  });

  it('shares one budget among all messages and texts of a body', () => {
    const messages = Array.from({ length: 20_000 }, () => ({}));
    expect(postedText(JSON.stringify([...messages, { text: 'late' }]))).toBe('');
    const padding = { text: `${' '.repeat(39_000)}x` };
    expect(postedText({ attachments: [padding, padding, { text: 'late' }] })).toBe('x');
  });

  it('repairs a large body of stray backslashes, and keeps valid escapes', () => {
    expect(postedText(`{"text": "${'\\ '.repeat(130_000)}"}`)).toMatch(/^(?:\\ ){3998}/);
    expect(postedText(String.raw`{"text": "\u00e9 \u00 \\ \q \B é"}`)).toBe(String.raw`é \u00 \ \q \B é`);
  });

  it('decodes a form whose payload has stray percent signs', () => {
    expect(postedText('payload=50%+of+d%C3%A9j%c3%a0%2&other=1')).toBe('50% of déjà%2');
  });

  it('names people and rooms as Slack does', () => {
    expect(postedText({ text: '<@ann> and <@U1|bob>: <#C1|ops>, <!here>, <https://a.example>' })).toBe(
      '@ann and @bob: ops, @all, https://a.example',
    );
  });

  it('is cut after 8,000 bytes, and not within a character', () => {
    for (const text of ['x'.repeat(9_000), `x${'é'.repeat(9_000)}`, '👍'.repeat(9_000)]) {
      const cut = postedText(text);
      expect(Buffer.byteLength(cut)).toBeLessThanOrEqual(8_000);
      expect(Buffer.byteLength(cut)).toBeGreaterThan(7_990);
      expect(text.startsWith(cut.slice(0, -1))).toBe(true);
    }
  });
});
