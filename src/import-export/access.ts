import type { ImportFacts, KnownPerson, KnownRoom, RoomAccess } from '../chat/views/export-views.ts';
import type { Archive, ArchivePerson, ArchiveRoom } from './archive.ts';
import { originOf, type Plan, type PlannedRoom } from './plan.ts';

/*
 * Compares the access that an earlier import granted with the access that an export (`Archive`) grants.
 * `lost-rights.ts` chooses what an import revokes automatically.
 *
 * People and rooms are matched by "origin", a key made of the workspace and their ID in the export. `Known…`
 * types describe the cluster, and `Planned…` types what this import would create. `plan.admitted` has the
 * people who get an account. A room's `entry` says who may join it, and `writes` who may post.
 * `writes: 'nobody'` means that it is archived.
 */

/** An imported room that allows more in the cluster than in the export. */
export interface Exposure {
  readonly room: KnownRoom;
  readonly access: RoomAccess;
  /** Every user can join it in the cluster, but not in the export. */
  readonly isOpen: boolean;
  /** It is archived in the export, but not in the cluster. */
  readonly isWritable: boolean;
  /**
   * Members and invited people without access in the export. Excludes banned accounts, and those known to
   * have been invited in the cluster.
   */
  readonly outsiders: readonly KnownPerson[];
  /** The export lists no members of the room, so nobody counts as an outsider. */
  readonly hasUnknownMembers?: boolean;
}

/** An imported account whose user would not get an account from this export. */
export interface StaleAccount {
  readonly name: string;
  /** Their category in the export, or `missing` if it does not list them. */
  readonly category: ArchivePerson['category'] | 'missing';
}

export interface AccessReview {
  readonly exposures: readonly Exposure[];
  readonly accounts: readonly StaleAccount[];
  /**
   * Open rooms of an earlier import that this export lacks. A channel that became private disappears from a
   * standard export.
   */
  readonly vanished: readonly Exposure[];
  /**
   * Rooms whose owner in the cluster is an ordinary member in the export. `rightful` is the user who should
   * own the room.
   */
  readonly owners: readonly { readonly room: string; readonly owner: string; readonly rightful: string }[];
  /**
   * The node that responded is too old to report access. That shows in its accounts, which lack `isBanned`.
   */
  readonly isIncomplete: boolean;
}

/**
 * Whether people without access in the export can read the room. Nothing more is imported into it until that
 * is fixed.
 */
export const isLeaking = ({ isOpen, outsiders }: Exposure): boolean => isOpen || outsiders.length > 0;

/**
 * Some exports list no members of a private channel. An empty list then means that the members are unknown.
 */
const listsMembers = ({ kind, members }: ArchiveRoom): boolean => kind === 'open' || members.length > 0;

/**
 * Finds the imported rooms and accounts that have more access in the cluster than in the export. `facts` is
 * the cluster's current state.
 */
export function reviewAccess(
  archive: Pick<Archive, 'origin' | 'replacementIds' | 'people' | 'rooms'>,
  plan: Plan,
  facts: Pick<ImportFacts, 'people' | 'rooms'>,
): AccessReview {
  const isFromThisExport = ({ origin }: KnownPerson | KnownRoom): boolean =>
    origin.startsWith(`${archive.origin} `);
  const accounts = new Map(facts.people.map((person) => [person.account, person]));
  const peopleByOrigin = new Map(archive.people.map((person) => [originOf(archive, person), person]));
  const planned = new Map(plan.rooms.map((room) => [originOf(archive, room.source), room]));
  // The rooms that were completely imported from this workspace. `isComing` marks an unfinished import.
  const rooms = facts.rooms.flatMap((room) =>
    isFromThisExport(room) && room.access !== undefined && !room.isComing
      ? [{ room, access: room.access, plannedRoom: planned.get(room.origin) }]
      : [],
  );

  /** Returns the room's members and invited users who have no access in the export. */
  function outsidersOf(
    { members, invited, invitedBy = [], entry: clusterEntry }: RoomAccess,
    { source, entry }: PlannedRoom,
  ): readonly KnownPerson[] {
    // Nobody is an outsider in an open room, or if the export lists no members or no people at all.
    if (entry === 'open' || !listsMembers(source) || peopleByOrigin.size === 0) return [];
    const memberIds = new Set(source.members);
    const personHasAccess = (person: ArchivePerson | undefined): boolean =>
      person !== undefined &&
      person.category !== 'left' &&
      (memberIds.has(person.id) || (source.kind === 'open' && source.team?.members?.has(person.id) === true));
    const accountHasAccess = (account: number): boolean =>
      personHasAccess(peopleByOrigin.get(accounts.get(account)?.origin ?? ''));
    // Accounts that were invited in the cluster are exempt. In an open room, an invitation counts only if the
    // inviter has access in the export.
    const invitedInCluster = new Set(
      invitedBy
        .filter(([, inviter]) => clusterEntry !== 'open' || accountHasAccess(inviter))
        .map(([invitee]) => invitee),
    );
    return [...members, ...invited]
      .filter((account) => !invitedInCluster.has(account))
      .flatMap((account) => accounts.get(account) ?? [])
      .filter(({ origin, isBanned }) => isBanned !== true && !personHasAccess(peopleByOrigin.get(origin)));
  }

  return {
    exposures: rooms.flatMap(({ room, access, plannedRoom }) => {
      if (plannedRoom === undefined) return [];
      const exposure = {
        room,
        access,
        isOpen: access.entry === 'open' && plannedRoom.entry !== 'open',
        isWritable: access.writes !== 'nobody' && plannedRoom.source.writes === 'nobody',
        outsiders: outsidersOf(access, plannedRoom),
        hasUnknownMembers: !listsMembers(plannedRoom.source) || peopleByOrigin.size === 0,
      };
      return isLeaking(exposure) || exposure.isWritable ? [exposure] : [];
    }),
    accounts: facts.people.flatMap((account) => {
      if (!isFromThisExport(account) || account.isBanned === true || peopleByOrigin.size === 0) return [];
      const person = peopleByOrigin.get(account.origin);
      if (person !== undefined && plan.admitted.has(person.id)) return [];
      return [{ name: account.name, category: person?.category ?? 'missing' }];
    }),
    vanished: rooms
      .filter(({ access, plannedRoom }) => plannedRoom === undefined && access.entry === 'open')
      .map(({ room, access }) => ({ room, access, isOpen: true, isWritable: false, outsiders: [] })),
    owners: rooms.flatMap(({ room, access, plannedRoom }) => {
      const owner = accounts.get(access.owner);
      const id = peopleByOrigin.get(owner?.origin ?? '')?.id;
      if (
        owner === undefined ||
        id === undefined ||
        plannedRoom === undefined ||
        plannedRoom.hasFallbackOwner
      )
        return [];
      // Report only an owner whom the import picked by default, which is the first admitted member. Any other
      // owner got the room by a transfer in the cluster.
      const isDefault =
        plannedRoom.source.owners?.includes(id) === false &&
        plannedRoom.source.members.find((memberId) => plan.admitted.has(memberId)) === id;
      const rightful = plan.person(plannedRoom.members[0] ?? '');
      return isDefault && rightful !== undefined ? [{ room: room.name, owner: owner.name, rightful }] : [];
    }),
    isIncomplete: facts.people.some((person) => isFromThisExport(person) && person.isBanned === undefined),
  };
}
