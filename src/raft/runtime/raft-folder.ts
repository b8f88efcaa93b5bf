/*
 * A node's data folder on the real file system, in three parts:
 * - `openRaftFolder` opens it, and `FolderMonitor` notices if it disappears.
 * - `DiskAlarm` and its messages report temporary write failures to the operator.
 * - `replay` and `bootstrapFromState` work offline. They rebuild a folder's state, and start a new cluster
 *   from such a state.
 */

import { randomBytes } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ENDED, encodeIncarnation } from '../driver/incarnation-payload.ts';
import {
  decodeMembers,
  encodeMembers,
  initialMember,
  type ClusterMember,
  type MemberAddresses,
  type MembersPayload,
} from '../driver/members-payload.ts';
import type { SupportedVersions } from '../driver/versions.ts';
import {
  asideFilesIn,
  isLogOrSnapshot,
  newFolderId,
  writeIdentity,
  type AsideFiles,
} from '../storage/folder-identity.ts';
import { DiskError, type Disk, type DiskReader } from '../../disk/disk.ts';
import { lockFolder } from '../../disk/folder-lock.ts';
import { GuardedDisk, type FolderState } from '../../disk/guarded-disk.ts';
import { NodeDisk } from '../../disk/node-disk.ts';
import type { PendingWrites } from '../../disk/pending-writes.ts';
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
import { syncFolder } from '../../disk/durable-files.ts';
import { sealEntry } from '../codec/entries-and-messages.ts';
import { logIndex } from '../core/ids.ts';
import { startLog } from '../storage/log-writer.ts';
import { recoverLog } from '../storage/recover-log.ts';
import { SnapshotFolder } from '../storage/snapshot-folder.ts';

/**
 * An open data folder. It is locked against other processes, its identity is checked, and its log and
 * snapshot are recovered.
 */
export interface RaftFolder extends OpenedFolder {
  /** The newest membership that the folder knows, committed or not; null if it knows none. */
  readonly members: MembersPayload | null;
  /** Counts the files that are set aside, which means renamed to `aside-…` after damage was found. */
  aside(): AsideFiles;
  /**
   * Periodic maintenance. Checks that the folder is at its path, rewrites it if it was removed, and retries
   * writes that lacked space. Call it about once a second.
   */
  tend(): void;
  /** Whether the folder is missing from its path. Data written now may be lost when the process ends. */
  isGone(): boolean;
  /** The writes of the log and of snapshots that wait for the disk. */
  readonly pendingWrites: PendingWrites;
  /**
   * Stores a recording (the Raft algorithm's last inputs, for replay) in the folder, for a bug report.
   * Returns its path, or null if it could not be written.
   */
  readonly keepRecording?: (json: string) => string | null;
  /**
   * Closes the files and releases the lock. The log's remaining operations are refused without calling
   * `onFailure`.
   */
  close(): Promise<void>;
}

export interface RaftFolderOptions extends Omit<FolderOptions, 'disk' | 'randomBytes' | 'keptCommands'> {
  readonly path: string;
  /** Called when the folder is removed, moved or replaced, and when it is back. */
  readonly onFolder?: (alarm: DiskAlarm) => void;
}

/**
 * Opens a data folder, and creates it if it is missing. Throws `DiskError` if another process uses it, and
 * the errors of `openFolder`. Each has a message for the operator.
 *
 * @param keptCommands which commands stay in memory. With `of-short-log`, only a short log keeps any, and the
 * caller may have to read commands from the store.
 * @param beforeWriting runs once the folder is locked, before its log or identity changes.
 */
export async function openRaftFolder(
  options: RaftFolderOptions,
  keptCommands: FolderOptions['keptCommands'] = 'of-short-log',
  beforeWriting?: (disk: Disk) => Promise<void>,
): Promise<RaftFolder> {
  // If the disk is too full even for the lock file, delete the log segments that the snapshot covers.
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
    await beforeWriting?.(disk);
    const folder = openFolder({ ...options, onFailure, disk, randomBytes, keptCommands });
    const members = membersOf(folder);
    // An earlier process died after writing the first entry, but before storing the cluster ID.
    if (members !== null && folder.clusterId === null) folder.rememberCluster(members.clusterId);

    // From now on, these files are rewritten if the folder is removed while the node runs.
    disk.guard(isLogOrSnapshot);
    const monitor = new FolderMonitor({ disk, onAlarm: options.onFolder ?? (() => undefined), onFailure });
    const tend = (): void => {
      monitor.check();
      folder.store.retryReserve();
    };

    const clusterId = folder.clusterId ?? members?.clusterId ?? null;
    const keepRecording = (json: string): string | null => writeRecording(options.path, json);
    const isGone = (): boolean => monitor.isGone;
    const { pendingWrites } = disk;
    return { ...folder, clusterId, members, aside, tend, keepRecording, isGone, pendingWrites, close };
  } catch (error) {
    await close();
    throw error;
  }
}

/**
 * Writes a recording, and returns its path or null. It takes the first free name of `recording-1.json` and
 * `recording-2.json`, and otherwise overwrites `recording-3.json`. So a node that fails at every start keeps
 * its first two recordings and its latest.
 */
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

/**
 * Releases the recovered entries. Call it once the node has its own copy of the log, or they stay in memory
 * for the life of the process.
 */
export function releaseRecoveredLog({ recovered }: Pick<RaftFolder, 'recovered'>): void {
  (recovered.entries as Entry[]).length = 0;
}

interface FolderMonitorOptions {
  readonly disk: Pick<GuardedDisk, 'checkFolder'>;
  readonly onAlarm: (alarm: DiskAlarm) => void;
  readonly onFailure: (error: DiskError) => void;
}

/** Monitors a data folder while it is in use, and reports each change of its state once. */
class FolderMonitor {
  readonly #options: FolderMonitorOptions;
  /** The message of the current `folder-gone` alarm, or null while the folder is present. */
  #alarmMessage: string | null = null;

  constructor(options: FolderMonitorOptions) {
    this.#options = options;
  }

  /** Whether the folder is missing from its path. Data written now may be lost when the process ends. */
  get isGone(): boolean {
    return this.#alarmMessage !== null;
  }

  /** Checks the folder, and reports a change. Call it about once a second. */
  check(): void {
    const state = this.#checkFolder();
    if (state === null) return;

    switch (state.kind) {
      case 'there':
        return this.#reportPresent('the data folder is available again');
      case 'gone':
        return this.#reportMissing(state.what);
      // The folder was deleted and has already been restored, so the alarm begins and ends at once.
      case 'written-again':
        this.#reportMissing(state.what);
        return this.#reportPresent(
          'the data folder was rewritten completely, and nothing is lost. To start with an empty chat, stop all nodes first, then move it away',
        );
      default:
        state satisfies never;
    }
  }

  #reportMissing(message: string): void {
    if (message === this.#alarmMessage) return;
    this.#alarmMessage = message;
    this.#options.onAlarm({ code: 'folder-gone', about: 'folder', state: 'begun', message });
  }

  #reportPresent(message: string): void {
    if (this.#alarmMessage === null) return;
    this.#alarmMessage = null;
    this.#options.onAlarm({ code: 'folder-there-again', about: 'folder', state: 'over', message });
  }

  /**
   * Returns the folder's state. If another process now writes there, reports a failure and returns null,
   * because continuing would damage the data of both.
   */
  #checkFolder(): FolderState | null {
    try {
      return this.#options.disk.checkFolder();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#options.onFailure(error);
      return null;
    }
  }
}

/**
 * Reports that a replica temporarily cannot write something, or can again. It retries automatically, and
 * loses nothing meanwhile.
 */
export interface DiskAlarm {
  /** A machine-readable code for the event. */
  readonly code: LogStoreAlarm | 'folder-gone' | 'folder-there-again';
  /** What cannot be written. `folder` means that the whole folder is missing from its path. */
  readonly about: 'log' | 'identity' | 'snapshot' | 'folder';
  /** Every alarm that has `begun` is later reported as `over`, unless the process ends first. */
  readonly state: 'begun' | 'over';
  /** What is wrong and what to do, for an operator. */
  readonly message: string;
}

const TOO_MANY_FILES = 'this process or its machine has reached the limit of open files (ulimit -n)';
const NO_FOLDER = 'the data folder is missing';
const LOG_CANNOT_GROW = 'the log cannot grow, so this node accepts no new entries; retrying';
const IDENTITY_UNWRITABLE = 'identity.json cannot be written, so this node acknowledges nothing; retrying';
const SNAPSHOT_UNWRITABLE = 'no snapshot can be written, so the log cannot be compacted; retrying';

type AlarmRow = readonly [about: DiskAlarm['about'], state: DiskAlarm['state'], message: string];

/**
 * The subject, state and default message of each alarm. `note` in a code means identity.json, and `room`
 * means disk space.
 */
const ALARMS: Readonly<Record<LogStoreAlarm, AlarmRow>> = {
  'no-space': [
    'log',
    'begun',
    'the disk is full: this node accepts no new commands and cannot lead. Free disk space; the node resumes automatically',
  ],
  'no-files': ['log', 'begun', `${TOO_MANY_FILES}: ${LOG_CANNOT_GROW}`],
  'no-folder': ['log', 'begun', `${NO_FOLDER}: ${LOG_CANNOT_GROW}`],
  'room-again': ['log', 'over', 'the log can grow again'],
  'no-space-for-note': [
    'identity',
    'begun',
    'the disk is full: identity.json cannot be written, so this node acknowledges nothing. Free disk space; the node resumes automatically',
  ],
  'no-files-for-note': ['identity', 'begun', `${TOO_MANY_FILES}: ${IDENTITY_UNWRITABLE}`],
  'no-folder-for-note': ['identity', 'begun', `${NO_FOLDER}: ${IDENTITY_UNWRITABLE}`],
  'noted-again': ['identity', 'over', 'identity.json can be written again'],
  'no-space-for-snapshot': [
    'snapshot',
    'begun',
    'there is no disk space for a snapshot, so the log cannot be compacted. Free disk space; the node retries automatically',
  ],
  'no-files-for-snapshot': ['snapshot', 'begun', `${TOO_MANY_FILES}: ${SNAPSHOT_UNWRITABLE}`],
  'no-folder-for-snapshot': ['snapshot', 'begun', `${NO_FOLDER}: ${SNAPSHOT_UNWRITABLE}`],
  'snapshot-written-again': ['snapshot', 'over', 'snapshots can be written again'],
};

/** Passes an alarm to `listener`. Without one, the start of an alarm is emitted as a process warning. */
export function reportDiskAlarm(
  codeOrAlarm: LogStoreAlarm | DiskAlarm,
  listener?: (alarm: DiskAlarm) => void,
): void {
  const alarm = typeof codeOrAlarm === 'string' ? diskAlarm(codeOrAlarm) : codeOrAlarm;
  if (listener !== undefined) listener(alarm);
  else if (alarm.state === 'begun') process.emitWarning(alarm.message, 'ConclaveDiskWarning');
}

/** Builds the `DiskAlarm` for a code. `customMessage` overrides the default message. */
export function diskAlarm(code: LogStoreAlarm, customMessage?: string): DiskAlarm {
  const [about, state, message] = ALARMS[code];
  return { code, about, state, message: customMessage ?? message };
}

/** A replica's state as stored on disk, for use without a running node. */
export interface SavedState {
  readonly disk: DiskReader;
  /** `name` is the snapshot's file name on `disk`. */
  readonly snapshot: { readonly name: string; readonly stored: StoredSnapshot } | null;
  /** The entries after the snapshot. */
  readonly entries: readonly Entry[];
}

/** An unlimited time budget, because there is no other work to yield to. */
const UNLIMITED_TIME = { hasTimeLeft: true } as const;

/** A visitor that discards all results, for applying entries without a running node. */
export const IGNORE_RESULTS: ApplyVisitor<unknown> = {
  command: () => undefined,
  incarnationChanged: () => undefined,
  versionRaised: () => undefined,
};

/**
 * Restores a state machine without a node, by loading the snapshot and applying the entries after it. Throws
 * the machine's errors, and `VersionError` if a later release wrote the state.
 */
export async function replay<Result>(
  saved: SavedState,
  machine: StateMachine<Result>,
  supported: SupportedVersions,
): Promise<Applier<Result>> {
  const applier = new Applier(machine, supported);
  if (saved.snapshot !== null)
    applier.install(await loadSnapshot(saved.disk, saved.snapshot, machine, supported));
  for (const entry of saved.entries) applier.apply(entry, IGNORE_RESULTS);
  return applier;
}

function loadSnapshot<Result>(
  disk: DiskReader,
  { name, stored }: NonNullable<SavedState['snapshot']>,
  machine: StateMachine<Result>,
  supported: SupportedVersions,
): Promise<LoadedSnapshot> {
  return new Promise((resolve, reject) => {
    const loader = new SnapshotLoader({
      store: { read: () => new PieceReader(disk, name, stored.bytes, () => undefined) },
      machine,
      program: supported,
      time: UNLIMITED_TIME,
      nowMs: () => performance.now(),
      schedule: () => void setImmediate(turn),
    });

    // The loader requests turns until one of them returns the loaded snapshot.
    function turn(): void {
      try {
        const loaded = loader.turn();
        if (loaded !== null) resolve(loaded);
      } catch (error) {
        reject(error);
      }
    }

    loader.begin(stored);
  });
}

export interface NewCluster {
  /** The first node's data folder, which must not hold anything yet. */
  readonly path: string;
  /** The first node, which bootstraps the cluster. */
  readonly firstNode: NodeId;
  /** All members, including the first node. */
  readonly nodes: readonly MemberAddresses[];
  readonly segmentBytes: number;
}

/**
 * Bootstraps a cluster from an existing state. Its first node is the only voter. The others start as
 * learners, are admitted with any empty folder, and vote once they have copied everything.
 *
 * No node of the old cluster can take part, because the new cluster has its own ID. The folder is built under
 * another name and renamed once it is complete and durable, so it appears atomically.
 */
export async function bootstrapFromState(applier: Applier<unknown>, cluster: NewCluster): Promise<void> {
  const { path, firstNode, nodes, segmentBytes } = cluster;
  const clusterId = newFolderId(randomBytes);
  const folderId = newFolderId(randomBytes);
  const members = nodes.map((node) =>
    node.id === firstNode ? initialMember(node, folderId) : promotableLearner(node),
  );

  // Freeze the old state without its connections, and give it the new cluster's membership. `genesis`, the
  // initial data of a new state machine, is empty, because the state comes from the snapshot.
  endIncarnations(applier);
  const { meta, pieces } = applier.freeze();
  const newMeta = { ...meta, members: encodeMembers({ clusterId, members, genesis: new Uint8Array() }) };

  // An earlier attempt may have left an unfinished folder behind.
  const unfinished = `${path}.unfinished`;
  await rm(unfinished, { recursive: true, force: true });
  const disk = new NodeDisk(unfinished);
  try {
    const snapshot = await writeSnapshot(disk, { meta: newMeta, pieces });
    await beginLog(disk, folderId, snapshot, segmentBytes);
    writeIdentity(disk, {
      nodeId: firstNode,
      folderId,
      pastFolderIds: [],
      clusterId,
      voters: [firstNode],
      forgotCluster: false,
      doubt: null,
    });
  } catch (error) {
    // The unfinished folder may have filled the disk.
    await disk.close();
    await rm(unfinished, { recursive: true, force: true });
    throw error;
  }
  await disk.close();

  // The log has added a spare segment in the background, and nothing has checked that sync.
  syncFolder(unfinished);
  renameSync(unfinished, path);
  syncFolder(dirname(path));
}

/** The folder ID of a member that has not been admitted with a folder yet. */
const NO_FOLDER_ID = '';

/** A learner that the leader makes a voter once it has caught up. */
const promotableLearner = (node: MemberAddresses): ClusterMember => ({
  ...initialMember(node, NO_FOLDER_ID),
  role: 'learner',
  promote: true,
});

/**
 * Ends every node's incarnation (its current run, as recorded in the log), and with it that node's client
 * connections.
 */
function endIncarnations(applier: Applier<unknown>): void {
  for (const [node, { incarnation, nonce }] of applier.sessions.entries()) {
    // `nonce` identifies the node's running process. The value `ENDED` means that there is none.
    if (nonce === ENDED) continue;

    // The entry is only applied, and stored in no log. Its effect reaches the new cluster in the snapshot.
    const { index, term, clusterTimeMs } = applier.lastApplied;
    const payload = encodeIncarnation({ node, replaces: incarnation, nonce: ENDED });
    const entry = sealEntry(term, logIndex(index + 1), { kind: 'incarnation', clusterTimeMs, payload });
    applier.apply(entry, IGNORE_RESULTS);
  }
}

function writeSnapshot(disk: NodeDisk, frozen: FrozenReplica): Promise<StoredSnapshot> {
  return new Promise((resolve, reject) => {
    const taker: SnapshotTaker = new SnapshotTaker({
      store: new SnapshotFolder(disk, null, () => undefined),
      time: UNLIMITED_TIME,
      nowMs: () => performance.now(),
      onTaken: resolve,
      onFailed: (why) => reject(new Error(why)),
      schedule: () => void setImmediate(() => taker.turn()),
    });
    taker.begin(() => frozen);
  });
}

/** Writes an empty log that continues from the snapshot. */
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

    // The folder has no segments yet. `isInDoubt` is meant for a log that was just repaired. It is used here
    // because it makes `startLog` write a first batch, with the reset to the snapshot, and call `done` once
    // that batch is durable.
    const recoveredLog = recoverLog({ disk, folderIds: [folderId], snapshot: meta });
    startLog(options, recoveredLog, { isInDoubt: true, termAbove: meta.term, done: resolve });
  });
}
