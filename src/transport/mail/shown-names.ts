/*
 * The names of people and rooms, as a reminder email shows them. A display name that could be mistaken for
 * another person's is "unclear", and is followed by the account's name. Names that look alike, such as `mal`
 * and `ma1`, share a "key", so only accounts with a common key need to be compared.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { countEntries } from '../../base/work.ts';
import { MAX_PER_KEY } from '../../chat/text/look-alikes.ts';
import type { Named } from '../../chat/text/names.ts';
import { isUnclear, lookAlikes, looksOf } from '../../chat/text/unclear-names.ts';
import type { PeopleViews } from '../../chat/views/people-views.ts';
import { preventAutolink } from './mail-texts.ts';

const ACCOUNTS_PER_STEP = 64;
/** The work of finding the keys of one account's names, in the units of `base/work.ts`. */
const UNITS_PER_ACCOUNT = 32;

/**
 * Makes a name safe for a line of an email. Left-to-right marks (U+200E) keep an Arabic or Hebrew name from
 * reordering the line.
 */
export function inEmail(name: string): string {
  const shown = preventAutolink(name);
  return /[\u0590-\u08ff\ufb1d-\ufefc]/.test(shown) ? `\u200e${shown}\u200e` : shown;
}

/** Maps each of these account names to the name that the page shows, such as `Anna Müller (anna2)`. */
export function* shownNames(
  people: PeopleViews,
  names: readonly string[],
): Pausing<ReadonlyMap<string, string>> {
  const wanted = [...new Set(names)].map((name) => ({ name, displayName: people.byName(name)?.displayName }));
  const alike = lookAlikes([...wanted, ...(yield* possibleLookAlikes(people, wanted))]);

  const shownName = (it: Named): string => {
    const shown = inEmail(it.displayName || it.name);
    return isUnclear(it, alike) ? `${shown} (${inEmail(it.name)})` : shown;
  };
  return new Map(wanted.map((it) => [it.name, shownName(it)]));
}

/**
 * Finds the other accounts that share a key with one of the display names. The search for a key ends after
 * `MAX_PER_KEY` accounts, because with that many, every name with the key counts as unclear.
 */
function* possibleLookAlikes(people: PeopleViews, wanted: readonly Named[]): Pausing<readonly Named[]> {
  const wantedNames = new Set(wanted.map(({ name }) => name));
  // `looksOf` has the keys of the account's name first, and those of its display name second.
  const keys = wanted.flatMap((it) => looksOf(it)[1]?.keys ?? []);
  const freePlaces = new Map(keys.map((key) => [key, MAX_PER_KEY]));

  const found: Named[] = [];
  for (let index = 1; index <= people.lastAccountIndex && freePlaces.size > 0; index++) {
    if (index % ACCOUNTS_PER_STEP === 0) yield;
    const person = people.at(index);
    countEntries(person === null ? 1 : UNITS_PER_ACCOUNT);
    if (person === null || wantedNames.has(person.name)) continue;

    const sharedKeys = new Set(looksOf(person).flatMap((it) => it.keys.filter((key) => freePlaces.has(key))));
    if (sharedKeys.size > 0) found.push(person);
    for (const key of sharedKeys) {
      const left = (freePlaces.get(key) ?? 0) - 1;
      if (left > 0) freePlaces.set(key, left);
      else freePlaces.delete(key);
    }
  }
  return found;
}
