import { createHash } from 'node:crypto';
import { unlessFailed } from '../base/unless-failed.ts';
import { visibleText } from '../chat/text/visible-text.ts';
import { asNumber } from '../chat/text/webhook-fields.ts';
import {
  ArchiveError,
  ArchiveNotes,
  ROOM_DEFAULTS,
  fieldsOf,
  listOf,
  truncatedName,
  textOf,
  textsOf,
  type Archive,
  type ArchivePerson,
  type ArchiveRoom,
  type ArchiveTeam,
  type Fields,
} from './archive.ts';
import type { ArchiveFiles } from './archive-files.ts';
import { linesOf } from './archive-text.ts';
import { PostReader } from './mattermost-posts.ts';

/*
 * Reads Mattermost's bulk export, which has one JSON record per line. Converters from other chats write this
 * format too. So does `conclave export`, which adds what the format lacks in properties named `conclave`.
 *
 * The result is an `Archive`, the importer's model of any export. The file is read twice. The first pass
 * builds the "directory" of people and rooms, and the second reads the posts, which `mattermost-posts.ts`
 * converts.
 */

/**
 * The name of the file with the records: the `.jsonl` file with the shortest path, or else the only `.json`
 * file. Null if this is not a Mattermost export.
 */
export function mattermostFile(files: ArchiveFiles): string | null {
  const names = [...files.names].filter((name) => /\.jsonl?$/i.test(name));
  const [shortestJsonl] = names
    .filter((name) => /\.jsonl$/i.test(name))
    .toSorted((a, b) => a.length - b.length);
  return shortestJsonl ?? (names.length === 1 ? (names[0] ?? null) : null);
}

const folderOf = (name: string): string => name.slice(0, name.lastIndexOf('/') + 1);

/** The generator name that `conclave export` writes in the first record. */
export const GENERATOR = 'conclave';
/** The domain of placeholder addresses. Mattermost requires an email address for each person. */
export const PLACEHOLDER_DOMAIN = '@conclave.invalid';
/** The `type` of a public team or channel. */
const OPEN_TYPE = 'O';

/** Receives a record's type, its fields and its line number in the file. */
type RecordHandler = (kind: string, record: Fields, lineNumber: number) => void;

/** Opens a Mattermost export and reads its people and rooms. @param maxBytes the maximum size of a record. */
export async function openMattermost(files: ArchiveFiles, name: string, maxBytes: number): Promise<Archive> {
  const notes = new ArchiveNotes();

  const folder = folderOf(name);
  for (const other of files.names)
    if (other !== name && /\.jsonl$/i.test(other) && folderOf(other) === folder)
      notes.addMalformed(other, 'is another export: import it separately, or join the files');

  // The first pass reads the people and rooms.
  const records = new Records(files, name, maxBytes, notes);
  const directory = new DirectoryBuilder();
  await records.each((kind, record) => directory.addRecord(kind, record), 'directory');
  const people = directory.people();
  const rooms = directory.rooms();
  if (rooms.length === 0 && people.size === 0)
    throw new ArchiveError(
      `${visibleText(name)} has neither people nor rooms. Mattermost's bulk format has one JSON object a line, such as {"type":"version","version":1}.`,
    );

  const roomIndexes = new Map(rooms.map(({ id }, at) => [id, at]));
  const { isConclaveExport, firstTeam } = directory;
  return {
    format: isConclaveExport ? 'Conclave' : 'Mattermost',
    origin: `${isConclaveExport ? 'conclave' : 'mattermost'} ${firstTeam}`,
    // An origin identifies the source of an import. The export does not identify its server, and any team can
    // come first, so every earlier Mattermost import may have the same source.
    couldHaveOrigin: (origin) => !isConclaveExport && origin.startsWith('mattermost '),
    fingerprint: records.fingerprint,
    people: [...people.values()],
    rooms,
    notes,
    // The second pass reads the posts.
    async readLines(sink, names) {
      const reader = new PostReader(files, { people, isConclaveExport, folder }, notes, sink, names);
      await records.each((kind, record, lineNumber) => {
        if (kind !== 'post' && kind !== 'direct_post') return;
        const room = roomIndexes.get(kind === 'post' ? roomKey(record) : directKey(membersIn(record)));
        if (room === undefined)
          notes.addMalformed(`${name}, line ${lineNumber}`, 'is for a room that is not in the export');
        else reader.addPost(room, record, `${name}, line ${lineNumber}`);
      }, 'posts');
    },
    openFile: (file) => files.open(file.at),
    close: () => Promise.resolve(files.close()),
  };
}

/** Streams the records of the JSON lines file, once for each pass. */
class Records {
  readonly #files: ArchiveFiles;
  readonly #name: string;
  readonly #maxBytes: number;
  readonly #notes: ArchiveNotes;
  /** A digest of the file's lines, once the directory pass has ended. */
  fingerprint = '';

  constructor(files: ArchiveFiles, name: string, maxBytes: number, notes: ArchiveNotes) {
    this.#files = files;
    this.#name = name;
    this.#maxBytes = maxBytes;
    this.#notes = notes;
  }

  /** Makes one pass over the file. Malformed lines are noted only in the pass for posts. */
  async each(onRecord: RecordHandler, pass: 'directory' | 'posts'): Promise<void> {
    const hash = createHash('sha256');
    let lineNumber = 0;
    for await (const line of linesOf(this.#files, this.#name, this.#maxBytes)) {
      lineNumber += 1;
      const note = (reason: string): void => {
        if (pass === 'posts') this.#notes.addMalformed(`${this.#name}, line ${lineNumber}`, reason);
      };
      if (typeof line !== 'string') {
        note(line.message);
        continue;
      }

      if (pass === 'directory') hash.update(line);

      // The directory pass skips posts, which are most of the lines and slow to parse.
      const isSkippedPost = pass === 'directory' && line.startsWith('{"type":"post"');
      if (line.trim() === '' || isSkippedPost) continue;

      const record = parseRecord(line);
      if (record === null) {
        note('is not valid JSON');
        continue;
      }

      // A record has its fields under the name of its type, as in `{"type":"user","user":{…}}`. Only
      // `version` has them at the top.
      const kind = textOf(record['type']);
      const fields = kind === 'version' ? record : fieldsOf(record[kind]);
      const fault = recordFault(kind, fields);
      if (fault === null) onRecord(kind, fields, lineNumber);
      else note(fault);
    }

    if (pass === 'directory') this.fingerprint = hash.digest('hex').slice(0, 16);
  }
}

/** Why a record cannot be read, as the end of a sentence; null if it can. Posts are checked later. */
function recordFault(kind: string, fields: Fields): string | null {
  switch (kind) {
    case 'user':
    case 'bot':
      return textOf(fields['username']) === '' ? 'has no username' : null;
    case 'channel':
      return textOf(fields['name']) === '' ? 'has no name' : null;
    case 'direct_channel':
      return directKey(membersIn(fields)) === '' ? 'has no members' : null;
    case 'version':
    case 'role':
    case 'scheme':
    case 'team':
    case 'emoji':
    case 'post':
    case 'direct_post':
      return null;
    case '':
      return 'has no type';
    default:
      return `has the unknown type "${truncatedName(kind)}"`;
  }
}

function parseRecord(line: string): Fields | null {
  return unlessFailed(() => fieldsOf(JSON.parse(line)));
}

/** The room ID of a channel, `team/channel`. */
const roomKey = (post: Fields): string => `${textOf(post['team'])}/${textOf(post['channel'])}`.toLowerCase();

/** The room ID of a direct or group conversation, which is the sorted list of its members. */
const directKey = (members: readonly string[]): string =>
  [...new Set(members.map((name) => name.toLowerCase()))].sort().join(' ');

/** The participants of a direct conversation. Older exports list names, and newer ones list objects. */
const membersIn = (record: Fields): readonly string[] => [
  ...textsOf(record['channel_members'] ?? record['members']),
  ...listOf(record['participants']).map((participant) => textOf(fieldsOf(participant)['username'])),
];

const hasRole = ({ roles }: Fields, role: string): boolean => textOf(roles).split(/\s+/).includes(role);

interface Team {
  readonly name: string;
  /** Whether every user of the server can join it. */
  isOpen: boolean;
  readonly members: Set<string>;
  readonly admins: string[];
}

/**
 * The members of a channel, by role. Only `conclave export` marks `owners`. `ranks` has the members' extra
 * rights in Conclave, where an operator manages the room, and a speaker may post even if it is restricted.
 */
interface Roster {
  readonly owners: string[];
  readonly admins: string[];
  readonly others: string[];
  readonly ranks: Map<string, 'operator' | 'speaker'>;
}

const emptyRoster = (): Roster => ({ owners: [], admins: [], others: [], ranks: new Map() });

/** Collects people and rooms from records in any order. */
class DirectoryBuilder {
  /** Whether `conclave export` wrote the file. */
  isConclaveExport = false;
  /** The name of the first team. */
  firstTeam = '';
  readonly #people = new Map<string, ArchivePerson>();
  readonly #rooms = new Map<string, ArchiveRoom>();
  /** The records of channels, by room ID. `rooms` completes their entries in `#rooms` from them. */
  readonly #channels = new Map<string, Fields>();
  readonly #rosters = new Map<string, Roster>();
  readonly #teams = new Map<string, Team>();
  readonly #systemAdmins: string[] = [];
  /** The record `info` of the first line, which describes the program that wrote the file. */
  #info: Fields = {};
  #hasTeamRecord = false;
  /** Permission schemes in which ordinary members cannot post. */
  readonly #readOnlySchemes = new Set<unknown>();

  addRecord(kind: string, record: Fields): void {
    switch (kind) {
      case 'version':
        this.#info = fieldsOf(record['info']);
        this.isConclaveExport = this.#info['generator'] === GENERATOR;
        return;
      case 'scheme': {
        const { permissions } = fieldsOf(record['default_channel_user_role']);
        if (Array.isArray(permissions) && !permissions.includes('create_post'))
          this.#readOnlySchemes.add(record['name']);
        return;
      }
      case 'team':
        this.#hasTeamRecord = true;
        this.firstTeam ||= textOf(record['name']);
        // The type alone is not enough, because a team that is created in Mattermost's UI has the type O even
        // if it is private.
        this.#getOrAddTeam(record['name']).isOpen =
          record['type'] === OPEN_TYPE && (record['allow_open_invite'] ?? true) === true;
        return;
      case 'channel':
        this.#addChannel(record);
        return;
      case 'user':
      case 'bot':
        this.#addPerson(record, kind);
        return;
      case 'direct_channel':
      case 'direct_post':
        this.#addDirect(membersIn(record));
        return;
      default:
      // Roles and custom emoji are not imported, and posts are read in the second pass.
    }
  }

  /**
   * Returns the people by ID. A regular user (category `here`) who is in no team and can join none cannot
   * read any channel, and so counts as external.
   */
  people(): ReadonlyMap<string, ArchivePerson> {
    const teams = [...this.#teams.values()];
    // An export that lists no team members at all says nothing about access, so everybody has it.
    const isOpenToAll =
      teams.some(({ isOpen }) => isOpen) || teams.every(({ members }) => members.size === 0);
    const hasAccess = (id: string): boolean =>
      isOpenToAll || this.#systemAdmins.includes(id) || teams.some(({ members }) => members.has(id));
    return new Map(
      Array.from(this.#people, ([id, person]) => [
        id,
        person.category === 'here' && !hasAccess(id) ? { ...person, category: 'external' } : person,
      ]),
    );
  }

  /**
   * Returns the rooms. Channels get their team and members only now, because user records may come after
   * them.
   */
  rooms(): readonly ArchiveRoom[] {
    const hasMembers = [...this.#teams.values()].some(({ members }) => members.size > 0);
    const teams = new Map<Team, ArchiveTeam>();
    for (const team of this.#teams.values()) {
      // Null means that everybody can join, which is also assumed if the export lists no team members at all.
      // System admins can join every team.
      const members = team.isOpen || !hasMembers ? null : new Set([...team.members, ...this.#systemAdmins]);
      teams.set(team, { name: team.name, members });
    }

    const mayBeRocketChat = this.#mayBeRocketChat();
    return Array.from(this.#rooms.values(), (room): ArchiveRoom => {
      // Direct and group conversations have no channel record, and are complete already.
      const channel = this.#channels.get(room.id);
      if (channel === undefined) return room;

      const team = this.#getOrAddTeam(channel['team']);
      const { owners, admins, others, ranks } = this.#rosters.get(room.id) ?? emptyRoster();
      const scheme = channel['scheme'] ?? null;
      const isReadOnly = room.writes === 'all' && scheme !== null && this.#readOnlySchemes.has(scheme);
      return {
        ...room,
        ...(mayBeRocketChat && room.kind === 'open' && { kind: 'invited', isMarkedPublic: true }),
        team: teams.get(team) ?? { name: team.name, members: team.members },
        members: [...owners, ...admins, ...others],
        owners: [...owners, ...admins, ...team.admins, ...this.#systemAdmins],
        ranks,
        writes: isReadOnly ? 'operators' : room.writes,
      };
    });
  }

  /**
   * Whether the converter `mmetl` may have made the file from Rocket.Chat. It writes the channels of private
   * teams as public, and nothing tells them from the others.
   */
  #mayBeRocketChat(): boolean {
    const { generator, additional } = this.#info;
    if (generator === 'mmetl') return fieldsOf(fieldsOf(additional)['source'])['platform'] !== 'slack';

    // Up to version 0.6, it does not name itself. But unlike Mattermost it never writes a team, and it gives
    // every channel these two fields, even empty ones. A false match leaks nothing.
    const hasBothFields = (channel: Fields): boolean => 'header' in channel && 'purpose' in channel;
    return !this.#hasTeamRecord && [...this.#channels.values()].some(hasBothFields);
  }

  #getOrAddTeam(value: unknown): Team {
    const name = textOf(value).toLowerCase();
    return this.#teams.getOrInsert(name, { name, isOpen: false, members: new Set(), admins: [] });
  }

  #addChannel(record: Fields): void {
    const channelName = textOf(record['name']);

    // Tools that convert other chats to this format write no team record, because they import into an
    // existing team.
    this.firstTeam ||= textOf(record['team']);
    const id = `${this.#getOrAddTeam(record['team']).name}/${channelName.toLowerCase()}`;
    this.#channels.set(id, record);

    // `conclave export` writes a group conversation as a channel with the property `talk`.
    const conclaveProps = fieldsOf(record['conclave']);
    const isGroup = conclaveProps['talk'] === true;
    const isArchived = asNumber(record['deleted_at'] ?? record['delete_at'] ?? 0) > 0;
    const writers = conclaveProps['writes'] === 'operators' ? 'operators' : 'all';

    this.#rooms.set(id, {
      id,
      ...(isGroup ? { kind: 'group', name: '' } : this.#kindAndNamesOf(record)),
      topic: textOf(record['header']) || textOf(record['purpose']),
      members: [],
      ranks: ROOM_DEFAULTS.ranks,
      writes: isArchived ? 'nobody' : writers,
      topics: conclaveProps['topics'] === 'operators' ? 'operators' : 'all',
      shows: conclaveProps['shows'] === 'joining' ? 'joining' : 'all',
    });
  }

  #kindAndNamesOf(channel: Fields): Pick<ArchiveRoom, 'kind' | 'name' | 'title'> {
    // A channel has up to three names: the one in its URL, its display name (`title`), and the room's own
    // name, which `conclave export` adds if the display name differs from it.
    const urlName = textOf(channel['name']);
    const title = truncatedName(channel['display_name']);
    const conclaveName = this.isConclaveExport ? truncatedName(fieldsOf(channel['conclave'])['name']) : '';

    // If the display name has no Latin letters, Mattermost generates 26 random characters for the URL, and
    // the display name makes the better room name. It does in Conclave's own export too.
    const usesTitle = title !== '' && (this.isConclaveExport || /^[a-z0-9]{26}$/.test(urlName));

    return {
      kind: channel['type'] === OPEN_TYPE ? 'open' : 'invited',
      name: conclaveName || (usesTitle ? title : urlName),
      ...(title !== '' && { title }),
    };
  }

  #addPerson(record: Fields, kind: 'user' | 'bot'): void {
    const name = textOf(record['username']);
    const id = name.toLowerCase();

    const conclaveProps = this.isConclaveExport ? fieldsOf(record['conclave']) : {};
    const fullName = `${truncatedName(record['first_name'])} ${truncatedName(record['last_name'])}`.trim();
    const mail = textOf(record['email']);
    const teams = listOf(record['teams']).map(fieldsOf);

    this.#people.set(id, {
      id,
      name: truncatedName(conclaveProps['name']) || truncatedName(name),
      displayName: truncatedName(record['nickname']) || fullName || truncatedName(record['display_name']),
      mail: mail.endsWith(PLACEHOLDER_DOMAIN) ? '' : mail,
      category: kind === 'bot' ? 'bot' : (conclaveCategoryOf(conclaveProps) ?? categoryOf(record, teams)),
    });

    if (hasRole(record, 'system_admin')) this.#systemAdmins.push(id);
    for (const membership of teams) this.#addMembership(id, membership);
  }

  #addMembership(id: string, membership: Fields): void {
    const team = this.#getOrAddTeam(membership['name']);
    if (!hasRole(membership, 'team_guest')) team.members.add(id);
    if (hasRole(membership, 'team_admin')) team.admins.push(id);

    for (const channel of listOf(membership['channels']).map(fieldsOf)) {
      const room = `${team.name}/${textOf(channel['name']).toLowerCase()}`;
      const roster = this.#rosters.getOrInsertComputed(room, emptyRoster);

      if (channel['conclave'] === 'owner') roster.owners.push(id);
      else if (hasRole(channel, 'channel_admin')) {
        roster.admins.push(id);
        roster.ranks.set(id, 'operator');
      } else {
        roster.others.push(id);
        if (channel['conclave'] === 'speaker') roster.ranks.set(id, 'speaker');
      }
    }
  }

  #addDirect(members: readonly string[]): void {
    const id = directKey(members);
    if (id === '' || this.#rooms.has(id)) return;
    const memberIds = id.split(' ');
    const kind = memberIds.length > 2 ? 'group' : 'direct';
    this.#rooms.set(id, { id, kind, name: '', topic: '', members: memberIds, ...ROOM_DEFAULTS });
  }
}

/** The category of a user whom `conclave export` has to write as deactivated; null for all others. */
function conclaveCategoryOf({ bot, guest }: Fields): ArchivePerson['category'] | null {
  if (bot === true) return 'bot';
  return guest === true ? 'guest' : null;
}

/** Classifies a user as deactivated (`left`), a guest, external, or a regular member (`here`). */
function categoryOf(user: Fields, teams: readonly Fields[]): ArchivePerson['category'] {
  if (asNumber(user['delete_at'] ?? 0) > 0) return 'left';
  const isTeamGuest = teams.length > 0 && teams.every((team) => hasRole(team, 'team_guest'));
  if (isTeamGuest || hasRole(user, 'system_guest')) return 'guest';
  // A user of another server in a shared channel is called name:server.
  return textOf(user['username']).includes(':') ? 'external' : 'here';
}
