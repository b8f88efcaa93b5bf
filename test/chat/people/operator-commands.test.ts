/*
 * Operator commands, and the account features that came with them: registration, passwords, login codes
 * (`pass` in the log) and quotas.
 *
 * `checkedLogin(chat, id, passwordMatches)` builds a login whose password the node has checked, and the
 * result `check-again` means that this check is stale. `collect` fetches the messages kept in a mailbox, and
 * `found` creates a room. Each command advances the clock by 1 ms.
 */

import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { textInPlace } from '../../../src/chat/bytes/byte-writer.ts';
import { clientKey } from '../../../src/chat/ids.ts';
import { RESTORED } from '../../../src/chat/state/settings-and-hooks.ts';
import {
  Chat,
  checkedLogin,
  collect,
  create,
  login,
  logout,
  n1,
  n2,
  send,
  textsOf,
  type TestConnection,
} from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

const DAY_MS = 86_400_000;

function newChat(limits: Partial<ChatLimits> = {}): Chat {
  const chat = new Chat(limits);
  return chat;
}

/** Runs an operator command on connection 0, which is the node itself. Its result on success is `ordered`. */
const operate = (chat: Chat, command: OperatorCommand, operator = 'root'): ChatResult =>
  chat.do({ node: n1, number: 0 }, { kind: 'operate', operator, command });

/** Connects a device, which is a client that receives all of its account's conversations, and logs it in. */
function connectDevice(chat: Chat, secret: string, id: string): TestConnection {
  const connection = chat.connect(n2);
  chat.do(connection, { kind: 'hello-device', client: clientKey(secret), floor: 1 });
  chat.doNumbered(connection, 1, checkedLogin(chat, id, true));
  return connection;
}

const loggedInAs = (chat: Chat, connection: TestConnection): string | null =>
  chat.view(connection)?.account?.name ?? null;
const logoutReason = (chat: Chat, connection: TestConnection): string | null | undefined =>
  chat.view(connection)?.loggedOutBecause;

const createLoginCode: CommandBody = { kind: 'make-pass', key: 'pass-key' };
const loginWithCode = (name: string, key = 'pass-key'): CommandBody => ({
  kind: 'enter',
  id: `${name}123`,
  key,
});

/** An operator's password reset, which gives the account a one-time password for a day. */
const reset = (name: string): OperatorCommand => ({
  kind: 'reset',
  name,
  passwordHash: 'made',
  forMs: DAY_MS,
});

describe('suspendIntegrations after a restore', () => {
  /** A chat with the webhooks "alerts" and "loud". An operator has already banned the bot of "loud". */
  const chatWithHooks = (): Chat => {
    const chat = newChat();
    chat.do(chat.createUser('ann'), { kind: 'found', room: '#ops', entry: 'open', shows: 'joining' });
    for (const name of ['alerts', 'loud']) operate(chat, { kind: 'hook', room: '#ops', name, key: name });
    operate(chat, { kind: 'ban', name: 'loud-bot', note: 'too loud' });
    return chat;
  };
  const post = (chat: Chat, key: string): ChatResult =>
    chat.do({ node: n1, number: 0 }, { kind: 'post', key, text: textInPlace('x') });
  /** What a restore has suspended: whether push is among it, and the number of webhooks. */
  const suspended = (chat: Chat) => chat.machine.integrations().undecided;

  it('disables push and webhooks until an operator re-enables them', () => {
    const chat = chatWithHooks();
    operate(chat, { kind: 'push', push: 'on', contact: '' });
    expect(suspended(chat)).toEqual({ push: false, webhooks: 0 });

    // Only "alerts" is suspended, by a ban with the reason `RESTORED`, because "loud" was banned already.
    chat.machine.suspendIntegrations();
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
    const restored = chat.withMachine(copyOf(chat.machine));
    expect(restored.machine.integrations().isPushEnabled).toBe(false);
    expect(suspended(restored)).toEqual({ push: true, webhooks: 1 });
    expect(post(restored, 'alerts')).toMatchObject({ why: 'banned', subject: RESTORED });

    // Re-enabling these leaves the earlier ban of "loud" in place.
    operate(restored, { kind: 'unban', name: 'alerts-bot' });
    operate(restored, { kind: 'push', push: 'on', contact: '' });
    expect(suspended(restored)).toEqual({ push: false, webhooks: 0 });
    expect(post(restored, 'alerts')).toMatchObject({ kind: 'done' });
    expect(post(restored, 'loud')).toMatchObject({ why: 'banned', subject: 'too loud' });
  });

  it('leaves nothing to re-enable if push was already off', () => {
    const chat = newChat();
    operate(chat, { kind: 'push', push: 'off', contact: '' });
    chat.machine.suspendIntegrations();
    expect(suspended(chat)).toEqual({ push: false, webhooks: 0 });
  });
});

describe('operator commands', () => {
  it('reset ends all sessions, and requires choosing a new password', () => {
    const chat = newChat();
    const phone = chat.createUser('ann', n1, 'own');
    const devices = ['d1', 'd2', 'd3'].map((secret) => connectDevice(chat, secret, 'ann123'));
    const stale = checkedLogin(chat, 'ann123', true);

    expect(operate(chat, reset('Ann'))).toEqual({ kind: 'ordered', subject: 'ann', count: 0 });
    for (const connection of [phone, ...devices]) {
      expect(loggedInAs(chat, connection)).toBe(null);
      expect(logoutReason(chat, connection)).toBe('operator');
    }

    // Neither the old password nor the one-time password logs in.
    const connection = chat.connect();
    expect(chat.do(connection, stale).kind, 'a check of the old password is stale').toBe('check-again');
    expect(chat.do(connection, checkedLogin(chat, 'ann123', true))).toMatchObject({ why: 'choose-password' });

    // Choosing a password logs in, and from then on so does that password.
    const { proof } = checkedLogin(chat, 'ann123', true) as Extract<
      ReturnType<typeof login>,
      { kind: 'login' }
    >;
    const choice = { kind: 'choose-password', id: 'ann123', proof, passwordHash: 'chosen' } as const;
    expect(chat.do(connection, choice)).toEqual({ kind: 'logged-in', name: 'ann' });
    expect(chat.do(chat.connect(), choice).kind, 'the one-time password works once').toBe('check-again');
    expect(chat.do(chat.connect(), checkedLogin(chat, 'ann123', true)).kind).toBe('logged-in');
  });

  it('log-out and ban revoke an unused login code', () => {
    const chat = newChat();
    const [ann, bob] = [chat.createUser('ann', n1, 'own'), chat.createUser('bob')];
    for (const connection of [ann, bob]) chat.do(connection, createLoginCode);
    operate(chat, { kind: 'log-out', name: 'ann' });
    expect(chat.do(chat.connect(), loginWithCode('ann'))).toMatchObject({ why: 'no-pass' });
    operate(chat, { kind: 'ban', name: 'bob', note: 'spam' });
    operate(chat, { kind: 'unban', name: 'bob' });
    expect(chat.do(chat.connect(), loginWithCode('bob'))).toMatchObject({ why: 'no-pass' });
  });

  it('add creates a one-time password that expires', () => {
    const chat = newChat();
    expect(operate(chat, { kind: 'add', name: 'ann', passwordHash: 'made', forMs: DAY_MS }).kind).toBe(
      'ordered',
    );
    chat.advanceTime(DAY_MS + 1_000);
    expect(chat.do(chat.connect(), checkedLogin(chat, 'ann123', true))).toMatchObject({
      why: 'password-lapsed',
    });
  });

  it('ban refuses logins with the reason, until unban', () => {
    const chat = newChat();
    const ann = chat.createUser('ann');
    operate(chat, { kind: 'ban', name: 'ann', note: 'spam' });
    expect(loggedInAs(chat, ann)).toBe(null);
    expect(chat.do(ann, login('ann123'))).toMatchObject({ kind: 'refused', why: 'banned', subject: 'spam' });
    operate(chat, { kind: 'unban', name: 'ann' });
    expect(chat.do(ann, login('ann123')).kind).toBe('logged-in');
  });

  it('ban blocks collecting and deleting an account that has no password', () => {
    const chat = newChat();
    chat.createUser('ann');
    operate(chat, { kind: 'ban', name: 'ann', note: 'spam' });
    for (const kind of ['collect', 'delete'] as const)
      expect(chat.do(chat.connect(), { kind, id: 'ann123' })).toMatchObject({
        why: 'banned',
        subject: 'spam',
      });
  });

  it('delete removes an account with kept, in-flight and held messages, and frees quotas', () => {
    const chat = newChat();
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    const client = chat.connectClient('p');

    // "held" stays in a client's stored result, "collected" is in flight, and "kept" is in the mailbox.
    chat.do(ann, logout);
    chat.do(bob, send('ann', 'held'));
    chat.doNumbered(client, 1, collect('ann123'));
    chat.do(bob, send('ann', 'collected'));
    chat.do(chat.connect(), collect('ann123'));
    chat.do(bob, send('ann', 'kept'));

    expect(operate(chat, { kind: 'delete', name: 'ann' }).kind).toBe('ordered');
    expect(chat.names()).toEqual(['bob']);
    expect(chat.machine.counts().accounts).toBe(1);
    expect(copyOf(chat.machine).stateHash()).toBe(chat.machine.recomputeHash());

    // Only the message to the new ann counts against bob's quota of unread messages.
    chat.do(chat.connect(), create('ann'));
    expect(chat.do(bob, send('ann', 'who are you?')).kind).toBe('sent');
    expect(chat.machine.people().byName('bob')?.unreadByOthers).toBe(1);
  });

  it('clear removes unread messages by recipient or by sender', () => {
    const chat = newChat();
    const [ann, bob, cleo] = [chat.createUser('ann'), chat.createUser('bob'), chat.createUser('cleo')];
    for (const connection of [ann, cleo]) chat.do(connection, logout);
    const friend = chat.createUser('dan');
    for (const to of ['ann', 'cleo']) {
      chat.do(bob, send(to, 'spam'));
      chat.do(friend, send(to, 'hello'));
    }

    expect(operate(chat, { kind: 'clear', name: 'bob', mail: 'sent' })).toMatchObject({ count: 2 });
    expect(textsOf(chat.do(chat.connect(), collect('ann123')))).toEqual(['hello']);

    expect(operate(chat, { kind: 'clear', name: 'cleo', mail: 'kept' })).toMatchObject({ count: 1 });
    expect(chat.do(chat.connect(), collect('cleo123')).kind).toBe('nothing-kept');
    expect(chat.machine.people().byName('bob')?.unreadByOthers).toBe(0);
  });

  it('are recorded in an audit log of the last 1,000 entries', () => {
    const chat = newChat();
    chat.createUser('ann');
    operate(chat, { kind: 'ban', name: 'ann', note: 'spam' }, 'wayne');
    // A refused command is not recorded.
    operate(chat, { kind: 'ban', name: 'nobody', note: '' });
    expect(chat.machine.people().auditLog).toMatchObject([
      { number: 1, by: 'wayne', what: 'ban', subject: 'ann', note: 'spam' },
    ]);

    // 1,000 more entries push out entry 1.
    for (let n = 0; n < 1_000; n += 1) operate(chat, { kind: 'export', name: 'ann' });
    const auditLog = chat.machine.people().auditLog;
    expect([auditLog.length, auditLog[0]?.number, auditLog.at(-1)?.number]).toEqual([1_000, 2, 1_001]);
    expect(copyOf(chat.machine).people().auditLog).toEqual(auditLog);
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
  });

  it("are unreadable when they come from a user's connection", () => {
    const chat = newChat();
    const ann = chat.createUser('ann');
    const body = { kind: 'operate', operator: 'ann', command: { kind: 'delete', name: 'ann' } } as const;
    expect(chat.do(ann, body)).toEqual({ kind: 'unreadable' });
    expect(chat.names()).toEqual(['ann']);
  });
});

describe('registration', () => {
  it('can be closed to all but operators', () => {
    const chat = newChat();
    operate(chat, { kind: 'registration', registration: 'closed' });
    expect(chat.do(chat.connect(), create('ann'))).toMatchObject({ why: 'registration-closed' });
    expect(operate(chat, { kind: 'add', name: 'ann', passwordHash: 'made', forMs: 1 }).kind).toBe('ordered');
  });

  it('can require an invitation, which has a use limit and an expiry', () => {
    const chat = newChat();
    operate(chat, { kind: 'registration', registration: 'invited' });
    operate(chat, { kind: 'invite', key: 'c', uses: 2, forMs: DAY_MS, note: '' });
    const register = (name: string): ChatResult =>
      chat.do(chat.connect(), { kind: 'register', invitation: 'c', name, passwordHash: null });

    expect(chat.do(chat.connect(), create('ann'))).toMatchObject({ why: 'invitation-needed' });
    expect(register('ann').kind).toBe('created');
    expect(register('Ann').kind, 'a taken name does not use up the invitation').toBe('name-taken');
    expect(register('bob').kind).toBe('created');
    expect(register('cleo')).toMatchObject({ why: 'no-invitation' });

    // A new invitation has uses left, but expires.
    operate(chat, { kind: 'invite', key: 'c', uses: 9, forMs: DAY_MS, note: '' });
    chat.advanceTime(DAY_MS + 1_000);
    expect(register('cleo')).toMatchObject({ why: 'no-invitation' });
  });

  it('refuses a revoked invitation', () => {
    const chat = newChat();
    operate(chat, { kind: 'registration', registration: 'invited' });
    const invited = operate(chat, { kind: 'invite', key: 'c', uses: 2, forMs: DAY_MS, note: '' });
    // The subject is the invitation's number, which `revoke` takes.
    expect(invited).toEqual({ kind: 'ordered', subject: '1', count: 1 });
    expect(operate(chat, { kind: 'revoke', invitation: 1 }).kind).toBe('ordered');
    expect(operate(chat, { kind: 'revoke', invitation: 1 })).toMatchObject({ why: 'no-invitation' });
    const body = { kind: 'register', invitation: 'c', name: 'ann', passwordHash: null } as const;
    expect(chat.do(chat.connect(), body)).toMatchObject({ why: 'no-invitation' });
  });
});

describe('changing a password', () => {
  it('requires the current password, and ends all other sessions', () => {
    const chat = newChat();
    const [ann, phone] = [chat.createUser('ann', n1, 'own'), connectDevice(chat, 'd1', 'ann123')];
    const change = (passwordMatches: boolean): ChatResult => {
      const { proof } = checkedLogin(chat, 'ann123', passwordMatches) as Extract<
        ReturnType<typeof login>,
        { kind: 'login' }
      >;
      return chat.do(ann, { kind: 'change-password', proof, passwordHash: 'new' });
    };

    expect(change(false)).toMatchObject({ why: 'wrong-password', subject: 'ann' });
    expect(loggedInAs(chat, phone)).toBe('ann');

    expect(change(true)).toMatchObject({ action: 'password-changed', subject: 'ann' });
    expect([loggedInAs(chat, ann), loggedInAs(chat, phone)]).toEqual(['ann', null]);
    expect(chat.machine.credentialById('ann123')?.passwordHash).toBe('new');
  });
});

describe('an account', () => {
  it('records its creation time and last login', () => {
    const chat = newChat();
    chat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs: 1e12 });
    const ann = chat.createUser('ann');
    const times = () => chat.machine.people().byName('ann');
    // Each command takes 1 ms: the creation comes 1 ms after `clock`, and the login 5,001 ms after that.
    expect(times()).toMatchObject({ createdMs: 1e12 + 1, loginMs: 1e12 + 1 });
    chat.advanceTime(5_000);
    chat.do(ann, login('ann123'));
    expect(times()).toMatchObject({ createdMs: 1e12 + 1, loginMs: 1e12 + 5_002 });
  });
});

describe('a login code', () => {
  it('logs in once, within a minute', () => {
    const chat = newChat();
    const ann = chat.createUser('ann', n1, 'own');
    expect(chat.do(chat.connect(), createLoginCode).kind).toBe('not-logged-in');
    expect(chat.do(ann, createLoginCode)).toMatchObject({ action: 'pass-made' });

    // A wrong key or another account's login ID is refused, and does not use up the code.
    expect(chat.do(chat.connect(), loginWithCode('ann', 'guess'))).toMatchObject({ why: 'no-pass' });
    expect(chat.do(chat.connect(), loginWithCode('bob'))).toMatchObject({ why: 'no-pass' });

    const other = chat.connect(n2);
    expect(chat.do(other, loginWithCode('ann'))).toEqual({ kind: 'logged-in', name: 'ann' });
    expect(loggedInAs(chat, other)).toBe('ann');
    expect(chat.do(chat.connect(), loginWithCode('ann')), 'the code works once').toMatchObject({
      why: 'no-pass',
    });

    // A new code expires after a minute.
    chat.do(other, createLoginCode);
    chat.advanceTime(61_000);
    expect(chat.do(chat.connect(), loginWithCode('ann'))).toMatchObject({ why: 'no-pass' });
  });

  it('survives a snapshot', () => {
    const chat = newChat();
    chat.do(chat.createUser('ann', n1, 'own'), createLoginCode);
    const other = chat.withMachine(copyOf(chat.machine, RULES));
    expect(other.do(other.connect(), loginWithCode('ann')).kind).toBe('logged-in');
  });
});

describe('per-user quotas', () => {
  it('stop one sender from filling a mailbox', () => {
    const chat = newChat({ mailboxMessages: 30, storedMessages: 100_000 });
    const [ann, eve, friend] = [chat.createUser('ann'), chat.createUser('eve'), chat.createUser('friend')];
    chat.do(ann, logout);
    let sent = 0;
    while (chat.do(eve, send('ann', 'x')).kind === 'sent') sent += 1;
    // One sender may fill half of the mailbox of 30.
    expect(sent).toBe(15);
    expect(chat.do(eve, send('ann', 'x'))).toMatchObject({ why: 'unread-by', subject: 'ann', limit: 15 });
    expect(chat.do(friend, send('ann', 'hello')).kind).toBe('sent');
  });

  it('stop many senders from filling the chat, so a new sender can still send', () => {
    const chat = newChat({ mailboxMessages: 1_000_000, storedMessages: 9_000 });
    const recipients = Array.from({ length: 50 }, (_, position) => chat.createUser(`sink-${position}`));
    for (const connection of recipients) chat.do(connection, logout);
    const flooders = Array.from({ length: 40 }, (_, position) => chat.createUser(`eve-${position}`));
    // Each flooder sends to the 50 offline recipients in turn, until a message is refused.
    for (const [position, eve] of flooders.entries())
      for (let n = 0; chat.do(eve, send(`sink-${(position + n) % 50}`, 'x')).kind === 'sent'; n += 1);

    const friend = chat.createUser('friend');
    expect(chat.do(friend, send('sink-1', 'hello')).kind).toBe('sent');
    expect(chat.machine.counts().messages).toBeLessThan(9_000);
  });

  it('let a sender continue once their messages are delivered', () => {
    const chat = newChat({ mailboxMessages: 4 });
    const [ann, eve] = [chat.createUser('ann'), chat.createUser('eve')];
    chat.do(ann, logout);
    // One sender may fill half of the mailbox of 4.
    for (const text of ['x', 'x']) chat.do(eve, send('ann', text));
    expect(chat.do(eve, send('ann', 'x')).kind).toBe('refused');

    const reader = chat.connect();
    chat.do(reader, collect('ann123'));
    chat.do(reader, { kind: 'delivered', upTo: 2 });
    expect(chat.do(eve, send('ann', 'x')).kind).toBe('sent');
  });

  it('stop one user from creating all rooms', () => {
    const chat = newChat();
    const [eve, friend] = [chat.createUser('eve'), chat.createUser('friend')];
    const createRoom = (connection: TestConnection, room: string): ChatResult =>
      chat.do(connection, { kind: 'found', room, entry: 'open', shows: 'all' });
    let owned = 0;
    while (createRoom(eve, `#r${owned}`).kind === 'done') owned += 1;
    // The quota is a quarter of (rooms left)² / limit, and the default limit is 1,000 rooms. With 828 left,
    // it has fallen to 171.4.
    expect(owned).toBe(172);
    expect(createRoom(friend, '#mine').kind).toBe('done');
  });
});
