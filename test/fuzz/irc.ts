/*
 * IRC. Every command in the server's table gets an example, and so does every command of NickServ and
 * ChanServ. If the node refuses the example of a new command, add its parameters to `FORMS`.
 */

import { COMMANDS } from '../../src/transport/irc/commands/index.ts';
import { SERVICE_COMMANDS } from '../../src/transport/irc/commands/services.ts';
import { TRANSPORTS, type IrcConnection } from './connections.ts';
import type { Example, Protocol } from './request-fuzzer.ts';
import { PASSWORD, type Scene } from './scene.ts';

/**
 * A visitor has not registered. The temporary account has no capabilities, and the room's operator has all.
 */
const SENDERS = ['visitor', 'temporary account', 'room operator'] as const;
type Sender = (typeof SENDERS)[number];

/** The fields of one or more lines. They are joined by spaces. */
type Lines = readonly Readonly<Record<'tags' | 'params', readonly string[]>>[];

const TIME = 'timestamp=2026-01-01T00:00:00.000Z';
const MESSAGE = 'msgid={messageNumber}';

/** The examples of each command, as whole lines. By default, each parameter is a nick. */
const FORMS: Readonly<Record<string, readonly string[]>> = {
  CAP: ['CAP LS 302', 'CAP REQ sasl'],
  AUTHENTICATE: ['CAP REQ sasl\nAUTHENTICATE PLAIN\nAUTHENTICATE {saslLogin}'],
  PASS: ['PASS {password}\nNICK {user}\nUSER {user}@phone 0 * :Ann'],
  NICK: ['NICK {newName}'],
  USER: ['NICK {newName}\nUSER passer 0 * :Somebody'],
  REGISTER: ['NICK {newName}\nREGISTER * * {password}'],
  PING: ['@label=a PING token'],
  PONG: ['PONG 1'],

  PRIVMSG: [
    '@label=a;+draft/reply={messageNumber} PRIVMSG #{room},{member} :hello',
    'BATCH +a draft/multiline #{room}\n@batch=a PRIVMSG #{room} :hello\nBATCH -a',
  ],
  NOTICE: ['NOTICE #{room} :hello'],
  SQUERY: ['SQUERY NickServ :HELP'],
  TAGMSG: ['react', 'unreact'].map((tag) => `@+draft/reply={messageNumber};+draft/${tag}=👍 TAGMSG #{room}`),
  REDACT: ['REDACT #{room} {messageNumber} :why'],
  CHATHISTORY: [
    ...['LATEST', 'BEFORE', 'AFTER', 'AROUND'].map((word) => `CHATHISTORY ${word} #{room} ${MESSAGE} 50`),
    `CHATHISTORY BETWEEN #{room} ${TIME} ${MESSAGE} 50`,
    `CHATHISTORY TARGETS ${TIME} timestamp={tomorrow} 50`,
  ],
  MARKREAD: [`MARKREAD #{room} ${TIME}`],

  JOIN: ['JOIN #{newName}'],
  PART: ['PART #{room} :why'],
  TOPIC: ['TOPIC #{room} :text'],
  NAMES: ['NAMES #{room}'],
  LIST: ['LIST *room*,>3'],
  INVITE: ['INVITE {outsider} #{room}'],
  'ChanServ INVITE': ['ChanServ INVITE #{room} {outsider}'],
  KICK: ['KICK #{room} {member} :why'],
  MODE: ['MODE #{room} +mo {member}', 'MODE #{room} +b {member}!*@*', 'MODE {user} +B'],
  RENAME: ['RENAME #{room} #{newName} :why'],

  WHO: ['WHO #{room} %tnar,7'],
  WHOIS: ['WHOIS {member}'],
  WHOWAS: ['WHOWAS {newName} 1'],
  MONITOR: ['MONITOR + {member}'],
  AWAY: ['AWAY :text'],
  SETNAME: ['SETNAME :{newName}'],
};

const BEFORE_REGISTRATION = new Set(['CAP', 'AUTHENTICATE', 'PASS', 'NICK', 'USER', 'REGISTER']);
const QUERIES = new Set('PING CHATHISTORY NAMES LIST WHO WHOIS ISON USERHOST LINKS STATS HELP'.split(' '));

/** The refusals of the commands that exist only to be refused, and of `WHOWAS` for an unused nick. */
const REFUSALS: Readonly<Record<string, RegExp>> = {
  ...Object.fromEntries(
    'WALLOPS KILL CONNECT SQUIT REHASH RESTART DIE'.split(' ').map((name) => [name, / 481 /]),
  ),
  OPER: / 491 /,
  USERS: / 446 /,
  SUMMON: / 445 /,
  VERIFY: /INVALID_CODE/,
  WHOWAS: / 406 /,
};

/** The values for the placeholders in a service's usage. Any other word stands for itself. */
const SAMPLES: Readonly<Record<string, string>> = {
  '#room': '#{room}',
  nick: '{member}',
  account: '{user}',
  password: '{password}',
  old: '{password}',
  new: '{newCode}',
};

function exampleOf(form: string, command: string): Example<Lines, Sender> {
  const lines = form.split('\n').map((line) => {
    const words = line.split(' ');
    const tags = line.startsWith('@') ? words.shift()!.slice(1).split(';') : [];
    return { tags, word: words[0], params: words.slice(1) };
  });

  // An empty parameter at the end reaches optional ones, if the fuzzer changes it.
  lines.at(-1)!.params.push('');

  const refusal = REFUSALS[command];
  return {
    name: lines.map(({ word }) => word).join(', '),
    fields: lines.map(({ tags, params }) => ({ tags, params })),
    sender: BEFORE_REGISTRATION.has(command) ? 'visitor' : 'room operator',
    isQuery: QUERIES.has(command),
    ...(refusal && { refusal }),
  };
}

async function connectAs(scene: Scene, sender: Sender): Promise<IrcConnection> {
  if (sender === 'temporary account') return scene.connectIrc().logIn(scene.node.newName('passer'), null);

  const { name } = await scene.user();
  return scene.connectIrc().logIn(name, PASSWORD);
}

export const IRC: Protocol<Lines, Sender> = {
  senders: SENDERS,
  transports: TRANSPORTS,

  examples: () => [
    ...[...COMMANDS].flatMap(([command, { minParams }]) =>
      (FORMS[command] ?? [command + ' {user}'.repeat(minParams)]).map((form) => exampleOf(form, command)),
    ),
    ...Object.entries(SERVICE_COMMANDS).flatMap(([service, commands]) =>
      commands.map(({ words: [word], usage }) => {
        const params = (usage?.match(/[#\w]+/g) ?? []).map(
          (placeholder) => SAMPLES[placeholder] ?? placeholder,
        );
        const [form = [service, word, ...params].join(' ')] = FORMS[`${service} ${word}`] ?? [];
        return exampleOf(form, service);
      }),
    ),
  ],

  async send(scene, sender, name, lines) {
    // Even a refused line can advance a registration, so each visitor is a new one.
    const kept =
      sender === 'visitor' ? scene.connectIrc() : await scene.once(sender, () => connectAs(scene, sender));
    const connection = kept.isClosed ? await connectAs(scene, sender) : kept;

    const commands = name.split(', ');
    const texts = lines.map(({ tags, params }, at) => {
      const prefix = tags.length === 0 ? '' : `@${tags.join(';')} `;
      return prefix + [commands[at], ...params].join(' ').replace(/ $/, '');
    });
    return connection.ask(...texts);
  },
};
