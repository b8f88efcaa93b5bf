/*
 * One in-process chat with the real routes for downloads and webhooks. Nearly all its messages are in a
 * history file. Each user has a device, which sends their commands and signs their downloads.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FastifyInstance } from 'fastify';
import type { OperatorCommand } from '../../../../src/chat/operator/index.ts';
import { fileLinkPath, type FileAddress } from '../../../../src/chat/text/file-address.ts';
import { readFileKey, type FileKey } from '../../../../src/chat/text/file-signature.ts';
import { buildHttpApp } from '../../../../src/transport/http/http-server.ts';
import type { FileService } from '../../../../src/transport/pipe/files.ts';
import type { FileStore } from '../../../../src/uploads/file-store.ts';
import { signerWith } from '../../../support/file-signer.ts';
import { SmallHistory } from '../../../support/history-in-file.ts';
import { NEXT_RULES } from '../../../support/next-rules.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { adminSourceWith } from '../../../transport/http/admin/stub-admin-source.ts';
import { statusWith } from '../../../transport/http/stub-status.ts';
import { SimulatedIrcClient } from '../../../transport/irc/simulated-irc-client.ts';
import { PipeHarness, type SimulatedConnection } from '../../../transport/pipe/pipe-harness.ts';
import { PASSWORD } from '../run.ts';

const CONTENT = 'the salaries';

/** The requests for a file, with the status that each gets if the file opens. */
export const REQUESTS = [
  { method: 'GET', headers: {}, status: 200 },
  { method: 'HEAD', headers: {}, status: 200 },
  { method: 'GET', headers: { range: 'bytes=2-5' }, status: 206 },
  { method: 'GET', headers: { 'if-none-match': '*' }, status: 304 },
  { method: 'GET', headers: { 'if-match': '"other"' }, status: 412 },
] as const;

interface Device {
  readonly connection: SimulatedConnection;
  nextNumber: number;
  key: FileKey | null;
}

export const fileNumbered = (number: number): FileAddress => ({
  id: number.toString(16).padStart(32, 'a'),
  name: 'pay.bin',
  type: 'application/octet-stream',
  bytes: CONTENT.length,
  width: null,
  height: null,
  isGone: false,
});

export class FileChat {
  readonly disk = new SmallHistory({ slabBytes: 400, pageBytes: 256, cachedPages: 16 });
  readonly harness: PipeHarness;
  readonly #app: FastifyInstance;
  readonly #folder = temporaryFolder();
  readonly #devices = new Map<string, Device>();
  #deviceCount = 0;
  #fileCount = 0;
  #hasReads = false;

  constructor(rules = NEXT_RULES) {
    const files: FileService = {
      site: 'https://chat.example',
      makeKey: () => 'key',
      issueUploadTicket: (_account, _bytes, done) => done({ ticket: 'ticket' }),
      ensureReplicated: (id, account, done) => {
        const clusterMs = this.machine.files().ticketClusterMs;
        done({ ...fileNumbered(0), id, account, checksum: 'sum', clusterMs });
      },
    };
    const options = { commandsPerSecond: 1e6, commandBurst: 1e6 };
    const limits = { clientsPerAccount: 64 };
    this.harness = new PipeHarness(options, limits, rules, undefined, [], { files }, this.disk.file);
    this.harness.n1.log.elect(this.harness.n1.log.node);
    this.#app = this.#buildApp(files);

    const read = this.disk.raw.read.bind(this.disk.raw);
    this.disk.raw.read = (...args) => {
      this.#hasReads = true;
      read(...args);
    };

    this.harness.n1.service.nodeCommands.submit({ kind: 'sign-uploads', key: 'key' }, () => undefined);
    this.settle();
  }

  get machine() {
    return this.harness.cluster.machine;
  }

  get lastId(): number {
    return this.machine.conversations().last;
  }

  #buildApp(files: FileService): FastifyInstance {
    const views = () => this.machine.files();
    const store: Pick<FileStore, 'path' | 'find' | 'replicateUnsent'> = {
      path: this.#folder,
      replicateUnsent: async () => null,
      find: async (id: string) => join(this.#folder, id),
    };
    const app = buildHttpApp({
      address: { host: '127.0.0.1', port: 0 },
      source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
      admin: adminSourceWith(),
      files: { store: store as FileStore, views, untilCurrent: async () => true },
      hooks: {
        views: () => this.machine.integrations(),
        isCurrentWithin: async () => true,
        wallTimeMs: Date.now,
        files: { views, store: store as FileStore, service: files, publicUrl: () => undefined },
        nodeCommands: {
          submit: (body, done) => {
            this.harness.n1.service.nodeCommands.submit(body, done);
            this.settle();
          },
        },
      },
    });
    // The sockets of injected requests lack this method.
    return app.addHook('onRequest', async ({ socket }) => void Object.assign(socket, { setTimeout() {} }));
  }

  close(): Promise<void> {
    return this.#app.close();
  }

  /** Runs the node and its disk until both are idle. */
  settle(): void {
    do this.harness.settle();
    while (this.#finishReads());
  }

  #finishReads(): boolean {
    const hadReads = this.#hasReads;
    this.#hasReads = false;
    this.disk.raw.settle();
    return hadReads;
  }

  /** Opens a new device, and sends the line that creates its account or logs in. */
  signIn(name: string, line = `0|${name}123|${PASSWORD}`): void {
    const connection = this.harness.connect();
    connection.send(`hello|${`${(this.#deviceCount += 1)}`.padStart(22, 'd')}|1|device`);
    const device: Device = { connection, nextNumber: 1, key: null };
    this.#devices.set(name, device);

    this.send(name, line);
    device.key = readFileKey(this.#request(device, ['file-key']).map((it) => it.replace('+|', '')));
  }

  /** Sends lines without waiting for replies in between. Returns whether the last one has succeeded. */
  send(name: string, ...lines: readonly string[]): boolean {
    return this.#request(this.#devices.get(name)!, lines).at(-1)?.startsWith('ok|') === true;
  }

  #request(device: Device, lines: readonly string[]): readonly string[] {
    device.connection.sendRaw(lines.map((line) => `#${device.nextNumber++}|${line}\n`).join(''));
    this.settle();

    const tag = `#${device.nextNumber - 1}|`;
    return device.connection.read().flatMap((it) => (it.startsWith(tag) ? it.slice(tag.length) : []));
  }

  sendIrc(name: string, line: string): void {
    const client = new SimulatedIrcClient(this.harness).logIn(name);
    const run = (): void => {
      for (let turn = 0; turn < 6; turn += 1) {
        client.turn();
        this.settle();
      }
    };
    run();
    client.send(line);
    run();
    client.disconnect();
  }

  operate(command: OperatorCommand): void {
    this.harness.n1.service.nodeCommands.operate('root', command, () => undefined);
    this.settle();
  }

  /** Returns a new upload, which any account may send. */
  upload(): FileAddress {
    const file = fileNumbered((this.#fileCount += 1));
    writeFileSync(join(this.#folder, file.id), CONTENT);
    return file;
  }

  /** Without a payload, the request is a GET. */
  async callWebhook(code: string, url: string, payload?: object): Promise<Record<string, unknown>> {
    const headers = { authorization: `Bearer ${code}` };
    const body = payload === undefined ? {} : ({ method: 'POST', payload } as const);
    return (await this.#withDisk(this.#app.inject({ url, headers, ...body }))).json();
  }

  /** Requests a file with the key of the user's newest device. The response has no date. */
  async download(
    name: string | null,
    file: FileAddress,
    carrier: number | null = null,
    { method, headers }: (typeof REQUESTS)[number] = REQUESTS[0],
  ): Promise<{ readonly status: number; readonly headers: object; readonly body: string }> {
    const key = name === null ? null : this.#devices.get(name)!.key;
    const link = fileLinkPath(file, carrier ?? undefined);
    const url = key === null ? link : signerWith(key)(link);
    const response = await this.#withDisk(this.#app.inject({ method, url, headers }));
    return { status: response.statusCode, headers: { ...response.headers, date: '' }, body: response.body };
  }

  /** Completes the disk's reads until the promise settles. */
  async #withDisk<Value>(promise: Promise<Value>): Promise<Value> {
    const timer = setInterval(() => this.disk.raw.settle(), 0);
    return promise.finally(() => clearInterval(timer));
  }
}
