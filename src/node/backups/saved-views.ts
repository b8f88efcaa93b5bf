/*
 * The views of a saved chat of any version. Views assume the floor of the rules or a later version, so an
 * older chat is first raised in memory, as the first leader of its cluster would raise it.
 */

import type { ChatMachine } from '../../chat/chat-machine.ts';
import { FLOOR } from '../../chat/version-table.ts';
import type { SavedChat } from './saved-chat.ts';

type SavedViews = Pick<ChatMachine, 'people' | 'integrations' | 'files' | 'exportViews'>;

/** Raising a chat changes its hash, so compare that first. Its `applier` keeps the stored version. */
export function raiseForViews({ machine }: SavedChat): SavedViews {
  machine.behaviourChanged(FLOOR);
  return machine;
}

/**
 * Whether `raiseForViews` has raised the chat. No log has that step, so such a chat must never be written.
 */
export const isRaised = ({ machine, applier }: SavedChat): boolean =>
  machine.rulesVersion > applier.versions.behaviour;

/** Returns the chat in its stored version. A raised one is discarded, and `read` loads it again. */
export async function asStored(chat: SavedChat, read: () => Promise<SavedChat>): Promise<SavedChat> {
  if (!isRaised(chat)) return chat;

  // The memory may not suffice for two copies of the chat.
  chat.machine.discardState();
  return read();
}
