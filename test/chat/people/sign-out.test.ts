/* The two forms of `sign-out`. The refusal `only-logs-in` means that an app password lacks the right. */

import { beforeEach, describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { signOut } from '../../../src/chat/commands/logins/sign-out.ts';
import { clientKey } from '../../../src/chat/ids.ts';
import { holdsPassword } from '../../../src/client/outbox.ts';
import { Chat, checkedLogin, n1, n2, type TestConnection } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

const signOutBody = (whom: 'others' | 'clients', ...secrets: string[]): CommandBody => ({
  kind: 'sign-out',
  whom,
  clients: secrets.map((it) => clientKey(it)),
});
const APP_LOGIN: CommandBody = { kind: 'log-in-app', id: 'ann123', key: 'app key', after: 0 };
const ENTER: CommandBody = { kind: 'enter', id: 'ann123', key: 'code' };
const NODE = { node: n1, number: 0 };

let chat: Chat;
/** The account's one login that is not a device. */
let terminal: TestConnection;
let laptop: TestConnection;
let tab: TestConnection;
let phone: TestConnection;
let irssi: TestConnection;

function connectDevice(secret: string, login: CommandBody): TestConnection {
  const connection = chat.connect(n2);
  chat.do(connection, { kind: 'hello-device', client: clientKey(secret), floor: 1 });
  chat.doNumbered(connection, 1, login);
  return connection;
}

/** For each connection, its account's name, or why it was logged out. */
const logins = (...connections: TestConnection[]) =>
  connections.map((it) => chat.view(it)?.account?.name ?? chat.view(it)?.loggedOutBecause);
const passwordLogin = (id = 'ann123'): CommandBody => checkedLogin(chat, id, true);

beforeEach(() => {
  chat = new Chat();
  terminal = chat.createUser('ann', n1, 'own');
  chat.do(terminal, { kind: 'app', name: 'irssi', key: 'app key' });
  laptop = connectDevice('laptop', passwordLogin());
  tab = connectDevice('tab', passwordLogin());
  phone = connectDevice('phone', passwordLogin());
  irssi = connectDevice('irssi', APP_LOGIN);
  chat.doNumbered(phone, 2, { kind: 'make-pass', key: 'code' });
});

describe('sign-out|others', () => {
  it('ends all logins but those of the caller and the named clients', () => {
    expect(chat.doNumbered(laptop, 2, signOutBody('others', 'tab', 'unknown'))).toMatchObject({
      kind: 'done',
    });
    expect(logins(laptop, tab)).toEqual(['ann', 'ann']);
    expect(logins(phone, terminal, irssi)).toEqual(['signed-out', 'signed-out', 'signed-out']);

    const copy = copyOf(chat.machine);
    expect([copy.stateHash(), copy.recomputeHash()]).toEqual(Array(2).fill(chat.machine.stateHash()));
  });

  it('revokes the login code, app passwords and emailed links, but keeps the password', () => {
    const { account, credentialVersion } = chat.machine.credentialById('ann123')!;
    chat.do(terminal, signOutBody('others'));
    expect(logins(terminal)).toEqual(['ann']);

    const reset = { kind: 'renew-password', account, credentialVersion, passwordHash: 'thief' } as const;
    expect(chat.doNumbered(phone, 3, ENTER)).toMatchObject({ why: 'no-pass' });
    expect(chat.doNumbered(phone, 4, APP_LOGIN)).toEqual({ kind: 'check-again' });
    expect(chat.doNumbered(phone, 5, reset)).toMatchObject({ why: 'link-used' });
    expect(chat.machine.credentialById('ann123')?.passwordHash).toBe('own');
  });

  it('does not spare a client that used an app password', () => {
    chat.doNumbered(laptop, 2, signOutBody('others', 'irssi'));
    expect(logins(irssi)).toEqual(['signed-out']);
  });

  it('spares a named client that is not a device', () => {
    const bot = chat.connectClient('bot');
    chat.doNumbered(bot, 1, passwordLogin());
    chat.doNumbered(laptop, 2, signOutBody('others', 'bot'));
    expect(logins(bot)).toEqual(['ann']);
  });

  it('is refused to an app password, and without a login', () => {
    expect(chat.doNumbered(irssi, 2, signOutBody('others'))).toMatchObject({ why: 'only-logs-in' });
    expect(chat.do(chat.connect(), signOutBody('others'))).toEqual({ kind: 'not-logged-in' });
    expect(logins(laptop, phone)).toEqual(['ann', 'ann']);
  });

  it('does not end a later login when it is retried', () => {
    chat.doNumbered(laptop, 2, signOutBody('others'));
    const newPhone = connectDevice('new phone', passwordLogin());
    expect(chat.doNumbered(laptop, 2, signOutBody('others'))).toMatchObject({ kind: 'done' });
    expect(logins(newPhone)).toEqual(['ann']);
  });

  it('works for an account with only single sign-on', () => {
    const provider = { issuer: 'https://login.example.com', client: 'c', secret: 's', name: 'Example' };
    const command = {
      kind: 'login',
      login: 'on',
      ...provider,
      only: 'groups=chat',
      mail: 'verified',
      days: 30,
    } as const;
    chat.do(NODE, { kind: 'operate', operator: 'root', command });

    const vouch = { kind: 'vouch', company: 'eva', mail: '', name: 'eva', displayName: '' } as const;
    const [desk, lost] = [connectDevice('desk', vouch), connectDevice('lost', vouch)];
    chat.doNumbered(desk, 2, signOutBody('others'));
    expect(logins(desk, lost, phone)).toEqual(['eva', 'signed-out', 'ann']);
  });
});

describe('sign-out|clients', () => {
  it('ends only the named logins, and needs no login itself', () => {
    const body = signOutBody('clients', 'laptop', 'tab', 'tab', 'unknown');
    expect(chat.do(chat.connect(), body)).toMatchObject({ kind: 'done' });
    expect(logins(laptop, tab)).toEqual(['signed-out', 'signed-out']);
    expect(logins(phone, terminal, irssi)).toEqual(['ann', 'ann', 'ann']);

    expect(logins(connectDevice('by code', ENTER), connectDevice('by app', APP_LOGIN))).toEqual([
      'ann',
      'ann',
    ]);
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
  });

  it('lets an app password end its own login', () => {
    chat.doNumbered(irssi, 2, signOutBody('clients', 'irssi'));
    expect(logins(irssi, laptop)).toEqual(['signed-out', 'ann']);
  });

  it('ends the login of a client that is not a device, but not the login that has replaced it', () => {
    const bot = chat.connectClient('bot');
    chat.doNumbered(bot, 1, passwordLogin());
    chat.do(chat.connect(), signOutBody('clients', 'bot'));
    expect(logins(bot)).toEqual(['signed-out']);

    chat.do(terminal, passwordLogin());
    chat.do(chat.connect(), signOutBody('clients', 'bot'));
    expect(logins(terminal)).toEqual(['ann']);
  });
});

describe('the line sign-out', () => {
  const id = 'a'.repeat(22);

  it.each([null, '', 'all', 'clients', 'clients|', 'clients|irc:1:/1', `others${`|${id}`.repeat(101)}`])(
    'is invalid, case %#',
    (rest) => expect(signOut.protocol.parse(rest)).toHaveProperty('fault'),
  );

  it('is kept out of saved states and histories, like a password', () => {
    expect(holdsPassword(`sign-out|others|${id}`)).toBe(true);
  });
});
