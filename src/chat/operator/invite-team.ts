import { inviteAll, invitees } from '../rules/team-invitations.ts';
import { text, whole } from '../schema/field.ts';
import { VERSION_WITH } from '../version-table.ts';
import { defineOperatorCommand } from './operator-command.ts';

/** Gives each of a list of email addresses its own invitation to sign up, valid for `forMs`. */
export const inviteTeam = defineOperatorCommand('invite-team', {
  sinceVersion: VERSION_WITH.teamInvitations,
  fields: { invitees, forMs: whole, note: text },
  decide: (state, { invitees: listed, forMs, note }) => inviteAll(state, listed, { forMs, note, inviter: 0 }),

  // Its route is in `team-invitation-route.ts`, and its command line is an option of `invitations create`. So
  // the fields below are mostly placeholders.
  method: 'POST',
  path: '/invitations/each',
  usage: '',
  help: '',
  toFields: () => ({ invitees: [], forMs: 0, note: '' }),
  formatReply: () => '',
});
