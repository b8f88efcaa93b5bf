/* `StallWatch` on a disk whose writes take as long as the test says. Time is simulated. */

import { readdirSync } from 'node:fs';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { DiskProbe } from '../../src/disk/disk-probe.ts';
import { PendingWrites } from '../../src/disk/pending-writes.ts';
import { StallWatch } from '../../src/disk/stall-watch.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const HUNG_MS = 60_000;
const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);

function watchDisk() {
  const disk = { writeMs: 1, probes: 0 };
  const write = (): Promise<void> => {
    disk.probes += 1;
    return new Promise((resolve) => setTimeout(resolve, disk.writeMs));
  };

  const writes = new PendingWrites();
  const watch = new StallWatch(writes, { write, close: () => undefined });
  const changes: string[] = [];
  watch.begin((state) => changes.push(state));
  return { disk, writes, watch, changes };
}

describe('StallWatch', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  it('notices an idle disk within five seconds, whenever it hangs, and reports its return', async () => {
    const property = fc.asyncProperty(fc.nat(3_000), async (healthyMs) => {
      const { disk, watch, changes } = watchDisk();
      await pass(healthyMs);
      disk.writeMs = HUNG_MS;
      const { probes } = disk;

      await pass(4_500);
      expect([watch.isOverdue, watch.isStalled]).toEqual([true, false]);
      await pass(1_500);
      expect([watch.isStalled, disk.probes]).toEqual([true, probes + 1]);

      disk.writeMs = 1;
      await pass(HUNG_MS);
      expect([watch.isOverdue, changes]).toEqual([false, ['begun', 'over']]);
      await watch.close();
    });
    await fc.assert(property, { numRuns: 20 });
  });

  it('notices a write of the log that hangs, although probes would succeed', async () => {
    const { writes, watch } = watchDisk();
    writes.begin();
    await pass(5_000);
    expect(watch.isStalled).toBe(true);
  });

  it.each([
    [4_000, []],
    [6_000, ['begun']],
  ])('does not flap while every write takes %d ms', async (writeMs, expected) => {
    const { disk, changes } = watchDisk();
    disk.writeMs = writeMs;
    await pass(60_000);
    expect(changes).toEqual(expected);
  });

  it.each([4_000, 6_000])('keeps its users while every disk takes %d ms for a write', async (writeMs) => {
    const property = fc.asyncProperty(fc.nat(1_500), fc.nat(1_500), async (apartMs, healthyMs) => {
      const own = watchDisk();
      await pass(apartMs);
      const peer = watchDisk();
      own.watch.askPeers = () => Promise.resolve(peer.watch.isPrompt);
      await pass(healthyMs);

      own.disk.writeMs = peer.disk.writeMs = writeMs;
      for (let tick = 0; tick < 60; tick++) {
        await pass(500);
        expect(own.watch.shouldStepBack).toBe(false);
      }
      await Promise.all([own.watch.close(), peer.watch.close()]);
    });
    await fc.assert(property, { numRuns: 20 });
  });

  it.each([
    ['a peer has a prompt disk', true, 4_500],
    ['no peer has one, but the write never ends', false, 21_500],
  ])('sends its users away if %s', async (_when, hasPromptPeer, afterMs) => {
    const { disk, watch } = watchDisk();
    watch.askPeers = () => Promise.resolve(hasPromptPeer);
    await pass(1_000);
    disk.writeMs = HUNG_MS;
    await pass(afterMs);
    expect(watch.shouldStepBack).toBe(true);

    disk.writeMs = 1;
    await pass(HUNG_MS);
    expect(watch.shouldStepBack).toBe(false);
  });

  it('does not probe while the log is written', async () => {
    const { disk, writes } = watchDisk();
    for (let write = 0; write < 20; write += 1) {
      writes.begin()();
      await pass(400);
    }
    expect(disk.probes).toBe(0);
  });

  it('gives up work that waits for the disk, and starts none while it is stalled', async () => {
    const { writes, watch } = watchDisk();
    writes.begin();
    const work = vi.fn(() => new Promise(() => undefined));
    const outcome = watch.unlessStalled(work).catch((error: unknown) => error);
    await pass(5_000);

    expect(await outcome).toMatchObject({ code: 'stalled' });
    await expect(watch.unlessStalled(work)).rejects.toMatchObject({ code: 'stalled' });
    expect(work).toHaveBeenCalledOnce();
  });
});

describe('DiskProbe', () => {
  it('leaves no file behind, and treats an error as a response', async () => {
    const folder = temporaryFolder();
    for (const probe of [new DiskProbe(folder), new DiskProbe(`${folder}/missing`)]) {
      await probe.write();
      expect(readdirSync(folder)).toEqual([]);
      probe.close();
    }
  });
});
