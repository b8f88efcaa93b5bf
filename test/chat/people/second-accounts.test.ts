/* When the page is advised to ask a user of single sign-on whether they have an account already. */

import { beforeEach, describe, expect, it } from 'vitest';
import { runView } from '../../../src/base/run-view.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { Chat, n1 } from '../harness.ts';

const PROVIDER = {
  client: 'chat',
  secret: '',
  name: '',
  only: 'groups=chat',
  mail: 'verified',
  days: 30,
} as const;
let chat: Chat;

const operate = (command: OperatorCommand) =>
  chat.do({ node: n1, number: 0 }, { kind: 'operate', operator: 'root', command });
const setUp = (issuer: string) => operate({ kind: 'login', login: 'on', issuer, ...PROVIDER });
const identityOf = (name: string) => ({ company: name, name, mail: `${name}@example.com`, displayName: '' });
const isAsked = (name: string) => runView(chat.machine.people().access.mayGetSecondAccount(identityOf(name)));

/** ann has only a password, and ben only single sign-on. */
beforeEach(() => {
  chat = new Chat();
  setUp('https://login.example');
  chat.createUser('ann', n1, 'hash');
  chat.do(chat.connect(), { kind: 'vouch', ...identityOf('ben') });
});

describe('the question for an existing account', () => {
  it('is for an unknown identity, and not for a linked one', async () => {
    expect([await isAsked('anna'), await isAsked('ben')]).toEqual([true, false]);
  });

  it.each([
    [
      'an address finds the account',
      () => operate({ kind: 'address', name: 'ann', mail: 'anna@example.com' }),
    ],
    ['the only unlinked account is banned', () => operate({ kind: 'ban', name: 'ann', note: '' })],
    ['a move to a new issuer refuses the user anyway', () => setUp('https://new.example')],
  ])('is left out if %s', async (_name, prepare) => {
    prepare();
    expect(await isAsked('anna')).toBe(false);
  });

  it('is asked again after an operator has unlinked an account', async () => {
    operate({ kind: 'ban', name: 'ann', note: '' });
    operate({ kind: 'unlink-sso', name: 'ben', all: false });
    expect(await isAsked('benjamin')).toBe(true);
  });
});
