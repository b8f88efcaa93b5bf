/*
 * Reads the room or person at the start of a command's arguments, where a display name can span several
 * words.
 */

import { foldForSearch } from '../../../chat/text/search-terms.ts';
import { nameFault } from '../../../chat/text/visible-text.ts';
import type { ChatState } from './chat-state.ts';
import { isRoom, keyOf } from './conversation.ts';
import { findRoomByName } from './room-name.ts';

export type KnownNames = Pick<ChatState, 'rooms' | 'people'>;

/** Typed words that can mean several rooms or people. The candidates are written as `#room` or `@name`. */
export interface AmbiguousName {
  readonly kind: 'ambiguous';
  readonly typed: string;
  readonly candidates: readonly string[];
}

/** The name of a room or account, and the text that follows it. */
interface LeadingName {
  readonly kind: 'name';
  readonly name: string;
  readonly rest: string;
}

/** The UTF-16 code units in which a name is looked for. The longest display name needs fewer. */
const MAX_UNITS = 160;

/** Returns a typed `ann`, `@ann` or `#lobby` without the `@`; null if it is not a valid name. */
export function nameIn(word: string): string | null {
  return nameFault(word.replace(/^[@#]/, '')) === null ? word.replace(/^@/, '') : null;
}

/**
 * Finds the rooms or people that these words name. A room's or account's own name takes precedence over a
 * display name.
 */
function findMatches(known: KnownNames, words: string): readonly string[] {
  if (isRoom(words)) return [findRoomByName(known, words) ?? []].flat();
  const typed = words.replace(/^@/, '').replaceAll(/ +/g, ' ');
  if (known.people.has(keyOf(typed))) return [known.people.get(keyOf(typed))?.name ?? typed];
  const wanted = foldForSearch(typed);
  return [...known.people.values()]
    .filter(({ displayName }) => displayName !== '' && foldForSearch(displayName) === wanted)
    .map(({ name }) => name);
}

/**
 * Reads the first name in a text. It never guesses between `#sales` and `#Sales Leads`, because the wrong one
 * would receive a private message. A line break always ends a name.
 * @returns null if the text starts with neither a known nor a valid name.
 */
export function readLeadingName(text: string, known: KnownNames): LeadingName | AmbiguousName | null {
  const [line = ''] = text.slice(0, MAX_UNITS).split('\n', 1);
  /**
   * Tries the first word, the first two words and so on, each with and without final punctuation. `ends` maps
   * each matching name to the offset at which it ends.
   */
  const ends = new Map<string, number>();
  for (const { index, 0: word } of line.matchAll(/\S+/g)) {
    const words = line.slice(0, index + word.length);
    for (const spelling of [words, words.replace(/[,:;.!?]$/, '')])
      for (const name of findMatches(known, spelling)) ends.set(name, words.length);
  }
  if (ends.size > 1) {
    const candidates = [...ends.keys()].map((name) => (isRoom(name) ? name : `@${name}`));
    return { kind: 'ambiguous', typed: text.slice(0, Math.max(...ends.values())), candidates };
  }
  // If no known name matches, the first word is taken as the name.
  const [firstWord = ''] = text.split(/\s/, 1);
  const [name, end] = [...ends][0] ?? [nameIn(firstWord), firstWord.length];
  return name === null ? null : { kind: 'name', name, rest: text.slice(end).trim() };
}
