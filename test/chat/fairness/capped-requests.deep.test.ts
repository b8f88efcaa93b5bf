/* `CAPPED` excuses requests from the bound on a turn. It must excuse no more than needed. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Violation } from './bounds.ts';
import { CAPPED, withLimits } from './capped-requests.ts';
import { compareSizes, expectNone, isListedIn } from './compare-sizes.ts';
import { MeteredWorker } from './metered-worker.ts';
import { variedScenarios, type Scenario } from './scenarios.ts';

/** In these, `remove`, `administer`, `unbring` and `end-sign-in` exceed the bound, which is rare. */
const RARE: readonly Scenario[] = [
  {
    shape: {
      place: 'one room',
      floods: [{ action: 'invitations and bans', text: 'mentions of the crowd' }],
      bystander: 'blocks eve',
    },
    later: { action: 'blocks', text: 'long' },
    storage: 'memory',
    sender: 'eve',
    seed: 423_245_297,
  },
  {
    shape: {
      place: 'one direct conversation',
      floods: [{ action: 'messages', text: 'long' }],
      bystander: 'is banned',
    },
    later: { action: 'followed threads', text: '@here' },
    storage: 'a history file',
    sender: 'eve',
    seed: 940_834_823,
  },
  {
    shape: {
      place: 'direct conversations',
      floods: [
        { action: 'stars and levels', text: '@here' },
        { action: 'a crowd that writes to both', text: 'mentions' },
      ],
      bystander: 'blocks eve',
    },
    later: { action: 'files', text: 'false mentions' },
    storage: 'a history file',
    sender: 'bob',
    seed: 684_042_066,
  },
  {
    shape: {
      place: 'many rooms',
      floods: [
        { action: 'messages', text: 'false mentions' },
        { action: 'comments', text: 'mentions of the crowd' },
      ],
      bystander: 'is a guest',
    },
    later: { action: 'blocks', text: 'false mentions' },
    storage: 'memory',
    sender: 'eve',
    seed: 689_105_098,
  },
];

/** The seed is fixed, because these scenarios are examples: each listed request exceeds the bound in one. */
const SCENARIOS = [...variedScenarios({ inOneRoom: 45, direct: 10, anywhere: 45 }, 1), ...RARE];

let worker: MeteredWorker;
beforeAll(async () => {
  worker = await MeteredWorker.start();
});
afterAll(() => worker.stop());

const measured = new Map<Scenario, readonly Violation[]>();

/** The violations of a scenario in which no limit is in eve's way. */
async function violationsOf(scenario: Scenario): Promise<readonly Violation[]> {
  if (!measured.has(scenario)) measured.set(scenario, await compareSizes(worker, scenario));
  return measured.get(scenario)!;
}

describe.each(CAPPED)('the entry for $requests.0 in the list of capped requests', (entry) => {
  /** The scenarios in which the entry is needed, those with the most of its requests first. */
  async function scenariosThatNeedIt() {
    const found: { scenario: Scenario; names: ReadonlySet<string> }[] = [];
    for (const scenario of SCENARIOS) {
      const listed = (await violationsOf(scenario)).filter((violation) => isListedIn(entry, violation));
      if (listed.length > 0) found.push({ scenario, names: new Set(listed.map(({ name }) => name)) });
    }
    return found.toSorted((a, b) => b.names.size - a.names.size);
  }

  it('has no request that stays within the bound', async () => {
    const exceeding = new Set((await scenariosThatNeedIt()).flatMap(({ names }) => [...names]));
    expect([...exceeding].toSorted()).toEqual(entry.requests.toSorted());
  });

  it('names limits that stop the growth', async () => {
    const found = await scenariosThatNeedIt();
    expect(found.length, 'scenarios that need the entry').toBeGreaterThan(0);

    for (const { scenario } of found.slice(0, 5)) {
      const left = await compareSizes(worker, scenario, {
        only: entry.requests,
        ...withLimits(entry.limits),
      });
      expectNone(
        left.filter((violation) => isListedIn(entry, violation)),
        scenario,
      );
    }
  });
});
