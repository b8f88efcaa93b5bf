import { text } from '../schema/field.ts';
import { revokeInvitationsFor } from '../state/invited-addresses.ts';
import { VERSION_WITH } from '../version-table.ts';
import { revokeInvitationsBy } from './invite.ts';
import {
  withAccount,
  optionalText,
  defineOperatorCommand,
  listOwnedRooms,
  webhookReminder,
} from './operator-command.ts';
import { revokeLogins } from '../rules/end-logins.ts';
import { leaveAllUserGroups } from '../rules/user-groups.ts';
import { stopScheduledPosts } from '../rules/stop-posts.ts';

/**
 * Bans an account, ends its logins, removes it from its user groups, and revokes any role as an
 * administrator. `note` is the reason, which the user sees.
 */
export const ban = defineOperatorCommand('ban', {
  fields: { name: text, note: text },
  decide: withAccount((state, account, { note }) => {
    const person = {
      ...state.people.personOf(account.index),
      ban: note,
      // Only an operator may lift this ban. If an administrator sent it, `administer` sets the flag
      // afterwards.
      isBanByAdministrator: false,
      isAdministrator: false,
    };

    const revokedInvitations =
      state.rules < VERSION_WITH.withdrawals ? [] : revokeInvitationsBy(state, account.index);
    return {
      changes: [
        { kind: 'setPerson', person },
        ...revokedInvitations,
        ...revokeInvitationsFor(state, person),
        ...stopScheduledPosts(state, account.index, 'banned'),
        ...leaveAllUserGroups(state, account.index),
        ...revokeLogins(state, account),
      ],
      note,
    };
  }),

  method: 'POST',
  path: '/people/:name/ban',
  usage: 'users ban <name> [reason]',
  help: 'log an account out and block its logins',
  parameters: { reason: optionalText('the reason, which the user sees') },
  toFields: ({ name, reason }) => ({ name, note: reason }),
  formatReply: ({ subject, webhooks, ownedRooms }) =>
    `Banned ${subject}, and logged out all of the account's devices.` +
    listOwnedRooms(`${subject} still owns these rooms:`, ownedRooms, ({ address }) => address) +
    ownerAdvice(ownedRooms.count) +
    webhookReminder(subject, webhooks),
});

function ownerAdvice(ownedRooms: number): string {
  return ownedRooms === 0 ? '' : '\nTo choose a new owner: npx --no conclave rooms owner ROOM NAME';
}
