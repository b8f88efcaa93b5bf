/* How the conversions of posts share the event loop. The clock advances only in their steps. */

import { describe, expect, it, onTestFinished } from 'vitest';
import { messageText } from '../../../src/transport/webhooks/webhook-text.ts';
import { inTurns } from '../../../src/transport/webhooks/webhook-turns.ts';

/** Runs `count` conversions of three steps at once, and returns the iteration in which each step ran. */
async function iterationsOfSteps(count: number, stepMs: number): Promise<readonly number[]> {
  let iteration = 0;
  let immediate = setImmediate(function advance() {
    iteration += 1;
    immediate = setImmediate(advance);
  });
  onTestFinished(() => clearImmediate(immediate));

  const iterations: number[] = [];
  let nowMs = 0;
  function* steps() {
    for (let step = 0; step < 3; step += 1) {
      iterations.push(iteration);
      nowMs += stepMs;
      yield;
    }
  }
  await Promise.all(Array.from({ length: count }, () => inTurns(steps(), () => nowMs)));
  return iterations;
}

describe('the conversion of a post', () => {
  it('does not wait if it is quick', async () => {
    expect(await iterationsOfSteps(2, 0.1)).toEqual([0, 0, 0, 0, 0, 0]);
  });

  it('gets an iteration of its own for each further slow step, also beside other conversions', async () => {
    const further = (await iterationsOfSteps(4, 20)).slice(4);
    expect(further).toHaveLength(8);
    expect(new Set([0, ...further]).size).toBe(9);
  });

  it('can wait after each line that it reads, and after each pass over the text', () => {
    expect([...messageText('', { text: 'hi' }, () => false)]).toHaveLength(10);
  });
});
