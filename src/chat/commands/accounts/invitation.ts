import { DAY_MS } from '../../../base/units.ts';
import { defineCommand, done, isRefusal, refuse } from '../../rules/command.ts';
import { refuseIfFull } from '../../rules/limits.ts';
import { refuseIfAppPassword } from '../../rules/logins.ts';
import { MAX_USER_INVITATIONS } from '../../rules/team-invitations.ts';
import { digest } from '../../schema/field.ts';
import { fault } from '../../schema/line.ts';
import { createInvitation } from '../../operator/invite.ts';
import type { ChatState } from '../../state/chat-state.ts';
import type { Invitation } from '../../state/people.ts';
import { invitationsPerUser } from '../../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../../version-table.ts';

export const CODE_PATTERN = /^[A-Za-z0-9]{16,128}$/;
export const VALID_DAYS = 7;
export const VALID_MS = VALID_DAYS * DAY_MS;

/** The usable invitations from users. An operator's invitation has the inviter 0. */
export const invitationsOfUsers = ({ people, atMs }: ChatState): readonly Invitation[] =>
  [...people.invitations.values()].filter((it) => it.inviter !== 0 && it.uses > 0 && it.untilMs >= atMs);

/**
 * Lets a user create an invitation for one new account. Operators enable this with `invitationsPerUser`. It
 * writes no audit entry, because users could otherwise push the operators' entries out of the bounded audit
 * log.
 */
export const invitation = defineCommand('invitation', {
  code: 96,
  /** `key` is a digest of the code. */
  fields: { key: digest },
  sender: 'account',
  forGuests: 'refused',
  sinceVersion: VERSION_WITH.userInvitations,
  decide(state, { index: inviter, name }, { key }, source) {
    const refusal = refuseIfAppPassword(source) ?? refuseIfFull(state);
    if (refusal !== null) return refusal;

    if (state.people.registration === 'closed') return refuse('registration-closed', '');
    const limit = invitationsPerUser(state);
    if (limit === 0) return refuse('invitations-by-operators', '');

    const userInvitations = invitationsOfUsers(state);
    const ownInvitations = userInvitations.filter((it) => it.inviter === inviter);
    // Repeating the command changes nothing, even if this invitation has reached the limit.
    if (ownInvitations.some((it) => it.key === key)) return done('invitation-made', { subject: name }, []);
    if (ownInvitations.length >= limit) return refuse('too-many-invitations-of-yours', '', limit);
    if (userInvitations.length >= MAX_USER_INVITATIONS)
      return refuse('too-many-invitations', '', MAX_USER_INVITATIONS);

    const created = createInvitation(state, { key, uses: 1, forMs: VALID_MS, note: `from ${name}`, inviter });
    return isRefusal(created) ? created : done('invitation-made', { subject: name }, created.changes);
  },

  syntax: 'invitation|code',
  holdsSecret: true,
  parse(rest) {
    const code = rest?.trim() ?? '';
    return CODE_PATTERN.test(code)
      ? { code }
      : fault('invitation takes a random code of 16 to 128 letters and digits');
  },
  help: 'let one person sign up with a random code of your choice',
  slashCommand: null,
  replies: { 'invitation-made': 'one person can sign up with this code within 7 days' },
  scope: 'account',
});
