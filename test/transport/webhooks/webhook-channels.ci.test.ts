/*
 * Who sees a webhook's post, on all routes, with a stub in place of the chat.
 *
 * A webhook serves one or more rooms, and a post's `channel` chooses among them. Any other channel is
 * refused, because a room would see a message that was meant for other people. A node that does not know a
 * code or a room first catches up with the leader.
 */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { conversationIndex, messageId } from '../../../src/chat/ids.ts';
import type { HookView } from '../../../src/chat/views/hook-view.ts';
import { buildHttpApp } from '../../../src/transport/http/http-server.ts';
import { hookKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import { adminSourceWith } from '../http/admin/stub-admin-source.ts';
import { STUB_HOOK } from './stub-hook.ts';
import { statusWith } from '../http/stub-status.ts';

const LIMITS = { file: 0, ofSender: 2 ** 20, inAll: 2 ** 20 };
const CODE = 'a-code-that-nobody-guesses';
const FILE = { id: 'f'.repeat(32), name: 'a.csv', type: 'text/csv', bytes: 1 };
const FILE_VIEWS = {
  limits: LIMITS,
  uploadKey: 'a',
  sentBy: () => FILE,
  isSentBy: () => true,
  *read(view: () => unknown) {
    yield;
    return view();
  },
};
const FIRST_ROOM = STUB_HOOK.firstRoom;
const OTHER_ROOM = conversationIndex(9);

const ONE_ROOM = STUB_HOOK;
const TWO_ROOMS: HookView = {
  ...ONE_ROOM,
  findRoom: (name) => (['#dev', '#deployment'].includes(name.toLowerCase()) ? OTHER_ROOM : undefined),
};

/**
 * A node that knows `hook`, and `current` once it has caught up. `posts` are the commands that it has
 * submitted.
 */
function createNode(hook: HookView | null, current = hook) {
  const posts: { roomIndex: number; text: string }[] = [];
  let knownHook = hook;
  let catchUps = 0;

  const app = buildHttpApp({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith(),
    hooks: {
      views: () => ({
        hook: (key) => (key === hookKeyOf(CODE) ? knownHook : null),
        hookKeys: [],
        hasAccount: () => false,
      }),
      async isCurrentWithin() {
        catchUps += 1;
        knownHook = current;
        return true;
      },
      wallTimeMs: Date.now,
      nodeCommands: {
        submit(command, done) {
          posts.push(command as never);
          done('done');
        },
      },
      files: { views: () => FILE_VIEWS } as never,
    },
  });
  // The sockets of injected requests lack this method.
  app.addHook('onRequest', async ({ socket }) => void Object.assign(socket, { setTimeout() {} }));

  const post = (url: string, payload: string | object, token = CODE) =>
    app.inject({ method: 'POST', url, payload, headers: { authorization: `Bearer ${token}` } });
  return { post, posts, catchUps: () => catchUps };
}

const HOOK = `/hooks/${CODE}`;
const MESSAGE = '/api/chat.postMessage';
const UPLOAD = '/api/files.completeUploadExternal';
const MATTERMOST = '/api/v4/posts';
const files = [{ id: FILE.id }];

const multipart = (fields: Record<string, string>): string =>
  Object.entries(fields)
    .map(([name, value]) => `--b\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`)
    .join('') + '--b--\r\n';

type Request = readonly [url: string, body: string | object];

/** Requests in which `channel` chooses the room. */
function requestsFor(channel: string): readonly Request[] {
  const encoded = encodeURIComponent(channel);
  return [
    [HOOK, { channel, text: 'hi' }],
    [HOOK, { Channel: channel, Text: 'hi' }],
    [HOOK, [{ CHANNEL: channel, text: 'hi' }]],
    [HOOK, `Text=hi&Channel=${encoded}`],
    [HOOK, `Payload=${encodeURIComponent(JSON.stringify({ Channel: channel, text: 'hi' }))}`],
    [HOOK, `disk full&Channel=${encoded}`],
    [HOOK, multipart({ Channel: channel, TEXT: 'hi' })],
    [HOOK, `{"Channel": "${channel}", "text": "a "quoted" word"}`],
    [MESSAGE, { channel, text: 'hi' }],
    [MESSAGE, { Channel: channel, Text: 'hi' }],
    [`${MESSAGE}?Channel=${encoded}`, 'text=hi'],
    [UPLOAD, { channel_id: channel, files }],
    [UPLOAD, { Channels: channel, Files: files }],
    [MATTERMOST, { channel_id: channel, message: 'hi' }],
    [MATTERMOST, { Channel_Id: channel, Message: 'hi' }],
  ];
}

/** Requests that name `channel` in a place that does not choose the room. */
const oddRequestsFor = (channel: string): readonly Request[] => [
  [HOOK, [{ text: 'a' }, { text: 'b', channel }]],
  [HOOK, { channel: '', Channel: channel, text: 'hi' }],
  [HOOK, { channel: [channel], text: 'hi' }],
  [HOOK, `channel=${encodeURIComponent(channel)}&payload={"text":"hi","channel":"dev"}`],
  [HOOK, multipart({ channels: channel, initial_comment: 'hi' })],
  [HOOK, `{channel:${channel},text:hi}`],
  [HOOK, String.raw`{\"channel\": \"${channel}\", \"text\": \"hi\"}`],
  [HOOK, `payload={"text":"see https://example.com/?a=1&b=2","channel":"${channel}"}`],
  [HOOK, `'{"channel":"${channel}","text":"hi"}'`],
  [HOOK, `payload='{"channel":"${channel}","text":"hi"}'`],
  [HOOK, `'payload={"channel":"${channel}","text":"hi"}'`],
  [HOOK, JSON.stringify(JSON.stringify({ channel, text: 'hi' }))],
  [`${HOOK}?channel=${encodeURIComponent(channel)}`, 'hi'],
  [MESSAGE, { channel_id: channel, text: 'hi' }],
  [UPLOAD, { channel, files }],
  [MATTERMOST, { channel, message: 'hi' }],
];

describe("a webhook's message for a person or an unknown room", () => {
  it.each([
    '#hr',
    'C04DEV0X1YZ',
    'G04DEV0X1YZ',
    'a1'.repeat(13),
    '@ben',
    '#@ben',
    'U04ANN0X1YZ',
    '#U04ANN0X1YZ',
    'UB3NQ7K2M',
    'USLACKBOT',
    'WAB12CD34',
    'DCX4T1R9Q',
    ' U04ANN0X1YZ ',
    '<@U04ANN0X1YZ>',
    'UB3NQ7K2M, WAB12CD34',
    // Mattermost names a direct channel after the IDs of its two users.
    `${'a1'.repeat(13)}__${'b2'.repeat(13)}`,
  ])('is refused on every route and in every spelling of the key: %j', async (channel) => {
    for (const hook of [ONE_ROOM, TWO_ROOMS]) {
      const { post, posts } = createNode(hook);
      for (const [url, body] of [...requestsFor(channel), ...oddRequestsFor(channel)]) {
        // An upload may list several channels.
        if (url === UPLOAD && channel.includes(',')) continue;
        expect((await post(url, body)).body, JSON.stringify([url, body])).toMatch(
          /direct message|does not post to that room|the room is unclear/,
        );
      }
      expect(posts).toEqual([]);
    }
  });
});

describe("the channel of a webhook's post", () => {
  it.each([
    ['dev', TWO_ROOMS, OTHER_ROOM],
    ['DEPLOYMENT', TWO_ROOMS, OTHER_ROOM],
  ])('finds a room on every route and in every spelling of the key: %s', async (channel, hook, room) => {
    const { post, posts } = createNode(hook);
    const requests = requestsFor(channel);

    for (const [url, body] of requests) await post(url, body);
    expect(posts.map(({ roomIndex }) => roomIndex)).toEqual(requests.map(() => room));
  });

  it("finds a room that was just added, although its name looks like a user's ID", async () => {
    const { post, posts } = createNode(ONE_ROOM, TWO_ROOMS);
    await post(HOOK, { channel: 'DEPLOYMENT', text: 'hi' });
    expect(posts).toMatchObject([{ roomIndex: OTHER_ROOM }]);
  });
});

describe("the keys of a webhook's body", () => {
  it.each([
    [{ Channel: '', Username: 'ci', Text: 'hi' }, 'hi'],
    [{ Text: 'other', text: 'hi' }, 'hi'],
    [{ Attachments: [{ Title: 'down', Fields: [{ Title: 'Host', Value: 'db1' }] }] }, 'down\nHost: db1'],
    [{ Text: 'sent {"channel":"@ben"}' }, 'sent {"channel":"@ben"}'],
    [{ Type: 'Alarm', Host: 'db1' }, 'Type: Alarm\nHost: db1'],
  ])("are read in any case if they are Slack's, and otherwise shown as sent: %j", async (body, text) => {
    const { post, posts } = createNode(ONE_ROOM);
    await post(HOOK, body);
    expect(posts).toMatchObject([{ text }]);
  });
});

it("the token of Slack's API and Mattermost's props are read in any case", async () => {
  const { post, posts } = createNode(ONE_ROOM);
  await post(MESSAGE, { Token: CODE, Text: 'one' }, '');
  await post(MATTERMOST, { Props: { Attachments: [{ Text: 'two' }] } });
  expect(posts).toMatchObject([{ text: 'one' }, { text: 'two' }]);
});

describe('files.completeUploadExternal without a channel', () => {
  it.each([
    [{}, undefined],
    [{ channel_id: ' ' }, undefined],
    [{ channels: '' }, undefined],
    [{ thread_ts: '1700000000.000017' }, 'missing_channel'],
    [{ initial_comment: 'for payroll' }, 'missing_channel'],
  ])('posts nothing, whatever the number of rooms: %j gets the warning %s', async (args, warning) => {
    for (const { post, posts } of [createNode(ONE_ROOM), createNode(TWO_ROOMS)]) {
      const reply = (await post(UPLOAD, { files, ...args })).json();
      expect([reply.ok, reply.warning, reply.files[0].id, posts]).toEqual([true, warning, FILE.id, []]);
    }
  });
});

describe('a webhook that is off', () => {
  it('gives the same response whether or not a room or a message exists', async () => {
    // Only message 1 exists, and only #dev and #deployment are rooms of the webhook.
    const findMessage: HookView['findMessage'] = (_, id) =>
      id === 1 ? { id: messageId(1), wallTimeMs: 0 } : undefined;
    const { post, posts } = createNode({ ...TWO_ROOMS, findMessage, ban: 'off' });
    const rootId = (id: number): string => `p${String(id).padStart(25, '0')}`;

    const replies = [
      await post(MATTERMOST, { channel_id: 'dev', root_id: rootId(1), message: 'x' }),
      await post(MATTERMOST, { channel_id: 'dev', root_id: rootId(2), message: 'x' }),
      await post(MATTERMOST, { channel_id: 'other', message: 'x' }),
      await post(HOOK, { channel: 'DEPLOYMENT', text: 'x' }),
      await post(HOOK, { channel: 'DEPARTMENT', text: 'x' }),
    ];

    expect([replies.map((it) => it.statusCode), posts]).toEqual([[403, 403, 403, 403, 403], []]);
  });

  it('posts as soon as another node has turned it on', async () => {
    const { post } = createNode({ ...ONE_ROOM, ban: 'off' }, ONE_ROOM);
    expect((await post(HOOK, 'hi')).body).toBe('ok');
  });
});

describe('an address that has sent many unknown codes', () => {
  async function afterUnknownCodes(node: ReturnType<typeof createNode>) {
    // The limit must not refill while the requests run.
    const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
    onTestFinished(() => clock.mockRestore());
    // `retired` is the code of no webhook.
    await Promise.all(Array.from({ length: 30 }, () => node.post('/hooks/retired', 'x')));
    return node;
  }

  it('can still use a valid code, and still gets the final refusal for an unknown one', async () => {
    const { post } = await afterUnknownCodes(createNode(ONE_ROOM));
    const replies = await Promise.all([
      post(HOOK, 'x'),
      post(MESSAGE, { text: 'x' }),
      post(MATTERMOST, { message: 'x' }),
      post('/hooks/retired', 'x'),
      post(MESSAGE, { text: 'x' }, 'retired'),
      post(MATTERMOST, { message: 'x' }, 'retired'),
    ]);
    // Slack's API reports both success and a wrong token with status 200, so its bodies are checked too.
    expect(replies.map((it) => it.statusCode)).toEqual([200, 200, 201, 404, 200, 401]);
    expect([replies[1].json().ok, replies[4].json().error]).toEqual([true, 'invalid_auth']);
  });

  it('causes only a few catch-ups with the leader for 50 more unknown codes', async () => {
    const { post, catchUps } = await afterUnknownCodes(createNode(ONE_ROOM));
    const before = catchUps();
    await Promise.all(Array.from({ length: 50 }, () => post('/hooks/retired', 'x')));
    expect(catchUps() - before).toBeGreaterThan(0);
    expect(catchUps() - before).toBeLessThan(10);
  });
});

describe("a webhook's JSON with values of the wrong type", () => {
  /** An object that throws when JavaScript converts it to a number or a string. */
  const UNCONVERTIBLE = { valueOf: 1, toString: 1 };
  const richText = (part: object) => ({ blocks: [{ type: 'rich_text', elements: [part] }] });

  it.each<[field: string, ...Request]>([
    ["a list's indent", HOOK, richText({ type: 'rich_text_list', indent: UNCONVERTIBLE })],
    ["a list's offset", MESSAGE, richText({ type: 'rich_text_list', offset: [UNCONVERTIBLE] })],
    ["a date's timestamp", HOOK, richText({ elements: [{ type: 'date', timestamp: UNCONVERTIBLE }] })],
    ['the length of file_ids', MATTERMOST, { file_ids: { length: UNCONVERTIBLE } }],
    ["an upload's length", '/api/files.getUploadURLExternal', { filename: 'a', length: UNCONVERTIBLE }],
  ])('causes no server error in %s', async (_, url, body) => {
    expect((await createNode(ONE_ROOM).post(url, body)).statusCode).toBeLessThan(500);
  });
});

describe('a webhook with several rooms', () => {
  it('posts to its own rooms on all routes', async () => {
    const node = createNode(TWO_ROOMS);
    const requests = requestsFor('#dev');
    for (const [url, body] of requests) await node.post(url, body);
    await node.post(HOOK, 'hi');
    expect(node.posts.map(({ roomIndex }) => roomIndex)).toEqual([
      ...requests.map(() => OTHER_ROOM),
      FIRST_ROOM,
    ]);
  });

  it('refuses a post without a room after it was deleted in its first room', async () => {
    const node = createNode({ ...TWO_ROOMS, hasFirstRoom: false });
    expect((await node.post(HOOK, 'hi')).body).toContain('deleted in its first room');
    expect(node.posts).toEqual([]);
  });
});
