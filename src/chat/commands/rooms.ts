import { roomLine } from '../views/format-lines.ts';
import { listAnswer, defineQuery } from '../views/query.ts';

/** Lists the rooms that the account is in or may join. */
export const rooms = defineQuery('rooms', {
  syntax: 'rooms',
  sinceVersion: 2,
  help: { coveredBy: 'create|#room' }, // Explained in that command's help.
  slashCommand: {
    usage: '/rooms',
    line: 'rooms',
    help: 'list the rooms that you can join',
    helpPage: 'rooms',
  },
  *answer({ views, account, reader }) {
    return listAnswer(yield* views.roomsInSteps(account), '', (it) => roomLine(it, reader), 'room');
  },
});
