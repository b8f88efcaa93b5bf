/* A node that is ready for floods: with every port open, outside services on loopback, and a population. */

import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { NEWEST } from '../../src/chat/version-table.ts';
import { ConnectionPool, requestHttp } from '../../src/cli/api/query-node.ts';
import {
  credentialsFor,
  newSecret,
  secretReaderKey,
  type ClusterKeys,
} from '../../src/secrets/cluster-keys.ts';
import { SECRET_FILE_NAME, writeSecretFile } from '../../src/secrets/secret-file.ts';
import type { NodeStatus } from '../../src/status/node-status.ts';
import type { Route } from '../../src/transport/http/admin/admin-guard.ts';
import { newFileSigner } from '../support/file-signer.ts';
import { CLIENT, ConfigurableProvider } from '../support/identity-providers.ts';
import { TestMailServer } from '../support/mail-server.ts';
import { Browser, PushService, type PushAnswering } from '../support/push-service.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { LineClient } from '../support/line-client.ts';
import { until } from '../support/until.ts';
import { ChatClient, LOOPBACK, sendRequest, succeeded, type HttpCall, type HttpResponse } from './clients.ts';
import { PORTS, times, type Port, type Trouble } from './flood.ts';
import type { NodeOptions } from './node/main.ts';
import { MeteredNode } from './node/metered-node.ts';
import {
  BIG_ROOM,
  CROWD,
  END_PAUSE,
  FLOODED_DOMAIN,
  FORGETFUL,
  HOST,
  NOTIFIED_ROOM,
  PAUSE,
  SUBSCRIBERS,
  logInAs,
} from './population.ts';

const KIB = 1_024;
/** Low limits, so that a short flood reaches them. */
const LIMITS = {
  connections: 128,
  connectionsPerAddress: 96,
  pipelinedPerConnection: 256,
  outputBytesPerConnection: 64 * KIB,
  uncommittedBytes: 1_024 * KIB,
};
const HTTP_CONNECTIONS = 64;
const COMMANDS_PER_SECOND = 500;
/** The limit for one file. */
export const FILE_BYTES = 1_024 * KIB;

const SETUP_CONNECTIONS = 40;
/** The clock's step while the node elects itself. */
const START_STEP_MS = 250;
/** The clock's step while emails are sent. A reminder is recorded in the log first, which takes time. */
const SEND_STEP_MS = 10;
/** The longest time that an operator's request may take on a busy machine. */
const OPERATOR_TIMEOUT_MS = 600_000;
/** Addresses at a push service are long, which makes a waiting notification large. */
const ADDRESS_PADDING = 'x'.repeat(900);

/** What a slow service takes for a request. A bystander can wait for a few, but not for a whole flood. */
const SLOW_SERVICE_MS = 1_000;

const certificate = (name: string): string =>
  fileURLToPath(new URL(`../support/certificates/${name}`, import.meta.url));

const PUSH_ANSWERS: Partial<Record<Trouble, PushAnswering>> = {
  'silent services': 'silence',
  'failing services': { status: 503 },
  'broken services': 'reset',
};

interface Services {
  /** The crowd's browsers use `push`. No flood reaches `otherPush`. */
  readonly push: PushService;
  readonly otherPush: PushService;
  readonly mail: TestMailServer;
  readonly provider: ConfigurableProvider;
}

export class Stage {
  readonly services: Services;
  readonly node: MeteredNode;
  readonly clusterSecret = newSecret();
  readonly ports: Readonly<Record<Port, number>>;
  /** The node's own table of HTTP routes, once `open` has resolved. */
  routes: readonly Route[] = [];
  readonly #folder: string;
  readonly #reserved: ReservedPorts;
  readonly #browser = new Browser();
  #lastNumber = 0;
  #isCrowdPaused = false;

  private constructor(
    program: string,
    services: Services,
    reserved: ReservedPorts,
    ports: readonly number[],
    options: Pick<NodeOptions, 'version' | 'httpConnections'>,
  ) {
    this.services = services;
    this.#reserved = reserved;
    this.#folder = realpathSync(mkdtempSync(join(program, '../../node-')));
    this.setOperators([]);

    this.ports = Object.fromEntries(PORTS.map((name, at) => [name, ports[at]])) as Record<Port, number>;
    const addresses = PORTS.map((name) => [name, `${LOOPBACK}:${this.ports[name]}`]);
    const config = JSON.stringify({
      nodes: [{ id: 'n1', ...Object.fromEntries(addresses) }],
      secretFile: SECRET_FILE_NAME,
      // Hashing a password for each of the crowd would take too long.
      openAccounts: 'everywhere',
      signUp: 'open',
      tls: { certFile: certificate('first.pem'), keyFile: certificate('first.key.pem') },
      limits: { ...LIMITS, whenFull: 'delete-oldest' },
      strangers: { commandsPerSecond: COMMANDS_PER_SECOND },
    });
    const configFile = join(this.#folder, 'cluster.config.json');
    this.node = new MeteredNode(program, { config, configFile, ca: services.push.ca, ...options });
  }

  /**
   * Starts a node with an empty chat.
   * @param program the file that `buildNode` has returned.
   */
  static async open(
    program: string,
    { version = NEWEST, httpConnections = HTTP_CONNECTIONS } = {},
  ): Promise<Stage> {
    const services = {
      push: await PushService.open(),
      otherPush: await PushService.open(),
      mail: await TestMailServer.open(),
      provider: await ConfigurableProvider.open(),
    };
    const reserved = new ReservedPorts();
    const ports = await reserved.take(PORTS.length);
    const stage = new Stage(program, services, reserved, ports, { version, httpConnections });

    try {
      stage.routes = await stage.node.call('routes');
      await until('the node runs the newest rules', async () => {
        await stage.node.pass(START_STEP_MS);
        return (await stage.status()).versions.behaviour === version;
      });
      await stage.#untilUploadsWork();
      return stage;
    } catch (error) {
      await stage.close();
      throw error;
    }
  }

  /** The leader creates the key for uploads only while a client is connected. */
  async #untilUploadsWork(): Promise<void> {
    const client = new ChatClient(this.ports.client);
    try {
      await this.node.during('the first user has signed up', client.run('1|first'));
      await until('the node is ready for uploads', async () => {
        await this.node.pass(START_STEP_MS);
        return this.node.during(
          'an upload is requested',
          client.uploadPath(1).catch(() => undefined),
        );
      });
    } finally {
      client.close();
    }
  }

  async status(): Promise<NodeStatus> {
    const { text } = await this.node.during('the status is read', this.request({ path: '/status' }));
    return JSON.parse(text) as NodeStatus;
  }

  /** Turns on the outside services, and creates the accounts and rooms of `population.ts`. */
  async populate(): Promise<void> {
    const { push, otherPush, mail, provider } = this.services;
    await this.#chatAtOnce([...CROWD, ...FORGETFUL].map((name) => [`1|${name}`]));
    await this.chat(
      `1|${HOST}`,
      `create|${NOTIFIED_ROOM}`,
      `create|${BIG_ROOM}`,
      ...CROWD.map((name) => `invite|${BIG_ROOM}|${name}`),
    );

    await this.operate(
      ['/limits', { fileMB: FILE_BYTES / KIB / KIB }],
      ['/push/services', { services: `${push.name} ${otherPush.name}` }],
      ['/push', { push: 'on' }],
      ['/mail', { server: mail.address, from: 'chat@example.com' }],
      ['/login', { issuer: provider.issuer, ...CLIENT, only: 'everyone' }],
      ...FORGETFUL.map((name) => [`/people/${name}/address`, { mail: `${name}@${FLOODED_DOMAIN}` }] as const),
    );

    // The node's next poll creates the key for push notifications.
    await this.node.pass(START_STEP_MS);
    await this.#chatAtOnce(
      SUBSCRIBERS.map((name) => [
        logInAs(name),
        `join|${NOTIFIED_ROOM}`,
        this.subscription(push, `${name}-${ADDRESS_PADDING}`),
      ]),
    );
  }

  /** Returns a name that no other call has returned. */
  newName(prefix: string): string {
    return `${prefix}${++this.#lastNumber}`;
  }

  /** The command that subscribes a browser at one of the push services. */
  subscription(service: PushService, browser: string): string {
    return `push|${service.addressOf(browser)}|${this.#browser.key}|${this.#browser.auth}`;
  }

  /** Decrypts a notification, as its browser would. */
  textOf(notification: Buffer): string {
    return JSON.stringify(this.#browser.read(notification));
  }

  /** Runs commands on a new connection from the node's own machine, which has no rate limit. */
  async chat(...commands: readonly string[]): Promise<readonly string[]> {
    const client = new ChatClient(this.ports.client);
    try {
      return await this.node.during(`${commands.at(-1)} is answered`, client.run(...commands));
    } finally {
      client.close();
    }
  }

  /** Signs the path of a file with a new login. @param login the fields of the command `0`. */
  async signedPath(login: string, path: string): Promise<string> {
    const connection = await LineClient.connect({ host: LOOPBACK, port: this.ports.client });
    return (await this.node.during('a file key is issued', newFileSigner(connection, login)))(path);
  }

  /** Runs scripts on several connections, because a login waits for the commands before it. */
  async #chatAtOnce(scripts: readonly (readonly string[])[]): Promise<void> {
    const clients = times(SETUP_CONNECTIONS, () => new ChatClient(this.ports.client));
    const runs = clients.map((client, at) =>
      client.run(...scripts.filter((_, it) => it % clients.length === at).flat()),
    );
    try {
      await this.node.during('the accounts are prepared', Promise.all(runs));
    } finally {
      for (const client of clients) client.close();
    }
  }

  /** Lets time pass, and waits for the emails that are due. A further jump would make their sessions fail. */
  async passAndSendEmails(ms: number): Promise<void> {
    await this.node.pass(ms);
    await until('the emails are sent', async () => {
      const { outgoingPorts } = await this.node.call('glance');
      if (!outgoingPorts.includes(this.services.mail.port)) return true;

      await this.node.pass(SEND_STEP_MS);
      return false;
    });
  }

  /** Sends an HTTP request that must succeed. The caller lets time pass. */
  request(call: HttpCall): Promise<HttpResponse> {
    return succeeded(sendRequest(this.ports.http, call));
  }

  /** Posts requests as an operator. */
  async operate(
    ...requests: readonly (readonly [path: string, body: Record<string, unknown>])[]
  ): Promise<void> {
    const pool = new ConnectionPool();
    const credentials = credentialsFor([secretReaderKey(this.clusterSecret, 'root', 'localhost')], 'refused');
    const options = { method: 'POST', credentials, pool, timeoutMs: OPERATOR_TIMEOUT_MS } as const;

    const postAll = async (): Promise<void> => {
      for (const [path, body] of requests) {
        const reply = await requestHttp(`${LOOPBACK}:${this.ports.http}`, path, { ...options, body });
        if (reply.status !== 200) throw new Error(`POST ${path} got ${JSON.stringify(reply.json())}`);
      }
    };
    await this.node.during("the operator's requests are answered", postAll()).finally(() => pool.close());
  }

  /** Rewrites the secret file with these personal keys. The node notices it after some seconds. */
  setOperators(operators: ClusterKeys['operators']): void {
    const keys = { secrets: [this.clusterSecret], plainPeers: 'refused', operators } as const;
    writeSecretFile(join(this.#folder, SECRET_FILE_NAME), keys);
  }

  /** At the push service, the trouble concerns only the crowd's browsers. */
  async setTrouble(trouble: Trouble): Promise<void> {
    const { push, mail, provider } = this.services;
    const answer = PUSH_ANSWERS[trouble];
    push.answerTo = (browser) => (browser.endsWith(ADDRESS_PADDING) && answer) || { status: 201 };

    mail.confirms = answer !== 'silence';
    mail.refuses = answer === undefined || answer === 'silence' ? null : 'too many messages';

    provider.overrideHandler = null;
    if (answer !== undefined)
      provider.overrideHandler = ({ socket }, reply) => {
        if (answer === 'reset') socket.destroy();
        else if (answer !== 'silence') reply.writeHead(answer.status).end();
      };

    await this.node.call('setLatency', trouble === 'slow services' ? SLOW_SERVICE_MS : 0);
    await this.node.call('setDisk', trouble === 'a stalled disk' ? 'stalled' : 'working');
    await this.#setCrowdPaused(trouble === 'paused notifications');
  }

  async #setCrowdPaused(isPaused: boolean): Promise<void> {
    if (isPaused === this.#isCrowdPaused) return;
    this.#isCrowdPaused = isPaused;
    await this.#chatAtOnce(SUBSCRIBERS.map((name) => [logInAs(name), isPaused ? PAUSE : END_PAUSE]));
  }

  async close(): Promise<void> {
    await this.node.stop();
    for (const service of Object.values(this.services) as { close(): void }[]) service.close();
    this.#reserved.release();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
