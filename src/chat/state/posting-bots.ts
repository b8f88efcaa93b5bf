/*
 * A "posting bot" is an account that only posts: a webhook's bot, or the built-in account, which sends
 * reminders and alarms. It cannot log in, and accepts no messages, invitations or rights.
 */

import type { AccountIndex } from '../ids.ts';
import type { ChatState } from './chat-state.ts';

export const isBuiltIn = ({ people }: ChatState, account: AccountIndex): boolean =>
  account === people.builtInAccount && account !== 0;

export const isPostingBot = (state: ChatState, account: AccountIndex): boolean =>
  state.hooks.has(account) || isBuiltIn(state, account);

/**
 * Whether the account counts as a participant of conversations. The built-in one does not: it is never
 * deleted, so it would keep a conversation that no user can read.
 */
export const canTakePart = (state: ChatState, account: AccountIndex): boolean =>
  state.accounts.get(account) !== undefined && !isBuiltIn(state, account);

export function setBuiltInAccount(
  { people, pendingChanges }: ChatState,
  { account }: { account: AccountIndex },
): void {
  people.builtInAccount = account;
  pendingChanges.profile(account, ['isBot']);
}
