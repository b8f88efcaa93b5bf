/*
 * Formats, finds and derives the names of people and conversations. An account has a restricted ASCII name,
 * and may also have a free-form display name.
 */

import type { Room } from '../../../client/rooms.ts';
import type { ChatState } from './chat-state.ts';
import { keyOf, groupMembersOf } from './conversation.ts';
import { formatList } from '../i18n/say.ts';
import { foldForSearch } from '../../../chat/text/search-terms.ts';
import { nameFault } from '../../../chat/text/visible-text.ts';

/** Non-Latin letters. Account names cannot contain them, and some look like Latin ones. */
const NON_LATIN_LETTER = /(?!\p{Script=Latin})\p{L}/u;

/**
 * Returns a person's display name, or else the account name. Use it only where the account name is shown too,
 * and `shownName` elsewhere.
 */
export const displayName = (people: ChatState['people'], name: string): string =>
  people.get(keyOf(name))?.displayName || name;

/**
 * Returns a person's name for views that do not also show the account name. A display name in a non-Latin
 * script is followed by the account name, because it may imitate another person's.
 */
export function shownName(people: ChatState['people'], name: string): string {
  const shown = displayName(people, name);
  return NON_LATIN_LETTER.test(shown) ? `${shown} (${name})` : shown;
}

/**
 * Matches text that may imitate a Latin name: Latin letters beside Cyrillic or Greek ones, only look-alike
 * letters, or full-width and mathematical forms.
 */
const IMITATES_LATIN =
  /[A-Za-z][\u0370-\u052f]|[\u0370-\u052f][A-Za-z]|^(?=.*\p{L})[\P{L}аеорсухіјѕАВЕКМНОРСТХΑΒΕΗΙΚΜΝΟΡΤΧο]+$|[ａ-ｚ\u{1d400}-\u{1d6a3}]/u;
const RIGHT_TO_LEFT = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc]/;

/**
 * `#Büro`, or the name of a room without a display name. A display name that may imitate another room is
 * followed by the name.
 */
export function roomTitle({ name, displayName }: Pick<Room, 'name' | 'displayName'>): string {
  if (!displayName) return name;
  // Unicode isolate characters keep a right-to-left name from reordering the sentence around it.
  const title = RIGHT_TO_LEFT.test(displayName) ? `#\u2068${displayName}\u2069` : `#${displayName}`;
  return IMITATES_LATIN.test(displayName) ? `${title} (${name})` : title;
}

/** A conversation's title. A group conversation is named after its other members. */
export function conversationName(state: Pick<ChatState, 'people' | 'rooms'>, name: string): string {
  const room = state.rooms.get(keyOf(name));
  if (room?.displayName) return roomTitle(room);
  const others = groupMembersOf(state, name) ?? [];
  return others.length === 0
    ? shownName(state.people, name)
    : formatList(others.map((one) => shownName(state.people, one)));
}

/** The first letter of a name. */
export const initialOf = (name: string): string => (/[\p{L}\p{N}]/u.exec(name)?.[0] ?? '?').toUpperCase();

/** The initials of two members of a group conversation; empty for any other conversation. */
export const groupInitials = (state: Pick<ChatState, 'people' | 'rooms'>, name: string): string =>
  (groupMembersOf(state, name) ?? [])
    .slice(0, 2)
    .map((one) => initialOf(displayName(state.people, one)))
    .join('');

/** A person who can be mentioned. */
export interface Mentionable {
  readonly name: string;
  /** The display name; empty if it equals the account name. */
  readonly displayName: string;
}

/**
 * Finds people by account name or display name. Exact matches come first, then prefixes, then word prefixes,
 * then other substrings.
 */
export function findNames<Person extends Mentionable>(
  people: readonly Person[],
  typed: string,
  limit: number,
): Person[] {
  const word = foldForSearch(typed);
  const ranked = people.flatMap((person) => {
    const names = [person.name, person.displayName].map(foldForSearch);
    if (!names.some((name) => name.includes(word))) return [];
    const startsAWord = names.some((name) => name.split(/[\s_.-]/).some((part) => part.startsWith(word)));
    if (word !== '' && names.includes(word)) return [{ person, rank: -1 }];
    if (names.some((name) => name.startsWith(word))) return [{ person, rank: 0 }];
    return [{ person, rank: startsAWord ? 1 : 2 }];
  });
  return ranked
    .sort((a, b) => a.rank - b.rank)
    .slice(0, limit)
    .map(({ person }) => person);
}

const MAX_ACCOUNT_LENGTH = 32;
/**
 * A person's two names. The account name has a limited alphabet, and the display name can have any letters.
 */
export interface AccountNames {
  /** Empty if no account name can be made of it, as for 王芳. */
  readonly account: string;
  /** The display name; empty if it equals the account name. */
  readonly displayName: string;
}

/**
 * Derives an account name: `Anna Müller` gets `anna.muller`. Accents are dropped, other characters become
 * dots, and the ends are trimmed. A valid account name (`nameFault` returns null) is kept as typed.
 */
export function deriveAccountName(typed: string): AccountNames {
  const name = typed.normalize('NFC').trim().replaceAll(/\s+/g, ' ');
  if (name === '' || nameFault(name) === null) return { account: name, displayName: '' };
  const plain = foldForSearch(name);
  // A name in two scripts would lose half of its letters.
  const hasOtherScript = /[^\p{Script=Latin}\p{N}\p{P}\p{S}\s]/u.test(plain);
  const [account = ''] = /\w(?:.*\w)?/.exec(plain.replaceAll(/[^a-z0-9_-]+/g, '.')) ?? [];
  return {
    account: hasOtherScript ? '' : account.slice(0, MAX_ACCOUNT_LENGTH),
    displayName: name.replaceAll('|', ' '),
  };
}

/** Suggests another account name after one was taken: `ann2`, `ann3`, … */
export const nextAccountName = (taken: string): string =>
  taken.slice(0, MAX_ACCOUNT_LENGTH - 4).replace(/\d{0,3}$/, (digits) => `${Number(digits || 1) + 1}`);

/** The result of resolving a typed account name or display name. */
export type PersonMatch =
  | { readonly kind: 'one'; readonly name: string }
  | { readonly kind: 'several'; readonly names: readonly string[] }
  | { readonly kind: 'nobody' };

export function matchPerson(people: readonly Mentionable[], typed: string): PersonMatch {
  const wanted = typed.trim().replace(/^@/, '').replaceAll(/\s+/g, ' ');
  // People whose name is in another script are shown as `王芳 (wang.fang)`.
  const typedAccount = (/ \(([\w.-]+)\)$/.exec(wanted)?.[1] ?? wanted).toLowerCase();
  const account = people.find(({ name }) => name.toLowerCase() === typedAccount);
  if (account !== undefined) return { kind: 'one', name: account.name };
  // Tries an exact match first, then one without accents, which people often omit.
  for (const normalize of [(name: string) => name.normalize('NFC').toLowerCase(), foldForSearch]) {
    const matches = people.filter(
      ({ displayName }) => displayName !== '' && normalize(displayName) === normalize(wanted),
    );
    const [first, second] = matches;
    if (second !== undefined) return { kind: 'several', names: matches.map(({ name }) => name) };
    if (first !== undefined) return { kind: 'one', name: first.name };
  }
  return { kind: 'nobody' };
}
