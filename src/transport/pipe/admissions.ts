/*
 * Guests in one room see each other. So the reply to a user who admits a guest (`invite`, `add` or
 * `admin|invite-guest`) names the room's other guests, as in `[they will meet eve and gus]`.
 */

import type { ChatResult } from '../../chat/state/result.ts';
import { describeOtherGuests, otherGuestsOf } from '../../chat/text/other-guests.ts';
import type { Connection } from './connection.ts';
import type { PipeContext } from './pipe-context.ts';

/** `others` is empty if there are none. */
export const withOtherGuests = <Reply extends { readonly text: string }>(
  reply: Reply,
  others: string,
): Reply => (others === '' ? reply : { ...reply, text: `${reply.text} [they will meet ${others}]` });

/** The guests whom the guest of this result will meet. Empty for the result of any other command. */
export function otherGuestsAfter(
  { views, node }: PipeContext,
  { number }: Connection,
  result: ChatResult,
): string {
  if (result.kind !== 'done') return '';
  if (!result.action.startsWith('added-guest-') && !result.action.startsWith('invited-guest-')) return '';

  // A retry gets the stored result, so check the rights now. Only room operators get `guestNames`.
  const caller = views.connection(node, number)?.account;
  const room = caller && views.conversations().room(caller.index, result.subject);
  return room?.guestNames === undefined ? '' : describeOtherGuests(otherGuestsOf(room, [result.name]));
}
