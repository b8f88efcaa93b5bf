/*
 * The steps of the walk (walk.ts). Each step is the most expensive known way to use one command or route in
 * the chat that worst-chat.ts builds.
 *
 * A step's lines are requests of the pipe protocol. 99999999 is a message ID above all existing ones.
 */

import { readFileKey } from '../../../src/chat/text/file-signature.ts';
import { randomBytes } from 'node:crypto';
import { MAX_IN_SECTIONS } from '../../../src/chat/commands/notifications/section.ts';
import { signerWith } from '../../support/file-signer.ts';
import { until } from '../../support/until.ts';
import type { IrcFlooder, PipeFlooder } from './flooder.ts';
import type { ExternalServers } from './external-service-steps.ts';
import {
  EMOJI,
  FIRST_BLOCKED,
  MEMBERS,
  VICTIMS,
  hookCode,
  longText,
  person,
  times,
  type Landmarks,
} from './worst-chat.ts';

/** What one attempt at a step can use. */
export interface Attempt extends Landmarks {
  /** The number of the attempt, from 0. */
  readonly number: number;
  /** The index of the actor: 0, 1 or 2. Later attempts use the same actors again. */
  readonly round: number;
  /** The node's HTTP address, as a URL. */
  readonly site: string;
  readonly servers: ExternalServers;
  /** The actor's account name. `device` is logged in to it. */
  readonly name: string;
  readonly device: PipeFlooder;
  /** A new connection, which is closed after the attempt. */
  readonly connect: () => PipeFlooder;
  readonly connectOverIrc: () => IrcFlooder;
  /** Replaces the actor's IRC client. Resolves with the last lines of its login. */
  readonly logInOverIrc: () => Promise<readonly string[]>;
  /** Resolves with the actor's IRC client, which is logged in and stays open. */
  readonly ircClient: () => Promise<IrcFlooder>;
  /** Makes a request as an operator. Resolves with "<status> <body>". */
  readonly http: (method: string, path: string, body?: object) => Promise<string>;
  /** Makes a request, with a webhook's code as the bearer token if given. Resolves with "<status> ". */
  get(path: string, method?: string, token?: string): Promise<string>;
  /** Posts the body, with the same optional token. Resolves with "<status> <body>". */
  post(path: string, type: string, body: string | Buffer, token?: string, method?: 'PUT'): Promise<string>;
}

/**
 * `run` resolves with the replies. At least one must match `expects`, so that a step cannot turn into a cheap
 * refusal unnoticed.
 */
export interface Step {
  readonly run: (attempt: Attempt) => Promise<readonly string[]>;
  readonly expects: RegExp;
  /** Whether the step runs without logging in the actor's device first. */
  readonly hasNoDevice?: boolean;
  /** Whether the step mostly waits for a rate limit, or for the pauses between the node's own commands. */
  readonly isPaced?: boolean;
}

export const OK = /^ok\|/;
/** The number of commands that a step sends at once. */
export const MANY = 100;
export const FEW = 3;

type Line = (at: number, attempt: Attempt) => string | readonly string[];

const linesOf = (count: number, line: Line, attempt: Attempt): readonly string[] =>
  times(count, (at) => line(at, attempt)).flat();

/** A step that sends `count` lines from the actor's device. */
export const asDevice = (count: number, line: Line, expects = OK): Step => ({
  run: (attempt) => attempt.device.send(linesOf(count, line, attempt)),
  expects,
});

/** A step that sends `count` lines on a new connection, which is not logged in at first. */
export const anonymously = (count: number, line: Line, expects = OK): Step => ({
  run: (attempt) => attempt.connect().send(linesOf(count, line, attempt)),
  expects,
});

export const randomCode = (): string => randomBytes(18).toString('base64url');
/** Returns the ID of one of the actor's own messages. */
const ownMessage = (at: number, { own: all, name }: Attempt): number => all.get(name)![at]!;
/** Returns a different user in each round. */
const personForRound = (first: number, at: number, { round }: Attempt): string =>
  person(first + round * MANY + at);
/** Returns the account that a destructive step uses up. Each `step` number has three, one for each round. */
export const victim = (step: number, { round }: Attempt): string => VICTIMS[3 * step + round]!;
const react = (word: string): Step =>
  asDevice(MANY, (at, { reactedTo }) => times(5, (it) => `${word}|${reactedTo[at]}|${EMOJI[it]}`));

/** Uploads the bytes as the actor. Resolves with the file's ID, or with the node's reply if it refuses. */
export async function upload(attempt: Attempt, bytes: string | Buffer): Promise<string> {
  const [uploadReply = ''] = await attempt.device.send([`upload|${Buffer.byteLength(bytes)}`]);
  const answer = await attempt.post(
    `${uploadReply.slice(uploadReply.indexOf('/files'))}&name=a.txt`,
    'text/plain',
    bytes,
  );
  return /"id":"(\w+)"/.exec(answer)?.[1] ?? answer;
}

const withFile = (line: (id: string, attempt: Attempt) => string): Step => ({
  run: async (attempt) => attempt.device.send([line(await upload(attempt, randomCode()), attempt)]),
  expects: OK,
});

/**
 * One step for each command and query, keyed by its stored kind, in the order in which they run. Email,
 * single sign-on and push are off until `EXTERNAL_SERVICE_STEPS`.
 */
export const PIPE_STEPS: Readonly<Record<string, Step>> = {
  help: anonymously(2_000, () => 'help'),
  unknown: anonymously(MANY, (at) => longText(at), /^invalid/),
  // The reply to `bye` waits until the delivery of the messages is applied.
  collect: anonymously(1, (_, { name }) => [`4|${name}123`, 'bye']),
  hello: {
    run: async (attempt) => {
      await Promise.all(times(6, () => attempt.connect().asDevice(attempt.name)));
      return attempt.device.send(['blocked']);
    },
    expects: OK,
  },
  'a device that replaces another': {
    async run(attempt) {
      const name = victim(0, attempt);
      const old = await attempt.connect().asDevice(name);
      return (await attempt.connect().replace(old, name)).send(['sign-ins']);
    },
    expects: OK,
  },
  login: anonymously(20, (at) => `0|${VICTIMS[at % 2]}123`),
  create: anonymously(MANY, (at, { round }) => `1|new${round}x${at}`),
  register: anonymously(
    MANY,
    (at, { round }) => `register|${randomCode()}|invited${round}x${at}|`,
    /^(ok|denied|not-found)/,
  ),
  'beats and reach': anonymously(MANY, () => ['beats|on', 'reach|n1', 'beats|off']),
  list: asDevice(FEW, () => ['2', `2|${'(.*e?)'.repeat(20)}x`]),
  chats: asDevice(1, () => 'chats'),
  rooms: asDevice(FEW, () => 'rooms'),
  activity: asDevice(FEW, () => ['activity', 'activity|watch']),
  'activity-unread': asDevice(FEW, () => 'activity-unread'),
  threads: asDevice(FEW, () => 'threads'),
  members: asDevice(FEW, () => 'members|#big'),
  outsiders: asDevice(FEW, () => 'outsiders|#big'),
  hooks: asDevice(FEW, () => 'hooks|#room0'),
  history: asDevice(FEW, () => 'history|#big|before|99999999|100'),
  show: asDevice(MANY, (at, { reactedTo }) => `show|${reactedTo[at]}`),
  thread: asDevice(FEW, (at, { thread }) => `thread|${thread}|${thread + 2_400 * at}`),
  replies: asDevice(FEW, (_, { thread }) => [`replies|#big|${thread}`, 'replies|#big|1|99999999']),
  reactions: asDevice(FEW, (_, { reactedTo }) => [
    'reactions|#big',
    `reactions|#big|${reactedTo[0]}`,
    'reactions|#big|1|99999999',
  ]),
  pins: asDevice(FEW, () => 'pins|#big'),
  search: asDevice(1, () => [
    'search|nowhere',
    'search|x after:2020-01-01 has:file',
    `search|${'x '.repeat(1_500)}|#big`,
  ]),
  find: asDevice(1, () => ['find|nowhere', 'find|has:link', `find|x|#big|${Date.now()}-1`]),
  people: asDevice(FEW, () => ['people|nobody', 'people|ünï', `people|${'é'.repeat(60)}`]),
  who: asDevice(FEW, () => 'who'),
  blocked: asDevice(FEW, () => 'blocked'),
  send: asDevice(MANY, (at) => [`3|#big|${longText(at)}`, `3|${person(at)}|${longText(at)}`, '3|#big|@all']),
  notice: asDevice(MANY, (at) => `notice|#big|${longText(at)}`),
  reply: asDevice(MANY, (at, { reactedTo }) => `reply|${reactedTo[at]}|${longText(at)}`),
  edit: asDevice(MANY, (at, attempt) => `edit|${ownMessage(at, attempt)}|${longText(at + 1)}`),
  erase: asDevice(MANY, (at, attempt) => `delete|${ownMessage(at, attempt)}`),
  attachment: asDevice(MANY, (at, { reactedTo }) => `attachment|${reactedTo[at]}`),
  'file-key': asDevice(MANY, () => 'file-key'),
  quota: asDevice(MANY, () => 'quota'),
  upload: asDevice(MANY, () => 'upload|1000'),
  file: withFile((id) => `file|#big|${id}|${longText(1).slice(0, 7_000)}`),
  answer: withFile((id, { thread }) => `answer|${thread}|${id}|${longText(1).slice(0, 7_000)}`),
  react: react('react'),
  unreact: react('unreact'),
  pin: asDevice(MANY, (_, { thread }) => [`pin|${thread}`, `unpin|${thread}`]),
  unpin: asDevice(MANY, (_, { reactedTo }) => [`unpin|${reactedTo[0]}`, `pin|${reactedTo[0]}`]),
  unread: asDevice(MANY, (at, { thread }) => `unread|${thread + at}`),
  read: asDevice(3 * MANY, (at) => `read|#room${at}|99999999`),
  close: asDevice(3 * MANY, (at) => `close|${person(2_000 + at)}|99999999`),
  'the list with closed conversations': asDevice(1, () => 'chats'),
  star: asDevice(3 * MANY, (at) => `star|#room${at}|yes`),
  notify: asDevice(3 * MANY, (at) => `notify|#room${at}|all`),
  section: asDevice(MAX_IN_SECTIONS, (at) => `section|${person(at)}|${'é'.repeat(29)}${at}`),
  acknowledge: asDevice(MANY, (at, { reactedTo }) => `6|${reactedTo[at]}`),
  block: asDevice(MANY, (at) => [`block|${person(at)}`, `unblock|${person(at)}`]),
  unblock: asDevice(MANY, (at) => [
    `unblock|${person(FIRST_BLOCKED + at)}`,
    `block|${person(FIRST_BLOCKED + at)}`,
  ]),
  profile: asDevice(MANY, (at, { name }) => [
    `profile|name|${'é'.repeat(50)}${name}${at}`,
    `profile|status|${at}`,
  ]),
  found: asDevice(MANY, (_, { name }) => [`create|#${name}`, `leave|#${name}`]),
  talk: asDevice(MANY, (at, attempt) => `talk|${VICTIMS.join()},${personForRound(5_000, at, attempt)}`),
  join: anonymously(1, (_, attempt) => [
    `0|${personForRound(6_000, 0, attempt)}123`,
    ...times(3 * MANY, (at) => `join|#room${at}`),
  ]),
  leave: anonymously(1, (_, attempt) => [
    `0|${personForRound(1_000, 0, attempt)}123`,
    ...times(MANY, () => ['leave|#big', 'join|#big']).flat(),
  ]),
  welcome: asDevice(MANY, () => 'welcome'),
  topic: asDevice(MANY, (at) => `topic|#big|${'é'.repeat(240)}${at}`),
  invite: asDevice(MANY, (at, attempt) => [
    `invite|#big|${personForRound(7_000, at, attempt)}`,
    `rank|#big|${personForRound(7_000, at, attempt)}|none`,
  ]),
  remove: asDevice(
    MANY / 2,
    (at, attempt) => `remove|#big|${personForRound(MEMBERS - 3 * MANY, at, attempt)}`,
  ),
  // #big is nearly full, so this adds as many members as `remove` has removed.
  add: asDevice(MANY / 2, (at, attempt) => `add|#big|${personForRound(9_000, at, attempt)}`, /you added/),
  rank: asDevice(MANY, (at) => [
    `rank|#big|${person(200 + at)}|speaker`,
    `rank|#big|${person(200 + at)}|member`,
  ]),
  'hand-on': anonymously(MANY / 2, (_, { name }) => [
    `0|${person(0)}123`,
    `owner|#big|${name}`,
    `0|${name}123`,
    `owner|#big|${person(0)}`,
  ]),
  room: asDevice(MANY / 4, () =>
    ['shows|joining', 'shows|all', 'name|#large', 'name|#big'].map((it) => `room|#big|${it}`),
  ),
  hook: asDevice(MANY, (_, { name }) => `hook|#big|${name}|${randomCode()}`),
  'a strict webhook': asDevice(MANY, (_, { name }) => `hook|#big|${name}|${randomCode()}|strict`),
  unhook: asDevice(MANY, (at, { round }) => `unhook|#room${at}|h${at}x${round}`),
  'make-pass': asDevice(MANY, () => `pass|${randomCode()}`),
  enter: anonymously(1, (_, { name }) => `enter|${name}123|${randomCode()}`, /^denied/),
  'sign-ins': asDevice(MANY, () => 'sign-ins'),
  // The last of them takes the account offline in all its rooms.
  'end-sign-in': {
    async run(attempt) {
      const name = victim(0, attempt);
      const devices = await Promise.all(times(6, () => attempt.connect().asDevice(name)));
      const rows = (await devices[0]!.lines('sign-ins')).filter((it) => /^#\d+\|\+\|/.test(it));

      const ownLast = rows.toSorted((a, b) => Number(a.includes('own=yes')) - Number(b.includes('own=yes')));
      return devices[0]!.send(ownLast.map((row) => `end-sign-in|${row.split('|')[2]}`));
    },
    expects: /sign-in has ended/,
  },
  'sign-out': anonymously(
    1,
    (_, attempt) => [
      `0|${victim(0, attempt)}123`,
      ...['clients', 'others'].map((whom) => `sign-out|${whom}|${times(100, randomCode).join('|')}`),
    ],
    /logged out everywhere else/,
  ),
  'change-password': anonymously(1, (_, attempt) => [
    `0|${victim(0, attempt)}123`,
    `password||${randomCode()}`,
  ]),
  app: asDevice(MANY, (at) => `app|app${at % 5}|${randomCode()}`),
  apps: asDevice(FEW, () => 'apps'),
  unapp: asDevice(5, (at) => `unapp|app${at}`),
  vouch: anonymously(
    MANY,
    () => `vouch|${randomCode().repeat(100)}|${randomCode()}`,
    /^(invalid|denied|not-found)/,
  ),
  mail: asDevice(MANY, () => `mail|${'a'.repeat(200)}@example.com`, /^(invalid|denied|unavailable)/),
  push: asDevice(
    MANY,
    () => `push|https://localhost/${randomCode()}|BA${'a'.repeat(85)}|${'a'.repeat(22)}`,
    /^denied/,
  ),
  unpush: asDevice(MANY, () => `unpush|https://localhost/${randomCode()}`),
  'push-key': asDevice(FEW, () => 'push-key', /^denied/),
};

const list = (word: (at: number) => string): string => times(10, word).join();
const IRC_TEXT = 'é @all '.repeat(50);

/**
 * The lines for each IRC command. An actor sends them after joining all its rooms and group conversations.
 */
export const IRC_STEPS: Readonly<Record<string, readonly string[]>> = {
  PRIVMSG: [`PRIVMSG #big :${IRC_TEXT}`, `PRIVMSG ${list(person)} :hello`],
  NOTICE: [`NOTICE #big :${IRC_TEXT}`],
  TAGMSG: ['@+typing=active TAGMSG #big'],
  REDACT: ['REDACT #big 1'],
  SQUERY: ['SQUERY ChanServ :ACCESS #big'],
  NS: ['NS INFO victim0'],
  NICKSERV: [`NICKSERV STATUS ${times(30, person).join(' ')}`],
  CS: ['CS INFO #big'],
  CHANSERV: ['CHANSERV ACCESS #big'],
  PART: [`PART ${list((at) => `#room${200 + at}`)}`],
  JOIN: [`JOIN ${list((at) => `#room${200 + at}`)}`],
  TOPIC: ['TOPIC #big', `TOPIC #big :${'é'.repeat(200)}`],
  NAMES: ['NAMES #big', 'NAMES'],
  LIST: [`LIST ${'*a,'.repeat(10)}#room*`],
  INVITE: ['INVITE', `INVITE ${person(8_000)} #big`],
  KICK: [`KICK #big ${list((at) => person(600 + at))}`],
  MODE: ['MODE #big', 'MODE #big b', `MODE #big +vvvv ${times(4, person).join(' ')}`],
  RENAME: ['RENAME #big #large', 'RENAME #large #big'],
  WHO: ['WHO #big', 'WHO *', `WHO ${'*u'.repeat(240)}`],
  WHOIS: ['WHOIS victim0'],
  WHOWAS: ['WHOWAS victim0'],
  ISON: [`ISON ${times(45, person).join(' ')}`],
  USERHOST: [`USERHOST ${times(45, person).join(' ')}`],
  MONITOR: [`MONITOR + ${list(person)}`, 'MONITOR S', 'MONITOR L'],
  AWAY: ['AWAY :out', 'AWAY'],
  SETNAME: [`SETNAME :${'é'.repeat(60)}`],
  MARKREAD: ['MARKREAD #big', 'MARKREAD #big timestamp=2100-01-01T00:00:00.000Z'],
  CAP: ['CAP LS 302', `CAP REQ :${'batch '.repeat(80)}`],
  // These read nothing that grows, and are refused or answered in a few lines.
  ...Object.fromEntries(
    `AUTHENTICATE PASS NICK USER REGISTER VERIFY IDENTIFY PING PONG MOTD LUSERS VERSION TIME INFO ADMIN LINKS STATS USERS SUMMON OPER WALLOPS KILL CONNECT
      SQUIT REHASH RESTART DIE HELP HELPOP`
      .split(/\s+/)
      .map((word) => [word, [`${word} ${'a '.repeat(200)}`]]),
  ),
  QUIT: [`QUIT :${IRC_TEXT}`],
  // Runs last, because the client is rate-limited for a minute afterwards.
  CHATHISTORY: [
    'CHATHISTORY LATEST #big * 100',
    'CHATHISTORY TARGETS timestamp=1970-01-01T00:00:00Z timestamp=2100-01-01T00:00:00Z 100',
  ],
};

const DONE = /^200 /;
const REFUSED = /^[45]\d\d /;

/** A step that makes `count` concurrent HTTP requests. */
export const request = (ask: (attempt: Attempt) => Promise<string>, expects = DONE, count = 1): Step => ({
  run: (attempt) => Promise.all(times(count, () => ask(attempt))),
  expects,
});

const SNAPSHOT_DONE = /^200 |nothing new since/;

/** On a busy machine, the node stops waiting before a snapshot is written. */
const untilDone = (ask: () => Promise<string>): Promise<string> =>
  until('the request is done', async () => {
    const answer = await ask();
    return SNAPSHOT_DONE.test(answer) && answer;
  });

const get = (path: string, expects = DONE, count = FEW): readonly [string, Step] => [
  `GET ${path.replace(/\?.*/, '')}`,
  request((attempt) => attempt.http('GET', path), expects, count),
];

const post = (path: string, body: object, expects = DONE): readonly [string, Step] => [
  `POST ${path}`,
  request((attempt) => attempt.http('POST', path, body), expects),
];

/** A step that runs an operator command on one of the victims. */
export const accountCommand = (verb: string, step: number, body: object = {}): readonly [string, Step] => [
  `POST /people/:name/${verb}`,
  request((attempt) => attempt.http('POST', `/people/${victim(step, attempt)}/${verb}`, body)),
];

const HOOK_BODIES: readonly (readonly [type: string, body: string])[] = [
  ['application/json', JSON.stringify({ text: '\\'.repeat(120_000) })],
  ['application/json', JSON.stringify({ text: '<a|'.repeat(80_000) })],
  ['application/json', JSON.stringify({ attachments: times(12_000, () => ({ text: '*a*' })) })],
  ['application/json', `${'['.repeat(120_000)}${']'.repeat(120_000)}`],
  ['application/x-www-form-urlencoded', 'a=%5C&'.repeat(40_000)],
  ['text/plain', '\u200b\n'.repeat(60_000)],
];

export const IMPORTED_LINE = {
  by: 0,
  laterMs: 1,
  answersBeforeMs: 1,
  kind: 'text',
  file: null,
  isPinned: false,
};

/**
 * One step for each HTTP route. None makes the node contact another host, because the requests that would
 * configure one are refused.
 */
export const HTTP_STEPS: Readonly<Record<string, Step>> = Object.fromEntries([
  ...['/status', '/healthz', '/readyz', '/metrics', '/metrics/targets', '/nodes', '/settings', '/limits'].map(
    (path) => [`GET ${path}`, request((attempt) => attempt.get(path), DONE, 100)] as const,
  ),
  ...[
    '/registration',
    '/invitations',
    '/rooms',
    '/webhooks',
    '/journal',
    '/files',
    '/import',
    '/recording',
    '/log',
  ].map((path) => get(path, DONE, 1)),
  get('/people?name=nobody', DONE, 1),
  get('/replay', REFUSED),
  post('/replay/links', { token: 'a'.repeat(32) }),
  get('/backup', DONE, 1),
  post('/backup/confirm', {}),
  get('/checks', /^\d/),
  ...['/login', '/login/done', '/mail/confirm', '/mail/end'].map((path) =>
    get(`${path}?ticket=${'a'.repeat(8_000)}`, /^\d/),
  ),
  ['GET *', request((attempt) => attempt.get(`/${'a/'.repeat(4_000)}`), REFUSED, 20)],
  ['GET /events', request((attempt) => attempt.get('/events'), DONE, 20)],
  ['GET /people/:name', request((attempt) => attempt.http('GET', `/people/${attempt.name}`))],
  ['OPTIONS /files', request((attempt) => attempt.get('/files', 'OPTIONS'), /^20/)],
  ['POST /files', request((attempt) => upload(attempt, 'x'.repeat(20e6)), /^[\da-f]{32}$/)],
  [
    'GET /files/:id/:name',
    request(async (attempt) => {
      const id = await upload(attempt, 'y'.repeat(5e6));
      const lines = await attempt.device.lines(`file|#big|${id}|`, 'file-key');
      const key = readFileKey(lines.flatMap((line) => /\|\+\|(\d+\.\w+\|\w+)$/.exec(line)?.[1] ?? []))!;
      return attempt.http('GET', signerWith(key)(`/files/${id}/a.txt`));
    }),
  ],
  [
    'POST /hooks/:code',
    {
      // The benchmark repeats this step, and an earlier attempt uses up the webhook's rate limit.
      run: (attempt) =>
        until('the webhook may post again', async () => {
          const path = `/hooks/${hookCode(-1, 0)}`;
          const replies = await Promise.all(
            HOOK_BODIES.map(([type, body]) => attempt.post(path, type, body)),
          );
          return replies.some((reply) => DONE.test(reply)) && replies;
        }),
      expects: DONE,
    },
  ],
  ...['/members', '/login', '/mail'].map((path) => post(path, { junk: 'a'.repeat(1_000) }, REFUSED)),
  ...['/mail/confirm', '/mail/end'].map(
    (path) =>
      [
        `POST ${path}`,
        request(
          (attempt) => attempt.post(`${path}?ticket=${'a'.repeat(8_000)}`, 'application/json', '{}'),
          REFUSED,
        ),
      ] as const,
  ),
  [
    'POST /members/:id/replace',
    request((attempt) => attempt.http('POST', '/members/n1/replace', {}), REFUSED),
  ],
  ['DELETE /members/:id', request((attempt) => attempt.http('DELETE', '/members/n9'), /^\d/)],
  ['POST /members/:id/restart', request((attempt) => attempt.http('POST', '/members/n1/restart', {}), /^\d/)],
  [
    'POST /members/:id/restart-check',
    request((attempt) => attempt.http('POST', '/members/n1/restart-check', {})),
  ],
  ['DELETE /members/:id/restart', request((attempt) => attempt.http('DELETE', '/members/n1/restart'))],
  post('/transfer', {}, /^\d/),
  post('/upgrade', {}, /^\d/),
  post('/upgrade/hold', {}),
  ['DELETE /upgrade/hold', request((attempt) => attempt.http('DELETE', '/upgrade/hold'))],
  ['POST /snapshot', request(({ http }) => untilDone(() => http('POST', '/snapshot', {})), SNAPSHOT_DONE)],
  post('/certificate', { source: 'given', pem: '-----BEGIN CERTIFICATE-----'.repeat(4_000) }, /^\d/),
  post('/registration', { registration: 'open' }),
  post('/invitations', {}),
  // These nearly reach `MAX_RECIPIENT_CHARACTERS`. Every later ban and new address searches them.
  [
    'invitations with the most addresses',
    {
      async run({ http }) {
        let reply = '';
        for (let list = 0; list < 19; list += 1)
          reply = await http('POST', '/invitations', {
            to: times(1_000, (at) => `a${list}x${at}@a.test`).join(),
          });
        return [reply];
      },
      expects: DONE,
    },
  ],
  [
    'DELETE /invitations/:number',
    request((attempt) => attempt.http('DELETE', `/invitations/${attempt.round + 2}`), /^\d/),
  ],
  post('/welcome', { rooms: '#big' }),
  post('/push', { push: 'off' }),
  post('/push/services', { services: '' }, /^\d/),
  [
    'POST /webhooks',
    request((attempt) => attempt.http('POST', '/webhooks', { room: '#big', name: `by-${attempt.name}` })),
  ],
  [
    'DELETE /webhooks/:room/:name',
    request((attempt) => attempt.http('DELETE', `/webhooks/big/by-${attempt.name}`)),
  ],
  ['POST /people', request((attempt) => attempt.http('POST', '/people', { name: `added-${attempt.name}` }))],
  [
    'POST /import/people',
    request((attempt) =>
      attempt.http('POST', '/import/people', {
        from: 'slack',
        people: times(500, (at) => {
          const name = `brought${attempt.number}x${at}`;
          return {
            origin: `slack ${name}`,
            account: 0,
            name,
            displayName: name,
            mail: '',
            passwordHash: 'x',
            forMs: 1,
          };
        }),
      }),
    ),
  ],
  [
    'POST /import',
    request((attempt) =>
      attempt.http('POST', '/import', {
        origin: `slack C${attempt.number}`,
        beginning: { kind: 'room', name: `#brought${attempt.number}`, topic: '', aside: '' },
        after: 0,
        authors: [{ account: 1, name: 'ann' }],
        lines: times(500, (at) => ({
          ...IMPORTED_LINE,
          text: longText(at).slice(0, 300),
          reactions: [{ emoji: '👍', by: times(50, (by) => by + 1) }],
        })),
        opening: {
          members: times(1_900, (at) => ({ account: at + 100, rank: 'member' })),
          entry: 'open',
          shows: 'all',
          writes: 'all',
          topics: 'all',
        },
      }),
    ),
  ],
  get('/import/lines?origin=slack+C0', DONE, 1),
  post('/import/ticket', { id: 'f'.repeat(32), account: 1 }),
  [
    'POST /import/undo',
    request((attempt) =>
      attempt.http('POST', '/import/undo', { from: 'slack', origins: [`slack C${attempt.round}`] }),
    ),
  ],
  accountCommand('export', 2),
  accountCommand('address', 2, { mail: '' }),
  accountCommand('logout', 2),
  accountCommand('password', 2),
  ['a reset that revokes all ways in', accountCommand('password', 2, { revokeAll: true })[1]],
  accountCommand('ban', 2),
  accountCommand('unban', 2),
  accountCommand('unsay', 3),
  [
    'POST /limits',
    request((attempt) => attempt.http('POST', '/limits', { historyLines: 1_000 / 10 ** attempt.round })),
  ],
]);
