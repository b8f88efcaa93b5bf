/*
 * Slack's and Mattermost's own clients post to a real cluster, with a webhook's code as their token.
 *
 * ann owns #ops, #dev and #board, and reads what arrives. The webhook `ci` serves #ops and #dev, and posts as
 * `ci-bot`. The clients talk to n2, unless a test names another node.
 */

// oxlint-disable unicorn/require-post-message-target-origin -- Slack's method has the name of a window's.

import { randomBytes } from 'node:crypto';
import type { Client4 } from '@mattermost/client';
import type { ConversationsListResponse, WebClient } from '@slack/web-api';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { carriedFiles, parseFileText } from '../../src/chat/text/file-address.ts';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import { newFileSigner, type FileSigner } from '../support/file-signer.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { mattermostClient, slackClient, taggedRequest } from './token-clients.ts';

/** The code of the webhook `ci`, in the form of Mattermost's. */
const CODE = 'x8k3jq7wbfg9zr4tm1ncye6dha';
/** The code of a webhook that serves only #ops, in the form of Slack's. */
const SINGLE = 'xoxb-1234567890-1234567890-abcdefghijklmnopqrstuvwx';

let cluster: RealCluster;
let ann: LineClient;
let sign: FileSigner;

const siteOf = (id = 'n2'): string => `http://${formatAddress(cluster.node(id).http)}`;

const request = (line: string): Promise<readonly string[]> => taggedRequest(ann, line);
const lastLine = async (room: string): Promise<string> => (await request(`history|${room}`)).at(-1) ?? '';

/** Downloads the file of a line from another node than the one that received it. */
async function download(line = ''): Promise<Buffer> {
  const path = /\/files\/[^?]+/.exec(line)![0];
  const response = await fetch(`${siteOf('n3')}${sign(path)}`);
  return Buffer.from(await response.arrayBuffer());
}

/** The ID of a message, which is the part of Slack's `ts` after the point. */
const idInTs = (ts: string | undefined): number => Number(ts!.split('.')[1]);

const slack = (token = CODE, id = 'n2'): WebClient => slackClient(siteOf(id), token);
const mattermost = (token = CODE, id = 'n2'): Client4 => mattermostClient(siteOf(id), token);

/** Uploads a file that has its name as its content, and completes the upload without a channel. */
async function uploadPrivately(filename: string, token = CODE): Promise<{ id: string; permalink: string }> {
  const { files } = await slack(token, 'n1').filesUploadV2({ content: filename, filename });
  const { id, permalink } = files[0]!.files![0]!;
  return { id: id!, permalink: permalink! };
}

/** A multipart form. Each part has a name, a value, and for a file its name. */
function form(...parts: ReadonlyArray<readonly [string, string | Buffer, string?]>): FormData {
  const data = new FormData();
  for (const [name, value, filename] of parts)
    if (typeof value === 'string') data.append(name, value);
    else data.append(name, new Blob([new Uint8Array(value)]), filename);
  return data;
}

/** Posts to the webhook's own URL, and returns the status and the body. */
async function postToHook(body: FormData | string): Promise<string> {
  const response = await fetch(`${siteOf()}/hooks/${CODE}`, { method: 'POST', body });
  return `${response.status} ${await response.text()}`;
}

beforeAll(async () => {
  cluster = await RealCluster.launch();
  ann = await cluster.connect('n1');
  await ann.ask('1|ann');
  await until('the cluster supports rooms', async () => (await ann.ask('create|#ops')).includes('#ops'));
  await request('create|#dev');
  sign = await newFileSigner(await cluster.connect('n1'), 'ann123');
  await request('create|#board');

  await request(`hook|#ops|single|${SINGLE}`);
  const stdout = await conclave(cluster, 'webhooks', 'create', 'ops', 'ci', '--code', CODE);
  expect(stdout).toContain(`/hooks/${CODE}`);
  const words = 'webhooks create dev ci --code'.split(' ');
  await conclave(cluster, ...words, `https://mattermost.example.com/hooks/${CODE}`);
});

afterAll(() => cluster?.remove());

describe('webhooks create --code', () => {
  it('lists the webhook in both rooms', async () => {
    expect(await conclave(cluster, 'webhooks', 'list')).toMatch(/^#dev +ci .*\n#ops +ci /m);
  });

  it('refuses a code that is easy to guess', async () => {
    const words = 'webhooks create ops weak --code secret'.split(' ');
    const { code, stderr } = await conclave.attempt(cluster, ...words);
    expect(code).not.toBe(0);
    expect(stderr).toContain('16 to 128');
  });
});

describe("Slack's client", () => {
  it('tests its token', async () => {
    expect(await slack().auth.test()).toMatchObject({ ok: true, user: 'ci-bot', url: `${siteOf()}/` });
    await expect(slack('a-wrong-code').auth.test()).rejects.toMatchObject({
      data: { error: 'invalid_auth' },
    });
  });

  it('posts to a room by name, and replies through another node by the returned IDs', async () => {
    const attachments = [{ color: 'danger', text: 'two tests failed' }];
    const { channel, ts } = await slack().chat.postMessage({ channel: '#dev', text: '*build*', attachments });
    expect(await lastLine('#dev')).toMatch(/ci-bot.*\*\*build\*\*.*two tests failed 🔴$/);

    await slack(CODE, 'n3').chat.postMessage({ channel: channel!, thread_ts: ts!, text: 'fixed' });
    expect((await request(`thread|${idInTs(ts)}`)).at(-1)).toMatch(/fixed$/);
  });

  it('posts to the room if thread_ts comes from Slack, even if it ends with the ID of a message', async () => {
    const { ts } = await slack().chat.postMessage({ channel: 'ops', text: 'unrelated' });
    const id = ts!.split('.')[1];

    await slack().chat.postMessage({ channel: 'ops', thread_ts: `1503435956.${id}`, text: 'late reply' });

    // The reply did not go to this thread, which has only its first message.
    expect(await request(`thread|${Number(id)}`)).toHaveLength(1);
    expect(await lastLine('#ops')).toMatch(/late reply$/);
  });

  it.each(['#board', '#no-such-room', 'C024BE91L'])(
    'gets channel_not_found for %s, also if the code has one room',
    async (channel) => {
      const message = { channel, text: `for ${channel}` };
      for (const client of [slack(), slack(SINGLE)])
        await expect(client.chat.postMessage(message)).rejects.toMatchObject({
          data: { error: 'channel_not_found' },
        });
      expect(await lastLine('#ops')).not.toContain(message.text);
    },
  );

  it('uploads two files as one message, into a thread', async () => {
    const [report, log] = [randomBytes(700_000), Buffer.from('all good')];
    const { channel, ts } = await slack().chat.postMessage({ channel: 'dev', text: 'nightly' });

    await slack().filesUploadV2({
      channel_id: channel!,
      thread_ts: ts!,
      initial_comment: 'results',
      file_uploads: [
        { file: report, filename: 'März report.bin', title: 'The report' },
        { file: log, filename: 'log.txt' },
      ],
    });

    const [, first, second] = await request(`thread|${idInTs(ts)}`);
    expect(first).toMatch(/The report.*results .*\/M%C3%A4rz%20report\.bin\?/);
    expect([(await download(first)).equals(report), await download(second)]).toEqual([true, log]);
  });

  it('passes the file on when it repeats the completion of an upload', async () => {
    const { upload_url: url, file_id: id } = await slack().files.getUploadURLExternal({
      filename: 'a.txt',
      length: 3,
    });
    expect((await fetch(url!, { method: 'POST', body: 'abc' })).status).toBe(200);

    const files: [{ id: string }] = [{ id: id! }];
    // Another webhook cannot complete the upload.
    await expect(slack(SINGLE).files.completeUploadExternal({ files })).rejects.toMatchObject({
      data: { error: 'file_not_found' },
    });

    // The file can be attached only once, so the second completion posts its address as a text.
    for (const node of ['n3', 'n1'])
      await slack(CODE, node).files.completeUploadExternal({ files, channel_id: 'ops' });
    expect(carriedFiles(await lastLine('#ops').then((line) => line.split('|').at(-1)!))).toEqual([id]);

    await expect(slack(SINGLE).files.completeUploadExternal({ files })).rejects.toThrow('file_not_found');
  });

  it("pages through the code's own rooms, and posts with an ID from there", async () => {
    const pages: (readonly { id?: string; name?: string }[])[] = [];
    for await (const page of slack().paginate('conversations.list', { limit: 1 }))
      pages.push((page as ConversationsListResponse).channels!);
    expect(pages).toMatchObject([[{ name: 'ops' }], [{ name: 'dev' }]]);

    await slack().chat.postMessage({ channel: pages[1]![0]!.id!, text: 'by ID' });
    expect(await lastLine('#dev')).toMatch(/by ID$/);
  });

  it('cannot read', async () => {
    await expect(slack().conversations.history({ channel: 'ops' })).rejects.toMatchObject({
      data: {
        error: 'unknown_method',
        response_metadata: { messages: [expect.stringContaining('not supported')] },
      },
    });
  });
});

describe('an upload without a channel', () => {
  it('is in no room and cannot be downloaded, also if its code has only one room', async () => {
    const before = await lastLine('#ops');
    const { permalink } = await uploadPrivately('salaries.csv', SINGLE);

    expect([await lastLine('#ops'), (await fetch(sign(permalink))).status]).toEqual([before, 404]);
  });

  it('is attached to a post that shows its permalink, which then works', async () => {
    const { id, permalink } = await uploadPrivately('shown.txt');
    expect(await postToHook(`see ${permalink} today`)).toBe('200 ok');

    expect(parseFileText(await lastLine('#ops'))).toMatchObject({
      caption: expect.stringContaining(`see ${permalink} today`),
      file: { id },
    });
    expect(await (await fetch(sign(permalink))).text()).toBe('shown.txt');
  });

  it('takes the place of a link without a label, and is passed on when the post is repeated', async () => {
    const [one, two] = [await uploadPrivately('a_b (1).txt'), await uploadPrivately('two.txt')];
    const message = { channel: 'dev', text: `results<${one.permalink}| ><${two.permalink}| >` };

    await slack().chat.postMessage(message);
    const lines = (await request('history|#dev')).slice(-2);
    expect(parseFileText(lines[0]!)?.caption).toMatch(/\|results$/);
    expect((await Promise.all(lines.map(download))).map(String)).toEqual(['a_b (1).txt', 'two.txt']);

    await slack(CODE, 'n3').chat.postMessage(message);
    expect(await lastLine('#dev')).toContain(`/files/${two.id}/two.txt?bytes=7&type=text/plain`);
  });

  it('is attached to a post to /hooks/ whose blocks name it, in their order', async () => {
    const files = await Promise.all(['a.png', 'b.png', 'c.txt'].map((name) => uploadPrivately(name)));
    const [image, accessory, file] = files;
    const blocks = [
      { type: 'image', alt_text: 'chart', slack_file: { url: image!.permalink } },
      { type: 'section', accessory: { type: 'image', slack_file: { id: accessory!.id } } },
      { type: 'file', source: 'remote', external_id: file!.id },
    ];
    expect(await postToHook(JSON.stringify({ channel: 'dev', blocks }))).toBe('200 ok');

    const lines = (await request('history|#dev')).slice(-3);
    expect(lines.map((line) => /\/files\/(\w+)/.exec(line)?.[1])).toEqual(files.map(({ id }) => id));
    expect(parseFileText(lines[0]!)?.caption).toMatch(/\|chart$/);
  });

  it("is not attached to another webhook's post", async () => {
    const { id, permalink } = await uploadPrivately('mine.txt');
    const blocks = [{ type: 'image', alt_text: 'theirs', slack_file: { id } }];
    await slack(SINGLE).chat.postMessage({ channel: 'ops', text: permalink, blocks });

    expect(await lastLine('#ops')).toMatch(/theirs$/);
    expect((await fetch(sign(permalink))).status).toBe(404);
  });
});

describe("Mattermost's client", () => {
  it('logs out, and can use its token again', async () => {
    expect((await mattermost().logout()).status).toBe(200);
    expect(await mattermost().getMe()).toMatchObject({ username: 'ci-bot' });
  });

  it('tests its token', async () => {
    expect(await mattermost().getMe()).toMatchObject({ username: 'ci-bot', is_bot: true });
    await expect(mattermost('a-wrong-code').getMe()).rejects.toMatchObject({ status_code: 401 });
  });

  it('posts Markdown unchanged, and replies with a file that another node received', async () => {
    const root = await mattermost().createPost({ channel_id: 'dev', message: '*soon* @channel' });
    expect(await lastLine('#dev')).toMatch(/\|\*soon\* @all$/);

    const bytes = randomBytes(400_000);
    const { file_infos: infos, client_ids: clientIds } = await mattermost(CODE, 'n1').uploadFile(
      form(['channel_id', root.channel_id], ['client_ids', 'mine'], ['files', bytes, 'dump.bin']),
    );
    expect([infos, clientIds]).toMatchObject([[{ name: 'dump.bin', size: bytes.length }], ['mine']]);

    const reply = { channel_id: root.channel_id, root_id: root.id, message: '', file_ids: [infos[0]!.id] };
    expect(await mattermost().createPost(reply)).toMatchObject(reply);
    // Mattermost's ID of a post is a letter, followed by the message's ID.
    const [, line] = await request(`thread|${Number(root.id.slice(1))}`);
    expect((await download(line)).equals(bytes)).toBe(true);

    // A reply must be in the room of its thread.
    await expect(
      mattermost().createPost({ channel_id: 'ops', root_id: root.id, message: 'elsewhere' }),
    ).rejects.toMatchObject({ status_code: 400, server_error_id: 'api.post.create_post.root_id.app_error' });
  });

  it("finds a channel by its team's name or ID, and posts with its ID", async () => {
    const team = await mattermost().getTeamByName('acme');
    const channel = await mattermost().getChannelByName(team.id, 'dev');
    expect(channel).toMatchObject({ name: 'dev', team_id: team.id, type: 'O' });
    expect(await mattermost().getChannelByNameAndTeamName('acme', 'dev')).toEqual(channel);

    await mattermost().createPost({ channel_id: channel.id, message: 'looked up' });
    expect(await lastLine('#dev')).toMatch(/looked up$/);
  });

  it.each(['board', 'no-such-room'])('does not find %s, even with a code for one room', async (name) => {
    await expect(mattermost(SINGLE).getChannelByNameAndTeamName('acme', name)).rejects.toMatchObject({
      status_code: 404,
      server_error_id: 'app.channel.get_by_name.missing.app_error',
    });
  });

  it('uploads a raw body', async () => {
    const response = await fetch(`${siteOf()}/api/v4/files?channel_id=ops&filename=raw.txt`, {
      method: 'POST',
      headers: { authorization: `Bearer ${CODE}` },
      body: 'raw',
    });
    expect([response.status, await response.json()]).toMatchObject([201, { file_infos: [{ size: 3 }] }]);
  });

  it('cannot read, or post to other rooms', async () => {
    await expect(mattermost().getPosts('ops')).rejects.toMatchObject({ status_code: 501 });
    await expect(mattermost().createPost({ channel_id: 'board', message: 'x' })).rejects.toMatchObject({
      status_code: 404,
      server_error_id: 'channel_not_found',
    });
  });
});

describe("a webhook's own URL", () => {
  it.each([
    ['#dev', '#dev'],
    ['DEV', '#dev'],
  ])('posts a message for %s to %s', async (channel, room) => {
    expect(await postToHook(JSON.stringify({ channel, text: `to ${channel}` }))).toBe('200 ok');
    expect(await lastLine(room)).toContain(`to ${channel}`);
  });

  it.each([0, 10, 3_000_000])('posts a file of %i bytes with the fields that follow it', async (size) => {
    const bytes = randomBytes(size);
    const fields = [
      ['initial_comment', 'the report'],
      ['channel', 'dev'],
      ['token', 'xoxb-1'],
    ] as const;
    expect(await postToHook(form(['file', bytes, 'report.pdf'], ...fields))).toBe('200 ok');
    const line = await lastLine('#dev');
    expect(line).toMatch(/\|the report \S*\/report\.pdf\?/);
    expect((await download(line)).equals(bytes)).toBe(true);
  });

  it('decodes a file name from PowerShell, whose Base64 has a slash', async () => {
    const name = '=?utf-8?B?R3LDvMO/LmNzdg==?=';
    expect(await postToHook(form(['file', Buffer.from('a'), name]))).toBe('200 ok');
    expect(await lastLine('#ops')).toContain(encodeURIComponent('Grüÿ.csv'));
  });

  it('posts nothing of a form that breaks a limit', async () => {
    const before = await lastLine('#ops');
    const file = ['file', Buffer.from('x'), 'x.txt'] as const;

    expect(await postToHook(form(...Array.from({ length: 11 }, () => file)))).toMatch(/^400 .*10 files/);
    expect(await postToHook(form(file, ['text', 'x'.repeat(270_000)]))).toMatch(/^413 .*256 KiB/);

    await conclave(cluster, 'limits', 'fileMB=1');
    expect(await postToHook(form(['file', Buffer.alloc(1_500_000), 'big']))).toMatch(/^413 .*1 MB/);
    await expect(
      slack().filesUploadV2({ file: Buffer.alloc(1_500_000), filename: 'big.bin' }),
    ).rejects.toThrow('file_upload_size_restricted');

    expect(await lastLine('#ops')).toBe(before);
  });

  it('posts nothing of a truncated form', async () => {
    const response = await fetch(`${siteOf()}/hooks/${CODE}`, {
      method: 'POST',
      headers: { 'content-type': 'multipart/form-data; boundary=b' },
      body: `--b\r\nContent-Disposition: form-data; name="file"; filename="cut.txt"\r\n\r\n${'x'.repeat(400_000)}`,
    });
    expect(response.status).toBe(400);
    expect(await lastLine('#ops')).not.toContain('cut.txt');
  });
});

describe('a killed leader', () => {
  it('loses no acknowledged post or file, and no node logs a token', async () => {
    await conclave(cluster, 'webhooks', 'create', 'board', 'failover', '--code', `${CODE}-2`);
    const leader = await cluster.leader();
    const [one, other] = cluster.others(leader) as [string, string];

    // Three senders post six times each. The leader is killed after the fifth acknowledgement.
    const acknowledged: string[] = [];
    let killed: Promise<unknown> | undefined;
    const sendEach = async (name: string, send: (text: string) => Promise<unknown>): Promise<void> => {
      for (let i = 0; i < 6; i++) {
        await send(`${name}-${i}.txt`);
        acknowledged.push(`${name}-${i}.txt`);
        if (acknowledged.length === 5) killed = cluster.kill(leader);
      }
    };

    const [toSlack, toMattermost] = [slack(`${CODE}-2`, one), mattermost(`${CODE}-2`, other)];
    await Promise.all([
      sendEach('slack', (text) => toSlack.chat.postMessage({ channel: 'board', text })),
      sendEach('file', (filename) =>
        toSlack.filesUploadV2({ channel_id: 'board', content: filename, filename }),
      ),
      // Mattermost's client does not retry by itself.
      sendEach('mattermost', (message) =>
        until('the post is acknowledged', () =>
          toMattermost.createPost({ channel_id: 'board', message }).then(
            () => true,
            (error) => {
              expect(error).toMatchObject({ status_code: 503 });
              return false;
            },
          ),
        ),
      ),
    ]);
    await killed;

    ann = await cluster.connect(one);
    await until('ann is logged in', async () => (await ann.ask('0|ann123')).includes('logged in'));
    const history = (await request('history|#board|100')).join('\n');
    expect(acknowledged).toHaveLength(18);
    expect(acknowledged.filter((it) => !history.includes(it))).toEqual([]);

    const logs = cluster.ids.flatMap((id) => cluster.linesOf(id)).join('\n');
    expect([logs.includes(CODE), logs.includes(SINGLE)]).toEqual([false, false]);
  });
});
