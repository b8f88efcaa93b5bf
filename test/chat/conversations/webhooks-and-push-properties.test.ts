import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { create, n1, type TestConnection } from '../harness.ts';
import { applyStep, TIGHT_LIMITS } from '../random-log.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { checkConversations } from './conversation-invariants.ts';
import { withHooks } from './random-hooks.ts';
import {
  randomConversationLog,
  ModelCheckedChat,
  TIGHT_CONVERSATION_LIMITS,
} from './random-conversations.ts';

/** Limits that are high enough for other rules to decide most commands. */
const LOOSE_LIMITS = { ...TIGHT_LIMITS, accounts: 8, storedMessages: 80, outstandingPerClient: 50 };

/** Webhook bots count as room members. */
const LIMITS = { ...TIGHT_CONVERSATION_LIMITS, roomMembers: 6 };

/** A chat under version 4 of the rules, with push enabled and two webhooks in #hall. */
function chatWithWebhooks(limits: typeof LOOSE_LIMITS = LOOSE_LIMITS): ModelCheckedChat {
  const run = new ModelCheckedChat(limits, RULES);
  run.upgradeTo(4);
  const [node, ann] = [
    { node: n1, number: 0 },
    { node: n1, number: 9 },
  ];
  const step = (connection: TestConnection, body: CommandBody): void =>
    run.checker.apply({ kind: 'command', connection, number: null, body });
  step(node, { kind: 'configure', limits: LIMITS });
  step(node, { kind: 'operate', operator: 'root', command: { kind: 'push', push: 'on', contact: '' } });
  step(ann, create('ann'));
  step(ann, { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  for (const [name, key] of [
    ['disk', 'h1'],
    ['build', 'h2'],
  ] as const)
    step(ann, { kind: 'hook', room: '#hall', name, key });
  return run;
}

const log = withHooks(randomConversationLog).map((steps) =>
  steps.filter((it) => it.kind !== 'command' || it.body.kind !== 'configure'),
);

describe('webhooks and push notifications on random logs', () => {
  it('match the reference model', () => {
    fc.assert(
      fc.property(log, fc.constantFrom(TIGHT_LIMITS, LOOSE_LIMITS), (steps, limits) => {
        const run = chatWithWebhooks(limits);
        for (const [position, step] of steps.entries()) {
          run.play([step]);
          if (position % 8 === 0) run.checker.compareViews();
        }
        run.checker.compareViews();
      }),
      { numRuns: randomRuns(60) },
    );
  });

  it('survive a snapshot, after which both replicas stay identical', () => {
    fc.assert(
      fc.property(log, fc.nat(200), (steps, at) => {
        const run = chatWithWebhooks();
        run.play(steps.slice(0, at));
        const { machine } = run.chat;
        expect(machine.recomputeHash()).toBe(machine.stateHash());
        expect(recomputeBytes(machine.freeze())).toBe(machine.memoryUse().usedBytes);
        const other = run.chat.withMachine(copyOf(machine, RULES));
        expect(other.machine.stateHash()).toBe(machine.stateHash());
        const before = run.steps.length;
        run.play(steps.slice(at));
        for (const step of run.steps.slice(before)) applyStep(other, step);
        expect(other.machine.stateHash()).toBe(machine.stateHash());
        expect(machine.recomputeHash()).toBe(machine.stateHash());
        checkConversations(other.machine);
      }),
      { numRuns: randomRuns(30) },
    );
  });
});
