/*
 * Checks the manual's formula for the disk space that a node needs. `LoneNode` drives a single-node cluster
 * by hand, and `BoundedMachine(n)` is a state machine whose state stays at about n bytes.
 */

import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { raftSettings } from '../../../src/node/settings/settings.ts';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import { openRaftFolder } from '../../../src/raft/runtime/raft-folder.ts';
import { openFolder } from '../../../src/raft/storage/open-folder.ts';
import { validConfigJson } from '../../config/valid-config.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { LoneNode, BoundedMachine } from './support/lone-node.ts';

/** The settings that limit the log on disk. */
interface Storage {
  readonly snapshotBytes: number;
  readonly trailingBytes: number;
  readonly segmentBytes: number;
}

/**
 * The upper bound of the log on disk: the log between two snapshots, the part that is kept behind a snapshot,
 * and three segment files. The first of these is a quarter of the snapshot's size or `snapshotBytes`,
 * whichever is more, times 1.5 for jitter. While a node catches up, it counts twice.
 */
const maxLogBytes = ({ snapshotBytes, trailingBytes, segmentBytes }: Storage, snapshotSize = 0): number =>
  Math.max((3 / 8) * snapshotSize, 1.5 * snapshotBytes) + trailingBytes + 3 * segmentBytes;

/** The Raft settings of a node with this storage configuration. */
const settingsFor = (storage: Storage): RaftSettings =>
  raftSettings(resolveConfig(JSON.stringify({ ...validConfigJson(), storage }), '/x/c.json'));

const rethrow = (error: Error): never => {
  throw error;
};

const STORAGE = { snapshotBytes: 300_000, trailingBytes: 200_000, segmentBytes: 100_000 };

describe('a node that has written far more than its log limit', () => {
  it('deletes old segments, and stays within the limit', async () => {
    const MIB = 1024 * 1024;
    // With these settings, more of the log is kept on disk than in memory.
    const storage = { snapshotBytes: 2 * MIB, trailingBytes: 10 * MIB, segmentBytes: MIB };
    const path = temporaryFolder();
    const logBytesOnDisk = (): number =>
      readdirSync(path)
        .filter((name) => name.startsWith('log-'))
        .reduce(
          (bytes, name) => bytes + (statSync(join(path, name), { throwIfNoEntry: false })?.size ?? 0),
          0,
        );

    const events = { onAlarm: () => undefined, onFailure: rethrow };
    const { segmentBytes } = storage;
    const folder = await openRaftFolder({ path, nodeId: 'n1', segmentBytes, configured: ['n1'], ...events });
    const member = new LoneNode(folder, settingsFor(storage), new BoundedMachine(1_000));

    // Runs the node in real time, with a tick every 10 ms, until the condition holds.
    let tickedAtMs = 0;
    const until = async (condition: () => boolean): Promise<void> => {
      while (!condition()) {
        if (performance.now() - tickedAtMs > 10) {
          member.node.tick();
          tickedAtMs = performance.now();
        }
        member.turn();
        await new Promise(setImmediate);
      }
    };

    // Write 40 * 16 * 60,000 bytes, about 38 MB. The limit is 16 MiB.
    await until(() => member.acceptsCommands);
    for (let round = 1; round <= 40; round += 1) {
      for (let n = 0; n < 16; n += 1) member.submit(new Uint8Array(60_000).fill(round));
      await until(() => member.applied === 16 * round);
    }
    await until(() => member.isIdle && member.logAfterSnapshot < 1.5 * storage.snapshotBytes);

    // Closing waits for pending deletions.
    await folder.close();
    expect(logBytesOnDisk()).toBeGreaterThan(storage.trailingBytes);
    expect(logBytesOnDisk()).toBeLessThanOrEqual(maxLogBytes(storage));
  });
});

describe('a disk of the size that the manual requires', () => {
  it.each([
    // The bytes of the state, the bytes of each command, and the number of commands.
    ['a small state and long commands', 1_000, 3_000, 3_000],
    ['a small state and short commands', 1_000, 10, 15_000],
    ['a large state', 3_000_000, 3_000, 4_000],
  ])('never fills up with %s', (_, stateBytes, commandBytes, commands) => {
    const disk = new SimDisk();
    const alarms: string[] = [];
    const folder = openFolder({
      disk,
      nodeId: 'n1',
      segmentBytes: STORAGE.segmentBytes,
      configured: ['n1'],
      randomBytes: (count) => new Uint8Array(count).fill(disk.list().length + 1),
      onAlarm: (alarm) => alarms.push(alarm),
      onFailure: rethrow,
    });
    const member = new LoneNode(
      folder,
      { ...settingsFor(STORAGE), keptLogBytes: 50_000 },
      new BoundedMachine(stateBytes),
    );

    const until = (condition: () => boolean): void => {
      for (let moves = 0; !condition(); moves += 1) {
        if (moves > 1_000) throw new Error(`no progress: ${alarms.join()}`);
        member.node.tick();
        member.turn();
        disk.completeAll();
      }
    };
    until(() => member.acceptsCommands);

    // Room for two snapshots and the log. The first two segments are on the disk already. A snapshot is a
    // little larger than the state, because of its headers.
    const snapshotSize = stateBytes * 1.1 + 2_000;
    disk.freeBytes = 2 * snapshotSize + maxLogBytes(STORAGE, snapshotSize) - 2 * STORAGE.segmentBytes;

    for (let n = 1; n <= commands; n += 1) {
      member.submit(new Uint8Array(commandBytes).fill(n));
      // Do not always wait, so that some entries hold several commands.
      if (n % 3 !== 0) until(() => member.applied === n);
    }

    // The disk never raised an alarm, although there were more snapshots than it has room for.
    const taken = member.events.filter(({ kind }) => kind === 'snapshot-taken').length;
    expect({ alarms, taken: taken > 2 }).toEqual({ alarms: [], taken: true });
  });
});
