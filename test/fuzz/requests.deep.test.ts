/*
 * Sends requests with boundary values to a real node. `request-fuzzer.ts` says what is sent and checked.
 *
 * The requests come from the declarations of the protocol, IRC and the routes. Visitors, users, guests and
 * operators send them over TCP, WebSocket and HTTP. A new command or route is fuzzed automatically. If the
 * node never accepts it, the test fails and asks for a valid example. A field that names a host must use a
 * `{mock…}` slot, which the fuzzer never changes.
 *
 * `FUZZ_MINUTES` continues with further seeds, and prints the number of inputs. A seed repeats the fuzzer's
 * choices, but not the node's random IDs or times.
 */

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
