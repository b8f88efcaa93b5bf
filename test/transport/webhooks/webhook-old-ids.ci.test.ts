/* A script's old IDs and names on every route that posts, with a real chat behind a node that may lag. */

import { describe, expect, it, onTestFinished } from 'vitest';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { REFUSAL_NOTICE } from '../../../src/chat/views/refusal-notices.ts';
import { buildHttpApp } from '../../../src/transport/http/http-server.ts';
import { copyOf } from '../../chat/snapshot/snapshot-helpers.ts';
import { CODE, ImportedRooms } from '../../chat/views/imported-rooms.ts';
import { adminSourceWith } from '../http/admin/stub-admin-source.ts';
import { statusWith } from '../http/stub-status.ts';

const HOOK = `/hooks/${CODE}`;
const ROUTES = [HOOK, '/api/chat.postMessage', '/api/v4/posts'];

/** A webhook for #ops and #dev, and a node in front of it. */
function createNode() {
  const rooms = new ImportedRooms(NEWEST);
  rooms.importRoom('slack T1 C04OPS0X1YZ', '#ops');
  rooms.importRoom('slack T1 C04DEV0X1YZ', '#dev');
  rooms.serve('#ops', '#dev');

  const node = { replica: rooms.chat.machine, hasMajority: true, catchUps: 0 };
  const posts: { room: string | undefined; text: unknown }[] = [];
  const app = buildHttpApp({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith(),
    hooks: {
      views: () => node.replica.integrations(),
      async isCurrentWithin() {
        node.catchUps += 1;
        if (node.hasMajority) node.replica = rooms.chat.machine;
        return node.hasMajority;
      },
      wallTimeMs: Date.now,
      nodeCommands: {
        submit(body, done) {
          if (body.kind === 'post') posts.push({ room: rooms.nameOf(body.roomIndex), text: body.text });
          done('done', rooms.asNode(body));
        },
      },
    },
  });
  // The sockets of injected requests lack this method.
  app.addHook('onRequest', async ({ socket }) => void Object.assign(socket, { setTimeout() {} }));
  onTestFinished(() => app.close());

  const headers = { authorization: `Bearer ${CODE}` };
  return {
    rooms,
    node,
    posts,
    /** The node misses all that happens from now on, until it catches up. */
    lag: () => void (node.replica = copyOf(rooms.chat.machine)),
    get: (url: string) => app.inject({ url, headers }),
    /** The body has the fields of all routes. Mattermost has Slack's references only in attachments. */
    post: (url: string, channel: string, text: string) => {
      const mattermost = { channel_id: channel, props: { attachments: [{ text }] } };
      const payload = url.includes('/v4/') ? mattermost : { channel, text };
      return app.inject({ method: 'POST', url, payload, headers });
    },
  };
}

describe.each(ROUTES)('a post to %s', (url) => {
  it('finds a room by its old ID or name, even one that was added a moment ago', async () => {
    const { rooms, lag, post, posts } = createNode();
    lag();
    rooms.importRoom('slack T1 C0123456789', '#deployment2', { oldName: 'deployment' });
    rooms.serve('#deployment2');

    // The third channel also has the form of a direct conversation's ID.
    for (const channel of ['C0123456789', 'C04DEV0X1YZ', 'DEPLOYMENT']) await post(url, channel, 'hi');
    expect(posts.map(({ room }) => room)).toEqual(['#deployment2', '#dev', '#deployment2']);
  });

  it("treats another room's old ID like one that never existed", async () => {
    const { rooms, post, posts } = createNode();
    rooms.importRoom('slack T1 C04ALL0X1YZ', '#hall', { entry: 'open' });
    const [existing, missing] = [await post(url, 'C04ALL0X1YZ', 'hi'), await post(url, 'C04NIL0X1YZ', 'hi')];
    expect([existing.statusCode, existing.body]).toEqual([missing.statusCode, missing.body]);
    expect(posts).toEqual([{ room: '#ops', text: REFUSAL_NOTICE }]);
  });

  it('names users and rooms that were imported a moment ago, and no response has those names', async () => {
    const { rooms, lag, post, posts } = createNode();
    lag();
    rooms.importUser('slack T1 U04BEN0X1YZ', 'benedict');
    rooms.importRoom('slack T1 C04ALL0X1YZ', '#lounge', { entry: 'open' });

    const response = await post(url, 'ops', '<@U04BEN0X1YZ> see <#C04ALL0X1YZ>');
    expect(posts).toEqual([{ room: '#ops', text: '@benedict see #lounge' }]);
    expect(response.body).not.toMatch(/benedict|lounge/);
  });

  it('does not name a room that became private a moment ago', async () => {
    const { rooms, lag, post, posts } = createNode();
    rooms.importRoom('slack T1 C04ALL0X1YZ', '#lounge', { entry: 'open' });
    lag();
    rooms.asAnn({ kind: 'room', room: '#lounge', setting: 'entry', to: 'invited' });

    for (const id of ['C04ALL0X1YZ', 'C04NIL0X1YZ']) await post(url, 'ops', `<#${id}>`);
    const [hidden, missing] = posts.map(({ text }) => String(text).replace(/ALL|NIL/, ''));
    expect(hidden).toBe(missing);
  });

  it('catches up once for any number of references, and not without one', async () => {
    const { node, post } = createNode();
    await post(url, 'ops', 'hi');
    expect(node.catchUps).toBe(0);
    await post(url, 'ops', '<@U04NIL0X1YZ> '.repeat(100));
    expect(node.catchUps).toBe(1);
  });

  it('is submitted with the names that a node has, if that cannot catch up', async () => {
    const { rooms, node, post, posts } = createNode();
    rooms.importUser('slack T1 U04BEN0X1YZ', 'ben');
    node.hasMajority = false;
    await post(url, 'ops', '<@U04BEN0X1YZ>');
    expect(posts).toEqual([{ room: '#ops', text: '@ben' }]);
  });
});

describe.each(['/api/conversations.list?types=private_channel', '/api/v4/teams/name/acme/channels/name/dev'])(
  'GET %s on a lagging node',
  (url) => {
    it('omits a room that the webhook lost a moment ago', async () => {
      const { rooms, lag, get } = createNode();
      expect((await get(url)).body).toContain('"name":"dev"');
      lag();
      rooms.operate({ kind: 'unhook', room: '#dev', name: 'alerts' });
      expect((await get(url)).body).not.toContain('"name":"dev"');
    });

    it('refuses a bot that was banned a moment ago', async () => {
      const { rooms, lag, get } = createNode();
      lag();
      rooms.operate({ kind: 'ban', name: rooms.hook.bot.name, note: 'leaked' });
      expect((await get(url)).body).toMatch(/account_inactive|permissions/);
    });

    it('refuses a code that was replaced a moment ago', async () => {
      const { rooms, lag, get } = createNode();
      lag();
      rooms.operate({ kind: 'hook', room: '#dev', name: 'alerts', key: 'k2' });
      expect((await get(url)).body).toContain('No webhook has this code.');
    });
  },
);
