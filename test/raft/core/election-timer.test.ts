import { expect, it } from 'vitest';
import { drawRetryTimer, drawSuspicionTimer } from '../../../src/raft/core/election-timer.ts';
import { ELECTION_TICKS, optionsOf } from './support/server.ts';

it.each([
  ['pre-votes', drawRetryTimer],
  ['elections', drawSuspicionTimer],
])('the backoff after failed %s grows to the usual election timeout, and no further', (_, draw) => {
  const timeouts = [0, 10, 1_000].map((failures) => draw(optionsOf({}), failures).timeoutTicks);
  expect(timeouts).toEqual([2, ELECTION_TICKS, ELECTION_TICKS]);
});
