/*
 * Reads one entry of a list of recipients, such as `Ann Lee <ann@example.com>` or a cell of a table. An entry
 * stands for one person, so it must have exactly one address.
 */

import { addressCandidatesIn, isMailAddress } from '../../../chat/text/mail-addresses.ts';

export type Entry =
  | { readonly kind: 'address'; readonly address: string }
  /** `text` is the part of the list that has no valid address, or several. */
  | { readonly kind: 'none' | 'several'; readonly text: string };

/** An entry with the number of the line on which it starts. */
export type NumberedEntry = Entry & { readonly line: number };

/** The words with an `@`, valid or not, without duplicates. */
export const candidatesIn = (text: string): readonly string[] => [
  ...new Map(addressCandidatesIn(text).map((word) => [word.toLowerCase(), word])).values(),
];

/** Reads an entry that may have a name or other text beside its address. */
export function readEntry(text: string): Entry {
  const candidates = candidatesIn(text);
  const [address] = candidates;
  if (address === undefined) return { kind: 'none', text };

  const invalid = candidates.find((word) => !isMailAddress(word));
  if (invalid !== undefined) return { kind: 'none', text: invalid };
  if (candidates.length > 1) return { kind: 'several', text };

  // In `Ann <ann@example.com> Ben <ben.example.com>`, the second person would be left out.
  const bracketsWithoutAt = text.match(/<[^<>@]{1,254}>/g) ?? [];
  const hasMistypedAddress = bracketsWithoutAt.some(resemblesAddress);
  return hasMistypedAddress || isBrokenUp(text) ? { kind: 'none', text } : { kind: 'address', address };
}

/** Reads a cell of the email column. Names are rare there, so a word before the address is more suspect. */
export function readCell(text: string): Entry {
  const entry = readEntry(text);
  if (entry.kind !== 'address') return entry;

  // `Ann ann@example.com` passes, but `Ask ben@example.com` may name somebody else.
  const { words, addressIndex } = fieldOfAddress(text);
  const mayNameAnother = addressIndex > 0 && !namesOwnerOf(entry.address, words[0] ?? '');
  return mayNameAnother ? { kind: 'none', text } : entry;
}

/** The longest valid part before the `@`. */
const MAX_USER_LENGTH = 64;

/**
 * Whether a word of the text is part of the address's user name, as `Ann` is in `ann.lee@example.com`. Single
 * letters don't count.
 */
export function namesOwnerOf(address: string, text: string): boolean {
  const [user = ''] = address.slice(0, MAX_USER_LENGTH).toLowerCase().split('@');
  return (text.toLowerCase().match(/\p{L}{2,}/gu) ?? []).some((word) => user.includes(word));
}

/**
 * Whether a text without an `@` was probably meant as an address, such as `ben.example.com` or
 * `ben(at)example`.
 */
export const resemblesAddress = (text: string): boolean => /[\w-]{2}\.[a-z]{2}|[([]at[)\]]/.test(text);

/** What ends a name or a field, so that the text beyond it cannot be a part of the address. */
const BOUNDARY = /[\t,;:<>"()[\]]/;
/** The last word of a name that may end in a period. */
const ABBREVIATION = /^(?:(?:\p{Lu}\.)+|(?:Jr|Sr|Inc|Ltd|Co|Corp|Ph\.?D)\.)$/u;

const wordsOf = (text = ''): readonly string[] => text.match(/\S+/g) ?? [];

/** The words of the field that holds the address, with the address's position among them. */
function fieldOfAddress(text: string): { readonly words: readonly string[]; readonly addressIndex: number } {
  const words = wordsOf(text.split(BOUNDARY).findLast((field) => field.includes('@')));
  return { words, addressIndex: words.findIndex((word) => word.includes('@')) };
}

/** Matches a comma that was typed for the period in a domain, as in `ann@example,com`. */
const COMMA_FOR_PERIOD = /@[\w-]+,[a-z]{2,6}(?![\w@.+-])/;

/**
 * Whether a stray space or comma has cut the address in two. What remains of `ann. lee@example.com` is valid,
 * but belongs to somebody else.
 */
function isBrokenUp(text: string): boolean {
  if (COMMA_FOR_PERIOD.test(text)) return true;

  const { words, addressIndex } = fieldOfAddress(text);
  const address = words[addressIndex] ?? '';
  const nextWord = words[addressIndex + 1] ?? '';
  return lostItsStart(address, words.slice(0, addressIndex)) || lostItsEnd(address, nextWord);
}

/** Whether the words `before` the address end with a piece of it. */
function lostItsStart(address: string, before: readonly string[]): boolean {
  const last = before.at(-1);
  if (last === undefined) return false;

  // As in `ann .lee@example.com`.
  if (/^[._+-]/.test(address)) return true;

  // A list's bullet or number, as in `1. ann@example.com`, has no letter.
  if (!/\p{L}/u.test(last)) return false;

  // As in `ann. lee@example.com`, but not in `Ann Lee Jr. ann@example.com`.
  if (/[._+-]$/.test(last)) return before.length === 1 || !ABBREVIATION.test(last);

  // The words are a name if the address repeats them, as in `ann lee ann@example.com`.
  if (namesOwnerOf(address, `${before[0]} ${last}`)) return false;

  // Otherwise capitals decide. `Ann Lee sales@example.com` has a name, but `ann lee@example.com` and
  // `Ann Lee@example.com` are cut.
  const isLowerCaseWord = /^\p{Ll}/u.test(last);
  const continuesOneWord = before.length === 1 && /^\p{Lu}/u.test(address);
  return isLowerCaseWord || continuesOneWord;
}

/** Whether the `next` word after the address is a piece of it. */
function lostItsEnd(address: string, next: string): boolean {
  if (next === '' || next.includes('@')) return false;

  // After `ann@example` or `ann@example.`, any word that could continue the domain counts as a piece of it.
  const hasWholeDomain = address.includes('.', address.indexOf('@')) && !address.endsWith('.');
  if (!hasWholeDomain) return /^[.a-z\d-]/.test(next);

  // As in `ann@example.co .uk`, `ann@example.co m` and `ann@mail.exam ple.com`.
  return /^(?:\.[\w-]|[a-z]$|[a-z\d-]+\.[a-z]{2})/.test(next);
}
