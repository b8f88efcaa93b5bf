/*
 * App passwords let other programs, such as the IRC client irssi, log in to an account with reduced rights.
 * `app` creates one, and `unapp` revokes it. The refusal `only-logs-in` means that a command needs the main
 * password. `check-again` asks the node to check the key against the main password.
 *
 * `checkedLogin(chat, id, passwordMatches)` builds a login with the main password.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { clientKey } from '../../../src/chat/ids.ts';
import { MAX_APPS } from '../../../src/chat/state/people.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { Chat, checkedLogin, n1, n2, deleteAccount, type TestConnection } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

const createApp = (name: string, key = `key of ${name}`): CommandBody => ({ kind: 'app', name, key });
const revokeApp = (name: string): CommandBody => ({ kind: 'unapp', name });
const appLogin = (key: string, id = 'ann123'): CommandBody => ({ kind: 'log-in-app', id, key, after: 0 });
/** `make-pass` creates a single-use code that logs in another device. */
const createLoginCode: CommandBody = { kind: 'make-pass', key: 'pass-key' };

let chat: Chat;
let ann: TestConnection;

// In each test, ann has the main password "own", and an app password whose key is "key of irssi".
beforeEach(() => {
  chat = new Chat();
  ann = chat.createUser('ann', n1, 'own');
  chat.do(ann, createApp('irssi'));
});

/** Logs in with an app password on a plain connection. */
function appConnection(key = 'key of irssi'): TestConnection {
  const connection = chat.connect(n2);
  expect(chat.do(connection, appLogin(key))).toEqual({ kind: 'logged-in', name: 'ann' });
  return connection;
}

/**
 * Connects a device, which is a client that numbers its requests (`doNumbered`), and logs it in with request
 * number 1.
 */
function connectDevice(secret: string, login: CommandBody): TestConnection {
  const connection = chat.connect(n2);
  chat.do(connection, { kind: 'hello-device', client: clientKey(secret), floor: 1 });
  chat.doNumbered(connection, 1, login);
  return connection;
}

const loggedInAs = (connection: TestConnection): string | null =>
  chat.view(connection)?.account?.name ?? null;
const appNames = (): readonly string[] =>
  chat.machine
    .conversations()
    .apps(chat.machine.credentialById('ann123')!.account)
    .map((app) => app.name);
/** Runs an operator command. Its result on success is `ordered`. */
const operate = (command: OperatorCommand): ChatResult =>
  chat.do({ node: n1, number: 0 }, { kind: 'operate', operator: 'root', command });
const changePassword = (connection: TestConnection): CommandBody => {
  const body = checkedLogin(chat, 'ann123', true);
  if (body.kind !== 'login') throw new Error(`no login at ${connection.number}`);
  return { kind: 'change-password', proof: body.proof, passwordHash: 'new' };
};

describe('an app password', () => {
  it('logs in, and is limited to ten per account', () => {
    expect(loggedInAs(appConnection())).toBe('ann');
    const again = chat.connect();
    expect(chat.do(again, appLogin('key of irssi', 'nobody123'))).toMatchObject({ kind: 'not-recognized' });
    expect(chat.do(again, appLogin('another')), 'the key may be the main password').toEqual({
      kind: 'check-again',
    });

    // Add app passwords up to the limit, each under a new request number.
    ann = connectDevice('d1', checkedLogin(chat, 'ann123', true));
    for (let i = appNames().length; i < MAX_APPS; i += 1)
      expect(chat.doNumbered(ann, i + 1, createApp(`bot ${i}`))).toMatchObject({ action: 'app-made' });
    expect(chat.doNumbered(ann, 20, createApp('one more'))).toMatchObject({
      why: 'too-many-apps',
      limit: 10,
    });
    expect(
      chat.doNumbered(ann, 21, createApp('bot 3', 'another')),
      'replacing a key is allowed at the limit',
    ).toMatchObject({
      action: 'app-made',
    });
  });

  it('cannot create credentials, change the password, delete the account or subscribe to push', () => {
    const forbidden = (connection: TestConnection): CommandBody[] => [
      createLoginCode,
      createApp('mine'),
      revokeApp('irssi'),
      changePassword(connection),
      deleteAccount('ann123'),
      { kind: 'push', address: 'https://a', key: 'B', auth: 'c' },
    ];
    operate({ kind: 'push', push: 'on', contact: '' });

    const irssi = appConnection();
    for (const body of forbidden(irssi))
      expect(chat.do(irssi, body), body.kind).toMatchObject({ why: 'only-logs-in', subject: 'irssi' });

    const phone = connectDevice('d1', appLogin('key of irssi'));
    for (const [i, body] of forbidden(phone).entries())
      expect(chat.doNumbered(phone, i + 2, body), body.kind).toMatchObject({ why: 'only-logs-in' });

    // Ordinary commands, such as creating a room (`found`), are allowed.
    expect(chat.do(irssi, { kind: 'found', room: '#den', entry: 'open', shows: 'all' })).toMatchObject({
      action: 'founded',
    });
  });

  it('restricts a device only while its latest login used the app password', () => {
    const phone = connectDevice('d1', checkedLogin(chat, 'ann123', true));
    expect(chat.doNumbered(phone, 2, createLoginCode)).toMatchObject({ action: 'pass-made' });
    chat.doNumbered(phone, 3, appLogin('key of irssi'));
    expect(chat.doNumbered(phone, 4, createLoginCode), 'logged in with the app password').toMatchObject({
      why: 'only-logs-in',
    });
    chat.doNumbered(phone, 5, checkedLogin(chat, 'ann123', true));
    expect(chat.doNumbered(phone, 6, createLoginCode), 'logged in with the main password').toMatchObject({
      action: 'pass-made',
    });
  });

  it('logs out only its own sessions when it is revoked', () => {
    const phone = connectDevice('d1', checkedLogin(chat, 'ann123', true));
    chat.doNumbered(phone, 2, createApp('bot'));
    const irssi = [connectDevice('d2', appLogin('key of irssi')), appConnection()];
    const bot = connectDevice('d3', appLogin('key of bot'));

    expect(chat.doNumbered(phone, 3, revokeApp('IRSSI'))).toMatchObject({
      action: 'app-ended',
      subject: 'irssi',
    });

    expect(irssi.map(loggedInAs)).toEqual([null, null]);
    expect([phone, bot].map(loggedInAs)).toEqual(['ann', 'ann']);
    // The revoked key no longer logs in, and cannot be revoked again.
    expect(chat.do(chat.connect(), appLogin('key of irssi'))).toEqual({ kind: 'check-again' });
    expect(chat.doNumbered(phone, 4, revokeApp('irssi'))).toMatchObject({ why: 'no-app' });
  });

  it('is revoked by a new key under the same name, but not by repeating the same key', () => {
    const phone = connectDevice('d1', checkedLogin(chat, 'ann123', true));
    const irssi = appConnection();
    chat.doNumbered(phone, 2, createApp('irssi'));
    expect(loggedInAs(irssi)).toBe('ann');
    chat.doNumbered(phone, 3, createApp('Irssi', 'another'));
    expect(loggedInAs(irssi)).toBe(null);
    expect(appNames()).toEqual(['Irssi']);
  });

  it('makes a failed password check from before its creation return check-again', () => {
    const stale = checkedLogin(chat, 'ann123', false);
    chat.do(ann, createApp('bot'));
    expect(chat.do(chat.connect(), stale)).toEqual({ kind: 'check-again' });
  });

  it.each([
    ['the owner changes the password', () => chat.do(ann, changePassword(ann))],
    ['an operator resets it', () => operate({ kind: 'reset', name: 'ann', passwordHash: 'x', forMs: 1e9 })],
    ['an operator logs the account out', () => operate({ kind: 'log-out', name: 'ann' })],
    ['an operator bans the account', () => operate({ kind: 'ban', name: 'ann', note: '' })],
    ['the account is deleted', () => chat.do(ann, deleteAccount('ann123'))],
  ])('is revoked when %s', (_, action) => {
    const irssi = connectDevice('d1', appLogin('key of irssi'));
    const { account } = chat.machine.credentialById('ann123')!;
    expect([loggedInAs(irssi), appNames()]).toEqual(['ann', ['irssi']]);

    // Each action succeeds, but the kind of a successful result differs between them.
    expect(action()).toMatchObject({ kind: expect.stringMatching(/^(?:done|ordered|deleted)$/) as string });
    expect(loggedInAs(irssi)).toBe(null);
    expect(chat.machine.conversations().apps(account)).toEqual([]);
    // The key no longer logs in. The result is `not-recognized` if the account is gone.
    expect(chat.do(chat.connect(), appLogin('key of irssi')).kind).toMatch(
      /^(?:check-again|not-recognized)$/,
    );
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
  });

  it('stays revoked after a ban is lifted', () => {
    operate({ kind: 'ban', name: 'ann', note: 'spam' });
    operate({ kind: 'unban', name: 'ann' });
    expect(chat.do(chat.connect(), appLogin('key of irssi')), 'the ban revoked it').toEqual({
      kind: 'check-again',
    });
  });

  it('survives a snapshot, with its restrictions', () => {
    const irssi = connectDevice('d1', appLogin('key of irssi'));
    const plain = appConnection();
    const restored = chat.withMachine(copyOf(chat.machine));
    expect(restored.machine.stateHash()).toBe(chat.machine.stateHash());
    expect(restored.doNumbered(irssi, 2, createLoginCode)).toMatchObject({ why: 'only-logs-in' });
    expect(restored.do(plain, createLoginCode)).toMatchObject({ why: 'only-logs-in' });
    expect(restored.do(restored.connect(), appLogin('key of irssi'))).toMatchObject({ kind: 'logged-in' });
  });
});
