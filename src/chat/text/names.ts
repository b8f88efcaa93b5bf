/*
 * Turns typed text into a room or a person. An "address" is a room's name with its `#`, or an account's
 * name. The replicated state machine knows fewer spellings, so callers resolve a name before they submit it.
 */

import { foldName } from './look-alikes.ts';
import { foldForSearch } from './search-terms.ts';
import { nameFault, normalText, quoteInput } from './visible-text.ts';

/** A room or a person. */
export interface Named {
  /** The address. */
  readonly name: string;
  /** Without `#`. Empty or missing if there is none. */
  readonly displayName?: string | undefined;
  /** A room's address before its last rename. */
  readonly formerName?: string | undefined;
}

/**
 * Returns the addresses that a typed name can mean: none, one, or the candidates of an ambiguous name. A
 * room is typed with `#`, and a person with or without `@`.
 */
export type NameResolver = (typed: string) => readonly string[];

/** How many UTF-16 code units of a text are searched for a name. The longest display name has fewer. */
export const MAX_NAME_UNITS = 256;

const lowerAscii = (text: string): string => text.replaceAll(/[A-Z]+/g, (run) => run.toLowerCase());

const isRoom = (address: string): boolean => address.startsWith('#');

/** The display name as it is typed, alone and with the address that the page adds: `Ann Lee (ann)`. */
function titlesOf({ name, displayName }: Named): readonly string[] {
  if (!displayName) return [];

  const title = isRoom(name) ? `#${displayName}` : displayName;
  return [title, `${title} (${name})`];
}

/** One way to compare a typed name with a room or person. They match if their keys are equal. */
interface Comparison {
  readonly spellingsOf: (it: Named) => readonly string[];
  readonly keyOf: (text: string) => string;
}

/**
 * The comparisons, best first. The first one with a match decides. The first three are those of the state
 * machine, so rooms that differ only in case or in invisible characters each keep their exact spelling.
 */
const COMPARISONS: readonly Comparison[] = [
  // The address, the former address, and a room's display name.
  { spellingsOf: ({ name }) => [name], keyOf: lowerAscii },
  { spellingsOf: ({ formerName }) => (formerName ? [formerName] : []), keyOf: lowerAscii },
  { spellingsOf: (it) => (isRoom(it.name) ? titlesOf(it).slice(0, 1) : []), keyOf: lowerAscii },
  // Addresses and then all display names, in any case and Unicode form.
  { spellingsOf: ({ name, formerName }) => (formerName ? [name, formerName] : [name]), keyOf: foldName },
  { spellingsOf: titlesOf, keyOf: foldName },
  // People often omit the accents of a colleague's name.
  { spellingsOf: (it) => (isRoom(it.name) ? [] : titlesOf(it)), keyOf: foldForSearch },
];

/** Creates a resolver for these rooms and people. Each index is built when a lookup first needs it. */
export function nameResolver(known: Iterable<Named>): NameResolver {
  const all = [...known];
  const indexes: Map<string, Set<string>>[] = [];

  return (typed) => {
    if (typed.length > MAX_NAME_UNITS) return [];
    const wanted = normalText(typed).replace(/^@/, '');
    const wantsRoom = /^\s*#/.test(typed);

    for (const [at, { spellingsOf, keyOf }] of COMPARISONS.entries()) {
      const index = (indexes[at] ??= indexBy(all, (it) => spellingsOf(it).map(keyOf)));
      const key = keyOf(wanted);
      // A person's display name may start with `#`, but never stands for a room.
      const found = [...(index.get(key) ?? [])].filter((it) => isRoom(it) === wantsRoom);
      if (key !== '' && found.length > 0) return found;
    }
    return [];
  };
}

/** Maps each key to the addresses that have it. */
function indexBy(all: readonly Named[], keysOf: (it: Named) => readonly string[]): Map<string, Set<string>> {
  const index = new Map<string, Set<string>>();
  for (const it of all)
    for (const key of keysOf(it)) index.set(key, (index.get(key) ?? new Set()).add(it.name));
  return index;
}

/** A name at the start of a text. */
export interface NamePrefix {
  /** The offset at which the name ends. */
  readonly end: number;
  /** One address, or the candidates. */
  readonly names: readonly string[];
}

/**
 * Finds all names with which a text starts, shortest first. A line break always ends a name.
 * @param mayEndAt whether a name can end at this offset.
 */
export function namePrefixes(
  text: string,
  resolve: NameResolver,
  mayEndAt: (offset: number) => boolean,
): readonly NamePrefix[] {
  const [line = ''] = text.slice(0, MAX_NAME_UNITS).split('\n', 1);

  // Normalization can turn one character into 18, and each lookup normalizes the whole prefix. So the limit
  // applies to the normalized length, which bounds the work.
  let foldedUnits = 0;
  const prefixes: NamePrefix[] = [];
  for (const { index, 0: last } of line.matchAll(/\S/gu)) {
    const end = index + last.length;
    foldedUnits += last.normalize('NFKC').length;
    if (foldedUnits > MAX_NAME_UNITS || !mayEndAt(end)) continue;

    const names = resolve(line.slice(0, end));
    if (names.length > 0) prefixes.push({ end, names });
  }
  return prefixes;
}

/** Typed words that can mean several rooms or people. The candidates are written as `#room` or `@name`. */
export interface AmbiguousName {
  readonly kind: 'ambiguous';
  readonly typed: string;
  readonly candidates: readonly string[];
}

export const ambiguousName = (typed: string, names: readonly string[]): AmbiguousName => ({
  kind: 'ambiguous',
  typed,
  candidates: names.map((name) => (isRoom(name) ? name : `@${name}`)),
});

/** Returns a typed `ann`, `@ann` or `#lobby` without the `@`; null if it is not a valid address. */
export const addressIn = (word: string): string | null =>
  nameFault(word.replace(/^[@#]/, '')) === null ? word.replace(/^@/, '') : null;

/** The end of a name in a command: optional punctuation, and then a space or the end of the text. */
const NAME_END = /^[,:;.!?]?(?:\s|$)/;

/**
 * Reads the name with which a command's arguments start. It never guesses between `#sales` and
 * `#Sales Leads`, because the wrong one would receive a private message. An unknown first word counts as an
 * address.
 * @param next what follows the name. Before a `text`, an exact address ends the name, so that `ann Lee is
 *   late` loses no word if ann is shown as `Ann Lee`.
 * @returns null if the text starts with neither a known name nor a valid address.
 */
export function readLeadingName(
  text: string,
  resolve: NameResolver,
  next: 'names' | 'text' = 'names',
): { readonly kind: 'name'; readonly name: string; readonly rest: string } | AmbiguousName | null {
  // The typed name is the longest known one, or else the first word.
  const prefixes = namePrefixes(text, resolve, (end) => NAME_END.test(text.slice(end, end + 2)));
  const longest = prefixes.at(-1) ?? { end: text.search(/\s|$/), names: [] };
  const typed = text.slice(0, longest.end);

  // The shorter prefixes are candidates too, unless the address is spelled out, as in `Ann Lee (ann2)`.
  const endsWithAddress = typed.endsWith(` (${longest.names[0]})`);
  const names = endsWithAddress ? longest.names : [...new Set(prefixes.flatMap((it) => it.names))];
  if (names.length > 1) return ambiguousName(typed, names);
  const name = names[0] ?? addressIn(typed);
  if (name === null) return null;

  // Before a text, the name ends early if a prefix is its exact address. Otherwise it takes the longest one.
  const exactAddress =
    next === 'text' ? prefixes.find((it) => addressIn(text.slice(0, it.end)) === name) : undefined;
  const { end } = exactAddress ?? longest;
  return { kind: 'name', name, rest: text.slice(end).replace(NAME_END, '').trim() };
}

/** The refusal of an ambiguous name, for the protocol, IRC and the terminal. */
export const ambiguityText = ({ typed, candidates }: AmbiguousName): string =>
  `"${quoteInput(typed)}" can mean ${candidates.join(' or ')}`;
