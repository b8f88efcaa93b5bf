/*
 * Property tests that append to a log on a simulated disk, and interrupt it at random. A `kill` ends only the
 * process; a `crash` is a power failure, which also loses unsynced data.
 *
 * The step 'mark' writes the marker that records how far the log is durable, and 'complete' finishes one
 * pending disk operation.
 * `fixture.open()` simulates a process start. `fixture.states` holds the expected log at the start and after
 * each batch. `disk.crash(keep)` is a power failure, and `disk.kill(keep)` ends only the process; `keep`
 * selects the unsynced sectors that survive.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/raft/core/random.ts';
import { contentsOf, LogFixture } from './log-fixture.ts';
import { randomRuns } from '../../support/test-depth.ts';

type Interruption = 'kill' | 'crash';
type Step = 'append' | 'mark' | 'complete';

/** One run of the process, from opening the log until it is interrupted. */
interface ProcessRun {
  readonly steps: readonly Step[];
  readonly interruption: Interruption;
  /** Each sector whose write was unfinished survives with a probability of `survivors` in 8. */
  readonly survivors: number;
}

interface Scenario {
  readonly seed: number;
  readonly processRuns: readonly ProcessRun[];
  readonly maxPayload: number;
}

const step = fc.constantFrom<Step[]>('append', 'mark', 'complete', 'complete', 'complete', 'complete');
const anyScenario = (interruptions: fc.Arbitrary<Interruption>): fc.Arbitrary<Scenario> =>
  fc.record({
    seed: fc.nat(),
    maxPayload: fc.constantFrom(40, 700, 6000),
    processRuns: fc.array(
      fc.record({
        steps: fc.array(step, { maxLength: 60 }),
        interruption: interruptions,
        survivors: fc.nat({ max: 8 }),
      }),
      { minLength: 1, maxLength: 6 },
    ),
  });

/**
 * Plays a scenario. After each restart, the log must contain every acknowledged batch, and nothing that was
 * never written.
 */
function play({ seed, processRuns, maxPayload }: Scenario): void {
  const random = seededRandom(seed);
  const fixture = new LogFixture(8192, seed);
  fixture.open();
  for (const { steps, interruption, survivors } of processRuns) {
    for (const step of steps) {
      if (step === 'append') fixture.append(fixture.randomBatch(random, maxPayload));
      else if (step === 'mark') fixture.store.markEnd();
      else if (fixture.disk.pending.length > 0)
        fixture.disk.complete(random.below(fixture.disk.pending.length));
    }

    // Opening replaces `fixture.states`, whose first element is then the recovered log.
    const { states, acknowledged } = fixture;
    fixture.disk[interruption](() => random.below(8) < survivors);
    fixture.open();
    expect(states.slice(acknowledged), 'the log is at or after the last acknowledged batch').toContainEqual(
      fixture.states[0],
    );
    expect(fixture.failures).toEqual([]);
  }
}

describe('log recovery after a killed process', () => {
  it('restores every acknowledged batch, after any number of kills at any moment', () => {
    fc.assert(fc.property(anyScenario(fc.constant('kill')), play), { numRuns: randomRuns(400) });
  });
});

describe('log recovery after a power failure', () => {
  it('restores every acknowledged batch, whichever unsynced sectors survive', () => {
    fc.assert(fc.property(anyScenario(fc.constantFrom<Interruption[]>('kill', 'crash')), play), {
      numRuns: randomRuns(1_000),
    });
  });

  it('keeps entries recovered after a kill, even if the power fails right after the restart', () => {
    fc.assert(
      fc.property(anyScenario(fc.constant('kill')), (scenario) => {
        const random = seededRandom(scenario.seed);
        const fixture = new LogFixture(8192, scenario.seed);
        fixture.open();
        for (const { steps } of scenario.processRuns) {
          for (const step of steps) {
            if (step === 'append') fixture.append(fixture.randomBatch(random, scenario.maxPayload));
            else if (step === 'mark') fixture.store.markEnd();
            else fixture.disk.completeNext();
          }

          fixture.disk.kill(() => true);
          const found = contentsOf(fixture.open());
          fixture.disk.crash(() => false);
          expect(contentsOf(fixture.open())).toEqual(found);
        }
      }),
      { numRuns: randomRuns(200) },
    );
  });
});
