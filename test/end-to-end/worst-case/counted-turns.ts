/*
 * Measures the turns of a process in counted work (`src/base/work.ts`). Here, a turn is one callback of the
 * event loop, with the promises and ticks that follow it.
 *
 * The transports end a turn by the clock. So within a turn, `performance.now` advances only by counted work,
 * and a slow machine does as much in a turn as a fast one.
 */

import { createHook, executionAsyncResource } from 'node:async_hooks';
import { appendFileSync } from 'node:fs';
import { workDone } from '../../../src/base/work.ts';

/** At this rate, `budgets.turn` takes about as long as a transport's time budget. */
const UNITS_PER_MS = 1_000;
const NOTED_FROM_UNITS = 1_000;
/** The types of callbacks that run before the event loop continues. */
const CONTINUATIONS = new Set(['PROMISE', 'TickObject', 'Microtask']);

export interface Clock {
  /** How many times as fast as real time `performance.now` advances between turns. */
  speed: number;
}

/** Appends the work of each turn to the file, once the next turn begins. It cannot be undone. */
export function countTurns(file: string): Clock {
  const clock = { speed: 1 };
  const realNowMs = performance.now.bind(performance);
  let began = { atMs: realNowMs(), realMs: realNowMs(), work: workDone() };
  performance.now = () => began.atMs + (workDone() - began.work) / UNITS_PER_MS;

  function beginTurn(): void {
    const units = Math.round(workDone() - began.work);
    if (units >= NOTED_FROM_UNITS) appendFileSync(file, `${units}\n`);
    const realMs = realNowMs();
    // The clock makes up for the real time that has passed, and never runs backwards.
    const atMs = Math.max(performance.now(), began.atMs + clock.speed * (realMs - began.realMs));
    began = { atMs, realMs, work: workDone() };
  }

  const continuations = new WeakSet<object>();
  let depth = 0;
  createHook({
    init(_id, type, _trigger, resource) {
      if (CONTINUATIONS.has(type)) continuations.add(resource);
    },
    before() {
      if (depth === 0 && !continuations.has(executionAsyncResource())) beginTurn();
      depth += 1;
    },
    after() {
      // The callback that enables the hook has no `before`.
      depth = Math.max(0, depth - 1);
    },
  }).enable();
  return clock;
}
