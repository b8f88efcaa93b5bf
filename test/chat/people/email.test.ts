/*
 * Email addresses, password reset links, and emails about missed messages. The command `set-mail` confirms an
 * address, `mail` removes it, and `renew-password` uses a reset link. `mailed` records that an email about
 * missed messages was sent, or with `upTo: 0` that the user unsubscribed.
 *
 * The result `ordered` means success, and `noted` that nothing happened. `vouch` is a login by single
 * sign-on, and the refusal `rests` means that one is needed.
 *
 * `checkedLogin(chat, id, true)` is a login with the right password. A user gets one email for each absence.
 * "Re-armed" means that the user may be sent another.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { clientKey, type AccountIndex } from '../../../src/chat/ids.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { Chat, checkedLogin, n1, n2, send, type TestConnection } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

const HOUR_MS = 3_600_000;

let chat: Chat;
let ann: TestConnection;
const node = { node: n1, number: 0 };

const operate = (command: OperatorCommand): ChatResult =>
  chat.do(node, { kind: 'operate', operator: 'root', command });
const personOf = (name: string) => chat.machine.people().byName(name)!;
/** The user has opened the confirmation link that was sent to this address. */
const confirmAddress = (name: string, mail: string): ChatResult =>
  chat.do(node, { kind: 'set-mail', account: personOf(name).account, mail });
/** The accounts that may be sent an email about missed messages. */
const emailCandidates = (): readonly AccountIndex[] => chat.machine.people().emailCandidates(HOUR_MS);
/** Records that the user was sent an email about the messages up to the ID `upTo`. */
const recordEmail = (name: string, upTo: number): ChatResult =>
  chat.do(node, { kind: 'mailed', account: personOf(name).account, upTo: upTo as never });

// In each test, ann exists, and has the password "own".
beforeEach(() => {
  chat = new Chat();
  ann = chat.createUser('ann', n1, 'own');
});

describe('an email address', () => {
  it('belongs to one account at a time, until its owner removes it', () => {
    expect(confirmAddress('ann', 'ann@example.com')).toMatchObject({ kind: 'ordered', subject: 'ann' });

    // Neither bob nor an operator can give the address to a second account, even with other capitals.
    chat.createUser('bob');
    expect(confirmAddress('bob', 'Ann@Example.com')).toMatchObject({ why: 'mail-taken' });
    expect(operate({ kind: 'address', name: 'bob', mail: 'ann@example.com' })).toMatchObject({
      why: 'mail-taken',
    });

    expect(chat.do(ann, { kind: 'mail' })).toMatchObject({ action: 'mail-removed' });
    expect(confirmAddress('bob', 'ann@example.com')).toMatchObject({ kind: 'ordered' });

    // A confirmation link of a deleted account no longer works.
    const { account } = personOf('ann');
    chat.do(ann, { kind: 'delete', id: 'ann123' });
    expect(chat.do(node, { kind: 'set-mail', account, mail: 'a@b' })).toMatchObject({ why: 'link-used' });
  });

  it('cannot be removed from a session that used an app password', () => {
    chat.do(ann, { kind: 'app', name: 'bot', key: 'k' });
    const bot = chat.connect();
    chat.do(bot, { kind: 'log-in-app', id: 'ann123', key: 'k', after: 0 });
    expect(chat.do(bot, { kind: 'mail' })).toMatchObject({ why: 'only-logs-in' });
  });

  it('is validated and audited when an operator sets it', () => {
    expect(operate({ kind: 'address', name: 'ann', mail: 'ann' })).toMatchObject({ why: 'no-mail-address' });
    expect(operate({ kind: 'address', name: 'nobody', mail: '' })).toMatchObject({ why: 'no-person' });
    operate({ kind: 'address', name: 'ann', mail: 'ann@example.com' });
    expect(personOf('ann')).toMatchObject({ mail: 'ann@example.com', isMailFromOperator: true });
    expect(chat.machine.people().auditLog.at(-1)).toMatchObject({
      what: 'address',
      note: 'ann@example.com',
    });
  });
});

describe('a password reset link', () => {
  const useResetLink = (credentialVersion: number, passwordHash = 'new'): CommandBody => ({
    kind: 'renew-password',
    account: personOf('ann').account,
    credentialVersion,
    passwordHash,
  });
  /** The account's credential version. A reset link is bound to it, and a new password changes it. */
  const currentVersion = (): number => chat.machine.credentialById('ann123')!.credentialVersion;

  it("cannot be used for a webhook's bot account", () => {
    chat.do(ann, { kind: 'found', room: '#den', entry: 'open', shows: 'all' });
    operate({ kind: 'hook', room: '#den', name: 'disk', key: 'ab'.repeat(16) });
    const { account } = personOf('disk-bot');
    const onlyPosts = { why: 'only-posts', subject: 'disk-bot' };
    expect(operate({ kind: 'address', name: 'disk-bot', mail: 'ann@example.com' })).toMatchObject(onlyPosts);

    // The refused link must not log in as the bot. If it did, the bot could leave its room, and break
    // snapshots.
    const asBot = chat.connect();
    expect(chat.do(asBot, { ...useResetLink(1), account } as CommandBody)).toMatchObject(onlyPosts);
    chat.do(asBot, { kind: 'leave', room: '#den' });
    expect(copyOf(chat.machine).stateHash()).toBe(chat.machine.stateHash());
  });

  it("works once, and ends the account's other sessions", () => {
    const versionInLink = currentVersion();
    const connection = chat.connect();

    expect(chat.do(connection, useResetLink(versionInLink))).toEqual({ kind: 'logged-in', name: 'ann' });
    expect(chat.view(ann)?.account).toBe(null);
    expect(chat.view(connection)?.account?.name).toBe('ann');

    // The link is used up, and a login with the current password still works.
    expect(chat.do(chat.connect(), useResetLink(versionInLink, 'thief'))).toMatchObject({ why: 'link-used' });
    expect(chat.do(chat.connect(), checkedLogin(chat, 'ann123', true)).kind).toBe('logged-in');
  });

  it('is refused for a banned account, and for an account that uses single sign-on', () => {
    operate({ kind: 'ban', name: 'ann', note: 'spam' });
    expect(chat.do(chat.connect(), useResetLink(currentVersion()))).toMatchObject({
      why: 'banned',
      subject: 'spam',
    });

    operate({ kind: 'unban', name: 'ann' });
    const provider = {
      issuer: 'https://a.example',
      client: 'c',
      secret: '',
      name: 'A',
      only: 'groups=chat',
      days: 30,
    };
    operate({ kind: 'login', login: 'on', mail: 'verified', ...provider });
    const connection = chat.connect();
    chat.do(connection, checkedLogin(chat, 'ann123', true));
    chat.do(connection, { kind: 'vouch', company: 'c-ann', mail: '', name: 'ann', displayName: '' });
    expect(
      chat.do(chat.connect(), useResetLink(currentVersion())),
      'the password would outlive the SSO login',
    ).toMatchObject({
      why: 'rests',
    });
  });

  it('does not work for a new account with the same name', () => {
    const oldLink = useResetLink(currentVersion());
    chat.do(ann, { kind: 'delete', id: 'ann123' });
    chat.createUser('ann', n1, 'another');
    expect(chat.do(chat.connect(), oldLink)).toMatchObject({ why: 'link-used' });
  });
});

describe('email about missed messages', () => {
  beforeEach(() => {
    confirmAddress('ann', 'ann@example.com');
    chat.do(ann, { kind: 'logout' });
  });

  it('is sent once to an offline user, and again only after their next login', () => {
    const [account] = emailCandidates();
    expect(account).toBe(personOf('ann').account);
    expect(recordEmail('ann', 5)).toMatchObject({ kind: 'ordered' });
    expect(recordEmail('ann', 6), 'a duplicate from a stale leader').toEqual({ kind: 'noted' });
    expect(emailCandidates()).toEqual([]);

    const connection = chat.connect(n2);
    chat.do(connection, checkedLogin(chat, 'ann123', true));
    expect(emailCandidates(), 'she is online').toEqual([]);
    chat.do(connection, { kind: 'logout' });
    expect(emailCandidates()).toEqual([account]);
  });

  it('is re-armed by choosing a new password, even if an email is sent during that session', () => {
    confirmAddress('ann', 'ann@example.com');
    chat.do(ann, { kind: 'logout' });
    recordEmail('ann', 1);

    // After an operator's reset, ann logs in by choosing a password. A second email is recorded meanwhile.
    operate({ kind: 'reset', name: 'ann', passwordHash: 'once', forMs: HOUR_MS });
    const { proof } = checkedLogin(chat, 'ann123', true) as Extract<CommandBody, { readonly kind: 'login' }>;
    const session = chat.connect();
    chat.do(session, { kind: 'choose-password', id: 'ann123', proof, passwordHash: 'own' });
    recordEmail('ann', 2);
    chat.do(session, { kind: 'logout' });
    expect(emailCandidates()).toEqual([personOf('ann').account]);
  });

  it('is re-armed when a logged-in device reconnects', () => {
    const phone = chat.connect(n2);
    chat.do(phone, { kind: 'hello-device', client: clientKey('d'), floor: 1 });
    chat.doNumbered(phone, 1, checkedLogin(chat, 'ann123', true));
    chat.do(phone, { kind: 'logout' });
    recordEmail('ann', 5);
    expect(emailCandidates()).toEqual([]);

    const again = chat.connect(n2);
    chat.do(again, { kind: 'hello-device', client: clientKey('d'), floor: 2 });
    chat.do(again, { kind: 'logout' });
    expect(emailCandidates()).toHaveLength(1);
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
  });

  it('stays off after an unsubscribe, until the address is confirmed again', () => {
    recordEmail('ann', 0);

    const connection = chat.connect();
    chat.do(connection, checkedLogin(chat, 'ann123', true));
    chat.do(connection, { kind: 'logout' });
    expect(emailCandidates()).toEqual([]);
    expect(personOf('ann').mail).toBe('ann@example.com');

    // A replica that is restored from a snapshot remembers the unsubscribe.
    const copy = copyOf(chat.machine);
    expect(copy.stateHash()).toBe(chat.machine.stateHash());
    expect(copy.people().emailCandidates(HOUR_MS)).toEqual([]);

    chat.do(connection, checkedLogin(chat, 'ann123', true));
    confirmAddress('ann', 'ann@example.com');
    chat.do(connection, { kind: 'logout' });
    expect(emailCandidates(), 'she wants it again').toHaveLength(1);
  });

  it('is not sent to banned users, or users without an address', () => {
    chat.do(chat.createUser('bob'), send('ann', 'hi'));
    operate({ kind: 'ban', name: 'ann', note: '' });
    expect(emailCandidates()).toEqual([]);
    expect(recordEmail('bob', 5)).toEqual({ kind: 'noted' });
    expect(personOf('bob').mailedUpTo).toBe(0);
  });
});

describe('the mail server setting', () => {
  const server = {
    server: 'smtp://mail.example.com:587',
    from: 'chat@example.com',
    user: '',
    password: 'hush',
  };

  it('can be set, turned off, and turned on again with the same values', () => {
    expect(operate({ kind: 'mail', mail: 'on', ...server })).toMatchObject({ kind: 'ordered' });
    expect(chat.machine.people().mailServer).toEqual(server);
    operate({ kind: 'mail', mail: 'off', server: '', from: '', user: '', password: '' });
    expect(chat.machine.people().mailServer).toBe(null);
    // Empty fields keep the earlier values.
    operate({ kind: 'mail', mail: 'on', server: '', from: '', user: '', password: '' });
    expect(chat.machine.people().mailServer).toEqual(server);
  });

  it.each([
    ['mail.example.com', 'chat@example.com', 'no-such-server'],
    ['smtp://mail.example.com', 'chat', 'no-mail-address'],
    ['', '', 'no-such-server'],
  ])('refuses the server "%s" with the sender "%s"', (address, from, why) => {
    expect(operate({ kind: 'mail', mail: 'on', ...server, server: address, from })).toMatchObject({ why });
  });
});
