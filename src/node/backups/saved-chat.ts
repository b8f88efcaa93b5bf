/*
 * Loads a chat from a backup or a data folder without running a node, and bootstraps a new cluster from it.
 */

import { randomUUID } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { basename, dirname, resolve } from 'node:path';
import type { NodeId } from '../../base/ordered-log.ts';
import { countDropped, type DroppedEntries } from './dropped-entries.ts';
import { OWN_CLOCKS } from '../clocks.ts';
import { firstMessageId } from './first-message-id.ts';
import { isRaised } from './saved-views.ts';
import { ChatMachine } from '../../chat/chat-machine.ts';
import { nodeDataDir, type ClusterConfig } from '../../config/cluster-config.ts';
import { NodeDisk } from '../../disk/node-disk.ts';
import type { Applier } from '../../raft/driver/applier.ts';
import { decodeMembers, type ClusterMember } from '../../raft/driver/members-payload.ts';
import { bootstrapFromState, replay, type SavedState } from '../../raft/runtime/raft-folder.ts';
import { lastEntryPosition, readFolder } from '../../raft/storage/open-folder.ts';
import {
  HEAD_START,
  readHead,
  readSnapshotFile,
  readStart,
  resemblesSnapshot,
} from '../../raft/storage/snapshot-file.ts';
import { bugSiteOf } from '../bug-site.ts';
import { memberAddresses } from '../members.ts';
import { THIS_RELEASE } from '../release.ts';

/** A chat loaded from a data folder or a backup, without a running node. */
export interface SavedChat {
  /** In the stored version of the rules. Get its views from `raiseForViews`. */
  readonly machine: ChatMachine;
  /** Applies log entries to `machine`, and knows the last one applied. */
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
  /** The contents of the entries that were left out on request. */
  readonly dropped: DroppedEntries;
}

/**
 * The last log entry in a data folder. Of several folders, the one with the latest entry is the most up to
 * date.
 */
export interface FolderEnd {
  readonly term: number;
  readonly index: number;
  /** The last entry that the folder's snapshot includes; 0 if it has none. */
  readonly snapshotIndex: number;
}

/**
 * Returns the last entry of a data folder, or null if it is empty. Read-only. Throws the errors of
 * `readFolder`.
 */
export async function endOfFolder(path: string): Promise<FolderEnd | null> {
  return withDisk(path, (disk) => {
    const contents = readFolder(disk);
    if (contents === null) return Promise.resolve(null);

    const { term, index } = lastEntryPosition(contents);
    const snapshotIndex = contents.snapshot?.stored.meta.index ?? 0;
    return Promise.resolve(index === 0 ? null : { term, index, snapshotIndex });
  });
}

/**
 * Loads the chat from a data folder, or returns null if it is empty. Read-only. Throws the errors of
 * `readFolder` and `replay`.
 * @param before the first entry to leave out. It must come after the folder's snapshot.
 */
export async function readNodeFolder(path: string, before = Infinity): Promise<FolderChat | null> {
  return withDisk(path, async (disk) => {
    const contents = readFolder(disk);
    if (contents === null) return null;
    if (lastEntryPosition(contents).index === 0) return null;

    // The latest membership entry in the log wins, even one that is left out, because its members may have
    // data. Without one, the snapshot has the members.
    const { entries, snapshot, problem } = contents;
    const payload =
      entries.findLast(({ kind }) => kind === 'members')?.payload ?? snapshot?.stored.meta.members;
    const members = payload === undefined ? [] : decodeMembers(payload).members;

    const chat = await load({ ...contents, entries: entries.filter(({ index }) => index < before) });
    const dropped = countDropped(entries.filter(({ index }) => index >= before));
    return { ...chat, members, problem: problem?.summary ?? null, dropped };
  });
}

export type Verification =
  | { readonly kind: 'intact'; readonly bytes: number; readonly index: number }
  | { readonly kind: 'damaged'; readonly why: string };

/** Verifies every byte of a backup file, without loading it. */
export async function verifyBackup(file: string): Promise<Verification> {
  const path = resolve(file);
  const stored = await withDisk(dirname(path), async (disk) => readSnapshotFile(disk, basename(path)));
  // A string describes the damage.
  return typeof stored === 'string'
    ? { kind: 'damaged', why: stored }
    : { kind: 'intact', bytes: stored.bytes, index: stored.meta.index };
}

export interface BackupHead {
  readonly clusterId: string;
  /** The index of its last entry. */
  readonly index: number;
}

/** Reads only the start of a backup, which has its own checksum. Null if that fails for any reason. */
export async function readBackupHead(file: string): Promise<BackupHead | null> {
  const path = resolve(file);
  const name = basename(path);
  return withDisk(dirname(path), async (disk) => {
    const start = readStart(disk.readRange(name, 0, new Uint8Array(HEAD_START)));
    if (start.kind !== 'start') return null;

    const head = disk.readRange(name, HEAD_START, new Uint8Array(start.headBytes));
    const { index, members } = readHead(head, start.headChecksum);
    return { clusterId: decodeMembers(members).clusterId, index };
  }).catch(() => null);
}

/** Whether an existing file is a backup, even a damaged one. */
export async function resemblesBackup(file: string): Promise<boolean> {
  const path = resolve(file);
  const found = await stat(path);
  if (!found.isFile()) return false;
  return withDisk(dirname(path), async (disk) => resemblesSnapshot(disk, basename(path), found.size));
}

/**
 * Verifies and loads a backup as a node would. Throws `BackupError`, `DiskError` if it is unreadable, or
 * `VersionError` if a later release wrote it.
 */
export async function readBackup(file: string, shownAs = file): Promise<SavedChat> {
  const path = resolve(file);
  return withDisk(dirname(path), async (disk) => {
    const name = basename(path);
    const stored = readSnapshotFile(disk, name);
    if (typeof stored === 'string')
      throw new BackupError(`${shownAs} is not a backup, or is damaged: ${stored}.`);

    const chat = await load({ disk, snapshot: { name, stored }, entries: [] });
    if (chat.atMs !== null && Number.isNaN(new Date(chat.atMs).getTime()))
      throw new BackupError(`${shownAs} is damaged: its time is not a possible date. Use another backup.`);
    return chat;
  });
}

/**
 * Bootstraps a cluster of the configured nodes from a saved chat. It writes the data folder of
 * `bootstrapNode` to `path`, which must be empty.
 *
 * The old cluster may have kept running after the chat was saved, so these precautions are taken:
 * - The invitation from `conclave init` is revoked. Otherwise it could be used a second time.
 * - The sessions of clients are expired. Otherwise a client could resend a command that had already run
 *   there.
 * - Push subscriptions are dropped. Otherwise a device that was signed out there would get messages again.
 * - Scheduled posts are paused. Otherwise those that were sent or cancelled there would be posted.
 * - Later accounts get a new signing key. Otherwise the tokens of accounts created there would act for them.
 * - Message numbers jump beyond any that the old cluster can have assigned. Otherwise a device that has seen
 *   those numbers would mistake new messages for old ones.
 */
export async function createClusterFrom(
  chat: SavedChat,
  config: ClusterConfig,
  bootstrapNode: NodeId,
  path: string = nodeDataDir(config, bootstrapNode),
): Promise<void> {
  if (isRaised(chat)) throw new Error('a chat that was raised for its views cannot start a cluster');

  const { machine, applier, atMs } = chat;
  machine.revokeFirstInvitation();
  machine.expireClients();
  machine.dropSubscriptions();
  machine.pauseScheduledPosts(OWN_CLOCKS.wallMs());
  machine.saltLaterAccounts(randomUUID());
  const savedId = machine.nextMessageId;
  machine.skipMessageNumbers(firstMessageId(savedId, atMs, OWN_CLOCKS.wallMs()) - savedId);

  await bootstrapFromState(applier, {
    path,
    firstNode: bootstrapNode,
    nodes: config.nodes.map(memberAddresses),
    segmentBytes: config.storage.segmentBytes,
  }).catch((error: Error) => {
    // An error with a code explains itself, and free space cures no bug. The other errors come from writing
    // the snapshot or the log.
    if ('code' in error || bugSiteOf(error) !== null) throw error;
    const advice = 'Check the free space on its disk, and run the command again';
    throw new BackupError(`${path} cannot be created (${error.message}). ${advice}.`, { cause: error });
  });
}

async function load(saved: SavedState): Promise<SavedChat> {
  const machine = new ChatMachine({ rules: THIS_RELEASE.rules });
  const applier = await replay(saved, machine, THIS_RELEASE.program);
  const { index, clusterTimeMs } = applier.lastApplied;
  return { machine, applier, index, atMs: machine.wallTimeAt(clusterTimeMs) };
}

async function withDisk<Result>(path: string, read: (disk: NodeDisk) => Promise<Result>): Promise<Result> {
  const disk = new NodeDisk(path);
  try {
    return await read(disk);
  } finally {
    await disk.close();
  }
}
