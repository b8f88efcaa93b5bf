/*
 * Property tests of the room features that version 4 of the rules added, such as ranks (room operator,
 * member, banned).
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { applyStep, TIGHT_LIMITS } from '../random-log.ts';
import { Situations } from '../situations.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { checkConversations } from './conversation-invariants.ts';
import { withRanks } from './random-ranks.ts';
import { randomConversationLog, ModelCheckedChat, newestAnd } from './random-conversations.ts';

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

const randomRankLog = withRanks(randomConversationLog);

/** The commands that must succeed in some run, and the refusals that must occur. */
const COMMANDS = ['rank', 'room', 'invite', 'hand-on', 'notify', 'profile', 'welcome'];
const REFUSALS = ['not-an-operator', 'not-the-owner', 'room-full'];

describe.each(newestAnd(4))('ranks and room settings on version $version', ({ version, share }) => {
  it("match the reference model in results and in every user's view", () => {
    const reached = new Situations();
    reached.assert(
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

  it('survive a snapshot, after which both replicas stay identical', () => {
    fc.assert(
      fc.property(randomRankLog, fc.nat(200), (steps, splitAt) => {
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
        checkConversations(restored.machine);
      }),
      { numRuns: share(30) },
    );
  });
});
