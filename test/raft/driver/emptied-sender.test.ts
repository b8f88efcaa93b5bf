/*
 * The loop varies the step of the snapshot transfer at which the leader loses its data. The receiver's disk
 * writes are held back until after that.
 */

import { expect, it } from 'vitest';
import { bornLab, type LabNode } from './support/node-lab.ts';

it('the cluster recovers if a snapshot’s sender is wiped before the receiver has stored it', () => {
  for (let moment = 10; moment < 30; moment += 1) {
    const cluster = bornLab(3);
    const leader = cluster.leader!;
    const lagging = cluster.nodes.find((node) => node !== leader)!;
    cluster.kill(lagging);
    const id = cluster.submit(leader, 'paid');
    expect(cluster.pass(200, () => leader.notes.results.has(id))).toBe(true);
    let taken = false;
    leader.node.administer({ kind: 'take-snapshot' }, () => (taken = true));
    expect(cluster.pass(50, () => taken)).toBe(true);
    const settle = cluster.settle.bind(cluster);
    cluster.settle = () => undefined;
    cluster.start(lagging);
    for (let n = 0; n < moment; n += 1) {
      if (n % 10 === 9) for (const { node } of cluster.running) node.tick();
      cluster.move();
    }
    const { pendingIo } = lagging;
    lagging.pendingIo = [];
    cluster.restart(leader, { kind: 'emptied' });
    for (let n = 0; n < 6; n += 1) cluster.move();
    lagging.pendingIo.push(...pendingIo);
    cluster.settle = settle;
    const isVoting = ({ node }: LabNode): boolean => node.snapshot().standing === 'voting';
    const isHealthy = (): boolean =>
      cluster.leader !== undefined && cluster.isSettled && cluster.nodes.every(isVoting);
    expect(cluster.pass(600, isHealthy), `emptied at moment ${moment}`).toBe(true);
  }
});
