import { describe, expect, it } from 'vitest';
import { encodeFrame } from '../../../src/raft/driver/frames.ts';
import { encodeCommandBatch } from '../../../src/raft/driver/command-batch.ts';
import type { SnapshotReader } from '../../../src/raft/storage/stores.ts';
import { addressesOf, bornLab, LAB_SETTINGS, type LabNode, type NodeLab } from './support/node-lab.ts';

/** One that never comes to an end. */
const ENDLESS: SnapshotReader = { next: () => undefined, close: () => undefined };

/** Starts a follower again: it loads its snapshot for ever. */
function startLoading(lab: NodeLab, follower: LabNode): void {
  follower.node.administer({ kind: 'take-snapshot' }, () => undefined);
  lab.pass(5);
  follower.snapshots.read = () => ENDLESS;
  lab.restart(follower);
  lab.pass(20);
}

/** A cluster of which one follower has started again, and loads its snapshot for ever. */
function loadingFollower(): { lab: NodeLab; leader: LabNode; loading: LabNode } {
  const lab = bornLab(3);
  const leader = lab.leader!;
  const loading = lab.nodes.find((one) => one !== leader)!;
  lab.submit(leader, 'before');
  lab.pass(5);
  startLoading(lab, loading);
  return { lab, leader, loading };
}

describe('a node that is still loading its snapshot', () => {
  it('passes leadership on if it gets it: it could take nothing in', () => {
    const { lab, leader, loading } = loadingFollower();
    leader.node.transfer(loading.id);
    expect(lab.pass(50, () => lab.leader === loading)).toBe(true);
    const other = lab.nodes.find((one) => one !== leader && one !== loading)!;
    const id = lab.submit(other, 'meanwhile');
    expect(lab.pass(4 * LAB_SETTINGS.electionTicks, () => other.notes.results.has(id))).toBe(true);
    expect(lab.leader).not.toBe(loading);
  });

  it.each([0, 1, 2])(
    'transfers leadership to the node that sends a command, not to another that loads (ready: %i)',
    (place) => {
      const lab = bornLab(3);
      const ready = lab.nodes[place]!;
      lab.submit(ready, 'before');
      lab.leader!.node.transfer(ready.id);
      expect(lab.pass(100, () => lab.leader === ready && lab.isSettled)).toBe(true);
      const loading = lab.nodes.filter((one) => one !== ready);
      for (const one of loading) startLoading(lab, one);
      for (const one of loading) {
        ready.node.transfer(one.id);
        expect(lab.pass(50, () => lab.leader === one)).toBe(true);
        const { term } = one.node.snapshot();
        const id = lab.submit(ready, 'meanwhile');
        expect(lab.pass(2 * LAB_SETTINGS.electionTicks, () => ready.notes.results.has(id))).toBe(true);
        expect(ready.node.snapshot()).toMatchObject({ role: 'leader', term: term + 1 });
      }
    },
  );

  it('transfers leadership to an idle voter if only a learner sends a command', () => {
    const { lab, leader, loading } = loadingFollower();
    const learner = lab.join('n4');
    const member = { ...addressesOf(learner.id), folderId: null };
    leader.node.administer({ kind: 'add-member', member, voter: false }, () => undefined);
    expect(lab.pass(200, () => learner.node.snapshot().incarnation !== null)).toBe(true);
    leader.node.transfer(loading.id);
    expect(lab.pass(50, () => lab.leader === loading)).toBe(true);
    const id = lab.submit(learner, 'meanwhile');
    expect(lab.pass(4 * LAB_SETTINGS.electionTicks, () => learner.notes.results.has(id))).toBe(true);
  });

  it('does not transfer leadership to a node that is stopping', () => {
    const { lab, leader, loading } = loadingFollower();
    leader.node.transfer(loading.id);
    expect(lab.pass(50, () => lab.leader === loading)).toBe(true);
    const { term } = loading.node.snapshot();
    leader.node.stop();
    lab.pass(3 * LAB_SETTINGS.electionTicks);
    expect(loading.node.snapshot()).toMatchObject({ role: 'leader', term });
  });

  it.each([0, 1, 2])(
    'transfers leadership in membership order if nodes send commands but cannot lead (ready: %i)',
    (place) => {
      const lab = bornLab(3);
      const ready = lab.nodes[place]!;
      lab.leader!.node.transfer(ready.id);
      expect(lab.pass(100, () => lab.leader === ready && lab.isSettled)).toBe(true);
      const loading = lab.nodes.filter((one) => one !== ready);
      for (const one of loading) startLoading(lab, one);
      ready.node.transfer(loading[0]!.id);
      expect(lab.pass(50, () => lab.leader === loading[0])).toBe(true);
      // Nodes that are far behind with applying send commands like these.
      const allSend = (): void => {
        for (const { id } of lab.nodes) {
          const frame = encodeFrame({ kind: 'commands', batch: encodeCommandBatch(id, 0, 1, 0, []) });
          for (const to of loading) if (to.id !== id) lab.receive(to, id, frame);
        }
      };
      expect(lab.pass(8 * LAB_SETTINGS.electionTicks, () => (allSend(), lab.leader === ready))).toBe(true);
    },
  );
});
