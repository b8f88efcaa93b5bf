import { describe, expect, it } from 'vitest';
import { bornLab, LAB_SETTINGS } from './support/node-lab.ts';

describe('a linearizable read', () => {
  it('times out on a follower that cannot catch up because its disk is full', () => {
    const cluster = bornLab(3);
    const leader = cluster.leader!;
    const full = cluster.nodes.find((one) => one !== leader)!;
    full.log.fill();
    const id = cluster.submit(leader, 'which the other one has no room for');
    expect(cluster.pass(50, () => leader.notes.results.has(id))).toBe(true);
    const read = full.node.read();
    cluster.pass(2 * LAB_SETTINGS.silenceTicks);
    expect(full.notes.safe).not.toContain(read);
    expect(full.notes.failed).toContain(read);
    expect(full.node.leader(), 'nothing else ended it').toBe(leader.id);
  });
});
