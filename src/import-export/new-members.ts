/*
 * A team can import a newer export of a chat that it has imported before. This file finds the people who have
 * joined a private channel in between. In open rooms it finds only guests, because others can join these
 * by themselves.
 */

import type { ImportFacts, KnownPerson, KnownRoom } from '../chat/views/export-views.ts';
import { isLeaking, type AccessReview } from './access.ts';
import type { Archive } from './archive.ts';
import { endsBeforeEarlierImport } from './earlier-import.ts';
import { hasNoLocalPosts } from './imported-times.ts';
import { originOf, type Plan } from './plan.ts';
import type { Survey } from './survey.ts';

/**
 * People with an account who are members of a private channel in the export, but not of the room that an
 * earlier import created for it.
 */
export interface NewMembers {
  readonly room: KnownRoom;
  readonly people: readonly KnownPerson[];
  /**
   * Whether the import adds them. It does not in two cases:
   * - Users have posted in the room since the import. It is in use, so these people may have left on purpose.
   * - People without access in the export can read the room. The operator must fix that first.
   */
  readonly isAdded: boolean;
}

/**
 * Finds the members that private rooms of an earlier import lack. The export's people and rooms are matched
 * with the cluster's by "origin", a key made from their ID in the export.
 * @param archive the export.
 * @param survey has the time of the export's last message.
 * @param plan the rooms and members that a first import of it would create.
 * @param facts the cluster's current state.
 */
export function findNewMembers(
  archive: Archive,
  survey: Pick<Survey, 'lastMs'>,
  plan: Plan,
  facts: ImportFacts,
  { exposures }: AccessReview,
): readonly NewMembers[] {
  // An export that is older than the imported one has outdated lists of members.
  if (endsBeforeEarlierImport(archive, survey, facts)) return [];

  const accounts = new Map(facts.people.map((person) => [person.origin, person]));
  const rooms = new Map(facts.rooms.map((room) => [room.origin, room]));
  // An exposure is a room that allows more in the cluster than in the export.
  const readableByOutsiders = new Set(exposures.filter(isLeaking).map(({ room }) => room.origin));

  return plan.rooms.flatMap(({ source, members, entry }) => {
    const room = rooms.get(originOf(archive, source));
    if (room?.access === undefined) return [];

    const isPrivateInBoth = entry !== 'open' && room.access.entry === 'invited';
    // A room whose import was interrupted gets all its members when that import is completed.
    const isImportUnfinished = room.isComing;
    if (isImportUnfinished) return [];

    const present = new Set([...room.access.members, ...room.access.invited]);
    const people = members
      .filter((id) => isPrivateInBoth || (entry === 'open' && plan.guests.has(id)))
      .flatMap((id) => accounts.get(originOf(archive, { id })) ?? [])
      .filter(({ account, isBanned }) => !isBanned && !present.has(account));
    if (people.length === 0) return [];

    const isAdded = hasNoLocalPosts(room) && !readableByOutsiders.has(room.origin);
    return [{ room, people, isAdded }];
  });
}
