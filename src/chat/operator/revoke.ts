import { refuse } from '../rules/command.ts';
import { whole } from '../schema/field.ts';
import { defineOperatorCommand } from './operator-command.ts';

/** Revokes an invitation to sign up, by its number. */
export const revoke = defineOperatorCommand('revoke', {
  fields: { invitation: whole },
  decide: ({ people }, { invitation }) =>
    people.invitations.has(invitation)
      ? { subject: `${invitation}`, changes: [{ kind: 'dropInvitation', number: invitation }] }
      : refuse('no-invitation', `${invitation}`),

  // The rest declares its HTTP route, and its command line.
  method: 'DELETE',
  path: '/invitations/:number',
  usage: 'invitations delete <number>',
  help: 'revoke an invitation',
  // Text that is not a number becomes 0, which names no invitation.
  toFields: ({ number }) => ({ invitation: Math.trunc(Math.abs(Number(number))) || 0 }),
  formatReply: ({ subject }) => `Revoked invitation ${subject}.`,
});
