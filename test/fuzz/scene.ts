/*
 * A request gets past the first checks only if it names things that exist. So examples have slots, as in
 * `pin|{messageNumber}`, and a scene fills them. It creates each thing when that is first needed.
 */

import { randomBytes } from 'node:crypto';
import { readFileKey } from '../../src/chat/text/file-signature.ts';
import { hashOf } from '../../src/transport/sso/single-sign-on.ts';
import { SEED, STEP_MS, codeAt } from '../support/authenticator.ts';
import { signerWith } from '../support/file-signer.ts';
import { LoginBrowser } from '../support/identity-providers.ts';
import { Browser } from '../support/push-service.ts';
import { until } from '../support/until.ts';
import { IrcConnection, PipeConnection, type Transport } from './connections.ts';
import type { FuzzedNode } from './fuzzed-node.ts';
import { fieldsIn, withField } from './mutations.ts';

export const PASSWORD = 'correct-horse-battery';

/** A picture of one pixel. */
export const GIF = Buffer.from('R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7', 'base64');

const browser = new Browser();

function extract(pattern: RegExp, text: string): string {
  const found = pattern.exec(text)?.[1];
  if (found === undefined) throw new Error(`Expected ${pattern} in: ${text}`);
  return found;
}

const ticketIn = (text: string): string => extract(/ticket=([\w.-]+)/, text);

/** Uploads a picture, and returns its ID. */
async function upload({ node }: Scene, path: string, headers: Record<string, string> = {}): Promise<string> {
  return extract(/"id":"(\w{32})"/, (await node.http('POST', path, { headers, body: GIF })).text);
}

/** Creates another account, which stays online, and returns its name. */
async function otherUser(scene: Scene, prefix: string, ...lines: readonly string[]): Promise<string> {
  const name = scene.node.newName(prefix);
  const filled = await scene.expand(lines);
  await scene.connectPipe().run(`1|${name}|${PASSWORD}`, ...filled);
  return name;
}

/**
 * How to create the value of each slot. The fuzzer reads two parts of a name: `…Number` holds a number, and
 * `mock…` names a host, and is therefore never changed.
 */
const SLOTS: Readonly<Record<string, (scene: Scene) => Promise<unknown> | string>> = {
  mockMail: ({ node }) => node.mocks.mail.address,
  mockProvider: ({ node }) => node.mocks.provider.issuer,
  mockPushService: ({ node }) => node.mocks.push.name,
  mockPushAddress: ({ node }) => node.mocks.push.addressOf(node.newName('browser')),
  mockUrl: ({ node }) => node.mocks.other.issuer,
  mockAddress: ({ node }) => `127.0.0.1:${node.mocks.other.port}`,
  mockIp: () => '127.0.0.1',

  password: () => PASSWORD,
  pushKey: () => browser.key,
  pushAuth: () => browser.auth,
  newName: ({ node }) => node.newName('new'),
  newCode: ({ node }) => node.newName('code').padEnd(32, 'abcdefgh'),
  tomorrow: () => new Date(Date.now() + 86_400_000).toISOString(),

  // The user owns the room, of which `member` is a member and `outsider` is not.
  user: async (scene) => (await scene.user()).name,
  async room(scene) {
    const name = scene.node.newName('room');
    await scene.run(`create|#${name}`);
    return name;
  },
  member: (scene) => otherUser(scene, 'ben', 'join|#{room}'),
  outsider: (scene) => otherUser(scene, 'eve'),
  accountNumber: async (scene) => {
    const name = await scene.expand('{user}');
    const { text } = await scene.node.http('GET', '/import', { isOperator: true });
    const { people } = JSON.parse(text) as { people: { name: string; account: number }[] };
    return people.find((person) => person.name === name)!.account;
  },
  async abandonedNumber(scene) {
    // Only a chat that refuses keeps a room, and only one with another user's messages.
    const { node } = scene;
    const room = `#${node.newName('kept')}`;
    await node.operate('/limits', { whenFull: 'refuse' });
    const owner = await otherUser(scene, 'ida', `create|${room}`);
    for (const line of [`join|${room}`, `3|${room}|hello`, `leave|${room}`]) await scene.run(line);

    const { text } = await node.http('DELETE', `/people/${owner}`, { isOperator: true });
    await node.undo('/limits');
    return Number(extract(/rooms restore (\d+)/, text));
  },
  messageNumber: async (scene) => Number(extract(/id=(\d+)/, await scene.run('3|#{room}|hello'))),
  invitationNumber: async ({ node }) => (await node.operate('/invitations'))['count'],
  invitation: async ({ node }) => (await node.operate('/invitations'))['secret'],
  async signInNumber(scene) {
    await scene
      .connectPipe()
      .run(
        `hello|${scene.node.newName('device').padEnd(32, 'x')}|1|device`,
        await scene.expand('0|{user}123|{password}'),
      );
    return extract(/(\d+)\|by=/, await scene.run('sign-ins'));
  },
  saslLogin: async (scene) => btoa(await scene.expand('\0{user}\0{password}')),

  // `enrolled` has a second factor. The enrolment spends the current code, so a login needs the next one.
  codeNumber: () => codeAt(Date.now()),
  async enrolled(scene) {
    const name = scene.node.newName('fia');
    await scene.connectPipe().run(`enrol|${SEED}|${codeAt(Date.now())}|1|${name}|${PASSWORD}`);
    return name;
  },
  nextCodeNumber: (scene) => scene.expand('{enrolled}').then(() => codeAt(Date.now() + STEP_MS)),

  uploadTicket: async (scene) => ticketIn(await scene.run(`upload|${GIF.length}`)),
  upload: async (scene) => upload(scene, await scene.expand('/files?name=a.gif&ticket={uploadTicket}')),
  async signedQuery(scene) {
    const device = scene.connectPipe();
    await device.run(`hello|${randomBytes(16).toString('hex')}|1|device`);
    await device.run(await scene.expand(`0|{user}123|${PASSWORD}`));
    const key = readFileKey([extract(/^#\d+\|\+\|(.+)$/m, await device.run('file-key'))]);
    return signerWith(key!)(await scene.expand('/files/{upload}/'));
  },
  fileLogin: async (scene) => extract(/login=([^&]+)/, await scene.expand('{signedQuery}')),
  fileSignature: async (scene) => extract(/signature=(\w+)/, await scene.expand('{signedQuery}')),

  hookName: ({ node }) => node.newName('hook'),
  async hookCode(scene) {
    const body = await scene.expand({ room: '{room}', name: '{hookName}' });
    return (await scene.node.operate('/webhooks', body))['secret'];
  },
  hookUpload: async (scene) =>
    upload(scene, '/api/v4/files?filename=a.gif', await scene.expand({ authorization: 'Bearer {hookCode}' })),
  async slackPostNumber(scene) {
    const path = await scene.expand('/api/chat.postMessage?text=a&token={hookCode}');
    return extract(/"ts":"([\d.]+)"/, (await scene.node.http('POST', path)).text);
  },
  mattermostPostNumber: async (scene) =>
    `p${extract(/\.(\d+)/, await scene.expand('{slackPostNumber}')).padStart(25, '0')}`,

  async mailTicket(scene) {
    const address = await scene.expand('{user}@example.com');
    await scene.run(`mail|${address}`);
    const { mails } = scene.node.mocks.mail;
    return ticketIn(
      await until('an email has arrived', () => mails.find(({ to }) => to.includes(address))?.text),
    );
  },

  // The steps of a single sign-on. `signOn` has the browser's cookie, and the URL of the provider's callback.
  signOnHash: async (scene) => hashOf(await scene.expand('{newCode}')),
  async signOn(scene) {
    const { headers } = await scene.node.http('GET', await scene.expand('/login?for={signOnHash}'));
    const back = await new LoginBrowser(scene.node.mocks.provider.ca).open(headers.location!);
    return `${headers['set-cookie']![0]} ${back.headers.location}`;
  },
  signOnCookie: async (scene) => extract(/^([^;]+)/, await scene.expand('{signOn}')),
  signOnCode: async (scene) => extract(/[?&]code=([^&]+)/, await scene.expand('{signOn}')),
  signOnState: async (scene) => extract(/[?&]state=([^&]+)/, await scene.expand('{signOn}')),
  async signOnTicket(scene) {
    const path = await scene.expand('/login/done?code={signOnCode}&state={signOnState}');
    const headers = await scene.expand({ cookie: '{signOnCookie}' });
    const response = await scene.node.http('GET', path, { headers });
    return extract(/entry=(.+)/, response.headers.location ?? response.text);
  },
};

export const namesHost = (example: unknown): boolean => JSON.stringify(example).includes('{mock');

export const holdsNumber = (example: unknown): boolean =>
  typeof example === 'number' || (typeof example === 'string' && /\d|Number\}/.test(example));

/** A step before a request: a line of the scene's user, or the path and body of an operator's POST. */
export type Preparation = string | readonly [path: string, body?: object];

export class Scene {
  readonly node: FuzzedNode;
  readonly transport: Transport;
  readonly #made = new Map<string, unknown>();
  readonly #connections: (PipeConnection | IrcConnection)[] = [];

  constructor(node: FuzzedNode, transport: Transport) {
    this.node = node;
    this.transport = transport;
  }

  /** Calls `make` the first time, and returns the same result from then on. */
  once<Value>(name: string, make: () => Value): Value {
    if (!this.#made.has(name)) this.#made.set(name, make());
    return this.#made.get(name) as Value;
  }

  has(slot: string): boolean {
    return this.#made.has(slot);
  }

  /** Fills the slots in all strings of a JSON value. A string that is only a slot may become a number. */
  async expand<Tree>(example: Tree): Promise<Tree> {
    let filled = example;
    for (const { path, value } of [{ path: [], value: example }, ...fieldsIn(example)]) {
      if (typeof value !== 'string') continue;

      for (const [slot, name = ''] of value.matchAll(/\{(\w+)\}/g)) {
        const make = SLOTS[name];
        if (make === undefined) throw new Error(`Unknown slot ${slot}. Add it to SLOTS.`);
        const made = await this.once(name, () => make(this));
        filled = withField(filled, path, (old) =>
          old === slot ? made : String(old).replace(slot, String(made)),
        );
      }
    }
    return filled;
  }

  user(): Promise<{ readonly name: string; readonly connection: PipeConnection }> {
    return this.once('login', async () => {
      const [name, connection] = [this.node.newName('ann'), this.connectPipe()];
      await connection.run(`1|${name}|${PASSWORD}`);
      return { name, connection };
    });
  }

  /** Runs a step that must succeed, and returns its reply. */
  async run(step: Preparation): Promise<string> {
    const filled = await this.expand(step);
    if (typeof filled !== 'string') return JSON.stringify(await this.node.operate(...filled));
    return (await this.user()).connection.run(filled);
  }

  /** Runs the steps, unless this scene is prepared already. */
  prepare(steps: readonly Preparation[]): Promise<void> {
    return this.once('preparation', async () => {
      for (const step of steps) await this.run(step);
    });
  }

  connectPipe(): PipeConnection {
    const connection = new PipeConnection(this.node.addresses, this.transport);
    this.#connections.push(connection);
    return connection;
  }

  connectIrc(): IrcConnection {
    const connection = new IrcConnection(this.node.addresses, this.transport);
    this.#connections.push(connection);
    return connection;
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }
}
