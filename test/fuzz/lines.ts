/*
 * The pipe protocol. Every word gets an example from its declared syntax, so a new one is fuzzed at once. If
 * the node refuses that example, add its placeholder to `SAMPLES`, or its lines to `DETAILS`.
 */

import { PROTOCOL_REQUESTS, QUERIES } from '../../src/chat/commands/index.ts';
import { OTHER_WORDS } from '../../src/chat/protocol/requests.ts';
import { commandWordOf } from '../../src/chat/schema/line.ts';
import { NEWEST, firstVersionWith } from '../../src/chat/version-table.ts';
import { SEED } from '../support/authenticator.ts';
import { TRANSPORTS, type PipeConnection, type Reply } from './connections.ts';
import type { Example, Protocol } from './request-fuzzer.ts';
import { PASSWORD, Scene } from './scene.ts';

/** The user is also the operator of the scene's room. A device has sent `hello`, and numbers its commands. */
const SENDERS = ['visitor', 'user', 'device', 'administrator', 'guest'] as const;
type Sender = (typeof SENDERS)[number];
type LineExample = Example<readonly string[], Sender>;

/** The values for the placeholders in a syntax. Any other word stands for itself. */
const SAMPLES: Readonly<Record<string, string>> = {
  '17': '{messageNumber}',
  '#room': '#{room}',
  '#lobby': '#{room}',
  to: '#{room}',
  with: '#{room}',
  name: '{member}',
  '"name"': 'name',
  names: '{member},{outsider}',
  id: '{user}123',
  password: '{password}',
  old: '{password}',
  new: '{newCode}',
  code: '{newCode}',
  clientId: '{newCode}',
  ticket: '{signOnTicket}',
  ID: '{upload}',
  'ID,ID': '{upload}',
  address: '{mockPushAddress}',
  key: '{pushKey}',
  auth: '{pushAuth}',
  emoji: '👍',
  level: 'mentions',
  rank: 'operator',
  words: 'hello',
  time: '{tomorrow}',
  node: 'n2',
  seed: SEED,
};

/** What a syntax does not say. The forms are what follows the command word, and may have placeholders. */
interface Details extends Partial<Pick<LineExample, 'sender' | 'before' | 'refusal' | 'admitsGuest'>> {
  /** Replaces the declared form. */
  readonly form?: string;
}

const forms = (...all: readonly string[]): readonly Details[] => all.map((form) => ({ form }));
const DECLARED: Details = {};
const FILTERS = '"hello" from:{user} after:2020-01-01 before:2999-01-01T00:00+01:00';

/** The examples of each command word. The default is one in the declared form, which a user sends. */
const DETAILS: Readonly<Record<string, readonly Details[]>> = {
  '0': [{ sender: 'visitor' }],
  '1': [{ sender: 'visitor', form: '{newName}|password' }],
  '2': [DECLARED, { form: 'fir.*' }],
  '3': [DECLARED, { form: '#room|hello @{member}' }],
  '6': [{ sender: 'device' }],
  hello: [{ sender: 'visitor' }, { sender: 'visitor', form: 'clientId|1|device' }],
  queue: [{ sender: 'device' }],
  'file-key': [{ sender: 'device' }],
  'sign-out': [DECLARED, { form: 'clients|clientId' }],
  enter: [{ sender: 'visitor', before: ['pass|{newCode}'] }],
  vouch: [{ sender: 'visitor' }],
  register: [{ sender: 'visitor', form: '{invitation}|{newName}|password' }],
  'end-sign-in': [{ form: 'app:irssi', before: ['app|irssi|{newCode}'] }, { form: '{signInNumber}' }],
  mail: [{ form: '{user}@example.com' }],
  app: [{ form: 'irssi|code' }],
  unapp: [{ form: 'irssi', before: ['app|irssi|{newCode}'] }],
  unpush: [{ before: ['push|{mockPushAddress}|{pushKey}|{pushAuth}'] }],
  admin: (
    [
      DECLARED,
      ...forms('invite|code|note', 'invite-team|code|{newName}@example.com', 'revoke|{invitationNumber}'),
      { form: 'invite-guest|code|#room|note', admitsGuest: true },
      { form: 'unban|name', before: [['/people/{user}/admin'], 'admin|ban|{member}|spam'] },
      { form: 'unhook|#room|{hookName}', before: ['hook|#{room}|{hookName}|{newCode}'] },
      { form: 'owner|#room|name', refusal: /owner/ },
      {
        form: 'password-link|name',
        before: [['/people/{member}/address', { mail: '{member}@example.com' }]],
      },
    ] satisfies Details[]
  ).map((details) => ({ ...details, sender: 'administrator' })),
  administration: [{ sender: 'administrator', form: 'audit' }],

  create: forms('#{newName}|invited|all', '#Büro {newName}|name=#{newName}'),
  rooms: [DECLARED, { form: '#room' }],
  invite: [{ form: '#room|{outsider}' }],
  add: [{ form: '#room|{outsider}' }],
  room: [
    DECLARED,
    ...forms('#room|"name"|#{newName}', '#room|display|Büro {newName}', '#room|writes|nobody'),
  ],
  hook: forms('#room|{hookName}|code', '#room|{hookName}|code|strict'),
  unhook: [{ form: '#room|{hookName}', before: ['hook|#{room}|{hookName}|{newCode}'] }],

  history: forms('#room|before|17|50', '#room|after|17'),
  search: [DECLARED, { form: `${FILTERS}|#room|17` }],
  find: [DECLARED, { form: `${FILTERS}|#room|1769860800000-{messageNumber}` }],
  preview: [DECLARED, { form: 'thread|17' }],
  activity: [DECLARED, { form: 'watch|17|nowait', sender: 'device' }],
  'activity-unread': [DECLARED, { form: '17|nowait', sender: 'device' }],
  threads: [DECLARED, { form: '17' }],
  thread: [DECLARED, { form: '17|17' }],
  reactions: [DECLARED, { form: '#room|17|17' }],
  people: [DECLARED, { form: 'ann|1' }],
  who: [DECLARED, { form: 'on' }],

  files: [DECLARED, { form: 'comment={messageNumber}|ID|caption' }],
  unreact: [{ before: ['react|{messageNumber}|👍'] }],
  unpin: [{ before: ['pin|{messageNumber}'] }],
  unblock: [{ before: ['block|{member}'] }],
  star: [{ form: '#room|yes' }],
  read: [DECLARED, { form: 'with|17|seen' }],
  close: [{ form: 'name|17', before: ['3|{member}|hello'] }],
  'thread-read': forms('17|17'),
  'activity-read': [DECLARED, { form: '17|only' }],
  profile: [
    ...forms('"name"|Anna {newName}', 'status|text', 'quiet|{tomorrow}', 'hours|22:00-07:00 Europe/Berlin'),
    { form: 'until|{tomorrow}', before: ['profile|status|busy'] },
  ],

  'user-group': forms('oncall|{user}|yes', 'oncall|{user}|no'),
  remind: [DECLARED, ...forms('now||text', 'mon,thu 09:00 Europe/Berlin||text')],
  schedule: [DECLARED, ...forms('name|now|text', 'to|mon,thu 09:00 Europe/Berlin|text')],
  'later-change': [{ before: ['save|{messageNumber}'] }],
  'later-drop': [{ before: ['save|{messageNumber}'] }],

  beats: [DECLARED, { form: 'off' }],
  otp: [{ sender: 'visitor', form: '{nextCodeNumber}|0|{enrolled}123|password' }],
  enrol: [{ sender: 'visitor', form: 'seed|{codeNumber}|0|{outsider}123|password' }],
  unenrol: [{ sender: 'visitor', form: '{nextCodeNumber}|0|{enrolled}123|password' }],
  'move-factor': [{ sender: 'visitor', form: '{nextCodeNumber}|seed|{codeNumber}|0|{enrolled}123|password' }],
  // The provider has only one identity, which an earlier request may have linked.
  link: [{ sender: 'visitor', before: [['/login/unlink', { name: '', all: true }]] }],
};

const SYNTAXES = [
  ...PROTOCOL_REQUESTS.map(({ protocol, sinceVersion }) => ({ syntax: protocol.syntax, sinceVersion })),
  ...OTHER_WORDS.map(({ syntax, feature }) => ({ syntax, sinceVersion: firstVersionWith(feature) })),
].flatMap(({ syntax, sinceVersion }) => (sinceVersion <= NEWEST ? syntax : []));

const GOODBYES = new Set(['bye', 'quit', 'exit']);
const QUERY_WORDS = new Set(QUERIES.map(({ protocol }) => commandWordOf(protocol.syntax)));

function examplesOf(syntax: string): readonly LineExample[] {
  const name = commandWordOf(syntax);
  return (DETAILS[name] ?? [DECLARED]).map(({ form, ...details }) => {
    const placeholders = form?.split('|') ?? syntax.split('|').slice(1);

    // The last field is empty, and is sent only if the fuzzer changes it. It reaches optional arguments.
    const fields = [...placeholders.map((placeholder) => SAMPLES[placeholder] ?? placeholder), ''];
    return { name, fields, isQuery: QUERY_WORDS.has(name), sender: 'user', ...details };
  });
}

async function connectAs(scene: Scene, sender: Sender): Promise<PipeConnection> {
  if (sender === 'visitor') return scene.connectPipe();
  if (sender === 'administrator') await scene.run(['/people/{user}/admin']);
  if (sender !== 'device') return (await scene.user()).connection;

  const login = await scene.expand('0|{user}123|{password}');
  const device = scene.connectPipe();
  await device.run('agent|fuzzer', `hello|${scene.node.newName('device').padEnd(32, 'x')}|1|device`, login);
  return device;
}

/** Sends the line as a new guest of the scene's room. It then becomes a member, so that sign-up can open. */
async function askAsGuest(scene: Scene, line: string): Promise<Reply> {
  const { node } = scene;
  const name = node.newName('gus');

  // An earlier request may have left the scene's user unable to create a room.
  const host = scene.has('room') ? scene : new Scene(node, scene.transport);
  const room = await host.expand('{room}');
  if (host !== scene) host.close();

  return node.withoutOpenSignUp(async () => {
    const { secret } = await node.operate('/invitations', { guest: room });
    const connection = scene.connectPipe();
    await connection.run(`register|${String(secret)}|${name}|${PASSWORD}`);

    const [reply] = await connection.ask(line);
    await node.http('DELETE', `/people/${name}/guest`, { isOperator: true });
    return reply!;
  });
}

export const LINES: Protocol<readonly string[], Sender> = {
  senders: SENDERS,
  transports: TRANSPORTS,

  examples: () => SYNTAXES.flatMap(examplesOf),

  async send(shared, sender, name, fields) {
    const line = [name, ...(fields.at(-1) === '' ? fields.slice(0, -1) : fields)].join('|');
    if (sender === 'guest') return askAsGuest(shared, line);

    // A goodbye closes its connection, which later requests would need.
    const scene = GOODBYES.has(name) ? new Scene(shared.node, shared.transport) : shared;
    const connection = await scene.once(`connection of ${sender}`, () => connectAs(scene, sender));
    const [reply] = await connection.ask(line);
    if (scene !== shared) scene.close();

    // People get other replies than programs. Only a query can be repeated without an effect.
    if (sender === 'user' && QUERY_WORDS.has(name)) await connection.type(line);
    return reply!;
  },
};
