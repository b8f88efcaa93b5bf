/*
 * One account cannot stall a node. Whatever it has stored, the work between two yields (a "turn") stays below
 * a fixed bound, and the total grows at most as N log N.
 *
 * A scenario describes how the account, eve, floods a chat. A worker thread builds that chat at size N and at
 * 10 N, and counts the steps of every request. A violation is a request that breaks a bound. `CAPPED` lists
 * the known exceptions: requests whose one turn grows with the chat until a configured limit stops it.
 *
 * Some chats are in memory, and some have a history file. The mix of floods is the chat's "shape". One
 * webhook serves the account's first 50 rooms. The account and a bystander then send the queries and call the
 * views, before and after one more flood. The queries `list`, `push-key` and `upload` are left out, because
 * the transport answers them. In some chats, one of the two finally sends every command. A new query,
 * command, or method of `ConversationViews` does not compile until the test lists it.
 *
 * The test compiles a step counter into every function and loop of `src`, so it also sees loops that charge
 * nothing to `base/work.ts`. A request fails in these cases:
 * - One of its turns exceeds a fixed bound, or grows by more than half, both from N to 10 N and from 2 N to
 *   20 N. A flat copy of a list of IDs is allowed, because it is very fast.
 * - Its total grows faster than N log N, both from N to 10 N and from 2 N to 20 N. The second comparison
 *   rules out linear work whose lines are cheaper in the smallest chat.
 * - It blocks on the disk, although it could yield while the data loads.
 * - A loop that grows with the chat charges nothing to `base/work.ts`. The request then can't know when to
 *   yield.
 * - Its result or the state's hash changes with `budgets.turn`, the length of a turn. Yielding must not
 *   affect the outcome.
 *
 * A webhook's longest post and its edits have larger bounds, because one command must store all 160 kB. The
 * same commands with short texts have the usual bounds.
 *
 * If a request breaks a bound, the failure names it, both counts, and the shape. To fix it, yield with
 * `Turn`, or build the list with `views/in-steps.ts`.
 *
 * CI generates chats until every place, flood, text and bystander has occurred. The deep run tries at least
 * 105. `draining-views.test.ts` checks that code that serves clients never runs a view of unbounded size
 * without pausing.
 */

import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { IS_DEEP } from '../../support/test-depth.ts';
import { CAPPED } from './capped-requests.ts';
import { compareSizes, expectNone, isListedIn } from './compare-sizes.ts';
import { MeteredWorker } from './metered-worker.ts';
import { scenarios, variedScenarios, withEveryIngredient, type Scenario } from './scenarios.ts';
import { FIXED_SEED } from '../../support/seed.ts';

const SCENARIOS = withEveryIngredient(
  variedScenarios(
    IS_DEEP ? { inOneRoom: 45, direct: 10, anywhere: 45 } : { inOneRoom: 2, direct: 1, anywhere: 1 },
    FIXED_SEED,
  ),
  FIXED_SEED,
);

/**
 * More work than a request does in a small chat. It is finite, because a search adds a whole turn to the
 * thread's count of work, and every later turn would then be over at once.
 */
const LONG_TURN = 10_000_000;

let worker: MeteredWorker;
beforeAll(async () => {
  worker = await MeteredWorker.start();
});
afterAll(() => worker.stop());

describe('in a chat that one account has flooded', () => {
  it('every command, query and view has bounded turns and at most N log N work, or is listed', async () => {
    const isFair = fc.property(scenarios, async (scenario) => {
      const all = await compareSizes(worker, scenario);
      const unlisted = all.filter((violation) => !CAPPED.some((entry) => isListedIn(entry, violation)));
      expectNone(unlisted, scenario);
    });

    // fast-check plays the fixed scenarios first. The deep run adds five generated ones.
    const examples = SCENARIOS.map((scenario): [Scenario] => [scenario]);
    const numRuns = examples.length + (IS_DEEP ? 5 : 0);
    // A run takes most of a second, which is too long for shrinking.
    await fc.assert(isFair, {
      examples,
      numRuns,
      seed: FIXED_SEED,
      endOnFailure: true,
      plugins: [fc.defaultReporter({ includeErrorInReport: true })],
    });
  });

  it('no result, cursor or state hash depends on the length of a turn', async () => {
    const turns = fc.constantFrom(1, 3, 50, 1_000);
    const isIndependent = fc.property(scenarios, turns, async (scenario, turn) => {
      const results = async (budget: number): Promise<readonly string[]> => {
        const all = await worker.measure({ scenario, size: 40, turn: budget, wantsResults: true });
        return all.map(({ name, detail, when, result }) => `${name} ${detail} ${when}: ${result}`);
      };
      expect(await results(turn)).toEqual(await results(LONG_TURN));
    });

    await fc.assert(isIndependent, { numRuns: IS_DEEP ? 30 : 1, seed: FIXED_SEED, endOnFailure: true });
  });
});

describe.each(CAPPED)('the entry for $requests.0 in the list of capped requests', (entry) => {
  it('has a row in docs/testing.md', () => {
    const manual = readFileSync(new URL('../../../docs/testing.md', import.meta.url), 'utf8');
    const firstTwoCells = (row: string): string[] =>
      row
        .split('|')
        .slice(1, 3)
        .map((cell) => cell.trim());
    const rows = manual.split('\n').map(firstTwoCells);

    const quoted = (names: readonly string[]) => names.map((name) => `\`${name}\``).join(', ');
    const requests = entry.requests.map((name) => name.replace(/^(command|view) /, ''));
    expect(rows).toContainEqual([quoted(requests), quoted(entry.limits)]);
  });
});
