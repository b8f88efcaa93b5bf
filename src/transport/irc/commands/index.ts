import { ambiguityText, ambiguousName } from '../../../chat/text/names.ts';
import { isSameName } from '../irc-context.ts';
import type { IrcLine } from '../irc-line.ts';
import type { IrcSession } from '../session.ts';
import { splitList, type IrcCommand, type IrcJob } from './command.ts';
import { historyCommands, messageCommands } from './messages.ts';
import { loginCommands, serverCommands } from './server.ts';
import { peopleCommands } from './people.ts';
import { roomCommands } from './rooms.ts';
import { isForService, serviceCommands } from './services.ts';

/** All commands of IRC clients, by their names in capitals. */
export const COMMANDS: ReadonlyMap<string, IrcCommand> = new Map(
  Object.entries({
    ...loginCommands,
    ...messageCommands,
    ...serviceCommands,
    ...roomCommands,
    ...peopleCommands,
    ...historyCommands,
    ...serverCommands,
  }),
);

/** Postponed commands lose their tags, which may be long and matter only at the time of sending. */
const NO_TAGS: IrcLine['tags'] = new Map();

/**
 * Dispatches a command, or replies with an error numeric. A session is `registering` until IRC's handshake is
 * done. Then it is `open` if it has logged in, and `unauthenticated` if not. A command with `when: 'open'`
 * needs a login. @returns the remaining steps of a long reply.
 */
export function dispatch(session: IrcSession, line: IrcLine): IrcJob | void {
  const { command: word, params, tags } = line;
  const command = COMMANDS.get(word);
  if (command === undefined) {
    if (session.state === 'registering') return session.reply('451', 'You have not registered');
    return session.reply('421', word, 'Unknown command');
  }

  // A client that has yet to identify to NickServ may only address services. Its other commands that need a
  // login are postponed.
  const needsLogin = command.when === 'open';
  if (needsLogin && session.state === 'unauthenticated' && !isForService(line)) {
    if (session.postpone({ ...line, tags: NO_TAGS }) === 'full') session.reply('451', 'Log in first');
    return undefined;
  }
  if (needsLogin && session.state === 'registering') return session.reply('451', 'You have not registered');
  if (params.length < command.minParams) return session.reply('461', word, 'Not enough parameters');

  const resolved = needsLogin && session.state === 'open' ? withChannels(session, line) : params;
  return resolved === null ? undefined : command.run(session, resolved, tags);
}

/**
 * Returns the command's parameters with each typed room name replaced by that room's IRC channel name (see
 * below). Returns null if all its targets were refused.
 */
function withChannels(session: IrcSession, { command, params }: IrcLine): readonly string[] | null {
  const at = ROOMS_AT.get(command);
  if (at === undefined || params[at]?.includes('#') !== true) return params;

  const targets = splitList(params[at])
    .map((typed) => channelFor(session, typed, command))
    .filter((target) => target !== null);
  return targets.length === 0 ? null : params.with(at, targets.join(','));
}

/** The index of the parameter that lists rooms, by command. */
const ROOMS_AT: ReadonlyMap<string, number> = new Map([
  ...'JOIN PART TOPIC NAMES KICK MODE RENAME PRIVMSG NOTICE TAGMSG MARKREAD'
    .split(' ')
    .map((it) => [it, 0] as const),
  ['INVITE', 1],
  ['CHATHISTORY', 1],
]);

/**
 * Returns the channel for a typed room name. A channel is always named by the room's address, such as
 * `#general`, but a user may also type its display name or previous name. A name that fits no room is
 * returned unchanged. One that fits several is refused, and gives null.
 */
function channelFor(session: IrcSession, typed: string, command: string): string | null {
  if (!typed.startsWith('#') || session.rooms.has(typed)) return typed;

  // This searches only for inexact names, such as a display name. An address or previous name gives no match.
  const matches = session.views.resolveRoom(session.account, typed);
  if (matches.length > 1) {
    // IRC forbids automatic replies to a NOTICE.
    if (command !== 'NOTICE') session.reply('403', typed, ambiguityText(ambiguousName(typed, matches)));
    return null;
  }

  // `CHATHISTORY` keeps a previous name, because a client expects the history under the name that it sent.
  if (command === 'CHATHISTORY' && matches.length === 0) return typed;

  // `find` follows a previous name too. Keep the typed spelling if it differs from the address only in case.
  const room = session.rooms.find(matches[0] ?? typed);
  return room === null || isSameName(room.name, typed) ? typed : room.name;
}
