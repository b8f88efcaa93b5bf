/*
 * The limits on an administrator, a user whom an operator has given some of the operator's powers. The
 * command `administer` carries an administrator's action, which here is always a new invitation to sign up.
 *
 * A successful operator command has the result `ordered`. In each test, ann is an administrator.
 */

import { beforeEach, expect, it } from 'vitest';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { accountIndex } from '../../../src/chat/ids.ts';
import { MAX_INVITATIONS } from '../../../src/chat/state/people.ts';
import { Chat, n1, type TestConnection } from '../harness.ts';

const HOUR_MS = 3_600_000;
let chat: Chat;
let ann: TestConnection;

const operate = (command: OperatorCommand) =>
  chat.do({ node: n1, number: 0 }, { kind: 'operate', operator: 'root', command });
const INVITATION = { kind: 'invite', key: 'key', uses: 0, forMs: 0, note: '' } as const;

const invite = (by = ann) => chat.do(by, { kind: 'administer', action: INVITATION });
/** Tries to create `count` invitations, and returns how many succeed. */
const successesOf = (count: number, by = ann): number =>
  Array.from({ length: count }, () => invite(by)).filter(({ kind }) => kind === 'done').length;

function newAdministrator(name: string): TestConnection {
  const connection = chat.createUser(name, n1, 'hash');
  operate({ kind: 'grant-admin', name });
  return connection;
}

beforeEach(() => {
  chat = new Chat();
  ann = newAdministrator('ann');
});

it('an administrator causes at most 100 audit entries in any 24 hours', () => {
  expect(successesOf(60)).toBe(60);

  chat.advanceTime(23 * HOUR_MS);
  expect(successesOf(60)).toBe(40);
  expect(invite()).toMatchObject({ why: 'too-many-admin-actions', limit: 100 });

  // The first 60 are now over a day old. The next 40 still count.
  chat.advanceTime(2 * HOUR_MS);
  expect(successesOf(100)).toBe(60);
});

it('the daily limit is for each administrator, and a new grant does not reset it', () => {
  successesOf(100);
  for (const kind of ['revoke-admin', 'grant-admin'] as const) operate({ kind, name: 'ann' });

  expect(successesOf(1)).toBe(0);
  expect(successesOf(1, newAdministrator('ben'))).toBe(1);
});

it("apply overrides the uses, lifetime and sender that an administrator's invitation asks for", () => {
  const action = { ...INVITATION, uses: 500, forMs: 1e12, inviter: accountIndex(9) };
  chat.do(ann, { kind: 'administer', action });

  const annsAccount = 1;
  expect(chat.machine.people().invitations).toMatchObject([
    { uses: 1, untilMs: chat.nowMs + 7 * 24 * HOUR_MS, inviter: annsAccount },
  ]);
});

it('administrators leave half of all invitations to operators', () => {
  // Six administrators try 600 invitations, which is more than half of the maximum.
  const counts = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => successesOf(100, newAdministrator(name)));
  expect(counts.reduce((sum, it) => sum + it)).toBe(MAX_INVITATIONS / 2);

  expect(operate({ ...INVITATION, uses: 1 })).toMatchObject({ kind: 'ordered' });
});

it('a retried action takes effect once', () => {
  // A client numbers its requests, and repeats the number in a retry. Request 1 logs it in as ann.
  const client = chat.connectClient('secret');
  const { account, credentialVersion } = chat.machine.credentialById('ann123')!;
  const proof = { kind: 'checked', account, credentialVersion, passwordMatches: true } as const;
  chat.doNumbered(client, 1, { kind: 'login', id: 'ann123', proof });

  const attempt = () => chat.doNumbered(client, 2, { kind: 'administer', action: INVITATION });
  expect(attempt()).toEqual(attempt());
  expect(chat.machine.people().invitations).toHaveLength(1);
});
