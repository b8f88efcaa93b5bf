import { basename, dirname, join, resolve } from 'node:path';
import { copyFile, link, mkdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { z } from 'zod';
import { ChatMachine } from '../chat/chat-machine.ts';
import { nodeDataDir, type ClusterConfig } from '../config/cluster-config.ts';
import type { NodeId } from '../base/ordered-log.ts';
import type { Applier } from '../raft/driver/applier.ts';
import { decodeMembers, type ClusterMember } from '../raft/driver/payloads.ts';
import { foundWithState, replay, type RaftFolder, type SavedState } from '../raft/runtime/raft-folder.ts';
import { NOTES_FOLDER } from '../files/disk.ts';
import { NodeDisk } from '../files/node-disk.ts';
import { endOf, readFolder } from '../raft/storage/open-folder.ts';
import { readSnapshotFile } from '../raft/storage/snapshot-file.ts';
import type { SnapshotFile, StoredSnapshot } from '../raft/storage/stores.ts';
import { memberAddresses } from './members.ts';
import { THIS_RELEASE } from './release.ts';
import { ASIDE, adoptPath, adoptTree, publishFile, syncFolder } from '../files/durable-files.ts';
import { filesFolder } from './node-files.ts';
import type { AdminAnswer } from '../raft/driver/membership-policy.ts';
import type { Replication } from './replication.ts';

/** The chat as a data folder or a backup has it, read without a node. */
export interface SavedChat {
  readonly machine: ChatMachine;
  readonly applier: Applier<unknown>;
  /** The last entry that is in it. */
  readonly index: number;
  /** By the clocks of the cluster, when the last of it was written; null if it holds no messages yet. */
  readonly atMs: number | null;
}

/** A file is no backup, or is damaged. The message is a sentence. */
export class BackupError extends Error {
  override readonly name = 'BackupError';
  readonly code = 'BACKUP';
}

/** A chat that was read from a data folder. */
export interface FolderChat extends SavedChat {
  /** Who belonged to its cluster, by its log. */
  readonly members: readonly ClusterMember[];
  /** What is wrong with the log, as a sentence: what was behind that is lost. Null if the log is whole. */
  readonly problem: string | null;
}

/** Where a folder ends: the folder that ends last has the most. */
export interface FolderEnd {
  readonly term: number;
  readonly index: number;
}

/** Looks how far a node's data folder reaches; null if it holds nothing. Changes nothing. Throws what `readFolder` throws. */
export async function endOfFolder(path: string): Promise<FolderEnd | null> {
  return withDisk(path, (disk) => {
    const contents = readFolder(disk);
    const { term, index } = contents === null ? { term: 0, index: 0 } : endOf(contents);
    return Promise.resolve(index === 0 ? null : { term, index });
  });
}

/** Reads all that a node's data folder holds; null if that is nothing. Changes nothing. Throws what `readFolder` and `replay` throw. */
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

/** The snapshot that a file is, once every byte of it has been verified; or why it is none. */
export function verifyFile(file: string): Promise<StoredSnapshot | string> {
  const path = resolve(file);
  return withDisk(dirname(path), (disk) => Promise.resolve(readSnapshotFile(disk, basename(path))));
}

/** Verifies a backup and loads it, as a node would. Throws `BackupError`, `DiskError` if it cannot be read, `VersionError` for one of a later program. */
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
 * Founds a cluster of the configured nodes with this chat, in the data folder of one of them, where nothing may be. Programs that were numbering their
 * commands are told that the cluster does not know them: what they did after the chat was saved is not in it, and is not to be done twice. Messages are
 * numbered from above all that may have been given out since.
 */
export async function foundWithChat(
  { machine, applier, atMs }: SavedChat,
  config: ClusterConfig,
  founder: NodeId,
): Promise<void> {
  machine.expireClients();
  machine.skipMessageNumbers(mostMessagesSince(atMs, Date.now()));
  await foundWithState(applier, {
    path: nodeDataDir(config, founder),
    founder,
    nodes: config.nodes.map(memberAddresses),
    segmentBytes: config.storage.segmentBytes,
  });
}

/** More messages than a cluster takes in a millisecond, for as long as it lives. */
const MAX_A_MS = 100;
/** Clocks differ, and for a short time a cluster takes more. */
const MARGIN_MS = 3_600_000;
/** If nothing tells how old a state is. */
const LONG_AGO_MS = 10 * 365 * 24 * 3_600_000;

/** How many messages a cluster can have taken at most since its state was this old. */
const mostMessagesSince = (atMs: number | null, nowMs: number): number =>
  MAX_A_MS * (MARGIN_MS + (atMs === null ? LONG_AGO_MS : Math.max(0, Math.ceil(nowMs - atMs))));

async function load(saved: SavedState): Promise<SavedChat> {
  const machine = new ChatMachine({ rules: THIS_RELEASE.rules });
  const applier = await replay(saved, machine, THIS_RELEASE.program);
  const { index, clusterTimeMs } = applier.reached;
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

/** What became of the files of a chat. */
export interface BroughtFiles {
  readonly brought: number;
  /** Their names. */
  readonly missing: readonly string[];
  /** Why some that were there could not be brought, as the system says it; null if there is no such file. */
  readonly problem: string | null;
}

/**
 * Puts the files that the messages of a saved chat have into the data folder of a node. The originals stay where they are.
 * @param from a folder with each under its ID.
 * @param how `linked`: both share their place on the disk, and their owner.
 */
export async function bringFiles(
  { machine }: SavedChat,
  from: string,
  nodeFolder: string,
  how: 'linked' | 'copied',
): Promise<BroughtFiles> {
  const files = [...(machine.files()?.all() ?? [])];
  const into = filesFolder(nodeFolder);
  if (files.length > 0) await mkdir(into, { recursive: true, mode: 0o700 });
  const missing: string[] = [];
  let problem: string | null = null;
  const bring = how === 'linked' ? linkOrCopy : copyDurably;
  for (const { id, name, bytes } of files) {
    const source = join(from, id);
    try {
      if ((await sizeOf(source)) === bytes) await bring(source, join(into, id));
      else missing.push(name);
    } catch (error) {
      missing.push(name);
      problem ??= (error as Error).message;
    }
  }
  if (files.length > 0) syncFolder(into);
  if (files.length > 0 && how === 'copied') adoptTree(into, nodeFolder);
  return { brought: files.length - missing.length, missing, problem };
}

/** Bytes of a file; null if it is not there. */
export async function sizeOf(file: string): Promise<number | null> {
  try {
    return (await stat(file)).size;
  } catch {
    return null;
  }
}

/** On the same disk it takes no room. Files are never changed, so both may be the same. */
export async function linkOrCopy(from: string, to: string): Promise<void> {
  try {
    await link(from, to);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') await copyDurably(from, to);
  }
}

/** The copy has its name once it is whole, and on the disk. */
async function copyDurably(from: string, to: string): Promise<void> {
  const part = `${to}.part`;
  try {
    await copyFile(from, part);
    publishFile(part, to);
  } finally {
    await rm(part, { force: true });
  }
}

/** Shorter than a client waits for the first byte. */
const CURRENT_WITHIN_MS = 5_000;

/** The same file, which tells when its last byte was read. */
export function toldWhenRead(file: SnapshotFile, onRead: () => void): SnapshotFile {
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

/** Opens a snapshot that holds everything that was answered before the call, and notes when it was read to its end; or says why there is none. */
export async function openBackup(
  replication: Replication,
  { snapshots }: RaftFolder,
  notes: BackupNotes,
): Promise<SnapshotFile | string> {
  if (!(await replication.isCurrentWithin(CURRENT_WITHIN_MS)))
    return 'Nothing was saved: this node cannot reach a majority, so it may lack recent messages. Try again, or use another node.';
  const answer = await new Promise<AdminAnswer>((resolve) =>
    replication.node.administer({ kind: 'take-snapshot' }, resolve),
  );
  if (answer.kind === 'refused') return `Nothing was saved: ${answer.why}.`;
  const { newest } = snapshots;
  if (newest === null) return 'Nothing was saved: the cluster has no data yet.';
  return toldWhenRead(snapshots.open(newest), () => notes.add());
}

const FILE = 'backups.json';

const Notes = z.object({ since: z.iso.datetime(), lastAt: z.iso.datetime().nullable() });

/** When a node last gave out a backup, kept in its data folder. */
export class BackupNotes {
  readonly #folder: string;
  #notes: z.output<typeof Notes>;
  #written: Promise<void>;

  /** @param dataFolder of the node, which must exist. */
  constructor(dataFolder: string) {
    this.#folder = join(dataFolder, NOTES_FOLDER);
    const found = read(join(this.#folder, FILE));
    this.#notes = found ?? { since: new Date().toISOString(), lastAt: null };
    this.#written = found === null ? this.#write() : Promise.resolve();
  }

  /** ISO 8601; null if there was none since the notes began. */
  get lastAt(): string | null {
    return this.#notes.lastAt;
  }

  /** Since when the notes are complete, ISO 8601. */
  get since(): string {
    return this.#notes.since;
  }

  /** A backup was given out just now. */
  add(): void {
    this.#notes = { ...this.#notes, lastAt: new Date().toISOString() };
    this.#written = this.#written.then(() => this.#write());
  }

  /** Waits until the notes are on the disk, if they can be. */
  close(): Promise<void> {
    return this.#written;
  }

  async #write(): Promise<void> {
    const file = join(this.#folder, FILE);
    try {
      if (!existsSync(this.#folder)) {
        // Not with the folders above it: if the data folder is gone, it is not for this to make another.
        mkdirSync(this.#folder, { mode: 0o700 });
        adoptPath(this.#folder);
      }
      await writeFile(`${file}${ASIDE}`, `${JSON.stringify(this.#notes)}\n`, { mode: 0o600, flush: true });
      adoptPath(`${file}${ASIDE}`);
      await rename(`${file}${ASIDE}`, file);
    } catch {
      // A disk that takes nothing has an alarm of its own; this process remembers all the same.
    }
  }
}

/** Null if there are none yet, or they are spoiled: then they begin anew. */
function read(file: string): z.output<typeof Notes> | null {
  try {
    return Notes.parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch {
    return null;
  }
}
