/*
 * Property tests of the features that version 5 of the rules added: write permissions, group conversations,
 * unread marks, stars and purges.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { applyStep, TIGHT_LIMITS } from '../random-log.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { checkConversations } from './conversation-invariants.ts';
import { withVersion5Commands } from './random-version-5.ts';
import { withRanks } from './random-ranks.ts';
import { randomMetadataLog, ModelCheckedChat } from './random-conversations.ts';

/** Limits that are high enough for other rules to decide most commands. */
const LOOSE_LIMITS = {
  ...TIGHT_LIMITS,
  accounts: 4,
  storedMessages: 60,
  mailboxMessages: 15,
  clientsPerAccount: 3,
  clientsWithoutAccount: 3,
  outstandingPerClient: 50,
};

const log = withVersion5Commands(withRanks(randomMetadataLog));

describe('version 5 features on random logs', () => {
  it('match the reference model across an upgrade from version 4', () => {
    fc.assert(
      fc.property(log, fc.nat(60), (steps, at) => {
        const run = new ModelCheckedChat(LOOSE_LIMITS, NEXT_RULES);
        run.upgradeTo(4);
        for (const [position, step] of steps.entries()) {
          if (position === at) run.upgradeToNewest();
          run.play([step]);
          if (position % 8 === 0) run.checker.compareViews();
        }
        run.checker.compareViews();
      }),
      { numRuns: randomRuns(25) },
    );
  });

  it('survive a snapshot, after which both replicas stay identical', () => {
    fc.assert(
      fc.property(log, fc.nat(300), (steps, at) => {
        const run = new ModelCheckedChat(LOOSE_LIMITS, NEXT_RULES);
        run.upgradeTo(5);
        run.play(steps.slice(0, at));
        const { machine } = run.chat;
        expect(machine.recomputeHash()).toBe(machine.stateHash());
        expect(recomputeBytes(machine.freeze())).toBe(machine.memoryUse().usedBytes);
        const other = run.chat.withMachine(copyOf(machine, NEXT_RULES));
        expect(other.machine.stateHash()).toBe(machine.stateHash());
        const before = run.steps.length;
        run.play(steps.slice(at));
        for (const step of run.steps.slice(before)) applyStep(other, step);
        expect(other.machine.stateHash()).toBe(machine.stateHash());
        expect(machine.recomputeHash()).toBe(machine.stateHash());
        checkConversations(other.machine, run.checker.model.state.conversations!.pins);
      }),
      { numRuns: randomRuns(15) },
    );
  });
});
