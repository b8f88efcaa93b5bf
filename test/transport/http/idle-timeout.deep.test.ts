/*
 * The HTTP server closes idle connections. A slow route must answer in time or keep its connection open.
 *
 * The first test calls every writing route on a node that is cut off from its cluster, and advances fake time
 * to just before the timeout. By then each route must have called on the cluster once, and sent a response.
 */

import { createWriteStream, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { FileViews } from '../../../src/chat/views/file-views.ts';
import type { PeopleViews } from '../../../src/chat/views/people-views.ts';
import { requestHttp } from '../../../src/cli/api/query-node.ts';
import type { FileStore } from '../../../src/uploads/file-store.ts';
import type { SnapshotFile } from '../../../src/raft/storage/stores.ts';
import { AdminGuard } from '../../../src/transport/http/admin/admin-guard.ts';
import {
  buildHttpApp,
  routesOf,
  startHttpServer,
  type HttpServerOptions,
} from '../../../src/transport/http/http-server.ts';
import { STUB_HOOK } from '../webhooks/stub-hook.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { statusWith } from './stub-status.ts';
import { EMPTY_CHAT, adminSourceWith } from './admin/stub-admin-source.ts';

/** The server closes a connection that is idle for this long, unless its route extends the timeout. */
const CLOSED_AFTER_MS = 10_000;

/** For the current request: how often the route called on other nodes, and the response body. */
const observed = { clusterCalls: 0, answer: '' };
/** Starts false, as if the webhook had been created on another node. */
let isHookKnown = false;
/** Stands in for a call to the other nodes. It counts the call, and never calls back. */
const neverAnswer = (): void => void (observed.clusterCalls += 1);

/** A partitioned node, whose calls to the other nodes never complete. */
const partitionedNode: HttpServerOptions = {
  address: { host: '127.0.0.1', port: 0 },
  source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
  admin: adminSourceWith({
    administer: neverAnswer,
    conversationLimits: () => ({ rooms: 1 }) as never,
    // The worst case: the first half of the change succeeds late, and the second half hangs.
    limitConversations: (_limits, done) => void setTimeout(done, 7_900, 'done'),
    fileLimits: () => ({ file: 1, inAll: 1, ofSender: 1 }),
    limitFiles: neverAnswer,
    people: {
      views: () =>
        ({
          webhooks: [],
          last: 0,
          access: { storedProvider: { issuer: 'https://id.example.com', client: 'chat', days: '30' } },
          invitations: [],
          byName: () => null,
          roomsOwnedBy: () => [],
        }) as unknown as PeopleViews,
      conversations: () => EMPTY_CHAT.conversations(),
      wallTimeMs: Date.now,
      operate: neverAnswer,
    },
  }),
  hooks: {
    views: () => ({ hook: () => (isHookKnown ? STUB_HOOK : null), hookKeys: [], hasAccount: () => false }),
    // Takes the longest time allowed.
    isCurrentWithin: (ms) =>
      new Promise((resolve) => {
        setTimeout(() => {
          isHookKnown = true;
          resolve(true);
        }, ms);
      }),
    wallTimeMs: Date.now,
    nodeCommands: { submit: neverAnswer },
  },
  files: { store: {} as FileStore, views: () => EMPTY_CHAT.files() },
  maxConnections: 64,
};

/** Runs enough event loop turns for a request to reach its route. */
async function runEventLoop(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
}

const MEMBER = { id: 'n9', peer: '127.0.0.1:1', client: '127.0.0.1:2', http: '127.0.0.1:3' };
/**
 * Request bodies that make these routes call on other nodes. All other writing routes accept an empty body.
 */
const BODIES: Readonly<Record<string, object>> = {
  'POST /members': MEMBER,
  'POST /members/:id/replace': MEMBER,
  'POST /limits': { rooms: 2, fileMB: 2 },
  'POST /settings': { teamName: 'Acme' },
  'POST /hooks/:code': { text: 'disk full' },
  'POST /api/:method': { text: 'disk full' },
  'POST /api/v4/posts': { message: 'disk full' },
  'POST /rooms/:room/owner': { name: 'zoe' },
  'POST /abandoned-rooms/:number/restore': { name: 'zoe' },
  'POST /login/required': { required: 'on' },
  'POST /people': { name: 'zoe' },
  'POST /bots': { name: 'zoe' },
  'POST /people/:name/clear': { mail: 'kept' },
  'POST /people/:name/ban': { reason: 'loud' },
  'POST /registration': { registration: 'open' },
  'POST /invitations/each': { to: 'zoe@example.com' },
  'POST /webhooks': { room: 'den', name: 'cron' },
  'POST /people/:name/address': { mail: '' },
  'POST /login': { issuer: 'off' },
  'POST /login/only': { only: 'everyone' },
  'POST /login/secret': { secret: 'hush' },
  'POST /login/signature': { check: 'on' },
  'POST /login/factor': { claim: 'off' },
  'POST /login/unlink': { all: true },
  'POST /mail': { server: 'off' },
  'POST /push': { push: 'off', contact: '' },
  'POST /push/services': { services: '' },
  'POST /welcome': { rooms: '' },
};

describe('HTTP idle timeout', () => {
  afterEach(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
  });

  it('is never reached by a route that waits for unreachable nodes', async () => {
    const app = buildHttpApp(partitionedNode);
    await app.ready();
    vi.spyOn(AdminGuard.prototype, 'allows').mockReturnValue(true);
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    for (const { method, url } of routesOf(app)) {
      const name = `${method} ${url}`;
      // Uploads have their own timeouts, and both kinds of purge report progress while they run.
      if (method === 'GET' || method === 'HEAD' || url === '/files' || /\/(unsay|purge)$/.test(url)) continue;
      // Dry runs, and counting and deleting messages by date, report progress too.
      if (url.endsWith('/dry-run') || url.startsWith('/messages/')) continue;
      // So do emailing password links, and choosing the certificate.
      if (url === '/password-links' || url === '/certificate') continue;
      // Imports are refused at once by the stub.
      if (url.startsWith('/import')) continue;
      // Restarts, links to the replay and the confirmation of a backup involve no other node.
      if (/\/restart(-check)?$/.test(url) || url.startsWith('/replay') || url === '/backup/confirm') continue;
      // Mattermost's other routes are an upload, and the refusal of those that are not supported.
      if (url.startsWith('/api/v4/') && url !== '/api/v4/posts') continue;

      isHookKnown = false;
      Object.assign(observed, { clusterCalls: 0, answer: '' });
      // Fill in the route's parameters.
      const path = url
        .replace(':number', '1')
        .replace(':method', 'chat.postMessage')
        .replace(/:[a-z]+/g, 'zoe');
      void app
        .inject({
          method: method as 'POST',
          url: path,
          payload: BODIES[name] ?? {},
          headers: { authorization: 'Bearer zoe' },
        })
        .then(({ body }) => (observed.answer = body));
      await runEventLoop();

      // Wait in real time for password hashing. The excluded routes wait for a fake timer first.
      if (!/^\/(hooks\/|api\/|limits$)/.test(url))
        while (observed.clusterCalls === 0 && observed.answer === '') await runEventLoop();

      for (let ms = 100; ms < CLOSED_AFTER_MS; ms += 100) {
        await vi.advanceTimersByTimeAsync(100);
        await runEventLoop();
      }
      expect([name, observed]).toEqual([name, { clusterCalls: 1, answer: expect.stringMatching(/./) }]);
    }
  });

  // Uses real delays of more than ten seconds.
  it('does not cut off a slow backup, file download, purge or mail server check', async () => {
    // Each of the four operations below takes 12 seconds, which is longer than the idle timeout.
    const folder = temporaryFolder();
    const bytes = Buffer.from('the whole chat');
    const snapshot = {
      stored: { bytes: bytes.length },
      read: (_offset: number, _bytes: number, done: (error: null, chunk: Buffer) => void) =>
        done(null, bytes),
      close: neverAnswer,
    } as unknown as SnapshotFile;
    const file = { id: 'a'.repeat(32), name: 'a.txt', type: 'text/plain', bytes: 14, checksum: 'b' };
    writeFileSync(join(folder, file.id), bytes);
    const store = { path: folder, find: () => sleep(12_000, folder) } as unknown as FileStore;
    const views = { find: () => file, isProfilePicture: () => true } as unknown as FileViews;
    vi.spyOn(AdminGuard.prototype, 'allows').mockReturnValue(true);
    const server = await startHttpServer({
      ...partitionedNode,
      admin: adminSourceWith({
        administer: neverAnswer,
        limitConversations: neverAnswer,
        openBackup: () => sleep(12_000, snapshot),
        checkExternalServices: () => sleep(12_000, ['no mail goes out']),
        people: {
          views: () =>
            ({
              access: {},
              byName: () => null,
              webhooksBy: () => [],
              presentOwnersOf: () => null,
            }) as unknown as PeopleViews,
          conversations: () => EMPTY_CHAT.conversations(),
          wallTimeMs: Date.now,
          operate: (_operator, _command, done) =>
            void setTimeout(done, 12_000, 'done', { kind: 'ordered', subject: 'zoe', count: 3 }),
        },
      }),
      files: { store, views: () => views },
    });
    try {
      const serverAddress = `127.0.0.1:${server.address.port}`;
      const saved = join(folder, 'saved');
      const [backup, picture, checks, purge] = await Promise.all([
        // The client's timeout is shorter than the delay, so this passes only if the node reports progress.
        requestHttp(serverAddress, '/backup', {
          timeoutMs: 8_000,
          openDestination: () => createWriteStream(saved),
        }),
        fetch(`http://${serverAddress}/files/${file.id}/a.txt`),
        requestHttp(serverAddress, '/checks', { timeoutMs: 30_000 }),
        requestHttp(serverAddress, '/people/zoe/purge', { method: 'POST', body: {}, timeoutMs: 30_000 }),
      ]);
      expect([backup.status, readFileSync(saved, 'utf8')]).toEqual([200, 'the whole chat']);
      expect(purge.json()).toMatchObject({ count: 3 });
      expect(checks.json()).toEqual({
        wrong: ['no mail goes out'],
        notes: [],
        senders: [],
        floodingBots: {},
      });
      expect([picture.status, await picture.text()]).toEqual([200, 'the whole chat']);
    } finally {
      await server.close();
    }
  });
});
