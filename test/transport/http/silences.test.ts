import { createWriteStream, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { FileViews } from '../../../src/chat/views/outside-views.ts';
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
import { IS_DEEP } from '../../support/random-runs.ts';
import { statusWith } from './statuses.ts';
import { adminSourceWith } from './admin/admin-source.ts';

/** A connection is closed that is silent for so long, unless its route says otherwise. */
const CLOSED_AFTER_MS = 10_000;

/** How often the others were asked, and what came of the request. */
const seen = { asked: 0, answer: '' };
/** The webhook was made on another node. */
let isHookKnown = false;
const never = (): void => void (seen.asked += 1);

/** A node that cannot reach the others: nothing that it asks them is ever answered. */
const cutOff: HttpServerOptions = {
  address: { host: '127.0.0.1', port: 0 },
  source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
  admin: adminSourceWith({
    administer: never,
    conversationLimits: () => ({ rooms: 1 }) as never,
    // Only the second half of a change may come to nothing.
    limitConversations: (_limits, done) => void setTimeout(done, 7_900, 'done'),
    fileLimits: () => ({ file: 1, inAll: 1, ofSender: 1 }),
    limitFiles: never,
    people: {
      views: () => ({ webhooks: [], last: 0, called: () => null }) as unknown as PeopleViews,
      conversations: () => null,
      operate: never,
    },
  }),
  hooks: {
    views: () => ({ hasHook: () => isHookKnown, hasAccount: () => false }),
    // As long as that may take.
    isCurrentWithin: (ms) =>
      new Promise((resolve) => {
        setTimeout(() => {
          isHookKnown = true;
          resolve(true);
        }, ms);
      }),
    nodeCommands: { submit: never },
  },
  files: { store: {} as FileStore, views: () => null },
  maxConnections: 64,
};

/** Requests come to their routes within these. */
async function turns(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
}

const MEMBER = { id: 'n9', peer: '127.0.0.1:1', client: '127.0.0.1:2', http: '127.0.0.1:3' };
/** What makes each of these routes ask the others. All else that changes something takes an empty body. */
const BODIES: Readonly<Record<string, object>> = {
  'POST /members': MEMBER,
  'POST /members/:id/replace': MEMBER,
  'POST /limits': { rooms: 2, fileMB: 2 },
  'POST /hooks/:code': { text: 'disk full' },
  'POST /people': { name: 'zoe' },
  'POST /people/:name/clear': { mail: 'kept' },
  'POST /people/:name/ban': { reason: 'loud' },
  'POST /registration': { registration: 'open' },
  'POST /webhooks': { room: 'den', name: 'cron' },
  'POST /people/:name/address': { mail: '' },
  'POST /login': { issuer: 'off' },
  'POST /mail': { server: 'off' },
  'POST /push': { push: 'off', contact: '' },
  'POST /push/services': { services: '' },
  'POST /welcome': { rooms: '' },
};

describe('a connection is not silent for longer than it may be', () => {
  afterEach(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
  });

  it('on any route that waits for the other nodes', async () => {
    const app = buildHttpApp(cutOff);
    await app.ready();
    vi.spyOn(AdminGuard.prototype, 'lets').mockReturnValue(true);
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    for (const { method, url } of routesOf(app)) {
      const name = `${method} ${url}`;
      // Uploads have limits of their own. What removes many messages says meanwhile that it is at work.
      if (method === 'GET' || method === 'HEAD' || url === '/files' || url.endsWith('/unsay')) continue;
      // An import is refused at once here: this cluster has none of the rules for it.
      if (url.startsWith('/import')) continue;
      // Restart permits and links to the replay involve no other node.
      if (url.endsWith('/restart') || url.startsWith('/replay')) continue;
      Object.assign(seen, { asked: 0, answer: '' });
      const path = url.replace(':number', '1').replace(/:[a-z]+/g, 'zoe');
      void app
        .inject({ method: method as 'POST', url: path, payload: BODIES[name] ?? {} })
        .then(({ body }) => (seen.answer = body));
      await turns();
      // Passwords are hashed meanwhile, which takes real time. These two wait for something else first.
      if (!['/hooks/:code', '/limits'].includes(url))
        while (seen.asked === 0 && seen.answer === '') await turns();
      for (let ms = 100; ms < CLOSED_AFTER_MS; ms += 100) {
        await vi.advanceTimersByTimeAsync(100);
        await turns();
      }
      expect([name, seen]).toEqual([name, { asked: 1, answer: expect.stringMatching(/./) }]);
    }
  });

  // Really silent for longer than ten seconds.
  it.runIf(IS_DEEP)(
    'while a large chat is written, a file is fetched, or a mail server is silent',
    async () => {
      const folder = mkdtempSync(join(tmpdir(), 'conclave-silences-'));
      const bytes = Buffer.from('the whole chat');
      const snapshot = {
        stored: { bytes: bytes.length },
        read: (_offset: number, _bytes: number, done: (error: null, chunk: Buffer) => void) =>
          done(null, bytes),
        close: never,
      } as unknown as SnapshotFile;
      const file = { id: 'a'.repeat(32), name: 'a.txt', type: 'text/plain', bytes: 14, checksum: 'b' };
      writeFileSync(join(folder, file.id), bytes);
      const store = { path: folder, find: () => sleep(12_000, folder) } as unknown as FileStore;
      const views = { find: () => file } as unknown as FileViews;
      vi.spyOn(AdminGuard.prototype, 'lets').mockReturnValue(true);
      const server = await startHttpServer({
        ...cutOff,
        admin: adminSourceWith({
          administer: never,
          limitConversations: never,
          openBackup: () => sleep(12_000, snapshot),
          checkExternalServices: () => sleep(12_000, ['no mail goes out']),
        }),
        files: { store, views: () => views },
      });
      try {
        const at = `127.0.0.1:${server.address.port}`;
        const saved = join(folder, 'saved');
        const [backup, picture, checks] = await Promise.all([
          // Less patient than the node is slow: it hears that the node is at work.
          requestHttp(at, '/backup', { timeoutMs: 8_000, into: () => createWriteStream(saved) }),
          fetch(`http://${at}/files/${file.id}/a.txt`),
          requestHttp(at, '/checks', { timeoutMs: 30_000 }),
        ]);
        expect([backup.status, readFileSync(saved, 'utf8')]).toEqual([200, 'the whole chat']);
        expect(checks.json()).toEqual({ wrong: ['no mail goes out'], notes: [] });
        expect([picture.status, await picture.text()]).toEqual([200, 'the whole chat']);
      } finally {
        await server.close();
        rmSync(folder, { recursive: true, force: true });
      }
    },
  );
});
