import { basename, dirname, join, resolve } from 'node:path';
import { copyFile, link, mkdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { z } from 'zod';
import { ChatMachine } from '../chat/chat-machine.ts';
import { nodeDataDir, type ClusterConfig } from '../config/cluster-config.ts';
import type { NodeId } from '../base/ordered-log.ts';
import type { Applier } from '../raft/driver/applier.ts';
import { decodeMembers, type ClusterMember } from '../raft/driver/members-payload.ts';
import { foundWithState, replay, type RaftFolder, type SavedState } from '../raft/runtime/raft-folder.ts';
import { NOTES_FOLDER } from '../disk/disk.ts';
import { NodeDisk } from '../disk/node-disk.ts';
import { endOf, readFolder } from '../raft/storage/open-folder.ts';
import { readSnapshotFile } from '../raft/storage/snapshot-file.ts';
import type { SnapshotFile, StoredSnapshot } from '../raft/storage/stores.ts';
import { memberAddresses } from './members.ts';
import { THIS_RELEASE } from './release.ts';
import { TEMP_SUFFIX, adoptPath, adoptTree, publishFile, syncFolder } from '../disk/durable-files.ts';
import { filesFolder } from './node-files.ts';
import type { AdminAnswer } from '../raft/driver/membership-policy.ts';
import type { Replication } from './replication.ts';

/** A chat loaded from a data folder or a backup, without a running node. */
export interface SavedChat {
  readonly machine: ChatMachine;
  readonly applier: Applier<unknown>;
  /** The index of its last entry. */
  readonly index: number;
  /** The cluster's wall-clock time at its last entry; null if it has no messages yet. */
  readonly atMs: number | null;
}

/** A file is not a backup, or is damaged. The message is a sentence. */
export class BackupError extends Error {
  override readonly name = 'BackupError';
  readonly code = 'BACKUP';
}

/** A chat that was read from a data folder. */
export interface FolderChat extends SavedChat {
  /** The cluster's members according to the folder's log. */
  readonly members: readonly ClusterMember[];
  /** Describes damage to the log, after which all entries are lost. Null if the log is intact. */
  readonly problem: string | null;
}

/**
 * The last log entry in a data folder. Of several folders, the one with the latest entry is the most up to
 * date.
 */
export interface FolderEnd {
  readonly term: number;
  readonly index: number;
}

/** Returns the last entry of a data folder, or null if it is empty. Read-only. Throws the errors of `readFolder`. */
export async function endOfFolder(path: string): Promise<FolderEnd | null> {
  return withDisk(path, (disk) => {
    const contents = readFolder(disk);
    const { term, index } = contents === null ? { term: 0, index: 0 } : endOf(contents);
    return Promise.resolve(index === 0 ? null : { term, index });
  });
}

/** Loads the chat from a data folder, or returns null if it is empty. Read-only. Throws the errors of `readFolder` and `replay`. */
export async function readNodeFolder(path: string): Promise<FolderChat | null> {
  return withDisk(path, async (disk) => {
    const contents = readFolder(disk);
    if (contents === null) return null;
    if (endOf(contents).index === 0) return null;
    const { entries, snapshot, problem } = contents;
    const payload =
      entries.findLast(({ kind }) => kind === 'members')?.payload ?? snapshot?.stored.meta.members;
    const members = payload === undefined ? [] : decodeMembers(payload).members;
    return { ...(await load(contents)), members, problem: problem?.summary ?? null };
  });
}

/** Verifies every byte of a snapshot file. Returns the snapshot, or the reason why the file is invalid. */
export function verifyFile(file: string): Promise<StoredSnapshot | string> {
  const path = resolve(file);
  return withDisk(dirname(path), (disk) => Promise.resolve(readSnapshotFile(disk, basename(path))));
}

/** Verifies and loads a backup as a node would. Throws `BackupError`, `DiskError` if it is unreadable, or `VersionError` if a later release wrote it. */
export async function readBackup(file: string): Promise<SavedChat> {
  const path = resolve(file);
  return withDisk(dirname(path), async (disk) => {
    const name = basename(path);
    const stored = readSnapshotFile(disk, name);
    if (typeof stored === 'string')
      throw new BackupError(`${file} is not a backup, or is damaged: ${stored}.`);
    return load({ disk, snapshot: { name, stored }, entries: [] });
  });
}

/**
 * Bootstraps a cluster of the configured nodes from a saved chat. It writes the data folder of
 * `bootstrapNode`, which must be empty.
 *
 * Clients that number their commands are expired, because their later commands are missing from the chat and
 * must not run twice. Message numbers continue above any that may have been issued since the chat was saved.
 */
export async function createClusterFrom(
  { machine, applier, atMs }: SavedChat,
  config: ClusterConfig,
  bootstrapNode: NodeId,
): Promise<void> {
  machine.expireClients();
  machine.skipMessageNumbers(maxMessagesSince(atMs, Date.now()));
  await foundWithState(applier, {
    path: nodeDataDir(config, bootstrapNode),
    founder: bootstrapNode,
    nodes: config.nodes.map(memberAddresses),
    segmentBytes: config.storage.segmentBytes,
  });
}

/** An upper bound on a cluster's long-term rate of messages per millisecond. */
const MAX_MESSAGES_PER_MS = 100;
/** A margin for clock skew and short bursts. */
const MARGIN_MS = 3_600_000;
/** The age assumed for a state without a timestamp. */
const LONG_AGO_MS = 10 * 365 * 24 * 3_600_000;

/** An upper bound on the messages that a cluster can have accepted since `atMs`. */
const maxMessagesSince = (atMs: number | null, nowMs: number): number =>
  MAX_MESSAGES_PER_MS * (MARGIN_MS + (atMs === null ? LONG_AGO_MS : Math.max(0, Math.ceil(nowMs - atMs))));

async function load(saved: SavedState): Promise<SavedChat> {
  const machine = new ChatMachine({ rules: THIS_RELEASE.rules });
  const applier = await replay(saved, machine, THIS_RELEASE.program);
  const { index, clusterTimeMs } = applier.lastApplied;
  return { machine, applier, index, atMs: machine.wallTimeAt(clusterTimeMs) };
}

async function withDisk<Read>(path: string, read: (disk: NodeDisk) => Promise<Read>): Promise<Read> {
  const disk = new NodeDisk(path);
  try {
    return await read(disk);
  } finally {
    await disk.close();
  }
}

/** The result of copying a chat's files. */
export interface RestoredFiles {
  /** The number of files that were copied or linked. */
  readonly copied: number;
  /** The names of the files that were not copied. */
  readonly missing: readonly string[];
  /** The system error for the first file that existed but could not be copied; null if there was none. */
  readonly problem: string | null;
}

/**
 * Copies the attached files of a saved chat into a node's data folder. The originals stay in place.
 * @param from a folder that has each file under its ID.
 * @param how `linked` uses hard links, which share the disk space and the owner.
 */
export async function restoreFiles(
  { machine }: SavedChat,
  sourceFolder: string,
  nodeFolder: string,
  how: 'linked' | 'copied',
): Promise<RestoredFiles> {
  const files = [...(machine.files()?.all() ?? [])];
  const targetFolder = filesFolder(nodeFolder);
  if (files.length > 0) await mkdir(targetFolder, { recursive: true, mode: 0o700 });
  const missing: string[] = [];
  let problem: string | null = null;
  const copy = how === 'linked' ? linkOrCopy : copyDurably;
  for (const { id, name, bytes } of files) {
    const source = join(sourceFolder, id);
    try {
      if ((await sizeOf(source)) === bytes) await copy(source, join(targetFolder, id));
      else missing.push(name);
    } catch (error) {
      missing.push(name);
      problem ??= (error as Error).message;
    }
  }
  if (files.length > 0) syncFolder(targetFolder);
  if (files.length > 0 && how === 'copied') adoptTree(targetFolder, nodeFolder);
  return { copied: files.length - missing.length, missing, problem };
}

/** The size of a file in bytes; null if it does not exist. */
export async function sizeOf(file: string): Promise<number | null> {
  try {
    return (await stat(file)).size;
  } catch {
    return null;
  }
}

/** Creates a hard link, which takes no space, and falls back to a copy. Links are safe because files are never modified. */
export async function linkOrCopy(source: string, target: string): Promise<void> {
  try {
    await link(source, target);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') await copyDurably(source, target);
  }
}

/** Copies to a temporary name, and renames the copy once it is complete and on disk. */
async function copyDurably(source: string, target: string): Promise<void> {
  const part = `${target}.part`;
  try {
    await copyFile(source, part);
    publishFile(part, target);
  } finally {
    await rm(part, { force: true });
  }
}

/** How long a backup waits for this node to catch up with the leader. It is shorter than the client's timeout for the first byte. */
const CATCH_UP_TIMEOUT_MS = 5_000;

/** Wraps a snapshot file so that `onRead` is called when its last byte has been read. */
export function withReadCallback(file: SnapshotFile, onRead: () => void): SnapshotFile {
  return {
    stored: file.stored,
    read: (offset, bytes, done) =>
      file.read(offset, bytes, (error, chunk) => {
        if (chunk !== null && offset + bytes >= file.stored.bytes) onRead();
        done(error, chunk);
      }),
    close: () => file.close(),
  };
}

/** Opens a snapshot with everything acknowledged before the call, or returns an error message. The backup is recorded once it has been read to the end. */
export async function openBackup(
  replication: Replication,
  { snapshots }: RaftFolder,
  notes: BackupNotes,
): Promise<SnapshotFile | string> {
  if (!(await replication.isCurrentWithin(CATCH_UP_TIMEOUT_MS)))
    return 'Nothing was saved: this node cannot reach a majority, so it may lack recent messages. Try again, or use another node.';
  const answer = await new Promise<AdminAnswer>((resolve) =>
    replication.node.administer({ kind: 'take-snapshot' }, resolve),
  );
  if (answer.kind === 'refused') return `Nothing was saved: ${answer.why}.`;
  const { newest } = snapshots;
  if (newest === null) return 'Nothing was saved: the cluster has no data yet.';
  return withReadCallback(snapshots.open(newest), () => notes.add());
}

const FILE = 'backups.json';

const Notes = z.object({ since: z.iso.datetime(), lastAt: z.iso.datetime().nullable() });

/** Records in the data folder when the node last served a backup. */
export class BackupNotes {
  readonly #folder: string;
  #notes: z.output<typeof Notes>;
  #written: Promise<void>;

  /** @param dataFolder the node's data folder, which must exist. */
  constructor(dataFolder: string) {
    this.#folder = join(dataFolder, NOTES_FOLDER);
    const found = read(join(this.#folder, FILE));
    this.#notes = found ?? { since: new Date().toISOString(), lastAt: null };
    this.#written = found === null ? this.#write() : Promise.resolve();
  }

  /** ISO 8601; null if there was no backup since the record began. */
  get lastAt(): string | null {
    return this.#notes.lastAt;
  }

  /** When the record began, ISO 8601. */
  get since(): string {
    return this.#notes.since;
  }

  /** Records a backup at the current time. */
  add(): void {
    this.#notes = { ...this.#notes, lastAt: new Date().toISOString() };
    this.#written = this.#written.then(() => this.#write());
  }

  /** Waits for pending writes, whether or not they succeed. */
  close(): Promise<void> {
    return this.#written;
  }

  async #write(): Promise<void> {
    const file = join(this.#folder, FILE);
    try {
      if (!existsSync(this.#folder)) {
        // Not recursive, so that a deleted data folder is not recreated.
        mkdirSync(this.#folder, { mode: 0o700 });
        adoptPath(this.#folder);
      }
      await writeFile(`${file}${TEMP_SUFFIX}`, `${JSON.stringify(this.#notes)}\n`, {
        mode: 0o600,
        flush: true,
      });
      adoptPath(`${file}${TEMP_SUFFIX}`);
      await rename(`${file}${TEMP_SUFFIX}`, file);
    } catch {
      // A failing disk has its own warning. The value stays in memory.
    }
  }
}

/** Null if the file is missing or corrupt, which starts a new record. */
function read(file: string): z.output<typeof Notes> | null {
  try {
    return Notes.parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch {
    return null;
  }
}
