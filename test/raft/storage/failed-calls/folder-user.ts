/* Uses a data folder as a node does, and remembers what the folder has reported as stored. */

import { crc32 } from 'node:zlib';
import { expect } from 'vitest';
import type { DiskDone, DiskError } from '../../../../src/disk/disk.ts';
import type { Entry } from '../../../../src/raft/core/entry.ts';
import { logIndex } from '../../../../src/raft/core/ids.ts';
import { readIdentity } from '../../../../src/raft/storage/folder-identity.ts';
import type { LogBatch, StoredSnapshot } from '../../../../src/raft/storage/stores.ts';
import { FolderFixture, metaOf, readPieces } from '../folder-fixture.ts';
import { batchOf, entryOf, EMPTY_LOG, hardStateOf, positionOf } from '../log-fixture.ts';
import { FailingDisk } from './failing-disk.ts';

/** The log has reported a failure, so the node stops. */
export class NodeStopped extends Error {}

type Finished = (error: DiskError | null, stored: StoredSnapshot | null) => void;
type Log = Pick<typeof EMPTY_LOG, 'hardState'> & { readonly entries: readonly Entry[] };

/** With the small sizes, every second piece is followed by a sync, and the last one is not. */
const piecesOf = (index: number): readonly string[] =>
  ['a', 'b', 'c', 'd', 'e'].map((letter) => `${index}${letter}`.padEnd(1_100, letter));

/** The file that a leader sends. Every test receives the same. */
const leader = new FolderFixture();
leader.open();
const RECEIVED = leader.takeSnapshot(40, 1, piecesOf(40));
const RECEIVED_BYTES = leader.disk.readFile(leader.disk.list().at(-1)!);

export class FolderUser {
  readonly disk = new FailingDisk();
  readonly fixture = new FolderFixture(this.disk);
  /** The log as it was last reported as stored, and after each batch that was appended since. */
  #logs: Log[] = [{ hardState: EMPTY_LOG.hardState, entries: [] }];
  #snapshotIndex = 0;
  #voters: readonly string[] = [];
  #clusterId: string | null = null;
  /** Makes each entry different from the one that it replaces. */
  #entryCount = 0;

  get lastIndex(): number {
    return Math.max(this.#log.entries.at(-1)?.index ?? 0, this.#snapshotIndex);
  }

  get #log(): Log {
    return this.#logs.at(-1)!;
  }

  /** Opens the folder, which must have all that was reported as stored. What it returns counts as stored. */
  open(): void {
    this.fixture.failures.length = 0;
    const { recovered, snapshots, doubt } = this.fixture.open();
    const snapshotIndex = snapshots.newest?.meta.index ?? 0;
    expect(doubt?.what, 'the reported loss of data').toBeUndefined();
    expect(snapshotIndex, 'the snapshot').toBeGreaterThanOrEqual(this.#snapshotIndex);
    expect(recovered.base.index, 'the start of the log').toBeLessThanOrEqual(snapshotIndex);

    const describe = ({ hardState: { term, votedFor }, entries }: Log): string => {
      const needed = entries.filter(({ index }) => index > snapshotIndex);
      return [term, votedFor, ...needed.map(({ bytes }) => crc32(bytes))].join();
    };
    expect(this.#logs.map(describe), 'the term, the vote and the entries').toContain(describe(recovered));

    this.#logs = [recovered];
    this.#snapshotIndex = snapshotIndex;
  }

  /** Checks what `open` does not read: the identity, and the pieces of the snapshot. */
  expectIdentityAndPieces(): void {
    const { voters, clusterId } = readIdentity(this.disk)!;
    expect(voters).toEqual(expect.arrayContaining([...this.#voters]));
    if (this.#clusterId !== null) expect(clusterId).toBe(this.#clusterId);

    const { snapshots } = this.fixture.folder;
    if (snapshots.newest === null) return;
    expect(readPieces(this.fixture, snapshots.read(snapshots.newest))).toEqual(piecesOf(this.#snapshotIndex));
  }

  /** Completes all calls, with the retries and the marks that a node's timer would start. */
  settle(): void {
    const { store } = this.fixture.folder;
    for (const tick of [() => undefined, () => store.retryReserve(), () => store.markEnd()]) {
      tick();
      this.disk.completeAll();
    }
    store.retryReserve();
    this.disk.completeAll();

    if (this.fixture.failures.length > 0) this.#stop();
    expect(this.#logs.length - 1, 'the batches that wait for an idle disk').toBe(0);
    expect(store.lacks).toBe('nothing');
    expect(store.roomBytes).toBeGreaterThan(0);
  }

  /** Queues a batch with one entry of each size. */
  append(sizes: readonly number[], truncateFrom?: number): void {
    const first = truncateFrom ?? this.lastIndex + 1;
    const entries = sizes.map((bytes, at) =>
      entryOf(first + at, this.#log.hardState.term, `${++this.#entryCount}`.padEnd(bytes, '.')),
    );
    this.#queue(batchOf(truncateFrom === undefined ? { entries } : { entries, truncateFrom }));
  }

  vote(candidate: string): void {
    this.#queue(batchOf({ hardState: hardStateOf(this.#log.hardState.term + 1, candidate) }));
  }

  rememberCluster(clusterId: string): void {
    this.fixture.folder.rememberCluster(clusterId);
    this.#clusterId = clusterId;
  }

  /** Adds a voter, and tries again after `no-room`. */
  rememberVoter(voter: string): void {
    const voters = [...this.#voters, voter];
    const { folder } = this.fixture;
    if (folder.rememberVoters(voters) === 'no-room') expect(folder.rememberVoters(voters)).toBe('noted');
    this.#voters = voters;
  }

  /** Writes a snapshot up to this entry. Returns whether it was reported as stored. */
  takeSnapshot(index: number): boolean {
    const { term } = this.#log.entries.find((entry) => entry.index === index)!;
    const writer = this.fixture.folder.snapshots.write(metaOf(index, term));
    const steps = piecesOf(index).map((piece) => (done: DiskDone) => writer.add([Buffer.from(piece)], done));
    return this.#storeSnapshot(steps, (done) => writer.finish(done));
  }

  /** Receives `RECEIVED`, and continues the log after it. */
  receiveSnapshot(): void {
    const { meta, bytes, checksum } = RECEIVED;
    const receiver = this.fixture.folder.snapshots.receive({ ...meta, bytes, checksum });
    const steps = Array.from({ length: Math.ceil(bytes / 1_100) }, (_, at) => (done: DiskDone) => {
      receiver.add(RECEIVED_BYTES.subarray(at * 1_100, (at + 1) * 1_100), done);
    });
    if (!this.#storeSnapshot(steps, (done) => receiver.finish(done))) return;

    this.#queue(batchOf({ reset: positionOf(meta.index, meta.term) }));
    this.compact();
  }

  compact(): void {
    this.fixture.folder.store.dropUpTo(logIndex(this.#snapshotIndex));
  }

  /** Reads the entries after the snapshot. A failed call may refuse them, but must not change them. */
  readEntries(): void {
    const wanted = this.#log.entries.filter(({ index }) => index > this.#snapshotIndex);
    const failedBefore = this.disk.failedCall;
    const results: (readonly Entry[] | null)[] = [];
    this.fixture.folder.store.readEntries!(wanted, (entries) => results.push(entries));
    this.disk.completeAll();

    const checksums = (entries: readonly Entry[] | null) => entries?.map(({ bytes }) => crc32(bytes));
    const hasFailed = this.disk.failedCall !== failedBefore;
    expect(results.map(checksums)).toEqual([checksums(hasFailed ? null : wanted)]);
  }

  #queue(batch: LogBatch): void {
    const keptBelow = batch.reset === null ? (batch.truncateFrom ?? Infinity) : 0;
    const entries = [...this.#log.entries.filter(({ index }) => index < keptBelow), ...batch.entries];
    const log = { hardState: batch.hardState ?? this.#log.hardState, entries };
    this.#logs.push(log);

    this.fixture.folder.store.append(batch, () => {
      expect(this.fixture.failures, 'the failures before an acknowledgement').toEqual([]);
      expect(this.#logs[1] === log, 'batches are acknowledged once, and in order').toBe(true);
      this.#logs.shift();
    });
  }

  #storeSnapshot(steps: readonly ((done: DiskDone) => void)[], finish: (done: Finished) => void): boolean {
    const errors: (DiskError | null)[] = [];
    const finishAndRecord = (done: DiskDone): void =>
      finish((error, stored) => {
        expect(stored === null, 'a snapshot is stored, or has failed').toBe(error !== null);
        this.#snapshotIndex = stored?.meta.index ?? this.#snapshotIndex;
        done(error);
      });

    for (const [at, step] of [...steps, finishAndRecord].entries()) {
      step((error) => errors.push(error));
      this.disk.completeAll();
      expect(errors, 'one answer to each call').toHaveLength(at + 1);
      if (errors[at] !== null) break;
    }

    const newest = this.fixture.folder.snapshots.newest;
    expect(newest?.meta.index ?? 0, 'the newest snapshot').toBe(this.#snapshotIndex);
    return errors.at(-1) === null;
  }

  #stop(): never {
    const { store } = this.fixture.folder;
    const calls = this.disk.calls.length;
    store.append(batchOf({}), () => expect.unreachable('a failed log acknowledges nothing'));
    store.retryReserve();
    store.markEnd();
    this.compact();

    expect(this.disk.calls.slice(calls), 'the calls of a failed log').toEqual([]);
    expect([this.fixture.failures.length, store.roomBytes]).toEqual([1, 0]);
    throw new NodeStopped();
  }
}
