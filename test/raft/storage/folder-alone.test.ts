import { describe, expect, it } from 'vitest';
import { IdentityError, LogDamagedError, LogSuspectError } from '../../../src/raft/storage/stores.ts';
import { expectNothingDeleted, FolderLab, lastOf, memberFolder } from './folder-lab.ts';
import { SimPowerCut } from '../../../src/raft/testing/sim-disk.ts';
import { becomeAnother, cutLastBatch, flipInTheMiddle, loseTheLog, type Harm } from './harms.ts';
import { batchOf, entryOf, votes } from './log-lab.ts';

describe('a folder that nobody else could bring back', () => {
  const alone = (harm: Harm): FolderLab => {
    const lab = memberFolder();
    lab.othersConfigured = false;
    harm(lab);
    return lab;
  };

  it.each([
    ['damaged', flipInTheMiddle, LogDamagedError],
    ['lost', loseTheLog, IdentityError],
    ['foreign', becomeAnother, IdentityError],
  ] as const)('refuses when it is %s, and changes nothing', (_kind, harm, error) => {
    const lab = alone(harm);
    const before = lab.everyByte();
    expect(() => lab.open()).toThrow(error);
    expect(() => lab.open()).toThrow(/Nothing was changed|nothing was changed/);
    expect(lab.everyByte()).toEqual(before);
  });

  it('opens when its end is suspect, says so, and stays the server that it is', () => {
    const lab = memberFolder();
    const { folderId } = lab.folder;
    lab.othersConfigured = false;
    cutLastBatch(lab);
    expect(lab.open().doubt).toMatchObject({
      kind: 'suspect',
      what: expect.stringContaining('continues without the lost entries'),
    });
    expect([lastOf(lab.folder), lab.folder.folderId]).toEqual([7, folderId]);
  });

  it('never comes to a term again whose end it has lost, whenever the power fails', () => {
    for (let steps = 0; steps <= 9; steps += 1) {
      const lab = memberFolder();
      lab.othersConfigured = false;
      lab.append(batchOf({ hardState: votes(7, 'n1'), entries: [entryOf(9, 7)] }));
      cutLastBatch(lab);
      lab.open();
      for (let step = 0; step < steps; step += 1) lab.disk.completeNext();
      lab.disk.crash(() => false);
      expect(lab.open().recovered.hardState.term, `cut after ${steps} steps`).toBe(7);
    }
  });
});

describe('whether there are others to repair a folder', () => {
  const knowing = (...voters: readonly string[]): FolderLab => {
    const lab = memberFolder();
    lab.folder.rememberVoters(voters);
    return lab;
  };

  it('is what is noted of who votes, not what the configuration says', () => {
    const grown = knowing('n1', 'n2', 'n3');
    grown.othersConfigured = false;
    flipInTheMiddle(grown);
    const before = grown.everyByte();
    expect(grown.open().doubt?.kind).toBe('damaged');
    expectNothingDeleted(before, grown);
    const shrunk = knowing('n1');
    flipInTheMiddle(shrunk);
    expect(() => shrunk.open()).toThrow(LogDamagedError);
  });

  it('is what the configuration says where nobody has noted who votes', () => {
    const lab = memberFolder();
    loseTheLog(lab);
    lab.othersConfigured = false;
    expect(() => lab.open()).toThrow(IdentityError);
    lab.othersConfigured = true;
    expect(lab.open().doubt?.kind).toBe('lost');
  });

  it('is not so with one other only, which is no majority: the folder stays as it is', () => {
    const lab = knowing('n1', 'n2');
    cutLastBatch(lab);
    const before = lab.everyByte();
    expect(() => lab.open()).toThrow(LogSuspectError);
    expect(() => lab.open()).toThrow(/conclave recover/);
    expect(lab.everyByte()).toEqual(before);
  });
});

describe('a folder that held a cluster, of which nobody can say whose it was', () => {
  it('is remembered to have: no cluster is founded with it', () => {
    const lab = memberFolder();
    expect(lab.folder.forgotCluster).toBe(false);
    becomeAnother(lab);
    expect(lab.open().forgotCluster).toBe(true);
    lab.disk.completeAll();
    expect(lab.open().forgotCluster, 'at the next start, too').toBe(true);
  });

  it.each([
    ['spoiled', (lab: FolderLab) => lab.flip('identity.json', 3)],
    ['gone', (lab: FolderLab) => lab.disk.destroy('identity.json')],
  ] as const)('is remembered if its identity is %s, whenever the power fails', (_what, harm) => {
    for (let call = 1; ; call += 1) {
      const lab = memberFolder();
      harm(lab);
      lab.disk.cutPowerAt(call, () => false);
      let isCut = false;
      try {
        lab.open();
      } catch (error) {
        expect(error).toBeInstanceOf(SimPowerCut);
        isCut = true;
        lab.disk.crash(() => false);
      }
      lab.disk.noPowerCut();
      expect(lab.open(), `cut at call ${call}`).toMatchObject({ forgotCluster: true });
      if (!isCut) {
        expect(call).toBeGreaterThan(4);
        return;
      }
    }
  });

  it('is none if it was only begun with: a machine that was copied before its first start founds with the others', () => {
    const lab = new FolderLab();
    lab.open();
    lab.disk.completeAll();
    becomeAnother(lab);
    expect([lab.open().forgotCluster, lab.folder.doubt?.kind]).toEqual([false, 'foreign']);
    lab.disk.completeAll();
    lab.nodeId = 'n3';
    expect(lab.open().forgotCluster, 'copied once more').toBe(false);
  });
});
