/*
 * A recording holds the inputs of one node's Raft core, in segments that can be replayed separately. A
 * schedule is a list of random numbers, each of which picks the next event in a simulated cluster, such as a
 * delivery, snapshot or membership change. Recordings of such schedules must replay to the same effects, and
 * the checker behind `conclave replay` must find every step legal.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { checkSteps } from '../../../src/cli/replay/check-steps.ts';
import { refusalsOf } from '../../../src/cli/replay/refusals.ts';
import { replayRecording } from '../../../src/cli/replay/replay-recording.ts';
import { buildDiagram } from '../../../src/cli/replay/diagram.ts';
import type { Recording } from '../../../src/raft/driver/flight-recorder.ts';
import { assertCovering } from '../../support/assert-covering.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { EVENT_KINDS, RandomSchedule } from '../core/support/random-schedule.ts';
import { n1, n2, n3, n4, n5 } from '../core/support/server.ts';

const choices = fc.array(fc.noBias(fc.nat(EVENT_KINDS * 1000)), {
  minLength: 600,
  maxLength: 2000,
  size: 'max',
});

it('replays and accepts recordings of random schedules, whole or one segment at a time', async () => {
  const seen = new Set<string>();
  const check = (eventChoices: readonly number[]): void => {
    // n1 to n3 are the voters, and n4 and n5 may join.
    const schedule = new RandomSchedule([n1, n2, n3], [n4, n5]);
    const recorders = () => schedule.cluster.ids.map((id) => schedule.cluster.core(id).recorder);
    for (const [step, choice] of eventChoices.entries()) {
      // Start a new segment now and then. The interval is arbitrary.
      if (step % 97 === 0) for (const recorder of recorders()) recorder.endSegment();
      schedule.play([choice]);
    }
    schedule.heal();

    // The recordings pass through JSON, as they do on their way to a file.
    const recordings = recorders().map(
      (recorder) => JSON.parse(JSON.stringify(recorder.recording(0))) as Recording,
    );
    const singleSegments = recordings.flatMap((recording) =>
      recording.segments.map((segment) => ({ ...recording, segments: [segment] })),
    );

    for (const recordingSet of [recordings, singleSegments]) {
      const replays = recordingSet.map(replayRecording);
      const judgement = checkSteps(replays);
      expect(replays.flatMap(({ divergences }) => divergences)).toEqual([]);
      expect(replays.filter(({ verdict }) => verdict !== 'verified')).toEqual([]);

      // `refusalsOf` gives the reasons for a denied vote that the replay shows. It must find none exactly
      // when the core granted the vote in the same step.
      for (const step of judgement.legal) {
        const { input, effects } = step;
        if (input.kind !== 'receive') continue;
        const { from, message } = input;
        if (message.kind !== 'pre-vote' && message.kind !== 'request-vote') continue;
        for (const effect of effects)
          if (effect.kind === 'send' && 'granted' in effect.message)
            expect(refusalsOf(step, from, message).length === 0).toBe(effect.message.granted);
      }

      expect(judgement.illegal.map(({ why }) => why)).toEqual([]);
      for (const { input } of judgement.legal) seen.add(input.kind);
      if (recordingSet === recordings && buildDiagram(replays, judgement) !== null) seen.add('diagram');
    }
  };

  // The schedules were not trivial: some took a snapshot, and some could be drawn as a diagram.
  await assertCovering(fc.property(choices, check), randomRuns(120), () => ({
    snapshot: seen.has('snapshot-taken'),
    diagram: seen.has('diagram'),
  }));
});
