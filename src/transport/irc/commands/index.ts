import type { IrcLine } from '../irc-line.ts';
import type { IrcSession } from '../session.ts';
import type { IrcCommand, Steps } from './command.ts';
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

/**
 * Dispatches a command, or replies with an error numeric. A session is `registering` until IRC's handshake is
 * done. Then it is `open` if it has logged in, and `unauthenticated` if not. A command with `when: 'open'`
 * needs a login. @returns the remaining steps of a long reply.
 */
export function dispatch(session: IrcSession, line: IrcLine): Steps | void {
  const { command: word, params, tags } = line;
  const command = COMMANDS.get(word);
  // A client that has yet to identify to NickServ may only address services. Its other commands that need a
  // login are postponed.
  if (session.state === 'unauthenticated' && command?.when === 'open' && !isForService(line)) {
    if (session.postpone({ ...line, tags: NO_TAGS }) === 'full') session.reply('451', 'Log in first');
  } else if (command === undefined) {
    if (session.state === 'registering') session.reply('451', 'You have not registered');
    else session.reply('421', word, 'Unknown command');
  } else if (session.state === 'registering' && command.when === 'open')
    session.reply('451', 'You have not registered');
  else if (params.length < command.minParams) session.reply('461', word, 'Not enough parameters');
  else return command.run(session, params, tags);
}

/**
 * Postponed commands are stored without their tags, which may be long and are only meaningful at the time of
 * sending.
 */
const NO_TAGS: IrcLine['tags'] = new Map();
