import { withRoomPrefix } from '../../operator/hook.ts';
import { fault, firstField } from '../../schema/line.ts';
import { ADMINISTRATION_LISTS, type AdministrationQuery } from '../../views/administration.ts';
import { defineQuery, listAnswer } from '../../views/query.ts';

/**
 * Lists the administrators, for everybody. The other lists are for administrators, and not for their app
 * passwords.
 */
export const administration = defineQuery<'administration', AdministrationQuery>('administration', {
  syntax: 'administration|list',
  parse(rest) {
    const [word, room] = firstField(rest);
    const list =
      word === '' ? 'administrators' : ADMINISTRATION_LISTS.find((it) => it === word.toLowerCase());

    // `members` needs a room, and the other lists take none.
    const hasRightFields = list === 'members' ? room !== null : room === null;
    if (list === undefined || !hasRightFields)
      return fault(
        'administration takes nothing, or people, invitations, webhooks, rooms, members|#room, limits or audit',
      );

    return { list, room: room === null ? '' : withRoomPrefix(room.trim()) };
  },
  forGuests: 'refused',
  help: 'list the administrators; for them also people, invitations, webhooks, rooms, members|#room, limits and audit',
  slashCommand: null,
  *answer({ views, account, appPassword = '' }, query) {
    const usesAppPassword = appPassword !== '';
    if (query.list !== 'administrators' && usesAppPassword)
      return { refused: 'only-logs-in', subject: appPassword };

    // The view returns its entries already formatted.
    const entries = yield* views.administration(account, query);
    return listAnswer(entries, query.room, String, 'entry', 'entries');
  },
});
