/*
 * Reads the options of `conclave import` that list people or rooms, and plans the import with them. A name
 * that would have no effect is refused, because the import would silently do something else than was asked.
 */

import { visibleText } from '../../chat/text/visible-text.ts';
import type { ImportFacts } from '../../chat/views/export-views.ts';
import type { Archive } from '../../import-export/archive.ts';
import { withEarlierOrigin, withReusedNames } from '../../import-export/earlier-import.ts';
import { originOf, planFor, type Plan } from '../../import-export/plan.ts';
import {
  afterUnlinking,
  duplicateProblems,
  findDuplicates,
  sameNameProblems,
  type Duplicate,
} from '../../import-export/same-people.ts';
import { CliError } from '../output.ts';
import { refuseBothRoles } from './guest-options.ts';

/** Lists of names are separated by commas. */
export interface NameOptions {
  /** The existing accounts that belong to the export's people of the same names or addresses, or `nobody`. */
  readonly same?: string;
  /** The export's guests who get a member's account, or `all`. */
  readonly guests?: string;
  /** The people who get a guest's account, or `all` for the export's guests whom `guests` does not name. */
  readonly asGuests?: string;
  /** The rooms that anybody may join, although the export cannot prove that they were public. */
  readonly open?: string;
  /** An imported room keeps its name, and an existing room with that name is renamed. */
  readonly takeNames?: boolean;
}

export interface PlannedImport {
  readonly archive: Archive;
  readonly plan: Plan;
  readonly duplicates: readonly Duplicate[];
}

/** Stands in for the cluster's accounts and rooms in a dry run without a cluster. */
const NO_FACTS = { people: [], rooms: [] };

export const splitNames = (list = ''): readonly string[] =>
  list
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');

/**
 * @param cluster the cluster's state, or null if none responds. `--same` cannot be checked then.
 * @throws {CliError} if an option lists a name that would have no effect.
 */
export function planImport(
  exported: Archive,
  cluster: ImportFacts | null,
  options: NameOptions,
): PlannedImport {
  const same = samePersonNames(options);
  const asMembers = splitNames(options.guests);
  const asGuests = splitNames(options.asGuests);
  refuseBothRoles(asMembers, asGuests);

  // Suppose that an earlier import created the account `ann2` for the export's ann. `--same ann` makes `ann2`
  // a "duplicate", and the import will first cut its link to her. So the plan uses the state after that cut.
  const before = cluster ?? NO_FACTS;
  const recognized = withEarlierOrigin(exported, before);
  const duplicates = findDuplicates(recognized, before, same);
  const after = cluster === null ? NO_FACTS : afterUnlinking(cluster, duplicates);

  const archive = withOpenRooms(withReusedNames(recognized, after, same), after, splitNames(options.open));
  const takeNames = options.takeNames === true;
  const plan = planFor(archive, after, { samePersonNames: same, guests: asMembers, asGuests, takeNames });

  refuse('--guests', guestNameProblems(asMembers, archive, plan));
  refuse('--as-guests', guestNameProblems(asGuests, archive, plan));
  if (cluster === null) return { archive, plan, duplicates };

  // An imported direct conversation is stored under its participants' old IDs, so look it up by those.
  const withEarlierIds = withReusedNames(recognized, before, same);
  refuse('--same', [
    ...sameNameProblems(same, plan, after),
    ...duplicateProblems(duplicates, withEarlierIds, after),
  ]);
  return { archive, plan, duplicates };
}

function refuse(option: string, problems: readonly string[]): void {
  if (problems.length > 0) throw new CliError([`${option} cannot be applied.`, ...problems].join('\n'));
}

function samePersonNames({ same }: NameOptions): readonly string[] {
  if (same === undefined || same.toLowerCase() === 'nobody') return [];

  const names = splitNames(same);
  if (names.length === 0) throw new CliError('--same takes the names of accounts, or "nobody".');
  return names;
}

function guestNameProblems(names: readonly string[], { people }: Archive, plan: Plan): readonly string[] {
  const inExport = new Set(people.map(({ name }) => name.toLowerCase()));
  const accepted = new Set(['all', ...plan.people.map(({ source }) => source.name.toLowerCase())]);

  return names
    .filter((name) => !accepted.has(name.toLowerCase()))
    .map((name) =>
      inExport.has(name.toLowerCase())
        ? `${visibleText(name)} is deactivated or a bot in the export, and gets no account.`
        : `The export has nobody called ${visibleText(name)}.`,
    );
}

/** Applies `--open`. It has no word for all rooms, because a room may be called `all`. */
function withOpenRooms(
  archive: Archive,
  facts: Pick<ImportFacts, 'rooms'>,
  names: readonly string[],
): Archive {
  const rooms = [...archive.rooms];
  const problems: string[] = [];

  for (const name of names.map((it) => it.replace(/^#/, '').toLowerCase())) {
    const index = rooms.findIndex((it) => it.isMarkedPublic === true && it.name.toLowerCase() === name);
    const room = rooms[index];
    if (room === undefined) {
      problems.push(`#${visibleText(name)} is not among the channels that a dry run lists for --open.`);
      continue;
    }

    // `--open` cannot change a room that an earlier import has finished. `isComing` marks an unfinished one.
    const existing = facts.rooms.find(({ origin }) => origin === originOf(archive, room));
    if (existing?.isComing === false && existing.access?.entry === 'invited')
      problems.push(`${existing.name} is already here, and by invitation. Its owner can open it.`);
    rooms[index] = { ...room, kind: 'open' };
  }

  refuse('--open', problems);
  return { ...archive, rooms };
}
