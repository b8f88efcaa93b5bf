/*
 * The links between accounts and their identities at the provider of single sign-on.
 *
 * An unlinked account keeps its `ssoIdentity`, which then no longer opens it. So it keeps a linked account's
 * restrictions: its logins expire, `sso require` refuses its password, and it gets no password link.
 *
 * Each link belongs to a "generation", and only those of the current one are valid. Starting the next
 * generation therefore unlinks all accounts at once, however many there are.
 */

import { VERSION_WITH } from '../version-table.ts';
import type { Change } from './changes/change.ts';
import type { ChatState } from './chat-state.ts';
import { configOf } from './login-and-mail.ts';
import { mailKey, type Person } from './people.ts';

// The names of the settings behind `currentGeneration`, `formerIssuerOf` and `pastIssuers`.
const GENERATION = 'login.generation';
const FORMER_ISSUER = 'login.formerIssuer';
const PAST_ISSUERS = 'login.pastIssuers';

const MAX_PAST_ISSUERS = 8;

export const currentGeneration = ({ settings }: ChatState): number =>
  Number(settings.get(GENERATION)?.value ?? 0);

/** Whether the user's identity opens their account. */
export const isLinked = (state: ChatState, person: Person): boolean =>
  person.ssoIdentity !== '' && !person.isSsoUnlinked && person.ssoGeneration === currentGeneration(state);

/** Whether an operator has unlinked the account, and it has had neither a new link nor a reset since. */
export const awaitsLink = (state: ChatState, person: Person): boolean =>
  person.ssoIdentity !== '' && !isLinked(state, person);

export const linkCount = (state: ChatState): number =>
  state.people.bySsoGeneration.count(currentGeneration(state));

/** Whether a new identity with the account's address gets the account, as long as that is not linked. */
export function isFoundByAddress({ people }: ChatState, person: Person): boolean {
  if (person.ssoIdentity === '') return person.isMailFromOperator;

  // A provider may have given a former employee's address to a new one, so that two accounts have it.
  if (people.byMail.count(mailKey(person.mail)) !== 1) return false;
  if (person.isMailFromOperator) return true;

  // An identity that was unlinked by name may be an intruder's, and the address may have come from it.
  return !person.isSsoUnlinked && person.isMailFromProvider;
}

/** The replaced issuer to which accounts are still linked; null if there is none. */
export const formerIssuerOf = ({ settings }: ChatState): string | null =>
  settings.get(FORMER_ISSUER)?.value ?? null;

export const FORGET_FORMER_ISSUER: Change = { kind: 'dropSetting', name: FORMER_ISSUER };

/** The latest issuers that were replaced, newest first. Unlinked accounts may have identities of these. */
export const pastIssuers = ({ settings }: ChatState): readonly string[] =>
  settings.get(PAST_ISSUERS)?.value.split(' ') ?? [];

/** Removes the endings with which a URL still leads to the same issuer. */
const bareIssuer = (url: string): string => url.replace(/\/(?:\.well-known\/openid-configuration)?$/, '');

export const isSameIssuer = (one: string, other: string): boolean => bareIssuer(one) === bareIssuer(other);

const setTo = (name: string, value: string): Change => ({ kind: 'setSetting', setting: { name, value } });

/** The changes that keep `formerIssuerOf` and `pastIssuers` right when an operator sets up this issuer. */
export function trackIssuer(state: ChatState, issuer: string): readonly Change[] {
  if (state.rules < VERSION_WITH.ssoUnlinking) return [];

  const issuerOfLinks = formerIssuerOf(state) ?? configOf(state, 'login')?.issuer ?? issuer;
  if (isSameIssuer(issuerOfLinks, issuer)) return [FORGET_FORMER_ISSUER];

  const past = new Set([bareIssuer(issuerOfLinks), ...pastIssuers(state)]);
  return [
    setTo(PAST_ISSUERS, [...past].slice(0, MAX_PAST_ISSUERS).join(' ')),
    linkCount(state) === 0 ? FORGET_FORMER_ISSUER : setTo(FORMER_ISSUER, issuerOfLinks),
  ];
}

/** The changes that unlink all accounts. */
export const startNextGeneration = (state: ChatState): readonly Change[] => [
  setTo(GENERATION, `${currentGeneration(state) + 1}`),
  FORGET_FORMER_ISSUER,
];
