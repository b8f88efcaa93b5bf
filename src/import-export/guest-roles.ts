/*
 * Decides who of an export (`Archive`) is a guest in the cluster, and reports it. A guest sees only their own
 * conversations.
 *
 * An import never changes the role of an existing account. It puts a guest's account into conversations only
 * if `--as-guests` names that person, because each conversation lets the guest see more.
 */

import { countWithNoun } from '../base/count-with-noun.ts';
import { shellWord } from '../base/shell-command.ts';
import { visibleText } from '../chat/text/visible-text.ts';
import type { KnownPerson } from '../chat/views/export-views.ts';
import type { ArchivePerson } from './archive.ts';
import type { Plan, Planned } from './plan.ts';

/** The people whom `--as-guests` makes guests, and those whose existing account has the other role. */
export interface GuestRoles {
  /** The IDs of the people whom the import treats as guests. */
  readonly guests: ReadonlySet<string>;
  /** People who have a guest's account, but whom the option does not name. They get no conversations. */
  readonly unnamedGuests: readonly Planned<ArchivePerson>[];
  /** People whom the option names, but who have a member's account. They stop the import. */
  readonly namedMembers: readonly Planned<ArchivePerson>[];
}

/** Whether the person is active, but not a regular member of the source chat. */
export const isGuestOrExternal = ({ category }: Pick<ArchivePerson, 'category'>): boolean =>
  category === 'guest' || category === 'external';

/** The IDs of the guests and external people who have these names. `all` stands for every one. */
export function guestsNamed(people: readonly ArchivePerson[], names: readonly string[]): ReadonlySet<string> {
  const wanted = new Set(names.map((name) => name.toLowerCase()));
  const isWanted = ({ name }: ArchivePerson): boolean => wanted.has('all') || wanted.has(name.toLowerCase());
  return new Set(people.filter((it) => isGuestOrExternal(it) && isWanted(it)).map(({ id }) => id));
}

/**
 * The IDs of the people whom `--as-guests` selects. It can also name a regular member of the export, unless a
 * guest has the same name.
 * @param asMembers the IDs that `--guests` selects. `all` leaves them out.
 */
export function chooseGuests(
  people: readonly ArchivePerson[],
  names: readonly string[],
  asMembers: ReadonlySet<string>,
): ReadonlySet<string> {
  const otherNames = new Set(names.map((name) => name.toLowerCase()));
  otherNames.delete('all');
  for (const { name } of people.filter(isGuestOrExternal)) otherNames.delete(name.toLowerCase());

  const regulars = people.filter((it) => it.category === 'here' && otherNames.has(it.name.toLowerCase()));
  const guests = [...guestsNamed(people, names)].filter((id) => !asMembers.has(id));
  return new Set([...guests, ...regulars.map(({ id }) => id)]);
}

/**
 * Compares the chosen guests with the roles of the accounts that exist already. `mismatched` has the IDs of
 * all people whose account has the other role. `unnamedGuests` and `namedMembers` have only the active ones.
 */
export function compareRoles(
  people: readonly Planned<ArchivePerson>[],
  chosen: ReadonlySet<string>,
  known: readonly KnownPerson[],
): GuestRoles & { readonly mismatched: ReadonlySet<string> } {
  const accounts = new Map(known.map((it) => [it.name, it]));
  const differing = people.filter(
    ({ source, name, status }) =>
      status !== 'new' && (accounts.get(name)?.isGuest === true) !== chosen.has(source.id),
  );
  const mismatched = new Set(differing.map(({ source }) => source.id));

  const active = differing.filter(
    ({ source, name }) => source.category !== 'left' && accounts.get(name)?.isBanned !== true,
  );
  return {
    guests: new Set([...chosen].filter((id) => !mismatched.has(id))),
    unnamedGuests: active.filter(({ source }) => !chosen.has(source.id)),
    namedMembers: active.filter(({ source }) => chosen.has(source.id)),
    mismatched,
  };
}

/** Lists each guest with their rooms, and the guests' accounts that the import leaves as they are. */
export function guestLines({ people, rooms, guests, unnamedGuests }: Plan): readonly string[] {
  // A conversation of an earlier import keeps its participants, so only new ones are counted.
  const byGuest = new Map(Array.from(guests, (id) => [id, { names: [] as string[], conversations: 0 }]));
  for (const { form, name, status, members } of rooms)
    for (const access of members.flatMap((id) => byGuest.get(id) ?? []))
      if (form === 'room') access.names.push(name);
      else if (status === 'new') access.conversations += 1;

  const lines = people.flatMap(({ source, name, status }) => {
    const access = byGuest.get(source.id);
    if (access === undefined) return [];

    const { names, conversations } = access;
    const others = countWithNoun(conversations, 'new private conversation');
    const places = [...names, ...(conversations > 0 ? [others] : [])];
    return `${name} ${status === 'new' ? 'becomes' : 'is'} a guest, in ${places.join(', ') || 'no room'}.`;
  });
  if (lines.length > 0) lines.push('Guests can read the imported history of their rooms.');
  if (unnamedGuests.length === 0) return lines;

  const exportNames = visibleText(unnamedGuests.map(({ source }) => source.name).join(','));
  return [
    ...lines,
    `Guests here who get no further rooms or conversations: ${unnamedGuests.map(({ name }) => name).join(', ')}`,
    `To give them those of the export, add --as-guests ${shellWord(exportNames)}.`,
  ];
}
