/*
 * A damaged data folder normally gets a new ID, and its peers refill it. These tests cover the cases in which
 * there are too few peers for that. `doubt` is the folder's report that it may have lost acknowledged data.
 *
 * `othersConfigured = false` configures n1 alone, instead of n1 to n3. `cutLastBatch` zeroes the end of the
 * last segment, and `flipBitMidLog` corrupts the second one.
 */

import { describe, expect, it } from 'vitest';
import { IdentityError, LogDamagedError, LogSuspectError } from '../../../src/raft/storage/stores.ts';
import { expectNothingDeleted, FolderFixture, lastRecoveredIndex, memberFolder } from './folder-fixture.ts';
import { SimPowerCut } from '../../../src/raft/testing/sim-disk.ts';
import { openAsOtherNode, cutLastBatch, flipBitMidLog, deleteLog, type Damage } from './folder-damage.ts';
import { batchOf, entryOf, hardStateOf } from './log-fixture.ts';

describe('the damaged data folder of a single-node cluster', () => {
  const damagedSingleNodeFolder = (damage: Damage): FolderFixture => {
    const fixture = memberFolder();
    fixture.othersConfigured = false;
    damage(fixture);
    return fixture;
  };

  it.each([
    ['damaged', flipBitMidLog, LogDamagedError],
    ['lost', deleteLog, IdentityError],
    ['foreign', openAsOtherNode, IdentityError],
  ] as const)('fails to open, and stays unchanged, when it is %s', (_kind, damage, error) => {
    const fixture = damagedSingleNodeFolder(damage);
    const before = fixture.fileContents();
    expect(() => fixture.open()).toThrow(error);
    expect(() => fixture.open()).toThrow(/Nothing was changed|nothing was changed/);
    expect(fixture.fileContents()).toEqual(before);
  });

  it('opens with the same folder ID, and reports the loss, if only the last batch is gone', () => {
    const fixture = memberFolder();
    const { folderId } = fixture.folder;
    fixture.othersConfigured = false;
    cutLastBatch(fixture);
    expect(fixture.open().doubt).toMatchObject({
      kind: 'suspect',
      what: expect.stringContaining('continues without the lost entries'),
    });
    expect([lastRecoveredIndex(fixture.folder), fixture.folder.folderId]).toEqual([7, folderId]);
  });

  it('never reuses the term of a lost batch, whenever the power fails', () => {
    for (let steps = 0; steps <= 9; steps += 1) {
      const fixture = memberFolder();
      fixture.othersConfigured = false;
      fixture.append(batchOf({ hardState: hardStateOf(7, 'n1'), entries: [entryOf(9, 7)] }));
      cutLastBatch(fixture);
      // This start finds that the batch of term 7 is lost. The power fails while it repairs the folder.
      fixture.open();
      for (let step = 0; step < steps; step += 1) fixture.disk.completeNext();
      fixture.disk.crash(() => false);
      expect(fixture.open().recovered.hardState.term, `cut after ${steps} steps`).toBe(7);
    }
  });
});

describe('the check for peers that can repair a data folder', () => {
  const folderWithVoters = (...voters: readonly string[]): FolderFixture => {
    const fixture = memberFolder();
    fixture.folder.rememberVoters(voters);
    return fixture;
  };

  it('uses the recorded voters instead of the configuration', () => {
    // Three voters are recorded, but only this node is configured.
    const grown = folderWithVoters('n1', 'n2', 'n3');
    grown.othersConfigured = false;
    flipBitMidLog(grown);
    const before = grown.fileContents();
    expect(grown.open().doubt?.kind).toBe('damaged');
    expectNothingDeleted(before, grown);

    // Only this node is recorded, but three nodes are configured.
    const shrunk = folderWithVoters('n1');
    flipBitMidLog(shrunk);
    expect(() => shrunk.open()).toThrow(LogDamagedError);
  });

  it('uses the configuration if no voters were recorded', () => {
    const fixture = memberFolder();
    deleteLog(fixture);
    fixture.othersConfigured = false;
    expect(() => fixture.open()).toThrow(IdentityError);
    fixture.othersConfigured = true;
    expect(fixture.open().doubt?.kind).toBe('lost');
  });

  it('fails with a single peer, which is no majority, and leaves the folder unchanged', () => {
    const fixture = folderWithVoters('n1', 'n2');
    cutLastBatch(fixture);
    const before = fixture.fileContents();
    expect(() => fixture.open()).toThrow(LogSuspectError);
    expect(() => fixture.open()).toThrow(/conclave recover/);
    expect(fixture.fileContents()).toEqual(before);
  });
});

describe('forgotCluster, which stops a folder of unknown origin from bootstrapping a cluster', () => {
  it('is set, and stays set, when a member’s folder is opened by another node', () => {
    const fixture = memberFolder();
    expect(fixture.folder.forgotCluster).toBe(false);
    openAsOtherNode(fixture);
    expect(fixture.open().forgotCluster).toBe(true);
    fixture.disk.completeAll();
    expect(fixture.open().forgotCluster, 'at the next start, too').toBe(true);
  });

  it.each([
    ['corrupt', (fixture: FolderFixture) => fixture.flip('identity.json', 3)],
    ['missing', (fixture: FolderFixture) => fixture.disk.destroy('identity.json')],
  ] as const)('is set if identity.json is %s, whenever the power fails', (_what, damage) => {
    // Cuts the power one disk call later in each round, until opening finishes before the cut.
    for (let call = 1; ; call += 1) {
      const fixture = memberFolder();
      damage(fixture);
      fixture.disk.cutPowerAt(call, () => false);
      let isCut = false;
      try {
        fixture.open();
      } catch (error) {
        expect(error).toBeInstanceOf(SimPowerCut);
        isCut = true;
        fixture.disk.crash(() => false);
      }

      fixture.disk.noPowerCut();
      expect(fixture.open(), `cut at call ${call}`).toMatchObject({ forgotCluster: true });
      if (!isCut) {
        // Several rounds were really interrupted.
        expect(call).toBeGreaterThan(4);
        return;
      }
    }
  });

  it('is not set for a folder that was copied before it joined a cluster', () => {
    const fixture = new FolderFixture();
    fixture.open();
    fixture.disk.completeAll();
    openAsOtherNode(fixture);
    expect([fixture.open().forgotCluster, fixture.folder.doubt?.kind]).toEqual([false, 'foreign']);

    fixture.disk.completeAll();
    fixture.nodeId = 'n3';
    expect(fixture.open().forgotCluster, 'copied once more').toBe(false);
  });
});
