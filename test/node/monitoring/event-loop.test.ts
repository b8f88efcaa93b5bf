import { expect, it } from 'vitest';
import { EventLoopWatch } from '../../../src/node/monitoring/process-and-disk.ts';
import { until } from '../../support/until.ts';

it('a process that attended to nothing for a while knows it', async () => {
  const watch = new EventLoopWatch();
  watch.begin();
  await until('it has seen a pause', () => {
    for (const begun = performance.now(); performance.now() - begun < 100;);
    return watch.longestPauseMs >= 50;
  });
  expect(Number.isInteger(watch.longestPauseMs)).toBe(true);
});

it('a process that stood still knows it from its timer', () => {
  const watch = new EventLoopWatch();
  watch.begin();
  watch.measure(700);
  expect(watch.longestPauseMs).toBe(700);
});
