import {
  cancelDelivery,
  eraseText,
  unpinIfPinned,
  type DeleteMessage,
} from '../commands/messages/delete-message.ts';
import { isRefusal, type Decision } from '../rules/command.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Account } from '../state/records.ts';
import { announce, doneWithMessage, findOwnMessage } from '../commands/messages/own-message.ts';
import { seesBeforeVersion4 } from './sees-message.ts';

/** Replays a message's deletion under old rules, which allowed it only to the author. */
export function deleteInVersion4(
  state: ChatState,
  caller: Readonly<Account>,
  { message: id }: DeleteMessage,
): Decision<'deleted'> {
  const own = findOwnMessage(state, caller, id);
  if (isRefusal(own)) return own;

  return doneWithMessage(state, 'deleted', own, [
    eraseText(id),
    announce(state, caller, own, 'deletion'),
    ...cancelDelivery(state, caller, own),
    ...unpinIfPinned(state, own),
  ]);
}

/** Like `deleteInVersion4`, for still older rules, which had no pins. */
export function deleteBeforeVersion4(
  state: ChatState,
  caller: Readonly<Account>,
  { message: id }: DeleteMessage,
): Decision<'deleted'> {
  const own = findOwnMessage(state, caller, id, seesBeforeVersion4);
  if (isRefusal(own)) return own;

  return doneWithMessage(state, 'deleted', own, [
    eraseText(id),
    announce(state, caller, own, 'deletion'),
    ...cancelDelivery(state, caller, own),
  ]);
}
