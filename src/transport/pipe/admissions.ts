/* Adds to the reply of `invite`, `add` and `admin|invite-guest` the guests whom the new one will meet. */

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
  if (result.kind !== 'done' || !/^(?:added|invited)-guest-/.test(result.action)) return '';

  // A retry gets the stored result, so the caller's rights are checked now.
  const caller = views.connection(node, number)?.account;
  const room = caller && views.conversations().room(caller.index, result.subject);
  return room?.guestNames === undefined ? '' : describeOtherGuests(otherGuestsOf(room, [result.name]));
}
