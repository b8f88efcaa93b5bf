import type { ImportFacts, KnownPerson, KnownRoom } from '../chat/views/export-views.ts';
import { isLeaking, type AccessReview } from './access.ts';
import type { Archive } from './archive.ts';
import { endsBeforeEarlierImport } from './earlier-import.ts';
import { hasNoLocalPosts, originOf, type Plan } from './plan.ts';
import type { Survey } from './survey.ts';

/** People with an account who are in a private channel of the export, but not in its imported room. */
export interface NewMembers {
  readonly room: KnownRoom;
  readonly people: readonly KnownPerson[];
  /**
   * Whether the import adds them. The cluster does not record who has left a room, so they are added only if it
   * holds nothing but the export's messages. A room that outsiders can read gets nothing until that is fixed.
   */
  readonly isAdded: boolean;
}

/** Finds the members that private rooms of an earlier import lack. Anybody can join an open room unaided. */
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
    if (entry === 'open' || room?.access?.entry !== 'invited' || room.isComing) return [];
    const present = new Set([...room.access.members, ...room.access.invited]);
    const people = members
      .flatMap((id) => accounts.get(originOf(archive, { id })) ?? [])
      .filter(({ account, isBanned }) => isBanned !== true && !present.has(account));
    const isAdded = hasNoLocalPosts(room) && !exposed.has(room.origin);
    return people.length === 0 ? [] : [{ room, people, isAdded }];
  });
}
