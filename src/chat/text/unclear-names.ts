/*
 * Decides when a display name is "unclear", so that its address must follow it: `Anna Müller (anna2)`. The
 * page, emails and push notifications all decide it here. An address is an account's or room's unique name.
 *
 * A `Look` is a name in the form in which it is compared. Names that look alike share one of its `keys`, so
 * only those with the same key are compared in pairs.
 */

import { MAX_PER_KEY, areAlike, imitatesLatin, lookOf, type Look } from './look-alikes.ts';
import type { Named } from './names.ts';

/** Non-Latin letters. Account names cannot contain them, and some look like Latin ones. */
const NON_LATIN_LETTER = /(?!\p{Script=Latin})\p{L}/u;

/** Whether a room's or person's display name is unclear. `alike` is the result of `lookAlikes`. */
export function isUnclear({ name, displayName }: Named, alike: ReadonlySet<string>): boolean {
  if (!displayName) return false;
  if (alike.has(name)) return true;

  // A person's name in another script could imitate anybody. Teams name their rooms in their own script.
  return name.startsWith('#') ? imitatesLatin(displayName) : NON_LATIN_LETTER.test(displayName);
}

/** The looks of the address, and of the display name if there is one. */
export const looksOf = ({ name, displayName }: Named): readonly Look[] =>
  displayName ? [lookOf(name), lookOf(displayName)] : [lookOf(name)];

/** Returns the addresses of those whose display name looks like any name of another one. */
export function lookAlikes(known: Iterable<Named>): ReadonlySet<string> {
  const all = Array.from(known, (it) => ({ name: it.name, looks: looksOf(it) }));

  const byKey = new Map<string, typeof all>();
  for (const it of all)
    for (const key of new Set(it.looks.flatMap(({ keys }) => keys))) {
      const withKey = byKey.get(key) ?? [];
      withKey.push(it);
      byKey.set(key, withKey);
    }

  const hasLookAlike = (name: string, shown: Look): boolean =>
    shown.keys.some((key) => {
      const withKey = byKey.get(key) ?? [];
      // There are too many to compare, so all count as look-alikes.
      if (withKey.length > MAX_PER_KEY) return true;
      return withKey.some((it) => it.name !== name && it.looks.some((look) => areAlike(shown, look)));
    });

  const marked = all.filter(({ name, looks }) => {
    const [, displayNameLook] = looks;
    return displayNameLook !== undefined && hasLookAlike(name, displayNameLook);
  });
  return new Set(marked.map(({ name }) => name));
}
