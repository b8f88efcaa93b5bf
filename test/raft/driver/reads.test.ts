import { describe, expect, it } from 'vitest';
import { startMemoryCluster, TEST_SETTINGS } from './support/memory-cluster.ts';

describe('a linearizable read', () => {
  it('times out on a follower that cannot catch up because its disk is full', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const full = cluster.nodes.find((member) => member !== leader)!;
    full.log.fill();
    const id = cluster.submit(leader, 'which the other one has no room for');
    expect(cluster.runTicks(50, () => leader.machine.results.has(id))).toBe(true);
    const read = full.node.read();
    cluster.runTicks(2 * TEST_SETTINGS.silenceTicks);
    expect(full.machine.safeReads).not.toContain(read);
    expect(full.machine.failedReads).toContain(read);
    expect(full.node.leader(), 'no leader change failed the read').toBe(leader.id);
  });
});
