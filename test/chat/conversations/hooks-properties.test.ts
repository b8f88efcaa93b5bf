import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { randomRuns } from '../../support/random-runs.ts';
import { create, n1, type Seat } from '../harness.ts';
import { take, TIGHT } from '../random-log.ts';
import { copyOf } from '../snapshot/carry.ts';
import { checkConversations } from './conversation-invariants.ts';
import { withHooks } from './random-hooks.ts';
import { randomTalk, Talk, TIGHT_TALK } from './random-talk.ts';

/** Room enough that it is the other rules that decide. */
const ROOMY = { ...TIGHT, accounts: 8, storedMessages: 80, outstandingPerClient: 50 };

/** Bots take places, too. */
const LIMITS = { ...TIGHT_TALK, roomMembers: 6 };

function begun(limits: typeof ROOMY = ROOMY): Talk {
  const talk = new Talk(limits, RULES);
  talk.begin(4);
  const [node, ann] = [
    { node: n1, number: 0 },
    { node: n1, number: 9 },
  ];
  const step = (seat: Seat, body: CommandBody): void =>
    talk.judge.take({ kind: 'command', seat, number: null, body });
  step(node, { kind: 'configure', limits: LIMITS });
  step(node, { kind: 'operate', by: 'root', order: { kind: 'push', push: 'on', contact: '' } });
  step(ann, create('ann'));
  step(ann, { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  for (const [name, key] of [
    ['disk', 'h1'],
    ['build', 'h2'],
  ] as const)
    step(ann, { kind: 'hook', room: '#hall', name, key });
  return talk;
}

const log = withHooks(randomTalk).map((steps) =>
  steps.filter((it) => it.kind !== 'command' || it.body.kind !== 'configure'),
);

describe('webhooks and push notices, over random logs', () => {
  it('come to what the reference model says', () => {
    fc.assert(
      fc.property(log, fc.constantFrom(TIGHT, ROOMY), (steps, limits) => {
        const talk = begun(limits);
        for (const [place, step] of steps.entries()) {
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
        const talk = begun();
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
