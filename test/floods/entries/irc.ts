/* The lines of IRC. A new command gets words for its parameters, unless it has a line here. */

import { COMMANDS } from '../../../src/transport/irc/commands/index.ts';
import type { Context, Group } from '../flood.ts';
import { BIG_ROOM, CROWD, NOTIFIED_ROOM } from '../population.ts';
import { COMMAND_FLOODS, STREAM_FLOODS, lineEntries, type Protocol } from './lines.ts';
import { uniqueWord } from './pipe.ts';

const CAPABILITIES = 'batch labeled-response message-tags echo-message draft/chathistory draft/multiline';

export const IRC: Protocol = {
  port: 'irc',
  webSocketPath: '/irc',
  needs: 'login',
  separator: ' ',
  maxBytes: 500,
  // Without a password, the client is welcomed, but has yet to identify.
  logIn: ({ user, secret }) => [
    `CAP REQ :${CAPABILITIES}`,
    ...(secret === '' ? [] : [`PASS :${secret}`]),
    `NICK ${user}`,
    'USER a 0 * :a',
    'CAP END',
  ],
  // A client whose lines wait for the rate limit does not count as silent.
  mayIdle: ({ pace, body }) => pace !== 'never finished' || body === 'dense',
};

const somebody = ({ index }: Context): string => CROWD[index]!;

/** The parameters of the commands that need particular ones to do any work. */
const PARAMETERS: Readonly<Record<string, (context: Context) => string>> = {
  ...Object.fromEntries(['NAMES', 'WHO', 'MARKREAD', 'TAGMSG'].map((word) => [word, () => BIG_ROOM])),
  ...Object.fromEntries(['WHOIS', 'WHOWAS', 'ISON', 'USERHOST'].map((word) => [word, somebody])),
  ...Object.fromEntries(
    ['PRIVMSG', 'NOTICE', 'TOPIC', 'PART'].map((word) => [word, ({ user }: Context) => `#${user} :a`]),
  ),
  ...Object.fromEntries(['CS', 'CHANSERV'].map((word) => [word, () => `ACCESS ${BIG_ROOM}`])),
  ...Object.fromEntries(['NS', 'NICKSERV'].map((word) => [word, (context) => `INFO ${somebody(context)}`])),
  MODE: () => `${BIG_ROOM} +bbbb`,
  LIST: () => '*',
  JOIN: () => NOTIFIED_ROOM,
  INVITE: (context) => `${somebody(context)} #${context.user}`,
  KICK: (context) => `#${context.user} ${somebody(context)} :a`,
  REDACT: ({ index }) => `${BIG_ROOM} ${1 + index} :a`,
  MONITOR: (context) => `+ ${uniqueWord(context)}`,
  CHATHISTORY: () => `LATEST ${BIG_ROOM} * 100`,
  CAP: () => 'LS 302',
};

function lineFor(word: string, context: Context): string {
  const anyWords = `${uniqueWord(context)} `.repeat(Math.max(1, COMMANDS.get(word)!.minParams));
  return `${word} ${PARAMETERS[word]?.(context) ?? anyWords.trim()}`;
}

const COMMAND_ENTRIES = [...COMMANDS.keys()].map(
  (word, at) => lineEntries(`IRC ${word}`, IRC, (context) => lineFor(word, context))[at % 2]!,
);

export const IRC_COMMANDS: Group = {
  ...COMMAND_FLOODS,
  name: 'IRC commands',
  entries: () => COMMAND_ENTRIES,
};

/** A batch of lines that never ends. */
const endlessBatch = ({ index }: Context): string =>
  index === 0 ? `BATCH +a draft/multiline ${BIG_ROOM}` : `@batch=a PRIVMSG ${BIG_ROOM} :a`;

const STREAM_ENTRIES = [
  ...lineEntries('IRC, short replies', IRC, () => 'PING :a'),
  ...lineEntries('IRC, long replies', IRC, () => `CHATHISTORY LATEST ${BIG_ROOM} * 100`),
  ...lineEntries('IRC, lists of a large room', IRC, (context) => lineFor('MODE', context)),
  ...lineEntries('IRC, messages', IRC, () => `PRIVMSG ${BIG_ROOM} :a`),
  ...lineEntries('IRC, an endless batch', IRC, endlessBatch),
];

export const IRC_STREAMS: Group = { ...STREAM_FLOODS, name: 'IRC streams', entries: () => STREAM_ENTRIES };
