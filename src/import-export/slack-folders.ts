/*
 * Finds the room that each folder of messages in a Slack export belongs to. A folder has a JSON file for each
 * day, and only its name links it to a room.
 *
 * That is the room's name, Slack's normalized form of the name, or its ID. Zip programs and file systems may
 * then change its case or Unicode form. A wrong match could publish private messages, so a folder
 * goes to at most one room, and every folder without one is reported.
 *
 * A room's previous names do not count. A private channel may have taken one, and be missing from the lists,
 * for example because `groups.json` is damaged.
 */

import { channelNameKey } from '../chat/state/origins.ts';
import type { ArchiveNotes, ArchiveRoom } from './archive.ts';
import type { ArchiveFiles } from './archive-files.ts';

/** What a room's folder may be called in one workspace. */
interface FolderNames {
  /** The path of the workspace's own folder. It is empty or ends with `/`. */
  readonly workspace: string;
  readonly id: string;
  readonly name: string;
  /** Slack's `name_normalized`, which has half-width katakana, for example. Empty if there is none. */
  readonly normalizedName: string;
}

export interface RoomWithFolders extends ArchiveRoom {
  /** One entry for each workspace that lists the room. */
  readonly folderNames: readonly FolderNames[];
}

interface Folder {
  readonly workspace: string;
  /** The path below `workspace`. */
  readonly name: string;
  /** The paths of its day files. */
  readonly days: string[];
}

const DAY_FILE = /\/\d{4}-\d\d-\d\d\.json$/;
/** Matches the folder of an Enterprise Grid workspace at the start of a path. */
const GRID_WORKSPACE = /^teams\/[^/]+\//;
/**
 * Matches the folder with the comments on a canvas or a list, as in `FC:F012AB:Title`. Windows allows no `:`
 * in a name, so programs that unpack the export there replace it.
 */
const CANVAS_COMMENTS = /^FC[^A-Za-z0-9]F[A-Z0-9]{5,20}(?![A-Za-z0-9])/;

/** Returns the day files of each room, by room ID and oldest first. */
export function daysOfRooms(
  files: ArchiveFiles,
  root: string,
  rooms: readonly RoomWithFolders[],
  notes: ArchiveNotes,
): ReadonlyMap<string, readonly string[]> {
  const folders = foldersIn(files, root);
  const claims = new FolderClaims(rooms, folders);

  const daysByRoom = new Map<string, readonly string[]>();
  for (const folder of folders) {
    const claimants = claims.claimantsOf(folder);
    if (claimants.length === 0 && CANVAS_COMMENTS.test(folder.name)) {
      notes.addUnsupported('folders with comments on canvases');
      continue;
    }

    const room = chooseRoom(claimants);
    const path = `${folder.workspace}${folder.name}`.slice(root.length);
    if (room === undefined) {
      notes.addSkippedFolder(path, whyWithoutRoom(folder, claimants));
      notes.addUnsupported('days of messages in folders without a room', folder.days.length);
      continue;
    }

    daysByRoom.set(room.id, [...(daysByRoom.get(room.id) ?? []), ...folder.days]);
    if (claimants.length > 1)
      notes.addGuess(
        `The folder ${path} is imported into ${room.name || room.id}, although another room has that name too.`,
      );
  }

  const dateOf = (name: string): string => name.slice(name.lastIndexOf('/'));
  const byDate = (a: string, b: string): number => (dateOf(a) < dateOf(b) ? -1 : 1);
  return new Map(Array.from(daysByRoom, ([id, days]) => [id, days.toSorted(byDate)]));
}

function whyWithoutRoom({ name }: Folder, claimants: readonly RoomWithFolders[]): string {
  if (claimants.length > 0) return 'belongs to several private rooms of the export';

  // Unpacking or packing a zip with the wrong code page turns `büro` into `b├╝ro`.
  const mayBeGarbled = /\P{ASCII}/u.test(name);
  const advice = mayBeGarbled
    ? " (if a zip program has garbled its name, import Slack's original zip file)"
    : '';
  return `belongs to no room of the export${advice}`;
}

/**
 * If rooms share a folder, its messages go to the private one, so that they cannot leak. If several are
 * private, none gets them.
 */
function chooseRoom(claimants: readonly RoomWithFolders[]): RoomWithFolders | undefined {
  const privateRooms = claimants.filter(isPrivate);
  if (privateRooms.length > 1) return undefined;
  return privateRooms[0] ?? claimants[0];
}

const isPrivate = ({ kind }: ArchiveRoom): boolean => kind !== 'open';

/** The folders below `root` that have day files. */
function foldersIn(files: ArchiveFiles, root: string): readonly Folder[] {
  const folders = new Map<string, Folder>();
  for (const file of files.names) {
    if (!file.startsWith(root) || !DAY_FILE.test(file)) continue;

    const path = file.slice(root.length, file.lastIndexOf('/'));
    const [team = ''] = GRID_WORKSPACE.exec(path) ?? [];
    const empty = { workspace: root + team, name: path.slice(team.length), days: [] };
    folders.getOrInsert(path, empty).days.push(file);
  }
  return [...folders.values()];
}

/** Finds the rooms that a folder can belong to. */
class FolderClaims {
  /** Finds rooms by their exact name or ID. */
  readonly #exact: RoomIndex;
  /** Finds rooms by their name in any case or Unicode form. */
  readonly #similar: RoomIndex;
  /** The rooms that have a folder with exactly their name or ID. They claim no merely similar one. */
  readonly #withExactFolder: ReadonlySet<RoomWithFolders>;

  constructor(rooms: readonly RoomWithFolders[], folders: readonly Folder[]) {
    this.#exact = new RoomIndex(rooms, ({ name, id }) => [name, id], composed);
    this.#similar = new RoomIndex(
      rooms,
      ({ name, normalizedName }) => [name, normalizedName],
      channelNameKey,
    );
    this.#withExactFolder = new Set(folders.flatMap((folder) => this.#exact.find(folder)));
  }

  /** The rooms that claim a folder, with the exact matches first. */
  claimantsOf(folder: Folder): readonly RoomWithFolders[] {
    const exact = this.#exact.find(folder);
    const similar = this.#similar.find(folder);
    const similarWithoutFolder = similar.filter((room) => !this.#withExactFolder.has(room));
    if (exact.length > 0) return [...new Set([...exact, ...similarWithoutFolder])];

    // Suppose that this folder is `Dev`. A private room `dev` has the folder `dev`, and a public room `DEV`
    // has none. `Dev` may still be a second folder of the private room, so the public one must not get it.
    const mayBeSecondPrivateFolder = similar.some(
      (room) => isPrivate(room) && this.#withExactFolder.has(room),
    );
    return mayBeSecondPrivateFolder ? [] : similarWithoutFolder;
  }
}

/** Gives a name the Unicode form in which `ArchiveFiles` lists all paths, even those from macOS. */
const composed = (name: string): string => name.normalize('NFC');

/** Looks up rooms by one kind of name. */
class RoomIndex {
  readonly #roomsByPath = new Map<string, Set<RoomWithFolders>>();
  readonly #keyOf: (name: string) => string;

  /** @param keyOf gives the same key to the names that count as equal. */
  constructor(
    rooms: readonly RoomWithFolders[],
    namesIn: (names: FolderNames) => readonly string[],
    keyOf: (name: string) => string,
  ) {
    this.#keyOf = keyOf;
    for (const room of rooms)
      for (const names of room.folderNames)
        for (const name of namesIn(names).filter((it) => it !== '')) {
          const path = names.workspace + keyOf(name);
          this.#roomsByPath.set(path, (this.#roomsByPath.get(path) ?? new Set()).add(room));
        }
  }

  /** The rooms with the folder's name. */
  find({ workspace, name }: Folder): readonly RoomWithFolders[] {
    return [...(this.#roomsByPath.get(workspace + this.#keyOf(name)) ?? [])];
  }
}
