/*
 * Which account a single sign-on gets if its identity is not linked yet. Only an email address opens an
 * existing account. A "subject", the provider's ID for a user, does not, because two providers can give the
 * same one to different people. A subject or a name is still reason enough to create no second account.
 */

import type { ChatState } from '../state/chat-state.ts';
import { addressedTo } from '../state/invited-addresses.ts';
import { providerOf } from '../state/login-and-mail.ts';
// oxlint-disable-next-line no-restricted-imports -- the user has no account yet
import { findAccount, mailKey, type Invitation, type Person } from '../state/people.ts';
import { awaitsLink, formerIssuerOf, isFoundByAddress, isLinked } from '../state/sso-links.ts';
import { refuse, type Decision } from './command.ts';
import { isValidInvitation } from './new-accounts.ts';

/** A user's identity, as the node received it from the single sign-on provider. */
export interface VerifiedIdentity {
  /** A digest of the user's identity at the provider. The name is that of the field in the login ticket. */
  readonly company: string;
  /** The email address from the provider, or empty if it cannot be trusted. */
  readonly mail: string;
  /** The name for a new account. It is valid, but may be taken. */
  readonly name: string;
  readonly displayName: string;
  /** The identities that the same subject has at the past issuers, if there are any. */
  readonly pastIdentities?: readonly string[] | undefined;
  /** Set if the provider did not authenticate the user during this sign-in. */
  readonly isSessionReused?: boolean | undefined;
}

/** Finds the account that a new identity gets by its address. There must be only one such account. */
export function personByMail(state: ChatState, identity: VerifiedIdentity): Person | undefined {
  // Together with the subject, even an address that the user has entered is proof enough.
  const hasSameSubject = (it: Person): boolean =>
    !it.isSsoUnlinked && identitiesOfSubject(identity).includes(it.ssoIdentity);

  const [only, ...others] = state.people.byMail
    .of(mailKey(identity.mail))
    .filter((it) => !isLinked(state, it) && (isFoundByAddress(state, it) || hasSameSubject(it)));
  return others.length === 0 ? only : undefined;
}

/** Refuses to create an account for a user who may have one already, which only an operator can tell. */
export function refuseSecondAccount(state: ChatState, identity: VerifiedIdentity): Decision<never> | null {
  // Under a new issuer, every user has a new identity, including the banned ones.
  if (formerIssuerOf(state) !== null) return refuse('issuer-changed', '');

  const { byMail, bySsoIdentity } = state.people;
  const withAddress = byMail.of(mailKey(identity.mail)).filter((it) => awaitsLink(state, it));
  if (withAddress.length > 0) return refuseIfAnyBanned(withAddress) ?? refuse('awaits-link', '');

  // `sso unlink NAME` means that the identity was not the owner's. Such an account counts only if banned.
  const mayBeTheirs = (it: Person): boolean =>
    awaitsLink(state, it) && (!it.isSsoUnlinked || it.ban !== null);
  const withSubject = identitiesOfSubject(identity).flatMap((it) => bySsoIdentity.of(it));
  // This may be a different person, so the refusal reveals no ban.
  return [...withSubject, ...namesakeOf(state, identity)].some(mayBeTheirs)
    ? refuse('awaits-link', '')
    : null;
}

/** Whether a single sign-on from a logged-out client would create an account for this identity. */
export const isNewUser = (state: ChatState, identity: VerifiedIdentity): boolean =>
  !state.people.bySsoIdentity.of(identity.company).some((it) => isLinked(state, it)) &&
  personByMail(state, identity) === undefined &&
  refuseSecondAccount(state, identity) === null;

/**
 * Refuses a new account while no operator has chosen whom single sign-on admits, because a public provider
 * vouches for anybody. A user whose address has an open invitation is chosen, unless it is a guest's.
 */
export function refuseUnchosenUser(
  state: ChatState,
  { mail }: VerifiedIdentity,
  nowMs: number,
): Decision<never> | null {
  if (providerOf(state)?.only !== '') return null;
  return admittingInvitation(state, mail, nowMs) === undefined ? refuse('sso-creates-none', '') : null;
}

/** The oldest open invitation that admits this verified address as a member. */
export function admittingInvitation(state: ChatState, mail: string, nowMs: number): Invitation | undefined {
  const { registration, invitations } = state.people;
  if (registration === 'closed') return undefined;

  return addressedTo(invitations.ascending(), mail).find(
    (it) => it.guestRoom === undefined && isValidInvitation(state, it, nowMs),
  );
}

export function refuseIfAnyBanned(people: readonly Person[]): Decision<never> | null {
  const [reason] = people.flatMap(({ ban }) => ban ?? []);
  return reason === undefined ? null : refuse('banned', reason);
}

const identitiesOfSubject = ({ company, pastIdentities = [] }: VerifiedIdentity): readonly string[] => [
  company,
  ...pastIdentities,
];

/** The user who has the identity's name, unless their addresses tell the two apart. */
function namesakeOf(state: ChatState, { name, mail }: VerifiedIdentity): readonly Person[] {
  const account = findAccount(state, name);
  if (account === undefined) return [];

  const person = state.people.personOf(account.index);
  return mail !== '' && isFoundByAddress(state, person) ? [] : [person];
}
