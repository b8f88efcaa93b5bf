import { folded } from '../../../chat/text/search-terms.ts';
import type { Mentionable } from './names.ts';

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
  for (const normalize of [(name: string) => name.normalize('NFC').toLowerCase(), folded]) {
    const matches = people.filter(
      ({ displayName }) => displayName !== '' && normalize(displayName) === normalize(wanted),
    );
    const [first, second] = matches;
    if (second !== undefined) return { kind: 'several', names: matches.map(({ name }) => name) };
    if (first !== undefined) return { kind: 'one', name: first.name };
  }
  return { kind: 'nobody' };
}
