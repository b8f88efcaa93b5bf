import { hasUnreadMessages, type DeleteAccount } from '../commands/accounts/delete-account.ts';
import { leaveSomeRooms } from '../rules/departures.ts';
import { changeNothing, type Decision, type CommandSource } from '../rules/command.ts';
import { mayUse } from '../rules/logins.ts';
import type { ChatState } from '../state/chat-state.ts';
import { accountWithId } from '../state/people.ts';

/** Replays an account's deletion under old rules, which had no app passwords, and left bans to the node. */
export function deleteAccountBeforeVersion4(
  state: ChatState,
  source: CommandSource,
  { id }: DeleteAccount,
): Decision<never> {
  const account = accountWithId(state, id);
  if (account === undefined) return changeNothing({ kind: 'no-account', id });
  if (!mayUse(source, account)) return changeNothing({ kind: 'login-first' });
  if (hasUnreadMessages(source, account)) return changeNothing({ kind: 'mailbox-not-empty' });

  return {
    result: { kind: 'deleted' },
    changes: [
      ...leaveSomeRooms(state, account),
      { kind: 'deleteAccount', account: account.index, by: source.at },
    ],
  };
}
