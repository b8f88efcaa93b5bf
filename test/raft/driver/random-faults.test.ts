/* A few scenarios with random faults. `random-faults.ci.test.ts` plays more of them. */

import { afterAll, describe, expect, it } from 'vitest';
import { withSizes } from '../../../src/base/fixed-size.ts';
import { seedsOfRuns } from '../../support/generated-runs.ts';
import { playRandomScenario } from './support/random-scenario.ts';

describe('a cluster with random process, network and disk faults', () => {
  // Without acknowledged commands, nothing could be missing. An unlucky seed may have none, so the check is
  // on the total, and asks for only one command per run.
  const total = { runs: 0, acknowledged: 0 };
  afterAll(() => {
    expect(total.acknowledged, 'acknowledged commands').toBeGreaterThanOrEqual(total.runs);
  });

  it.each(seedsOfRuns(12))('applies every acknowledged command exactly once (seed %i)', (seed) => {
    const scenario = withSizes('small', () => playRandomScenario(seed));
    total.runs += 1;
    total.acknowledged += scenario.acknowledged.size;
  });

  it('is spared a second disk loss while only the leader has the promotion that repairs the first', () => {
    expect(() => playRandomScenario(161855230)).not.toThrow();
  });
});
