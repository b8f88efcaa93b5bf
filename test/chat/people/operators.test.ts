import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { Order } from '../../../src/chat/operator/index.ts';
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
  type Seat,
} from '../harness.ts';
import { copyOf } from '../snapshot/carry.ts';

const DAY_MS = 86_400_000;

function withPeople(limits: Partial<ChatLimits> = {}): Chat {
  const chat = new Chat(limits);
  chat.machine.behaviourChanged(RULES.length);
  return chat;
}

const order = (chat: Chat, it: Order, by = 'root'): ChatResult =>
  chat.do({ node: n1, number: 0 }, { kind: 'operate', by, order: it });

function device(chat: Chat, secret: string, id: string): Seat {
  const seat = chat.seat(n2);
  chat.do(seat, { kind: 'hello-device', client: clientKey(secret), floor: 1 });
  chat.ask(seat, 1, checkedLogin(chat, id, true));
  return seat;
}

const whoIs = (chat: Chat, seat: Seat): string | null => chat.view(seat)?.account?.name ?? null;
const whyOut = (chat: Chat, seat: Seat): string | null | undefined => chat.view(seat)?.loggedOutBecause;

const makePass: CommandBody = { kind: 'make-pass', key: 'pass-key' };
const enter = (name: string, key = 'pass-key'): CommandBody => ({ kind: 'enter', id: `${name}123`, key });

const reset = (name: string): Order => ({ kind: 'reset', name, passwordHash: 'made', forMs: DAY_MS });

describe('what reaches out of a chat', () => {
  const chatWithHooks = (): Chat => {
    const chat = withPeople();
    chat.do(chat.person('ann'), { kind: 'found', room: '#ops', entry: 'open', shows: 'joining' });
    for (const name of ['alerts', 'loud']) order(chat, { kind: 'hook', room: '#ops', name, key: name });
    order(chat, { kind: 'ban', name: 'loud-bot', note: 'too loud' });
    return chat;
  };
  const post = (chat: Chat, key: string): ChatResult =>
    chat.do({ node: n1, number: 0 }, { kind: 'post', key, text: textInPlace('x') });
  const left = (chat: Chat) => chat.machine.outside()?.undecided;

  it('is off after a restore if it was on, and nothing of it is lost', () => {
    const chat = chatWithHooks();
    order(chat, { kind: 'push', push: 'on', contact: '' });
    expect(left(chat)).toEqual({ push: false, webhooks: 0 });
    chat.machine.suspendIntegrations();
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
    const restored = chat.with(copyOf(chat.machine));
    expect(restored.machine.outside()?.isPushEnabled).toBe(false);
    expect(left(restored)).toEqual({ push: true, webhooks: 1 });
    expect(post(restored, 'alerts')).toMatchObject({ why: 'banned', subject: RESTORED });
    order(restored, { kind: 'unban', name: 'alerts-bot' });
    order(restored, { kind: 'push', push: 'on', contact: '' });
    expect(left(restored)).toEqual({ push: false, webhooks: 0 });
    expect(post(restored, 'alerts')).toMatchObject({ kind: 'done' });
    expect(post(restored, 'loud')).toMatchObject({ why: 'banned', subject: 'too loud' });
  });

  it('needs no decision if it was off', () => {
    const chat = withPeople();
    order(chat, { kind: 'push', push: 'off', contact: '' });
    chat.machine.suspendIntegrations();
    expect(left(chat)).toEqual({ push: false, webhooks: 0 });
  });
});

describe('an operator', () => {
  it('resets a password: its owner is logged out everywhere, and nothing but a choice lets him in', () => {
    const chat = withPeople();
    const phone = chat.person('ann', n1, 'own');
    const devices = ['d1', 'd2', 'd3'].map((secret) => device(chat, secret, 'ann123'));
    const stale = checkedLogin(chat, 'ann123', true);
    expect(order(chat, reset('Ann'))).toEqual({ kind: 'ordered', subject: 'ann', count: 0 });
    for (const seat of [phone, ...devices]) {
      expect(whoIs(chat, seat)).toBe(null);
      expect(whyOut(chat, seat)).toBe('operator');
    }
    const seat = chat.seat();
    expect(chat.do(seat, stale).kind, 'a check of the old password says nothing').toBe('check-again');
    expect(chat.do(seat, checkedLogin(chat, 'ann123', true))).toMatchObject({ why: 'choose-password' });
    const { proof } = checkedLogin(chat, 'ann123', true) as Extract<
      ReturnType<typeof login>,
      { kind: 'login' }
    >;
    const choice = { kind: 'choose-password', id: 'ann123', proof, passwordHash: 'chosen' } as const;
    expect(chat.do(seat, choice)).toEqual({ kind: 'logged-in', name: 'ann' });
    expect(chat.do(chat.seat(), choice).kind, 'it serves once').toBe('check-again');
    expect(chat.do(chat.seat(), checkedLogin(chat, 'ann123', true)).kind).toBe('logged-in');
  });

  it('ends the login of somebody whose pass is still good, and the pass', () => {
    const chat = withPeople();
    const [ann, bob] = [chat.person('ann', n1, 'own'), chat.person('bob')];
    for (const seat of [ann, bob]) chat.do(seat, makePass);
    order(chat, { kind: 'log-out', name: 'ann' });
    expect(chat.do(chat.seat(), enter('ann'))).toMatchObject({ why: 'no-pass' });
    order(chat, { kind: 'ban', name: 'bob', note: 'spam' });
    order(chat, { kind: 'unban', name: 'bob' });
    expect(chat.do(chat.seat(), enter('bob'))).toMatchObject({ why: 'no-pass' });
  });

  it('makes passwords that are good for a time only', () => {
    const chat = withPeople();
    expect(order(chat, { kind: 'add', name: 'ann', passwordHash: 'made', forMs: DAY_MS }).kind).toBe(
      'ordered',
    );
    chat.pass(DAY_MS + 1_000);
    expect(chat.do(chat.seat(), checkedLogin(chat, 'ann123', true))).toMatchObject({
      why: 'password-lapsed',
    });
  });

  it('bans somebody, with a reason that he is told, until he is let in again', () => {
    const chat = withPeople();
    const ann = chat.person('ann');
    order(chat, { kind: 'ban', name: 'ann', note: 'spam' });
    expect(whoIs(chat, ann)).toBe(null);
    expect(chat.do(ann, login('ann123'))).toMatchObject({ kind: 'refused', why: 'banned', subject: 'spam' });
    order(chat, { kind: 'unban', name: 'ann' });
    expect(chat.do(ann, login('ann123')).kind).toBe('logged-in');
  });

  it('lets nobody read or delete an open account that is banned', () => {
    const chat = withPeople();
    chat.person('ann');
    order(chat, { kind: 'ban', name: 'ann', note: 'spam' });
    for (const kind of ['collect', 'delete'] as const)
      expect(chat.do(chat.seat(), { kind, id: 'ann123' })).toMatchObject({ why: 'banned', subject: 'spam' });
  });

  it('deletes an account whose mailbox is full, on its way, or held: what others said to it stays theirs', () => {
    const chat = withPeople();
    const [ann, bob] = [chat.person('ann'), chat.person('bob')];
    const program = chat.program('p');
    chat.do(ann, logout);
    chat.do(bob, send('ann', 'held'));
    chat.ask(program, 1, collect('ann123'));
    chat.do(bob, send('ann', 'collected'));
    chat.do(chat.seat(), collect('ann123'));
    chat.do(bob, send('ann', 'kept'));
    expect(order(chat, { kind: 'delete', name: 'ann' }).kind).toBe('ordered');
    expect(chat.names()).toEqual(['bob']);
    expect(chat.machine.counts().accounts).toBe(1);
    expect(copyOf(chat.machine).stateHash()).toBe(chat.machine.recomputeHash());
    chat.do(chat.seat(), create('ann'));
    expect(chat.do(bob, send('ann', 'who are you?')).kind).toBe('sent');
    expect(chat.machine.people()?.byName('bob')?.unreadByOthers).toBe(1);
  });

  it('removes what nobody has read: from a mailbox, or from its sender', () => {
    const chat = withPeople();
    const [ann, bob, cleo] = [chat.person('ann'), chat.person('bob'), chat.person('cleo')];
    for (const seat of [ann, cleo]) chat.do(seat, logout);
    const friend = chat.person('dan');
    for (const to of ['ann', 'cleo']) {
      chat.do(bob, send(to, 'spam'));
      chat.do(friend, send(to, 'hello'));
    }
    expect(order(chat, { kind: 'clear', name: 'bob', mail: 'sent' })).toMatchObject({ count: 2 });
    expect(textsOf(chat.do(chat.seat(), collect('ann123')))).toEqual(['hello']);
    expect(order(chat, { kind: 'clear', name: 'cleo', mail: 'kept' })).toMatchObject({ count: 1 });
    expect(chat.do(chat.seat(), collect('cleo123')).kind).toBe('nothing-kept');
    expect(chat.machine.people()?.byName('bob')?.unreadByOthers).toBe(0);
  });

  it('is remembered, with what he did and to whom, for a thousand deeds', () => {
    const chat = withPeople();
    chat.person('ann');
    order(chat, { kind: 'ban', name: 'ann', note: 'spam' }, 'wayne');
    order(chat, { kind: 'ban', name: 'nobody', note: '' });
    expect(chat.machine.people()?.auditLog).toMatchObject([
      { number: 1, by: 'wayne', what: 'ban', subject: 'ann', note: 'spam' },
    ]);
    for (let n = 0; n < 1_000; n += 1) order(chat, { kind: 'export', name: 'ann' });
    const journal = chat.machine.people()?.auditLog ?? [];
    expect([journal.length, journal[0]?.number, journal.at(-1)?.number]).toEqual([1_000, 2, 1_001]);
    expect(copyOf(chat.machine).people()?.auditLog).toEqual(journal);
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
  });

  it('cannot be played by somebody on a connection', () => {
    const chat = withPeople();
    const ann = chat.person('ann');
    const body = { kind: 'operate', by: 'ann', order: { kind: 'delete', name: 'ann' } } as const;
    expect(chat.do(ann, body)).toEqual({ kind: 'unreadable' });
    expect(chat.names()).toEqual(['ann']);
  });
});

describe('registration', () => {
  it('can be closed to all but operators', () => {
    const chat = withPeople();
    order(chat, { kind: 'registration', registration: 'closed' });
    expect(chat.do(chat.seat(), create('ann'))).toMatchObject({ why: 'registration-closed' });
    expect(order(chat, { kind: 'add', name: 'ann', passwordHash: 'made', forMs: 1 }).kind).toBe('ordered');
  });

  it('can be by invitation: for so many accounts, and so long', () => {
    const chat = withPeople();
    order(chat, { kind: 'registration', registration: 'invited' });
    order(chat, { kind: 'invite', key: 'c', uses: 2, forMs: DAY_MS, note: '' });
    const register = (name: string): ChatResult =>
      chat.do(chat.seat(), { kind: 'register', invitation: 'c', name, passwordHash: null });
    expect(chat.do(chat.seat(), create('ann'))).toMatchObject({ why: 'invitation-needed' });
    expect(register('ann').kind).toBe('created');
    expect(register('Ann').kind, 'a name that is taken costs nothing').toBe('name-taken');
    expect(register('bob').kind).toBe('created');
    expect(register('cleo')).toMatchObject({ why: 'no-invitation' });
    order(chat, { kind: 'invite', key: 'c', uses: 9, forMs: DAY_MS, note: '' });
    chat.pass(DAY_MS + 1_000);
    expect(register('cleo')).toMatchObject({ why: 'no-invitation' });
  });

  it('is over for whom an invitation was for, once it is revoked', () => {
    const chat = withPeople();
    order(chat, { kind: 'registration', registration: 'invited' });
    const invited = order(chat, { kind: 'invite', key: 'c', uses: 2, forMs: DAY_MS, note: '' });
    expect(invited).toEqual({ kind: 'ordered', subject: '1', count: 1 });
    expect(order(chat, { kind: 'revoke', invitation: 1 }).kind).toBe('ordered');
    expect(order(chat, { kind: 'revoke', invitation: 1 })).toMatchObject({ why: 'no-invitation' });
    const body = { kind: 'register', invitation: 'c', name: 'ann', passwordHash: null } as const;
    expect(chat.do(chat.seat(), body)).toMatchObject({ why: 'no-invitation' });
  });
});

describe('a password', () => {
  it('is changed by who knows it, and every other login ends', () => {
    const chat = withPeople();
    const [ann, phone] = [chat.person('ann', n1, 'own'), device(chat, 'd1', 'ann123')];
    const change = (passwordMatches: boolean): ChatResult => {
      const { proof } = checkedLogin(chat, 'ann123', passwordMatches) as Extract<
        ReturnType<typeof login>,
        { kind: 'login' }
      >;
      return chat.do(ann, { kind: 'change-password', proof, passwordHash: 'new' });
    };
    expect(change(false)).toMatchObject({ why: 'wrong-password', subject: 'ann' });
    expect(whoIs(chat, phone)).toBe('ann');
    expect(change(true)).toMatchObject({ deed: 'password-changed', subject: 'ann' });
    expect([whoIs(chat, ann), whoIs(chat, phone)]).toEqual(['ann', null]);
    expect(chat.machine.credentialById('ann123')?.passwordHash).toBe('new');
  });
});

describe('an account', () => {
  it('tells operators when it was created, and when somebody last logged in', () => {
    const chat = withPeople();
    chat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs: 1e12 });
    const ann = chat.person('ann');
    const times = () => chat.machine.people()?.byName('ann');
    expect(times()).toMatchObject({ createdMs: 1e12 + 1, loginMs: 1e12 + 1 });
    chat.pass(5_000);
    chat.do(ann, login('ann123'));
    expect(times()).toMatchObject({ createdMs: 1e12 + 1, loginMs: 1e12 + 5_002 });
  });
});

describe('a pass', () => {
  it('lets whoever has its code in, once and for a minute', () => {
    const chat = withPeople();
    const ann = chat.person('ann', n1, 'own');
    expect(chat.do(chat.seat(), makePass).kind).toBe('not-logged-in');
    expect(chat.do(ann, makePass)).toMatchObject({ deed: 'pass-made' });
    expect(chat.do(chat.seat(), enter('ann', 'guess'))).toMatchObject({ why: 'no-pass' });
    expect(chat.do(chat.seat(), enter('bob'))).toMatchObject({ why: 'no-pass' });
    const other = chat.seat(n2);
    expect(chat.do(other, enter('ann'))).toEqual({ kind: 'logged-in', name: 'ann' });
    expect(whoIs(chat, other)).toBe('ann');
    expect(chat.do(chat.seat(), enter('ann')), 'it serves once').toMatchObject({ why: 'no-pass' });
    chat.do(other, makePass);
    chat.pass(61_000);
    expect(chat.do(chat.seat(), enter('ann'))).toMatchObject({ why: 'no-pass' });
  });

  it('is in a snapshot', () => {
    const chat = withPeople();
    chat.do(chat.person('ann', n1, 'own'), makePass);
    const other = chat.with(copyOf(chat.machine, RULES));
    expect(other.do(other.seat(), enter('ann')).kind).toBe('logged-in');
  });
});

describe('a sender', () => {
  it('cannot close a mailbox to others', () => {
    const chat = withPeople({ mailboxMessages: 30, storedMessages: 100_000 });
    const [ann, eve, friend] = [chat.person('ann'), chat.person('eve'), chat.person('friend')];
    chat.do(ann, logout);
    let sent = 0;
    while (chat.do(eve, send('ann', 'x')).kind === 'sent') sent += 1;
    expect(sent).toBe(15);
    expect(chat.do(eve, send('ann', 'x'))).toMatchObject({ why: 'unread-by', subject: 'ann', limit: 15 });
    expect(chat.do(friend, send('ann', 'hello')).kind).toBe('sent');
  });

  it('cannot fill the chat, not with many accounts either: whoever has sent little can always send', () => {
    const chat = withPeople({ mailboxMessages: 1_000_000, storedMessages: 9_000 });
    const flood = Array.from({ length: 50 }, (_, place) => chat.person(`sink-${place}`));
    for (const seat of flood) chat.do(seat, logout);
    const eves = Array.from({ length: 40 }, (_, place) => chat.person(`eve-${place}`));
    for (const [place, eve] of eves.entries())
      for (let n = 0; chat.do(eve, send(`sink-${(place + n) % 50}`, 'x')).kind === 'sent'; n += 1);
    const friend = chat.person('friend');
    expect(chat.do(friend, send('sink-1', 'hello')).kind).toBe('sent');
    expect(chat.machine.counts().messages).toBeLessThan(9_000);
  });

  it('may send again when his messages have been read', () => {
    const chat = withPeople({ mailboxMessages: 4 });
    const [ann, eve] = [chat.person('ann'), chat.person('eve')];
    chat.do(ann, logout);
    for (const text of ['x', 'x']) chat.do(eve, send('ann', text));
    expect(chat.do(eve, send('ann', 'x')).kind).toBe('refused');
    const reader = chat.seat();
    chat.do(reader, collect('ann123'));
    chat.do(reader, { kind: 'delivered', upTo: 2 });
    expect(chat.do(eve, send('ann', 'x')).kind).toBe('sent');
  });

  it('cannot take all rooms that there can be', () => {
    const chat = withPeople();
    const [eve, friend] = [chat.person('eve'), chat.person('friend')];
    const found = (seat: Seat, room: string): ChatResult =>
      chat.do(seat, { kind: 'found', room, entry: 'open', shows: 'all' });
    let owned = 0;
    while (found(eve, `#r${owned}`).kind === 'done') owned += 1;
    expect(owned).toBe(172);
    expect(found(friend, '#mine').kind).toBe('done');
  });
});
