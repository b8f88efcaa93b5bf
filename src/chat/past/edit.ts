import { refuseIfCannotWrite, replaceText, type Edit } from '../commands/messages/edit.ts';
import { isRefusal, type Decision } from '../rules/command.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Account } from '../state/records.ts';
import { announce, doneWithMessage, findOwnMessage } from '../commands/messages/own-message.ts';
import { seesBeforeVersion4 } from './sees-message.ts';

/** Replays `edit` under old rules, when messages had no metadata to update. */
export function editBeforeVersion4(
  state: ChatState,
  caller: Readonly<Account>,
  { message: id, text: newText }: Edit,
): Decision<'edited'> {
  const own = findOwnMessage(state, caller, id, seesBeforeVersion4);
  if (isRefusal(own)) return own;
  const refusal = refuseIfCannotWrite(state, caller, own);
  if (refusal !== null) return refusal;

  return doneWithMessage(state, 'edited', own, [
    replaceText(own, newText),
    announce(state, caller, own, 'edit'),
  ]);
}
