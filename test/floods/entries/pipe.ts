/* The lines of the pipe protocol. Each command and query gets its line from the syntax that it declares. */

import { DAY_MS } from '../../../src/base/units.ts';
import { PROTOCOL_REQUESTS } from '../../../src/chat/commands/index.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import type { Context, Group } from '../flood.ts';
import { BIG_ROOM, CROWD, FLOODED_DOMAIN, PASSWORD } from '../population.ts';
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

/** What stands for each placeholder in a syntax. A new placeholder fails the test until it is listed. */
const PLACEHOLDERS: Readonly<Record<string, string | ((context: Context) => string)>> = {
  '#room': ownRoom,
  '#lobby': ownRoom,
  with: ownRoom,
  to: somebody,
  name: somebody,
  names: (context) => `${somebody(context)},${CROWD[0]}`,
  id: 'nobody123',
  '17': ({ index }) => `${1 + index}`,
  '1': '1',
  '81234': '81234',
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
  // These stand for themselves.
  ...Object.fromEntries(['yes', 'shows', 'all', 'ban', 'history', 'others'].map((word) => [word, word])),
};

function lineFor(syntax: string, context: Context): string {
  const [word, ...placeholders] = syntax.split('|');
  const values = placeholders.map((placeholder) => {
    const value = PLACEHOLDERS[placeholder];
    if (value === undefined) throw new Error(`the placeholder ${placeholder} of ${syntax} has no value`);
    return typeof value === 'string' ? value : value(context);
  });
  return [word, ...values].join('|');
}

const SYNTAXES = [
  ...PROTOCOL_REQUESTS.filter(({ sinceVersion }) => sinceVersion <= NEWEST).map(
    ({ protocol }) => protocol.syntax,
  ),
  // These concern only the connection, and have no declaration.
  'help',
  'bye',
  'credit|81234',
];

/** Every other command comes over a WebSocket, so that all fit within the node's limit for connections. */
const COMMAND_ENTRIES = [
  ...SYNTAXES.map((syntax) =>
    lineEntries(`pipe ${syntax}`, IN_OWN_ROOM, (context) => lineFor(syntax, context)),
  ),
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
