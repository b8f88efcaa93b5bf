/*
 * The order of every list of people: colleagues, then bots, then deactivated accounts. `personMark` in
 * roles.ts has the label of the last two.
 */

import type { ChatState } from './chat-state.ts';
import { keyOf } from './conversation.ts';
import { findNames, resolverFor, type Mentionable } from './names.ts';
import { isDeactivated } from './roles.ts';

type People = ChatState['people'];

const RANKS = { colleague: 0, bot: 1, deactivated: 2 } as const;

/**
 * Where a name belongs in a list, the lowest rank first. Rooms and unknown names rank as colleagues do.
 * @param typed the user's query. A bot whose account name it is keeps its place. A deactivated account does
 *   not, because `kim` is also what one types for the Kim who is still here.
 */
export function personRank(people: People, name: string, typed = ''): number {
  const person = people.get(keyOf(name));
  if (person?.isDeactivated === true) return RANKS.deactivated;

  const isTyped = keyOf(typed.replace(/^@/, '')) === keyOf(name);
  return person?.isBot === true && !isTyped ? RANKS.bot : RANKS.colleague;
}

/** Sorts names by `personRank`, and otherwise keeps their order. */
export const colleaguesFirst = (people: People, names: readonly string[]): readonly string[] =>
  names.toSorted((a, b) => personRank(people, a) - personRank(people, b));

/** `findNames` for a list with people. It sorts by `personRank` before it applies the limit. */
export const matchPeople = <Candidate extends Mentionable>(
  people: People,
  candidates: readonly Candidate[],
  typed: string,
  limit: number,
): readonly Candidate[] =>
  findNames(candidates, typed, Infinity)
    .sort((a, b) => personRank(people, a.name, typed) - personRank(people, b.name, typed))
    .slice(0, limit);

/**
 * Returns the accounts that a typed name most likely means. Deactivated ones drop out if an active account
 * has the whole name, unless the first word is exactly their account name.
 * @param names all accounts that `typed` can mean, including those that have only its first words.
 */
export function preferActive(people: People, typed: string, names: readonly string[]): readonly string[] {
  const [firstWord] = typed.replace(/^@/, '').split(/\s/, 1);
  const hasActiveNamesake = resolverFor(people)(typed).some((name) => !isDeactivated(people, name));
  const isMeant = (name: string): boolean =>
    !hasActiveNamesake || !isDeactivated(people, name) || name === firstWord;
  return colleaguesFirst(people, names.filter(isMeant));
}
