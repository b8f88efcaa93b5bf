import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { take, TIGHT } from '../random-log.ts';
import { randomRuns } from '../../support/random-runs.ts';
import { copyOf } from '../snapshot/carry.ts';
import { checkConversations } from './conversation-invariants.ts';
import { randomTalk, Talk } from './random-talk.ts';

/** Leave out `endOnFailure` to get a shorter log that fails: that may take minutes. */
const RUNS = { numRuns: randomRuns(100), endOnFailure: true };

/** Room enough that it is the other rules that decide. */
const ROOMY = {
  ...TIGHT,
  storedMessages: 60,
  mailboxMessages: 15,
  clientsPerAccount: 3,
  clientsWithoutAccount: 3,
  outstandingPerClient: 50,
};

const restoredInBetween = (version: number) =>
  fc.property(randomTalk, fc.nat(40), fc.nat(200), (log, begins, at) => {
    const talk = new Talk();
    talk.play(log.slice(0, begins));
    talk.begin(version);
    talk.play(log.slice(begins, begins + at));
    const other = talk.chat.with(copyOf(talk.chat.machine, RULES));
    expect(other.machine.stateHash()).toBe(talk.chat.machine.stateHash());
    const before = talk.steps.length;
    talk.play(log.slice(begins + at));
    for (const step of talk.steps.slice(before)) take(other, step);
    expect(other.machine.stateHash()).toBe(talk.chat.machine.stateHash());
    expect(other.machine.room()).toEqual(talk.chat.machine.room());
    checkConversations(other.machine);
  });

describe('conversations, over random logs', () => {
  it('come to what the reference model says, and show everybody what he may read by it', () => {
    fc.assert(
      fc.property(
        randomTalk,
        fc.nat(40),
        fc.nat(80),
        fc.constantFrom(TIGHT, ROOMY),
        (log, at, later, limits) => {
          const talk = new Talk(limits);
          talk.play(log.slice(0, at));
          talk.begin(2);
          for (const [place, step] of log.slice(at).entries()) {
            if (place === later) talk.beginPeople();
            talk.play([step]);
            if (place % 8 === 0) talk.judge.compareReading();
          }
          talk.judge.compareReading();
        },
      ),
      { ...RUNS, numRuns: randomRuns(200) },
    );
  });

  it('are in a state that can be after each command, with the hash and the size of what is in it', () => {
    fc.assert(
      fc.property(randomTalk, fc.nat(40), fc.constantFrom(5, 6), (log, at, version) => {
        const talk = new Talk();
        talk.play(log.slice(0, at));
        talk.begin(version);
        const { machine } = talk.chat;
        for (const step of log.slice(at)) {
          talk.play([step]);
          expect(machine.recomputeHash()).toBe(machine.stateHash());
        }
        checkConversations(machine);
        expect(recomputeBytes(machine.freeze())).toBe(machine.room().usedBytes);
      }),
      RUNS,
    );
  });

  it.each([5, 6])(
    'are restored by a snapshot under version %i, and go on like those that it was taken of',
    (version) => {
      fc.assert(restoredInBetween(version), RUNS);
    },
  );

  it('give a mailbox back without what the device has received that held it', () => {
    fc.assert(restoredInBetween(5), { seed: 885503483, path: '79', endOnFailure: true });
  });
});
