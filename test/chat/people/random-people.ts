import * as fc from 'fast-check';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { accountIndex } from '../../../src/chat/ids.ts';

const name = fc.constantFrom('ann', 'Bob', 'cleo', 'nobody');
const hash = fc.constantFrom('hash', 'another');
const code = fc.constantFrom('c1', 'c2');
/** The shortest lifetime expires immediately. */
const forMs = fc.constantFrom(1, 3_600_000, 1e12);

const operatorCommand: fc.Arbitrary<OperatorCommand> = fc.oneof(
  fc.record({
    kind: fc.constantFrom('add' as const, 'reset' as const),
    name,
    passwordHash: hash,
    forMs,
  }) as fc.Arbitrary<OperatorCommand>,
  fc.record({ kind: fc.constant('ban' as const), name, note: fc.constantFrom('', 'spam') }),
  fc.record({
    kind: fc.constantFrom('log-out' as const, 'unban' as const, 'unban' as const, 'export' as const),
    name,
  }),
  fc.record({ kind: fc.constant('delete' as const), name }),
  fc.record({
    kind: fc.constant('clear' as const),
    name,
    mail: fc.constantFrom('kept' as const, 'sent' as const),
  }),
  fc.record({
    kind: fc.constant('registration' as const),
    registration: fc.constantFrom('open' as const, 'open' as const, 'invited' as const, 'closed' as const),
  }),
  fc.record({
    kind: fc.constant('invite' as const),
    key: code,
    uses: fc.constantFrom(1, 2),
    forMs,
    note: fc.constant('for a friend'),
  }),
  fc.record({ kind: fc.constant('revoke' as const), invitation: fc.integer({ min: 1, max: 3 }) }),
);

/** A password check. The step fitter replaces its account and credential version with the current ones. */
const proof = fc.constantFrom(true, true, true, false).map((passwordMatches) => ({
  kind: 'checked' as const,
  account: accountIndex(1),
  credentialVersion: 1,
  passwordMatches,
}));

/** The operator and account commands that version 3 of the rules added. */
export const randomPeople: fc.Arbitrary<CommandBody> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('operate' as const),
      operator: fc.constant('root'),
      command: operatorCommand,
    }),
  },
  fc.record({ kind: fc.constant('change-password' as const), proof, passwordHash: hash }),
  fc.record({
    kind: fc.constant('choose-password' as const),
    id: name.map((it) => `${it}123`),
    proof,
    passwordHash: hash,
  }),
  fc.record({ kind: fc.constant('make-pass' as const), key: code }),
  fc.record({ kind: fc.constant('enter' as const), id: name.map((it) => `${it}123`), key: code }),
  fc.record({
    kind: fc.constant('register' as const),
    invitation: code,
    name,
    passwordHash: fc.constantFrom(null, 'hash'),
  }),
);
