import type { QueryPools } from '../all-queries.ts';
import type { Dice } from './dice.ts';

/** Draws an IRC command that reads the chat and adds no line to it. IRC's set of commands is frozen. */
export function drawIrcLine(dice: Dice, { name, room, message, word, timeMs }: QueryPools): string {
  const target = (): string => (dice.oneIn(5) ? name() : room());
  const time = (): string => `timestamp=${new Date(timeMs()).toISOString()}`;
  const position = (): string => (dice.oneIn(2) ? `msgid=${message()}` : time());
  const limit = (): number => dice.pick(2, 10, 100);
  return dice.pick(
    () => `CHATHISTORY LATEST ${target()} * ${limit()}`,
    () => `CHATHISTORY LATEST ${target()} * ${limit()}`,
    () => `CHATHISTORY ${dice.pick('BEFORE', 'AFTER', 'AROUND')} ${target()} ${position()} ${limit()}`,
    () => `CHATHISTORY BETWEEN ${target()} ${position()} ${position()} ${limit()}`,
    () => `CHATHISTORY TARGETS ${time()} ${time()} ${limit()}`,
    () => `TOPIC ${room()}`,
    () => `TOPIC ${room()}`,
    () => `TOPIC ${room()}`,

    () => dice.pick('LIST', `LIST ${room()}`, `LIST *${word()}*`),
    () => `${dice.pick('NAMES', 'WHO', 'MODE', 'MARKREAD', 'ChanServ INFO')} ${room()}`,
    () => dice.pick(`MODE ${room()} b`, `MARKREAD ${target()} ${time()}`, 'LUSERS'),
    () => `${dice.pick('WHOIS', 'WHOWAS', 'WHO', 'NickServ INFO')} ${name()}`,
    () => `@+draft/react=👍;+draft/reply=${message()} TAGMSG ${target()}`,
  )();
}
