/*
 * Lets commands such as `restore` read a saved chat of any version. Views work only from `FLOOR` on, the
 * oldest version of the chat's rules that this release serves. So an older chat is first "raised" to that
 * version, in memory only.
 */

import type { ChatMachine } from '../../chat/chat-machine.ts';
import { FLOOR } from '../../chat/version-table.ts';
import type { SavedChat } from './saved-chat.ts';

type SavedViews = Pick<ChatMachine, 'people' | 'integrations' | 'files' | 'exportViews'>;

/** Raises the chat in place, unless it is new enough. That changes its hash, so verify the hash first. */
export function raiseForViews({ machine }: SavedChat): SavedViews {
  machine.behaviourChanged(FLOOR);
  return machine;
}

/** The `applier` keeps the stored version. Never save a raised chat, because no log has that step. */
export const isRaised = ({ machine, applier }: SavedChat): boolean =>
  machine.rulesVersion > applier.versions.behaviour;

/** Returns the chat in its stored version. A raised one is discarded, and `read` loads it again. */
export async function asStored(chat: SavedChat, read: () => Promise<SavedChat>): Promise<SavedChat> {
  if (!isRaised(chat)) return chat;

  // The memory may not suffice for two copies of the chat.
  chat.machine.discardState();
  return read();
}
