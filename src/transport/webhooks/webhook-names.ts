/* Gives the conversion of a webhook's message the names of the users and rooms that it refers to. */

import type { SlackNames } from '../../chat/text/slack/dialects.ts';
import type { HookSenders, Sender } from './webhook-senders.ts';
import { inTurns } from './webhook-turns.ts';

/**
 * Returns what `convert` makes of a message, with current names. It may be called twice, so it must have no
 * effects. The result must not be part of a response, because a code may not learn whose ID it has guessed.
 */
export async function convertWithNames<Converted>(
  senders: HookSenders,
  sender: Sender,
  convert: (names: SlackNames) => Generator<void, Converted>,
): Promise<Converted> {
  // Most messages refer to nobody, and need not wait.
  let hasReferences = false;
  const noteReference = (): undefined => void (hasReferences = true);
  const withoutNames = await inTurns(
    convert({ person: noteReference, room: noteReference, userGroup: noteReference }),
  );
  if (!hasReferences) return withoutNames;

  // Even a name that this node knows can be outdated: the account may be deleted, or the room private by now.
  // If the node cannot catch up, it uses what it has. Many senders never retry, so a refusal would lose the
  // message.
  await senders.catchUp(sender.request);
  return inTurns(convert(senders.current(sender).names()));
}
