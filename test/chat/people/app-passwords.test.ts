import { beforeEach, describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { Order } from '../../../src/chat/operator/index.ts';
import { clientKey } from '../../../src/chat/ids.ts';
import { MAX_APPS } from '../../../src/chat/state/people.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { checkedLogin, n1, n2, nextChat, remove, type Chat, type Seat } from '../harness.ts';
import { copyOf } from '../snapshot/carry.ts';

const app = (name: string, key = `key of ${name}`): CommandBody => ({ kind: 'app', name, key });
const unapp = (name: string): CommandBody => ({ kind: 'unapp', name });
const byApp = (key: string, id = 'ann123'): CommandBody => ({ kind: 'log-in-app', id, key, after: 0 });
const makePass: CommandBody = { kind: 'make-pass', key: 'pass-key' };

let chat: Chat;
let ann: Seat;

beforeEach(() => {
  chat = nextChat();
  ann = chat.person('ann', n1, 'own');
  chat.do(ann, app('irssi'));
});

/** It comes with a plain connection. */
function program(key = 'key of irssi'): Seat {
  const seat = chat.seat(n2);
  expect(chat.do(seat, byApp(key))).toEqual({ kind: 'logged-in', name: 'ann' });
  return seat;
}

function device(secret: string, login: CommandBody): Seat {
  const seat = chat.seat(n2);
  chat.do(seat, { kind: 'hello-device', client: clientKey(secret), floor: 1 });
  chat.ask(seat, 1, login);
  return seat;
}

const whoIs = (seat: Seat): string | null => chat.view(seat)?.account?.name ?? null;
const names = (): readonly string[] =>
  (chat.machine.conversations()?.apps(chat.machine.credentialById('ann123')!.account) ?? []).map(
    (it) => it.name,
  );
const order = (it: Order): ChatResult =>
  chat.do({ node: n1, number: 0 }, { kind: 'operate', by: 'root', order: it });
const ownPassword = (seat: Seat): CommandBody => {
  const body = checkedLogin(chat, 'ann123', true);
  if (body.kind !== 'login') throw new Error(`no login at ${seat.number}`);
  return { kind: 'change-password', proof: body.proof, passwordHash: 'new' };
};

describe('an app password', () => {
  it('lets a program log in, and an account may have ten', () => {
    expect(whoIs(program())).toBe('ann');
    const again = chat.seat();
    expect(chat.do(again, byApp('key of irssi', 'nobody123'))).toMatchObject({ kind: 'not-recognized' });
    expect(chat.do(again, byApp('another')), 'then it may be the usual password').toEqual({
      kind: 'check-again',
    });
    ann = device('d1', checkedLogin(chat, 'ann123', true));
    for (let i = names().length; i < MAX_APPS; i += 1)
      expect(chat.ask(ann, i + 1, app(`bot ${i}`))).toMatchObject({ deed: 'app-made' });
    expect(chat.ask(ann, 20, app('one more'))).toMatchObject({ why: 'too-many-apps', limit: 10 });
    expect(chat.ask(ann, 21, app('bot 3', 'another')), 'one of them gets another').toMatchObject({
      deed: 'app-made',
    });
  });

  it('only logs in: it neither lets others in, nor shuts its owner out', () => {
    const forbidden = (seat: Seat): CommandBody[] => [
      makePass,
      app('mine'),
      unapp('irssi'),
      ownPassword(seat),
      remove('ann123'),
      { kind: 'push', address: 'https://a', key: 'B', auth: 'c' },
    ];
    order({ kind: 'push', push: 'on', contact: '' });
    const irssi = program();
    for (const body of forbidden(irssi))
      expect(chat.do(irssi, body), body.kind).toMatchObject({ why: 'only-logs-in', subject: 'irssi' });
    const phone = device('d1', byApp('key of irssi'));
    for (const [i, body] of forbidden(phone).entries())
      expect(chat.ask(phone, i + 2, body), body.kind).toMatchObject({ why: 'only-logs-in' });
    expect(chat.do(irssi, { kind: 'found', room: '#den', entry: 'open', shows: 'all' })).toMatchObject({
      deed: 'founded',
    });
  });

  it('counts for what its program may do, whoever was logged in there before', () => {
    const phone = device('d1', checkedLogin(chat, 'ann123', true));
    expect(chat.ask(phone, 2, makePass)).toMatchObject({ deed: 'pass-made' });
    chat.ask(phone, 3, byApp('key of irssi'));
    expect(chat.ask(phone, 4, makePass), 'a program that took the place of her phone').toMatchObject({
      why: 'only-logs-in',
    });
    chat.ask(phone, 5, checkedLogin(chat, 'ann123', true));
    expect(chat.ask(phone, 6, makePass), 'she has typed her own password').toMatchObject({
      deed: 'pass-made',
    });
  });

  it('ends with all its logins, and with no others', () => {
    const phone = device('d1', checkedLogin(chat, 'ann123', true));
    chat.ask(phone, 2, app('bot'));
    const irssi = [device('d2', byApp('key of irssi')), program()];
    const bot = device('d3', byApp('key of bot'));
    expect(chat.ask(phone, 3, unapp('IRSSI'))).toMatchObject({ deed: 'app-ended', subject: 'irssi' });
    expect(irssi.map(whoIs)).toEqual([null, null]);
    expect([phone, bot].map(whoIs)).toEqual(['ann', 'ann']);
    expect(chat.do(chat.seat(), byApp('key of irssi'))).toEqual({ kind: 'check-again' });
    expect(chat.ask(phone, 4, unapp('irssi'))).toMatchObject({ why: 'no-app' });
  });

  it('ends when another takes its name, but not when its owner repeats herself', () => {
    const phone = device('d1', checkedLogin(chat, 'ann123', true));
    const irssi = program();
    chat.ask(phone, 2, app('irssi'));
    expect(whoIs(irssi)).toBe('ann');
    chat.ask(phone, 3, app('Irssi', 'another'));
    expect(whoIs(irssi)).toBe(null);
    expect(names()).toEqual(['Irssi']);
  });

  it('is checked anew if a node has not heard of it, and takes it for a wrong password', () => {
    const stale = checkedLogin(chat, 'ann123', false);
    chat.do(ann, app('bot'));
    expect(chat.do(chat.seat(), stale)).toEqual({ kind: 'check-again' });
  });

  it.each([
    ['the owner changes the password', () => chat.do(ann, ownPassword(ann))],
    ['an operator resets it', () => order({ kind: 'reset', name: 'ann', passwordHash: 'x', forMs: 1e9 })],
    ['an operator logs the account out', () => order({ kind: 'log-out', name: 'ann' })],
    ['an operator bans the account', () => order({ kind: 'ban', name: 'ann', note: '' })],
    ['the account is deleted', () => chat.do(ann, remove('ann123'))],
  ])('ends when %s', (_, deed) => {
    const irssi = device('d1', byApp('key of irssi'));
    expect(deed()).toMatchObject({ kind: expect.stringMatching(/^(?:done|ordered|deleted)$/) as string });
    expect(whoIs(irssi)).toBe(null);
    expect([...chat.machine.freeze().tables].length).toBeGreaterThan(0);
    expect(chat.do(chat.seat(), byApp('key of irssi')).kind).toMatch(/^(?:check-again|not-recognized)$/);
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
  });

  it('lets nobody in who is banned, or has yet to choose a password', () => {
    order({ kind: 'ban', name: 'ann', note: 'spam' });
    order({ kind: 'unban', name: 'ann' });
    expect(chat.do(chat.seat(), byApp('key of irssi')), 'it has ended for good').toEqual({
      kind: 'check-again',
    });
  });

  it('is in snapshots, with what it lets its program do', () => {
    const irssi = device('d1', byApp('key of irssi'));
    const plain = program();
    const other = chat.with(copyOf(chat.machine, NEXT_RULES));
    expect(other.machine.stateHash()).toBe(chat.machine.stateHash());
    expect(other.ask(irssi, 2, makePass)).toMatchObject({ why: 'only-logs-in' });
    expect(other.do(plain, makePass)).toMatchObject({ why: 'only-logs-in' });
    expect(other.do(other.seat(), byApp('key of irssi'))).toMatchObject({ kind: 'logged-in' });
  });
});
