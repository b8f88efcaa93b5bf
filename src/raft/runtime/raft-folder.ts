import { randomBytes } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import {
  ENDED,
  decodeMembers,
  encodeIncarnation,
  encodeMembers,
  foundingMember,
  type ClusterMember,
  type MemberAddresses,
  type MembersPayload,
  type Program,
} from '../driver/payloads.ts';
import {
  asideFilesIn,
  isOwned,
  newFolderId,
  writeIdentity,
  type AsideFiles,
} from '../storage/folder-identity.ts';
import { DiskError, type DiskReader } from '../../files/disk.ts';
import { lockFolder } from '../../files/folder-lock.ts';
import { GuardedDisk, type FolderState } from '../../files/guarded-disk.ts';
import { NodeDisk } from '../../files/node-disk.ts';
import { dropCoveredLog, openFolder, type FolderOptions, type OpenedFolder } from '../storage/open-folder.ts';
import type { LogStoreAlarm, StoredSnapshot } from '../storage/stores.ts';
import type { NodeId, StateMachine } from '../../base/ordered-log.ts';
import type { Entry } from '../core/entry.ts';
import { Applier, type ApplyVisitor } from '../driver/applier.ts';
import {
  SnapshotLoader,
  SnapshotTaker,
  type FrozenReplica,
  type LoadedSnapshot,
} from '../driver/snapshot-state.ts';
import { PieceReader } from '../storage/snapshot-file.ts';
import { syncFolder } from '../../files/durable-files.ts';
import { sealEntry } from '../codec/entries-and-messages.ts';
import { logIndex } from '../core/ids.ts';
import { startLog } from '../storage/log-writer.ts';
import { recoverLog } from '../storage/recover-log.ts';
import { SnapshotFolder } from '../storage/snapshot-folder.ts';

/** A node's data folder, opened: locked against a second process, known by its identity, its log and snapshot recovered. */
export interface RaftFolder extends OpenedFolder {
  /** The newest membership that the folder knows, committed or not; null if it knows none. */
  readonly members: MembersPayload | null;
  /** What was set aside in it, as it is now. */
  aside(): AsideFiles;
  /** Looks whether the folder is where it should be, writes it again if it was removed, and tries again what there was no room for. To be called about once a second. */
  tend(): void;
  /** It is not where it should be: what is stored now may be gone when the process ends. */
  isGone(): boolean;
  /** See `ClusterNodeParts`. */
  readonly keepRecording?: (json: string) => string | null;
  /** Closes the files and gives the folder free. What the log still asks of them is refused, and is no failure. */
  close(): Promise<void>;
}

export interface RaftFolderOptions extends Omit<FolderOptions, 'disk' | 'randomBytes' | 'keptCommands'> {
  readonly path: string;
  /** The folder was removed, moved or replaced, or is there again. */
  readonly onFolder?: (alarm: DiskAlarm) => void;
}

/**
 * Opens a folder, making it if it is missing. Throws `DiskError` if another process uses it, and what `openFolder` throws, each with
 * a sentence for an operator.
 * @param keptCommands with `of-last-segment`, the caller must read older commands from the store.
 */
export async function openRaftFolder(
  options: RaftFolderOptions,
  keptCommands: FolderOptions['keptCommands'] = 'of-last-segment',
): Promise<RaftFolder> {
  const lock = lockFolder(options.path, () => {
    const unlocked = new NodeDisk(options.path);
    dropCoveredLog(unlocked, options.nodeId);
    void unlocked.close();
  });
  const disk = new GuardedDisk(new NodeDisk(options.path), lock);
  const aside = (): AsideFiles => asideFilesIn(options.path);
  const close = (): Promise<void> => disk.close();
  const onFailure = (error: DiskError): void => {
    if (error.code !== 'closed') options.onFailure(error);
  };
  try {
    const folder = openFolder({ ...options, onFailure, disk, randomBytes, keptCommands });
    const members = membersOf(folder);
    // The process died between the log's first entry and this note.
    if (members !== null && folder.clusterId === null) folder.rememberCluster(members.clusterId);
    disk.guard(isOwned);
    const care = new FolderCare({ disk, onAlarm: options.onFolder ?? (() => undefined), onFailure });
    const tend = (): void => {
      care.tend();
      folder.store.retryReserve();
    };
    const clusterId = folder.clusterId ?? members?.clusterId ?? null;
    const keepRecording = (json: string): string | null => writeRecording(options.path, json);
    return { ...folder, clusterId, members, aside, tend, keepRecording, isGone: () => care.isGone, close };
  } catch (error) {
    await close();
    throw error;
  }
}

/** A node that fails at every start keeps its first two recordings and its latest. */
function writeRecording(folder: string, json: string): string | null {
  const fileOf = (number: number): string => join(folder, `recording-${number}.json`);
  const file = [1, 2].map(fileOf).find((path) => !existsSync(path)) ?? fileOf(3);
  try {
    writeFileSync(file, json, { mode: 0o600 });
    return file;
  } catch {
    // The error that stops the node matters more.
    return null;
  }
}

function membersOf({ recovered, snapshots }: OpenedFolder): MembersPayload | null {
  const payload =
    recovered.entries.findLast(({ kind }) => kind === 'members')?.payload ?? snapshots.newest?.meta.members;
  return payload === undefined ? null : decodeMembers(payload);
}

/** To be called once a node runs on what was found: it has the log in its own hands. Otherwise all of that would stay in memory for as long as the process runs. */
export function letGoOfLog({ recovered }: Pick<RaftFolder, 'recovered'>): void {
  (recovered.entries as Entry[]).length = 0;
}

interface FolderCareOptions {
  readonly disk: Pick<GuardedDisk, 'look'>;
  readonly onAlarm: (alarm: DiskAlarm) => void;
  readonly onFailure: (error: DiskError) => void;
}

/** Looks after a data folder while a process uses it, and tells of what becomes of it: once of each thing. */
class FolderCare {
  readonly #options: FolderCareOptions;
  #told: string | null = null;

  constructor(options: FolderCareOptions) {
    this.#options = options;
  }

  /** It is not where it should be: what is stored now may be gone when the process ends. */
  get isGone(): boolean {
    return this.#told !== null;
  }

  /** To be called about once a second. */
  tend(): void {
    const state = this.#look();
    if (state === null) return;
    switch (state.kind) {
      case 'there':
        return this.#isThere('the data folder is available again');
      case 'gone':
        return this.#isNotThere(state.what);
      case 'written-again':
        this.#isNotThere(state.what);
        return this.#isThere(
          'the data folder was rewritten completely, and nothing is lost. To start with an empty chat, stop all nodes first, then remove it',
        );
      default:
        state satisfies never;
    }
  }

  #isNotThere(message: string): void {
    if (message === this.#told) return;
    this.#told = message;
    this.#options.onAlarm({ code: 'folder-gone', about: 'folder', state: 'begun', message });
  }

  #isThere(message: string): void {
    if (this.#told === null) return;
    this.#told = null;
    this.#options.onAlarm({ code: 'folder-there-again', about: 'folder', state: 'over', message });
  }

  /** Null if another process writes there by now: going on beside it would damage the data of both. */
  #look(): FolderState | null {
    try {
      return this.#options.disk.look();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#options.onFailure(error);
      return null;
    }
  }
}

/** Something that a replica cannot write for the moment, or can write again. It tries by itself, and loses nothing meanwhile. */
export interface DiskAlarm {
  /** What happened, for a program. */
  readonly code: LogStoreAlarm | 'folder-gone' | 'folder-there-again';
  /** What it is that cannot be written. `folder`: the whole of it is not where it should be. */
  readonly about: 'log' | 'identity' | 'snapshot' | 'folder';
  /** Each alarm that has begun is told to be over, unless the process ends before. */
  readonly state: 'begun' | 'over';
  /** What is wrong and what to do, for an operator. */
  readonly message: string;
}

const TOO_MANY_FILES = 'this process or its machine has reached the limit of open files (ulimit -n)';
const NO_FOLDER = 'the data folder is missing';
const NO_LOG = 'the log cannot grow, so this node accepts no new entries; retrying';
const NO_IDENTITY = 'identity.json cannot be written, so this node acknowledges nothing; retrying';
const NO_SNAPSHOT = 'no snapshot can be written, so the log cannot be compacted; retrying';

type Row = readonly [about: DiskAlarm['about'], state: DiskAlarm['state'], message: string];

const ALARMS: Readonly<Record<LogStoreAlarm, Row>> = {
  'no-space': [
    'log',
    'begun',
    'the disk is full: this node accepts no new commands and cannot lead. Free disk space; the node resumes automatically',
  ],
  'no-files': ['log', 'begun', `${TOO_MANY_FILES}: ${NO_LOG}`],
  'no-folder': ['log', 'begun', `${NO_FOLDER}: ${NO_LOG}`],
  'room-again': ['log', 'over', 'the log can grow again'],
  'no-space-for-note': [
    'identity',
    'begun',
    'the disk is full: identity.json cannot be written, so this node acknowledges nothing. Free disk space; the node resumes automatically',
  ],
  'no-files-for-note': ['identity', 'begun', `${TOO_MANY_FILES}: ${NO_IDENTITY}`],
  'no-folder-for-note': ['identity', 'begun', `${NO_FOLDER}: ${NO_IDENTITY}`],
  'noted-again': ['identity', 'over', 'identity.json can be written again'],
  'no-space-for-snapshot': [
    'snapshot',
    'begun',
    'there is no disk space for a snapshot, so the log cannot be compacted. Free disk space; the node retries automatically',
  ],
  'no-files-for-snapshot': ['snapshot', 'begun', `${TOO_MANY_FILES}: ${NO_SNAPSHOT}`],
  'no-folder-for-snapshot': ['snapshot', 'begun', `${NO_FOLDER}: ${NO_SNAPSHOT}`],
  'snapshot-written-again': ['snapshot', 'over', 'snapshots can be written again'],
};

/** Without a listener, the beginning of an alarm becomes a warning of the process. */
export function tellDiskAlarm(news: LogStoreAlarm | DiskAlarm, listener?: (alarm: DiskAlarm) => void): void {
  const alarm = typeof news === 'string' ? diskAlarm(news) : news;
  if (listener !== undefined) listener(alarm);
  else if (alarm.state === 'begun') process.emitWarning(alarm.message, 'ConclaveDiskWarning');
}

/** The alarm in words: in these, if more is known than the alarm says. */
export function diskAlarm(code: LogStoreAlarm, words?: string): DiskAlarm {
  const [about, state, message] = ALARMS[code];
  return { code, about, state, message: words ?? message };
}

/** What a state is made of when no node runs. */
export interface SavedState {
  readonly disk: DiskReader;
  /** `name`: of its file on the disk. */
  readonly snapshot: { readonly name: string; readonly stored: StoredSnapshot } | null;
  /** Those that follow. */
  readonly entries: readonly Entry[];
}

/** There is no other work to make way for. */
const NO_HURRY = { mayDoMore: true } as const;

/** For commands that are applied without a caller. */
export const IGNORE_RESULTS: ApplyVisitor<unknown> = {
  command: () => undefined,
  incarnationChanged: () => undefined,
  versionRaised: () => undefined,
};

/**
 * Brings a state machine to where a saved state ends, without a node: it loads the snapshot and applies the entries behind it. Throws what the
 * machine throws, and `VersionError` if a later program wrote the state.
 */
export async function replay<Result>(
  saved: SavedState,
  machine: StateMachine<Result>,
  program: Program,
): Promise<Applier<Result>> {
  const applier = new Applier(machine, program);
  if (saved.snapshot !== null) applier.install(await load(saved.disk, saved.snapshot, machine, program));
  for (const entry of saved.entries) applier.apply(entry, IGNORE_RESULTS);
  return applier;
}

function load<Result>(
  disk: DiskReader,
  { name, stored }: NonNullable<SavedState['snapshot']>,
  machine: StateMachine<Result>,
  program: Program,
): Promise<LoadedSnapshot> {
  return new Promise((resolve, reject) => {
    const turn = (): void => {
      try {
        const loaded = loader.turn();
        if (loaded !== null) resolve(loaded);
      } catch (error) {
        reject(error);
      }
    };
    const loader = new SnapshotLoader({
      store: { read: () => new PieceReader(disk, name, stored.bytes, () => undefined) },
      machine,
      program,
      time: NO_HURRY,
      nowMs: () => performance.now(),
      schedule: () => void setImmediate(turn),
    });
    loader.begin(stored);
  });
}

interface NewCluster {
  /** The data folder of its first node. There must be nothing there yet. */
  readonly path: string;
  /** The first node. */
  readonly founder: NodeId;
  /** All that are to belong to it, the first one included. */
  readonly nodes: readonly MemberAddresses[];
  readonly segmentBytes: number;
}

/**
 * Founds a cluster that begins with a state instead of with nothing. Its first node votes alone; the others belong to it as learners from
 * the start, are let in with whatever empty folder they come with, and vote once they have copied everything.
 *
 * It ends the sessions of all old nodes. None of them can take part: the new cluster has an identity of its own. The folder is made under another
 * name and renamed when it is complete and durable, so that it is there whole or not at all.
 */
export async function foundWithState(applier: Applier<unknown>, cluster: NewCluster): Promise<void> {
  const { path, founder, nodes, segmentBytes } = cluster;
  const clusterId = newFolderId(randomBytes);
  const folderId = newFolderId(randomBytes);
  const members = nodes.map((node) =>
    node.id === founder ? foundingMember(node, folderId) : learnerToBe(node),
  );
  endIncarnations(applier);
  const { meta, pieces } = applier.freeze();
  const begins = { ...meta, members: encodeMembers({ clusterId, members, genesis: new Uint8Array() }) };
  const unfinished = `${path}.unfinished`;
  await rm(unfinished, { recursive: true, force: true });
  const disk = new NodeDisk(unfinished);
  try {
    const snapshot = await write(disk, { meta: begins, pieces });
    await beginLog(disk, folderId, snapshot, segmentBytes);
    writeIdentity(disk, {
      nodeId: founder,
      folderId,
      pastFolderIds: [],
      clusterId,
      voters: [founder],
      forgotCluster: false,
      doubt: null,
    });
  } finally {
    await disk.close();
  }
  renameSync(unfinished, path);
  syncFolder(dirname(path));
}

const learnerToBe = (node: MemberAddresses): ClusterMember => ({
  ...foundingMember(node, ''),
  role: 'learner',
  promote: true,
});

/** The connections of all nodes are over. */
function endIncarnations(applier: Applier<unknown>): void {
  for (const [node, { incarnation, nonce }] of applier.sessions.entries()) {
    if (nonce === ENDED) continue;
    const { index, term, clusterTimeMs } = applier.reached;
    const payload = encodeIncarnation({ node, replaces: incarnation, nonce: ENDED });
    const entry = sealEntry(term, logIndex(index + 1), { kind: 'incarnation', clusterTimeMs, payload });
    applier.apply(entry, IGNORE_RESULTS);
  }
}

function write(disk: NodeDisk, frozen: FrozenReplica): Promise<StoredSnapshot> {
  return new Promise((resolve, reject) => {
    const taker: SnapshotTaker = new SnapshotTaker({
      store: new SnapshotFolder(disk, null, () => undefined),
      time: NO_HURRY,
      nowMs: () => performance.now(),
      taken: resolve,
      failed: (why) => reject(new Error(why)),
      schedule: () => void setImmediate(() => taker.turn()),
    });
    taker.begin(() => frozen);
  });
}

/** An empty log that goes on from the snapshot. */
function beginLog(
  disk: NodeDisk,
  folderId: string,
  { meta }: StoredSnapshot,
  segmentBytes: number,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const options = {
      disk,
      folderId,
      pastFolderIds: [],
      snapshot: meta,
      segmentBytes,
      randomBytes,
      onAlarm: (alarm: string) => reject(new Error(`the new log cannot be written: ${alarm}`)),
      onFailure: reject,
    };
    const found = recoverLog({ disk, folderIds: [folderId], snapshot: meta });
    startLog(options, found, { isInDoubt: true, termAbove: meta.term, done: resolve });
  });
}
