import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { randomRuns } from '../../support/random-runs.ts';
import { take, TIGHT } from '../random-log.ts';
import { copyOf } from '../snapshot/carry.ts';
import { checkConversations } from './conversation-invariants.ts';
import { withRanks } from './random-ranks.ts';
import { randomTalk, Talk } from './random-talk.ts';

/** Room enough that it is the other rules that decide. */
const ROOMY = {
  ...TIGHT,
  accounts: 4,
  storedMessages: 60,
  mailboxMessages: 15,
  clientsPerAccount: 3,
  clientsWithoutAccount: 3,
  outstandingPerClient: 50,
};

const log = withRanks(randomTalk);

describe('ranks, levels and what rooms show, over random logs', () => {
  it('come to what the reference model says, and show everybody what he may read by it', () => {
    fc.assert(
      fc.property(log, fc.nat(60), fc.constantFrom(TIGHT, ROOMY), (steps, at, limits) => {
        const talk = new Talk(limits, RULES);
        talk.begin(3);
        for (const [place, step] of steps.entries()) {
          if (place === at) talk.beginMargins();
          talk.play([step]);
          if (place % 8 === 0) talk.judge.compareReading();
        }
        talk.judge.compareReading();
      }),
      { numRuns: randomRuns(60) },
    );
  });

  it('are restored by a snapshot with the hash and the size of what is in it, and go on alike', () => {
    fc.assert(
      fc.property(log, fc.nat(200), (steps, at) => {
        const talk = new Talk(ROOMY, RULES);
        talk.begin(3);
        talk.beginMargins();
        talk.play(steps.slice(0, at));
        const { machine } = talk.chat;
        expect(machine.recomputeHash()).toBe(machine.stateHash());
        expect(recomputeBytes(machine.freeze())).toBe(machine.room().usedBytes);
        const other = talk.chat.with(copyOf(machine, RULES));
        expect(other.machine.stateHash()).toBe(machine.stateHash());
        const before = talk.steps.length;
        talk.play(steps.slice(at));
        for (const step of talk.steps.slice(before)) take(other, step);
        expect(other.machine.stateHash()).toBe(machine.stateHash());
        expect(machine.recomputeHash()).toBe(machine.stateHash());
        checkConversations(other.machine);
      }),
      { numRuns: randomRuns(30) },
    );
  });
});
