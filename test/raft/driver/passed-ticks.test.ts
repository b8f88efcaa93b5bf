import { describe, expect, it } from 'vitest';
import { PassedTicks } from '../../../src/raft/driver/passed-ticks.ts';
import { bornLab, LAB_SETTINGS, type LabNode, type NodeLab } from './support/node-lab.ts';

const TICK_MS = 10;

describe('a node that sleeps', () => {
  const asleep = (ticks: number): PassedTicks => {
    const passed = new PassedTicks(TICK_MS, 1_000);
    passed.plan(ticks);
    return passed;
  };

  it('counts what has passed when a message wakes it, and goes on from there', () => {
    const passed = asleep(8);
    expect(passed.nextMs).toBe(1_080);
    expect(passed.takeBeforeMessage(1_034)).toBe(3);
    expect(passed.takeBeforeMessage(1_039)).toBe(0);
    expect(passed.nextMs).toBe(1_080);
    expect(passed.takeDue(1_080)).toBe(5);
  });

  it('takes the tick that may decide something only after the messages that wait', () => {
    const passed = asleep(8);
    expect(passed.takeBeforeMessage(1_085)).toBe(7);
    expect(passed.takeBeforeMessage(1_085)).toBe(0);
    expect(passed.takeDue(1_085)).toBe(1);
  });

  it('does not take the time in which it stood still for the silence of others', () => {
    const passed = asleep(3);
    expect(passed.takeDue(9_000)).toBe(3);
    expect(passed.nextMs, 'the next tick is a whole one').toBe(9_010);
    passed.plan(3);
    expect(passed.takeBeforeMessage(20_000)).toBe(2);
    expect(passed.takeDue(20_000)).toBe(1);
  });

  it('counts a tick although its timer ran out a little early', () => {
    expect(asleep(5).takeDue(1_049.2)).toBe(5);
  });

  it('is told of each tick if it does not know how long one is', () => {
    const passed = new PassedTicks(undefined, 0);
    passed.plan(5);
    expect([passed.nextMs, passed.takeBeforeMessage(1_000), passed.takeDue(1_000)]).toEqual([null, 0, 1]);
  });
});

describe('an idle cluster', () => {
  const idle = (): { readonly lab: NodeLab; readonly leader: LabNode; readonly followers: LabNode[] } => {
    const lab = bornLab(3, { tickMs: TICK_MS });
    lab.sleep(1_000);
    const { leader } = lab;
    return { lab, leader: leader!, followers: lab.nodes.filter((node) => node !== leader) };
  };

  it('wakes for heartbeats and for nothing else', () => {
    const { lab, leader, followers } = idle();
    const woken = lab.sleep(2_000);
    expect(woken.get(leader.id)).toBe(2_000 / TICK_MS / LAB_SETTINGS.heartbeatTicks);
    for (const { id } of followers) expect(woken.get(id)).toBe(0);
    expect(lab.leader).toBe(leader);
  });

  it('tells everybody with the next tick what is committed, and is quiet again', () => {
    const { lab, leader, followers } = idle();
    lab.submit(leader, 'hello');
    lab.sleep(TICK_MS + 1);
    for (const { notes } of followers) expect(notes.bodies).toHaveLength(1);
    lab.sleep(50);
    expect(lab.sleep(1_000).get(followers[0]!.id)).toBe(0);
  });

  it('counts all time that passes, whatever wakes a node in between', () => {
    const settings = { ...LAB_SETTINGS, electionTicks: 30, heartbeatTicks: 5 };
    const lab = bornLab(3, { tickMs: TICK_MS, settings });
    lab.sleep(1_000);
    const core = lab.leader!.node.core!;
    const step = core.step.bind(core);
    let ticks = 0;
    core.step = (input) => {
      if (input.kind === 'tick') ticks += 1;
      return step(input);
    };
    for (let n = 0; n < 40; n += 1) {
      lab.submit(lab.leader!, 'hello');
      lab.sleep(85);
    }
    expect(ticks).toBeGreaterThan((0.97 * 40 * 85) / TICK_MS);
    expect(ticks).toBeLessThanOrEqual((40 * 85) / TICK_MS + 1);
  });

  it('elects another leader as soon as one that looks at every tick', () => {
    const { lab, leader } = idle();
    lab.kill(leader);
    const longestMs = 2 * LAB_SETTINGS.electionTicks * TICK_MS;
    // The second of two that ask at once waits for another timeout.
    lab.sleep(2 * longestMs, () => lab.leader !== undefined);
    expect(lab.leader).toBeDefined();
  });

  it('keeps its leader when all of it stood still for longer than any election timeout', () => {
    const { lab, leader } = idle();
    const { term } = leader.node.core!;
    for (let n = 0; n < 20; n += 1) {
      lab.sleep(1_000 + 7 * n, undefined, []);
      lab.sleep(35);
    }
    expect([lab.leader, leader.node.core?.term]).toEqual([leader, term]);
  });
});
