import { NO_MESSAGE, type MessageId } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { blocksOf, isHidden, memberOf } from '../state/conversation.ts';
import type { Account } from '../state/records.ts';

/**
 * Whether the account may read this line, under versions 1 to 3 of the rules. It selects the refusal for
 * changing another user's message. Replicas have stored results that depend on it, so it must not change. The
 * views decide separately what users are shown.
 */
export function seesBeforeVersion4(
  state: ChatState,
  { index: account }: Readonly<Account>,
  id: MessageId,
): boolean {
  const line = state.messages.lineHead(id);
  const conversation = line === undefined ? undefined : state.conversations.table.get(line.conversation);
  if (line === undefined || conversation === undefined) return false;

  // An edit event is hidden once the message that it is about is gone.
  if (
    line.kind === 'edit' &&
    (line.about === NO_MESSAGE || state.messages.lineHead(line.about) === undefined)
  )
    return false;

  if (conversation.kind === 'pair')
    return conversation.first.account === account || conversation.second.account === account;

  const membership = memberOf(conversation, account);
  if (membership === null || (conversation.shows === 'joining' && id < membership.since)) return false;
  return !isHidden(blocksOf(state, account), line.sender, id);
}
