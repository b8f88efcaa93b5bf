import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { randomRuns } from '../../support/random-runs.ts';
import { take, TIGHT } from '../random-log.ts';
import { copyOf } from '../snapshot/carry.ts';
import { checkConversations } from './conversation-invariants.ts';
import { randomMargins, Talk } from './random-talk.ts';

const ROOMY = { ...TIGHT, storedMessages: 60, mailboxMessages: 15, outstandingPerClient: 50 };
const RUNS = { numRuns: randomRuns(60) };

describe.each([5, 6])('replies, notices, reactions and pins, over random logs of version %i', (version) => {
  it('come to what the reference model says, and show everybody what they may see by it', () => {
    fc.assert(
      fc.property(randomMargins, fc.nat(30), fc.constantFrom(TIGHT, ROOMY), (log, at, limits) => {
        const talk = new Talk(limits, RULES);
        talk.play(log.slice(0, at));
        talk.begin(version);
        for (const [place, step] of log.slice(at).entries()) {
          talk.play([step]);
          if (place % 16 === 0) talk.judge.compareReading();
        }
        talk.judge.compareReading();
      }),
      RUNS,
    );
  });

  it('are restored by a snapshot, and go on like those that it was taken of', () => {
    fc.assert(
      fc.property(randomMargins, fc.nat(200), (log, at) => {
        const talk = new Talk(ROOMY, RULES);
        talk.begin(version);
        talk.play(log.slice(0, at));
        const { machine } = talk.chat;
        const other = talk.chat.with(copyOf(machine, RULES));
        const before = talk.steps.length;
        for (const step of log.slice(at)) {
          talk.play([step]);
          expect(machine.recomputeHash()).toBe(machine.stateHash());
        }
        for (const step of talk.steps.slice(before)) take(other, step);
        expect(other.machine.stateHash()).toBe(machine.stateHash());
        expect(other.machine.room()).toEqual(machine.room());
        expect(recomputeBytes(machine.freeze())).toBe(machine.room().usedBytes);
        checkConversations(other.machine, talk.judge.model.state.talk!.pins);
      }),
      RUNS,
    );
  });
});
