import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex } from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { checkConversations } from '../conversations/conversation-invariants.ts';
import { TIGHT_CONVERSATION_LIMITS, randomConversationLog } from '../conversations/random-conversations.ts';
import { StepFitter } from '../step-fitter.ts';
import { n1, n2, chatWithNextRules } from '../harness.ts';
import { applyStep, type RawStep, type Step } from '../random-log.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

const name = fc.constantFrom('ann', 'Bob', 'cleo');
const id = name.map((it) => `${it}123`);
const app = fc.constantFrom('irssi', 'Irssi', 'bot');
const key = fc.constantFrom('k1', 'k2', 'k3');
const address = fc.constantFrom('', 'a@example.com', 'A@example.com', 'b@example.com');
const on = fc.constantFrom('on' as const, 'on' as const, 'on' as const, 'off' as const);

const operatorCommand: fc.Arbitrary<OperatorCommand> = fc.oneof(
  fc.record({
    kind: fc.constant('login' as const),
    login: on,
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

/** The commands for app passwords, single sign-on and email that version 5 of the rules added. */
const logins: fc.Arbitrary<CommandBody> = fc.oneof(
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('app' as const), name: app, key }) },
  fc.record({ kind: fc.constant('unapp' as const), name: app }),
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('log-in-app' as const),
      id,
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
  body: logins,
});

const log = fc
  .tuple(randomConversationLog, fc.array(step, { maxLength: 200, size: 'max' }))
  .map(([steps, more]) =>
    Array.from({ length: Math.max(steps.length, more.length) }, (_, at) =>
      [more[at], steps[at]].filter((it) => it !== undefined),
    ).flat(),
  );

it('random login and email commands keep the invariants and survive a snapshot', () => {
  fc.assert(
    fc.property(log, fc.nat(300), (steps, at) => {
      const chat = chatWithNextRules({ accounts: 5, clientsPerAccount: 3 });
      // Random logs lower the limits to these, which removes no members. Set them first, so that no room
      // exceeds them.
      chat.do({ node: n1, number: 0 }, { kind: 'configure', limits: TIGHT_CONVERSATION_LIMITS });
      const fitter = new StepFitter(chat);
      const play = (raw: readonly RawStep[]): readonly Step[] =>
        raw.flatMap((it) => {
          const fitted = fitter.fit(it);
          if (fitted === null) return [];
          applyStep(chat, fitted);
          expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
          return [fitted];
        });
      play(steps.slice(0, at));
      expect(recomputeBytes(chat.machine.freeze())).toBe(chat.machine.memoryUse().usedBytes);
      const other = chat.withMachine(copyOf(chat.machine, NEXT_RULES));
      expect(other.machine.stateHash()).toBe(chat.machine.stateHash());
      for (const taken of play(steps.slice(at))) applyStep(other, taken);
      expect(other.machine.stateHash()).toBe(chat.machine.stateHash());
      // A deleted account leaves its rooms in steps, which the leader submits.
      for (let step = 0; step < 100 && other.machine.conversations()?.hasDepartures === true; step += 1)
        other.do({ node: n1, number: 0 }, { kind: 'depart' });
      checkConversations(other.machine);
    }),
    { numRuns: randomRuns(40) },
  );
});
