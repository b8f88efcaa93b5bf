/* Property tests of replies, notices, reactions and pins. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { applyStep, TIGHT_LIMITS } from '../random-log.ts';
import { Situations } from '../situations.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { checkConversations } from './conversation-invariants.ts';
import { randomMetadataLog, ModelCheckedChat, newestAnd } from './random-conversations.ts';
import { expectEqual } from '../../support/expect-equal.ts';

/** Limits that are high enough for commands to succeed more often than under `TIGHT_LIMITS`. */
const LOOSE_LIMITS = { ...TIGHT_LIMITS, storedMessages: 60, mailboxMessages: 15, outstandingPerClient: 50 };

/** The commands that must succeed in some run, and the refusals that must occur. */
const COMMANDS = ['reply', 'notice', 'react', 'unreact', 'pin', 'unpin', 'file', 'edit', 'erase'];
const REFUSALS = ['file-sent', 'file-too-large', 'not-your-message'];

describe.each(newestAnd(6))(
  'replies, notices, reactions and pins on random logs of rules version $version',
  ({ version, share }) => {
    it("match the reference model in results and in every user's view", async () => {
      const reached = new Situations();
      await reached.assert(
        fc.property(
          randomMetadataLog,
          fc.nat(30),
          fc.constantFrom(TIGHT_LIMITS, LOOSE_LIMITS),
          (log, splitAt, limits) => {
            const run = new ModelCheckedChat(limits);
            run.play(log.slice(0, splitAt));
            run.upgradeTo(version);
            // Comparing every user's view is slow, so do it only every 16 steps.
            for (const [position, step] of log.slice(splitAt).entries()) {
              run.play([step]);
              if (position % 16 === 0) run.checker.compareViews();
            }
            run.checker.compareViews();
            reached.addAll(run.checker.outcomes);
          },
        ),
        share(480),
        [...COMMANDS, ...REFUSALS],
      );
    });

    it('survive a snapshot, after which both replicas stay identical', async () => {
      await fc.assert(
        fc.property(randomMetadataLog, fc.nat(200), (log, splitAt) => {
          const run = new ModelCheckedChat(LOOSE_LIMITS);
          run.upgradeTo(version);
          run.play(log.slice(0, splitAt));

          const { machine } = run.chat;
          const restored = run.chat.withMachine(copyOf(machine, NEXT_RULES));

          const stepsBeforeSnapshot = run.steps.length;
          for (const step of log.slice(splitAt)) {
            run.play([step]);
            expectEqual(machine.recomputeHash(), machine.stateHash());
          }

          for (const step of run.steps.slice(stepsBeforeSnapshot)) applyStep(restored, step);
          expect(restored.machine.stateHash()).toBe(machine.stateHash());
          expect(restored.machine.memoryUse()).toEqual(machine.memoryUse());
          expect(recomputeBytes(machine.freeze())).toBe(machine.memoryUse().usedBytes);
          checkConversations(restored.machine, run.checker.model.state.conversations!.pins);
        }),
        { numRuns: share(120) },
      );
    });
  },
);
