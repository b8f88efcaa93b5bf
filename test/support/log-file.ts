import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { readIdentity } from '../../src/raft/storage/folder-identity.ts';
import { encodeBatch, encodeBody } from '../../src/raft/storage/records.ts';
import { NodeDisk } from '../../src/disk/node-disk.ts';
import { recoverLog } from '../../src/raft/storage/recover-log.ts';
import { scanSnapshots } from '../../src/raft/storage/snapshot-file.ts';
import { readSegment, type FoundBatch } from '../../src/raft/storage/log-reader.ts';

/** The last segment file of a stopped node's Raft log. */
export interface LogFile {
  readonly path: string;
  /** The offset at which the last record ends. */
  readonly end: number;
  /** The offset up to which the durable mark reaches. A killed node may not have marked its last batch. */
  readonly markedEnd: number;
  readonly batches: readonly FoundBatch[];
  /** The bytes of a valid batch that could be appended next. */
  readonly nextBatch: Uint8Array;
}

export async function readLogFile(folder: string): Promise<LogFile> {
  const disk = new NodeDisk(folder);
  try {
    const identity = readIdentity(disk);
    if (identity === null) throw new Error(`${folder} has no identity`);
    const { current, end, highestBatch, log, unmarked } = recoverLog({
      disk,
      folderIds: [identity.folderId, ...identity.pastFolderIds],
      snapshot: scanSnapshots(disk).newest?.meta ?? null,
    });
    const entry = log.entries.at(-1);
    if (current === null || entry === undefined) throw new Error(`the log in ${folder} is empty`);
    const path = join(folder, current.name);
    const batches: FoundBatch[] = [];
    readSegment(readFileSync(path), current.identity, 0, (batch) => batches.push(batch));
    const stamp = { identity: current.identity, batch: highestBatch + 1, previousBatch: end.batch };
    const { chunks } = encodeBatch([encodeBody({ kind: 'entry', entry })], stamp);
    return {
      path,
      end: current.position,
      markedEnd: unmarked.from,
      batches,
      nextBatch: Buffer.concat(chunks),
    };
  } finally {
    await disk.close();
  }
}

/** Returns the voters of the newest membership that this folder's node has acknowledged. */
export function storedVoters(folder: string): readonly string[] {
  return readIdentity(new NodeDisk(folder))?.voters ?? [];
}

/** Overwrites part of a file, without truncating it. */
export function overwrite(path: string, offset: number, bytes: Uint8Array): void {
  const file = openSync(path, 'r+');
  try {
    writeSync(file, bytes, 0, bytes.length, offset);
  } finally {
    closeSync(file);
  }
}
