import { fieldIf } from '../../views/format-lines.ts';
import { listAnswer, defineQuery } from '../../views/query.ts';

/**
 * Lists the users who are invited to a room but not in it yet. Room operators also see removed and banned
 * users.
 */
export const outsiders = defineQuery<'outsiders', { readonly room: string }>('outsiders', {
  syntax: 'outsiders|#room',
  forGuests: 'refused',
  help: null,
  slashCommand: {
    usage: '/outsiders',
    line: 'outsiders|ROOM',
    help: 'list invited, removed and banned users',
    helpPage: 'rooms',
  },
  *answer({ views, account, reader }, { room }) {
    return listAnswer(
      yield* views.outsiders(account, room),
      room,
      ({ name, is: status, invitedBy }) =>
        reader === 'program' ? `${name}|is=${status}${fieldIf('by', invitedBy)}` : `[${name}, ${status}]`,
      'person',
      'people',
    );
  },
});
