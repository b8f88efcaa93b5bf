/*
 * Plays random logs of login and email commands, mixed with conversation commands, and takes a snapshot in
 * the middle. `StepFitter` adapts each generated step to the current state, so that it is more likely to
 * succeed.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex } from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { FLOOR } from '../../../src/chat/version-table.ts';
import { NEXT, NEXT_RULES } from '../../support/next-rules.ts';
import { checkConversations } from '../conversations/conversation-invariants.ts';
import { TIGHT_CONVERSATION_LIMITS, randomConversationLog } from '../conversations/random-conversations.ts';
import { StepFitter } from '../step-fitter.ts';
import { Chat, n1, n2 } from '../harness.ts';
import { applyStep, type RawStep, type Step } from '../random-log.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

const name = fc.constantFrom('ann', 'Bob', 'cleo');
const loginId = name.map((accountName) => `${accountName}123`);
const app = fc.constantFrom('irssi', 'Irssi', 'bot');
const key = fc.constantFrom('k1', 'k2', 'k3');
const address = fc.constantFrom('', 'a@example.com', 'A@example.com', 'b@example.com');
const mostlyOn = fc.constantFrom('on' as const, 'on' as const, 'on' as const, 'off' as const);

const operatorCommand: fc.Arbitrary<OperatorCommand> = fc.oneof(
  fc.record({
    kind: fc.constant('login' as const),
    login: mostlyOn,
    issuer: fc.constantFrom('', 'https://a.example'),
    client: fc.constant('c'),
    secret: fc.constant('s'),
    name: fc.constant('A'),
    only: fc.constant(''),
    mail: fc.constant('verified' as const),
    days: fc.constantFrom(1, 30),
  }),
  fc.record({ kind: fc.constant('address' as const), name, mail: address }),
);

/**
 * The login and email commands that version 5 of the rules added. `app`, `unapp` and `log-in-app` create,
 * revoke and use an app password. `vouch` logs in the single sign-on identity `company`, and `rest` expires
 * such logins. `set-mail` and `mail` set and remove an address, and `mailed` records a sent email.
 */
const loginCommand: fc.Arbitrary<CommandBody> = fc.oneof(
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('app' as const), name: app, key }) },
  fc.record({ kind: fc.constant('unapp' as const), name: app }),
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('log-in-app' as const),
      id: loginId,
      key,
      after: fc.constant(0 as const),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('vouch' as const),
      company: fc.constantFrom('c1', 'c2', 'c3'),
      mail: address,
      name,
      displayName: fc.constantFrom('', 'Anna'),
    }),
  },
  fc.constant({ kind: 'mail' as const }),
  fc.record({
    kind: fc.constant('set-mail' as const),
    account: fc.integer({ min: 1, max: 4 }).map(accountIndex),
    mail: fc.constantFrom('a@example.com', 'A@example.com', 'b@example.com'),
  }),
  fc.record({
    kind: fc.constant('mailed' as const),
    account: fc.integer({ min: 1, max: 4 }).map(accountIndex),
    upTo: fc.constantFrom(0 as const, 7 as never),
  }),
  fc.record({
    kind: fc.constant('renew-password' as const),
    account: fc.integer({ min: 1, max: 4 }).map(accountIndex),
    credentialVersion: fc.integer({ min: 1, max: 4 }),
    passwordHash: fc.constant('renewed'),
  }),
  fc.constant({ kind: 'rest' as const }),
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('operate' as const),
      operator: fc.constant('root'),
      command: operatorCommand,
    }),
  },
);

const step: fc.Arbitrary<RawStep> = fc.record({
  kind: fc.constant('fitted' as const),
  connection: fc.record({ node: fc.constantFrom(n1, n2), number: fc.integer({ min: 1, max: 3 }) }),
  number: fc.integer({ min: 1, max: 6 }),
  body: loginCommand,
});

/** Alternates the steps above with those of a random conversation log. */
const log = fc
  .tuple(randomConversationLog, fc.array(step, { maxLength: 200, size: 'max' }))
  .map(([steps, loginSteps]) =>
    Array.from({ length: Math.max(steps.length, loginSteps.length) }, (_, at) =>
      [loginSteps[at], steps[at]].filter((next) => next !== undefined),
    ).flat(),
  );

it('random login and email commands keep the invariants and survive a snapshot', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(FLOOR, NEXT), log, fc.nat(300), (version, steps, at) => {
      const machine = new ChatMachine({ rules: NEXT_RULES });
      const chat = new Chat({ accounts: 5, clientsPerAccount: 3 }, { version, machine });
      // Random logs lower the limits to these, which removes no members. Set them first, so that no room
      // exceeds them.
      chat.do({ node: n1, number: 0 }, { kind: 'configure', limits: TIGHT_CONVERSATION_LIMITS });
      const fitter = new StepFitter(chat);
      const play = (raw: readonly RawStep[]): readonly Step[] =>
        raw.flatMap((rawStep) => {
          const fitted = fitter.fit(rawStep);
          if (fitted === null) return [];
          applyStep(chat, fitted);
          expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
          return [fitted];
        });

      play(steps.slice(0, at));
      expect(recomputeBytes(chat.machine.freeze())).toBe(chat.machine.memoryUse().usedBytes);

      const restored = chat.withMachine(copyOf(chat.machine, NEXT_RULES));
      expect(restored.machine.stateHash()).toBe(chat.machine.stateHash());
      // Play the rest on the original, and repeat the same adapted steps on the restored copy.
      for (const played of play(steps.slice(at))) applyStep(restored, played);
      expect(restored.machine.stateHash()).toBe(chat.machine.stateHash());
      // A deleted account leaves its rooms in steps, which the leader submits.
      for (let step = 0; step < 100 && restored.machine.conversations().hasDepartures; step += 1)
        restored.do({ node: n1, number: 0 }, { kind: 'depart' });
      checkConversations(restored.machine);
    }),
    { numRuns: 40 },
  );
});
