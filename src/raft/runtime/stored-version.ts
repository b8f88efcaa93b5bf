/*
 * Finds out whether a data folder still has an old version of the state machine's rules, without changing or
 * replaying it. A node asks at its start, so that it can copy such a folder before the upgrade.
 */

import { statSync } from 'node:fs';
import type { DiskReader } from '../../disk/disk.ts';
import type { Entry } from '../core/entry.ts';
import { SnapshotHeadReader } from '../driver/snapshot-state.ts';
import { decodeVersions } from '../driver/versions.ts';
import { readIdentity, type Identity } from '../storage/folder-identity.ts';
import { lastEntryPosition, readLog } from '../storage/open-folder.ts';
import { segmentFileName } from '../storage/segments.ts';
import { PieceReader, isSnapshotFileName } from '../storage/snapshot-file.ts';
import { IdentityError } from '../storage/stores.ts';

/** Where a folder's log ends. */
export interface DataExtent {
  readonly lastIndex: number;
  /** The last entry with commands, or the snapshot's index if none has. Later entries are Raft's own. */
  readonly lastChangeIndex: number;
}

/**
 * Returns the extent of the folder's data, if all of it is below this version of the rules. Returns null if
 * its snapshot or log reaches the version, or if it has neither a snapshot nor a command. Throws if the log
 * is unreadable. A damaged identity file gives null, because opening the folder deals with that.
 */
export async function readDataBelow(disk: DiskReader, version: number): Promise<DataExtent | null> {
  const identity = intactIdentityOf(disk);
  if (identity === null) return null;

  // Every start comes here, so first try a cheap check that settles the usual cases. A snapshot has its
  // version in its first bytes. A cluster that was created with this version has it in its first log segment.
  const keptCommands = 'of-short-log'; // Saves memory, because the commands' contents are not needed here.
  const newestSnapshot = disk.list().findLast(isSnapshotFileName);
  const beginningReaches =
    newestSnapshot === undefined
      ? logReaches(readLog(withFirstSegmentOnly(disk), identity, keptCommands).entries, version)
      : await snapshotReaches(disk, newestSnapshot, version);
  if (beginningReaches) return null;

  // If the newest snapshot is damaged, `readLog` falls back to an earlier one, so check that too.
  const { snapshot, entries } = readLog(disk, identity, keptCommands);
  if (logReaches(entries, version)) return null;
  if (snapshot !== null && (await snapshotReaches(disk, snapshot.name, version))) return null;

  const lastChange = entries.findLast(({ kind }) => kind === 'commands') ?? snapshot?.stored.meta;
  if (lastChange === undefined) return null;
  return { lastIndex: lastEntryPosition({ snapshot, entries }).index, lastChangeIndex: lastChange.index };
}

function intactIdentityOf(disk: DiskReader): Identity | null {
  try {
    return readIdentity(disk);
  } catch (error) {
    if (error instanceof IdentityError) return null;
    throw error;
  }
}

const logReaches = (entries: readonly Entry[], version: number): boolean =>
  entries.some(({ kind, payload }) => kind === 'version' && decodeVersions(payload).behaviour >= version);

/** Whether a snapshot's rules have at least this version. False if its beginning is damaged. */
async function snapshotReaches(disk: DiskReader, name: string, version: number): Promise<boolean> {
  const reader = new PieceReader(disk, name, statSync(disk.pathOf(name)).size, () => undefined);
  const first = await new Promise<Uint8Array | undefined>((resolve) => {
    reader.next((_error, pieces) => resolve(pieces?.[0]));
  });
  return first !== undefined && new SnapshotHeadReader().add(first).versions.behaviour >= version;
}

/** A view of the disk that lists only the log's first file. */
const withFirstSegmentOnly = (disk: DiskReader): DiskReader => ({
  list: () => disk.list().filter((name) => name === segmentFileName(1)),
  pathOf: (name) => disk.pathOf(name),
  readFile: (name) => disk.readFile(name),
  readRange: (...range) => disk.readRange(...range),
  read: (...request) => disk.read(...request),
});
