import { roomLine } from '../../views/format-lines.ts';
import { lineReader } from '../../schema/line.ts';
import { listAnswer, defineQuery } from '../../views/query.ts';

/** Lists the rooms that the account is in or may join. `rooms|#name` lists the one with that name. */
export const rooms = defineQuery<'rooms', { readonly room?: string }>('rooms', {
  syntax: 'rooms',
  parse(rest) {
    const syntax = rest?.startsWith('#') === true ? 'rooms|#room' : 'rooms';
    return lineReader(syntax)(rest);
  },
  forGuests: 'allowed',
  help: { coveredBy: 'create|#room' },
  slashCommand: {
    usage: '/rooms',
    line: 'rooms',
    help: 'list the rooms that you can join',
    helpPage: 'rooms',
  },
  *answer({ views, account, reader }, { room }) {
    const found = room === undefined ? yield* views.rooms(account) : [views.room(account, room) ?? []].flat();
    return listAnswer(found, '', (it) => roomLine(it, reader), 'room');
  },
});
