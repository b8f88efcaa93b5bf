/*
 * Scripts and services post to a webhook in many formats: Slack JSON, other JSON, forms and plain text. These
 * tests check which text reaches the chat. `xoxb-1` stands for a Slack token, which must never be posted.
 * `@all (here)` is the chat's form of Slack's `@here`.
 */

import { describe, expect, it } from 'vitest';
import { buildHttpApp } from '../../../src/transport/http/http-server.ts';
import { adminSourceWith } from '../http/admin/stub-admin-source.ts';
import { STUB_HOOK } from './stub-hook.ts';
import { statusWith } from '../http/stub-status.ts';

const FORM = 'application/x-www-form-urlencoded';
const JSON_TYPE = 'application/json';
const MULTIPART = 'multipart/form-data; boundary=----b0';

/**
 * Posts a body to a webhook, in a chat whose only account has the name `account`. Returns the posted text, or
 * the status and message of the refusal.
 */
async function post(body: string | Buffer | object, type = FORM, account = 'ann'): Promise<unknown> {
  const texts: unknown[] = [];
  const app = buildHttpApp({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith(),
    hooks: {
      views: () => ({
        hook: () => ({
          ...STUB_HOOK,
          findRoom: (name) => (['#dev', '#ops'].includes(name) ? STUB_HOOK.firstRoom : undefined),
        }),
        hookKeys: [],
        hasAccount: (name) => name === account,
      }),
      isCurrentWithin: async () => true,
      wallTimeMs: Date.now,
      nodeCommands: {
        submit: (command, done) => {
          if (command.kind === 'post')
            texts.push(command.text, ...(command.moreTexts ?? []).map(({ text }) => text));
          done('done');
        },
      },
    },
  });
  const payload = typeof body === 'string' || Buffer.isBuffer(body) ? body : JSON.stringify(body);
  const headers = { 'content-type': type };
  const reply = await app.inject({ method: 'POST', url: '/hooks/code', payload, headers });
  return texts.length > 0 ? texts.join('') : `${reply.statusCode} ${reply.body}`;
}

type Part = readonly [name: string, value: string, filename?: string];

/** Builds a `multipart/form-data` body with the boundary of `MULTIPART`. */
function multipart(...parts: readonly Part[]): string {
  const written = parts.map(([name, value, filename]) => {
    const file = filename === undefined ? '' : `; filename="${filename}"`;
    return `------b0\r\nContent-Disposition: form-data; name="${name}"${file}\r\n\r\n${value}\r\n`;
  });
  return `${written.join('')}------b0--\r\n`;
}

describe('webhook mentions', () => {
  it.each([
    ['@channel db is down', '@all db is down'],
    ['down, @Everyone.', 'down, @all.'],
    ['@here db', '@all (here) db'],
    ['@ann/@here', '@ann/@all (here)'],
    ['<!all> <!channel> <!everyone>', '@all @all @all'],
    ['<!here> <!here|@here>', '@all (here) @all (here)'],
  ])('converts %j in JSON and in a form', async (text, posted) => {
    expect(await post({ text })).toBe(posted);
    expect(await post(`text=${encodeURIComponent(text)}`)).toBe(posted);
  });

  it('converts mentions in plain text, attachments and rich text', async () => {
    expect(await post('db is down @channel')).toBe('db is down @all');
    expect(await post({ attachments: [{ pretext: '@channel' }] })).toBe('@all');
    const section = { type: 'rich_text_section', elements: [{ type: 'broadcast', range: 'here' }] };
    expect(await post({ blocks: [{ type: 'rich_text', elements: [section] }] })).toBe('@all (here)');
  });

  it.each([
    '`@channel` and\n```\n@here\n```',
    'https://example.com/@channel https://example.com/?to=@here s3://bucket/@here',
    'ops@channel.example josé@here ops+@here.com',
    'npm i @channel/core',
    '@channels @here-now @heredó',
  ])('leaves %j unchanged', async (text) => {
    expect(await post({ text })).toBe(text);
  });

  it('leaves @channel unchanged if an account has that name', async () => {
    expect(await post({ text: '@Channel @here' }, JSON_TYPE, 'channel')).toBe('@Channel @all (here)');
  });
});

describe('the `channel` field of a webhook post', () => {
  const bodiesFor = (channel: string): readonly (readonly [body: string, type: string])[] => {
    const json = JSON.stringify({ text: 'hi', channel });
    const encoded = encodeURIComponent(channel);
    return [
      [json, JSON_TYPE],
      [`[${json}]`, JSON_TYPE],
      [`payload=${encodeURIComponent(json)}`, FORM],
      [`text=hi&channel=${encoded}`, FORM],
      [`channel=${encoded}&payload={"text":"hi"}`, FORM],
      [multipart(['payload', json]), MULTIPART],
      [multipart(['channel', channel], ['text', 'hi']), MULTIPART],
    ];
  };

  it.each<readonly [body: string, type: string]>([
    ...bodiesFor('@ben'),
    ['[{"text":"a"},{"text":"b","channel":" @ben"}]', JSON_TYPE],
    ['{"channel": "@ben", "text": "a "quoted" word"}', JSON_TYPE],
    ['message=hi&channel=@ben', FORM],
    ['disk full&channel=%40ben', FORM],
  ])('is rejected with 400 if it names a user: %j', async (body, type) => {
    expect(await post(body, type)).toMatch(/^400 .*direct message/);
  });

  it.each(bodiesFor('#dev'))('is not posted as text if it names an own room: %j', async (body, type) => {
    expect(await post(body, type)).toBe('hi');
  });
});

describe('webhook forms', () => {
  it.each([
    ['channel=ops&payload=%7B%22text%22%3A%22disk+full%22%7D', 'disk full'],
    ['text=95%25+full', '95% full'],
    ['username=my bot&text=R&D is 95% done', 'R&D is 95% done'],
    ['text=Gr%FC%DFe', 'Grüße'],
    ['text=C++ build failed%0Aat 12:00+01:00', 'C++ build failed\nat 12:00+01:00'],
    ['payload={"text": "disk+full"}', 'disk full'],
  ])('decodes %j', async (body, posted) => {
    expect(await post(body)).toBe(posted);
  });

  it.each([
    'disk 95% full & a+b=c',
    'load=5',
    'a=1+1&b=100%25',
    'token=expired for bob',
    'see https://example.com/?a=1&text=b&token=c',
    'level=error url=https://example.com/?a=1&text=b',
    '-- backup --\ncontent-length was wrong',
    '-- report --\nContent-Length: 5\nrest',
    'auth=failed',
    'signature=invalid&oauth=ok',
    'token=expired user=bob url=/a?x=1&y=2',
    'R&D&token=expired for bob',
  ])('posts the plain text %j unchanged', async (text) => {
    expect(await post(text)).toBe(text);
  });

  it.each([
    ['text=hello&token=xoxb-1', FORM],
    ['token=xoxb-1&text=hello', 'text/plain'],
    ['api_key=xoxb-1&message=hello', FORM],
    ['hello&token=xoxb-1', FORM],
    ['token=xoxb-1&hello', FORM],
    ['token=xoxb-1&secret=xoxb-2&hello&password=xoxb-3\n', FORM],
    ['{"text":"hello"}&token=xoxb-1', FORM],
    ['{"token":"xoxb-1","message":"hello"}', JSON_TYPE],
    ['{"message":"hello","accessToken":"xoxb-1","secret":{"title":"xoxb-1"}}', JSON_TYPE],
    [multipart(['text', 'hello'], ['token', 'xoxb-1']), MULTIPART],
    [multipart(['Password', 'xoxb-1'], ['text', 'hello']), 'multipart/form-data'],
    [multipart(['token', 'xoxb-1'], ['text', 'hello']), FORM],
  ])('posts no credential of %j', async (body, type) => {
    expect(await post(body, type)).toBe('hello');
  });

  it('posts no credential of a large form, of malformed JSON, or of a form without text', async () => {
    const large = multipart(['token', 'xoxb-1'], ['text', 'x'.repeat(200_000)]);
    expect(await post(large, MULTIPART)).toMatch(/^x+…$/);
    expect(await post('{"token": "xoxb-1", "text": "a "b""}')).toBe('{ "text": "a "b""}');
    expect(await post('token=xoxb-1')).toMatch(/^400 There is no text/);
  });

  it('removes only the credential that curl -d has joined to plain text', async () => {
    expect(await post('is R&D 95% full?&token=xoxb-1&host=a+b')).toBe('is R&D 95% full?&host=a+b');
  });

  it('distinguishes a form field appended to JSON from the same text inside it', async () => {
    expect(await post('{"text":"a&channel=@ben&token=c"}')).toBe('a&channel=@ben&token=c');
    expect(await post('{"text":"/a?b=1"}&token=xoxb-1')).toBe('/a?b=1');
  });

  it('reads UTF-8 with a control character as UTF-8, whatever charset is declared', async () => {
    expect(await post('Grüße \x01', 'text/plain; charset=iso-8859-1')).toBe('Grüße \x01');
  });

  it('posts the other fields of a multipart form, and plain text with that content type', async () => {
    expect(await post(multipart(['text', 'disk'], ['host', 'db1'], ['f', '', '']), MULTIPART)).toBe(
      'disk\ndb1',
    );
    expect(await post('--b no form', MULTIPART)).toBe('--b no form');
  });

  it('answers 400 to a multipart form that is cut off or has too many parts', async () => {
    // The last 14 characters are the closing boundary, with the line breaks around it.
    const truncated = multipart(['token', 'xoxb-1'], ['text', 'hello']).slice(0, -14);
    const many = multipart(...Array.from({ length: 3_000 }, (): Part => ['a', 'b']));
    for (const body of [truncated, many]) expect(await post(body, MULTIPART)).toMatch(/^400 .*form/);
  });

  it.each([
    ['a large file', multipart(['file', 'x'.repeat(40_000), 'picture.png']), MULTIPART],
    ['a file and a comment', multipart(['file', 'x', 'r.log'], ['initial_comment', 'log']), MULTIPART],
    // These are the first bytes of a PNG.
    ['a binary body', Buffer.from('89504e470d0a1a0a0000000d49484452', 'hex'), FORM],
  ])('answers 415 to %s', async (_, body, type) => {
    expect(await post(body, type)).toMatch(/^415 .*files/);
  });
});

describe('webhook encodings', () => {
  const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

  it.each([
    // Each row has the real encoding, the declared one, the expected text, and the body.
    ['Latin-1', 'charset=iso-8859-1', 'Grüße', Buffer.from('Grüße', 'latin1')],
    ['Windows-1252', 'no charset', 'Grüße €', Buffer.from('Grüße \x80', 'latin1')],
    ['Latin-1', 'charset=unknown', 'Grüße', Buffer.from('Grüße', 'latin1')],
    ['Windows-1251', 'charset="windows-1251"', 'Да', Buffer.from([0xc4, 0xe0])],
    ['JSON in UTF-16LE', 'charset=utf-16', 'Grüße', utf16('{"text":"Grüße"}')],
    ['UTF-16BE after a byte order mark', 'charset=utf-16', 'Grüße', utf16('\ufeffGrüße').swap16()],
    ['UTF-16LE', 'charset=utf-16le', 'Привет', utf16('Привет')],
    ['UTF-16LE after a byte order mark', 'no charset', 'Grüße', utf16('\ufeffGrüße')],
    ['UTF-8', 'charset=iso-8859-1', 'Grüße', Buffer.from('Grüße')],
    ['truncated UTF-8', 'no charset', 'Grü\ufffd', Buffer.from('Grüße').subarray(0, 5)],
  ])('decodes %s with %s', async (_, parameter, text, bytes) => {
    expect(await post(bytes, `text/plain; ${parameter.replace('no charset', 'a=b')}`)).toBe(text);
  });

  it('removes terminal escape sequences before it truncates the text', async () => {
    // With its colors and its link, the text is far longer than the limit of 8,000 bytes. Without them, it
    // has 7,200.
    const text = '\x1b[1;31mFAILED\x1b(B\x1b[m\x1b[K \x1b]8;;file:///a\x1b\\a\x1b]8;;\x07\n'.repeat(800);
    const posted = 'FAILED a\n'.repeat(800).trim();
    expect(await post(text)).toBe(posted);
    expect(await post({ text })).toBe(posted);
  });
});

describe('webhook text in Slack’s format', () => {
  it('moves the first line of code below the fence, unless it names a language', async () => {
    expect(await post({ text: '```FAILED\r\ntest_login```' })).toBe('```\nFAILED\ntest_login```');
    expect(await post({ text: '```json\n{}\n```' })).toBe('```json\n{}\n```');
    expect(await post('```nim\necho 1\n```')).toBe('```nim\necho 1\n```');
  });

  it('keeps a link that is a prefix of another link', async () => {
    const [one, twelve] = ['https://git.example/issues/1', 'https://git.example/issues/12'];
    expect(await post({ text: `<${one}|#1> and <${twelve}|#12>` })).toBe(`[#1](${one}) and [#12](${twelve})`);
    expect(await post({ attachments: [{ title_link: one, text: `<${twelve}|#12>` }] })).toBe(
      `${one}\n[#12](${twelve})`,
    );
  });

  it.each([
    ['good', ' 🟢'],
    ['warning', ' 🟡'],
    ['danger', ' 🔴'],
    ['#36a64f', ' 🟢'],
    ['FFCC00', ' 🟡'],
    ['#f00', ' 🔴'],
    ['#439FE0', ''],
    ['#808080', ''],
    ['constructor', ''],
  ])('shows the color %s at the end of the first line', async (color, emoji) => {
    expect(await post({ attachments: [{ color, text: 'build 12\nmain' }] })).toBe(`build 12${emoji}\nmain`);
  });

  it('shows the color outside code, and if the attachment only repeats the text', async () => {
    const color = 'good';
    expect(await post({ attachments: [{ color, text: '```sh\nls\n```' }] })).toBe('🟢\n```sh\nls\n```');
    expect(await post({ text: 'built', attachments: [{ color, text: 'built' }] })).toBe('built\n🟢');
    expect(await post({ attachments: [{ color }] })).toMatch(/^400 There is no text/);
  });
});

describe('webhook JSON in other formats', () => {
  it('posts the title and link of a Sentry alert', async () => {
    const event = {
      url: 'https://sentry.example/api/1',
      title: 'TypeError',
      web_url: 'https://sentry.example/1',
    };
    expect(await post({ action: 'triggered', data: { event } })).toBe(
      'action: triggered\ndata.event: TypeError https://sentry.example/1',
    );
  });

  it('posts the title and link of a GitHub pull request, and no URL of the webhook itself', async () => {
    const site = 'https://github.example/acme/shop';
    expect(
      await post({
        action: 'opened',
        number: 3,
        pull_request: {
          url: 'https://api.github.example/3',
          html_url: `${site}/pull/3`,
          title: 'Fix the cart',
        },
        hook: { name: 'web', config: { url: 'https://chat.example/hooks/code' } },
        repository: { name: 'shop', description: 'Our shop', html_url: site },
        sender: { login: 'ann', html_url: 'https://github.example/ann' },
      }),
    ).toBe(
      `action: opened\nnumber: 3\npull_request: Fix the cart ${site}/pull/3\nrepository: shop ${site}\nsender: ann`,
    );
  });

  it('posts the status, name, summary and link of each Alertmanager alert', async () => {
    const alert = (status: string, annotations: object): object => ({
      status,
      labels: { alertname: 'DiskFull' },
      annotations,
      generatorURL: 'http://prometheus:9090/graph',
    });
    const alerts = [alert('firing', { summary: 'db1 is full' }), alert('resolved', {})];
    expect(await post({ receiver: 'chat', status: 'firing', alerts })).toBe(
      'status: firing\nreceiver: chat\nalerts (firing): DiskFull: db1 is full http://prometheus:9090/graph\n' +
        'alerts (resolved): DiskFull http://prometheus:9090/graph',
    );
  });

  it('reads a bounded part of deep or wide JSON', async () => {
    // The title lies beyond the part that is read, so both bodies are refused for having no text.
    expect(await post(`${'{"a":'.repeat(40_000)}{"title":"x"}${'}'.repeat(40_000)}`)).toMatch(/^400/);
    expect(await post({ a: [...Array.from({ length: 50_000 }, () => ({})), { title: 'x' }] })).toMatch(
      /^400/,
    );
  });
});
