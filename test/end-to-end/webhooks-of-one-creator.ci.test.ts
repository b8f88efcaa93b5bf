/*
 * What the webhooks of one user can do together, on a real node with small limits.
 *
 * `hook|ROOM|NAME|CODE` creates a webhook or replaces its code, and `unhook|ROOM|NAME` deletes it. A request
 * may start with a tag, `#t1|`. Its reply then has lines that start with `#t1|+|`, and ends with `#t1|ok` on
 * success.
 */

import { readdirSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { requestHttp } from '../../src/cli/api/query-node.ts';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

let cluster: RealCluster;
let tags = 0;

const site = (): string => `http://${formatAddress(cluster.node('n1').http)}`;
const codeOf = (hook: string): string => `the-code-of-the-webhook-${hook}`;

/** Sends a line, and expects it to succeed. */
async function request(user: LineClient, line: string): Promise<void> {
  const tag = `#t${++tags}|`;
  let reply = await user.ask(`${tag}${line}`);
  while (!reply.startsWith(tag) || reply.startsWith(`${tag}+|`)) reply = await user.nextLine();
  expect(reply).toContain(`${tag}ok`);
}

/** Signs up a user who owns a room of the same name, with these webhooks. */
async function creatorOf(name: string, ...hooks: readonly string[]): Promise<LineClient> {
  const user = await cluster.connect('n1');
  await user.ask(`1|${name}`);
  await request(user, `create|#${name}`);
  for (const hook of hooks) await request(user, `hook|#${name}|${hook}|${codeOf(hook)}`);
  return user;
}

/** Sends a request with this webhook's code as its token. */
const call = (hook: string, path: string, body: BodyInit): Promise<Response> =>
  fetch(`${site()}${path}`, { method: 'POST', body, headers: { authorization: `Bearer ${codeOf(hook)}` } });

/** Posts a file of 600 kB, and returns the status. */
async function postFile(hook: string): Promise<number> {
  const form = new FormData();
  form.append('file', new Blob([new Uint8Array(600_000)]), 'a.bin');
  return (await call(hook, `/hooks/${codeOf(hook)}`, form)).status;
}

/** The number of files that messages refer to. */
async function storedFiles(): Promise<number> {
  const response = await requestHttp(formatAddress(cluster.node('n1').http), '/files', {
    method: 'GET',
    credentials: operatorCredentials({ config: cluster.config.file }),
    timeoutMs: 60_000,
  });
  return (response.json() as readonly unknown[]).length;
}

/** Asks Slack's API for a URL to which one byte can be uploaded. The URL contains the ticket. */
async function uploadUrl(hook: string): Promise<string> {
  const response = await call(hook, '/api/files.getUploadURLExternal', 'filename=a.txt&length=1');
  return ((await response.json()) as { upload_url: string }).upload_url;
}

const upload = (url: string): Promise<Response> => fetch(url, { method: 'POST', body: 'x' });

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1, limits: { whenFull: 'delete-oldest' } });
  await conclave(cluster, 'limits', 'fileMB=1', 'filesMB=10', 'filesOfSenderMB=1');
});

afterAll(() => cluster?.remove());

describe("the files of one user's webhooks", () => {
  it("share a quota, in which a new webhook's file displaces those of a deleted one", async () => {
    const dan = await creatorOf('dan', 'd1');
    const before = await storedFiles();
    expect(await postFile('d1')).toBe(200);

    await request(dan, 'unhook|#dan|d1');
    await request(dan, `hook|#dan|d2|${codeOf('d2')}`);
    expect(await postFile('d2')).toBe(200);
    expect(await storedFiles()).toBe(before + 1);
  });

  it('are removed with their webhook if they are unsent', async () => {
    const bob = await creatorOf('bob', 'b1');
    const uploaded = await upload(await uploadUrl('b1'));
    const { id } = (await uploaded.json()) as { id: string };
    const isStored = (): boolean =>
      readdirSync(cluster.folder, { recursive: true }).some((path) => path.includes(id));
    expect(isStored()).toBe(true);

    await request(bob, 'unhook|#bob|b1');
    await until('the upload is removed', () => !isStored());
  });
});

describe('a post whose files alone exceed the quota', () => {
  const formOf = (...sizes: readonly number[]): FormData => {
    const form = new FormData();
    for (const bytes of sizes) form.append('files', new Blob([new Uint8Array(bytes)]), 'a.bin');
    return form;
  };

  /** Uploads two files of 600 kB, and returns their IDs. */
  async function uploadTwo(): Promise<readonly string[]> {
    const response = await call('f1', '/api/v4/files', formOf(600_000, 600_000));
    return ((await response.json()) as { file_infos: { id: string }[] }).file_infos.map(({ id }) => id);
  }

  async function answerTo(path: string, body: BodyInit): Promise<string> {
    const response = await call('f1', path, body);
    return `${response.status} ${await response.text()}`;
  }

  beforeAll(async () => {
    await conclave(cluster, 'limits', 'fileMB=5');
    await creatorOf('fay', 'f1');
  });

  it('is refused on every route, and deletes nothing', async () => {
    const hookPath = `/hooks/${codeOf('f1')}`;
    expect(await postFile('f1')).toBe(200);
    const before = await storedFiles();
    const ids = await uploadTwo();
    const completion = new URLSearchParams({
      channel_id: 'fay',
      files: JSON.stringify(ids.map((id) => ({ id }))),
    });

    expect(await answerTo(hookPath, formOf(600_000, 600_000))).toMatch(/^413 .*filesOfSenderMB/);
    expect(await answerTo('/api/v4/posts', JSON.stringify({ file_ids: ids }))).toMatch(
      /^413 .*filesOfSenderMB/,
    );
    expect(await answerTo('/api/files.completeUploadExternal', completion)).toContain('filesOfSenderMB');

    // A single file is refused before it is stored.
    expect(await answerTo(hookPath, formOf(2_000_000))).toMatch(/^413 .*1 MB at most/);
    expect(await answerTo('/api/files.getUploadURLExternal', 'filename=a&length=2000000')).toContain(
      '1 MB at most',
    );
    expect(await storedFiles()).toBe(before);
  });

  it('gets the first answer if it repeats a stored post', async () => {
    const idOf = async (fields: object): Promise<string> => {
      const response = await call('f1', '/api/v4/posts', JSON.stringify({ pending_post_id: 'p', ...fields }));
      expect(response.status).toBe(201);
      return ((await response.json()) as { id: string }).id;
    };

    const first = await idOf({ message: 'the report' });
    expect(await idOf({ file_ids: await uploadTwo() })).toBe(first);
  });
});

describe("a webhook's upload ticket", () => {
  it('is refused once the code is replaced, the webhook is deleted, or webhooks are off', async () => {
    const cat = await creatorOf('cat', 'c1', 'c2', 'c3');
    const urls = [await uploadUrl('c1'), await uploadUrl('c2'), await uploadUrl('c3')];

    await request(cat, `hook|#cat|c1|${codeOf('c1-new')}`);
    await request(cat, 'unhook|#cat|c2');
    urls.push(await uploadUrl('c1-new'));
    const statuses = (): Promise<number[]> => Promise.all(urls.map(async (it) => (await upload(it)).status));

    // In order: the replaced code, the deleted webhook, the unchanged one, and the new code.
    expect(await statuses()).toEqual([403, 403, 200, 200]);

    await conclave(cluster, 'webhooks', 'off');
    expect(await statuses()).toEqual([403, 403, 403, 403]);
  });
});
