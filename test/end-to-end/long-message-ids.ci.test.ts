/*
 * A restored chat has long message IDs. Here they have 16 digits, which is the most that an ID can have, and
 * go through a real node's APIs in every form that those accept.
 */

import { rmSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createClient, type ChatClient } from '../../src/client/index.ts';
import { formatAddress } from '../../src/config/address.ts';
import { createClusterFrom, readNodeFolder } from '../../src/node/backups/saved-chat.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { mattermostClient } from './token-clients.ts';

const CODE = 'x8k3jq7wbfg9zr4tm1ncye6dha';
const SKIPPED_IDS = 5_000_000_000_000_000;

let cluster: RealCluster;
let ann: ChatClient;
let site: string;

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1 });
  await cluster.killAll('SIGTERM');
  const saved = (await readNodeFolder(cluster.dataDir('n1')))!;
  saved.machine.skipMessageNumbers(SKIPPED_IDS);
  rmSync(cluster.dataDir('n1'), { recursive: true });
  await createClusterFrom(saved, cluster.config, cluster.node('n1').id);
  cluster.startAll();
  await cluster.untilReady();

  site = `http://${formatAddress(cluster.node('n1').http)}`;
  ann = createClient({ nodes: cluster.clientNodes('n1'), as: 'device' });
  await ann.createAccount('ann');
  await ann.createRoom('#ops');
  await ann.command(`hook|#ops|ci|${CODE}`);
});

afterAll(async () => {
  await ann?.close();
  await cluster?.remove();
});

async function post(path: string, body: string): Promise<string> {
  // This is the type with which curl sends any body.
  const headers = { authorization: `Bearer ${CODE}`, 'content-type': 'application/x-www-form-urlencoded' };
  return (await fetch(site + path, { method: 'POST', headers, body })).text();
}

const lastLine = async () => (await ann.history('#ops', { limit: 1 }))[0]!;

/** Posts until the ID ends with a zero, which a number would drop. Returns that post's `ts` and ID. */
async function postParent(): Promise<{ ts: string; id: number }> {
  const { ts } = JSON.parse(await post('/api/chat.postMessage', 'channel=ops&text=parent'));
  const { id } = await lastLine();
  expect(id).toBeGreaterThan(SKIPPED_IDS);
  return id % 10 === 0 ? { ts, id } : postParent();
}

describe("Slack's ts", () => {
  let parent: { ts: string; id: number };
  beforeAll(async () => void (parent = await postParent()));

  it.each([
    ['/api/chat.postMessage', '{"channel": "ops", "text": "hi", "thread_ts": "TS"}'],
    ['/api/chat.postMessage', '{"channel": "ops", "text": "hi", "thread_ts": TS}'],
    [
      '/api/chat.postMessage',
      '{"channel": "ops", "attachments": [{"text": "hi", "ts": 1.1234567}], "Thread_TS":\nTS}',
    ],
    ['/api/chat.postMessage', 'channel=ops&text=hi&thread_ts=TS'],
    ['/api/chat.postMessage?thread_ts=TS', 'channel=ops&text=hi'],
    [`/hooks/${CODE}`, '{"text": "hi", "thread_ts": "TS"}'],
    [`/hooks/${CODE}`, '{"text": "hi", "thread_ts": TS}'],
    [`/hooks/${CODE}`, '[{"text": "C:\\Data", "thread_ts": TS}]'],
    [`/hooks/${CODE}`, "{'text': 'hi', 'thread_ts': TS,}"],
    [`/hooks/${CODE}`, 'payload={"text": "hi", "thread_ts": TS}'],
    [`/hooks/${CODE}`, 'text=hi&thread_ts=TS'],
  ])('finds the thread at %s in %j', async (path, body) => {
    expect(await post(path.replace('=TS', `=${parent.ts}`), body.replace(/\bTS\b/, parent.ts))).toMatch(
      /^(?:ok|\{"ok":true)/,
    );
    expect((await lastLine()).about).toBe(parent.id);
  });

  it.each([
    '{"text": "one", "ts": "TS"}',
    '{"text": "two", "ts": TS}',
    '{"text": "also", "thread_ts": TS1, "ts": TS}',
    'text=three&ts=TS',
  ])('finds the post to update in %s', async (body) => {
    const response = await post(
      '/api/chat.update',
      body.replace('TS1', `${parent.ts.slice(0, -1)}1`).replace('TS', parent.ts),
    );
    expect(JSON.parse(response)).toMatchObject({ ok: true, ts: parent.ts });
    expect(await lastLine()).toMatchObject({ kind: 'edit', about: parent.id });
  });
});

it("Mattermost's IDs find the thread and the post to patch", async () => {
  const client = mattermostClient(site, CODE);
  const { id: postId, channel_id } = await client.createPost({ channel_id: 'ops', message: 'parent' });
  const { id } = await lastLine();

  await client.createPost({ channel_id, message: 'hi', root_id: postId });
  expect(await lastLine()).toMatchObject({ kind: 'notice', about: id });
  await client.patchPost({ id: postId, message: 'changed' });
  expect(await lastLine()).toMatchObject({ kind: 'edit', about: id });
});
