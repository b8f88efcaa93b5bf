/* A real node in the test's process, with a data folder and ports, which is watched for exceptions. */

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { buffer } from 'node:stream/consumers';
import type { FastifyInstance } from 'fastify';
import pino from 'pino';
import { expect, vi } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { NEWEST } from '../../src/chat/version-table.ts';
import { ConnectionPool } from '../../src/cli/api/query-node.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import { SHARED_SCHEMAS } from '../../src/config/shared-settings.ts';
import { readBackup } from '../../src/node/backups/saved-chat.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { SharedSettings } from '../../src/node/settings/shared-settings.ts';
import { startNode, type RunningNode } from '../../src/node/start-node.ts';
import { isSnapshotFileName } from '../../src/raft/storage/snapshot-file.ts';
import { newSecret, secretReaderKey, type Credentials } from '../../src/secrets/cluster-keys.ts';
import { SECRET_FILE_NAME, writeSecretFile } from '../../src/secrets/secret-file.ts';
import type { Route } from '../../src/transport/http/admin/admin-guard.ts';
import { routesOf } from '../../src/transport/http/http-server.ts';
import { CLIENT } from '../support/identity-providers.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { until, within } from '../support/until.ts';
import { PipeConnection } from './connections.ts';
import { openMockServices, type MockServices } from './mock-services.ts';

const PORTS = ['peer', 'client', 'http', 'irc'];
/** No command or handshake times out, however busy the machine is. */
const LONG_TIMEOUT_MS = 600_000;

/** All requests come from one address. With the default limits, most would be refused before their rules. */
const SETTINGS = {
  openAccounts: 'everywhere',
  invitationsPerUser: 5,
  'strangers.wrongPasswords': 1_000_000,
  'strangers.accountsPerHour': 1_000_000,
};

interface HttpRequest {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
  readonly isOperator?: boolean;
}

interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** A node puts changed settings into effect at its next poll, which comes after its response. */
async function untilSettingsApply(): Promise<void> {
  const poll = vi.spyOn(SharedSettings.prototype, 'poll');
  try {
    await until('the node has polled its settings', () => poll.mock.calls.length > 0);
  } finally {
    poll.mockRestore();
  }
}

export class FuzzedNode {
  readonly mocks: MockServices;
  /** The node's own table of HTTP routes. */
  routes: readonly Route[] = [];
  readonly #folder = mkdtempSync(join(tmpdir(), 'conclave-fuzz-'));
  readonly #configFile = join(this.#folder, 'cluster.config.json');
  readonly #secret = newSecret();
  readonly #operator: Credentials = {
    kind: 'proved',
    key: secretReaderKey(this.#secret, 'root', 'localhost'),
  };
  readonly #ports = new ReservedPorts();
  readonly #pool = new ConnectionPool();
  #running: RunningNode | undefined;
  #initialLimits: object | undefined;
  #lastNumber = 0;
  #fail!: (error: Error) => void;
  readonly #failure = new Promise<never>((_resolve, reject) => (this.#fail = reject));

  private constructor(mocks: MockServices) {
    this.mocks = mocks;
  }

  /** Runs `use` with a new node, and deletes that afterwards. */
  static async with<Result>(use: (node: FuzzedNode) => Promise<Result>): Promise<Result> {
    const node = new FuzzedNode(await openMockServices());
    const onException = (cause: unknown): void => node.#fail(new Error('The node has thrown.', { cause }));
    subscribe('conclave:request-exception', onException);
    process.on('uncaughtExceptionMonitor', onException);
    try {
      await node.watch(node.#bootstrap());
      return await use(node);
    } finally {
      unsubscribe('conclave:request-exception', onException);
      process.off('uncaughtExceptionMonitor', onException);
      await node.#close();
    }
  }

  get addresses(): RunningNode['addresses'] {
    return this.#running!.addresses;
  }

  /** Returns a name that no other call has returned. */
  newName(prefix: string): string {
    return `${prefix}${++this.#lastNumber}x`;
  }

  /** Waits for `work`. Fails if that hangs, or if the node has thrown, logged an error or halted. */
  watch<Result>(work: Promise<Result>): Promise<Result> {
    return within('the node has replied', Promise.race([this.#failure, work]));
  }

  async http(method: string, path: string, options: HttpRequest = {}): Promise<HttpResponse> {
    const { body = '', isOperator = false } = options;
    const agent = this.#pool.agentFor(isOperator ? this.#operator : { kind: 'plain' }, LONG_TIMEOUT_MS);
    const headers = { ...options.headers, 'content-length': Buffer.byteLength(body) };
    const outgoing = request({ ...this.addresses.http, method, path, headers, agent }).end(body);
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage];

    // A node that refuses a request early may reset the connection after its response.
    outgoing.on('error', () => undefined);

    const isEndless = response.headers['content-type']?.startsWith('text/event-stream') === true;
    if (isEndless) response.destroy();
    const text = isEndless ? '' : (await buffer(response)).toString();

    if (method === 'POST' && path === '/settings' && response.statusCode === 200) await untilSettingsApply();
    return { status: response.statusCode!, headers: response.headers, text };
  }

  /** Posts an operator's request that must succeed, and returns the response. */
  async operate(path: string, body: object = {}): Promise<Readonly<Record<string, unknown>>> {
    const headers = { 'content-type': 'application/json' };
    const response = await this.http('POST', path, { headers, body: JSON.stringify(body), isOperator: true });
    if (response.status !== 200) throw new Error(`POST ${path} got ${response.text}`);
    return JSON.parse(response.text) as Record<string, unknown>;
  }

  /** The requests that set up the whole chat, by their paths. */
  #setup(): Readonly<Record<string, object | undefined>> {
    const { mail, push, provider } = this.mocks;
    const defaults = Object.fromEntries([...SHARED_SCHEMAS.keys()].map((name) => [name, null]));
    return {
      '/limits': this.#initialLimits,
      '/settings': { ...defaults, ...SETTINGS },
      '/registration': { registration: 'open' },
      '/push/services': { services: push.name },
      '/push': { push: 'on' },
      '/mail': { server: mail.address, from: 'chat@example.com' },
      '/login': { issuer: provider.issuer, ...CLIENT, only: 'everyone' },
      '/login/only': { only: 'everyone' },
      '/login/secret': { secret: CLIENT.secret },
      '/login/required': { required: 'off' },
      '/login/signature': { check: 'on' },
      '/login/factor': { claim: 'off' },
    };
  }

  /** Undoes a POST to this route, if that can make later requests fail. */
  async undo(route: string): Promise<void> {
    const body = this.#setup()[route];
    if (body !== undefined) await this.operate(route, body);

    if (!route.startsWith('/members')) return;
    for (const { id } of this.#running!.status().members.filter((member) => member.id !== 'n1'))
      await until(`${id} is removed`, async () => {
        const { status } = await this.http('DELETE', `/members/${id}`, { isOperator: true });
        return status === 200;
      });
  }

  /** Runs an action while sign-up needs an invitation, as guests require. It must leave no guest behind. */
  async withoutOpenSignUp<Result>(action: () => Promise<Result>): Promise<Result> {
    await this.operate('/registration', { registration: 'invited' });
    const result = await action();
    await this.undo('/registration');
    return result;
  }

  /** Writes a snapshot, and checks that it restores to the node's state. Returns the file's path. */
  checkSnapshot(): Promise<string> {
    // The node also submits commands by itself, and then the two states cannot be compared.
    return until('a snapshot has every applied entry', async () => {
      await this.operate('/snapshot');
      const { appliedIndex, stateHash } = this.#running!.status();

      const folder = join(this.#folder, 'data/n1');
      const file = join(folder, readdirSync(folder).filter(isSnapshotFileName).toSorted().at(-1)!);
      const { index, machine } = await readBackup(file);
      if (index !== appliedIndex) return false;

      // The node appends the hash of Raft's sessions to that of the chat.
      expect(stateHash, 'the hash of the restored state').toMatch(machine.stateHash());
      return file;
    });
  }

  async restart(): Promise<void> {
    this.#pool.close();
    await this.#running!.stop();
    await this.#start();
  }

  async #bootstrap(): Promise<void> {
    const keys = { secrets: [this.#secret], plainPeers: 'refused', operators: [] } as const;
    writeSecretFile(join(this.#folder, SECRET_FILE_NAME), keys);

    const ports = await this.#ports.take(PORTS.length);
    const addresses = Object.fromEntries(PORTS.map((name, at) => [name, `127.0.0.1:${ports[at]}`]));
    const config = {
      nodes: [{ id: 'n1', ...addresses }],
      secretFile: SECRET_FILE_NAME,
      signUp: 'open',
      timings: { commandTimeoutMs: LONG_TIMEOUT_MS, unframedAfterMs: 0 },
    };
    writeFileSync(this.#configFile, JSON.stringify(config));
    await this.#start();

    await until('the cluster stores the settings', () =>
      this.operate('/settings', SETTINGS).catch(() => undefined),
    );
    this.#initialLimits = { ...JSON.parse((await this.http('GET', '/limits')).text), rooms: 100_000 };
    for (const [path, body] of Object.entries(this.#setup())) await this.operate(path, body);

    // The leader creates its signing keys only while a client is connected.
    const client = new PipeConnection(this.addresses, 'TCP');
    await client.run('1|first');
    await until('the node has its keys', () => client.run('upload|1', 'push-key').catch(() => undefined));
    client.close();
  }

  async #start(): Promise<void> {
    const config = resolveConfig(readFileSync(this.#configFile, 'utf8'), this.#configFile);
    const logger = pino({ level: 'error' }, { write: (line) => this.#onLoggedError(line) });

    const apps: FastifyInstance[] = [];
    const onApp = (message: unknown): void =>
      void apps.push((message as { fastify: FastifyInstance }).fastify);
    subscribe('fastify.initialization', onApp);
    const running = await startNode({ config, nodeId: nodeId('n1'), logger, release: THIS_RELEASE }).finally(
      () => unsubscribe('fastify.initialization', onApp),
    );
    this.#running = running;
    this.routes = apps.flatMap(routesOf);
    void running.failed.then(this.#fail);

    // The node could otherwise close an idle connection just when a request reuses it.
    for (const { server } of apps) Object.assign(server, { timeout: 0, keepAliveTimeout: 0 });

    await until('the node runs the newest rules', () => running.status().versions.behaviour === NEWEST);
    await until('the node is ready', async () => (await this.http('GET', '/readyz')).status === 200);
  }

  #onLoggedError(line: string): void {
    // An alarm is advice for the operator, such as that a lowered limit is reached.
    if (!('alarm' in JSON.parse(line))) this.#fail(new Error(`The node logged ${line}`));
  }

  async #close(): Promise<void> {
    this.#pool.close();
    try {
      await this.#running?.stop();
    } finally {
      this.mocks.close();
      this.#ports.release();
      rmSync(this.#folder, { recursive: true, force: true });
    }
  }
}
