/* When the invitations of an email address end, and when the chat forgets an address. */

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { Chat, n1 } from '../harness.ts';
import { copyOf, drainSnapshot } from '../snapshot/snapshot-helpers.ts';

let chat: Chat;

const submit = (body: CommandBody) => chat.do({ node: n1, number: 0 }, body);
const operate = (command: OperatorCommand) => submit({ kind: 'operate', operator: 'root', command });
const personOf = (name: string) => chat.machine.people().byName(name)!;
const confirm = (name: string, mail: string) =>
  submit({ kind: 'set-mail', account: personOf(name).account, mail });
const ban = (name: string) => operate({ kind: 'ban', name, note: 'spam' });
const PROVIDER = {
  client: 'chat',
  secret: '',
  name: '',
  only: 'groups=chat',
  mail: 'verified',
  days: 30,
} as const;
const setUp = (host: string) =>
  operate({ kind: 'login', login: 'on', issuer: `https://${host}`, ...PROVIDER });

afterEach(() => {
  expect(copyOf(chat.machine).recomputeHash()).toBe(chat.machine.stateHash());
});

const EVE = 'eve@example.com';
const TERMS = { forMs: DAY_MS, note: '' };
const invite = (to: string, uses = 1) => operate({ kind: 'invite', key: 'code', uses, to, ...TERMS });
const inviteEach = (mail: string) =>
  operate({ kind: 'invite-team', invitees: [{ mail, key: 'own' }], ...TERMS });
const usesLeft = () => chat.machine.people().invitations.map(({ uses }) => uses);
const auditNotes = () => chat.machine.people().auditLog.flatMap(({ note }) => note || []);

beforeEach(() => {
  chat = new Chat();
  setUp('login.example');
  chat.createUser('eve', n1, 'hash');
});

describe('the invitations of an address', () => {
  const signOn = { kind: 'vouch', company: 'id', name: 'eva', mail: EVE, displayName: '' } as const;
  const imported = {
    origin: 'slack U1',
    account: 0,
    name: 'eva',
    displayName: '',
    mail: EVE,
    passwordHash: 'x',
    forMs: 1,
  } as const;

  it.each<[string, () => unknown]>([
    ['a user confirms it', () => confirm('eve', EVE)],
    ['an operator sets it', () => operate({ kind: 'address', name: 'eve', mail: EVE })],
    ['a single sign-on creates an account', () => chat.do(chat.connect(), signOn)],
    ['a user links an identity', () => chat.do(chat.createUser('eva'), signOn)],
    [
      'it is imported',
      () => submit({ kind: 'bring-people', operator: 'root', from: 'slack', people: [imported] }),
    ],
    [
      'one of them is used',
      () => chat.do(chat.connect(), { kind: 'register', invitation: 'code', name: 'eva', passwordHash: 'x' }),
    ],
  ])('end when %s', (_when, act) => {
    invite('Eve@example.com');
    inviteEach('EVE@example.com');
    invite('steve@example.com');
    expect(usesLeft()).toEqual([1, 1, 1]);

    act();
    expect(chat.machine.people().invitations).toMatchObject([{ number: 3 }]);
  });

  it('leave a shared code to its other users, until a recipient is banned', () => {
    invite(`${EVE},bob@example.com`, 2);
    invite(EVE, 10);
    confirm('eve', EVE);
    expect(usesLeft()).toEqual([1, 10]);

    ban('eve');
    expect(usesLeft()).toEqual([]);
  });

  it('stay under version 8, and end with a ban after the upgrade', () => {
    chat = new Chat({}, { version: 8 });
    for (const name of ['ann', 'eve']) chat.createUser(name);
    inviteEach(EVE);
    operate({ kind: 'invite', key: 'k', uses: 1, ...TERMS, note: EVE, inviter: personOf('ann').account });
    confirm('eve', EVE);
    ban('eve');
    expect(usesLeft()).toEqual([1, 1]);

    chat.machine.behaviourChanged(9);
    ban('eve');
    expect(usesLeft()).toEqual([]);
  });

  it('leave the state once they have expired', () => {
    const snapshot = () => Buffer.concat(drainSnapshot(chat.machine.takeSnapshot())).toString();
    invite(EVE);
    inviteEach(EVE);
    submit({ kind: 'trim' });
    expect(snapshot()).toContain(EVE);

    chat.advanceTime(2 * DAY_MS);
    submit({ kind: 'trim' });
    expect(snapshot()).not.toContain(EVE);
  });
});

describe('the ban of a user who never confirmed her address', () => {
  const signUp = () =>
    chat.do(chat.connect(), { kind: 'register', invitation: 'code', name: 'eva', passwordHash: 'x' });

  it('ends later invitations to that address, which a list then skips until the ban is lifted', () => {
    invite('Eve@example.com');
    signUp();
    inviteEach(EVE);
    invite('steve@example.com');
    ban('eva');
    expect(chat.machine.people().invitations).toMatchObject([{ number: 3 }]);
    expect(inviteEach(EVE)).toMatchObject({ count: 0 });

    operate({ kind: 'unban', name: 'eva' });
    expect(inviteEach(EVE)).toMatchObject({ count: 1 });
  });

  it('ends the shared code that she used, if it was emailed', () => {
    invite(`${EVE},bob@example.com`, 2);
    signUp();
    ban('eva');
    expect(usesLeft()).toEqual([]);
  });
});

it('the recipients of all invitations together are bounded', () => {
  const to = Array.from({ length: 1_000 }, (_, n) => `${n}${'x'.repeat(60)}@${'y'.repeat(30)}.com`).join();
  expect([1, 2, 3, 4].map(() => invite(to).kind)).toEqual(['ordered', 'ordered', 'ordered', 'refused']);
});

it("the audit log forgets a deleted account's addresses and ban reasons, and nobody else's", () => {
  chat.createUser('bob');
  operate({ kind: 'invite', key: 'k', uses: 1, ...TERMS, note: EVE });
  for (const mail of ['old@example.com', EVE]) operate({ kind: 'address', name: 'EVE', mail });
  for (const name of ['eve', 'bob']) ban(name);
  expect(auditNotes()).toHaveLength(5);

  operate({ kind: 'delete', name: 'eve' });
  expect(auditNotes()).toEqual(['spam']);
});
