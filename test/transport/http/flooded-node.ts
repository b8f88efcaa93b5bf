/* A listening HTTP server with a real file store and a stub of the chat, for tests that flood it. */

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { FileViews } from '../../../src/chat/views/file-views.ts';
import { signUploadTicket } from '../../../src/transport/http/file-routes.ts';
import { startHttpServer, type HttpServerOptions } from '../../../src/transport/http/http-server.ts';
import type { HookSource } from '../../../src/transport/webhooks/webhook-senders.ts';
import { hookKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import { FileFolder } from '../../../src/uploads/file-folder.ts';
import { inspectBytes } from '../../../src/uploads/file-look.ts';
import { FileStore } from '../../../src/uploads/file-store.ts';
import { until } from '../../support/until.ts';
import { adminSourceWith } from './admin/stub-admin-source.ts';
import { STUB_HOOK } from '../webhooks/stub-hook.ts';
import { statusWith } from './stub-status.ts';
import { TestFileClock } from '../../uploads/test-file-clock.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

export const CODE = 'a-code-that-nobody-guesses';
export const OTHER_CODE = 'the-code-of-another-webhook';
export const FORM_TYPE = 'multipart/form-data; boundary=b';
const UPLOAD_KEY = 'a key';

export const newTicket = (account = 1): string =>
  signUploadTicket(UPLOAD_KEY, {
    id: randomBytes(16).toString('hex'),
    account,
    untilMs: Date.now() + 3_600_000,
  });

/** The beginning of a POST request. @param headers each with its line break. */
export const head = (path: string, length: number, headers = ''): string =>
  `POST ${path} HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${length}\r\n${headers}\r\n`;

export interface Connection {
  readonly socket: Socket;
  received: string;
}

async function openStore(folder: string): Promise<FileStore> {
  const self = nodeId('n1');
  const noPeer = () => Promise.reject(new Error('there is no other node'));
  const store = new FileStore({
    clock: new TestFileClock(),
    self,
    folder: new FileFolder(folder, 0),
    peers: { send: noPeer, holdsUnsent: noPeer, fetch: noPeer },
    referencedFiles: () => null,
    members: () => [{ id: self, role: 'voter' }],
    isCurrent: () => true,
    inspect: async (path) => inspectBytes(readFileSync(path)),
    warn: () => undefined,
  });
  await store.begin();
  return store;
}

/** Starts a node that is closed when the test ends. */
export async function startNode(options: Partial<HttpServerOptions> = {}, hooks: Partial<HookSource> = {}) {
  const folder = temporaryFolder();
  const store = await openStore(join(folder, 'files'));
  const views = { limits: { file: 3_000_000 }, signingKeyOf: (_account: number) => UPLOAD_KEY } as FileViews;
  const files = { store, views: () => views };
  const keys = new Set([CODE, OTHER_CODE].map(hookKeyOf));
  const server = await startHttpServer({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith(),
    maxConnections: 512,
    files,
    hooks: {
      views: () => ({
        hook: (key) => (keys.has(key) ? STUB_HOOK : null),
        hookKeys: [],
        hasAccount: () => false,
      }),
      isCurrentWithin: async () => true,
      wallTimeMs: Date.now,
      nodeCommands: { submit: (_command, done) => done('done') },
      files: {
        ...files,
        service: {
          makeKey: () => UPLOAD_KEY,
          issueUploadTicket: (account, _bytes, done) => done({ ticket: newTicket(account) }),
        },
        publicUrl: () => undefined,
      },
      ...hooks,
    },
    ...options,
  });
  const connections: Connection[] = [];
  onTestFinished(async () => {
    for (const { socket } of connections) socket.destroy();
    await server.close();
    await store.close();
  });

  /** Opens a connection, and sends these bytes. It never closes the connection by itself. */
  async function open(bytes: string): Promise<Connection> {
    const socket = connect({ port: server.address.port, host: '127.0.0.1', allowHalfOpen: true });
    const connection = { socket, received: '' };
    connections.push(connection);
    socket.on('error', () => undefined).on('data', (data) => (connection.received += data.toString()));
    await once(socket, 'connect');
    socket.write(bytes);
    return connection;
  }

  return {
    open,
    openMany: async (count: number, bytes: (index: number) => string): Promise<readonly Connection[]> => {
      const opened: Connection[] = [];
      while (opened.length < count) opened.push(await open(bytes(opened.length)));
      return opened;
    },
    /** Returns the status and the body of the response. */
    post: async (path: string, body: string, headers: Record<string, string> = {}): Promise<string> => {
      const url = `http://127.0.0.1:${server.address.port}${path}`;
      const response = await fetch(url, {
        method: 'POST',
        body,
        headers: { connection: 'close', ...headers },
      });
      return `${response.status} ${await response.text()}`;
    },
  };
}

export const isClosed = ({ socket }: Connection): boolean => socket.readableEnded || socket.destroyed;

/** Waits until at least `count` of the connections meet the condition. */
export const untilAtLeast = (
  count: number,
  connections: readonly Connection[],
  condition: (connection: Connection) => boolean,
): Promise<boolean> =>
  until(`${count} connections meet ${condition.name}`, () => connections.filter(condition).length >= count);
