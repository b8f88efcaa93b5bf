/* The list `administration|people`. Ann is an administrator. */

import { beforeEach, expect, it } from 'vitest';
import { withoutYielding } from '../../../src/base/work.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { Chat, n1 } from '../harness.ts';

const NODE = { node: n1, number: 0 };
const HOUR_MS = 3_600_000;
const ADDRESS = 'ben@example.com';
const MAIL_ON = {
  kind: 'mail',
  mail: 'on',
  server: 'smtp://mail.example.com',
  from: 'chat@example.com',
  user: '',
  password: '',
} as const;
const SSO_ON = {
  kind: 'login',
  login: 'on',
  issuer: 'https://login.example.com',
  client: 'conclave',
  secret: 'hush',
  name: 'Example Ltd',
  only: 'groups=chat',
  mail: 'verified',
  days: 30,
} as const;
let chat: Chat;

const operate = (command: OperatorCommand) =>
  expect(chat.do(NODE, { kind: 'operate', operator: 'root', command })).toMatchObject({ kind: 'ordered' });
const credentialOf = (name: string) => chat.machine.credentialById(`${name}123`)!;
const listFor = (name: string) =>
  withoutYielding(
    chat.machine.conversations().administration(credentialOf(name).account, { list: 'people', room: '' }),
  );
const lineOf = (name: string) =>
  (listFor('ann') as readonly string[]).find((line) => line.startsWith(`${name}|`));

function importBen(): void {
  const ben = { origin: 'U1', account: 0, name: 'ben', displayName: 'Ben Okafor', mail: ADDRESS } as const;
  const people = [{ ...ben, passwordHash: 'hash', forMs: HOUR_MS }];
  chat.do(NODE, { kind: 'bring-people', operator: 'root', from: 'Slack', people });
}

function proofOf(name: string) {
  const { account, credentialVersion } = credentialOf(name);
  return { kind: 'checked', account, credentialVersion, passwordMatches: true } as const;
}

beforeEach(() => {
  // The account `old` is from version 1 of the rules, which recorded no logins.
  chat = new Chat({}, { version: 1 });
  chat.createUser('old');
  chat.machine.behaviourChanged(NEWEST);
  chat.do(NODE, { kind: 'clock', wallTimeMs: 1_700_000_000_000 });

  chat.createUser('ann', n1, 'hash');
  operate({ kind: 'grant-admin', name: 'ann' });
});

it('only administrators get the list of accounts', () => {
  expect(listFor('old')).toBe('not-an-administrator');
});

it('an account that its user created has signed in, even if it is older than the record of logins', () => {
  expect(lineOf('ann')).toMatch(/^ann\|bot=no;created=2023-\S+;admin=yes;address=none\|$/);
  expect(lineOf('old')).toBe('old|bot=no;address=none|');
});

it("an operator's new account has never signed in, also after a login that lacks a new password", () => {
  operate({ kind: 'add', name: 'cleo', passwordHash: 'hash', forMs: HOUR_MS });
  chat.do(chat.connect(), { kind: 'login', id: 'cleo123', proof: proofOf('cleo') });
  expect(lineOf('cleo')).toContain('login=never');
});

const FIRST_LOGINS: Readonly<Record<string, () => CommandBody>> = {
  'a one-time password': () => ({
    kind: 'choose-password',
    id: 'ben123',
    proof: proofOf('ben'),
    passwordHash: 'new',
  }),
  'an emailed link': () => ({ ...proofOf('ben'), kind: 'renew-password', passwordHash: 'new' }),
  'single sign-on': () => {
    operate(SSO_ON);
    return { kind: 'vouch', company: 'a'.repeat(32), mail: ADDRESS, name: 'ben', displayName: '' };
  },
};

it.each(Object.keys(FIRST_LOGINS))('an imported account has never signed in until it uses %s', (way) => {
  importBen();
  operate(MAIL_ON);
  expect(lineOf('ben')).toContain('login=never');

  chat.do(chat.connect(), FIRST_LOGINS[way]!());
  expect(lineOf('ben')).not.toContain('login=never');

  // A new one-time password does not undo that.
  operate({ kind: 'reset', name: 'ben', passwordHash: 'other', forMs: HOUR_MS });
  expect(lineOf('ben')).not.toContain('login=never');
});

it('a password link needs email, an address and no single sign-on, and the address is never listed', () => {
  importBen();
  expect(lineOf('ben')).toMatch(/;login=never\|Ben Okafor$/);

  operate(MAIL_ON);
  expect(lineOf('ben')).toContain('link=yes');
  expect(lineOf('ann')).not.toContain('link=yes');
  expect(String(listFor('ann'))).not.toContain('@');

  chat.do(chat.connect(), FIRST_LOGINS['single sign-on']!());
  expect(lineOf('ben')).not.toContain('link=yes');
});
