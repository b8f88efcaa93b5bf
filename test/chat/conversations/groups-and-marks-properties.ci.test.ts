/*
 * Property tests of the features that version 5 of the rules added: write permissions, group conversations,
 * unread marks, stars and purges.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { applyStep, TIGHT_LIMITS } from '../random-log.ts';
import { Situations } from '../situations.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { checkConversations } from './conversation-invariants.ts';
import { withGroupsAndMarks } from './random-groups-and-marks.ts';
import { withRanks } from './random-ranks.ts';
import { randomMetadataLog, ModelCheckedChat, newestAnd } from './random-conversations.ts';

/** Limits that are high enough for commands to succeed more often than under `TIGHT_LIMITS`. */
const LOOSE_LIMITS = {
  ...TIGHT_LIMITS,
  accounts: 4,
  storedMessages: 60,
  mailboxMessages: 15,
  clientsPerAccount: 3,
  clientsWithoutAccount: 3,
  outstandingPerClient: 50,
};

const randomLog = withGroupsAndMarks(withRanks(randomMetadataLog));

/** The commands that must succeed in some run, and the refusals that must occur. */
const COMMANDS = ['talk', 'star', 'unread', 'unsay', 'answer', 'room', 'limit-chat'];
const REFUSALS = ['talk-stays', 'talk-of-two', 'limit-in-use'];

describe.each(newestAnd(5))('group conversations and marks on version $version', ({ version, share }) => {
  it('match the reference model across an upgrade from version 4', () => {
    const reached = new Situations();
    reached.assert(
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

  it('survive a snapshot, after which both replicas stay identical', () => {
    fc.assert(
      fc.property(randomLog, fc.nat(300), (steps, splitAt) => {
        const run = new ModelCheckedChat(LOOSE_LIMITS);
        run.upgradeTo(version);
        run.play(steps.slice(0, splitAt));
        const { machine } = run.chat;
        expect(machine.recomputeHash()).toBe(machine.stateHash());
        expect(recomputeBytes(machine.freeze())).toBe(machine.memoryUse().usedBytes);

        const restored = run.chat.withMachine(copyOf(machine, NEXT_RULES));
        expect(restored.machine.stateHash()).toBe(machine.stateHash());

        const stepsBeforeSnapshot = run.steps.length;
        run.play(steps.slice(splitAt));

        for (const step of run.steps.slice(stepsBeforeSnapshot)) applyStep(restored, step);
        expect(restored.machine.stateHash()).toBe(machine.stateHash());
        expect(machine.recomputeHash()).toBe(machine.stateHash());
        checkConversations(restored.machine, run.checker.model.state.conversations!.pins);
      }),
      { numRuns: share(15) },
    );
  });
});
