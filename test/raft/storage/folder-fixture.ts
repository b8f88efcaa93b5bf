import { expect } from 'vitest';
import { seededRandom } from '../../../src/raft/core/random.ts';
import type { SnapshotMeta } from '../../../src/raft/core/snapshot-meta.ts';
import type { LogBatch, SnapshotReader, StoredSnapshot } from '../../../src/raft/storage/stores.ts';
import { openFolder, type FolderOptions, type OpenedFolder } from '../../../src/raft/storage/open-folder.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import { positionOf, batchOf, entryOf, hardStateOf } from './log-fixture.ts';

export const CLUSTER_ID = 'c'.repeat(32);

export const metaOf = (index: number, inTerm: number): SnapshotMeta => ({
  ...positionOf(index, inTerm),
  clusterTimeMs: index * 10,
  members: new TextEncoder().encode(`members at ${index}`),
});

/** A test fixture for a whole data folder (identity, log and snapshots) on a simulated disk. */
export class FolderFixture {
  readonly disk: SimDisk;
  readonly alarms: string[] = [];
  readonly failures: string[] = [];
  /** Whether the configuration lists three nodes, or only this one. */
  othersConfigured = true;
  nodeId = 'n1';
  acknowledged = 0;
  readonly #random;
  #folder: OpenedFolder | null = null;

  constructor(disk = new SimDisk(), seed = 1) {
    this.disk = disk;
    this.#random = seededRandom(seed);
  }

  get folder(): OpenedFolder {
    if (this.#folder === null) throw new Error('the folder is not open');
    return this.#folder;
  }

  /** Opens the folder as a newly started process would. Throws whatever `openFolder` throws. */
  open(keptCommands: FolderOptions['keptCommands'] = 'all'): OpenedFolder {
    this.#folder = null;
    this.#folder = openFolder({
      disk: this.disk,
      nodeId: this.nodeId,
      segmentBytes: 8192,
      keptCommands,
      randomBytes: (count) => Uint8Array.from({ length: count }, () => this.#random.below(256)),
      configured: this.othersConfigured ? ['n1', 'n2', 'n3'] : [this.nodeId],
      onAlarm: (alarm) => this.alarms.push(alarm),
      onFailure: (error) => this.failures.push(error.code),
    });
    return this.#folder;
  }

  append(...batches: readonly LogBatch[]): void {
    for (const batch of batches) {
      this.folder.store.append(batch, () => {
        this.acknowledged += 1;
      });
      this.disk.completeAll();
      this.folder.store.markEnd();
      this.disk.completeAll();
    }
  }

  /** Appends entries `from` to `to`, one per batch. They are so large that a segment holds two. */
  appendEntries(from: number, to: number, inTerm = 1): void {
    for (let index = from; index <= to; index += 1)
      this.append(batchOf({ entries: [entryOf(index, inTerm, `${index} `.repeat(750))] }));
  }

  /** Writes a snapshot whose last entry has this index and term. */
  takeSnapshot(
    index: number,
    inTerm: number,
    pieces: readonly string[] = ['a', 'b'],
    meta = metaOf(index, inTerm),
  ): StoredSnapshot {
    const writer = this.folder.snapshots.write(meta);
    let stored: StoredSnapshot | null = null;
    for (const piece of pieces) {
      writer.add([new TextEncoder().encode(piece)], () => undefined);
      this.disk.completeAll();
    }
    writer.finish((_error, finished) => {
      stored = finished;
    });
    this.disk.completeAll();
    if (stored === null) throw new Error('the snapshot was not written');
    return stored;
  }

  /** The contents of every file, by name. */
  fileContents(): ReadonlyMap<string, Uint8Array> {
    return new Map(this.disk.list().map((name) => [name, this.disk.readFile(name)]));
  }

  /** Flips the bits of `mask` in one byte of a file. */
  flip(name: string, offset: number, mask = 0x10): void {
    this.disk.overwrite(name, offset, Uint8Array.of((this.disk.readFile(name)[offset] ?? 0) ^ mask));
  }
}

/** The folder of the cluster member n1, with `count` entries of term 1, two in each segment. */
export const memberFolder = (count = 8): FolderFixture => {
  const fixture = new FolderFixture();
  fixture.open();
  fixture.append(batchOf({ hardState: hardStateOf(1, 'n1'), entries: [] }));
  fixture.folder.rememberCluster(CLUSTER_ID);
  fixture.appendEntries(1, count);
  return fixture;
};

/**
 * Asserts that the data of every log and snapshot file in `before` still exists, under its own name or an
 * `aside-` name. Trailing zeros and a segment's durability marks (bytes 512 to 1536) are ignored.
 */
export const expectNothingDeleted = (
  before: ReadonlyMap<string, Uint8Array>,
  fixture: FolderFixture,
): void => {
  const after = fixture.fileContents();
  for (const [name, bytes] of before) {
    const used = bytes.subarray(0, bytes.findLastIndex((byte) => byte !== 0) + 1);
    if (name === 'identity.json' || used.byteLength === 0) continue;
    const aside = [...after].find(([other]) => other.startsWith('aside-') && other.endsWith(name))?.[1];

    const holds = (file: Uint8Array | undefined): boolean => {
      const kept = file?.subarray(0, used.byteLength) ?? new Uint8Array();
      if (!name.endsWith('.seg')) return sameBytes(kept, used);
      const outsideMarks = [kept, used].map((bytes) => [bytes.subarray(0, 512), bytes.subarray(1536)]);
      const [[head, rest] = [], [usedHead, usedRest] = []] = outsideMarks;
      return sameBytes(head, usedHead) && sameBytes(rest, usedRest);
    };
    expect([after.get(name), aside].some(holds), `${name} is still there`).toBe(true);
  }
};

const sameBytes = (one: Uint8Array = EMPTY, other: Uint8Array = EMPTY): boolean =>
  Buffer.compare(one, other) === 0;

const EMPTY = new Uint8Array();

/** Reads all pieces of a snapshot as text. A failure is appended as "error CODE". */
export const readPieces = (fixture: FolderFixture, reader: SnapshotReader): readonly string[] => {
  const pieces: string[] = [];
  let more = true;
  while (more) {
    more = false;
    reader.next((error, found) => {
      if (error !== null) pieces.push(`error ${error.code}`);
      else if (found !== null) {
        pieces.push(...found.map((piece) => new TextDecoder().decode(piece)));
        more = true;
      }
    });
    fixture.disk.completeAll();
  }
  reader.close();
  return pieces;
};

/** The index of the last recovered entry. */
export const lastRecoveredIndex = ({ recovered }: OpenedFolder): number =>
  recovered.entries.at(-1)?.index ?? recovered.base.index;
