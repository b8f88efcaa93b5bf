/*
 * Single sign-on (SSO). In the log, `vouch` logs in an identity that the provider has verified, its `company`
 * field identifies that identity, and `rest` expires old SSO logins. The refusal `rests` means that the
 * account needs a new SSO login, and `only-logs-in` that an app password lacks the right.
 *
 * `checkedLogin(chat, id, passwordMatches)` builds a login with a password, and the result `check-again`
 * means that the password must be checked anew.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { clientKey } from '../../../src/chat/ids.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { Chat, checkedLogin, create, login, n1, n2, send, type TestConnection } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

const DAY_MS = 86_400_000;

/** The operator command that turns SSO on. A login is valid for `days`. */
const PROVIDER: OperatorCommand = {
  kind: 'login',
  login: 'on',
  issuer: 'https://login.example.com',
  client: 'conclave',
  secret: 'hush',
  name: 'Example Ltd',
  only: 'groups=chat',
  mail: 'verified',
  days: 30,
};

/** The command that a node submits after the provider has verified `identity`. */
const ssoLogin = (identity: string, { mail = '', name = identity, displayName = '' } = {}): CommandBody => ({
  kind: 'vouch',
  company: identity,
  mail,
  name,
  displayName,
});

let chat: Chat;

/** Runs an operator command on connection 0, which is the node itself. Its result on success is `ordered`. */
const operate = (command: OperatorCommand): ChatResult =>
  chat.do({ node: n1, number: 0 }, { kind: 'operate', operator: 'root', command });
const loggedInAs = (connection: TestConnection): string | null =>
  chat.view(connection)?.account?.name ?? null;
const personOf = (name: string) => chat.machine.people().byName(name)!;

/** Connects a device, which is a client that numbers its requests, and logs it in with this command. */
function connectDevice(secret: string, body: CommandBody): TestConnection {
  const connection = chat.connect(n2);
  chat.do(connection, { kind: 'hello-device', client: clientKey(secret), floor: 1 });
  expect(chat.doNumbered(connection, 1, body)).toMatchObject({
    kind: expect.stringMatching(/^(?:logged-in|created)$/),
  });
  return connection;
}

// Each test starts with SSO turned on.
beforeEach(() => {
  chat = new Chat();
  expect(operate(PROVIDER)).toMatchObject({ kind: 'ordered', subject: 'https://login.example.com' });
});

describe('an SSO login', () => {
  it('creates an account for an unknown identity, even if registration is closed', () => {
    operate({ kind: 'registration', registration: 'closed' });
    const connection = chat.connect();
    const annsLogin = ssoLogin('c-ann', { name: 'ann', displayName: 'Anna Müller', mail: 'ann@example.com' });
    expect(chat.do(connection, annsLogin)).toEqual({ kind: 'created', name: 'ann' });
    expect(personOf('ann')).toMatchObject({
      ssoIdentity: 'c-ann',
      displayName: 'Anna Müller',
      mail: 'ann@example.com',
      isMailFromOperator: false,
      password: 'own',
    });
    expect(chat.do(chat.connect(), checkedLogin(chat, 'ann123', false)).kind, 'no password fits').toBe(
      'not-recognized',
    );
  });

  it('finds the existing account after the name at the provider has changed', () => {
    chat.do(chat.connect(), ssoLogin('c-ann', { name: 'ann' }));
    const connection = chat.connect();
    expect(chat.do(connection, ssoLogin('c-ann', { name: 'married' }))).toEqual({
      kind: 'logged-in',
      name: 'ann',
    });
    expect(chat.names()).toEqual(['ann']);
  });

  it('never takes over an account by name, and picks a numbered name instead', () => {
    chat.do(chat.createUser('ann', n1, 'own'), send('ann', 'my diary'));
    expect(chat.do(chat.connect(), ssoLogin('c-next', { name: 'Ann' }))).toEqual({
      kind: 'created',
      name: 'Ann2',
    });
    expect(chat.do(chat.connect(), ssoLogin('c-third', { name: 'ann' }))).toEqual({
      kind: 'created',
      name: 'ann3',
    });

    // A name has at most 32 characters, so the number replaces the last one.
    const long = 'a'.repeat(32);
    chat.createUser(long);
    expect(chat.do(chat.connect(), ssoLogin('c-long', { name: long }))).toEqual({
      kind: 'created',
      name: `${'a'.repeat(31)}2`,
    });

    // "all" is reserved.
    expect(chat.do(chat.connect(), ssoLogin('c-all', { name: 'all' }))).toMatchObject({ name: 'all2' });
  });

  it("drops a display name that is another account's name", () => {
    chat.createUser('boss', n1, 'own');
    chat.do(chat.connect(), ssoLogin('c-1', { name: 'eve', displayName: 'Boss' }));
    chat.do(chat.connect(), ssoLogin('c-2', { name: 'ann', displayName: 'ann' }));
    expect([personOf('eve').displayName, personOf('ann').displayName]).toEqual(['', 'ann']);
  });

  it('links an account by email address once, and only if an operator set the address', () => {
    chat.createUser('ann', n1, 'own');
    chat.createUser('bob', n1, 'own');
    operate({ kind: 'address', name: 'ann', mail: 'Ann@example.com' });
    const { account } = personOf('bob');
    chat.do({ node: n1, number: 0 }, { kind: 'set-mail', account, mail: 'boss@example.com' });
    expect(personOf('bob').mail).toBe('boss@example.com');

    // bob confirmed his address himself (`set-mail`), so the identity with that address gets a new account.
    expect(chat.do(chat.connect(), ssoLogin('c-boss', { name: 'boss', mail: 'boss@example.com' }))).toEqual({
      kind: 'created',
      name: 'boss',
    });

    // An operator set ann's address, so the first identity with it is linked, and the second is not.
    const connection = chat.connect();
    expect(chat.do(connection, ssoLogin('c-ann', { name: 'a.m', mail: 'ann@EXAMPLE.com' }))).toEqual({
      kind: 'logged-in',
      name: 'ann',
    });
    expect(chat.do(chat.connect(), ssoLogin('c-other', { name: 'x', mail: 'ann@example.com' }))).toEqual({
      kind: 'created',
      name: 'x',
    });
  });

  it('does not re-enable email for a user who removed their address', () => {
    const annsLogin = ssoLogin('c-ann', { name: 'ann', mail: 'ann@example.com' });
    const connection = chat.connect();
    chat.do(connection, annsLogin);
    // `mail` removes the address. The next SSO login supplies it again.
    expect(chat.do(connection, { kind: 'mail' })).toMatchObject({ action: 'mail-removed' });
    chat.do(connection, annsLogin);
    chat.do(connection, { kind: 'logout' });
    expect(chat.machine.people().emailCandidates(0)).toEqual([]);
  });

  it('links the identity to the logged-in account, which keeps its password', () => {
    const ann = chat.createUser('ann', n1, 'own');
    expect(chat.do(ann, ssoLogin('c-ann'))).toEqual({ kind: 'logged-in', name: 'ann' });
    expect(loggedInAs(ann)).toBe('ann');
    expect(chat.do(chat.connect(), ssoLogin('c-ann'))).toEqual({ kind: 'logged-in', name: 'ann' });
    expect(chat.do(chat.connect(), checkedLogin(chat, 'ann123', true)).kind, 'her password stays').toBe(
      'logged-in',
    );
  });

  it('is refused if the logged-in account or the identity is linked elsewhere', () => {
    chat.do(chat.connect(), ssoLogin('c-ann', { name: 'ann' }));
    const bob = chat.createUser('bob', n1, 'own');
    // The identity belongs to ann.
    expect(chat.do(bob, ssoLogin('c-ann'))).toMatchObject({ why: 'other-login', subject: 'bob' });

    // Now bob's account has an identity, so it accepts no other.
    chat.do(bob, ssoLogin('c-bob'));
    expect(chat.do(bob, ssoLogin('c-new'))).toMatchObject({ why: 'other-login' });
    expect(chat.do(bob, ssoLogin('c-bob'))).toEqual({ kind: 'logged-in', name: 'bob' });
    expect(loggedInAs(bob)).toBe('bob');
    expect(chat.names()).toEqual(['ann', 'bob']);
  });

  it('is refused for a banned account, with the reason', () => {
    chat.do(chat.connect(), ssoLogin('c-ann', { name: 'ann' }));
    chat.createUser('bob', n1, 'own');
    operate({ kind: 'address', name: 'bob', mail: 'bob@example.com' });
    for (const name of ['ann', 'bob']) operate({ kind: 'ban', name, note: 'left the company' });
    for (const attempt of [ssoLogin('c-ann'), ssoLogin('c-bob', { mail: 'bob@example.com' })])
      expect(chat.do(chat.connect(), attempt)).toMatchObject({ why: 'banned', subject: 'left the company' });
  });

  it('cannot be linked from a session that used an app password', () => {
    chat.do(chat.createUser('ann', n1, 'own'), { kind: 'app', name: 'bot', key: 'k' });
    const bot = chat.connect();
    chat.do(bot, { kind: 'log-in-app', id: 'ann123', key: 'k', after: 0 });
    expect(chat.do(bot, ssoLogin('c-thief'))).toMatchObject({ why: 'only-logs-in' });

    // ann's password still works, and the identity does not log in to her account.
    expect(chat.do(chat.connect(), checkedLogin(chat, 'ann123', true))).toMatchObject({
      kind: 'logged-in',
      name: 'ann',
    });
    const thief = chat.connect();
    chat.do(thief, ssoLogin('c-thief', { name: 'thief' }));
    expect(loggedInAs(thief)).toBe('thief');
  });

  it('locks an account that had no password, and ends its other sessions', () => {
    const ann = chat.createUser('ann');
    const otherSession = chat.connect();
    chat.do(otherSession, { kind: 'hello-device', client: clientKey('g'), floor: 1 });
    chat.doNumbered(otherSession, 1, login('ann123'));
    chat.do(ann, ssoLogin('c-ann'));
    expect([ann, otherSession].map(loggedInAs)).toEqual(['ann', null]);
    expect(chat.do(chat.connect(), login('ann123')).kind).toBe('check-again');
  });

  it('invalidates a pending one-time password', () => {
    operate({ kind: 'add', name: 'ann', passwordHash: 'made', forMs: DAY_MS });
    operate({ kind: 'address', name: 'ann', mail: 'ann@example.com' });
    const stale = checkedLogin(chat, 'ann123', true);
    expect(chat.do(chat.connect(), ssoLogin('c-ann', { mail: 'ann@example.com' })).kind).toBe('logged-in');
    expect(chat.do(chat.connect(), stale).kind, 'the one-time password is invalid now').toBe('check-again');
    expect(personOf('ann')).toMatchObject({ oneTimePasswordUntilMs: null });
  });

  it('is refused while the provider is off, but not after a restore', () => {
    operate({ ...PROVIDER, login: 'off', issuer: '' });
    expect(chat.do(chat.connect(), ssoLogin('c-ann'))).toMatchObject({ why: 'no-provider' });
    operate({ ...PROVIDER, login: 'on', issuer: '' });
    expect(chat.do(chat.connect(), ssoLogin('c-ann')).kind, 'the earlier provider is restored').toBe(
      'created',
    );

    chat.machine.suspendIntegrations();
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
    expect(chat.do(chat.connect(), ssoLogin('c-ann')).kind).toBe('logged-in');
    expect(chat.machine.integrations().undecided).toEqual({ push: false, webhooks: 0 });
  });
});

describe('configuring the identity provider', () => {
  it.each([
    ['http://login.example.com', 'no-such-provider'],
    ['https://login.example.com?x=1', 'no-such-provider'],
    ['https://user@login.example.com', 'no-such-provider'],
  ])('refuses the issuer %s', (issuer, why) => {
    expect(operate({ ...PROVIDER, issuer })).toMatchObject({ why, subject: issuer });
  });

  it('refuses to turn SSO on without an issuer', () => {
    chat = new Chat();
    expect(operate({ ...PROVIDER, issuer: '' })).toMatchObject({
      why: 'no-such-provider',
      subject: '',
    });
  });

  it('is recorded in the audit log without the client secret', () => {
    const [entry] = chat.machine.people().auditLog;
    expect(JSON.stringify(entry)).not.toContain('hush');
    expect(entry).toMatchObject({ what: 'login', subject: 'https://login.example.com' });
  });
});

describe('SSO login expiry', () => {
  /**
   * Ann has an older password, a linked identity, a phone, an app password for irssi, and a push
   * subscription.
   */
  function setUpAnn(): { readonly phone: TestConnection; readonly irssi: TestConnection } {
    const ann = chat.createUser('ann', n1, 'own');
    chat.do(ann, ssoLogin('c-ann'));
    chat.do(ann, { kind: 'app', name: 'irssi', key: 'k' });
    operate({ kind: 'push', push: 'on', contact: '' });
    chat.do(ann, { kind: 'push', address: 'https://a', key: 'B', auth: 'c' });
    const phone = connectDevice('d1', ssoLogin('c-ann'));
    const irssi = connectDevice('d2', { kind: 'log-in-app', id: 'ann123', key: 'k', after: 0 });
    return { phone, irssi };
  }
  const expireLogins = (): ChatResult => chat.do({ node: n1, number: 0 }, { kind: 'rest' });

  it('ends all sessions 30 days after the last SSO login, and blocks other credentials', () => {
    const { phone, irssi } = setUpAnn();
    chat.advanceTime(29 * DAY_MS);
    expect(expireLogins()).toMatchObject({ count: 0 });
    expect([phone, irssi].map(loggedInAs)).toEqual(['ann', 'ann']);

    // On day 30, the login expires. The machine learns the time from its next command, here a `trim`.
    chat.advanceTime(DAY_MS);
    chat.do({ node: n1, number: 0 }, { kind: 'trim' });
    expect(chat.machine.people().hasExpiredSsoLogins).toBe(true);
    expect(expireLogins()).toMatchObject({ count: 1 });
    expect(chat.machine.people().hasExpiredSsoLogins).toBe(false);
    expect([phone, irssi].map(loggedInAs)).toEqual([null, null]);
    expect(chat.view(phone)?.loggedOutBecause).toBe('lapsed');
    expect(personOf('ann').browsers, 'push subscriptions are deleted').toEqual([]);

    // Neither her password nor her app password logs in now.
    const credentials = [
      checkedLogin(chat, 'ann123', true),
      { kind: 'log-in-app', id: 'ann123', key: 'k', after: 0 } as const,
    ];
    for (const credential of credentials)
      expect(chat.do(chat.connect(), credential), credential.kind).toMatchObject({
        why: 'rests',
        subject: 'Example Ltd',
      });
    expect(expireLogins(), 'a second run finds nothing').toMatchObject({ count: 0 });
  });

  it('ends downloads at once, before the leader has ended the logins', () => {
    const phone = connectDevice('phone', ssoLogin('c-ann', { name: 'ann' }));
    const mayDownload = () => chat.machine.files().loggedInClients(personOf('ann').account);
    expect(mayDownload()).toEqual([clientKey('phone')]);

    chat.advanceTime(30 * DAY_MS);
    chat.do({ node: n1, number: 0 }, { kind: 'trim' });
    expect([loggedInAs(phone), mayDownload()]).toEqual(['ann', []]);
  });

  it('is lifted by a new SSO login, also for app passwords', () => {
    setUpAnn();
    chat.advanceTime(31 * DAY_MS);
    expireLogins();
    expect(chat.do(chat.connect(), ssoLogin('c-ann'))).toEqual({ kind: 'logged-in', name: 'ann' });
    const irssi = chat.connect();
    chat.do(irssi, { kind: 'log-in-app', id: 'ann123', key: 'k', after: 0 });
    expect(loggedInAs(irssi)).toBe('ann');
  });

  it('is postponed by 30 days when an operator resets the password', () => {
    setUpAnn();
    chat.advanceTime(31 * DAY_MS);
    expireLogins();

    operate({ kind: 'reset', name: 'ann', passwordHash: 'made', forMs: 40 * DAY_MS });
    const { proof } = checkedLogin(chat, 'ann123', true) as Extract<CommandBody, { kind: 'login' }>;
    const choice = { kind: 'choose-password', id: 'ann123', proof, passwordHash: 'new' } as const;

    const later = chat.withMachine(copyOf(chat.machine));
    // ann may choose a password now. On a copy in which she waits 31 days, she may not.
    expect(chat.do(chat.connect(), choice).kind).toBe('logged-in');
    later.advanceTime(31 * DAY_MS);
    expect(later.do(later.connect(), choice), 'the extension expires too').toMatchObject({ why: 'rests' });
  });

  it('does not apply while SSO is off, or to accounts without SSO', () => {
    const { phone } = setUpAnn();
    const bob = chat.createUser('bob', n1, 'own');
    chat.advanceTime(31 * DAY_MS);
    operate({ ...PROVIDER, login: 'off', issuer: '' });
    expireLogins();
    expect([phone, bob].map(loggedInAs)).toEqual(['ann', 'bob']);
  });

  it('expires 99 accounts with one command', () => {
    for (let i = 0; i < 99; i += 1) connectDevice(`d${i}`, ssoLogin(`c${i}`, { name: `p${i}` }));
    chat.advanceTime(31 * DAY_MS);
    expect(expireLogins()).toMatchObject({ count: 99 });
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
  });
});

it('SSO links survive a snapshot', () => {
  chat.do(chat.connect(), ssoLogin('c-ann', { name: 'ann', mail: 'ann@example.com' }));
  const copy = chat.withMachine(copyOf(chat.machine));
  expect(copy.machine.stateHash()).toBe(chat.machine.stateHash());
  expect(copy.do(copy.connect(), ssoLogin('c-ann'))).toEqual({ kind: 'logged-in', name: 'ann' });
  expect(copy.do(copy.connect(), create('bob')).kind).toBe('created');
});

it('the private profile shows when an SSO login expires, and whether there is a password', () => {
  chat.do(chat.connect(), ssoLogin('c-ann', { name: 'ann', mail: 'ann@example.com' }));
  chat.createUser('bob', n1, 'own');
  const profileOf = (name: string) => chat.machine.conversations().privateProfile(personOf(name).account);
  const { ssoLoginMs, loginsExpireMs, ...others } = profileOf('ann');
  expect(loginsExpireMs - ssoLoginMs).toBe(30 * DAY_MS);
  expect(others).toEqual({ quietUntilMs: 0, quietHours: '', mail: 'ann@example.com', password: 'none' });
  expect(profileOf('bob')).toMatchObject({ mail: '', loginsExpireMs: 0, password: 'own' });
});
