/*
 * Turns the claims of an OpenID Connect provider into a chat user, and decides whether that user is admitted.
 * `DIFFERENCES` lists the variants of claim names and values that providers use. `Provider` holds the
 * operator's settings. With `only`, such as `groups=chat`, users need that claim. With `mail: 'trusted'`,
 * unverified addresses are accepted.
 */

import { createHash } from 'node:crypto';
import { looksOfficial } from '../../chat/protocol/typed-names.ts';
import { type Provider } from '../../chat/state/login-and-mail.ts';
import { asciiAddress, isMailAddress } from '../../chat/text/mail-addresses.ts';
import { accountName, normalText, profileFault } from '../../chat/text/visible-text.ts';
import { DIFFERENCES } from './provider-differences.ts';

/** What an ID token or the UserInfo endpoint reports about a user. */
export type Claims = Readonly<Record<string, unknown>>;

/** A user who has signed in at the provider. */
export interface SsoUser {
  /**
   * The user's stable identity at the provider, which is a digest of the issuer and the subject. The name
   * `company` is fixed, because login tickets and the log store it.
   */
  readonly company: string;
  /** The provider's own ID for the user. */
  readonly subject: string;
  /** Empty unless the address is verified or trusted. */
  readonly mail: string;
  /** The name to use if a new account is created. */
  readonly name: string;
  readonly displayName: string;
  /** Set if the provider did not authenticate the user during this sign-in. */
  readonly isSessionReused?: true;
}

const MAX_CLAIM_CHARACTERS = 1_000;
const MAX_NAME_CHARACTERS = 64;
/** OpenID Connect allows no longer subject. */
const MAX_SUBJECT_CHARACTERS = 255;
const FALLBACK_NAME = 'member';

function textIn(claims: Claims, name: string): string {
  const value = claims[name];
  return typeof value === 'string' ? value.slice(0, MAX_CLAIM_CHARACTERS) : '';
}

const firstNonEmpty = (texts: readonly string[]): string => texts.find((text) => text !== '') ?? '';

/**
 * Returns the name of the claim that the operator's option `--only`, such as `groups=chat`, requires. Empty
 * without that option.
 */
export const requiredClaim = ({ only }: Provider): string => only.split('=', 1)[0] ?? '';

/**
 * Returns the claim with this name, or else the nested one with this path, such as `realm_access.roles`.
 * Undefined if there is neither. A name may contain dots itself, as `https://example.com/roles` does. The
 * path is therefore matched against the names that exist, and not split at its dots.
 */
function claimAt(claims: Claims, path: string): unknown {
  if (Object.hasOwn(claims, path)) return claims[path];

  for (const [name, value] of Object.entries(claims)) {
    const hasClaims = typeof value === 'object' && value !== null && !Array.isArray(value);
    if (!hasClaims || !path.startsWith(`${name}.`)) continue;

    const nested = claimAt(value as Claims, path.slice(name.length + 1));
    if (nested !== undefined) return nested;
  }
  return undefined;
}

/** Returns the name of the claim that marks the address as verified, if there is one. */
const verifiedClaim = (claims: Claims): string | undefined =>
  DIFFERENCES.verifiedClaim.variants.find((name) => name in claims);

/**
 * Decides how much a sign-in needs the UserInfo endpoint. With `none`, it is not called. With `optional`, the
 * sign-in continues if it fails.
 */
export function userInfoNeed(idToken: Claims, provider: Provider): 'none' | 'optional' | 'required' {
  // These decide whether the user is admitted, and which account is theirs. Some ID tokens have only the
  // subject.
  const hasRequiredClaim = provider.only === '' || claimAt(idToken, requiredClaim(provider)) !== undefined;
  if (!hasRequiredClaim || !('email' in idToken)) return 'required';

  // Google's token has no `preferred_username`, and Entra's may not say whether the address is verified.
  // Without UserInfo, a new account is then named after the address, or gets no address.
  const hasNames = 'name' in idToken && 'preferred_username' in idToken;
  const isAddressSettled = provider.mail === 'trusted' || verifiedClaim(idToken) !== undefined;

  // A sign-in can do without one of the two, but not without both.
  if (hasNames && isAddressSettled) return 'none';
  return hasNames || isAddressSettled ? 'optional' : 'required';
}

/**
 * Merges the claims, with priority for the ID token. UserInfo's verified flag is dropped if it refers to a
 * different address.
 */
export function mergeClaims(idToken: Claims, userInfo: Claims, provider: Provider): Claims {
  const isSameAddress = !('email' in idToken) || idToken['email'] === userInfo['email'];
  const droppedClaims: readonly string[] = isSameAddress ? [] : DIFFERENCES.verifiedClaim.variants;
  const added = Object.fromEntries(
    Object.entries(userInfo).filter(([name]) => !droppedClaims.includes(name)),
  );

  // The token's `resource_access` replaces that of UserInfo, although only the latter may contain
  // `resource_access.chat.roles`. So the required claim is also copied by itself, under its whole path.
  const path = requiredClaim(provider);
  const required = claimAt(idToken, path) ?? claimAt(added, path);
  return { ...added, ...(required !== undefined && { [path]: required }), ...idToken };
}

/**
 * Whether the email address may be used, because the provider has verified it or the operator trusts all
 * addresses. Some values mean "verified" in any claim, and others only in one provider's claim.
 */
function isAddressAccepted({ mail }: Provider, claims: Claims): boolean {
  const name = verifiedClaim(claims) ?? 'email_verified';
  const flag = claims[name];
  if (DIFFERENCES.verifiedValueOfClaim.variants.some((it) => it.claim === name && it.value === flag))
    return true;
  return mail === 'trusted' || DIFFERENCES.verifiedValue.variants.some((value) => value === flag);
}

const usernameIn = (claims: Claims): string =>
  firstNonEmpty(DIFFERENCES.username.variants.map((name) => textIn(claims, name)));

/** Returns a label that identifies the user in messages for operators. */
export const userLabel = (claims: Claims): string =>
  firstNonEmpty([textIn(claims, 'email'), usernameIn(claims), textIn(claims, 'sub')]).slice(0, 100);

const identityOf = (issuer: string, subject: string): string =>
  createHash('sha256').update(`${issuer} ${subject}`).digest('hex').slice(0, 32);

/** The identities that a subject can have at the issuers with these URLs. */
export const identitiesAt = (issuers: readonly string[], subject: string): readonly string[] =>
  issuers.flatMap((url) =>
    DIFFERENCES.issuerSuffix.variants.map((suffix) => identityOf(url + suffix, subject)),
  );

/**
 * Builds the chat user from the claims. A display name loses any `|`, which separates fields in the chat's
 * protocol.
 */
export function ssoUserFrom(provider: Provider, claims: Claims): SsoUser {
  const email = asciiAddress(textIn(claims, 'email'));

  // The full name is the claim `name`, or else `given_name` and `family_name` together.
  const fullName = firstNonEmpty(
    DIFFERENCES.fullName.variants.map((parts) =>
      parts
        .map((name) => textIn(claims, name))
        .join(' ')
        .trim(),
    ),
  );
  const displayName = Array.from(normalText(fullName.replaceAll('|', ' ')))
    .slice(0, MAX_NAME_CHARACTERS)
    .join('');

  const subject = String(claims['sub']);
  return {
    company: identityOf(String(claims['iss']), subject),
    subject: subject.slice(0, MAX_SUBJECT_CHARACTERS),
    mail: isAddressAccepted(provider, claims) && isMailAddress(email) ? email : '',
    name: chooseAccountName([usernameIn(claims), email, fullName]),
    displayName: profileFault('name', displayName) === null ? displayName : '',
  };
}

/**
 * Returns the first candidate that yields a valid name and does not look like an operator's. Of an email
 * address, the part before the `@` is used. Names that are in use are not excluded here, hence `() => false`.
 */
function chooseAccountName(candidates: readonly string[]): string {
  const names = candidates.map((it) => accountName([it.split('@', 1)[0] ?? '', FALLBACK_NAME], () => false));
  return names.find((name) => name !== FALLBACK_NAME && !looksOfficial(name)) ?? FALLBACK_NAME;
}

/** Whether the claims satisfy `only`, such as `groups=chat`. The claim may be one value or a list. */
export function isAdmitted(only: string, claims: Claims): boolean {
  if (only === '') return true;

  // The value may contain `=` itself. Some providers put a prefix before a group, so `/chat` counts too.
  const [name = '', ...valueParts] = only.split('=');
  const prefixes = name === 'groups' ? DIFFERENCES.groupPrefix.variants : [''];
  const accepted = new Set(prefixes.map((prefix) => prefix + valueParts.join('=')));
  return [claimAt(claims, name) ?? []]
    .flat()
    .some((value) => accepted.has(typeof value === 'string' ? value : JSON.stringify(value)));
}

/** Splits `factor`, such as `amr=otp,hwk`, into the claim's name and its accepted values. */
function parseFactor(factor: string): readonly [name: string, values: readonly string[]] {
  const at = factor.indexOf('=');
  return [factor.slice(0, at), factor.slice(at + 1).split(',')];
}

/** The parameters of an authorization request that ask the provider for the required factor, if any. */
export function factorParameters({ factor }: Provider): Readonly<Record<string, string>> {
  if (factor === undefined) return {};

  // `acr_values` makes Keycloak and Okta ask the user for that level. Google sends `amr` only on request.
  const [name, values] = parseFactor(factor);
  if (name === 'acr') return { acr_values: values.join(' ') };
  return { claims: JSON.stringify({ id_token: { amr: { essential: true } } }) };
}

/** Why the ID token does not report the required factor; null if it does, or if none is required. */
export function factorFault({ factor }: Provider, idToken: Claims): string | null {
  if (factor === undefined) return null;

  const [name, values] = parseFactor(factor);
  if (values.some((value) => isAdmitted(`${name}=${value}`, idToken))) return null;

  // Both claims are shown, because the operator may have chosen the wrong one.
  const sent = ['amr', 'acr'].map((it) => (it in idToken ? describeClaim(it, idToken) : `no ${it}`));
  return `this chat requires a second factor (${factor}), but the ID token had ${sent.join(' and ')}`;
}

const MAX_SHOWN_CHARACTERS = 300;
const shortened = (text: string): string =>
  text.length > MAX_SHOWN_CHARACTERS ? `${text.slice(0, MAX_SHOWN_CHARACTERS)}…` : text;

/** Describes what the provider sent for one claim. The text follows "the provider sent" in a message. */
export function describeClaim(name: string, claims: Claims): string {
  const value = claimAt(claims, name);
  if (value !== undefined) return `${name}=${shortened(JSON.stringify(value))}`;

  // For a user with very many groups, some providers send a marker claim instead of the list.
  if (name === 'groups' && DIFFERENCES.groupOverage.variants.some((marker) => marker in claims))
    return 'no groups, because the user has too many (require an app role instead)';
  return `no claim "${name}" (claims: ${shortened(Object.keys(claims).toSorted().join(', '))})`;
}

/** Why the user's address was not accepted; null if it was, or if there is none. */
export function addressWarning(provider: Provider, claims: Claims): string | null {
  if (textIn(claims, 'email') === '' || isAddressAccepted(provider, claims)) return null;

  const sent = describeClaim(verifiedClaim(claims) ?? 'email_verified', claims);
  return `ignored the unverified address of ${userLabel(claims)}: the provider sent ${sent}. If users cannot change their addresses, use --mail trusted`;
}
