/*
 * Property tests of the features that version 5 of the rules added: write permissions, group conversations,
 * unread marks, stars and purges.
 */

import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import { Situations } from '../situations.ts';
import { expectSameAfterSnapshot } from './after-snapshot.ts';
import { withGroupsAndMarks } from './random-groups-and-marks.ts';
import { withRanks } from './random-ranks.ts';
import { randomMetadataLog, LOOSE_LIMITS, ModelCheckedChat, newestAnd } from './random-conversations.ts';

const randomLog = withGroupsAndMarks(withRanks(randomMetadataLog));

/** The commands that must succeed in some run, and the refusals that must occur. */
const COMMANDS = ['talk', 'star', 'unread', 'unsay', 'answer', 'room', 'limit-chat'];
const REFUSALS = ['talk-stays', 'talk-of-two', 'limit-in-use'];

describe.each(newestAnd(5))('group conversations and marks on version $version', ({ version, share }) => {
  it('match the reference model across an upgrade from version 4', async () => {
    const reached = new Situations();
    await reached.assert(
      fc.property(randomLog, fc.nat(60), (steps, splitAt) => {
        const run = new ModelCheckedChat(LOOSE_LIMITS);
        run.upgradeTo(4);

        for (const [position, step] of steps.entries()) {
          if (position === splitAt) run.upgradeTo(version);
          run.play([step]);
          if (position % 8 === 0) run.checker.compareViews();
        }

        run.checker.compareViews();
        reached.addAll(run.checker.outcomes);
      }),
      share(180),
      [...COMMANDS, ...REFUSALS],
    );
  });

  it('survive a snapshot, after which both replicas stay identical', async () => {
    await fc.assert(
      fc.property(randomLog, fc.nat(300), (steps, splitAt) => {
        const run = new ModelCheckedChat(LOOSE_LIMITS);
        run.upgradeTo(version);
        expectSameAfterSnapshot(run, steps, splitAt);
      }),
      { numRuns: share(15) },
    );
  });
});
