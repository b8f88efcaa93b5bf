/* Deleting an account: `5|ann123`. For deleting a message, see `messages/delete-message.ts`. */

import { leaveSomeRooms } from '../../rules/departures.ts';
import {
  changeNothing,
  defineCommand,
  refuse,
  type Decision,
  type CommandSource,
} from '../../rules/command.ts';
import { refuseIfAppPassword, mayUse, refuseIfOpenAndShutOut } from '../../rules/logins.ts';
import { refuseWithoutRecentSignIn } from '../../rules/recent-sign-in.ts';
import { text } from '../../schema/field.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { accountWithId } from '../../state/people.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';

export interface DeleteAccount {
  /** The account's name, followed by `123`. */
  readonly id: string;
}

/** Deletes an account, unless direct messages to it would be lost unread. */
function decideDeleteAccount(
  state: ChatState,
  source: CommandSource,
  { id }: DeleteAccount,
): Decision<never> {
  const account = accountWithId(state, id);
  if (account === undefined) return changeNothing({ kind: 'no-account', id });

  // An account with a password must be logged in, and not just with an app password. Anyone may delete an
  // account without a password, unless it is banned.
  if (!mayUse(source, account)) return changeNothing({ kind: 'login-first' });
  const hasPassword = account.passwordHash !== null;
  const refusal = hasPassword ? refuseIfAppPassword(source) : refuseIfOpenAndShutOut(state, source, account);
  if (refusal !== null) return refusal;

  // The next single sign-on with this identity would create a member.
  const { isGuest, ssoIdentity } = state.people.personOf(account.index);
  if (isGuest && ssoIdentity !== '') return refuse('not-for-guests', '');

  // The caller may be logged in to another account than the one without a password that they delete.
  const signInRefusal = hasPassword ? refuseWithoutRecentSignIn(state, source, 'deletion') : null;
  if (signInRefusal !== null) return signInRefusal;

  if (hasUnreadMessages(source, account)) return changeNothing({ kind: 'mailbox-not-empty' });

  return {
    result: { kind: 'deleted' },
    changes: [
      // If it is in too many rooms for one command, the leader removes it from the rest later.
      ...leaveSomeRooms(state, account),
      { kind: 'deleteAccount', account: account.index, by: source.at },
    ],
  };
}

/** A direct message first waits in the mailbox. It is then in flight, until its arrival is confirmed. */
export function hasUnreadMessages(source: CommandSource, account: Readonly<Account>): boolean {
  if (account.mailbox.size > 0) return true;

  const inFlight = account.outstanding;
  return inFlight > 0 && inFlight > countShownToCaller(source, account);
}

/** Counts the messages in flight that the caller has seen, so that one can read and then delete at once. */
function countShownToCaller({ connection, client }: CommandSource, account: Readonly<Account>): number {
  if (connection === undefined) return 0;

  // A client program acknowledges each pushed message once it is read. A person with `nc` never does.
  const acknowledgesPushes = client !== undefined;

  let count = 0;
  for (const message of connection.inFlight) {
    const wasFetched = message.by === 'collect';
    if (message.account === account.index && (wasFetched || !acknowledgesPushes)) count += 1;
  }
  return count;
}

export const deleteAccount = defineCommand('delete', {
  // This is the command's number in the log. Users type the `5` of `syntax`.
  code: 7,
  fields: { id: text },
  sender: 'anyone',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.accounts,
  decide: decideDeleteAccount,

  syntax: '5|id',
  help: 'delete your account',
  slashCommand: {
    usage: '/delete',
    line: '5|ID',
    action: 'delete',
    help: 'delete your account; repeat to confirm',
    helpPage: 'people',
  },

  // Deleting an account does not subscribe the connection to the messages of rooms.
  scope: 'account',
});
