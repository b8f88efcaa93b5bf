/* Whatever makes a node send push notifications or email. */

import { SERVICE_TROUBLES, type Context, type Entry, type Flood, type Group, type Size } from '../flood.ts';
import { CROWD, FLOODED_DOMAIN, FORGETFUL, NOTIFIED_ROOM, SUBSCRIBERS, logInAs } from '../population.ts';
import { IRC } from './irc.ts';
import { lineEntries, type Protocol } from './lines.ts';
import { PIPE, uniqueWord } from './pipe.ts';

const NOTIFYING = {
  credentials: ['valid'],
  bodies: ['ordinary'],
  paces: ['pipelined', 'abandoned'],
  senders: ['one', 'many'],
} as const;

const CONNECTIONS = 10;

/** A protocol whose clients send one more line after their login. */
const andThen = (protocol: Protocol, line: string): Protocol => ({
  ...protocol,
  logIn: (context) => [...protocol.logIn(context), line],
});

const IN_ROOM = andThen(PIPE, `join|${NOTIFIED_ROOM}`);

/** Four senders in as many conversations may occupy a service, so only one sends direct messages. */
const directMessage = ({ index }: Context): string => `3|${SUBSCRIBERS[index % SUBSCRIBERS.length]}|a`;

const PUSH_ENTRIES: readonly Entry[] = [
  ...lineEntries('mentions of a room', IN_ROOM, () => `3|${NOTIFIED_ROOM}|@all`),
  ...lineEntries('messages in a room', IN_ROOM, ({ index }) =>
    index % 4 === 0 ? `3|${NOTIFIED_ROOM}|a` : `3|${NOTIFIED_ROOM}|@all`,
  ),
  ...lineEntries(
    'mentions over IRC',
    andThen(IRC, `JOIN ${NOTIFIED_ROOM}`),
    () => `PRIVMSG ${NOTIFIED_ROOM} :@all`,
  ),
  ...lineEntries('direct messages', IN_ROOM, (context) =>
    context.connection === 0 ? directMessage(context) : `3|${NOTIFIED_ROOM}|@all`,
  ),
];

/** Each message causes a notification for every subscriber. Together, they exceed the bytes that may wait. */
const pushSize = (): Size => ({
  connections: CONNECTIONS,
  requestsEach: 14,
});

export const PUSH: Group = {
  ...NOTIFYING,
  name: 'push',
  // A working service would have to receive all of them, which takes too long.
  troubles: SERVICE_TROUBLES,
  hardest: [{ pace: 'pipelined', senders: 'many', trouble: 'broken services' }],
  entries: () => PUSH_ENTRIES,
  size: pushSize,
  calls: 'push',
};

const VISITOR: Protocol = { ...PIPE, logIn: () => [] };
/** Each account may ask for this many emails at once. */
const EMAILS_OF_ACCOUNT = 3;

/** The lines with which `many` senders log in to each account of the crowd, and use up its share. */
function asCrowd(context: Context, line: string): string {
  const { flood, connection, index } = context;
  if (flood.senders !== 'many' || index % (1 + EMAILS_OF_ACCOUNT) !== 0) return line;
  return logInAs(
    CROWD.at(-1 - ((connection + (CONNECTIONS * index) / (1 + EMAILS_OF_ACCOUNT)) % CROWD.length))!,
  );
}

const forgetful = ({ connection, index }: Context): string =>
  FORGETFUL[(connection + index) % FORGETFUL.length]!;

const MAIL_ENTRIES: readonly Entry[] = [
  ...lineEntries('confirmations of new addresses', PIPE, (context) =>
    asCrowd(context, `mail|${uniqueWord(context)}@${FLOODED_DOMAIN}`),
  ),
  ...lineEntries('confirmations of one address', PIPE, (context) =>
    asCrowd(context, `mail|victim@${FLOODED_DOMAIN}`),
  ),
  ...lineEntries('forgotten passwords', VISITOR, (context) => `mail|${forgetful(context)}@${FLOODED_DOMAIN}`),
  ...lineEntries('messages that cause reminders', PIPE, (context) => `3|${forgetful(context)}|a`),
];

/** Only a silent server gets more emails than may wait, because the others would have to receive them all. */
const mailSize = ({ trouble }: Flood): Size => ({
  connections: CONNECTIONS,
  requestsEach: trouble === 'silent services' ? 200 : 8,
});

export const EMAIL: Group = {
  ...NOTIFYING,
  name: 'email',
  troubles: ['no trouble', 'silent services', 'failing services'],
  hardest: [{ pace: 'pipelined', senders: 'many', trouble: 'silent services' }],
  entries: () => MAIL_ENTRIES,
  size: mailSize,
  calls: 'mail',
};
