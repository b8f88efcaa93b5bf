import { removeAndBar, type Remove } from '../commands/rooms/remove.ts';
import { isRefusal, type Decision } from '../rules/command.ts';
import { memberForOwner } from '../rules/rooms.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Account } from '../state/records.ts';

/** Replays `remove` under old rules. Only a room's owner could remove members, including themselves. */
export function removeBeforeVersion4(
  state: ChatState,
  caller: Readonly<Account>,
  body: Remove,
): Decision<'removed'> {
  const found = memberForOwner(state, caller, body);
  return isRefusal(found) ? found : removeAndBar(state, caller, found.room, found.person);
}
