import { describe, expect, it } from 'vitest';
import { ClusterClock } from '../../../src/raft/driver/leader-intake.ts';
import { NodeLab, type LabNode } from './support/node-lab.ts';

const SILENCE_TICKS = 2_000;

const lastStamp = ({ node }: LabNode): number => node.core!.log.lastClusterTimeMs;

describe('cluster time', () => {
  it('counts a time in which nothing was written, also if another node leads then', () => {
    // Each look at the clock takes a millisecond, and every node looks once a tick.
    const lab = new NodeLab(3, { lookTakesMs: 1 });
    lab.connectAll();
    expect(lab.pass(400, () => lab.leader !== undefined)).toBe(true);
    const before = lab.leader!;
    const said = lab.submit(before, 'before');
    expect(lab.pass(200, () => before.notes.results.has(said))).toBe(true);
    const from = lastStamp(before);
    lab.pass(SILENCE_TICKS);
    expect(lastStamp(before)).toBe(from);
    before.node.transfer(null);
    expect(lab.pass(400, () => lab.leader !== undefined && lab.leader !== before)).toBe(true);
    const after = lab.leader!;
    const saidAfter = lab.submit(after, 'after');
    expect(lab.pass(200, () => after.notes.results.has(saidAfter))).toBe(true);
    expect(lastStamp(after) - from).toBeGreaterThanOrEqual(SILENCE_TICKS);
  });

  it('goes on from the newest stamp, and never falls', () => {
    const clock = new ClusterClock();
    clock.observe(1_000, 50);
    expect(clock.stamp(150)).toBe(1_100);
    // It was on its way for long: what was reckoned here is closer.
    clock.observe(1_050, 200);
    expect(clock.stamp(200)).toBe(1_150);
    clock.observe(9_000, 210);
    expect([clock.stamp(210), clock.stamp(100)]).toEqual([9_000, 9_000]);
  });
});
