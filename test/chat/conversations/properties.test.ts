import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { applyStep, TIGHT_LIMITS } from '../random-log.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { checkConversations } from './conversation-invariants.ts';
import { randomConversationLog, ModelCheckedChat } from './random-conversations.ts';

/** Remove `endOnFailure` to shrink a failing log, which may take minutes. */
const RUNS = { numRuns: randomRuns(100), endOnFailure: true };

/** Limits that are high enough for other rules to decide most commands. */
const LOOSE_LIMITS = {
  ...TIGHT_LIMITS,
  storedMessages: 60,
  mailboxMessages: 15,
  clientsPerAccount: 3,
  clientsWithoutAccount: 3,
  outstandingPerClient: 50,
};

/** The property that a replica restored from a snapshot in mid-log ends in the same state as the original. */
const snapshotProperty = (version: number) =>
  fc.property(randomConversationLog, fc.nat(40), fc.nat(200), (log, upgradeAt, at) => {
    const run = new ModelCheckedChat();
    run.play(log.slice(0, upgradeAt));
    run.upgradeTo(version);
    run.play(log.slice(upgradeAt, upgradeAt + at));
    const other = run.chat.withMachine(copyOf(run.chat.machine, RULES));
    expect(other.machine.stateHash()).toBe(run.chat.machine.stateHash());
    const before = run.steps.length;
    run.play(log.slice(upgradeAt + at));
    for (const step of run.steps.slice(before)) applyStep(other, step);
    expect(other.machine.stateHash()).toBe(run.chat.machine.stateHash());
    expect(other.machine.memoryUse()).toEqual(run.chat.machine.memoryUse());
    checkConversations(other.machine);
  });

describe('conversations on random logs', () => {
  it("match the reference model in results and in every user's view", () => {
    fc.assert(
      fc.property(
        randomConversationLog,
        fc.nat(40),
        fc.nat(80),
        fc.constantFrom(TIGHT_LIMITS, LOOSE_LIMITS),
        (log, at, later, limits) => {
          const run = new ModelCheckedChat(limits);
          run.play(log.slice(0, at));
          run.upgradeTo(2);
          for (const [position, step] of log.slice(at).entries()) {
            if (position === later) run.upgradeToVersion3();
            run.play([step]);
            if (position % 8 === 0) run.checker.compareViews();
          }
          run.checker.compareViews();
        },
      ),
      { ...RUNS, numRuns: randomRuns(200) },
    );
  });

  it('keep their invariants, state hash and size', () => {
    fc.assert(
      fc.property(randomConversationLog, fc.nat(40), fc.constantFrom(5, 6), (log, at, version) => {
        const run = new ModelCheckedChat();
        run.play(log.slice(0, at));
        run.upgradeTo(version);
        const { machine } = run.chat;
        for (const step of log.slice(at)) {
          run.play([step]);
          expect(machine.recomputeHash()).toBe(machine.stateHash());
        }
        checkConversations(machine);
        expect(recomputeBytes(machine.freeze())).toBe(machine.memoryUse().usedBytes);
      }),
      RUNS,
    );
  });

  it.each([5, 6])(
    'survive a snapshot under version %i, after which both replicas stay identical',
    (version) => {
      fc.assert(snapshotProperty(version), RUNS);
    },
  );

  it('do not return messages that a device received to the mailbox (regression seed)', () => {
    fc.assert(snapshotProperty(5), { seed: 885503483, path: '79', endOnFailure: true });
  });
});
