/* Plays more scenarios than `random-faults.test.ts`, until the driver has been in each rare situation. */

import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import type { RaftEvent } from '../../../src/raft/driver/node-status.ts';
import { Situations } from '../../support/generated-runs.ts';
import { assertCovering } from '../../support/assert-covering.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { playRandomScenario } from './support/random-scenario.ts';

describe('a cluster with random process, network and disk faults', () => {
  it('applies every acknowledged command once through snapshots, readmissions and replacements', async () => {
    const situations = new Situations<RaftEvent['kind']>(
      'snapshot-sent',
      'snapshot-installed',
      'recovering',
      'readmitted',
      'member-added',
      'member-promoted',
      'member-removed',
    );

    const property = fc.property(fc.noBias(fc.nat()), (seed) => {
      const { cluster } = playRandomScenario(seed);
      for (const { kind } of cluster.nodes.flatMap(({ events }) => events)) situations.note(kind);
    });
    await assertCovering(property, randomRuns(360), situations.reached);
  });
});
