/*
 * The loop varies the step of the snapshot transfer at which the leader loses its data. The receiver's disk
 * writes are held back until after that.
 */

import { expect, it } from 'vitest';
import { startMemoryCluster, type TestNode } from './support/memory-cluster.ts';

it('the cluster recovers if a snapshot’s sender is wiped before the receiver has stored it', () => {
  for (let moment = 10; moment < 30; moment += 1) {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const lagging = cluster.nodes.find((node) => node !== leader)!;
    cluster.kill(lagging);
    const id = cluster.submit(leader, 'paid');
    expect(cluster.runTicks(200, () => leader.machine.results.has(id))).toBe(true);
    let hasSnapshot = false;
    leader.node.administer({ kind: 'take-snapshot' }, () => (hasSnapshot = true));
    expect(cluster.runTicks(50, () => hasSnapshot)).toBe(true);
    // Turn off `settle`, so that `start` does not run the whole transfer at once.
    const settle = cluster.settle.bind(cluster);
    cluster.settle = () => undefined;
    cluster.start(lagging);
    for (let n = 0; n < moment; n += 1) {
      if (n % 10 === 9) for (const { node } of cluster.running) node.tick();
      cluster.step();
    }
    const { pendingIo } = lagging;
    lagging.pendingIo = [];
    cluster.restart(leader, { kind: 'emptied' });
    for (let n = 0; n < 6; n += 1) cluster.step();
    lagging.pendingIo.push(...pendingIo);
    cluster.settle = settle;
    const isVoting = ({ node }: TestNode): boolean => node.status().standing === 'voting';
    const isHealthy = (): boolean =>
      cluster.leader !== undefined && cluster.isInSync && cluster.nodes.every(isVoting);
    expect(cluster.runTicks(600, isHealthy), `emptied at moment ${moment}`).toBe(true);
  }
});
