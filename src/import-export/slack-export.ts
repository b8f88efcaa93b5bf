import { NO_NAMES } from '../chat/text/slack/dialects.ts';
import { visibleText } from '../chat/text/visible-text.ts';
import {
  ArchiveError,
  ArchiveNotes,
  ROOM_DEFAULTS,
  fieldsOf,
  listOf,
  textOf,
  textsOf,
  type Archive,
  type ArchivePerson,
  type ArchiveRoom,
  type ArchiveTeam,
  type Fields,
} from './archive.ts';
import type { ArchiveFiles } from './archive-files.ts';
import { readList } from './archive-text.ts';
import { daysOfRooms, type RoomWithFolders } from './slack-folders.ts';
import { HIDDEN_USER_ID, SlackMessages, exportedText, type RoomDays } from './slack-messages.ts';
import { UserClassifier, adminsAmong, hasFlag, isGuest, teamOf } from './slack-people.ts';

/*
 * Reads the people and rooms of a Slack export into an `Archive`, the importer's model of any export. The
 * third-party tool slackdump writes the same format.
 *
 * The export has JSON lists of users and rooms, and a folder for each room with a file of messages for each
 * day. Slack's Enterprise Grid, an organization of several workspaces, adds a folder below `teams/` for each
 * workspace, with lists of its own.
 */

/** The files that list rooms, and the kind of room in each. A standard export has only the first. */
const ROOM_LISTS: Readonly<Record<string, ArchiveRoom['kind']>> = {
  'channels.json': 'open',
  'groups.json': 'invited',
  'mpims.json': 'group',
  'dms.json': 'direct',
};
/** Matches the folder of an Enterprise Grid workspace, and captures its name. */
const WORKSPACE = /(?<=^|\/)teams\/([^/]+)\/$/;

/** The folders that hold a list of rooms, shortest first. */
function foldersWithRoomLists(files: ArchiveFiles): readonly string[] {
  const found = new Set<string>();
  for (const name of files.names) {
    const start = name.lastIndexOf('/') + 1;
    if (Object.hasOwn(ROOM_LISTS, name.slice(start))) found.add(name.slice(0, start));
  }
  return [...found].sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
}

/** The top folder of the export. Null if this is not a Slack export. */
export const slackFolder = (files: ArchiveFiles): string | null =>
  foldersWithRoomLists(files)[0]?.replace(WORKSPACE, '') ?? null;

/** A folder with lists: the top folder, or a workspace of Enterprise Grid. */
interface Workspace {
  readonly folder: string;
  readonly users: readonly Fields[];
  readonly admins: readonly string[];
  /** Null for the top folder. */
  readonly team: ArchiveTeam | null;
}

type SlackRoom = RoomWithFolders & Pick<RoomDays, 'pinned'>;

/** Reads a JSON list of records from the export. A missing file has none. */
type ReadRecords = (name: string) => Promise<readonly Fields[]>;

/**
 * Opens a Slack export and reads its people and rooms.
 * @param maxBytes the maximum number of bytes read into memory at once.
 */
export async function openSlack(files: ArchiveFiles, root: string, maxBytes: number): Promise<Archive> {
  const notes = new ArchiveNotes();
  const readRecords: ReadRecords = async (name) =>
    files.sizeOf(name) === undefined ? [] : (await readList(files, name, maxBytes, notes)).map(fieldsOf);

  // Read the users of the top folder and of each Enterprise Grid workspace.
  const topUsers = await readRecords(`${root}users.json`);
  const orgUsers = await readRecords(`${root}org_users.json`);
  const admins = adminsAmong([...topUsers, ...orgUsers]);
  const gridWorkspaces = await readGridWorkspaces(files, root, admins, readRecords, notes);
  const users = [...topUsers, ...orgUsers, ...gridWorkspaces.flatMap((it) => it.users)];
  const { people, workspaceId } = classifyUsers(users, topUsers, gridWorkspaces, notes);

  const topFolder = { folder: root, users, admins, team: null };
  const rooms = await readRooms(topFolder, gridWorkspaces, readRecords, notes);
  if (rooms.size === 0) {
    const [reason = 'Export it from Slack again'] = notes.malformedSamples;
    throw new ArchiveError(`the export lists no rooms. ${visibleText(reason)}.`);
  }

  const days = daysOfRooms(files, root, [...rooms.values()], notes);
  const messages = new SlackMessages(files, root, maxBytes, people, notes);

  // The origin is the key by which a later import recognizes this workspace, but the export does not name its
  // workspace. So `origin` has the workspace ID that is inferred from the users, or else the ID of the first
  // room.
  //
  // For an earlier export, that guess may have been another user's workspace, or another room. So
  // `couldHaveOrigin` accepts the ID of any user's workspace (`teamOf`), and of any room.
  const origins = new Set([...users.map(teamOf), ...rooms.keys()].map((id) => `slack ${id}`));
  const [firstRoom = ''] = rooms.keys();

  return {
    format: 'Slack',
    origin: `slack ${workspaceId || firstRoom}`,
    couldHaveOrigin: (origin) => origins.has(origin),
    people: [...people.values()],
    unlistedNames: await messages.findUnlistedNames([...days.values()].flat()),
    rooms: [...rooms.values()],
    notes,
    async readLines(sink, names) {
      for (const [at, room] of [...rooms.values()].entries())
        await messages.readRoom(at, { days: days.get(room.id) ?? [], pinned: room.pinned }, sink, {
          person: (id) => names.person(id),
          room: (id) => (isHiddenIn(room, rooms.get(id)) ? 'private-channel' : names.room(id)),
        });
    },
    openFile: (file) => files.open(file.at),
    close: () => Promise.resolve(files.close()),
  };
}

/**
 * Reads the users of each workspace below `teams/`. Any other folder with a list of rooms is noted as a
 * separate export, unless it holds attached files.
 * @param orgAdmins the admins of the whole organization.
 */
async function readGridWorkspaces(
  files: ArchiveFiles,
  root: string,
  orgAdmins: readonly string[],
  readRecords: ReadRecords,
  notes: ArchiveNotes,
): Promise<readonly Workspace[]> {
  const workspaces: Workspace[] = [];
  for (const folder of foldersWithRoomLists(files)) {
    const [, name] = WORKSPACE.exec(folder) ?? [];
    if (name === undefined || folder !== `${root}teams/${name}/`) {
      const holdsAttachments = /(?:^|\/)(?:__uploads|attachments)\//.test(folder);
      if (folder !== root && !holdsAttachments)
        notes.addMalformed(`the folder ${folder}`, 'holds another export: import it separately');
      continue;
    }

    const users = await readRecords(`${folder}users.json`);
    const members = users.filter((user) => !isGuest(user) && !hasFlag(user, 'deleted'));
    const team = { name, members: new Set(members.map((user) => textOf(user['id']))) };
    workspaces.push({ folder, users, admins: [...adminsAmong(users), ...orgAdmins], team });
  }
  return workspaces;
}

/**
 * Converts the user records to people, by ID, and infers the ID of the exported workspace. The first record
 * of each user counts.
 * @param users all records: `topUsers`, then those of `org_users.json`, then those of each Grid workspace.
 * @param topUsers the records of the top folder's `users.json`.
 */
function classifyUsers(
  users: readonly Fields[],
  topUsers: readonly Fields[],
  gridWorkspaces: readonly Workspace[],
  notes: ArchiveNotes,
): { readonly people: ReadonlyMap<string, ArchivePerson>; readonly workspaceId: string } {
  // The export covers a whole organization if it has workspace folders, or lists its users only in
  // `org_users.json`.
  const isOrganization = gridWorkspaces.length > 0 || topUsers.length === 0;

  // The classifier infers the exported workspace or organization from a typical one of `exportedUsers`.
  const exportedUsers = isOrganization ? users : topUsers;
  const usersPerGridWorkspace = gridWorkspaces.map((it) => it.users);
  const classifier = new UserClassifier(exportedUsers, usersPerGridWorkspace, isOrganization);

  const people = new Map<string, ArchivePerson>();
  for (const [at, user] of users.entries()) {
    const person = classifier.personOf(user);
    if (person === null) notes.addMalformed(`users.json, person ${at + 1}`, 'has no ID or no name');
    if (person === null || person.id === HIDDEN_USER_ID || people.has(person.id)) continue;

    // The export of one workspace also lists the rest of its organization, after its own users. Those people
    // count as external, not as regular members (category `here`).
    const isInOtherWorkspace = !isOrganization && at >= topUsers.length && person.category === 'here';
    people.set(person.id, isInOtherWorkspace ? { ...person, category: 'external' } : person);
  }

  // Slack calls a workspace a "team". `classifier.team` is its ID, while `Workspace.team` has the name and
  // members of a Grid workspace.
  return { people, workspaceId: classifier.team };
}

/** Reads all lists of rooms, and returns the rooms by ID. One that several workspaces list is merged. */
async function readRooms(
  topFolder: Workspace,
  gridWorkspaces: readonly Workspace[],
  readRecords: ReadRecords,
  notes: ArchiveNotes,
): Promise<ReadonlyMap<string, SlackRoom>> {
  const rooms = new Map<string, SlackRoom>();
  for (const workspace of [topFolder, ...gridWorkspaces])
    for (const [name, kind] of Object.entries(ROOM_LISTS)) {
      const channels = await readRecords(workspace.folder + name);
      for (const [at, channel] of channels.entries()) {
        // In Enterprise Grid, a public channel in the top folder is shared among workspaces.
        const team = workspace.team ?? (kind === 'open' ? sharedTeam(channel, gridWorkspaces) : null);
        const room = parseRoom(channel, kind, workspace, team);
        if (room === null) notes.addMalformed(`${name}, room ${at + 1}`, 'has no ID');
        else rooms.set(room.id, mergeRooms(rooms.get(room.id), room));
      }
    }
  return rooms;
}

/**
 * Whether a mention of the channel `mentioned` must lose its name in this room. That is so if the channel is
 * private, and somebody who is not its member can read the room.
 */
function isHiddenIn({ kind, members }: ArchiveRoom, mentioned: ArchiveRoom | undefined): boolean {
  if (mentioned === undefined || mentioned.kind === 'open') return false;
  const insiders = new Set(mentioned.members);
  return kind === 'open' || !members.every((id) => insiders.has(id));
}

/**
 * A room's kind follows from its list, unless a flag restricts it further. slackdump puts private channels
 * into `channels.json`.
 */
function kindOf(channel: Fields, listKind: ArchiveRoom['kind']): ArchiveRoom['kind'] {
  if (listKind === 'direct' || hasFlag(channel, 'is_im')) return 'direct';
  if (listKind === 'group' || hasFlag(channel, 'is_mpim')) return 'group';
  // The IDs of direct conversations and of older private channels begin with D and G.
  const hasPrivateId = channel['is_private'] !== false && /^[DG][A-Z0-9]+$/.test(textOf(channel['id']));
  return hasPrivateId || hasFlag(channel, 'is_private', 'is_group') ? 'invited' : listKind;
}

function parseRoom(
  channel: Fields,
  listKind: ArchiveRoom['kind'],
  { folder, admins }: Workspace,
  team: ArchiveTeam | null,
): SlackRoom | null {
  const id = textOf(channel['id']);
  if (id === '') return null;

  const kind = kindOf(channel, listKind);
  const name = textOf(channel['name']).normalize('NFC');
  const hasName = kind === 'open' || kind === 'invited';
  const topic = textOf(fieldsOf(channel['topic'])['value']) || textOf(fieldsOf(channel['purpose'])['value']);
  const members = textsOf(channel['members']);
  // A list of one, or empty if the creator is no longer a member.
  const creator = members.filter((member) => member === channel['creator']);
  const writers = writersOf(channel, admins);

  return {
    ...ROOM_DEFAULTS,
    id,
    kind,
    name: hasName ? name || id : '',
    // Topics are converted before people and rooms have their names in the cluster, so none is looked up.
    topic: hasName ? exportedText({ text: topic }, NO_NAMES) : '',
    ...(team !== null && { team }),
    members: [...new Set([...creator, ...members])],
    owners: hasName ? [...creator, ...admins] : [],
    // In a room in which only operators post, the rank `speaker` lets a member post too.
    ...(writers !== null && { writes: 'operators', ranks: new Map(writers.map((it) => [it, 'speaker'])) }),
    ...(hasFlag(channel, 'is_archived') && { writes: 'nobody' }),
    folderNames: [{ workspace: folder, id, name, normalizedName: textOf(channel['name_normalized']) }],
    pinned: new Set(listOf(channel['pins']).map((pin) => textOf(fieldsOf(pin)['id']))),
  };
}

/** Who can post in an announcement channel. Null if every member can. */
function writersOf(channel: Fields, admins: readonly string[]): readonly string[] | null {
  const { type, user } = fieldsOf(fieldsOf(channel['properties'])['posting_restricted_to']);
  const roles = textsOf(type);
  const users = textsOf(user);
  const isRestricted = roles.length + users.length > 0 && roles.every((role) => /admin|owner/.test(role));
  return isRestricted || hasFlag(channel, 'is_read_only') ? [...admins, ...users] : null;
}

/**
 * Infers who can join a channel that several workspaces share, because the export does not list these
 * workspaces. One is included only if some channel member belongs to it and to no other. Returns null if
 * everybody can join.
 */
function sharedTeam(channel: Fields, gridWorkspaces: readonly Workspace[]): ArchiveTeam | null {
  if (gridWorkspaces.length === 0 || channel['is_global_shared'] === true) return null;

  const members = textsOf(channel['members']);
  const sharing = new Set(
    members.flatMap((id) => {
      const workspacesOfMember = gridWorkspaces.filter(({ team }) => team?.members?.has(id));
      return workspacesOfMember.length === 1 ? workspacesOfMember : [];
    }),
  );
  const others = [...sharing].flatMap(({ team }) => [...(team?.members ?? [])]);
  return { name: '', members: new Set([...members, ...others]) };
}

/** Merges two entries for one room. The private entry wins, and the workspaces' members are combined. */
function mergeRooms(first: SlackRoom | undefined, second: SlackRoom): SlackRoom {
  if (first === undefined) return second;
  const one = first.team?.members;
  const other = second.team?.members;
  return {
    ...(first.kind === 'open' && second.kind !== 'open' ? second : first),
    ...(one && other && { team: { name: '', members: new Set([...one, ...other]) } }),
    folderNames: [...first.folderNames, ...second.folderNames],
  };
}
