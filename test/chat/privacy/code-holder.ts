/*
 * The HTTP server of a twin's node, as the holder of a webhook's code reaches it. The routes are the real
 * ones. Only the contents of uploads are not stored.
 */

import type { FastifyInstance } from 'fastify';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { Route } from '../../../src/transport/http/admin/admin-guard.ts';
import { signUploadTicket } from '../../../src/transport/http/file-routes.ts';
import { buildHttpApp, routesOf } from '../../../src/transport/http/http-server.ts';
import type { HookSource } from '../../../src/transport/webhooks/webhook-senders.ts';
import type { FileStore } from '../../../src/uploads/file-store.ts';
import { UNKNOWN_FILE_INFO, type IncomingUpload, type Upload } from '../../../src/uploads/upload.ts';
import { adminSourceWith } from '../../transport/http/admin/stub-admin-source.ts';
import { statusWith } from '../../transport/http/stub-status.ts';
import type { PipeHarness } from '../../transport/pipe/pipe-harness.ts';
import type { HttpRequest } from './run.ts';

const UPLOAD_KEY = 'key';
/** The expiry of upload tickets. The store's clock stands just before it. */
const TICKETS_UNTIL_MS = 9e12;

/** The ID of the file for which the holder got its ticket with this number, from 1. */
export const uploadId = (number: number): string => number.toString(16).padStart(32, 'b');

export class CodeHolder {
  readonly #app: FastifyInstance;
  readonly #machine: ChatMachine;
  readonly #uploads = new Map<string, Upload>();
  /** The commands that the current request has submitted, as JSON. */
  #submitted: string[] = [];
  #ticketCount = 0;
  #requestCount = 0;

  /** @param settle runs the node until it is idle. */
  constructor(harness: PipeHarness, settle: () => void) {
    this.#machine = harness.cluster.machine;
    this.#app = buildHttpApp({
      address: { host: '127.0.0.1', port: 0 },
      source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
      admin: adminSourceWith(),
      hooks: {
        views: () => this.#machine.integrations(),
        isCurrentWithin: async () => true,
        wallTimeMs: Date.now,
        nodeCommands: {
          submit: (body, done) => {
            this.#submitted.push(`submitted ${JSON.stringify(body)}`);
            harness.n1.service.nodeCommands.submit(body, done);
            settle();
          },
        },
        files: this.#files(),
      },
    });
    // The sockets of injected requests lack this method.
    this.#app.addHook('onRequest', async ({ socket }) => void Object.assign(socket, { setTimeout() {} }));
  }

  /** The routes that take a webhook's code, from the server's own table. */
  async routes(): Promise<readonly Route[]> {
    await this.#app.ready();
    return routesOf(this.#app).filter(({ url }) => /^\/(?:hooks|api)\//.test(url));
  }

  /** Returns the status, the body, the headers except the date, and with `readsPost` what was posted. */
  async send({ method, url, code, body, readsPost }: HttpRequest): Promise<readonly string[]> {
    this.#submitted = [];
    const response = await this.#app.inject({
      method: method as 'POST',
      url,
      // A node delays its refusals to an address that has sent many unknown codes.
      remoteAddress: `127.0.0.${(this.#requestCount += 1) % 256}`,
      headers: { authorization: `Bearer ${code}` },
      ...(body !== null && { payload: body }),
    });
    return [
      `${response.statusCode}`,
      response.body,
      JSON.stringify({ ...response.headers, date: undefined }),
      ...(readsPost === true ? this.#submitted : []),
    ];
  }

  close(): Promise<void> {
    return this.#app.close();
  }

  #files(): NonNullable<HookSource['files']> {
    const store: Pick<FileStore, 'clock' | 'receive' | 'replicateUnsent' | 'discardBody'> = {
      clock: { dateMs: () => TICKETS_UNTIL_MS - 1 } as FileStore['clock'],
      receive: (upload) => this.#receive(upload),
      replicateUnsent: async (id, account) => {
        const upload = this.#uploads.get(id);
        return upload?.account === account ? upload : null;
      },
      discardBody: async () => undefined,
    };
    return {
      views: () => this.#machine.files(),
      store: store as FileStore,
      publicUrl: () => undefined,
      service: {
        makeKey: () => UPLOAD_KEY,
        issueUploadTicket: (account, _bytes, done) => {
          const id = uploadId((this.#ticketCount += 1));
          const clusterMs = this.#machine.files().ticketClusterMs;
          done({
            ticket: signUploadTicket(UPLOAD_KEY, { id, account, untilMs: TICKETS_UNTIL_MS, clusterMs }),
          });
        },
      },
    };
  }

  async #receive({ id, name, account, clusterMs, body }: IncomingUpload): Promise<Upload> {
    let bytes = 0;
    for await (const chunk of body) bytes += chunk.length;

    const upload = { ...UNKNOWN_FILE_INFO, id, name, account, clusterMs, bytes, checksum: '' };
    this.#uploads.set(id, upload);
    return upload;
  }
}
