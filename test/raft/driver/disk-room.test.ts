import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { raftSettings } from '../../../src/node/settings/settings.ts';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import { openRaftFolder } from '../../../src/raft/runtime/raft-folder.ts';
import { openFolder } from '../../../src/raft/storage/open-folder.ts';
import { soundFile } from '../../config/config-files.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import { LoneNode, Memory } from './support/lone-node.ts';

/** The settings that bound the log on disk. While a node catches up, the first term of `logRoom` counts twice. */
interface Storage {
  readonly snapshotBytes: number;
  readonly trailingBytes: number;
  readonly segmentBytes: number;
}

const logRoom = ({ snapshotBytes, trailingBytes, segmentBytes }: Storage, ofSnapshot = 0): number =>
  Math.max((3 / 8) * ofSnapshot, 1.5 * snapshotBytes) + trailingBytes + 3 * segmentBytes;

/** As a node of this configuration has them. */
const settingsFor = (storage: Storage): RaftSettings =>
  raftSettings(resolveConfig(JSON.stringify({ ...soundFile(), storage }), '/x/c.json'));

const failed = (error: Error): never => {
  throw error;
};

const STORAGE = { snapshotBytes: 300_000, trailingBytes: 200_000, segmentBytes: 100_000 };

describe('a node that has written far more than its log may keep', () => {
  it('has dropped the rest from its disk', async () => {
    const MIB = 1024 * 1024;
    // More stays on the disk than in memory.
    const storage = { snapshotBytes: 2 * MIB, trailingBytes: 10 * MIB, segmentBytes: MIB };
    const path = mkdtempSync(join(tmpdir(), 'conclave-room-'));
    const log = (): number =>
      readdirSync(path)
        .filter((name) => name.startsWith('log-'))
        .reduce(
          (bytes, name) => bytes + (statSync(join(path, name), { throwIfNoEntry: false })?.size ?? 0),
          0,
        );
    const events = { onAlarm: () => undefined, onFailure: failed };
    const { segmentBytes } = storage;
    const folder = await openRaftFolder({ path, nodeId: 'n1', segmentBytes, configured: ['n1'], ...events });
    const one = new LoneNode(folder, settingsFor(storage), new Memory(1_000));
    let tickedAtMs = 0;
    const until = async (isSo: () => boolean): Promise<void> => {
      while (!isSo()) {
        if (performance.now() - tickedAtMs > 10) {
          one.node.tick();
          tickedAtMs = performance.now();
        }
        one.turn();
        await new Promise(setImmediate);
      }
    };
    await until(() => one.takesCommands);
    for (let round = 1; round <= 40; round += 1) {
      for (let n = 0; n < 16; n += 1) one.submit(new Uint8Array(60_000).fill(round));
      await until(() => one.applied === 16 * round);
    }
    await until(() => one.isAtRest && one.logAfterSnapshot < 1.5 * storage.snapshotBytes);
    // What is on its way from the disk is gone then.
    await folder.close();
    expect(log()).toBeGreaterThan(storage.trailingBytes);
    expect(log()).toBeLessThanOrEqual(logRoom(storage));
    rmSync(path, { recursive: true });
  });
});

describe('a disk with the room that the manual states', () => {
  it.each([
    ['a small chat, by long messages', 1_000, 3_000, 3_000],
    ['a small chat, by short messages', 1_000, 10, 15_000],
    ['a large chat', 3_000_000, 3_000, 4_000],
  ])('is never full: %s', (_, stateBytes, commandBytes, commands) => {
    const disk = new SimDisk();
    const alarms: string[] = [];
    const folder = openFolder({
      disk,
      nodeId: 'n1',
      segmentBytes: STORAGE.segmentBytes,
      configured: ['n1'],
      randomBytes: (count) => new Uint8Array(count).fill(disk.list().length + 1),
      onAlarm: (alarm) => alarms.push(alarm),
      onFailure: failed,
    });
    const one = new LoneNode(
      folder,
      { ...settingsFor(STORAGE), keptLogBytes: 50_000 },
      new Memory(stateBytes),
    );
    const until = (isSo: () => boolean): void => {
      for (let moves = 0; !isSo(); moves += 1) {
        if (moves > 1_000) throw new Error(`nothing moves any more: ${alarms.join()}`);
        one.node.tick();
        one.turn();
        disk.completeAll();
      }
    };
    until(() => one.takesCommands);
    const snapshot = stateBytes * 1.1 + 2_000;
    disk.freeBytes = 2 * snapshot + logRoom(STORAGE, snapshot) - 2 * STORAGE.segmentBytes;
    for (let n = 1; n <= commands; n += 1) {
      one.submit(new Uint8Array(commandBytes).fill(n));
      // As many in one entry as it happens.
      if (n % 3 !== 0) until(() => one.applied === n);
    }
    const taken = one.events.filter(({ kind }) => kind === 'snapshot-taken').length;
    expect({ alarms, taken: taken > 2 }).toEqual({ alarms: [], taken: true });
  });
});
