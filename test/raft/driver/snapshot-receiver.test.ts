/*
 * A follower receives a snapshot file from its leader in chunks. In these tests, `answers` are its progress
 * reports to the leader (`received` is a byte count there), the list `received` holds the last index of each
 * complete snapshot, and `disk()` completes pending writes. `store.receptions` counts the files begun.
 * `tick(20)` passes one tick, with a timeout of 20 ticks.
 *
 * `receiver.chunk(sender, chunk, leadership)` also takes the term and leader that the follower knows, here n1
 * in term 3. `firstFile` is a snapshot up to index 10, and `otherFile` one up to index 20. `SnapshotFolder`
 * is the real store, which runs on a `SimDisk` whose operations complete when the test says so.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import type { SnapshotProgress } from '../../../src/raft/driver/frames.ts';
import { snapshotFileId, SnapshotReceiver } from '../../../src/raft/driver/snapshot-transfer.ts';
import type { SnapshotFileId, StoredSnapshot } from '../../../src/raft/storage/stores.ts';
import { SnapshotFolder } from '../../../src/raft/storage/snapshot-folder.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import { MemorySnapshots } from './support/memory-snapshots.ts';

const [n1, n2] = [nodeId('n1'), nodeId('n2')];
const leadership = { term: term(3), leader: n1 };

/** Returns the ID and bytes of a snapshot file in the format of `MemorySnapshots`. */
function memoryFile(index: number, body: string): { id: SnapshotFileId; bytes: Uint8Array } {
  const pendingIo: (() => void)[] = [];
  const store = new MemorySnapshots((answer) => pendingIo.push(answer));
  const meta = { index: logIndex(index), term: term(2), clusterTimeMs: 0, members: Uint8Array.of(1) };
  const writer = store.write(meta);
  writer.add([Buffer.from(body)], () => undefined);
  let made: StoredSnapshot | null = null;
  writer.finish((_error, stored) => (made = stored));
  for (const answer of pendingIo.splice(0)) answer();
  const stored = made as unknown as StoredSnapshot;
  let bytes: Uint8Array = new Uint8Array();
  store.open(stored).read(0, stored.bytes, (_error, read) => (bytes = read!));
  for (const answer of pendingIo.splice(0)) answer();
  return { id: snapshotFileId(stored), bytes };
}

/** Returns the ID and bytes of a snapshot file in the real on-disk format. */
function diskFile(index: number, size: number): { id: SnapshotFileId; bytes: Uint8Array } {
  const disk = new SimDisk();
  const writer = new SnapshotFolder(disk, null, () => undefined).write({
    index: logIndex(index),
    term: term(2),
    clusterTimeMs: 0,
    members: Uint8Array.of(1),
  });
  const pieces = Array.from({ length: size / 50_000 }, () => new Uint8Array(50_000));
  let made: StoredSnapshot | null = null;
  writer.add(pieces, () => writer.finish((_error, stored) => (made = stored)));
  disk.completeAll();
  return { id: snapshotFileId(made as unknown as StoredSnapshot), bytes: disk.readFile(disk.list()[0]!) };
}

function createReceiver() {
  let pendingIo: (() => void)[] = [];
  const store = new MemorySnapshots((answer) => pendingIo.push(answer));
  const answers: SnapshotProgress[] = [];
  const received: number[] = [];
  let begun = 0;
  const receiver = new SnapshotReceiver({
    store,
    onBegin: () => (begun += 1),
    sendProgress: (_to, progress) => answers.push(progress),
    received: (_from, _term, { meta }) => received.push(meta.index),
    onFailed: () => undefined,
  });
  const disk = (): void => {
    while (pendingIo.length > 0) {
      const due = pendingIo;
      pendingIo = [];
      for (const answer of due) answer();
    }
  };
  return { store, receiver, answers, received, disk, begun: () => begun };
}

const firstFile = memoryFile(10, 'the first body');
const otherFile = memoryFile(20, 'another body altogether');
/** The bytes `from` to `to` of a file, as sent by the leader of `inTerm`. */
const chunk = ({ id, bytes }: typeof firstFile, from: number, to = bytes.length, inTerm = 3) => ({
  term: term(inTerm),
  file: id,
  offset: from,
  bytes: bytes.subarray(from, to),
});

describe('SnapshotReceiver', () => {
  it('reports a snapshot only once all of it is durable', () => {
    const { receiver, answers, received, disk } = createReceiver();
    receiver.chunk(n1, chunk(firstFile, 0, 9), leadership);
    expect(answers).toEqual([]);
    disk();
    expect(answers.map((answer) => answer.received)).toEqual([9]);

    receiver.chunk(n1, chunk(firstFile, 9), leadership);
    expect(received).toEqual([]);
    disk();
    expect(received).toEqual([10]);
    expect(answers.at(-1)).toEqual({ term: 3, file: firstFile.id, received: firstFile.bytes.length });
  });

  it('rejects a chunk from an earlier term at once (Figure 13, rule 1)', () => {
    const { receiver, answers, store } = createReceiver();
    receiver.chunk(n1, chunk(firstFile, 0, 9, 2), leadership);
    expect(answers).toEqual([{ term: 3, file: firstFile.id, received: 0 }]);
    expect(store.receptions).toBe(0);
  });

  it('ignores a chunk from a non-leader, or from a term that the core has not reached', () => {
    const { receiver, store } = createReceiver();
    receiver.chunk(n2, chunk(firstFile, 0, 9), leadership);
    receiver.chunk(n1, chunk(firstFile, 0, 9, 4), leadership);
    expect(store.receptions).toBe(0);
  });

  it('starts a file only at offset 0 (Figure 13, rule 2)', () => {
    const { receiver, answers, store } = createReceiver();
    receiver.chunk(n1, chunk(firstFile, 9), leadership);
    expect(store.receptions).toBe(0);
    expect(answers).toEqual([{ term: 3, file: firstFile.id, received: 0 }]);
  });

  it('drops a partial file when another one starts, and never mixes their chunks', () => {
    const { receiver, received, disk, store } = createReceiver();

    // The middle of the other file must not be appended to the start of the first.
    receiver.chunk(n1, chunk(firstFile, 0, 9), leadership);
    receiver.chunk(n1, chunk(otherFile, 9), leadership);
    disk();

    // The start of the other file does replace it, so the rest of the first comes too late.
    receiver.chunk(n1, chunk(otherFile, 0), leadership);
    disk();
    receiver.chunk(n1, chunk(firstFile, 9), leadership);
    disk();
    expect(received).toEqual([20]);
    expect(store.newest?.meta.index).toBe(20);
  });

  it('accepts chunks while the disk is syncing', () => {
    const disk = new SimDisk();
    const answers: number[] = [];
    const receiver = new SnapshotReceiver({
      store: new SnapshotFolder(disk, null, () => undefined),
      onBegin: () => undefined,
      sendProgress: (_to, progress) => answers.push(progress.received),
      received: () => undefined,
      onFailed: () => undefined,
    });
    const size = 64 * 1024;
    const file = { index: 10, term: 2, bytes: 100 * size, checksum: 1 };
    const send = (index: number): void =>
      receiver.chunk(
        n1,
        { term: term(3), file, offset: index * size, bytes: new Uint8Array(size) },
        leadership,
      );

    // Send chunks and complete their writes, until the store starts a sync.
    let sent = 0;
    for (; !disk.pending.some(({ kind }) => kind === 'sync'); sent += 1) {
      send(sent);
      while (disk.pending.length > 0 && disk.pending[0]?.kind !== 'sync') disk.completeNext();
    }

    // Two more arrive during the sync, and neither is dropped.
    send(sent);
    send(sent + 1);
    disk.completeAll();
    expect(answers.at(-1)).toBe((sent + 2) * size);
  });

  it('completes a transfer that outlasts the timeout because of a slow leader or a slow disk', () => {
    const { receiver, received, disk } = createReceiver();
    for (const offset of firstFile.bytes.keys()) {
      receiver.chunk(n1, chunk(firstFile, offset, offset + 1), leadership);
      const isDiskSlow = offset % 2 === 1;
      if (!isDiskSlow) disk();
      for (let ticks = isDiskSlow ? 30 : 19; ticks > 0; ticks -= 1) receiver.tick(20);
      disk();
    }
    expect(received).toEqual([10]);
  });

  it('resumes the same file from a new leader', () => {
    const { receiver, received, disk, store } = createReceiver();
    receiver.chunk(n1, chunk(firstFile, 0, 9), leadership);
    disk();
    receiver.chunk(n2, chunk(firstFile, 9, undefined, 4), { term: term(4), leader: n2 });
    disk();
    expect(received).toEqual([10]);
    expect(store.receptions).toBe(1);
  });

  it('reports a stored snapshot again if it is resent, without rewriting it', () => {
    const { receiver, received, answers, disk, store } = createReceiver();
    receiver.chunk(n1, chunk(firstFile, 0), leadership);
    disk();
    receiver.chunk(n1, chunk(firstFile, 0, 9), leadership);
    disk();
    expect(received).toEqual([10, 10]);
    expect(answers.at(-1)?.received).toBe(firstFile.bytes.length);
    expect(store.receptions).toBe(1);
  });

  it('discards a file with a wrong checksum, and starts over', () => {
    const { receiver, received, answers, disk } = createReceiver();
    const corrupted = {
      ...firstFile,
      bytes: Uint8Array.from(firstFile.bytes, (byte, index) => (index === 12 ? byte ^ 1 : byte)),
    };

    receiver.chunk(n1, chunk(corrupted, 0), leadership);
    disk();
    expect(received).toEqual([]);
    expect(answers.at(-1)?.received).toBe(0);

    receiver.chunk(n1, chunk(firstFile, 0), leadership);
    disk();
    expect(received).toEqual([10]);
  });

  it('ignores chunks for a while after the disk was full, without responding', () => {
    const { store, receiver, answers, disk } = createReceiver();
    const begin = (): void => receiver.chunk(n1, chunk(firstFile, 0, 5), leadership);

    // On this full disk, the first chunk fits and the second fails.
    store.hasRoom = false;
    begin();
    receiver.chunk(n1, chunk(firstFile, 5, 10), leadership);
    disk();
    answers.length = 0;

    // For one timeout, no new file is begun.
    for (let ticks = 0; ticks < 20; ticks += 1) {
      begin();
      disk();
      receiver.tick(20);
    }
    expect(store.receptions).toBe(1);
    expect(answers).toEqual([]);

    begin();
    expect(store.receptions).toBe(2);
  });

  it('warns once and writes nothing if the file cannot fit, and accepts it once it can', () => {
    const disk = new SimDisk();
    const alarms: string[] = [];
    const failures: string[] = [];
    const received: number[] = [];
    const receiver = new SnapshotReceiver({
      store: new SnapshotFolder(disk, null, (alarm, message) =>
        alarms.push(message === undefined ? alarm : `${alarm}: ${message}`),
      ),
      onBegin: () => undefined,
      sendProgress: () => undefined,
      received: (_from, _term, { meta }) => received.push(meta.index),
      onFailed: (why) => failures.push(why),
    });
    const made = diskFile(10, 200_000);
    const send = (): void => {
      for (let at = 0; at < made.bytes.length; at += 64 * 1024) {
        receiver.chunk(n1, chunk(made, at, at + 64 * 1024), leadership);
        disk.completeAll();
      }
    };

    // The file of 0.2 MB is sent three times, a timeout apart, to a disk with 0.15 MB free.
    disk.freeBytes = 150_000;
    for (let tries = 0; tries < 3; tries += 1) {
      send();
      for (let n = 0; n < 20; n += 1) receiver.tick(20);
    }
    expect(disk.list()).toEqual([]);
    expect(disk.freeBytes).toBe(150_000);
    expect(failures).toEqual([]);
    expect(alarms).toHaveLength(1);
    expect(alarms[0]).toMatch(/^no-space-for-snapshot: .*0\.2 MB.*0\.15 MB/);

    disk.freeBytes = 1_000_000;
    send();
    expect(received).toEqual([10]);
    expect(alarms.at(-1)).toBe('snapshot-written-again');
  });

  it('counts a partial file as free space for a newer one, but not a finished file', () => {
    const disk = new SimDisk();
    const folder = new SnapshotFolder(disk, null, () => undefined);
    const announced = diskFile(20, 300_000).id;
    const older = diskFile(10, 200_000);
    const reception = folder.receive(older.id);
    reception.add(older.bytes, () => undefined);
    disk.completeAll();

    // The announced 300,000 bytes fit in the free 150,000 plus the 200,000 of the partial file.
    disk.freeBytes = 150_000;
    expect(folder.hasRoomFor(announced)).toBe(true);

    reception.finish(() => undefined);
    disk.completeAll();
    expect(folder.newest?.meta.index).toBe(10);
    disk.freeBytes = 150_000;
    expect(folder.hasRoomFor(announced)).toBe(false);
  });

  it('stops being busy once the leader has stopped sending', () => {
    const { receiver, disk } = createReceiver();
    receiver.chunk(n1, chunk(firstFile, 0, 9), leadership);
    disk();
    expect(receiver.isBusy).toBe(true);
    for (let n = 0; n < 20; n += 1) receiver.tick(20);
    expect(receiver.isBusy).toBe(false);
  });
});
