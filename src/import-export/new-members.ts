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
   * Whether the import adds them. The cluster does not record who has left a room, so they are added only if
   * no user has posted there since the import. A room that outsiders can read gets no members until that is
   * fixed.
   */
  readonly isAdded: boolean;
}

/**
 * Finds the members that private rooms of an earlier import lack. Open rooms are skipped, because users can
 * join them by themselves. `archive` is the export, and `facts` the cluster's current state. They are matched
 * by "origin", a key made from the ID in the export. An export that is older than an earlier one is ignored.
 */
export function findNewMembers(
  archive: Archive,
  survey: Pick<Survey, 'lastMs'>,
  plan: Plan,
  facts: ImportFacts,
  { exposures }: AccessReview,
): readonly NewMembers[] {
  if (endsBeforeEarlierImport(archive, survey, facts)) return [];

  const accounts = new Map(facts.people.map((person) => [person.origin, person]));
  const rooms = new Map(facts.rooms.map((room) => [room.origin, room]));
  const exposed = new Set(exposures.filter(isLeaking).map(({ room }) => room.origin));

  return plan.rooms.flatMap(({ source, members, entry }) => {
    const room = rooms.get(originOf(archive, source));
    // `entry` says who may join, and `isComing` marks an unfinished import.
    if (entry === 'open' || room?.access?.entry !== 'invited' || room.isComing) return [];

    const present = new Set([...room.access.members, ...room.access.invited]);
    const people = members
      .flatMap((id) => accounts.get(originOf(archive, { id })) ?? [])
      .filter(({ account, isBanned }) => isBanned !== true && !present.has(account));
    const isAdded = hasNoLocalPosts(room) && !exposed.has(room.origin);
    return people.length === 0 ? [] : [{ room, people, isAdded }];
  });
}
