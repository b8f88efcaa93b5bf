/*
 * A "leaver" is a user who was banned, deleted or otherwise shut out. They could sign up again with an
 * invitation whose code they have, so such invitations are revoked. From version 13 on, the rules do that
 * (`chat/state/leavers-invitations.ts`). Until then, nodes submit the operator commands built here.
 */

import type { CommandBody } from '../chat/commands/index.ts';
import { hasFeature } from '../chat/version-table.ts';
import { shownAuditEntry } from '../chat/views/audit-entries.ts';
import type { PeopleViews } from '../chat/views/people-views.ts';

export type Revocation = Extract<CommandBody, { readonly kind: 'operate' }>;

/** The audit log shows this name as the one who revoked the invitation. */
const AUTOMATIC = 'automatic';

const revocationOf = (invitation: number): Revocation => ({
  kind: 'operate',
  operator: AUTOMATIC,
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

/** The leader submits these regularly. They also cover users who have deleted their own accounts. */
export function dueRevocations(views: PeopleViews): readonly Revocation[] {
  if (hasFeature(views.rules, 'leaversInvitations')) return [];
  return views.access.invitationsUsedByLeavers().map(revocationOf);
}

/**
 * What `status` prints about automatic revocations, because colleagues may still need the link. The notice
 * ends once an invitation is created, or the cluster uses version 13.
 */
export function revocationNotices({ rules, auditLog }: PeopleViews): readonly string[] {
  if (hasFeature(rules, 'leaversInvitations')) return [];

  const lastInvitation = auditLog.findLastIndex((entry) => shownAuditEntry(entry).what === 'invite');
  const revoked = auditLog.slice(lastInvitation + 1).filter(({ by }) => by === AUTOMATIC);
  if (revoked.length === 0) return [];

  const numbers = revoked.map(({ subject }) => subject).join(', ');
  return [
    `Invitations were revoked, because users who had their codes have left: ${numbers}. If others still need one: npx --no conclave invitations create`,
  ];
}
