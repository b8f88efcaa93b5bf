/*
 * An idle node does not wake for every tick. It sleeps until the next tick that matters, and `PassedTicks`
 * counts the ticks that have elapsed meanwhile. `plan(n)` sets the wake-up time (`nextMs`) n ticks ahead.
 * `takeBeforeMessage(nowMs)` and `takeDue(nowMs)` return the ticks to process when a message arrives and when
 * the timer fires. The clock starts at 1,000 ms.
 * `cluster.sleep(ms, until, awakeNodes)` advances the clock, and returns how often each node was woken.
 */

import { describe, expect, it } from 'vitest';
import { PassedTicks } from '../../../src/raft/driver/passed-ticks.ts';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

const TICK_MS = 10;

describe('PassedTicks', () => {
  const sleepingFor = (ticks: number): PassedTicks => {
    const passed = new PassedTicks(TICK_MS, 1_000);
    passed.plan(ticks);
    return passed;
  };

  it('counts the elapsed ticks when a message arrives, and keeps its wake-up time', () => {
    const passed = sleepingFor(8);
    expect(passed.nextMs).toBe(1_080);

    // Three ticks of 10 ms have passed by 1,034 ms, and no more by 1,039. The timer gets the other five.
    expect(passed.takeBeforeMessage(1_034)).toBe(3);
    expect(passed.takeBeforeMessage(1_039)).toBe(0);
    expect(passed.nextMs).toBe(1_080);
    expect(passed.takeDue(1_080)).toBe(5);
  });

  it('withholds the last planned tick until waiting messages are processed', () => {
    const passed = sleepingFor(8);
    expect(passed.takeBeforeMessage(1_085)).toBe(7);
    expect(passed.takeBeforeMessage(1_085)).toBe(0);
    expect(passed.takeDue(1_085)).toBe(1);
  });

  it('counts no more than the planned ticks after the process was paused', () => {
    const passed = sleepingFor(3);
    expect(passed.takeDue(9_000)).toBe(3);
    expect(passed.nextMs, 'the next tick has its full length').toBe(9_010);

    // After another pause, a message comes first. It gets all planned ticks but the last.
    passed.plan(3);
    expect(passed.takeBeforeMessage(20_000)).toBe(2);
    expect(passed.takeDue(20_000)).toBe(1);
  });

  it('counts a tick whose timer fired slightly early', () => {
    expect(sleepingFor(5).takeDue(1_049.2)).toBe(5);
  });

  it('counts one tick per call if the tick length is unknown', () => {
    const passed = new PassedTicks(undefined, 0);
    passed.plan(5);
    expect([passed.nextMs, passed.takeBeforeMessage(1_000), passed.takeDue(1_000)]).toEqual([null, 0, 1]);
  });
});

describe('an idle cluster', () => {
  const startIdleCluster = (): {
    readonly cluster: MemoryCluster;
    readonly leader: TestNode;
    readonly followers: TestNode[];
  } => {
    const cluster = startMemoryCluster(3, { tickMs: TICK_MS });
    cluster.sleep(1_000);
    const { leader } = cluster;
    return { cluster, leader: leader!, followers: cluster.nodes.filter((node) => node !== leader) };
  };

  it('wakes only the leader, and only for heartbeats', () => {
    const { cluster, leader, followers } = startIdleCluster();
    const woken = cluster.sleep(2_000);
    expect(woken.get(leader.id)).toBe(2_000 / TICK_MS / TEST_SETTINGS.heartbeatTicks);
    for (const { id } of followers) expect(woken.get(id)).toBe(0);
    expect(cluster.leader).toBe(leader);
  });

  it('sends a new commit index on the next tick, and then goes idle again', () => {
    const { cluster, leader, followers } = startIdleCluster();
    cluster.submit(leader, 'hello');
    cluster.sleep(TICK_MS + 1);
    for (const { machine } of followers) expect(machine.bodies).toHaveLength(1);
    cluster.sleep(50);
    expect(cluster.sleep(1_000).get(followers[0]!.id)).toBe(0);
  });

  it('loses no ticks when commands wake a node between them', () => {
    const settings = { ...TEST_SETTINGS, electionTicks: 30, heartbeatTicks: 5 };
    const cluster = startMemoryCluster(3, { tickMs: TICK_MS, settings });
    cluster.sleep(1_000);

    // Count the ticks that reach the leader's core.
    const core = cluster.leader!.node.core!;
    const step = core.step.bind(core);
    let ticks = 0;
    core.step = (input) => {
      if (input.kind === 'tick') ticks += 1;
      return step(input);
    };

    // 85 ms is not a whole number of ticks, so every second command arrives in the middle of one.
    for (let n = 0; n < 40; n += 1) {
      cluster.submit(cluster.leader!, 'hello');
      cluster.sleep(85);
    }

    // At least 97% of the ticks in 40 sleeps of 85 ms.
    expect(ticks).toBeGreaterThan((0.97 * 40 * 85) / TICK_MS);
    expect(ticks).toBeLessThanOrEqual((40 * 85) / TICK_MS + 1);
  });

  it('elects a new leader within two of the longest election timeouts after the leader dies', () => {
    const { cluster, leader } = startIdleCluster();
    cluster.kill(leader);
    const longestMs = 2 * TEST_SETTINGS.electionTicks * TICK_MS;
    // Allow for a second timeout, in case of a split vote.
    cluster.sleep(2 * longestMs, () => cluster.leader !== undefined);
    expect(cluster.leader).toBeDefined();
  });

  it('keeps its leader when all nodes are paused for longer than an election timeout', () => {
    const { cluster, leader } = startIdleCluster();
    const { term } = leader.node.core!;

    // With no node awake, `sleep` is a pause. Each is ten election timeouts or more, and the 7 ms vary where
    // in a tick it ends.
    for (let n = 0; n < 20; n += 1) {
      cluster.sleep(1_000 + 7 * n, undefined, []);
      cluster.sleep(35);
    }
    expect([cluster.leader, leader.node.core?.term]).toEqual([leader, term]);
  });
});
