/*
 * `Turns` schedules a callback on the event loop, and merges repeated requests. One run of the callback is a
 * turn.
 */

import { setImmediate as nextImmediate } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { Turns } from '../../../src/raft/runtime/ticks-and-turns.ts';

function countingTurns(): { readonly turns: Turns; readonly count: () => number } {
  let count = 0;
  const turns = new Turns(() => {
    count += 1;
  });
  return { turns, count: () => count };
}

describe('Turns', () => {
  it('runs one asynchronous turn for several calls of schedule()', async () => {
    const { turns, count } = countingTurns();
    turns.schedule();
    turns.schedule();
    expect(count()).toBe(0);
    await nextImmediate();
    expect(count()).toBe(1);
    await nextImmediate();
    expect(count()).toBe(1);
  });

  it('runs a scheduled turn synchronously on runNow(), and not again afterwards', async () => {
    const { turns, count } = countingTurns();
    turns.schedule();
    turns.runNow();
    expect(count()).toBe(1);
    await nextImmediate();
    expect(count()).toBe(1);
    turns.runNow();
    expect(count()).toBe(1);
  });

  it('lets a turn schedule the next one', async () => {
    const runs: string[] = [];
    const turns: Turns = new Turns(() => {
      runs.push('turn');
      if (runs.length < 3) turns.schedule();
    });
    turns.schedule();
    turns.runNow();
    await nextImmediate();
    await nextImmediate();
    expect(runs).toHaveLength(3);
  });

  it('yields to the event loop before a turn that the previous turn scheduled', async () => {
    let count = 0;
    const turns: Turns = new Turns(() => {
      count += 1;
      if (count === 1) turns.schedule();
    });
    turns.schedule();
    turns.runNow();
    turns.runNow();
    expect(count).toBe(1);
    await nextImmediate();
    expect(count).toBe(2);
  });

  it('runs one delayed turn for several calls of scheduleLater()', async () => {
    const { turns, count } = countingTurns();
    turns.scheduleLater();
    turns.scheduleLater();
    await nextImmediate();
    expect(count()).toBeLessThanOrEqual(1);

    // After the delayed turn and one ordinary turn, there has been no third.
    while (count() === 0) await nextImmediate();
    turns.schedule();
    await nextImmediate();
    expect(count()).toBe(2);
  });

  it('cancels the timer of scheduleLater() on an earlier turn or on stop()', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const { turns, count } = countingTurns();
    turns.scheduleLater();
    turns.schedule();
    turns.runNow();
    expect(count()).toBe(1);
    expect(vi.getTimerCount()).toBe(0);

    turns.scheduleLater();
    turns.stop();
    expect(vi.getTimerCount()).toBe(0);
    turns.scheduleLater();
    expect(vi.getTimerCount()).toBe(0);
    vi.useRealTimers();
    await nextImmediate();
    expect(count()).toBe(1);
  });

  it('runs no turns after stop()', async () => {
    const { turns, count } = countingTurns();
    turns.schedule();
    turns.stop();
    turns.schedule();
    turns.runNow();
    await nextImmediate();
    expect(count()).toBe(0);
  });
});
