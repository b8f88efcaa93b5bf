/* Sends requests with boundary values to a real node. `request-fuzzer.ts` says what is sent and checked. */

import { describe, expect, it } from 'vitest';
import { IRC } from './irc.ts';
import { LINES } from './lines.ts';
import { fuzzRequests, type Protocol } from './request-fuzzer.ts';
import { TIMEOUT_MS, runRounds } from './rounds.ts';
import { ROUTES } from './routes.ts';

describe('a node that gets boundary values', { timeout: TIMEOUT_MS }, () => {
  it.each([
    ['lines', LINES],
    ['IRC', IRC],
    ['routes', ROUTES],
  ] as const)(
    'replies without an exception, and restores its snapshot: %s',
    async (name, protocol: Protocol<unknown, unknown>) => {
      const { refused } = await runRounds(name, (random, tally) => fuzzRequests(protocol, random, tally));
      expect(refused).toBeGreaterThan(0);
    },
  );
});
