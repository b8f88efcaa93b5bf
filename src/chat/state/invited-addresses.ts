/*
 * Which email addresses an invitation to sign up is for, and when it therefore ends early.
 *
 * A list of recipients is one text, with a comma around each address: `,ann@example.com,bob@example.com,`.
 * It can have a thousand addresses, and this form can be searched without splitting it.
 */

import { FactDigest } from '../schema/state-hash.ts';
import { isMailAddress } from '../text/mail-addresses.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { Change } from './changes/change.ts';
import type { ChatState } from './chat-state.ts';
import { mailKey, type Invitation, type Person } from './people.ts';
import { deleteInvitation, storeInvitation } from './store-invitations.ts';

/** Bounds the `recipients` of all invitations together, and so the search for an address. */
export const MAX_RECIPIENT_CHARACTERS = 300_000;

export const toRecipients = (addresses: readonly string[]): string => `,${mailKey(addresses.join())},`;

/** The addresses that an invitation is for, as lookup keys. */
function addressesOf(invitation: Invitation): readonly string[] {
  if (invitation.recipients !== undefined) return invitation.recipients.slice(1, -1).split(',');

  const address = onlyAddressOf(invitation);
  return isMailAddress(address) ? [address] : [];
}

/** The address of an invitation without `recipients`. Unless an operator created it, that may be its note. */
const onlyAddressOf = ({ mail, inviter, note }: Invitation): string =>
  mailKey(mail ?? (inviter === 0 ? '' : note));

/** Those of the invitations that are for this address. */
export function addressedTo(invitations: Iterable<Invitation>, mail: string): readonly Invitation[] {
  if (!isMailAddress(mail)) return [];

  const [key, entry] = [mailKey(mail), toRecipients([mail])];
  return [...invitations].filter((it) => it.recipients?.includes(entry) ?? onlyAddressOf(it) === key);
}

/** The invitations that the rules may end for this address. There are none before version 9. */
const invitationsFor = ({ rules, people }: ChatState, mail: string): readonly Invitation[] =>
  rules < VERSION_WITH.endedInvitations ? [] : addressedTo(people.invitations.values(), mail);

const drop = ({ number }: Invitation): Change => ({ kind: 'dropInvitation', number });

/**
 * Ends the invitations of an address that an account has just got. A code that others share stays, with at
 * most one use for each recipient who has no account yet.
 */
export function settleInvitations(state: ChatState, mail: string): void {
  const { byMail } = state.people;
  for (const invitation of invitationsFor(state, mail)) {
    if (invitation.hasSpareUses === true) continue;

    const waiting = addressesOf(invitation).filter((it) => byMail.count(it) === 0).length;
    if (waiting === 0) deleteInvitation(state, invitation.number);
    else if (waiting < invitation.uses) storeInvitation(state, { ...invitation, uses: waiting });
  }
}

const isForOnePerson = (it: Invitation): boolean => it.hasSpareUses !== true && addressesOf(it).length === 1;

/** The changes that end a person's invitations once they use one. They may never confirm the address. */
export function revokeDuplicatesOf(state: ChatState, used: Invitation): readonly Change[] {
  if (!isForOnePerson(used)) return [];

  const invitations = addressesOf(used).flatMap((mail) => invitationsFor(state, mail));
  return invitations.filter(isForOnePerson).map(drop);
}

/** A number above 0 by which an address can be recognized without being stored. */
const checksumOf = (mail: string): number => 1 + (new FactDigest().begin(0, 0).text(mailKey(mail)).low >>> 0);

/** What a new account records of its invitation, so that a ban works even without a confirmed address. */
export function inviteeFields({ rules }: ChatState, used: Invitation): Partial<Person> {
  if (rules < VERSION_WITH.endedInvitations) return {};

  const [address = ''] = addressesOf(used);
  return { usedInvitation: used.number, invitedAs: isForOnePerson(used) ? checksumOf(address) : 0 };
}

/**
 * What a new account of single sign-on records of its invitation. The provider has verified the address, so
 * it identifies all invitations that were sent to the user, including shared ones.
 */
export const verifiedInviteeFields = (
  { rules }: ChatState,
  used: Invitation,
  mail: string,
): Partial<Person> =>
  rules < VERSION_WITH.leaversInvitations ? {} : { usedInvitation: used.number, invitedAs: checksumOf(mail) };

/** Whether a banned user signed up with an invitation for this address. */
export const isBannedInvitee = ({ people }: ChatState, mail: string): boolean =>
  people.bannedInvitees.count(checksumOf(mail)) > 0;

/** Whether the user has the invitation's code, because they signed up with it, or it was sent to them. */
export function isKnownTo(invitation: Invitation, person: Person): boolean {
  if (invitation.number === person.usedInvitation) return true;

  const confirmed = mailKey(person.mail);
  return addressesOf(invitation).some((it) => it === confirmed || checksumOf(it) === person.invitedAs);
}

/** The changes that revoke the invitations whose code this user has, even if others share it. */
export function revokeInvitationsFor({ rules, people }: ChatState, person: Person): readonly Change[] {
  if (rules < VERSION_WITH.endedInvitations) return [];

  // Older rules spare a code without recipients.
  const known = people.invitations.ascending().filter((it) => isKnownTo(it, person));
  return known
    .filter((it) => rules >= VERSION_WITH.leaversInvitations || addressesOf(it).length > 0)
    .map(drop);
}

/** The changes that drop the expired and used-up invitations, so that their addresses are not kept. */
export function dropStaleInvitations({ rules, people, atMs }: ChatState): readonly Change[] {
  if (rules < VERSION_WITH.endedInvitations) return [];
  return [...people.invitations.values()].filter((it) => it.uses === 0 || it.untilMs < atMs).map(drop);
}
