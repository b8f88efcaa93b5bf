/*
 * Generates random logs of the basic commands: accounts, logins, direct messages and their delivery.
 *
 * fast-check draws a whole log before it runs, so most of its commands would be refused. A test therefore
 * passes each `RawStep` to a `StepFitter`, which adapts it to the chat's current state, and then runs the
 * resulting `Step` with `applyStep`.
 *
 * A client identifies itself with `hello` and a secret, and numbers its requests. Its "floor" is the lowest
 * number whose reply it still lacks.
 */

import * as fc from 'fast-check';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import { accountIndex, type NodeId } from '../../src/chat/ids.ts';
import type { ChatResult } from '../../src/chat/state/result.ts';
import {
  acknowledge,
  type Chat,
  collect,
  create,
  delivered,
  hello,
  login,
  logout,
  n1,
  n2,
  deleteAccount,
  send,
  type TestConnection,
} from './harness.ts';

/** One step of a random log. There are few names and connections, so that steps often interact. */
export type Step =
  | { readonly kind: 'restart'; readonly node: NodeId }
  | { readonly kind: 'pass'; readonly ms: number }
  | ({ readonly kind: 'command' } & Submission);

export interface Submission {
  readonly connection: TestConnection;
  /** The client's number for the request. Null for a command without one. */
  readonly number: number | null;
  readonly body: CommandBody;
}

/** A step as generated, before `StepFitter` adapts it. */
export type RawStep =
  | Step
  /** A command to adapt to the current state, so that it is likely to have an effect. */
  | ({ readonly kind: 'fitted' } & Submission)
  /** Repeats an earlier numbered command on its client's current connection. */
  | { readonly kind: 'again'; readonly pick: number };

/** Limits that are low enough for random logs to reach. */
export const TIGHT_LIMITS = {
  mailboxMessages: 5,
  storedMessages: 9,
  accounts: 3,
  clientsPerAccount: 2,
  clientsWithoutAccount: 2,
  outstandingPerClient: 5,
  stateBytes: 1_000_000,
};

/** These include two that differ only in case, one that is another's ID, and a special key of objects. */
const names = ['ann', 'Bob', 'bob', 'ann123', '__proto__'];
const name = fc.constantFrom(...names);
const id = fc.constantFrom(...names).map((it) => `${it}123`);
const connection = fc.record({ node: fc.constantFrom(n1, n2), number: fc.integer({ min: 1, max: 2 }) });
const secret = fc.constantFrom('k1', 'k2', 'k3');
/** `StepFitter` raises the client's floor by this number minus 1, so half of the draws leave it unchanged. */
const floor = fc.constantFrom(1, 1, 1, 2, 2, 3);

/** The result of a node's password check, which a login carries instead of the password. */
const proof = fc.oneof(
  fc.constant({ kind: 'none' as const }),
  fc.record({
    kind: fc.constant('checked' as const),
    account: fc.integer({ min: 1, max: 4 }).map(accountIndex),
    credentialVersion: fc.constant(1),
    passwordMatches: fc.boolean(),
  }),
);

const userCommand: fc.Arbitrary<CommandBody> = fc.oneof(
  {
    weight: 2,
    arbitrary: fc.tuple(name, fc.constantFrom(null, null, null, 'hash')).map((it) => create(...it)),
  },
  { weight: 3, arbitrary: fc.tuple(id, proof).map((it) => login(...it)) },
  { weight: 8, arbitrary: fc.tuple(name, fc.constantFrom('x', 'y')).map((it) => send(...it)) },
  { weight: 3, arbitrary: id.map(collect) },
  { weight: 2, arbitrary: id.map(deleteAccount) },
);

const numberedCommand: fc.Arbitrary<CommandBody> = fc.oneof(
  { weight: 4, arbitrary: userCommand },
  { weight: 1, arbitrary: fc.integer({ min: 1, max: 20 }).map(acknowledge) },
);

const unnumberedCommand: fc.Arbitrary<CommandBody> = fc.oneof(
  { weight: 2, arbitrary: fc.constant(logout) },
  { weight: 3, arbitrary: fc.integer({ min: 1, max: 8 }).map(delivered) },
  { weight: 4, arbitrary: fc.tuple(secret, floor).map((it) => hello(...it)) },
);

/** Six of seven commands are adapted to the state. The others run as drawn, which tests the refusals. */
const commandStep = (
  number: fc.Arbitrary<number | null>,
  body: fc.Arbitrary<CommandBody>,
): fc.Arbitrary<RawStep> =>
  fc.record({
    kind: fc.constantFrom('fitted', 'fitted', 'fitted', 'fitted', 'fitted', 'fitted', 'command'),
    connection,
    number,
    body,
  });

const rawStep: fc.Arbitrary<RawStep> = fc.oneof(
  { weight: 12, arbitrary: commandStep(fc.constant(null), unnumberedCommand) },
  { weight: 40, arbitrary: commandStep(fc.integer({ min: 1, max: 6 }), numberedCommand) },
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('again' as const), pick: fc.nat() }) },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('restart' as const), node: fc.constantFrom(n1, n2) }),
  },
);

export const randomLog = fc.array(rawStep, { maxLength: 150, size: 'max' });

/** Runs a step. Returns null for a step without a result. */
export function applyStep(chat: Chat, step: Step): ChatResult | null {
  if (step.kind === 'restart') {
    chat.restart(step.node);
    return null;
  }
  if (step.kind === 'pass') {
    chat.advanceTime(step.ms);
    return null;
  }
  return step.number === null
    ? chat.do(step.connection, step.body)
    : chat.doNumbered(step.connection, step.number, step.body);
}
