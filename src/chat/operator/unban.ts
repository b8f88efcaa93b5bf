import { text } from '../schema/field.ts';
import { VERSION_WITH } from '../version-table.ts';
import { revokeInvitationsBy } from './invite.ts';
import { withAccount, defineOperatorCommand } from './operator-command.ts';

/** The operator command that lifts the ban on an account. */
export const unban = defineOperatorCommand('unban', {
  fields: { name: text },
  decide: withAccount((state, { index }) => {
    const before = state.people.personOf(index);
    // The ban voided the user's invitations to rooms. They stay void, because they hold the old count.
    const isCounted = before.ban !== null && state.rules >= VERSION_WITH.withdrawals;
    const liftedBans = before.liftedBans + (isCounted ? 1 : 0);
    const person = { ...before, ban: null, isBanByAdministrator: false, liftedBans };

    // A ban under older rules has left the user's invitations to sign up in place.
    const revoked = isCounted ? revokeInvitationsBy(state, index) : [];
    return { changes: [{ kind: 'setPerson', person }, ...revoked] };
  }),

  method: 'POST',
  path: '/people/:name/unban',
  usage: 'users unban <name>',
  help: 'lift the ban on an account',
  toFields: ({ name }) => ({ name }),
  formatReply: ({ subject }) => `${subject} can log in again.`,
});
