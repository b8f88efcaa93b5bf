/* Whether the reference model's added members have opened their rooms. */

import type { RefConversation } from './reference-conversations.ts';

/** Who added the account to the room, and whether it has opened the room; undefined if it was not added. */
export function additionOf(conversation: RefConversation, account: number) {
  const membership = conversation.kind === 'room' ? conversation.memberships.get(account) : undefined;
  return membership?.kind === 'member' ? membership.addition : undefined;
}

/** An added member opens a room by reading it, or by writing there. */
export function markOpened(conversation: RefConversation, account: number): void {
  const addition = additionOf(conversation, account);
  if (addition !== undefined) addition.isOpened = true;
}
