/* Whatever makes a node send push notifications or email. */

import { SERVICE_TROUBLES, type Context, type Entry, type Flood, type Group, type Size } from '../flood.ts';
import {
  CROWD,
  FLOODED_DOMAIN,
  FORGETFUL,
  INVITED_DOMAIN,
  NOTIFIED_ROOM,
  SUBSCRIBERS,
  logInAs,
} from '../population.ts';
import { IRC } from './irc.ts';
import { lineEntries, type Protocol } from './lines.ts';
import { PIPE, uniqueWord } from './pipe.ts';

const NOTIFYING = {
  sendsLines: true,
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
const IN_CHANNEL = andThen(IRC, `JOIN ${NOTIFIED_ROOM}`);

/** With all requests of its connection, they are more than the calls that a node makes to one service. */
const DIRECT_MESSAGES_IN_REQUEST = 8;

/**
 * The entries that write to all subscribers. Four senders in as many conversations may occupy a service, so
 * only a flood's first connection sends direct messages instead.
 */
function messageEntries(name: string, protocol: Protocol, textAt: (index: number) => string): Entry[] {
  const message = (to: string, text: string): string =>
    protocol.port === 'irc' ? `PRIVMSG ${to} :${text}` : `3|${to}|${text}`;

  return lineEntries(name, protocol, ({ connection, index }) => {
    if (connection > 0) return message(NOTIFIED_ROOM, textAt(index));

    const recipients = SUBSCRIBERS.slice(index * DIRECT_MESSAGES_IN_REQUEST).slice(
      0,
      DIRECT_MESSAGES_IN_REQUEST,
    );
    return recipients.map((to) => message(to, 'a')).join('\n');
  });
}

const PUSH_ENTRIES: readonly Entry[] = [
  ...messageEntries('mentions of a room', IN_ROOM, () => '@all'),
  ...messageEntries('messages in a room', IN_ROOM, (index) => (index % 6 === 1 ? 'a' : '@all')),
  ...messageEntries('mentions over IRC', IN_CHANNEL, () => '@all'),
];

/**
 * Each message causes a notification for every subscriber. Together, they exceed the bytes that may wait. A
 * working service gets fewer, because it has to receive them all.
 */
const pushSize = ({ trouble }: Flood): Size =>
  trouble === 'no trouble' ? { connections: 5, requestsEach: 1 } : { connections: 16, requestsEach: 6 };

export const PUSH: Group = {
  ...NOTIFYING,
  name: 'push',
  troubles: [...SERVICE_TROUBLES, 'paused notifications', 'no trouble'],
  hardest: [{ pace: 'pipelined', senders: 'many', trouble: 'silent services' }],
  entries: () => PUSH_ENTRIES,
  size: pushSize,
  calls: 'push',
};

const ADMINISTRATOR: Protocol = {
  ...PIPE,
  needs: 'administrator',
  logIn: ({ user, secret }) => [`${logInAs(user)}|${secret}`],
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

/** Invites a new address, invites one address again and again, or sends a user a link for a new password. */
function administration(context: Context): string {
  const invitation = `admin|invite|${uniqueWord(context).padEnd(24, 'x')}`;
  const lines = [
    `${invitation}|${uniqueWord(context)}@${INVITED_DOMAIN}`,
    `${invitation}|victim@${FLOODED_DOMAIN}`,
    `admin|password-link|${forgetful(context)}`,
  ];
  return lines[context.index % lines.length]!;
}

const MAIL_ENTRIES: readonly Entry[] = [
  ...lineEntries('confirmations of new addresses', PIPE, (context) =>
    asCrowd(context, `mail|${uniqueWord(context)}@${FLOODED_DOMAIN}`),
  ),
  ...lineEntries('confirmations of one address', PIPE, (context) =>
    asCrowd(context, `mail|victim@${FLOODED_DOMAIN}`),
  ),
  ...lineEntries('forgotten passwords', VISITOR, (context) => `mail|${forgetful(context)}@${FLOODED_DOMAIN}`),
  ...lineEntries('messages that cause reminders', PIPE, (context) => `3|${forgetful(context)}|a`),
  ...lineEntries('invitations and links from an administrator', ADMINISTRATOR, administration),
];

/** Only a silent server gets more emails than may wait, because the others would have to receive them all. */
const mailSize = ({ trouble }: Flood): Size => ({
  connections: CONNECTIONS,
  requestsEach: trouble === 'silent services' ? 200 : 8,
});

export const EMAIL: Group = {
  ...NOTIFYING,
  name: 'email',
  troubles: ['no trouble', 'silent services', 'slow services', 'failing services'],
  hardest: [{ pace: 'pipelined', senders: 'many', trouble: 'silent services' }],
  entries: () => MAIL_ENTRIES,
  size: mailSize,
  calls: 'mail',
};
