import { memberLine } from '../../views/format-lines.ts';
import { listAnswer, defineQuery } from '../../views/query.ts';

/** Lists the members of a room. */
export const members = defineQuery<'members', { readonly room: string }>('members', {
  syntax: 'members|#room',
  forGuests: 'allowed',
  help: 'list who is in a room; 3|#room|text says something there',
  slashCommand: {
    usage: '/members',
    line: 'members|ROOM',
    help: 'list the members of this room',
    helpPage: 'rooms',
  },
  *answer({ views, account, reader }, { room }) {
    const found = yield* views.members(account, room);
    return listAnswer(found, room, (it) => memberLine(it, reader), 'member');
  },
});
