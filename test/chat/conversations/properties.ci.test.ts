/* Property tests of conversations. Conversations exist from version 2 of the rules on. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { TIGHT_LIMITS } from '../random-log.ts';
import { Situations } from '../situations.ts';
import { expectSameAfterSnapshot } from './after-snapshot.ts';
import { checkConversations } from './conversation-invariants.ts';
import { randomConversationLog, ModelCheckedChat, newestAnd } from './random-conversations.ts';
import { expectEqual } from '../../support/expect-equal.ts';

/** Remove `endOnFailure` to shrink a failing log, which may take minutes. */
const withoutShrinking = (numRuns: number) => ({ numRuns, endOnFailure: true });

/** Limits that are high enough for commands to succeed more often than under `TIGHT_LIMITS`. */
const LOOSE_LIMITS = {
  ...TIGHT_LIMITS,
  storedMessages: 60,
  mailboxMessages: 15,
  clientsPerAccount: 3,
  clientsWithoutAccount: 3,
  outstandingPerClient: 50,
};

const small = fc.integer({ min: 1, max: 4 });
/** Limits that replace the earlier ones during a run, so that existing data exceeds them. */
const conversationLimits = fc.record({
  rooms: small,
  roomMembers: small,
  roomsOfAccount: small,
  blocked: small,
  historyLines: fc.integer({ min: 1, max: 12 }),
  historyDays: small,
});

/** The property that a replica restored from a snapshot in mid-log ends in the same state as the original. */
const snapshotProperty = (version: number) =>
  fc.property(randomConversationLog, fc.nat(40), fc.nat(200), (log, upgradeAt, stepsUntilSnapshot) => {
    const run = new ModelCheckedChat();
    run.play(log.slice(0, upgradeAt));
    run.upgradeTo(version);
    expectSameAfterSnapshot(run, log.slice(upgradeAt), stepsUntilSnapshot);
  });

/** The commands that must succeed in some run, and the refusals that must occur. */
const COMMANDS = [
  'found',
  'join',
  'leave',
  'topic',
  'send',
  'edit',
  'erase',
  'read',
  'block',
  'unblock',
  'delete',
];
const REFUSALS = ['too-many-rooms', 'room-full', 'rooms-owned', 'unread-in-all'];

describe('conversations on random logs', () => {
  it.each(newestAnd(3))('match the reference model on version $version', async ({ version, share }) => {
    const reached = new Situations();
    await reached.assert(
      fc.property(
        randomConversationLog,
        fc.nat(40),
        fc.nat(80),
        fc.constantFrom(TIGHT_LIMITS, LOOSE_LIMITS),
        fc.iterator(conversationLimits, { minLength: Infinity }),
        (log, upgradeAt, secondUpgradeAt, limits, laterLimits) => {
          const run = new ModelCheckedChat(limits);
          run.play(log.slice(0, upgradeAt));
          run.upgradeTo(2);

          for (const [position, step] of log.slice(upgradeAt).entries()) {
            // `secondUpgradeAt` counts from the upgrade to version 2.
            if (position === secondUpgradeAt) run.upgradeTo(version);
            if (position % 20 === 10) run.configure(laterLimits.next().value!);
            run.play([step]);
            if (position % 8 === 0) run.checker.compareViews();
          }
          run.checker.compareViews();
          reached.addAll(run.checker.outcomes);
        },
      ),
      share(480),
      [...COMMANDS, ...REFUSALS],
    );
  });

  it.each(newestAnd(6))(
    'keep their invariants, hash and size on version $version',
    async ({ version, share }) => {
      await fc.assert(
        fc.property(randomConversationLog, fc.nat(40), (log, upgradeAt) => {
          const run = new ModelCheckedChat();
          run.play(log.slice(0, upgradeAt));
          run.upgradeTo(version);

          const { machine } = run.chat;
          for (const step of log.slice(upgradeAt)) {
            run.play([step]);
            expectEqual(machine.recomputeHash(), machine.stateHash());
          }

          checkConversations(machine);
          expect(recomputeBytes(machine.freeze())).toBe(machine.memoryUse().usedBytes);
        }),
        withoutShrinking(share(100)),
      );
    },
  );

  it.each(newestAnd(5))(
    'survive a snapshot under version $version, after which both replicas stay identical',
    async ({ version, share }) => {
      await fc.assert(snapshotProperty(version), withoutShrinking(share(200)));
    },
  );

  it('do not return messages that a device received to the mailbox (regression seed)', async () => {
    await fc.assert(snapshotProperty(5), { seed: 885503483, path: '79', endOnFailure: true });
  });
});
