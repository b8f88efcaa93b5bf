/* Checks email addresses, and finds them in a list that was typed or pasted. */

/**
 * A plain email address without a display name. The other forms that the standard allows do not occur in
 * practice.
 */
const ADDRESS = /^[\w.!#$%&'*+/=?^`{}~-]{1,64}@[A-Za-z0-9-]{1,63}(?:\.[A-Za-z0-9-]{1,63}){0,8}$/;

export const isMailAddress = (text: string): boolean => text.length <= 254 && ADDRESS.test(text);

/**
 * Converts the international domain of an address to Punycode, the form that is stored and that every mail
 * server accepts. For example, `ann@bücher.de` becomes `ann@xn--bcher-kva.de`. The URL parser does the
 * conversion. Any other text is returned unchanged.
 */
export function asciiAddress(text: string): string {
  const [, user, domain = ''] = /^([^@]{1,64})@([\p{L}\p{M}\p{N}.-]{1,253})$/u.exec(text) ?? [];
  const url = `http://${domain}`;
  return user === undefined || isMailAddress(text) || !URL.canParse(url)
    ? text
    : `${user}@${new URL(url).hostname}`;
}

/**
 * Removes the quoted display name from `"Lee, Ann" <ann@example.com>`. Such a name may contain commas or an
 * `@`, which would confuse the search for addresses.
 */
export const withoutQuotedNames = (text: string): string => text.replaceAll(/"[^"]{0,200}" ?</g, ' <');

/**
 * The words with an `@` in a list that was typed or pasted, such as
 * `"Lee, Ann" <ann@example.com>; bob@example.com`. It drops quoted display names, splits at separators and
 * brackets, and strips single quotes or a final period.
 */
export const addressCandidatesIn = (text: string): readonly string[] =>
  withoutQuotedNames(text)
    .split(/[\s,;:<>"()[\]]+/)
    .filter((it) => it.includes('@'))
    .map((it) => asciiAddress(it.replace(/^'(.*)'$|^(.*)\.$/, '$1$2')));

/** The valid addresses in such a list, without duplicates. */
export const addressesIn = (text: string): readonly string[] => [
  ...new Map(
    addressCandidatesIn(text)
      .filter(isMailAddress)
      .map((it) => [it.toLowerCase(), it]),
  ).values(),
];

/** The most addresses that one action can invite, each with its own code. */
export const MAX_INVITEES = 100;
