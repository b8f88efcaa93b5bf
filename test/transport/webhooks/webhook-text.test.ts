/*
 * Incoming webhooks accept Slack's message format. These tests check how a request body becomes the text of
 * one chat message. The color of an attachment becomes an emoji such as 🔴. The converter
 * must do bounded work, which some tests measure by counting reads of a getter.
 */

import { describe, expect, it } from 'vitest';
import { withoutYielding } from '../../../src/base/work.ts';
import { convertSlackMessages } from '../../../src/chat/text/slack/convert.ts';
import { NO_NAMES } from '../../../src/chat/text/slack/dialects.ts';
import { decodeBody } from '../../../src/transport/webhooks/webhook-forms.ts';
import { mattermostText, messageText, postedText } from '../../../src/transport/webhooks/webhook-text.ts';
import { SLACK_BODIES } from './slack-bodies.ts';

/** The text that is posted for a body, or an empty string if it is refused. An object is sent as JSON. */
async function textOf(body: unknown = '', type = ''): Promise<string> {
  const bytes = Buffer.from(typeof body === 'string' ? body : JSON.stringify(body));
  const posted = withoutYielding(postedText(await decodeBody(bytes, type), type, () => false));
  return posted.kind === 'text' ? posted.text : '';
}

const webhookText = (messages: readonly unknown[], maxCharacters: number): string =>
  withoutYielding(convertSlackMessages(messages, 'webhook', NO_NAMES, maxCharacters));

/** The body that Alertmanager's Slack receiver sends with its default templates. */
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

/** The body that Grafana's Slack contact point sends, with a mention of the channel. */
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

/** The body that Gitea's Slack webhook sends for a push. */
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

describe('postedText', () => {
  it.each([
    ['plain text', 'disk full', 'disk full'],
    ['JSON', { text: 'disk full' }, 'disk full'],
    ['JSON without a content type', '{"text": "disk full"}', 'disk full'],
    ['a form with a payload', `payload=${encodeURIComponent('{"text":"50 % + more"}')}`, '50 % + more'],
    ['text with a brace', '{disk} full', '{disk} full'],
    ['several lines', 'one\r\ntwo\n', 'one\ntwo'],
    ['nothing', '', ''],
    ['no body', undefined, ''],
    ['JSON with a non-Slack field', { alert: 'disk' }, 'disk'],
    ['JSON with settings only', { channel: '#ops', username: 'cron', icon_emoji: ':x:' }, ''],
    [
      'JSON with line breaks, as a script writes it',
      '{"text": "no backup:\n\tdisk full"}',
      'no backup:\n\tdisk full',
    ],
    [
      'JSON with a Windows path',
      String.raw`{"text": "C:\Users is \"full\""}`,
      String.raw`C:\Users is "full"`,
    ],
    ['JSON with a byte order mark', '\ufeff{"text": "disk full"}', 'disk full'],
    ['JSON with a quote that is not escaped', '{"text": "disk "db1" full"}', '{"text": "disk "db1" full"}'],
    ['several messages in JSON', '[{"text": "one"}, {"text": "two"}]', 'one\ntwo'],
    ['a form with a token', 'token=x&payload=%7B%22text%22%3A%22disk%22%7D', 'disk'],
    ['null for a text', { text: null, attachments: [null, 7, {}], blocks: 'x' }, ''],
    ['blocks', { blocks: [{ type: 'section', text: { type: 'mrkdwn', text: 'disk full' } }] }, 'disk full'],
    ['fields', { attachments: [{ title: 'Disk', fields: [{ title: 'db1', value: 97 }] }] }, 'Disk\ndb1: 97'],
    ['only a fallback', { attachments: [{ fallback: 'disk full' }] }, 'disk full'],
  ])('extracts the text, if any, from %s', async (_, body, text) => {
    expect(await textOf(body)).toBe(text);
  });

  it('renders an Alertmanager alert', async () => {
    expect(await textOf(ALERTMANAGER)).toBe(
      '[[FIRING:1] InstanceDown (n2:8002 conclave page)](http://monitor:9093/#/alerts?receiver=chat) 🔴',
    );
  });

  it('renders a Grafana alert, and converts its channel mention to @all', async () => {
    expect(await textOf(GRAFANA)).toBe(
      '@all 🔴\n[[FIRING:1] DiskFull (Ops db1)](http://grafana:3000/alerting/grafana/abc/view?orgId=1)\n' +
        '**Firing**\n\nValue: A=97\nLabels:\n - alertname = DiskFull\nGrafana v11.2.0 · 2023-11-14 22:13 UTC',
    );
  });

  it('renders a Gitea push, with each link under its label', async () => {
    const repository = 'http://git.example/test/repo';
    expect(await textOf(GITEA)).toBe(
      `[[test/repo](${repository}):[test](${repository}/src/branch/test)] ` +
        `[1 new commit](${repository}/compare/2020558fe2e3...2020558fe2e4) pushed by user1\n` +
        `${repository} 🔴\n[2020558](${repository}/commit/2020558fe2e4): a < b & c - user1`,
    );
  });

  it.each(SLACK_BODIES)('renders the Slack payload of %s', async (_, body, text) => {
    expect(await textOf(body)).toBe(text);
    if (typeof body !== 'string') expect(await textOf(JSON.stringify(body), 'application/json')).toBe(text);
  });

  it.each([
    ['*db1* is *down now*.', '**db1** is **down now**.'],
    ['*<https://a.example/1|Build 1>* failed', '**[Build 1](https://a.example/1)** failed'],
    ...[
      '**bold**, 2*3*4, */5 * * * *, *.log and *.txt',
      '`*code*` https://a.example/?q=*all*',
      '```\n*code*\n```',
    ].map((text) => [text, text]),
  ])('converts Slack bold to Markdown in JSON, but not in plain text: %j', async (text, posted) => {
    expect(await textOf({ text })).toBe(posted);
    expect(await textOf(text)).toBe(text);
  });

  it('keeps angle brackets that are not Slack markup', async () => {
    const text = 'a < b, List<Item>, <b>bold</b>, <!DOCTYPE html>, <- here, 3 > 2 &copy; <# 1> <a@b>';
    expect(await textOf({ text })).toBe(text);
  });

  it('renders email, group, date and phone links as their labels', async () => {
    expect(
      await textOf({
        text: '<mailto:ops@a.example|ops@a.example> <mailto:x@a.example|Ops> <!subteam^S1|@oncall> <!date^1700000000^{date}|yesterday> <tel:112>',
      }),
    ).toBe('ops@a.example Ops (x@a.example) @oncall yesterday 112');
  });

  it('stops reading a large message once the text is full', () => {
    let readCount = 0;
    const field = (): object => ({
      title: 'host',
      get value() {
        readCount += 1;
        return `db${readCount}.eu-central.prod.example.com`;
      },
    });
    const section = (): object => ({ type: 'section', text: field() });
    const many = <Item>(make: () => Item): readonly Item[] => Array.from({ length: 15_500 }, make);
    for (const body of [
      { attachments: [{ fields: many(field) }] },
      { attachments: many(() => ({ fields: [field()] })) },
      { text: 'x', blocks: many(section) },
      { attachments: many(() => ({ blocks: [section()] })) },
    ]) {
      readCount = 0;
      // The text is nearly full, although only a small part of the 15,500 values was read.
      expect(Buffer.byteLength(webhookText([body], 8_000))).toBeGreaterThan(7_000);
      expect(readCount).toBeLessThan(3_000);
    }
  });

  it('reads a bounded number of blocks, even if they are empty', () => {
    let readCount = 0;
    const emptyBlock = (): object => ({
      get type() {
        readCount += 1;
        return 'section';
      },
    });
    const many = Array.from({ length: 20_000 }, emptyBlock);
    expect(webhookText([{ blocks: many, attachments: [{ blocks: many }] }], 8_000)).toBe('');
    expect(
      webhookText(
        [{ blocks: [{ type: 'section', parts: many.map((block) => ({ elements: [block] })) }] }],
        8_000,
      ),
    ).toBe('');
    expect(readCount).toBeLessThan(10_000);
  });

  it('shares one budget among all messages and texts of a body', async () => {
    // The text `late` comes after the work budget is used up, so it is dropped.
    const messages = Array.from({ length: 20_000 }, () => ({}));
    expect(await textOf(JSON.stringify([...messages, { text: 'late' }]))).toBe('');
    // The budget for input is four times the text's 40,000 characters, so four paddings take all of it.
    const padding = { text: `${' '.repeat(39_999)}x` };
    expect(await textOf({ attachments: [padding, padding, padding, padding, { text: 'late' }] })).toBe(
      'x\nx\nx\nx\n…',
    );
  });

  it('repairs a large body of stray backslashes', async () => {
    // Each repetition has two characters, so nearly 20,000 fit into the text.
    expect(await textOf(`{"text": "${'\\ '.repeat(130_000)}"}`)).toMatch(/^(?:\\ ){19998}/);
  });

  it.each([String.raw`copy C:\temp\new\report.txt to D:\Data\backup`, String.raw`\\nas\share\new\u2024 é\\`])(
    'posts the unescaped paths in %s as they were typed',
    async (text) => {
      expect(await textOf(`{"text": "${text}"}`)).toBe(text);
    },
  );

  it('decides for each string of invalid JSON whether it was escaped', async () => {
    const body = String.raw`[{"text": "D:\Data"}, {"text": "C:\temp"}, {"text": "\u00e9\n\\"}]`;
    expect(await textOf(body)).toBe('D:\\Data\nC:\\temp\né\n\\');
  });

  it.each([
    [{ text: '*:fire: Down* :+1::skin-tone-2: :own:' }, '**🔥 Down** 👍🏻 :own:'],
    [':fire: plain', '🔥 plain'],
    [{ text: ':slight_smile: :no:' }, '🙂 :no:'],
    [{ text: '`:x:` https://a.example/:x:/ fe80::a:b:1' }, '`:x:` https://a.example/:x:/ fe80::a:b:1'],
    [{ blocks: [{ type: 'plain_text', text: ':fire:', emoji: false }] }, ':\u034ffire:'],
  ])('converts the emoji codes in the prose of %j', async (body, text) => {
    expect(await textOf(body)).toBe(text);
  });

  it('mentions nobody by an escaped reference, or by a typed name in a verbatim text', async () => {
    const blocks = [{ type: 'mrkdwn', text: '@channel <@ann>', verbatim: true }];
    expect(await textOf({ text: '&lt;@ben&gt;', blocks })).toBe('<@\u034fben>\n@\u034fchannel @ann');
  });

  it("posts Mattermost's priority, and only those URLs of its buttons that a user would open", async () => {
    const types = ['openURL', 'external'];
    const props = {
      mm_blocks: types.map((type) => ({ type: 'button', text: 'Go', action_id: type })),
      mm_blocks_actions: Object.fromEntries(types.map((type) => [type, { type, url: 'https://a.example' }])),
    };
    const priority = { priority: 'urgent' };
    expect(await textOf({ props, priority })).toBe('[Go](https://a.example)\nGo\nPriority: urgent');
    expect(await textOf({ priority })).toBe('');
  });

  it('keeps text struck that touches a word, where the chat would not show the style', async () => {
    const elements = [{ text: 'costs $' }, { text: '10', style: { strike: true } }, { text: '20' }];
    const blocks = [{ type: 'rich_text', elements: [{ type: 'rich_text_section', elements }] }];
    expect(await textOf({ blocks })).toBe('costs $ ~~10~~ 20');
  });

  it('keeps a mention that another part repeats only as plain text', async () => {
    const text = 'Hi <!channel>';
    const blocks = [{ type: 'plain_text', text: 'Hi @all' }];
    expect(await textOf({ text, blocks })).toBe('Hi @all\nHi @\u034fall');
    expect(await textOf({ blocks, attachments: [{ text }] })).toBe('Hi @\u034fall\nHi @all');
    expect(await textOf({ text, blocks: [{ type: 'mrkdwn', text: 'Hi @all' }] })).toBe('Hi @all');
  });

  it('keeps a later attachment that equals a line of the text', async () => {
    const attachments = [{ text: 'db1' }, { title: 'db2', text: 'down' }];
    expect(await textOf({ text: 'db1\ndb2', attachments })).toBe('db1\ndb2\ndb2\ndown');
  });

  it.each([
    ['*Hosts*\n• a\n• b', '**Hosts**\n• a\n• b'],
    ['*Said*\n>no', '**Said**\n> no'],
  ])("keeps the lines of the section's field %j", async (text, expected) => {
    expect(await textOf({ blocks: [{ type: 'section', fields: [{ type: 'mrkdwn', text }] }] })).toBe(
      expected,
    );
  });

  it('reads blocks and attachments that are JSON inside a string', async () => {
    expect(await textOf({ text: 'a', blocks: '[{"text": "b"}]', attachments: '[{"text": "c"}]' })).toBe(
      'a\nb\nc',
    );
  });

  it("shows a date whose fallback has none, as in Sentry's footer", async () => {
    const text = '<!date^1700000000^{date_pretty} at {time} | Sentry Issue>';
    expect(await textOf({ text })).toBe('2023-11-14 at 22:13:20 UTC (Sentry Issue)');
  });

  it('shows where a list of messages or a summary was shortened', async () => {
    expect(await textOf([{ text: 'a' }, ...Array.from({ length: 3_000 }, () => ({})), { text: 'b' }])).toBe(
      'a\n…',
    );
    expect(await textOf({ state: 'a', items: [...Array(13_000).fill(0), { title: 'b' }] })).toBe(
      'state: a\n…',
    );
  });

  it('decodes a form whose payload has stray percent signs', async () => {
    expect(await textOf('payload=50%+of+d%C3%A9j%c3%a0%2&other=1')).toBe('50% of déjà%2');
  });

  it('converts Slack mentions of users and channels', async () => {
    expect(await textOf({ text: '<@ann> and <@U1|bob>: <#C1|ops>, <!here>, <https://a.example>' })).toBe(
      '@ann and @bob: #ops, @all (here), https://a.example',
    );
  });

  it('truncates the text to 40,000 characters, however many bytes they have', async () => {
    for (const character of ['x', 'é', '👍']) {
      expect(await textOf(character.repeat(40_000))).toBe(character.repeat(40_000));
      expect(await textOf({ text: character.repeat(40_001) })).toBe(`${character.repeat(39_999)}…`);
    }
  });

  it('keeps the end of a text of 40,000 characters that its conversion makes longer', async () => {
    const text = '*bold* @here\n'.repeat(300).padEnd(39_990, 'x') + ' @ann, go!';
    expect(await textOf({ text })).toMatch(/^\*\*bold\*\* @all \(here\)\n[^]+x @ann, go!$/);
  });

  it('truncates several texts together to 45,000 characters', async () => {
    const text = await textOf({ text: 'x'.repeat(30_000), attachments: [{ text: 'y'.repeat(30_000) }] });
    expect(text).toBe(`${'x'.repeat(30_000)}\n${'y'.repeat(14_998)}…`);
  });

  it('cuts a long text that blocks replace, and not the blocks or attachments', async () => {
    // The sender has split its report to fit Slack's 3,000 characters for a section.
    const pieces = Array.from({ length: 12 }, (_, index) => `${index} `.padEnd(3_000, 'x'));
    const blocks = pieces.map((text) => ({ type: 'section', text: { type: 'mrkdwn', text } }));

    const posted = await textOf({ text: `@ann ${pieces.join(' ')}`, blocks, attachments: [{ text: 'end' }] });

    const [displayed, rest] = posted.split('\n@ann ');
    expect(displayed === [...pieces, 'end'].join('\n')).toBe(true);
    expect(rest).toMatch(/^0 x.+…$/);
  });

  it('posts the color of an attachment whose blocks have only empty texts', async () => {
    const blocks = [{ type: 'section', fields: [{ type: 'mrkdwn', text: '' }] }];
    expect(await textOf({ attachments: [{ color: 'danger', blocks }] })).toBe('🔴');
    expect(await textOf({ attachments: [{ color: 'danger' }] })).toBe('');
  });

  it.each([
    ['{"loss": NaN, "pwd": 12345}', '{"loss": NaN, }'],
    ['{"token": abc-123, "loss": 5}', '{ "loss": 5}'],
    ['{token:abc-123,loss:5}', '{loss:5}'],
    ['{token: abc}', '{}'],
    ['{"Authorization": ["abc", "def"], oops', '{ oops'],
    [`'{token:abc,text:hi}'`, `'{text:hi}'`],
    [`'{"token":"abc","text":"hi"}'`, `'{"text":"hi"}'`],
    ['{ a: {b: 1}, Authorization : Bearer abc, pwd: "x, y" }', '{ a: {b: 1},   }'],
    ['{a: 1,\n  token: abc\n}', '{a: 1,\n  \n}'],
    [String.raw`{\"token\": \"a\\\"b\",\"pwd\":12,\"a\":1}`, String.raw`{\"a\":1}`],
    [String.raw`{"token": \"abc\","pwd": "a\"b'c",oops}`, '{oops}'],
    ['{"a": 1, "token": "cut of', '{"a": 1,'],
    ['{build} failed, token: expired, retrying', '{build} failed, token: expired, retrying'],
    ['{"a": "bad token: expired, sorry" oops}', '{"a": "bad token: expired, sorry" oops}'],
    ['{build} failed, token: expired', '{build} failed, token: expired'],
  ])('removes unquoted secrets, and no prose, from the malformed JSON %s', async (body, posted) => {
    expect(await textOf(body)).toBe(posted);
  });

  it('removes secrets from JSON that was encoded twice', async () => {
    const body = JSON.stringify('{"token":"abc","text":"hi"}');

    expect(await textOf(body, 'application/json')).toBe('{"text":"hi"}');
  });

  it.each([
    [String.raw`{"text": "C:\temp\"}`, 'C:\\temp\\'],
    [String.raw`{"text": "é \"a\", D:\" , "token": "abc\"}`, 'é "a", D:\\'],
    [String.raw`[{"text": "a\\"}, {"text": "b\" }]`, 'a\\\nb\\'],
    [String.raw`{"text": "D:\Data {\"a\"}"}`, 'D:\\Data {"a"}'],
  ])('ends a string at a lone backslash only if the JSON needs that: %s', async (body, posted) => {
    expect(await textOf(body)).toBe(posted);
  });

  it('closes the code that the limit cuts, so that a log mentions nobody', async () => {
    const text = `\`\`\`\n${'line @all\n'.repeat(6_000)}\`\`\``;
    for (const body of [text, { text }]) expect(await textOf(body)).toMatch(/^```\n[^`]+@all\n```…$/);
  });

  it.each([
    ["{'text':'hi'}", 'hi'],
    ['{"text":"hi",}', 'hi'],
    [
      String.raw`{'text': 'it\'s "True", ]', 'attachments': [{'text': "b'",}, ], 'ts': None}`,
      `it's "True", ]\nb'`,
    ],
    ["{'text': '@ann', 'link_names': False}", '@\u034fann'],
    ['{"attachments": [{"fields": [{"title": "NaN", "value": -Infinity}]}]}', 'NaN: -Infinity'],
    ['{"text": "", "load": [NaN]}', '{"text": "", "load": [NaN]}'],
    ["{'disk': 97}", "{'disk': 97}"],
    ["{'text': 'open}", "{'text': 'open}"],
  ])('reads a message in loose JSON, and posts anything else as it is: %s', async (body, text) => {
    expect(await textOf(body)).toBe(text);
  });

  it.each([
    'text=%40channel+*a*&link_names=0&mrkdwn=false',
    'payload={"text":"@channel *a*"}&link_names=0&mrkdwn=0',
  ])('applies the flags in the fields of the form %s', async (body) => {
    expect(await textOf(body, 'application/x-www-form-urlencoded')).toBe('@\u034fchannel \u034f*a*');
  });
});

describe('the text of a request to an API', () => {
  it("applies link_names to Slack's markdown_text too", () => {
    expect(withoutYielding(messageText('*a* @here', {}, () => false))).toBe('*a* @all (here)');
    expect(withoutYielding(messageText('*a* @here', { link_names: false }, () => false))).toBe(
      '*a* @\u034fhere',
    );
  });

  it('converts the references in markdown_text, except in code', () => {
    expect(withoutYielding(messageText('<@ann> <!here> `<!here>`', {}, () => false))).toBe(
      '@ann @all (here) `<!here>`',
    );
  });

  it("reads Mattermost's message and attachments as Markdown, with Slack's links", () => {
    const attachments = [{ text: '*b* <https://a.example|c>', fields: [{ title: 'Passed', value: true }] }];
    expect(withoutYielding(mattermostText('*a*', { attachments }, () => false))).toBe(
      '*a*\n*b* [c](https://a.example)\nPassed: true',
    );
  });
});
