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

  method: 'DELETE',
  path: '/invitations/:number',
  usage: 'invitations delete <number>',
  help: 'revoke an invitation',
  toFields: ({ number }) => ({ invitation: number }),
  formatReply: ({ subject }) => `Revoked invitation ${subject}.`,
});
