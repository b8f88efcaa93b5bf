/*
 * Property tests of the room features that version 4 of the rules added, such as ranks (room operator,
 * member, banned).
 */

import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import { TIGHT_LIMITS } from '../random-log.ts';
import { Situations } from '../situations.ts';
import { expectSameAfterSnapshot } from './after-snapshot.ts';
import { withRanks } from './random-ranks.ts';
import { randomConversationLog, LOOSE_LIMITS, ModelCheckedChat, newestAnd } from './random-conversations.ts';

const randomRankLog = withRanks(randomConversationLog);

/** The commands that must succeed in some run, and the refusals that must occur. */
const COMMANDS = ['rank', 'room', 'invite', 'hand-on', 'notify', 'profile', 'welcome'];
const REFUSALS = ['not-an-operator', 'not-the-owner', 'room-full'];

describe.each(newestAnd(4))('ranks and room settings on version $version', ({ version, share }) => {
  it("match the reference model in results and in every user's view", async () => {
    const reached = new Situations();
    await reached.assert(
      fc.property(
        randomRankLog,
        fc.nat(60),
        fc.constantFrom(TIGHT_LIMITS, LOOSE_LIMITS),
        (steps, splitAt, limits) => {
          const run = new ModelCheckedChat(limits);
          run.upgradeTo(3);

          for (const [position, step] of steps.entries()) {
            if (position === splitAt) run.upgradeTo(version);
            run.play([step]);
            if (position % 8 === 0) run.checker.compareViews();
          }
          run.checker.compareViews();
          reached.addAll(run.checker.outcomes);
        },
      ),
      share(360),
      [...COMMANDS, ...REFUSALS],
    );
  });

  it('survive a snapshot, after which both replicas stay identical', async () => {
    await fc.assert(
      fc.property(randomRankLog, fc.nat(200), (steps, splitAt) => {
        const run = new ModelCheckedChat(LOOSE_LIMITS);
        run.upgradeTo(version);
        expectSameAfterSnapshot(run, steps, splitAt);
      }),
      { numRuns: share(30) },
    );
  });
});
