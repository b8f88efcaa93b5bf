/*
 * The invitation whose link `conclave init` prints. `node/default-changes.ts` creates it, and the leader
 * makes its user an administrator (`transport/first-administrator.ts`).
 *
 * Only the audit log records who used it, and whether they got the role. The log drops its oldest actions
 * first, so it forgets the invitation before it forgets the grant. The role is thus never granted twice.
 */

import type { ChatState } from './chat-state.ts';
import { personOfSignUp } from './leavers-invitations.ts';
import type { AuditEntry, AuditKind, Invitation } from './people.ts';

export const FIRST_INVITATION = {
  days: 14,
  note: 'printed by conclave init, for the first administrator',
} as const;

/** The note of the invitation that release 1.2 printed. Its user does not become an administrator. */
const NOTE_WITHOUT_ROLE = 'printed by conclave init';

/** The audit log's name for the sender of a new chat's settings, and of its first grant. */
export const FIRST_START = 'first start';

/**
 * A sign-up by single sign-on consumes no invitation, so the node revokes this one instead. The audit entry
 * names the new account with this suffix, as in `by: 'ann, sign-on'`. No real name can contain the suffix.
 */
export const SIGN_ON_SUFFIX = ', sign-on';

/** If one of these actions on the account follows its sign-up, the leader leaves its role alone. */
const DECISIONS: readonly AuditKind[] = ['grant-admin', 'revoke-admin', 'ban', 'make-guest'];

/** An operator's invitation has the inviter 0. */
export const isFirstInvitation = ({ inviter, note }: Invitation): boolean =>
  inviter === 0 && (note === FIRST_INVITATION.note || note === NOTE_WITHOUT_ROLE);

/** The name of the account that has used an invitation through single sign-on; null for any other entry. */
export const signedOnName = ({ what, by }: AuditEntry): string | null =>
  what === 'revoke' && by.endsWith(SIGN_ON_SUFFIX) ? by.slice(0, -SIGN_ON_SUFFIX.length) : null;

/** The number of the invitation that makes an administrator; undefined if the chat remembers none. */
export function administratorInvitation({ people }: ChatState): number | undefined {
  // The subject of an entry about an invitation is its number.
  for (const entry of people.auditLog.values()) {
    const isCreation = entry.by === FIRST_START && entry.note === FIRST_INVITATION.note;
    if (isCreation || signedOnName(entry) !== null) return Number(entry.subject);
  }

  // The log may have dropped the entry while the link was unused. A chat's first invitation has the number 1.
  // It is deleted within minutes of its use, so this cannot grant the role again later.
  return people.invitations.get(1)?.note === FIRST_INVITATION.note ? 1 : undefined;
}

/** The name of the account that has used that invitation, and still waits for its role; otherwise null. */
export function dueAdministrator(state: ChatState): string | null {
  const invitation = administratorInvitation(state);
  if (invitation === undefined) return null;

  // A single sign-on can race with a sign-up, and the earlier one counts.
  const entries = state.people.auditLog.ascending();
  const use = entries.find(
    (it) => it.subject === `${invitation}` && (it.isSignUp === true || signedOnName(it) !== null),
  );
  if (use === undefined) return null;

  const name = signedOnName(use) ?? use.by;
  const isDecided = entries.some(
    (it) => it.number > use.number && it.subject === name && DECISIONS.includes(it.what),
  );
  const person = personOfSignUp(state, { ...use, by: name });
  if (isDecided || person === undefined || person.isAdministrator) return null;

  // The rules refuse the role in these cases, so the leader would repeat its command forever.
  const hasPassword = state.accounts.get(person.account)?.passwordHash !== null;
  return hasPassword && person.ban === null && !person.isGuest ? name : null;
}
