/*
 * Property tests of webhooks and push subscriptions.
 *
 * The command `found` creates a room, and `hook` a webhook.
 */

import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { create, n1, type TestConnection } from '../harness.ts';
import { TIGHT_LIMITS } from '../random-log.ts';
import { Situations } from '../situations.ts';
import { expectSameAfterSnapshot } from './after-snapshot.ts';
import { withHooks } from './random-hooks.ts';
import {
  randomConversationLog,
  ModelCheckedChat,
  newestAnd,
  TIGHT_CONVERSATION_LIMITS,
} from './random-conversations.ts';

/** Limits that are high enough for commands to succeed more often than under `TIGHT_LIMITS`. */
const LOOSE_LIMITS = { ...TIGHT_LIMITS, accounts: 8, storedMessages: 80, outstandingPerClient: 50 };

/** Raises the member limit, because webhook bots count as room members. */
const CONVERSATION_LIMITS = { ...TIGHT_CONVERSATION_LIMITS, roomMembers: 6 };

/** A chat with push enabled and two webhooks in #hall. */
function chatWithWebhooks(version: number, limits: typeof LOOSE_LIMITS = LOOSE_LIMITS): ModelCheckedChat {
  const run = new ModelCheckedChat(limits);
  run.upgradeTo(version);
  const [node, ann] = [
    { node: n1, number: 0 },
    { node: n1, number: 9 },
  ];
  /** Applies a command without a request number, to both the state machine and the model. */
  const step = (connection: TestConnection, body: CommandBody): void =>
    run.checker.apply({ kind: 'command', connection, number: null, body });
  step(node, { kind: 'configure', limits: CONVERSATION_LIMITS });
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

/** Random logs without `configure`, so that the limits above stay in force. */
const randomHookLog = withHooks(randomConversationLog).map((steps) =>
  steps.filter((step) => step.kind !== 'command' || step.body.kind !== 'configure'),
);

/** The commands that must succeed in some run, and the refusals that must occur. */
const COMMANDS = ['hook', 'post', 'push', 'unpush', 'end-push'];
const REFUSALS = ['bot-taken', 'code-taken', 'no-hook', 'push-off'];

describe.each(newestAnd(4))('webhooks and notifications on version $version', ({ version, share }) => {
  it('match the reference model', async () => {
    const reached = new Situations();
    await reached.assert(
      fc.property(randomHookLog, fc.constantFrom(TIGHT_LIMITS, LOOSE_LIMITS), (steps, limits) => {
        const run = chatWithWebhooks(version, limits);
        for (const [position, step] of steps.entries()) {
          run.play([step]);
          if (position % 8 === 0) run.checker.compareViews();
        }
        run.checker.compareViews();
        reached.addAll(run.checker.outcomes);
      }),
      share(240),
      [...COMMANDS, ...REFUSALS],
    );
  });

  it('survive a snapshot, after which both replicas stay identical', async () => {
    await fc.assert(
      fc.property(randomHookLog, fc.nat(200), (steps, snapshotAt) => {
        expectSameAfterSnapshot(chatWithWebhooks(version), steps, snapshotAt);
      }),
      { numRuns: share(30) },
    );
  });
});
