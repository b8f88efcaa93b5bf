import { roomLine } from '../views/lines.ts';
import { listAnswer, question } from '../views/question.ts';

/** Lists the rooms that the account is in or may join. */
export const rooms = question('rooms', {
  line: 'rooms',
  since: 2,
  help: { besides: 'create|#room' },
  terminal: { typed: '/rooms', line: 'rooms', help: 'list the rooms that you can join', page: 'rooms' },
  *answer({ views, account, reader }) {
    return listAnswer(yield* views.roomsInSteps(account), '', (it) => roomLine(it, reader), 'room');
  },
});
