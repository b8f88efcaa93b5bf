/* Turns commands into the lines that a user types, in the pipe protocol and on IRC. */

import { plainText } from '../../../../src/chat/bytes/byte-writer.ts';
import { COMMANDS, type CommandBody } from '../../../../src/chat/commands/index.ts';
import { commandWordOf } from '../../../../src/chat/schema/line.ts';
import { COMMANDS as IRC_COMMANDS } from '../../../../src/transport/irc/commands/index.ts';
import { SERVICE_COMMANDS } from '../../../../src/transport/irc/commands/services.ts';
import { drawIrcLine } from '../irc-lines.ts';
import { parsed } from '../queries.ts';
import { STRANGER, type Kind, type Stage } from './stage.ts';

/** It has the form of all codes that users choose. */
export const CODE = 'abcdefghijklmnopqrstuvwxyz012345';
/** A browser's public key and its secret for push notifications, in their valid forms. */
const BROWSER_KEYS = `B${'A'.repeat(86)}|${'A'.repeat(22)}`;

/** The commands that a user can type after a login, except those about the account's own credentials. */
export const TYPED_KINDS: readonly Kind[] = COMMANDS.filter(({ sender }) => sender === 'account')
  .map(({ kind }) => kind as Kind)
  .filter((kind) => kind !== 'change-password' && kind !== 'mail');

/** Those of them that concern the account, such as a new app password. */
export const ACCOUNT_KINDS = TYPED_KINDS.filter(
  (kind) => COMMANDS.find((it) => it.kind === kind)!.protocol.scope === 'account',
);

/** Returns a line of the pipe protocol that asks for this command, or for a similar one. */
export function pipeLineOf(stage: Stage, body: CommandBody): string {
  const { syntax } = COMMANDS.find((it) => it.kind === body.kind)!.protocol;
  if (body.kind === 'found' && body.displayName === undefined)
    return `create|${body.room}|${body.entry}|${body.shows === 'all' ? 'all' : ''}`;
  if (body.kind === 'found') return `create|${body.room} 2|name=${body.room}`;
  if (body.kind === 'push') return `push|${body.address}/eve|${BROWSER_KEYS}`;

  // Most lines are the command's fields in order. For the others, fill in the example of its declaration.
  const line = [commandWordOf(syntax), ...fieldsOf({ ...body, kind: undefined })].join('|');
  if (parsed(line).kind === body.kind && !syntax.includes('ID')) return line;
  return syntax
    .replace(/#\w+/, stage.pools.room)
    .replace('17', () => `${stage.pools.message()}`)
    .replaceAll('ID', () => `${stage.dice.below(1e9)}`.padStart(32, 'e'));
}

function fieldsOf(value: unknown, field = ''): readonly string[] {
  if (value === undefined || field === 'wallTimeMs') return [];
  if (field === 'timing') return ['now'];
  if (field === 'key') return [CODE];
  if (typeof value === 'boolean') return [value ? 'yes' : 'no'];
  if (typeof value === 'string' || typeof value === 'number') return [`${value}`];
  return Object.entries(value ?? {}).flatMap(([key, inner]) => fieldsOf(inner, key));
}

const RANK_MODES = { operator: '+o', speaker: '+v', member: '-o', banned: '+b', none: '-b' } as const;

/** Returns the IRC line for this command, with a reason if it takes one. Null if IRC has none. */
export function ircLineOf(stage: Stage, body: CommandBody): string | null {
  const { address, text: reason } = stage;
  switch (body.kind) {
    case 'send':
      return `PRIVMSG ${body.to} :${plainText(body.text)}`;
    case 'notice':
      return `NOTICE ${body.to} :${plainText(body.text)}`;
    case 'reply':
      return `@+draft/reply=${body.message} PRIVMSG ${address} :${plainText(body.text)}`;
    case 'react':
      return `@+draft/react=${body.emoji};+draft/reply=${body.message} TAGMSG ${address}`;
    case 'erase':
      return `REDACT ${address} ${body.message} :${reason()}`;
    case 'read':
      return `MARKREAD ${body.conversation} timestamp=${new Date(stage.pools.timeMs()).toISOString()}`;
    case 'topic':
      return `TOPIC ${body.room} :${body.topic}`;
    case 'join':
      return `JOIN ${body.room}`;
    case 'leave':
      return `PART ${body.room} :${reason()}`;
    case 'invite':
      return `INVITE ${body.name} ${body.room}`;
    case 'remove':
      return `KICK ${body.room} ${body.name} :${reason()}`;
    case 'rank':
      return `MODE ${body.room} ${RANK_MODES[body.rank]} ${body.name}`;
    case 'room':
      return body.setting === 'name' ? `RENAME ${body.room} ${body.to} :${reason()}` : null;
    default:
      return null;
  }
}

/** These end the session or change its login. */
const SESSION_COMMANDS = ['QUIT', 'NICK', 'CAP', 'AUTHENTICATE', 'REGISTER', 'IDENTIFY', 'PONG'];
const IRC_WORDS = [...IRC_COMMANDS.keys()].filter((word) => !SESSION_COMMANDS.includes(word));

/** Fills in the usage that `HELP` shows for a command of ChanServ. */
function serviceLine(
  { dice, pools }: Stage,
  { words, usage }: (typeof SERVICE_COMMANDS.ChanServ)[number],
): string {
  const filled = (usage ?? '#room').replace('#room', pools.room).replaceAll(/\[?nick\]?/g, pools.name);
  return `CHANSERV ${dice.pick(...words)} ${filled}`;
}

/** Returns lines with every command of IRC and of ChanServ, about the room in focus and its members. */
export function everyIrcLine(stage: Stage, sender: string): readonly string[] {
  const { address } = stage;
  return [
    ...IRC_WORDS.map((word) => `${word} ${address}`),

    'WHO *',
    ...[stage.owner, STRANGER].map((name) => `WHOIS ${name}`),
    `MODE ${address} b`,
    `CHATHISTORY LATEST ${address} * 10`,
    'LIST',
    'INVITE',
    ...TYPED_KINDS.flatMap((kind) => ircLineOf(stage, stage.draw(sender, kind)) ?? []),
    ...SERVICE_COMMANDS.ChanServ.map((command) => serviceLine(stage, command)),
  ];
}

/** Draws an IRC line of any kind about the conversation in focus. */
export function drawAnyIrcLine(stage: Stage, sender: string): string {
  const { dice, pools } = stage;
  switch (dice.weighted({ reading: 4, writing: 3, service: 2, other: 2 })) {
    case 'reading':
      return drawIrcLine(dice, pools);

    case 'writing':
      for (;;) {
        const line = ircLineOf(stage, stage.draw(sender, dice.pick(...TYPED_KINDS)));
        if (line !== null) return line;
      }

    case 'service':
      return serviceLine(stage, dice.pick(...SERVICE_COMMANDS.ChanServ));

    default: {
      const parameters = dice.pick([], ['*'], [pools.room()], [pools.name()], [pools.room(), pools.name()]);
      return [dice.pick(...IRC_WORDS), ...parameters].join(' ');
    }
  }
}
