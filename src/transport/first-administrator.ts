/*
 * `conclave init` prints a link with the "first invitation", whose user becomes an administrator. Nodes
 * arrange that with ordinary operator commands. `chat/state/first-invitation.ts` finds the user.
 */

import type { CommandBody } from '../chat/commands/index.ts';
import { FIRST_START, SIGN_ON_SUFFIX } from '../chat/state/first-invitation.ts';
import type { PeopleViews } from '../chat/views/people-views.ts';
import type { Revocation } from './leavers-invitations.ts';
import { invitationKeyOf } from './pipe/secret-hashes.ts';

/** The leader's command, if one is due. It follows from the state alone, so any later leader finds it too. */
export function dueFirstGrant({ access }: PeopleViews): readonly CommandBody[] {
  const name = access.dueAdministrator;
  if (name === null) return [];
  return [{ kind: 'operate', operator: FIRST_START, command: { kind: 'grant-admin', name } }];
}

/**
 * Single sign-on creates accounts without using an invitation. So if the user came with the code of the first
 * one, this command revokes it in their name. Its audit entry tells `dueFirstGrant` who gets the role.
 * Returns null for any other code.
 */
export function useBySignOn(views: PeopleViews, name: string, code: string): Revocation | null {
  const invitation = views.invitations.find(({ key }) => key === invitationKeyOf(code));
  if (invitation === undefined || invitation.number !== views.access.administratorInvitation) return null;

  // Closed sign-up suspends all invitations. A guest cannot have the role, and would only waste the link.
  if (views.registration === 'closed' || views.byName(name)?.isGuest !== false) return null;

  const command = { kind: 'revoke', invitation: invitation.number } as const;
  return { kind: 'operate', operator: name + SIGN_ON_SUFFIX, command };
}
