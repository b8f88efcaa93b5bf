/*
 * How Slack's and Mattermost's APIs answer failures and bad input, with a stub in place of the chat.
 *
 * A client's token is the code of a webhook, and the chat knows only its hash, the key. A post becomes a
 * `post` command. The stub records it in `commands`, and answers with an outcome: `refused` if it did not
 * reach the log, `in-doubt` if that is unknown, or `done` with the chat's result. Slack reports permanent
 * errors with status 200 and `ok: false`.
 */

import { describe, expect, it } from 'vitest';
import { conversationIndex } from '../../../src/chat/ids.ts';
import { refused, type ChatResult } from '../../../src/chat/state/result.ts';
import { RESTORED } from '../../../src/chat/state/settings-and-hooks.ts';
import type { OwnRoom } from '../../../src/chat/views/hook-rooms.ts';
import type { HookView } from '../../../src/chat/views/hook-view.ts';
import { buildHttpApp } from '../../../src/transport/http/http-server.ts';
import { withoutStraySlashes } from '../../../src/transport/webhooks/webhooks.ts';
import { hookKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import type { TaskOutcome } from '../../../src/transport/pipe/submissions.ts';
import { EMPTY_CHAT, adminSourceWith } from '../http/admin/stub-admin-source.ts';
import { STUB_HOOK } from './stub-hook.ts';
import { statusWith } from '../http/stub-status.ts';

const CODE = 'a-code-that-nobody-guesses';
const KEY = hookKeyOf(CODE);
/** The ID of an upload. */
const FILE = 'f'.repeat(32);
const POSTED: ChatResult = {
  kind: 'done',
  action: 'noticed',
  subject: '#den',
  name: '',
  id: 0,
  wallTimeMs: 0,
};

interface Stub {
  /** The answer to every command. */
  readonly answer?: readonly [TaskOutcome, ChatResult?];
  /** How the webhook differs from `STUB_HOOK`, as far as this node knows. */
  readonly hook?: Partial<HookView>;
  /** The webhook after the node has caught up; null if it cannot. */
  readonly current?: Partial<HookView> | null;
  /** What the node finds when it looks for an upload on other nodes. null: there is no such upload. */
  readonly upload?: 'unavailable' | null;
  /** Replaces the node's files and its submission of commands. */
  readonly overrides?: object;
}

function createNode({
  answer = ['done', POSTED],
  hook = {},
  current = hook,
  upload = null,
  overrides,
}: Stub = {}) {
  const commands: unknown[] = [];
  let knownHook = hook;

  const app = buildHttpApp({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith(),
    hooks: {
      views: () => ({
        hook: (key) => (key === KEY ? { ...STUB_HOOK, ...knownHook } : null),
        hookKeys: [],
        hasAccount: () => false,
      }),
      // The node catches up with the leader.
      async isCurrentWithin() {
        if (current === null) return false;
        knownHook = current;
        return true;
      },
      wallTimeMs: Date.now,
      nodeCommands: {
        submit(body, done) {
          commands.push(body);
          done(...answer);
        },
      },
      files: {
        views: () => EMPTY_CHAT.files(),
        store: { replicateUnsent: async () => upload, discardBody() {} },
      } as never,
      ...overrides,
    },
  });
  // The sockets of injected requests lack this method.
  app.addHook('onRequest', async ({ socket }) => void Object.assign(socket, { setTimeout() {} }));

  const post = (url: string, payload: string | object, token = CODE) =>
    app.inject({
      method: 'POST',
      url,
      payload,
      headers: token === '' ? {} : { authorization: `Bearer ${token}` },
    });
  return {
    commands,
    post,
    slackForm: (payload: string, headers: object = { authorization: `Bearer ${CODE}` }) =>
      app.inject({
        method: 'POST',
        url: '/api/chat.postMessage',
        payload,
        headers: { ...headers, 'content-type': 'application/x-www-form-urlencoded' },
      }),
    get: (url: string) => app.inject({ url, headers: { authorization: `Bearer ${CODE}` } }),
    slack: (payload: string | object, token = CODE) => post('/api/chat.postMessage', payload, token),
    mattermost: (payload: string | object, token = CODE) => post('/api/v4/posts', payload, token),
  };
}

describe('a failed post', () => {
  // Each row has the cause, the stub's answer, the status of both APIs, and Slack's error. After a restore
  // from a backup, webhooks are off, which the chat reports as a ban with the reason `RESTORED`.
  it.each([
    ['no majority', ['refused'], 503, 'service_unavailable'],
    ['an unknown outcome', ['in-doubt'], 503, 'service_unavailable'],
    ['a restore', ['done', refused('banned', RESTORED)], 503, 'service_unavailable'],
    ['full storage for files', ['done', refused('files-full', 'a')], 503, 'service_unavailable'],
    ['the rate limit', ['done', refused('hook-busy', '', 60)], 429, 'ratelimited'],
  ] as const)('gets an error status with Retry-After after %s', async (_, answer, status, error) => {
    const node = createNode({ answer });
    const replies = [await node.slack({ text: 'x' }), await node.mattermost({ message: 'x' })];

    expect(replies.map((it) => [it.statusCode, it.headers['retry-after'], it.json()])).toMatchObject([
      [status, '1', { ok: false, error }],
      [status, '1', { status_code: status }],
    ]);
  });

  it.each([
    ['its bot is banned', refused('banned', 'spam'), 'account_inactive', 403],
    ['its room is archived', refused('nobody-writes', '#den'), 'is_archived', 403],
    ['its webhook is deleted', refused('no-hook', ''), 'invalid_auth', 401],
  ])(
    "gets Slack's ok: false, and an error status from Mattermost, if %s",
    async (_, result, error, status) => {
      const node = createNode({ answer: ['done', result] });
      const reply = await node.slack({ text: 'x' });
      expect([reply.statusCode, reply.json().error]).toEqual([200, error]);
      expect((await node.mattermost({ message: 'x' })).statusCode).toBe(status);
    },
  );

  it.each([
    ['that no node can provide now', 503, 'unavailable'],
    ['that does not exist', 400, null],
  ] as const)('with an upload %s gets %i', async (_, status, upload) => {
    const { mattermost } = createNode({ upload });
    expect((await mattermost({ file_ids: [FILE] })).statusCode).toBe(status);
  });
});

describe('a node that lags', () => {
  it('catches up when it does not know the room of a post, and then posts to that room', async () => {
    // Only the node that has caught up finds #private among the webhook's rooms.
    const privateRoom = 9;
    const { slack, commands } = createNode({ current: { findRoom: () => privateRoom as never } });
    await slack({ channel: '#private', text: 'x' });
    expect(commands).toMatchObject([{ roomIndex: privateRoom }]);
  });

  it('answers a post for an unknown room with status 503, if it cannot catch up', async () => {
    const { post } = createNode({ current: null });
    expect((await post(`/hooks/${CODE}`, { channel: 'any', text: 'x' })).statusCode).toBe(503);
  });
});

describe('the arguments of chat.postMessage', () => {
  it.each([
    [`token=${CODE}&text=this+%26+that`, 'this & that'],
    [`token=${CODE}&text=1 + 1 & 95% full`, '1 + 1 & 95% full'],
    [`token=${CODE}&attachments=${encodeURIComponent('[{"title":"down"}]')}`, 'down'],
    [{ token: CODE, markdown_text: '*soon*' }, '*soon*'],
  ])('can hold the token, which is not posted: %j', async (payload, text) => {
    const { slack, commands } = createNode();
    await slack(payload, '');
    expect(commands).toMatchObject([{ text }]);
  });

  it.each([
    ['no token', { text: 'x' }, '', 'not_authed'],
    ['no text', { channel: 'ops' }, CODE, 'no_text'],
    ['a text that is an object', { text: { nested: CODE } }, CODE, 'invalid_arguments'],
    ['blocks that are no list', { text: 'x', blocks: 'no list' }, CODE, 'invalid_arguments'],
    ['truncated JSON', '{"text": "cut', CODE, 'invalid_arguments'],
    ['60,000 form fields', 'a=1&'.repeat(60_000), CODE, 'invalid_arguments'],
    ['a text of 256 KiB', { text: 'x'.repeat(256 * 1_024) }, CODE, 'msg_too_long'],
    ["a user's name as the channel", { text: 'x', channel: '@ann' }, CODE, 'channel_not_found'],
    ["a user's ID as the channel", { text: 'x', channel: 'U024BE7LH' }, CODE, 'channel_not_found'],
  ])('are refused with %s', async (_, payload, token, error) => {
    const { slack, commands } = createNode();
    const reply = await slack(payload, token);
    expect([reply.statusCode, reply.json().error, commands]).toEqual([200, error, []]);
    expect(reply.body).not.toContain(CODE);
  });
});

describe("a form over 256 KiB for Slack's API", () => {
  const formOf = (text: string): string => `text=${encodeURIComponent(text)}`;

  it.each(['語', '👍'])('is posted whole if it has 40,000 times %s', async (character) => {
    const { slackForm, commands } = createNode();
    const text = character.repeat(40_000);
    expect((await slackForm(formOf(text))).json().ok).toBe(true);

    const posts = commands as { text: string; moreTexts: { text: string }[] }[];
    const parts = posts.flatMap((first) => [first, ...first.moreTexts]);
    expect(parts.map((it) => it.text).join('')).toBe(text);
  });

  it.each([
    ['it has no escapes', formOf('x'.repeat(2 ** 18))],
    ['its percent signs begin no escapes', `text=${'%x'.repeat(2 ** 17)}`],
    ['it is over 2 MiB', formOf('語'.repeat(240_000))],
    ['it is JSON', JSON.stringify({ text: '%41'.repeat(100_000) })],
  ])('is refused if %s', async (_, form) => {
    expect((await createNode().slackForm(form)).json().error).toBe('msg_too_long');
  });

  it('is refused if its token is only in the body, which must be read to check that', async () => {
    const reply = await createNode().slackForm(`token=${CODE}&${formOf('語'.repeat(40_000))}`, {});
    expect(reply.json().error).toBe('msg_too_long');
  });
});

describe('the conversion of a post', () => {
  const hook = { names: () => ({ person: () => 'ben', room: () => undefined }) };
  const text = '<@U04BEN0X1YZ> look';

  it.each([
    [`/hooks/${CODE}`, { text }],
    ['/api/chat.postMessage', { text }],
    ['/api/v4/posts', { props: { attachments: [{ text }] } }],
  ])("mentions the user with a Slack ID at %s, but the response lacks the user's name", async (url, body) => {
    const { post, commands } = createNode({ hook });
    expect((await post(url, body)).body).not.toContain('ben');
    expect(commands).toMatchObject([{ text: '@ben look' }]);
  });

  it.each([
    ['text=*a* @channel', '**a** @all'],
    ['text=*a*&mrkdwn=false', expect.not.stringContaining('**')],
    ['text=@channel&link_names=0', expect.not.stringMatching(/@all|@channel/)],
  ])('follows the flags of chat.postMessage in %s', async (form, expected) => {
    const { slack, commands } = createNode();
    await slack(form);
    expect(commands).toMatchObject([{ text: expected }]);
  });

  it("shows a block's parts in Slack's order, although Python's client sorts its keys", async () => {
    const { slack, commands } = createNode();
    const plain = (text: string) => ({ text, type: 'plain_text' });
    const accessory = { text: plain('Open'), type: 'button', url: 'https://a.example' };
    const section = { accessory, fields: [plain('Env: prod')], text: plain('Deployed'), type: 'section' };
    await slack({ blocks: [section, { alt_text: 'a chart', title: plain('Load'), type: 'image' }] });
    expect(commands).toMatchObject([
      { text: 'Deployed\nEnv: prod\n[Open](https://a.example)\nLoad\na chart' },
    ]);
  });

  it("reads Mattermost's attachments as Markdown", async () => {
    const { mattermost, commands } = createNode();
    await mattermost({ props: { attachments: [{ text: '*soon*' }] } });
    expect(commands).toMatchObject([{ text: '*soon*' }]);
  });
});

describe('api.test', () => {
  it.each([
    ['no token', 'a=1', '', { ok: true, args: { a: '1' } }],
    ['a token in the body', `a=1&token=${CODE}`, '', { ok: true, args: { a: '1' } }],
    ['a long argument', `a=${'x'.repeat(300)}`, CODE, { ok: true, args: {} }],
    ['the argument error', 'error=oops', '', { ok: false, error: 'oops', args: { error: 'oops' } }],
    ['a wrong token', '', 'wrong', expect.objectContaining({ error: 'invalid_auth' })],
  ])('answers a request with %s', async (_, payload, token, expected) => {
    expect((await createNode().post('/api/api.test', payload, token)).json()).toEqual(expected);
  });
});

describe("the lookups of a webhook's rooms", () => {
  const room = (index: number, name: string, rest: Partial<OwnRoom> = {}): OwnRoom => ({
    index: conversationIndex(index),
    name,
    displayName: '',
    oldNames: [],
    oldTeam: '',
    isPrivate: false,
    isArchived: false,
    ...rest,
  });
  const rooms = [
    room(5, 'ops', { oldTeam: 'sales' }),
    room(2, 'old', { isArchived: true }),
    room(3, 'payroll', { isPrivate: true }),
  ];
  // A channel of the team `sales` is always #ops.
  const findRoom: HookView['findRoom'] = (name, _index, team) =>
    rooms.find((it) => (team === 'sales' ? it.oldTeam === team : `#${it.name}` === name))?.index;
  const hook = { ownRooms: () => rooms, findRoom };

  it.each([
    ['', ['old', 'ops'], ''],
    ['exclude_archived=1', ['ops'], ''],
    ['types=private_channel,im', ['payroll'], ''],
    ['types=public_channel, private_channel&limit=2', ['old', 'payroll'], '5'],
    ['limit=1&cursor=4', ['ops'], ''],
  ])('answer conversations.list?%s with %j', async (query, names, cursor) => {
    expect((await createNode({ hook }).get(`/api/conversations.list?${query}`)).json()).toMatchObject({
      channels: names.map((name) => ({ name })),
      response_metadata: { next_cursor: cursor },
    });
  });

  it.each([
    ['雑談', '雑談'],
    ['escalations-of-enterprise-customers-in-europe', 'escalations-of-enterprise-customers-in-europe'],
    ['Büro', 'room3'],
    ['small talk', 'room3'],
  ])('list a room that is displayed as %s with the name %s', async (displayName, name) => {
    const listed = [room(1, 'room3', { displayName, oldNames: [name, 'older'] })];
    const reply = await createNode({ hook: { ownRooms: () => listed } }).get('/api/conversations.list');
    expect(reply.json().channels).toMatchObject([{ name, name_normalized: name, previous_names: ['older'] }]);
  });

  it.each(['types=rooms', 'limit=-1', 'cursor=abc'])('refuse conversations.list?%s', async (query) => {
    const reply = await createNode({ hook }).get(`/api/conversations.list?${query}`);
    expect(reply.json().error).toBe('invalid_arguments');
  });

  it('find an archived channel only with include_deleted', async () => {
    const { get } = createNode({ hook });
    const url = '/api/v4/teams/name/acme/channels/name/old';
    expect((await get(url)).statusCode).toBe(404);
    expect((await get(`${url}?include_deleted=true`)).json()).toMatchObject({ name: 'old', delete_at: 1 });
  });

  it('find the channel of the team whose ID they have returned', async () => {
    const { get } = createNode({ hook });
    const { id } = (await get('/api/v4/teams/name/Sales')).json();
    expect((await get(`/api/v4/teams/${id}/channels/name/town-square`)).json().name).toBe('ops');
  });
});

describe('a path with stray slashes', () => {
  it.each([`/hooks/${CODE}/`, `//hooks/${CODE}`, `/hooks//${CODE}/?a=//`, '//api//chat.postMessage/'])(
    'is accepted for a post: %s',
    async (path) => {
      const { post, commands } = createNode();
      await post(`http://localhost${path}`, { text: 'hi' });
      expect(commands).toMatchObject([{ text: 'hi' }]);
    },
  );

  it.each(['//status', '/status/', '//apis/'])('stays as it is for other routes: %s', (path) => {
    expect(withoutStraySlashes(path)).toBe(path);
  });
});

describe('a post that names uploads', () => {
  const ids = Array.from({ length: 30 }, (_, at) => at.toString(16).padStart(32, 'a'));
  const linksTo = (count: number): string =>
    ids
      .slice(0, count)
      .map((id) => `https://chat.example.com/files/${id}/a.txt`)
      .join(' ');

  /** A node on which each search for an upload has the result of `find`. */
  function nodeWith(find: (id: string) => object | null) {
    const searches: string[] = [];
    const replicateUnsent = async (id: string) => (searches.push(id), find(id));
    const files = { views: () => EMPTY_CHAT.files(), store: { replicateUnsent } };
    return { searches, ...createNode({ overrides: { files } }) };
  }

  it('gets ten of them, and is refused with eleven', async () => {
    const { slack, commands } = nodeWith((id) => ({ id, name: 'a.txt', bytes: 1, account: 7 }));

    expect((await slack({ text: linksTo(11) })).json().error).toBe('invalid_arguments');
    await slack({ text: linksTo(10) });
    expect(commands).toMatchObject([{ parts: ids.slice(0, 10).map((id) => ({ file: { id } })) }]);
  });

  it.each([
    ['Sales:<URL| >', 'Sales:'],
    ['売上です。<URL| ><URL| >', '売上です。'],
    ['**Sales**<URL| ><URL| >', '**Sales**'],
    ['Sales:<URL| > in March', 'Sales: in March'],
    ['*Sales <URL| >* in March <URL| >.', '**Sales** in March.'],
    // Here the link cannot go without breaking what encloses it.
    ['*<URL| > Sales*', '**URL Sales**'],
    ['<URL|Sales> <URL| >', '[Sales](URL)'],
  ])('shows %j as %j beside the file', async (text, caption) => {
    const { slack, commands } = nodeWith((id) => ({ id, name: 'a.txt', bytes: 1, account: 7 }));
    await slack({ text: text.replaceAll('URL', linksTo(1)) });

    // The file's address follows its caption.
    const [{ parts }] = commands as [{ parts: [{ text: string }] }];
    expect(parts[0].text.split(' /files/')[0]).toBe(caption.replaceAll('URL', linksTo(1)));
  });

  it('is posted unchanged if they are unknown, after a limited number of searches', async () => {
    const { slack, commands, searches } = nodeWith(() => null);
    await slack({ text: linksTo(30) });
    expect([commands, searches.length]).toMatchObject([[{ text: linksTo(30) }], 11]);
  });
});

it.each([10, 300_000])(
  "a file of %i bytes in the form of Slack's method is named in the error",
  async (size) => {
    const form = new FormData();
    form.append('filename', 'a.csv');
    form.append('file', new Blob(['x'.repeat(size)]), 'sales.csv');

    const reply = await createNode().post('/api/files.getUploadURLExternal', form);
    expect(reply.json()).toMatchObject({
      error: 'invalid_arguments',
      response_metadata: { messages: [expect.stringMatching(/sales\.csv.*upload_url/)] },
    });
  },
);

describe("the body of Mattermost's post", () => {
  it('may have a number as its pending ID', async () => {
    const reply = await createNode().mattermost({ message: 'hi', pending_post_id: 17 });
    expect([reply.statusCode, reply.json().pending_post_id]).toEqual([201, '17']);
  });

  it.each([
    ['is not JSON', 'no JSON'],
    ['has a number as its message', { message: 5 }],
    ['has 5,000 files', { file_ids: Array(5_000).fill(FILE) }],
    ['has a path as the ID of a file', { file_ids: ['../a'] }],
    ['is empty', {}],
  ])('is refused if it %s', async (_, payload) => {
    const reply = await createNode().mattermost(payload);
    expect([reply.statusCode, reply.headers['content-type']]).toEqual([400, 'application/json']);
  });
});

it('the first upload of a new cluster waits until the key for tickets is stored', async () => {
  // The cluster has no key to sign upload tickets. The command that stores one finishes in a later turn.
  let uploadKey: string | null = null;
  const submit = (_: unknown, done: (outcome: TaskOutcome) => void) =>
    setImmediate(() => {
      uploadKey = 'a key';
      done('done');
    });
  const service = {
    makeKey: () => 'a key',
    issueUploadTicket: (_bot: number, _bytes: number, done: (answer: object) => void) =>
      done(uploadKey === null ? { why: 'there is no key' } : { ticket: `${FILE}.1.1.signature` }),
  };
  const files = { views: () => ({ uploadKey, limits: { file: 100 }, refusalOfUpload: () => null }), service };
  const node = createNode({ overrides: { files, nodeCommands: { submit } } });

  const reply = await node.post('/api/files.getUploadURLExternal', { filename: 'a.txt', length: 1 });
  expect(reply.json()).toMatchObject({ ok: true, upload_url: expect.stringContaining('signature') });
});
