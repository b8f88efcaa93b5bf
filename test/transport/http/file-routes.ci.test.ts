/*
 * Uploads and downloads over real HTTP, on a single node with a stub of the chat state. An upload needs a
 * ticket: a signed, expiring token that names the file's ID and the account. A file can be downloaded once a
 * message refers to it.
 */

import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { accountIndex, clientKey, type ClientKey } from '../../../src/chat/ids.ts';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { FileViews } from '../../../src/chat/views/file-views.ts';
import { FileFolder } from '../../../src/uploads/file-folder.ts';
import type { FilePeers, ReferencedFile } from '../../../src/uploads/upload.ts';
import { inspectBytes } from '../../../src/uploads/file-look.ts';
import { FileStore } from '../../../src/uploads/file-store.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { issueFileKey } from '../../../src/transport/file-keys.ts';
import { signUploadTicket } from '../../../src/transport/http/file-routes.ts';
import { startHttpServer, type HttpServer } from '../../../src/transport/http/http-server.ts';
import { signerWith } from '../../support/file-signer.ts';
import { until } from '../../support/until.ts';
import { statusWith } from './stub-status.ts';
import { adminSourceWith } from './admin/stub-admin-source.ts';
import { TestFileClock } from '../../uploads/test-file-clock.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const KEY = 'a key';
const ID = '568090a7a37d8a95b227c0304fface95';
const MAX_BYTES = 1_000_000;
/** An account that was banned after it got its upload ticket. */
const BANNED = 7;
const sign = signerWith(issueFileKey(KEY, accountIndex(1), clientKey('phone')));
const self = nodeId('n1');
const noPeers: FilePeers = {
  send: () => Promise.reject(new Error('nobody')),
  holdsUnsent: () => Promise.reject(new Error('nobody')),
  fetch: () => Promise.reject(new Error('nobody')),
};
const GIF = Buffer.from('GIF89a\u0001\0\u0001\0\0\0\0;', 'latin1');
const HTML = Buffer.from('<html><script>alert(1)</script></html>');

describe('file routes', () => {
  let folder: string;
  let store: FileStore;
  let server: HttpServer;
  // The files that messages refer to, by ID.
  const sent = new Map<string, ReferencedFile>();
  /** Files whose messages other nodes have applied, and this node has not applied yet. */
  const notYetApplied: ReferencedFile[] = [];
  /** The clients that are logged in. */
  let logins: readonly ClientKey[];
  let reachesMajority: boolean;

  const startServer = async (leaveFree = 0): Promise<void> => {
    store = new FileStore({
      clock: new TestFileClock(),
      self,
      folder: new FileFolder(join(folder, 'files'), leaveFree),
      peers: noPeers,
      referencedFiles: () => ({
        find: (id) => sent.get(id) ?? null,
        all: () => sent.values(),
        sentMs: () => 0,
        isSpent: () => false,
        takeChanges: () => ({ kind: 'everything' }),
      }),
      members: () => [{ id: self, role: 'voter' }],
      isCurrent: () => true,
      inspect: async (path) => inspectBytes(readFileSync(path)),
      warn: () => undefined,
    });
    await store.begin();
    const views = {
      limits: { file: MAX_BYTES, inAll: 1e9, ofSender: 1e9 },
      signingKeyOf: () => KEY,
      refusalOfUpload: () => null,
      read: (view: () => unknown) => new ChatMachine().files().read(view),
      mayOpen: (_account: number, id: string) => sent.has(id),
      isProfilePicture: () => false,
      loggedInClients: () => logins,
      find: (id: string) => sent.get(id) ?? null,
    } as unknown as FileViews;
    server = await startHttpServer({
      address: { host: '127.0.0.1', port: 0 },
      source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
      admin: adminSourceWith(),
      maxConnections: 64,
      files: {
        store,
        views: () => views,
        mayUpload: (account) => account !== BANNED,
        untilCurrent: async () => {
          for (const file of notYetApplied.splice(0)) sent.set(file.id, file);
          return reachesMajority;
        },
      },
    });
    // The probe below could not be stored on a disk that counts as full.
    if (leaveFree > 0) return;

    // The store learns the cluster's members on its first tick.
    await until(
      'a file can be stored',
      async () => (await upload('probe', Buffer.from('x'), uploadTicketFor('f'.repeat(32)))).ok,
    );
  };
  const site = (): string => `http://127.0.0.1:${server.address.port}`;
  /** A ticket for account 1, which is valid for a minute by default. */
  const uploadTicketFor = (id: string, untilMs = Date.now() + 60_000): string =>
    signUploadTicket(KEY, { id, account: 1, untilMs });
  const upload = (
    name: string,
    body: Buffer<ArrayBuffer>,
    uploadTicket = uploadTicketFor(ID),
  ): Promise<Response> =>
    fetch(`${site()}/files?${new URLSearchParams({ name, ticket: uploadTicket }).toString()}`, {
      method: 'POST',
      body,
    });
  /** Uploads a file, marks it as attached to a message, and returns its signed URL. */
  const uploadAndAttach = async (name: string, body: Buffer<ArrayBuffer>, id: string): Promise<string> => {
    const file = (await (await upload(name, body, uploadTicketFor(id))).json()) as ReferencedFile & {
      path: string;
    };
    sent.set(id, file);
    return sign(site() + file.path);
  };

  beforeEach(() => {
    folder = temporaryFolder();
    sent.clear();
    logins = [clientKey('laptop'), clientKey('phone')];
    reachesMajority = true;
  });
  afterEach(async () => {
    await server.close();
    await store.close();
  });

  it("sets the content type from a file's bytes, not from its name", async () => {
    await startServer();
    const picture = await fetch(await uploadAndAttach('evil.html', GIF, 'a'.repeat(32)));
    expect([picture.headers.get('content-type'), picture.headers.get('content-disposition')]).toEqual([
      'image/gif',
      'inline',
    ]);
    const page = await fetch(await uploadAndAttach('cat.png', HTML, 'b'.repeat(32)));
    expect([page.headers.get('content-type'), page.headers.get('content-disposition')]).toEqual([
      'application/octet-stream',
      'attachment',
    ]);
    expect(page.headers.get('x-content-type-options')).toBe('nosniff');
    expect(page.headers.get('content-security-policy')).toContain('sandbox');
  });

  it('supports ranges, ETags and empty files, and answers 404 for a wrong file name', async () => {
    await startServer();
    const url = await uploadAndAttach('a b.txt', Buffer.from('0123456789'), 'c'.repeat(32));
    const part = await fetch(url, { headers: { range: 'bytes=2-4' } });
    expect([part.status, await part.text()]).toEqual([206, '234']);
    const etag = part.headers.get('etag') ?? '';
    expect((await fetch(url, { headers: { 'if-none-match': etag } })).status).toBe(304);
    expect((await fetch(url.replace('a%20b', 'invoice'))).status).toBe(404);
    const empty = await fetch(await uploadAndAttach('nothing', Buffer.alloc(0), 'd'.repeat(32)));
    expect([empty.status, await empty.text()]).toEqual([200, '']);
  });

  it('resumes a download with conditional range requests', async () => {
    await startServer();
    const url = await uploadAndAttach('a.txt', Buffer.from('0123456789'), 'c'.repeat(32));
    const etag = (await fetch(url)).headers.get('etag') ?? '';
    const fetchRange = async (headers: Record<string, string>): Promise<readonly [number, string]> => {
      const answer = await fetch(url, { headers: { range: 'bytes=5-', ...headers } });
      return [answer.status, await answer.text()];
    };

    // A file never changes, so each of these conditions holds, and the range is served (206).
    const yesterday = new Date(Date.now() - 86_400_000).toUTCString();
    for (const condition of [
      { 'if-match': etag },
      { 'if-match': `"other", ${etag}` },
      { 'if-match': '*' },
      { 'if-range': etag },
      { 'if-unmodified-since': yesterday },
      { 'if-match': etag, 'if-unmodified-since': yesterday },
    ])
      expect([condition, await fetchRange(condition)]).toEqual([condition, [206, '56789']]);
    expect((await fetchRange({ 'if-match': '"other"' }))[0]).toBe(412);
    // A request with as many ranges as fit into its headers gets the whole file.
    expect(await fetchRange({ range: `bytes=${'0-1,4-5,'.repeat(1_800)}0-1` })).toEqual([200, '0123456789']);
    // So does one whose `If-Range` is not the file's ETag.
    for (const other of ['"other"', yesterday])
      expect(await fetchRange({ 'if-range': other })).toEqual([200, '0123456789']);
    expect((await fetchRange({ 'if-none-match': `W/${etag}` }))[0]).toBe(304);
  });

  it('sandboxes every file, and allows the same origin only for playable video and audio', async () => {
    await startServer();
    const url = await uploadAndAttach('a', GIF, 'c'.repeat(32));
    const policyOf = async (type: string): Promise<string> => {
      sent.set('c'.repeat(32), { ...sent.get('c'.repeat(32))!, type });
      const answer = await fetch(url);
      return answer.headers.get('content-security-policy') ?? '';
    };
    for (const type of ['video/mp4', 'video/webm', 'video/quicktime', 'audio/mpeg', 'audio/wav'])
      expect(await policyOf(type)).toMatch(/; sandbox allow-same-origin$/);
    for (const type of ['image/png', 'image/svg+xml', 'text/html', 'application/pdf', 'video/x-unknown'])
      expect(await policyOf(type)).toMatch(/; sandbox$/);
  });

  it('catches up to serve a file whose message only other nodes have applied', async () => {
    await startServer();
    const url = await uploadAndAttach('a', GIF, ID);
    notYetApplied.push(...sent.values());
    sent.clear();
    const answers = await Promise.all([url, url, url].map((address) => fetch(address)));
    expect(answers.map(({ status }) => status)).toEqual([200, 200, 200]);
    // A file that no node has a message for is still not found.
    expect((await fetch(sign(`${site()}/files/${'b'.repeat(32)}/a`))).status).toBe(404);
  });

  it('refuses a download if it cannot catch up, because the user may have lost the message', async () => {
    await startServer();
    const url = await uploadAndAttach('a.gif', GIF, ID);
    reachesMajority = false;
    const { status, headers } = await fetch(url);
    expect([status, headers.get('retry-after'), headers.get('cache-control')]).toEqual([
      503,
      '5',
      'no-store',
    ]);
  });

  it('refuses a download whose login ends while the node fetches the bytes', async () => {
    await startServer();
    const url = await uploadAndAttach('a.gif', GIF, ID);
    expect((await fetch(url)).status).toBe(200);

    vi.spyOn(store, 'find').mockImplementation(async () => {
      logins = [clientKey('laptop')];
      return join(store.path, ID);
    });
    const { status, headers } = await fetch(url);
    expect([status, headers.get('etag'), headers.get('cache-control')]).toEqual([401, null, 'no-store']);
  });

  it('refuses an upload with an invalid ticket, a banned account, too many bytes or a used ID', async () => {
    await startServer();
    expect((await upload('a', GIF, 'none')).status).toBe(401);
    expect((await upload('a', GIF, uploadTicketFor(ID, Date.now() - 1))).status).toBe(401);
    // This one was issued by a clock that was a year ahead.
    expect((await upload('a', GIF, uploadTicketFor(ID, Date.now() + 365 * 86_400_000))).status).toBe(401);
    // Change the account number in the ticket, which breaks its signature.
    expect((await upload('a', GIF, uploadTicketFor(ID).replace('.1.', '.2.'))).status).toBe(401);

    const banned = signUploadTicket(KEY, { id: ID, account: BANNED, untilMs: Date.now() + 60_000 });
    expect((await upload('a', GIF, banned)).status).toBe(403);

    expect((await upload('a', Buffer.alloc(MAX_BYTES + 1))).status).toBe(413);

    // Once a message has the file, its ID cannot be used for other bytes.
    await uploadAndAttach('a', GIF, ID);
    expect((await upload('a', HTML)).status).toBe(409);
  });

  it('answers 413 with a reason to an oversized upload without Content-Length', async () => {
    await startServer();
    const request = httpRequest(`${site()}/files?name=a&ticket=${uploadTicketFor(ID)}`, { method: 'POST' });
    const answered = once(request, 'response') as Promise<[IncomingMessage]>;
    for (let sent = 0; sent < 1.9 * MAX_BYTES; sent += 50_000) request.write(Buffer.alloc(50_000));
    request.end();
    const [answer] = await answered;
    expect([answer.statusCode, await text(answer)]).toEqual([413, expect.stringContaining('at most')]);
  });

  it('stores the first file of a multipart form, as sent by curl -F', async () => {
    await startServer();
    const form = new FormData();
    form.append('comment', 'nobody reads this');
    form.append('file', new Blob([GIF]), 'dot.gif');
    form.append('other', new Blob([HTML]), 'other.html');
    const post = (body: FormData | string, id: string, type?: string): Promise<Response> =>
      fetch(`${site()}/files?ticket=${uploadTicketFor(id)}`, {
        method: 'POST',
        body,
        ...(type !== undefined && { headers: { 'content-type': type } }),
      });
    expect(await (await post(form, ID)).json()).toMatchObject({
      name: 'dot.gif',
      type: 'image/gif',
      bytes: GIF.length,
    });

    // A form without a file is refused, and so is one without a boundary.
    const none = new FormData();
    none.append('text', 'no file');
    const refused = await post(none, 'b'.repeat(32));
    expect([refused.status, await refused.json()]).toMatchObject([400, { code: 'broken-off' }]);
    expect((await post('x', 'b'.repeat(32), 'multipart/form-data')).status).toBe(400);
  });

  it('removes the partial file of an interrupted upload', async () => {
    await startServer();
    const id = 'e'.repeat(32);
    const socket = connect(server.address.port, '127.0.0.1');
    socket.write(
      `POST /files?name=a&ticket=${uploadTicketFor(id)} HTTP/1.1\r\nhost: localhost\r\ncontent-length: 1000\r\n\r\nbegun`,
    );
    const names = (): readonly string[] => readdirSync(join(folder, 'files'));
    await until('the partial file exists', () => names().some((name) => name.startsWith(id)));
    socket.destroy();
    await until('the partial file is removed', () => !names().some((name) => name.startsWith(id)));
  });

  it('rejects a new file with the code "full" if the disk is full', async () => {
    // No disk has this much space to leave free.
    await startServer(Number.MAX_SAFE_INTEGER);
    const refused = await upload('a.gif', GIF);
    expect([refused.status, await refused.json()]).toMatchObject([507, { code: 'full' }]);
    expect(readdirSync(join(folder, 'files')).filter((name) => name.startsWith(ID))).toEqual([]);
  });
});
