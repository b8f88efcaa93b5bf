import { expect, it } from 'vitest';
import { EventLoopWatch } from '../../../src/node/monitoring/process-and-disk.ts';
import { until } from '../../support/until.ts';

it('EventLoopWatch detects a blocked event loop', async () => {
  const watch = new EventLoopWatch();
  watch.begin();
  await until('the watch has detected a pause', () => {
    // Block the event loop for 100 ms.
    for (const begun = performance.now(); performance.now() - begun < 100;);
    return watch.longestPauseMs >= 50;
  });
  expect(Number.isInteger(watch.longestPauseMs)).toBe(true);
});

it('EventLoopWatch records a pause that is passed to measure()', () => {
  const watch = new EventLoopWatch();
  watch.begin();
  watch.measure(700);
  expect(watch.longestPauseMs).toBe(700);
});
