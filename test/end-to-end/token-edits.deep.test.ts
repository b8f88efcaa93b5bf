/*
 * Slack's and Mattermost's own clients edit and repeat posts, on a real node. ann owns #ops, and reads what
 * arrives. Two webhooks post there.
 */

// oxlint-disable unicorn/require-post-message-target-origin -- Slack's method has the name of a window's.

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { mattermostClient, slackClient, taggedRequest } from './token-clients.ts';

const CODE = 'x8k3jq7wbfg9zr4tm1ncye6dha';
const OTHER_CODE = 'the-code-of-another-webhook';

describe("a webhook's token", () => {
  let cluster: RealCluster;
  let ann: LineClient;

  const site = (): string => `http://${formatAddress(cluster.node('n1').http)}`;
  const slack = (token = CODE) => slackClient(site(), token);
  const mattermost = (token = CODE) => mattermostClient(site(), token);
  const history = async (): Promise<string> => (await taggedRequest(ann, 'history|#ops')).join('\n');

  async function upload(name: string): Promise<string> {
    const form = new FormData();
    form.append('files', new Blob(['a']), name);
    return (await mattermost().uploadFile(form)).file_infos[0]!.id;
  }

  beforeAll(async () => {
    cluster = await RealCluster.launch({ nodes: 1 });
    ann = await cluster.connect('n1');
    await ann.ask('1|ann');
    await until('the cluster supports rooms', async () => (await ann.ask('create|#ops')).includes('#ops'));
    await taggedRequest(ann, `hook|#ops|ci|${CODE}`);
    await taggedRequest(ann, `hook|#ops|other|${OTHER_CODE}`);
  });

  afterAll(() => cluster?.remove());

  it('replaces all parts of a long post with chat.update', async () => {
    const posted = await slack().chat.postMessage({ channel: 'ops', text: 'Deploying\n'.repeat(2_000) });
    const post = { channel: posted.channel!, ts: posted.ts! };

    expect(await slack().chat.update({ ...post, text: '*Deployed*' })).toMatchObject(post);
    expect(await history()).toContain('**Deployed**');
    expect(await history()).not.toContain('Deploying');
  });

  it("cannot update another code's post, or one with a wrong ts", async () => {
    const { ts } = await slack().chat.postMessage({ channel: 'ops', text: 'mine' });
    const update = (token: string, at: string) =>
      slack(token).chat.update({ channel: 'ops', ts: at, text: 'replaced' });

    await expect(update(OTHER_CODE, ts!)).rejects.toThrow('message_not_found');
    await expect(update(CODE, `1503435956.${ts!.split('.')[1]}`)).rejects.toThrow('message_not_found');
    await expect(update(CODE, 'latest')).rejects.toThrow('message_not_found');
    expect(await history()).not.toContain('replaced');
  });

  it("updates and patches a post in Mattermost's API, which keeps its file and reveals nothing", async () => {
    const file_ids = [await upload('secret.txt')];
    const post = await mattermost().createPost({ channel_id: 'ops', message: 'first', file_ids });

    const updated = await mattermost().updatePost({ ...post, message: 'second' });
    expect(updated).toMatchObject({ id: post.id, create_at: post.create_at, message: 'second' });

    const patched = await mattermost().patchPost({
      id: post.id,
      props: { attachments: [{ text: 'third' }] },
    });
    expect(JSON.stringify(patched)).not.toMatch(new RegExp(`first|second|secret|${file_ids[0]}`));
    expect(await history()).toMatch(/third \S*secret\.txt/);
  });

  it('refuses an edit that has no text or adds a file, and keeps the post', async () => {
    const { id } = await mattermost().createPost({ channel_id: 'ops', message: 'unchanged' });

    for (const patch of [{ is_pinned: true }, { message: 'x', file_ids: [await upload('late.txt')] }])
      await expect(mattermost().patchPost({ id, ...patch })).rejects.toMatchObject({ status_code: 400 });
    expect(await history()).toMatch(/unchanged$/);
  });

  it('stores a post once that is sent twice with one pending_post_id', async () => {
    const post = { channel_id: 'ops', message: 'only once', pending_post_id: 'u1:1700000000000' };

    const first = await mattermost().createPost(post);
    expect(await mattermost().createPost(post)).toEqual(first);
    expect((await history()).match(/only once/g)).toHaveLength(1);
  });
});
