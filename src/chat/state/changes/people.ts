/*
 * The functions that change the records around accounts: profiles, credentials, invitations and the audit
 * log. Each applies the `Change` of the same name (`change.ts`). A `Person` holds an account's profile, ban
 * and login data, and `pendingChanges` collects what nodes must push to clients.
 */

import type { AccountIndex } from '../../ids.ts';
import type { ChatState } from '../chat-state.ts';
import { settleInvitations } from '../invited-addresses.ts';
import {
  appKey,
  type AuditEntry,
  type Invitation,
  type Person,
  type Profile,
  type Registration,
} from '../people.ts';
import type { ActivityMarks } from '../activity-marks-and-pictures.ts';
import { deleteInvitation, storeInvitation } from '../store-invitations.ts';
import { reportGuestCounts } from '../guests.ts';

/** Records that a deleted account still has to leave its rooms, which takes several commands. */
export function beginDeparture(
  { people }: ChatState,
  { account, name }: { account: AccountIndex; name: string },
): void {
  people.departures.set({ account, name });
}

export function endDeparture({ people }: ChatState, { account }: { account: AccountIndex }): void {
  people.departures.delete(account);
}

export function setPassword(
  state: ChatState,
  { account, passwordHash }: { account: AccountIndex; passwordHash: string },
): void {
  state.alterAccount(account, (it) => {
    it.passwordHash = passwordHash;
    it.credentialVersion += 1;
  });
}

/** Voids the account's links that reset its password or confirm an address, as a new password does. */
export function voidEmailedLinks(state: ChatState, { account }: { account: AccountIndex }): void {
  state.alterAccount(account, (it) => void (it.credentialVersion += 1));
}

/** The private settings that an account's devices show. */
const PRIVATE_FIELDS = ['quietUntilMs', 'quietHours', 'mail'] as const;

export function setPerson(state: ChatState, { person }: { person: Person }): void {
  const { people, pendingChanges } = state;
  const before = people.personOf(person.account);
  people.persons.set(person);

  // Every address passes through here, whether it comes from a user, an operator, a provider or an import.
  if (person.mail !== before.mail) settleInvitations(state, person.mail);

  const hasBanChanged = (before.ban === null) !== (person.ban === null);
  if (hasBanChanged || before.isAdministrator !== person.isAdministrator)
    pendingChanges.profile(person.account, ['rights']);

  if (before.isGuest !== person.isGuest) {
    pendingChanges.profile(person.account, ['isGuest']);
    pendingChanges.listChanged(person.account);
    reportGuestCounts(state, person.account);
  }

  // These fields are private, so only the account's own devices learn of a change.
  if (PRIVATE_FIELDS.some((field) => before[field] !== person[field]))
    pendingChanges.listChanged(person.account);
}

/** Updates the given fields of the account's profile. */
export function setProfile(
  { people, pendingChanges }: ChatState,
  { account, to }: { account: AccountIndex; to: Profile },
): void {
  people.persons.set({ ...people.personOf(account), ...to });
  pendingChanges.profile(account, Object.keys(to));
}

export function setActivityMarks(state: ChatState, { marks }: { marks: ActivityMarks }): void {
  state.activityMarks.set(marks);
  state.pendingChanges.activityMarks(marks.account);
}

/** Revokes the account's one-time login code. */
export function dropLoginCode({ people }: ChatState, { account }: { account: AccountIndex }): void {
  const person = people.personOf(account);
  if (person.loginCode !== null) people.persons.set({ ...person, loginCode: null });
}

export function dropAppPassword({ apps }: ChatState, app: { account: AccountIndex; name: string }): void {
  apps.delete(appKey(app));
}

export function setRegistration(
  { people }: ChatState,
  { registration }: { registration: Registration },
): void {
  people.registration = registration;
}

export function setInvitation(state: ChatState, { invitation }: { invitation: Invitation }): void {
  const { people } = state;
  storeInvitation(state, invitation);
  people.invitationsEver = Math.max(people.invitationsEver, invitation.number);
}

export function dropInvitation(state: ChatState, { number }: { number: number }): void {
  deleteInvitation(state, number);
}

export function appendAudit({ people, rules }: ChatState, { entry }: { entry: AuditEntry }): void {
  people.appendAudit(entry, rules);
}
