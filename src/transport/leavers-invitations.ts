/*
 * Revokes the invitations of users who are shut out (`chat/state/leavers-invitations.ts`) in a cluster whose
 * rules do not do that yet. Nodes submit the ordinary operator command for it.
 */

import type { CommandBody } from '../chat/commands/index.ts';
import { hasFeature } from '../chat/version-table.ts';
import type { PeopleViews } from '../chat/views/people-views.ts';

export type Revocation = Extract<CommandBody, { readonly kind: 'operate' }>;

/** The audit log shows `operator` as the one who revoked the invitation. */
const revocationOf = (invitation: number): Revocation => ({
  kind: 'operate',
  operator: 'automatic',
  command: { kind: 'revoke', invitation },
});

/** The numbers of the valid invitations whose code this user has. Call it before the user is shut out. */
export function invitationsKnownTo(nameOrId: string, views: PeopleViews): readonly number[] {
  const person = views.byName(nameOrId);
  if (person === null) return [];
  return views.invitations.filter((it) => views.access.knowsCodeOf(person, it)).map(({ number }) => number);
}

export const isStillValid = (invitation: number, views: PeopleViews): boolean =>
  views.invitations.some(({ number }) => number === invitation);

/** The commands that revoke those of the invitations that are still valid. */
export const revocationsOf = (invitations: readonly number[], views: PeopleViews): readonly Revocation[] =>
  invitations.filter((it) => isStillValid(it, views)).map(revocationOf);

/** The leader's commands for all other leavers, such as users who have deleted their own accounts. */
export function dueRevocations(views: PeopleViews): readonly Revocation[] {
  if (hasFeature(views.rules, 'leaversInvitations')) return [];
  return views.access.invitationsUsedByLeavers().map(revocationOf);
}
