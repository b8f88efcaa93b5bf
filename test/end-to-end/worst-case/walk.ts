/*
 * The walk runs every command and route on one node, against a chat near its limits. A deep test
 * counts the work of the node's turns, and `npm run bench -- worst-case` times them.
 *
 * The chat has 20,000 accounts, and a room of 1,800 members. The sender is in 10,300 rooms and group
 * conversations. It has 3,000 direct conversations and 900 blocks, besides 8,500 lifted ones. The later steps
 * run with email, push notifications and single sign-on turned on.
 *
 * A step is one scenario. An actor is one of three identical accounts that run the steps. A flooder is a
 * client that sends many commands at once, over IRC or over the pipe protocol (the chat's own line protocol).
 * Landmarks are the IDs and names in the prepared chat that steps refer to.
 */

import { request, type IncomingMessage, type RequestOptions } from 'node:http';
import { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { requestHttp } from '../../../src/cli/api/query-node.ts';
import { formatAddress } from '../../../src/config/address.ts';
import { credentialsFor, newSecret, secretReaderKey } from '../../../src/secrets/cluster-keys.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { AUTHORITY, ExternalServers } from './external-service-steps.ts';
import { IrcFlooder, PipeFlooder } from './flooder.ts';
import type { Step } from './steps.ts';
import {
  ACTORS,
  GROUP_CONVERSATIONS,
  ROOMS,
  bootstrapWorstChat,
  person,
  times,
  type Landmarks,
} from './worst-chat.ts';

/** The number of devices that are online in the room #big, and receive all its events. */
const AUDIENCE = 20;
const APP_PASSWORD = 'an-app-password-for-irc';
const TIMEOUT_MS = 600_000;

const bearer = (token?: string) => (token === undefined ? {} : { authorization: `Bearer ${token}` });

export interface WalkOptions {
  /** The node's entry point, if it is not `bin/conclave.js`. */
  readonly program?: string;
  /** Further environment variables of the node. */
  readonly variables?: Readonly<Record<string, string>>;
}

/** One node with the worst chat, and the clients that run steps on it. */
export class Walk {
  readonly #cluster: RealCluster;
  readonly #secret: string;
  readonly #servers: ExternalServers;
  readonly #landmarks: Landmarks;
  readonly #audience: PipeFlooder[] = [];
  readonly #devices = new Map<string, PipeFlooder>();
  readonly #ircClients = new Map<string, IrcFlooder>();

  private constructor(cluster: RealCluster, secret: string, servers: ExternalServers, landmarks: Landmarks) {
    this.#cluster = cluster;
    this.#secret = secret;
    this.#servers = servers;
    this.#landmarks = landmarks;
  }

  static async start({ program, variables }: WalkOptions): Promise<Walk> {
    const secret = newSecret();
    const timings = { commandTimeoutMs: TIMEOUT_MS };
    const cluster = await RealCluster.prepare({
      nodes: 1,
      irc: true,
      limits: { whenFull: 'delete-oldest' },
      secret,
      timings,
      tuned: true,
    });
    const servers = await ExternalServers.open();
    try {
      const walk = new Walk(cluster, secret, servers, await bootstrapWorstChat(cluster.config));
      withVariables({ ...variables, NODE_EXTRA_CA_CERTS: AUTHORITY }, () => cluster.start('n1', program));
      await cluster.untilReady();
      for (const name of times(AUDIENCE, (index) => person(400 + index))) {
        const listener = await walk.#connect().asDevice(name);
        await listener.send(['who|on']);
        walk.#audience.push(listener);
      }
      return walk;
    } catch (error) {
      await cluster.remove();
      servers.close();
      throw error;
    }
  }

  /** Logs in the device that this attempt needs. Call it before `attempt`. */
  async prepare({ hasNoDevice = false }: Step, number: number): Promise<void> {
    const name = ACTORS[number % ACTORS.length]!;
    if (hasNoDevice || this.#devices.has(name)) return;
    this.#devices.set(name, await this.#connect().asDevice(name));
  }

  /**
   * Runs the step once, and waits until the node has dealt with its consequences. Rejects if no reply is as
   * the step expects. `number` counts the attempts at this step, which rotate through the actors.
   */
  async attempt({ run, expects }: Step, number: number): Promise<void> {
    const round = number % ACTORS.length;
    const name = ACTORS[round]!;
    const opened: { close(): void }[] = [];
    const closeLater = <Flooder extends { close(): void }>(flooder: Flooder): Flooder => {
      opened.push(flooder);
      return flooder;
    };
    try {
      const answers = await run({
        ...this.#landmarks,
        number,
        round,
        site: this.#site,
        servers: this.#servers,
        name,
        device: this.#devices.get(name)!,
        connect: () => closeLater(this.#connect()),
        connectOverIrc: () => closeLater(this.#connectOverIrc()),
        logInOverIrc: () => this.#logInOverIrc(name),
        ircClient: async () => {
          if (!this.#ircClients.has(name)) await this.#logInOverIrc(name);
          return this.#ircClients.get(name)!;
        },
        http: (method, path, body) => this.#asOperator(method, path, body),
        get: (path, method, token) => this.#get(path, method, token),
        post: (path, type, body, token, method) => this.#post(path, type, body, token, method),
      });
      if (!answers.some((answer) => expects.test(answer)))
        throw new Error(`No reply matches ${expects}. The first ones:\n${answers.slice(0, 3).join('\n')}`);
    } finally {
      for (const flooder of opened) flooder.close();
    }
    // A round trip on another connection waits for the work that the step left behind.
    await this.#audience[0]!.send(['welcome', 'blocked']);
  }

  async end(): Promise<void> {
    for (const flooder of [...this.#audience, ...this.#devices.values(), ...this.#ircClients.values()])
      flooder.close();
    await this.#cluster.remove();
    this.#servers.close();
  }

  get #site(): string {
    return `http://${formatAddress(this.#cluster.node('n1').http)}`;
  }

  #connect(): PipeFlooder {
    return new PipeFlooder(this.#cluster.node('n1').client);
  }

  #connectOverIrc(): IrcFlooder {
    return new IrcFlooder(this.#cluster.node('n1').irc!);
  }

  async #logInOverIrc(name: string): Promise<readonly string[]> {
    this.#ircClients.get(name)?.close();
    const client = this.#connectOverIrc();
    this.#ircClients.set(name, client);
    await this.#devices.get(name)!.send([`app|irc|${APP_PASSWORD}`]);
    return client.logIn(name, APP_PASSWORD, GROUP_CONVERSATIONS + ROOMS);
  }

  async #asOperator(method: string, path: string, body?: object): Promise<string> {
    const reply = await requestHttp(formatAddress(this.#cluster.node('n1').http), path, {
      method: method as 'GET',
      ...(body && { body: { ...body } }),
      ...(method === 'GET' && {
        openDestination: () => new Writable({ write: (_bytes, _encoding, done) => done() }),
      }),
      credentials: credentialsFor([secretReaderKey(this.#secret, 'root', 'localhost')], 'refused'),
      timeoutMs: TIMEOUT_MS,
    });
    return `${reply.status} ${reply.status === 200 || method === 'GET' ? '' : JSON.stringify(reply.json())}`;
  }

  async #get(path: string, method = 'GET', token?: string): Promise<string> {
    const reply = await this.#request(path, { method, headers: bearer(token) });
    reply.destroy();
    return `${reply.statusCode} `;
  }

  async #post(
    path: string,
    type: string,
    body: string | Buffer,
    token?: string,
    method = 'POST',
  ): Promise<string> {
    const headers = { 'content-type': type, ...bearer(token) };
    const reply = await this.#request(path, { method, headers }, body);
    return `${reply.statusCode} ${await text(reply)}`;
  }

  /** Uses a new connection, because the node may close an idle one just as a request is written to it. */
  #request(path: string, options: RequestOptions, body?: string | Buffer): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      request(`${this.#site}${path}`, { ...options, agent: false }, resolve)
        .on('error', reject)
        .end(body);
    });
  }
}

/** Sets environment variables only while `start` runs, so that only its process inherits them. */
function withVariables(variables: Readonly<Record<string, string>>, start: () => void): void {
  const before = Object.keys(variables).map((name) => [name, process.env[name]] as const);
  Object.assign(process.env, variables);
  try {
    start();
  } finally {
    for (const [name, value] of before)
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
  }
}
