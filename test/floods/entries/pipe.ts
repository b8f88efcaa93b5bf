/* The lines of the pipe protocol. Each word gets its line from the syntax that it declares. */

import { DAY_MS } from '../../../src/base/units.ts';
import { PROTOCOL_REQUESTS } from '../../../src/chat/commands/index.ts';
import { OTHER_WORDS } from '../../../src/chat/protocol/requests.ts';
import { commandWordOf } from '../../../src/chat/schema/line.ts';
import { NEWEST, firstVersionWith } from '../../../src/chat/version-table.ts';
import { SEED, STEP_MS, codeAt } from '../../support/authenticator.ts';
import type { Context, Group } from '../flood.ts';
import { BIG_ROOM, CROWD, FLOODED_DOMAIN, PASSWORD, TAB_CODE } from '../population.ts';
import { COMMAND_FLOODS, STREAM_FLOODS, lineEntries, type Protocol } from './lines.ts';

/** A login ends the account's previous one, so each connection with a valid credential signs up. */
const ownName = ({ user, connection }: Context): string => `${user}c${connection}`;

export const PIPE: Protocol = {
  port: 'client',
  webSocketPath: '/pipe',
  needs: 'login',
  separator: '|',
  maxBytes: 7_900,
  logIn(context) {
    const { flood, user, secret } = context;
    if (flood.credential === 'valid') return [`1|${ownName(context)}`, `join|${BIG_ROOM}`];
    return secret === '' ? [] : [`0|${user}123|${secret}`];
  },
  mayIdle: () => true,
};

/** A word that differs for every request of a flood. */
export const uniqueWord = ({ flood, connection, index }: Context): string =>
  `w${flood.seed.toString(36)}x${connection}x${index}`;

const UNKNOWN_FILE = 'f'.repeat(32);
const ownRoom = (context: Context): string => `#${ownName(context)}`;
const IN_OWN_ROOM: Protocol = {
  ...PIPE,
  logIn: (context) => [...PIPE.logIn(context), `create|${ownRoom(context)}`],
};
const somebody = ({ index }: Context): string => CROWD.at(-1 - index)!;

type Placeholders = Readonly<Record<string, string | ((context: Context) => string)>>;

/** A connection's requests have wrong codes of the second factor, except for the one with this index. */
export const RIGHT_CODE_INDEX = 1;

/** What stands for each placeholder in a syntax. A new placeholder fails the test until it is listed. */
const PLACEHOLDERS: Placeholders = {
  '#room': ownRoom,
  '#lobby': ownRoom,
  with: ownRoom,
  to: somebody,
  name: somebody,
  names: (context) => `${somebody(context)},${CROWD[0]}`,
  id: 'nobody123',
  '17': ({ index }) => `${1 + index}`,
  '123456': ({ index }) => (index === RIGHT_CODE_INDEX ? codeAt(Date.now() + STEP_MS) : '123456'),
  seed: SEED,
  node: 'n2',
  ID: UNKNOWN_FILE,
  'ID,ID': UNKNOWN_FILE,
  address: (context) => `${uniqueWord(context)}@${FLOODED_DOMAIN}`,
  code: (context) => uniqueWord(context).padEnd(24, 'x'),
  clientId: (context) => uniqueWord(context).padEnd(24, 'x'),
  ticket: uniqueWord,
  password: PASSWORD,
  old: 'not the password',
  new: PASSWORD,
  emoji: '👍',
  level: 'all',
  rank: 'banned',
  list: 'users',
  time: () => new Date(Date.now() + DAY_MS).toISOString(),
  ...Object.fromEntries(
    ['text', 'words', 'caption', 'reason', 'key', 'auth', 'oncall'].map((word) => [word, uniqueWord]),
  ),
  // These stand for themselves, as do other numbers.
  ...Object.fromEntries(
    ['yes', 'on', 'shows', 'all', 'ban', 'history', 'others'].map((word) => [word, word]),
  ),
};

/** Gives each connection with a valid credential an account with a password, and the prefix's factor. */
const withPassword = (prefix = () => ''): Protocol => ({
  ...PIPE,
  logIn: (context) =>
    context.flood.credential === 'valid'
      ? [`${prefix()}1|${ownName(context)}|${PASSWORD}`]
      : PIPE.logIn(context),
});
const WITH_FACTOR = withPassword(() => `enrol|${SEED}|${codeAt(Date.now())}|`);
const OWN_ID: Placeholders = { id: (context) => `${ownName(context)}123` };

/** The words that reach their handler only after another login, or with other values. */
const DETAILS: Readonly<Record<string, readonly [Protocol, Placeholders?]>> = {
  queue: [{ ...PIPE, logIn: (context) => [lineFor('hello|clientId|1', context)] }],
  close: [
    { ...PIPE, logIn: (context) => [...PIPE.logIn(context), `3|${CROWD[0]}|hello`] },
    { with: CROWD[0]! },
  ],
  'thread-read': [PIPE, { '20': '99999999' }],
  verify: [withPassword()],
  enrol: [withPassword(), OWN_ID],
  otp: [WITH_FACTOR, OWN_ID],
  unenrol: [WITH_FACTOR, OWN_ID],
  'move-factor': [WITH_FACTOR, OWN_ID],
  link: [
    { ...withPassword(), needs: 'login ticket' },
    { ...OWN_ID, ticket: ({ secret }) => secret, code: TAB_CODE },
  ],
};

function lineFor(syntax: string, context: Context, own: Placeholders = {}): string {
  const [word, ...placeholders] = syntax.split('|');
  const values = placeholders.map((placeholder) => {
    const value = own[placeholder] ?? PLACEHOLDERS[placeholder] ?? /^\d+$/.exec(placeholder)?.[0];
    if (value === undefined) throw new Error(`the placeholder ${placeholder} of ${syntax} has no value`);
    return typeof value === 'string' ? value : value(context);
  });
  return [word, ...values].join('|');
}

function wordOf(syntax: string) {
  const [protocol, placeholders] = DETAILS[commandWordOf(syntax)] ?? [IN_OWN_ROOM];
  return { syntax, protocol, line: (context: Context) => lineFor(syntax, context, placeholders) };
}

const REQUEST_LINES = PROTOCOL_REQUESTS.filter(({ sinceVersion }) => sinceVersion <= NEWEST).map(
  ({ protocol }) => wordOf(protocol.syntax),
);
export const OTHER_LINES = OTHER_WORDS.filter(({ feature }) => firstVersionWith(feature) <= NEWEST).map(
  ({ syntax }) => wordOf(syntax),
);

/** Every other command comes over a WebSocket, so that all fit within the node's limit for connections. */
const COMMAND_ENTRIES = [
  ...[...REQUEST_LINES, ...OTHER_LINES].map((it) => lineEntries(`pipe ${it.syntax}`, it.protocol, it.line)),
  lineEntries('pipe, the outsiders of a large room', PIPE, () => `outsiders|${BIG_ROOM}`),
  lineEntries('pipe, sign-ups', PIPE, (context) => `1|${uniqueWord(context)}|${PASSWORD}`),
  lineEntries('pipe, guesses', PIPE, (context) => `0|${context.user}123|${uniqueWord(context)}`),
].map((pair, at) => pair[at % 2]!);

export const PIPE_COMMANDS: Group = {
  ...COMMAND_FLOODS,
  name: 'pipe commands',
  entries: () => COMMAND_ENTRIES,
};

const STREAM_ENTRIES = [
  ...lineEntries('pipe, short replies', PIPE, () => ''),
  ...lineEntries('pipe, long replies', PIPE, () => 'help'),
  ...lineEntries('pipe, streamed replies', PIPE, () => '2'),
  ...lineEntries('pipe, messages', IN_OWN_ROOM, (context) => `3|${ownRoom(context)}|a`),
  ...lineEntries('pipe, passwords', PIPE, (context) => `1|${uniqueWord(context)}|${PASSWORD}`),
];

export const PIPE_STREAMS: Group = {
  ...STREAM_FLOODS,
  name: 'pipe streams',
  hardest: [...STREAM_FLOODS.hardest, { pace: 'pipelined', senders: 'many', trouble: 'a stalled disk' }],
  entries: () => STREAM_ENTRIES,
};
