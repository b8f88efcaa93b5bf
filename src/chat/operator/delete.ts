import { conclaveCommand } from '../../base/shell-command.ts';
import { leaveSomeRooms } from '../rules/departures.ts';
import { text } from '../schema/field.ts';
import { withAccount, defineOperatorCommand, listOwnedRooms, webhookReminder } from './operator-command.ts';
import { endLogins } from '../rules/end-logins.ts';

/** The part of the reply that `users delete --with-messages` omits. */
export const MESSAGES_STAY = ' Recipients keep its messages.';

/** Deletes an account. It is first logged out, its mailbox is emptied, and it starts to leave its rooms. */
export const deletePerson = defineOperatorCommand('delete', {
  fields: { name: text },
  decide: withAccount((state, account, _command, { at }) => ({
    changes: [
      ...endLogins(state, account, 'deleted', null),
      { kind: 'emptyMailbox', account: account.index },
      ...leaveSomeRooms(state, account),
      { kind: 'deleteAccount', account: account.index, by: at },
    ],
  })),

  method: 'DELETE',
  path: '/people/:name',
  usage: 'users delete <name>',
  help: 'delete an account; recipients keep its messages',
  toFields: ({ name }) => ({ name }),
  formatReply: ({ subject, webhooks, ownedRooms }) =>
    `Deleted the account ${subject}.${MESSAGES_STAY}` +
    listOwnedRooms(
      `${subject} owned these rooms:`,
      ownedRooms,
      ({ address, owner, ownerActive, hasEnded, abandonedNumber }) => {
        if (abandonedNumber !== undefined)
          return `${address} has no members left, and is kept. To restore it: ${conclaveCommand('rooms restore', [abandonedNumber, 'NAME'])}`;
        if (hasEnded) return `${address} is deleted, because it had no other members`;
        if (owner === null) return `${address} passes to another member shortly, if it has one`;
        if (ownerActive) return `${address} now belongs to ${owner}`;
        return `${address} now belongs to ${owner}, who is deactivated. To choose an active member: ${conclaveCommand('rooms owner', [address.slice(1), 'NAME'])}`;
      },
    ) +
    webhookReminder(subject, webhooks),
});
