/*
 * Formats, finds and derives the names of people and conversations. An account has a restricted ASCII name,
 * and may also have a free-form display name.
 */

import type { Room } from '../../../client/rooms.ts';
import type { ChatState } from './chat-state.ts';
import { keyOf, groupMembersOf } from './conversation.ts';
import { initialOf } from './initials.ts';
import { RIGHT_TO_LEFT } from './mentions.ts';
import { formatList, say } from '../i18n/say.ts';
import { formerNameIn } from '../../../chat/text/former-author.ts';
import { nameResolver, type Named, type NameResolver } from '../../../chat/text/names.ts';
import { foldForSearch } from '../../../chat/text/search-terms.ts';
import { isUnclear, lookAlikes } from '../../../chat/text/unclear-names.ts';
import { nameFault } from '../../../chat/text/visible-text.ts';

/** The rooms or the people of the page's state. A change replaces the map. */
type NameMap = ReadonlyMap<string, Named>;

/** Computes a value once for each map. */
function oncePerMap<Value>(compute: (known: Iterable<Named>) => Value): (map: NameMap) => Value {
  const values = new WeakMap<NameMap, Value>();
  return (map) => {
    const cached = values.get(map);
    if (cached !== undefined) return cached;

    const value = compute(map.values());
    values.set(map, value);
    return value;
  };
}

const lookAlikesIn = oncePerMap(lookAlikes);

/** Returns the resolver for `state.rooms` or `state.people`. */
export const resolverFor = oncePerMap(nameResolver);

export type KnownNames = Pick<ChatState, 'rooms' | 'people'>;

/** Returns a resolver for all rooms and people that the page knows. */
export const knownNames =
  ({ rooms, people }: KnownNames): NameResolver =>
  (typed) =>
    resolverFor(typed.startsWith('#') ? rooms : people)(typed);

/**
 * Returns a person's display name, or else the account name. Use it only where the account name is shown too,
 * and `shownName` elsewhere.
 */
export const displayName = (people: ChatState['people'], name: string): string =>
  people.get(keyOf(name))?.displayName || name;

/**
 * Returns a person's name for views that do not also show the account name. The account name follows a
 * display name that looks like another person's, or is in a non-Latin script.
 */
export function shownName(people: ChatState['people'], name: string): string {
  const formerName = formerNameIn(name);
  if (formerName !== null) return say('{name} (former user)', { name: formerName });

  const shown = displayName(people, name);
  const person = people.get(keyOf(name));
  return person !== undefined && isUnclear(person, lookAlikesIn(people)) ? `${shown} (${name})` : shown;
}

/**
 * `#Büro`, or the name of a room without a display name. A display name that imitates Latin letters or looks
 * like another of the `rooms` is followed by the name.
 */
export function roomTitle(
  { name, displayName }: Pick<Room, 'name' | 'displayName'>,
  rooms?: NameMap,
): string {
  if (!displayName) return name;
  // Unicode isolate characters keep a right-to-left name from reordering the sentence around it.
  const title = RIGHT_TO_LEFT.test(displayName) ? `#\u2068${displayName}\u2069` : `#${displayName}`;
  const alike = rooms === undefined ? new Set<string>() : lookAlikesIn(rooms);
  return isUnclear({ name, displayName }, alike) ? `${title} (${name})` : title;
}

/** A conversation's title. A group conversation is named after its other members. */
export function conversationName(state: Pick<ChatState, 'people' | 'rooms'>, name: string): string {
  const room = state.rooms.get(keyOf(name));
  if (room?.displayName) return roomTitle(room, state.rooms);
  const others = groupMembersOf(state, name) ?? [];
  return others.length === 0
    ? shownName(state.people, name)
    : formatList(others.map((one) => shownName(state.people, one)));
}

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

    if (word !== '' && names.includes(word)) return [{ person, rank: 0 }];
    if (names.some((name) => name.startsWith(word))) return [{ person, rank: 1 }];
    const startsAWord = names.some((name) => name.split(/[\s_.-]/).some((part) => part.startsWith(word)));
    return [{ person, rank: startsAWord ? 2 : 3 }];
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

  // The match runs from the first word character to the last, so `.ann.lee-` gives `ann.lee`.
  const [account = ''] = /\w(?:.*\w)?/.exec(plain.replaceAll(/[^a-z0-9_-]+/g, '.')) ?? [];
  return {
    account: hasOtherScript ? '' : account.slice(0, MAX_ACCOUNT_LENGTH),
    displayName: name.replaceAll('|', ' '),
  };
}

/** Suggests another account name after one was taken: `ann2`, `ann3`, … It leaves room for four digits. */
export const nextAccountName = (taken: string): string =>
  taken.slice(0, MAX_ACCOUNT_LENGTH - 4).replace(/\d{0,3}$/, (digits) => `${Number(digits || 1) + 1}`);
