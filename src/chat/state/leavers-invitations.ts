/*
 * The invitations with which a "leaver" could sign up again. That is a user who was banned, deleted or made a
 * guest, or a guest who was removed from their room. From version 13 on, the rules revoke these invitations.
 */

import type { AccountIndex, ConversationIndex } from '../ids.ts';
import { idOfName } from '../text/account-ids.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';
import { membershipIn } from './conversation.ts';
import { isKnownTo } from './invited-addresses.ts';
import { accountWithId, type AuditEntry, type Invitation, type Person } from './people.ts';
import { deleteInvitation } from './store-invitations.ts';

/** The `usedInvitation` of a user who signed up without one, or before version 9 recorded it. */
const NOT_RECORDED = 0;

/** Revokes the invitations that the user has used or was sent. With `room`, only those for its guests. */
export function revokeKnownInvitations(state: ChatState, user: AccountIndex, room?: ConversationIndex): void {
  if (state.rules < VERSION_WITH.leaversInvitations) return;

  // Skip the search if no invitation can match, as for the many temporary accounts that IRC deletes.
  const person = state.people.personOf(user);
  if (person.usedInvitation === NOT_RECORDED && person.mail === '') return;

  const { invitations } = state.people;
  const candidates = [...invitations.values()].filter((it) => room === undefined || it.guestRoom === room);
  for (const { number } of candidates.filter((it) => isKnownTo(it, person))) deleteInvitation(state, number);
}

/** The numbers of the usable invitations with which a leaver signed up, in ascending order. */
export function invitationsUsedByLeavers(state: ChatState): readonly number[] {
  const { invitations, auditLog } = state.people;

  // Only the audit log remembers a deleted account. The subject of a sign-up is its invitation's number.
  const numbers = new Set<number>();
  for (const entry of auditLog.values()) {
    const invitation = entry.isSignUp === true ? invitations.get(Number(entry.subject)) : undefined;
    if (invitation === undefined || invitation.uses <= 0) continue;
    if (hasLeft(state, personOfSignUp(state, entry), invitation)) numbers.add(invitation.number);
  }
  return [...numbers].sort((a, b) => a - b);
}

/** When a chat reaches version 13, fills in `usedInvitation`, and revokes the invitations of past leavers. */
export function migrateUsedInvitations(state: ChatState): void {
  const { auditLog, invitations, persons } = state.people;

  // Version 8 recorded sign-ups only in the audit log. A name may have been reused, so the newest one wins.
  for (const entry of auditLog.ascending().toReversed()) {
    const person = entry.isSignUp === true ? personOfSignUp(state, entry) : undefined;
    if (person?.usedInvitation === NOT_RECORDED)
      persons.set({ ...person, usedInvitation: Number(entry.subject) });
  }

  // The audit log has only the latest sign-ups, so the accounts are searched too.
  for (const number of invitationsUsedByLeavers(state)) deleteInvitation(state, number);
  for (const person of persons.values()) {
    const invitation = invitations.get(person.usedInvitation);
    if (invitation !== undefined && hasLeft(state, person, invitation))
      deleteInvitation(state, invitation.number);
  }
}

/** The user who signed up; undefined if their account was deleted. */
export function personOfSignUp(state: ChatState, { by, atMs }: AuditEntry): Person | undefined {
  const account = accountWithId(state, idOfName(by));
  const person = account && state.people.personOf(account.index);

  // An account that was created after the sign-up has only reused the name.
  return person !== undefined && person.createdMs <= atMs ? person : undefined;
}

/** Whether the user is deleted, or has otherwise lost the access that the invitation gives. */
function hasLeft(state: ChatState, person: Person | undefined, invitation: Invitation): boolean {
  if (person === undefined || person.ban !== null) return true;

  // An invitation for members would make a guest a member again.
  if (invitation.guestRoom === undefined) return person.isGuest;

  // One for guests would bring them back into a room from which they were removed ("barred") or banned.
  const room = state.conversations.table.get(invitation.guestRoom);
  const status = room?.kind === 'room' ? membershipIn(state, room, person.account)?.kind : undefined;
  return status === 'barred' || status === 'banned';
}
