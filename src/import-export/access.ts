import type { ImportFacts, KnownPerson, KnownRoom, RoomAccess } from '../chat/views/export-views.ts';
import type { Archive, ArchivePerson, ArchiveRoom } from './archive.ts';
import { isGuestOrExternal } from './guest-roles.ts';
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
  /** The room's owner, members, invited users and settings in the cluster. */
  readonly access: RoomAccess;
  /** Every user can join the room in the cluster, but not in the export. */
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
  /** The room may well be public in the source chat, but the export cannot prove it. */
  readonly isMarkedPublic?: boolean;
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
}

/**
 * Whether people without access in the export can read the room. Nothing more is imported into it until that
 * is fixed.
 */
export const isLeaking = ({ isOpen, outsiders }: Exposure): boolean => isOpen || outsiders.length > 0;

/** The owner of a room that has only guests. */
export const NO_OWNER = 0;

/**
 * The member who stays if all would be removed, because a room is deleted with its last member. That is the
 * owner, or else the oldest account.
 */
export const lastMemberOf = ({ owner, members }: RoomAccess): number =>
  owner === NO_OWNER ? Math.min(...members) : owner;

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
  const reviewer = new AccessReviewer(archive, plan, facts.people);
  const isFromThisExport = ({ origin }: KnownPerson | KnownRoom): boolean =>
    origin.startsWith(`${archive.origin} `);
  const importedAccounts = facts.people.filter(isFromThisExport);

  // The rooms that were completely imported from this workspace. `isComing` marks an unfinished import.
  const planned = new Map(plan.rooms.map((room) => [originOf(archive, room.source), room]));
  const rooms = facts.rooms.flatMap((room): ImportedRoom[] =>
    isFromThisExport(room) && room.access !== undefined && !room.isComing
      ? [{ room, access: room.access, plannedRoom: planned.get(room.origin) }]
      : [],
  );

  return {
    exposures: rooms.flatMap((room) => reviewer.exposureOf(room) ?? []),
    accounts: importedAccounts.flatMap((account) => reviewer.staleAccountOf(account) ?? []),
    vanished: rooms
      .filter(({ access, plannedRoom }) => plannedRoom === undefined && access.entry === 'open')
      .map(({ room, access }) => ({ room, access, isOpen: true, isWritable: false, outsiders: [] })),
    owners: rooms.flatMap((room) => reviewer.wrongOwnerOf(room) ?? []),
  };
}

/** A room of an earlier import, with what the cluster allows there and what this export does. */
interface ImportedRoom {
  readonly room: KnownRoom;
  readonly access: RoomAccess;
  /** Undefined if this export lacks the room. */
  readonly plannedRoom: PlannedRoom | undefined;
}

/**
 * Compares single rooms and accounts with the export. Its methods return null if there is nothing to report.
 */
class AccessReviewer {
  readonly #plan: Plan;
  /** The cluster's accounts, by number. */
  readonly #accounts: ReadonlyMap<number, KnownPerson>;
  /** The export's people. */
  readonly #peopleByOrigin: ReadonlyMap<string, ArchivePerson>;

  constructor(
    archive: Pick<Archive, 'origin' | 'replacementIds' | 'people'>,
    plan: Plan,
    accounts: readonly KnownPerson[],
  ) {
    this.#plan = plan;
    this.#accounts = new Map(accounts.map((person) => [person.account, person]));
    this.#peopleByOrigin = new Map(archive.people.map((person) => [originOf(archive, person), person]));
  }

  /** An export without any people says nothing about who has access. */
  get #listsPeople(): boolean {
    return this.#peopleByOrigin.size > 0;
  }

  /** The person of the export to whom an account belongs. */
  #personOf(account: KnownPerson | undefined): ArchivePerson | undefined {
    return this.#peopleByOrigin.get(account?.origin ?? '');
  }

  exposureOf({ room, access, plannedRoom }: ImportedRoom): Exposure | null {
    if (plannedRoom === undefined) return null;

    const hasUnknownMembers = !listsMembers(plannedRoom.source) || !this.#listsPeople;
    const exposure = {
      room,
      access,
      isOpen: access.entry === 'open' && plannedRoom.entry !== 'open',
      isWritable: access.writes !== 'nobody' && plannedRoom.source.writes === 'nobody',
      outsiders: hasUnknownMembers ? [] : this.#outsidersOf(access, plannedRoom),
      hasUnknownMembers,
      isMarkedPublic: plannedRoom.source.isMarkedPublic === true,
    };
    return isLeaking(exposure) || exposure.isWritable ? exposure : null;
  }

  /** Returns the room's members and invited users who have no access to `source` in the export. */
  #outsidersOf(
    { members, invited, invitedBy, entry: clusterEntry }: RoomAccess,
    { source, entry }: PlannedRoom,
  ): readonly KnownPerson[] {
    const memberIds = new Set(source.members);
    const hasAccess = (account: KnownPerson | undefined): boolean => {
      const person = this.#personOf(account);

      // An open room keeps out only those who are guests on both sides, if the export lists its members.
      const isGuestInBoth = account?.isGuest === true && person !== undefined && isGuestOrExternal(person);
      if (entry === 'open' && (!isGuestInBoth || memberIds.size === 0)) return true;
      if (person === undefined || person.category === 'left') return false;

      // Everybody in a public channel's team has access to it, even without being a member.
      const couldJoin = source.kind === 'open' && source.team?.members?.has(person.id) === true;
      return memberIds.has(person.id) || couldJoin;
    };

    // Accounts that a user invited in the cluster are exempt. `invitedBy` pairs each with its inviter.
    // Anybody can join an open room and invite others, so there the inviter must have access in the export.
    const invitedInCluster = new Set(
      invitedBy
        .filter(([, inviter]) => clusterEntry !== 'open' || hasAccess(this.#accounts.get(inviter)))
        .map(([invitee]) => invitee),
    );

    // So are guests who signed up in the cluster, with an invitation that a room operator created.
    const isLocalGuest = ({ isGuest, origin }: KnownPerson): boolean =>
      clusterEntry !== 'open' && isGuest === true && origin === '';

    return [...members, ...invited]
      .filter((account) => !invitedInCluster.has(account))
      .flatMap((account) => this.#accounts.get(account) ?? [])
      .filter((account) => !account.isBanned && !isLocalGuest(account) && !hasAccess(account));
  }

  /** Reports an imported account that can log in, although this export would not create it. */
  staleAccountOf(account: KnownPerson): StaleAccount | null {
    if (account.isBanned || !this.#listsPeople) return null;

    const person = this.#personOf(account);
    if (person === undefined) return { name: account.name, category: 'missing' };

    // A guest's account grants nothing beyond its rooms, and those are checked one by one.
    if (account.isGuest === true && person.category !== 'left') return null;
    return this.#plan.admitted.has(person.id) ? null : { name: account.name, category: person.category };
  }

  /** Reports a room that an ordinary member owns, although this export has a creator or admin to own it. */
  wrongOwnerOf({ room, access, plannedRoom }: ImportedRoom): AccessReview['owners'][number] | null {
    // With `hasFallbackOwner`, this export has no better owner than an ordinary member either.
    if (plannedRoom === undefined || plannedRoom.hasFallbackOwner) return null;

    const owner = this.#accounts.get(access.owner);
    const person = this.#personOf(owner);
    if (owner === undefined || person === undefined) return null;

    // Report only an owner whom the import picked by default, which is the first admitted member. Any other
    // owner got the room by a transfer in the cluster. `owners` lists the export's creator and admins.
    const { owners, members } = plannedRoom.source;
    const isOrdinaryMember = owners?.includes(person.id) === false;
    const isFirstAdmitted = members.find((id) => this.#plan.admitted.has(id)) === person.id;
    if (!isOrdinaryMember || !isFirstAdmitted) return null;

    // A planned room lists its owner first.
    const rightful = this.#plan.person(plannedRoom.members[0] ?? '');
    return rightful === undefined ? null : { room: room.name, owner: owner.name, rightful };
  }
}
