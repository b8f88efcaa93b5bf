/* A requested snapshot covers everything that the node had applied at the request. */

import { describe, expect, it } from 'vitest';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type MemoryCluster,
  type TestNode,
} from './support/memory-cluster.ts';

/** Requests a snapshot. The returned list gets the index of the newest snapshot once the request is done. */
function request({ node }: TestNode): readonly (number | undefined)[] {
  const covered: (number | undefined)[] = [];
  node.administer({ kind: 'take-snapshot' }, ({ kind }) => {
    if (kind === 'done') covered.push(node.status().snapshot?.index);
  });
  return covered;
}

/**
 * Lets the node work until it waits for its disk. While `autoCompleteDisks` is off, only `completeDisk`
 * finishes the pending disk operations, so a snapshot stays unfinished.
 */
function runTurns(cluster: MemoryCluster, member: TestNode): void {
  while (cluster.turn(member));
}

describe('a requested snapshot', () => {
  it('is not the running one, if commands were applied since that began', () => {
    const cluster = startMemoryCluster(1);
    const member = cluster.at(0);
    cluster.autoCompleteDisks = false;
    const first = request(member);
    cluster.settle();
    const frozenAt = member.node.status().appliedIndex;

    // One more command is applied while the first request is still unanswered.
    cluster.submit(member, 'acknowledged while the snapshot is written');
    runTurns(cluster, member);
    cluster.completeDisk(member);
    runTurns(cluster, member);
    const { appliedIndex } = member.node.status();
    expect([appliedIndex, first]).toEqual([frozenAt + 1, []]);

    const second = request(member);
    runTurns(cluster, member);
    cluster.autoCompleteDisks = true;
    cluster.settle();
    expect([first, second]).toEqual([[frozenAt], [appliedIndex]]);
  });

  it("is abandoned or refused once the leader's snapshot is arriving", () => {
    const snapshots = { ...TEST_SETTINGS.snapshots, chunkBytes: 100, trailingBytes: 1 << 20 };
    const cluster = startMemoryCluster(3, { settings: { ...TEST_SETTINGS, snapshots } });
    const leader = cluster.leader!;
    const follower = cluster.nodes.find((member) => member !== leader)!;
    const steps: string[] = [];
    const ask = () => follower.node.administer({ kind: 'take-snapshot' }, ({ kind }) => steps.push(kind));
    const write = () => void steps.push('write');
    follower.snapshots.write = () => ({ add: write, finish: write, abandon: () => steps.push('abandon') });
    ask();

    cluster.shouldDeliver = ({ to }) => to !== follower.id;
    cluster.submit(leader, 'missed');
    cluster.runTicks(5);
    leader.node.administer({ kind: 'take-snapshot', dropLogUpTo: 1_000 }, () => undefined);
    cluster.settle();

    // Only the first chunk arrives.
    cluster.shouldDeliver = ({ to }) => to !== follower.id || follower.snapshots.receptions === 0;
    expect(cluster.runTicks(50, () => follower.snapshots.receptions > 0)).toBe(true);
    ask();
    cluster.settle();
    expect(steps).toEqual(['write', 'abandon', 'refused', 'refused']);

    cluster.shouldDeliver = () => true;
    expect(cluster.runTicks(100, () => cluster.isInSync)).toBe(true);
  });

  it('is the running one, if nothing was applied since that began', () => {
    const cluster = startMemoryCluster(1);
    const member = cluster.at(0);
    cluster.autoCompleteDisks = false;
    request(member);
    cluster.settle();

    const second = request(member);
    cluster.settle();
    cluster.autoCompleteDisks = true;
    cluster.settle();
    expect(second).toEqual([member.node.status().appliedIndex]);
    expect(member.events.filter(({ kind }) => kind === 'snapshot-taken')).toHaveLength(1);
  });

  it('covers an entry that was partly applied at the request', () => {
    const cluster = startMemoryCluster(1, { settings: { ...TEST_SETTINGS, splitsEntries: true } });
    const member = cluster.at(0);
    // Each command takes 3 ms, so the 60 commands of one entry need several turns.
    const apply = member.machine.apply.bind(member.machine);
    member.machine.apply = (command) => {
      cluster.advanceClock(3);
      return apply(command);
    };

    cluster.autoCompleteDisks = false;
    const first = request(member);
    cluster.settle();

    for (let n = 0; n < 60; n += 1) cluster.submit(member, `command ${n}`);
    runTurns(cluster, member);
    cluster.completeDisk(member);
    while (!member.node.isMidEntry && cluster.turn(member));
    expect([member.node.isMidEntry, first]).toEqual([true, []]);
    const partlyApplied = member.node.status().appliedIndex + 1;

    const second = request(member);
    runTurns(cluster, member);
    cluster.autoCompleteDisks = true;
    cluster.settle();
    expect(second[0]).toBeGreaterThanOrEqual(partlyApplied);
  });
});
