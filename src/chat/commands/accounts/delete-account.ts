import { leaveSomeRooms } from '../../rules/departures.ts';
import { changeNothing, defineCommand, type Decision, type CommandSource } from '../../rules/command.ts';
import { refuseIfAppPassword, unlessBanned, mayUse } from '../../rules/logins.ts';
import { text } from '../../schema/field.ts';
import type { InFlightEntry } from '../../state/containers/message-lists.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { accountWithId } from '../../state/people.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * Deletes an account, which leaves its rooms first. It is refused while the account has unread direct
 * messages, in its mailbox or in flight (`outstanding`).
 */
export const deleteAccount = defineCommand('delete', {
  code: 7,
  fields: { id: text },
  sender: 'anyone',
  sinceVersion: VERSION_WITH.bansWithoutLogin,
  decide: unlessBanned(decideDeletion),
  olderRules: { [VERSION_WITH.accounts]: decideDeletion },

  syntax: '5|id',
  help: 'delete your account',
  slashCommand: {
    usage: '/delete',
    line: '5|ID',
    action: 'delete',
    help: 'delete your account; repeat to confirm',
    helpPage: 'people',
  },
  scope: 'account',
});

function decideDeletion(
  state: ChatState,
  source: CommandSource,
  { id }: { readonly id: string },
): Decision<never> {
  const account = accountWithId(state, id);
  if (account === undefined) return changeNothing({ kind: 'no-account', id });
  if (!mayUse(source, account)) return changeNothing({ kind: 'login-first' });
  const refusal = account.passwordHash === null ? null : refuseIfAppPassword(source);
  if (refusal !== null) return refusal;

  if (account.mailbox.size > 0 || account.outstanding > countReadInFlight(source, account))
    return changeNothing({ kind: 'mailbox-not-empty' });

  return {
    result: { kind: 'deleted' },
    changes: [
      ...leaveSomeRooms(state, account),
      { kind: 'deleteAccount', account: account.index, by: source.at },
    ],
  };
}

/**
 * Counts the account's messages that are in flight to the requesting connection and already count as read. On
 * a connection without `hello`, all of them do. For a client, only those do that it fetched with `collect`,
 * because it must acknowledge pushed ones.
 */
function countReadInFlight(source: CommandSource, account: Readonly<Account>): number {
  if (source.connection === undefined || account.outstanding === 0) return 0;

  const isRead = (it: InFlightEntry) =>
    it.account === account.index && (it.by === 'collect' || source.client === undefined);
  let count = 0;
  for (const entry of source.connection.inFlight) if (isRead(entry)) count += 1;
  return count;
}
