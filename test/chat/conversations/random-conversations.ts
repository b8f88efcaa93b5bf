import * as fc from 'fast-check';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { clientKey, messageId } from '../../../src/chat/ids.ts';
import { StepFitter } from '../step-fitter.ts';
import { Chat, n1, n2, type TestConnection } from '../harness.ts';
import { randomPeople } from '../people/random-people.ts';
import { randomLog, TIGHT_LIMITS, type RawStep, type Step } from '../random-log.ts';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ConversationLimits } from '../../../src/chat/state/conversation.ts';
import { NEXT, NEXT_RULES } from '../../support/next-rules.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { ModelChecker } from './model-checker.ts';

/** Conversation limits that are low enough for random logs to reach. */
export const TIGHT_CONVERSATION_LIMITS = {
  rooms: 2,
  roomMembers: 2,
  roomsOfAccount: 2,
  blocked: 1,
  historyLines: 4,
  historyDays: 1,
};

/** Limits that are high enough for commands to succeed more often than under `TIGHT_LIMITS`. */
export const LOOSE_LIMITS = {
  ...TIGHT_LIMITS,
  accounts: 4,
  storedMessages: 60,
  mailboxMessages: 15,
  clientsPerAccount: 3,
  clientsWithoutAccount: 3,
  outstandingPerClient: 50,
};

const room = fc.constantFrom('#hall', '#Den', '#nook');
const name = fc.constantFrom('ann', 'Bob', 'cleo');
const message = fc.integer({ min: 1, max: 30 }).map(messageId);
const connection: fc.Arbitrary<TestConnection> = fc.record({
  node: fc.constantFrom(n1, n2),
  number: fc.integer({ min: 1, max: 3 }),
});

const conversationCommand: fc.Arbitrary<CommandBody> = fc.oneof(
  fc.record({
    kind: fc.constant('found' as const),
    room,
    entry: fc.constantFrom('open' as const, 'invited' as const),
    shows: fc.constantFrom('joining' as const, 'all' as const),
  }),
  fc.record({ kind: fc.constantFrom('join' as const, 'leave' as const), room }),
  fc.record({ kind: fc.constantFrom('invite' as const, 'remove' as const, 'hand-on' as const), room, name }),
  fc.record({ kind: fc.constant('topic' as const), room, topic: fc.constantFrom('', 'tea') }),
  fc.record({ kind: fc.constant('edit' as const), message, text: fc.constantFrom('z', 'a longer text') }),
  fc.record({ kind: fc.constant('erase' as const), message }),
  fc.record({
    kind: fc.constant('read' as const),
    conversation: fc.oneof(room, name),
    message,
    seen: fc.constant(false),
  }),
  fc.record({ kind: fc.constantFrom('block' as const, 'unblock' as const), name }),
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('send' as const),
      to: fc.oneof(room, name),
      text: fc.constantFrom('x', 'y'),
      wallTimeMs: fc.constantFrom(0, 1e12, 2e12),
    }),
  },
);

/** The message commands that version 4 of the rules added. */
const messageCommand: fc.Arbitrary<CommandBody> = fc.oneof(
  fc.record({ kind: fc.constant('reply' as const), message, text: fc.constantFrom('x', 'y') }),
  fc.record({ kind: fc.constant('notice' as const), to: fc.oneof(room, name), text: fc.constant('x') }),
  fc.record({ kind: fc.constantFrom('pin' as const, 'unpin' as const), message }),
  fc.record({
    kind: fc.constant('file' as const),
    to: fc.oneof(room, name),
    text: fc.constant('x'),
    file: fc.record({
      id: fc.constantFrom('f1', 'f2', 'f3', 'f4'),
      name: fc.constant('cake.jpg'),
      type: fc.constant('image/jpeg'),
      bytes: fc.constantFrom(10, 20, 30),
      checksum: fc.constant(''),
    }),
  }),
  fc.record({
    kind: fc.constant('limit-files' as const),
    file: fc.constant(25),
    inAll: fc.constantFrom(30, 50),
    ofSender: fc.constant(40),
  }),
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constantFrom('react' as const, 'react' as const, 'unreact' as const),
      message,
      emoji: fc.constantFrom('👍', '🎉'),
    }),
  },
);

const device: fc.Arbitrary<CommandBody> = fc.record({
  kind: fc.constant('hello-device' as const),
  client: fc.constantFrom('k1', 'k4', 'k5').map(clientKey),
  floor: fc.constantFrom(1, 1, 1, 1, 2, 4),
});

const nodeCommand: fc.Arbitrary<CommandBody> = fc.oneof(
  fc.record({ kind: fc.constant('clock' as const), wallTimeMs: fc.constantFrom(0, 1e12, 2e12) }),
  fc.record({ kind: fc.constant('trim' as const) }),
  fc.record({ kind: fc.constant('configure' as const), limits: fc.constant(TIGHT_CONVERSATION_LIMITS) }),
);

/** Operator commands, and the account commands that depend on them. */
const accountStep: fc.Arbitrary<RawStep> = fc
  .tuple(connection, fc.integer({ min: 1, max: 6 }), randomPeople)
  .map(([at, number, body]) => ({ kind: 'fitted', connection: at, number, body }));

/** Idle time, from a second to a day. */
const idleStep: fc.Arbitrary<RawStep> = fc
  .constantFrom(1_000, 3_600_000, 86_400_000)
  .map((ms) => ({ kind: 'pass', ms }));

const userStep = (body: fc.Arbitrary<CommandBody>): fc.Arbitrary<RawStep> =>
  fc.record({
    kind: fc.constantFrom('fitted', 'fitted', 'fitted', 'fitted', 'fitted', 'command'),
    connection,
    number: fc.integer({ min: 1, max: 6 }),
    body,
  });
const conversationStep = userStep(conversationCommand);
const nodeStep: fc.Arbitrary<RawStep> = fc
  .tuple(fc.constantFrom(n1, n2), nodeCommand)
  .map(([node, body]) => ({ kind: 'command', connection: { node, number: 0 }, number: null, body }));
const deviceStep: fc.Arbitrary<RawStep> = fc
  .tuple(connection, device)
  .map(([at, body]) => ({ kind: 'fitted', connection: at, number: null, body }));

/** A user's command, which the run adapts to its state. */
export const fittedStep = (body: fc.Arbitrary<CommandBody>): fc.Arbitrary<RawStep> =>
  fc.record({
    kind: fc.constant('fitted' as const),
    connection,
    number: fc.integer({ min: 1, max: 6 }),
    body,
  });

const alternate = (first: readonly RawStep[], second: readonly RawStep[]): readonly RawStep[] =>
  Array.from({ length: Math.max(first.length, second.length) }, (_, at) =>
    [first[at], second[at]].filter((it) => it !== undefined),
  ).flat();

export type RandomLog = fc.Arbitrary<readonly RawStep[]>;

/** Puts one of these steps before each step of another random log. */
export const interleaved = (log: RandomLog, step: fc.Arbitrary<RawStep>): RandomLog =>
  fc.tuple(log, fc.array(step, { maxLength: 150, size: 'max' })).map(([old, more]) => alternate(more, old));

/** A random log of account and mailbox commands, interleaved with conversation commands. */
export const randomConversationLog = interleaved(
  randomLog,
  fc.oneof(
    { weight: 12, arbitrary: conversationStep },
    { weight: 2, arbitrary: deviceStep },
    { weight: 1, arbitrary: nodeStep },
    { weight: 1, arbitrary: idleStep },
    { weight: 3, arbitrary: accountStep },
  ),
);

/** `randomConversationLog`, interleaved with the message commands of version 4. */
export const randomMetadataLog: RandomLog = fc
  .tuple(randomConversationLog, fc.array(userStep(messageCommand), { maxLength: 150, size: 'max' }))
  .map(([steps, more]) => alternate(steps, more));

/** The newest version of the rules, even if unreleased, and an old one. `share` divides the runs. */
export const newestAnd = (oldVersion: number) => [
  { version: NEXT, share: (runs: number) => randomRuns(Math.ceil((runs * 2) / 3)) },
  { version: oldVersion, share: (runs: number) => randomRuns(Math.ceil(runs / 3)) },
];

/** Plays random logs on a chat, and checks each step against the reference model. Starts on version 1. */
export class ModelCheckedChat {
  readonly chat: Chat;
  readonly checker: ModelChecker;
  readonly #fitter: StepFitter;
  /** The steps that have run, as adapted. A replica can repeat them. */
  readonly steps: Step[] = [];

  constructor(limits: Partial<ChatLimits> = TIGHT_LIMITS) {
    this.chat = new Chat(limits, { version: 1, machine: new ChatMachine({ rules: NEXT_RULES }) });
    this.checker = new ModelChecker(this.chat, limits);
    this.#fitter = new StepFitter(this.chat);
  }

  /** Adapts each step to the current state, and applies it to both the chat and the model. */
  play(log: readonly RawStep[]): void {
    for (const raw of log) {
      const step = this.#fitter.fit(raw);
      if (step === null) continue;
      this.steps.push(step);
      this.checker.apply(step);
    }
  }

  /** Upgrades the chat and the model. The upgrade from version 1 also sets `TIGHT_CONVERSATION_LIMITS`. */
  upgradeTo(version: number): void {
    const hadConversations = this.chat.machine.rulesVersion > 1;
    this.chat.machine.behaviourChanged(version);
    this.checker.model.upgradeTo(version);
    if (!hadConversations) this.configure(TIGHT_CONVERSATION_LIMITS);
  }

  configure(limits: ConversationLimits): void {
    const body = { kind: 'configure' as const, limits };
    this.checker.apply({ kind: 'command', connection: { node: n1, number: 0 }, number: null, body });
  }
}
