/*
 * Applies and checks `conclave import --same`, which names existing accounts of the export's people.
 *
 * An account is linked to a person by its "origin": the workspace and the person's ID in the export, such as
 * `slack T0001 U0042`. Suppose that `ann` existed, so a first import created `ann2` with that origin. An undo
 * keeps all accounts. So before `--same ann` can link `ann`, the "duplicate" `ann2` must give up the origin.
 */

import { mailKey } from '../chat/state/people.ts';
import { visibleText } from '../chat/text/visible-text.ts';
import type { ImportFacts, KnownPerson } from '../chat/views/export-views.ts';
import type { Archive, ArchivePerson } from './archive.ts';
import { withReusedNames } from './earlier-import.ts';
import { endsWithImport } from './imported-times.ts';
import {
  confirmedAccountsByMail,
  holdersOfUsernames,
  originOf,
  preferredAccountName,
  type Plan,
} from './plan.ts';

/** An account that an earlier import used for a person to whom `--same` gives another one. */
export interface Duplicate {
  readonly person: ArchivePerson;
  readonly account: KnownPerson;
  /** The name of the account that the person gets instead. */
  readonly replacedBy: string;
}

/** The origin that a duplicate gets. It belongs to no export. */
export const unlinkedOrigin = ({ account }: KnownPerson): string => `unlinked ${account}`;

export function findDuplicates(
  archive: Archive,
  facts: Pick<ImportFacts, 'people'>,
  samePersonNames: readonly string[],
): readonly Duplicate[] {
  const names = new Set(samePersonNames.map((name) => name.toLowerCase()));
  const namedAccounts = facts.people.filter(({ name }) => names.has(name.toLowerCase()));
  const accountsByOrigin = new Map(facts.people.map((it) => [it.origin, it]));

  // In Mattermost, a person's ID is their username, which may later go to somebody else. That second person's
  // ID gets a suffix, as in `ann@3f2a…`. `holders` lists the accounts of both under the origin without it.
  const holders = holdersOfUsernames(facts.people);
  const withSuffixes = withReusedNames(archive, facts, samePersonNames);

  // An account that was imported from this workspace is matched by the person's ID, and any other by its
  // name or email address.
  const accountsByMail = confirmedAccountsByMail(archive, facts.people, samePersonNames);
  const canBelongTo = (person: ArchivePerson, account: KnownPerson): boolean => {
    const isFromWorkspace = account.origin.startsWith(`${archive.origin} `);
    if (isFromWorkspace) return holders.get(originOf(archive, person))?.includes(account) === true;
    if (accountsByMail.get(mailKey(person.mail)) === account) return true;
    return account.name.toLowerCase() === preferredAccountName(person).toLowerCase();
  };

  // The account that a person is linked to now is a duplicate if `--same` gives them a different one.
  return archive.people.flatMap((person) => {
    const account = accountsByOrigin.get(originOf(withSuffixes, person));
    if (account === undefined || namedAccounts.includes(account)) return [];

    const replacement = namedAccounts.find((it) => canBelongTo(person, it));
    return replacement === undefined ? [] : [{ person, account, replacedBy: replacement.name }];
  });
}

/** The cluster's state as it is once the duplicates have given up their origins. */
export function afterUnlinking(facts: ImportFacts, duplicates: readonly Duplicate[]): ImportFacts {
  const accounts = new Set(duplicates.map(({ account }) => account));
  const people = facts.people.map((it) => (accounts.has(it) ? { ...it, origin: unlinkedOrigin(it) } : it));
  return { ...facts, people };
}

const OTHER_NAME_FIX =
  'If that person has another name there, give the account their email address with "users set-email". Nobody else in the export may have that address.';

/** Says for each name that would have no effect why that is. A name that took effect earlier is accepted. */
export function sameNameProblems(
  samePersonNames: readonly string[],
  { people }: Plan,
  facts: Pick<ImportFacts, 'people'>,
): readonly string[] {
  const accounts = new Set(facts.people.map(({ name }) => name.toLowerCase()));
  const plannedNames = people.map(({ name }) => name.toLowerCase());

  return samePersonNames.flatMap((name) => {
    const shown = visibleText(name);
    const key = name.toLowerCase();
    const count = plannedNames.filter((it) => it === key).length;
    if (!accounts.has(key)) return [`No account here is called ${shown}.`];
    if (count === 0) return [`Nobody in the export who gets an account is called ${shown}.`, OTHER_NAME_FIX];
    return count > 1 ? [`Several people in the export are called ${shown}.`] : [];
  });
}

/** Says for each duplicate that cannot be replaced yet what to do first. */
export function duplicateProblems(
  duplicates: readonly Duplicate[],
  archive: Archive,
  { rooms }: Pick<ImportFacts, 'rooms'>,
): readonly string[] {
  const imported = rooms.filter(({ origin }) => origin.startsWith(`${archive.origin} `));
  // `--undo` removes every room that still ends with an imported message.
  const isUndone = !imported.some(endsWithImport);

  // Unlike a room, a direct or group conversation cannot change its participants.
  const keptOrigins = new Set(imported.map(({ origin }) => origin));
  const keptConversations = archive.rooms.filter(
    (room) => (room.kind === 'direct' || room.kind === 'group') && keptOrigins.has(originOf(archive, room)),
  );

  return duplicates.flatMap(({ person, account: { name }, replacedBy }) => {
    const problem = `An earlier import gave the messages of ${replacedBy} to ${name}`;
    if (!isUndone) return [`${problem}. Remove it with --undo first.`];
    if (!keptConversations.some(({ members }) => members.includes(person.id))) return [];
    return [
      `${problem}, and --undo has kept a private conversation of that account, which ${replacedBy} cannot get.`,
      `To leave it to its other participants, delete ${name} first. To keep it, go on using ${name}.`,
    ];
  });
}
