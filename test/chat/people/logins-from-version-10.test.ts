/* A login from before version 11 has no stored sign-in. */

import { beforeEach, expect, it } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { Chat, create, type TestConnection } from '../harness.ts';
import { NODE } from '../inspected-chat.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

let chat: Chat;
beforeEach(() => {
  chat = new Chat({ accounts: 300 }, { version: 10 });
});

function signUp(name: string, body = create(name, 'hash')): TestConnection {
  const connection = chat.connectClient(name);
  chat.doNumbered(connection, 1, body);
  return connection;
}

function upgradeAndSet(name: string, value: string): void {
  chat.machine.behaviourChanged(NEWEST);
  chat.do(NODE, {
    kind: 'operate',
    operator: 'root',
    command: { kind: 'settings', values: [{ name, value }] },
  });
}

const isLoggedIn = (connection: TestConnection) => chat.view(connection)!.account !== null;

it('a required factor ends it, unless only single sign-on opens its account', () => {
  const provider = { issuer: 'https://login.example', client: 'c', secret: 's', name: '', only: '', days: 1 };
  chat.do(NODE, {
    kind: 'operate',
    operator: 'root',
    command: { kind: 'login', login: 'on', mail: 'verified', ...provider },
  });
  const signOn = { kind: 'vouch', company: 'b', mail: '', name: 'ben', displayName: '' } as const;
  const logins = [signUp('ann'), signUp('ben', signOn)];

  upgradeAndSet('secondFactor', '"all"');
  expect(logins.map(isLoggedIn)).toEqual([false, true]);
});

it('loginDays ends such logins in batches, which a restored replica chooses alike', () => {
  const logins = Array.from({ length: 210 }, (_, i) => signUp(`u${i}x`));
  chat.advanceTime(9 * DAY_MS);
  upgradeAndSet('loginDays', '1');
  expect(chat.doNumbered(logins[0]!, 2, { kind: 'app', name: 'bot', key: 'k' })).toMatchObject({
    why: 'sign-in-again',
  });
  const replica = chat.withMachine(copyOf(chat.machine));

  const left = [DAY_MS - 100, 100, 0].map((ms) => {
    for (const it of [chat, replica]) {
      it.advanceTime(ms);
      it.do(NODE, { kind: 'expire-logins' });
    }
    expect(replica.machine.stateHash()).toBe(chat.machine.stateHash());
    return logins.filter(isLoggedIn).length;
  });
  expect(left).toEqual([210, 10, 0]);
});
