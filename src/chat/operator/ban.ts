import { VERSION_WITH_WITHDRAWALS } from '../newest-version.ts';
import { endLogins } from '../rules/logins.ts';
import { text } from '../schema/field.ts';
import { revokeInvitationsBy } from './invite.ts';
import { withAccount, optionalText, defineOperatorCommand, webhookReminder } from './operator-command.ts';

/** Bans an account, and ends its logins and its role. `note` is the reason, which the user sees. */
export const ban = defineOperatorCommand('ban', {
  fields: { name: text, note: text },
  decide: withAccount((state, account, { note }) => {
    const person = {
      ...state.people.personOf(account.index),
      ban: note,
      isBanByAdministrator: false,
      isAdministrator: false,
    };
    const revoked = state.rules < VERSION_WITH_WITHDRAWALS ? [] : revokeInvitationsBy(state, account.index);
    return {
      changes: [{ kind: 'setPerson', person }, ...revoked, ...endLogins(account, 'operator', null)],
      note,
    };
  }),

  // The rest declares its HTTP route, and its subcommand of `conclave people`.
  method: 'POST',
  path: '/people/:name/ban',
  usage: 'ban <name> [reason]',
  help: 'log an account out and block its logins',
  parameters: { reason: optionalText('the reason, which the user sees') },
  toFields: ({ name, reason }) => ({ name, note: reason }),
  formatReply: ({ subject, webhooks }) =>
    `Banned ${subject}, and logged out all of the account's devices.${webhookReminder(subject, webhooks)}`,
});
