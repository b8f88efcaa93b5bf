/*
 * A connection that sends `hello` becomes a client, which keeps its identity across connections. It numbers
 * its commands so that each runs once. Its floor is the lowest number whose reply it may still need.
 */

import { describe, expect, it } from 'vitest';
import {
  acknowledge,
  Chat,
  collect,
  create,
  delivered,
  hello,
  loggedIn,
  login,
  logout,
  n2,
  remove,
  send,
  textsOf,
} from './harness.ts';

describe('hello', () => {
  it('turns the connection into a client', () => {
    const chat = new Chat();
    const connection = chat.seat();
    expect(chat.do(connection, hello('k'))).toEqual({ kind: 'hello' });
    expect(chat.view(connection)).toMatchObject({ client: 'current', account: null });
  });

  it('returns expired for an unknown client with a floor above 1, and blocks its commands', () => {
    const chat = new Chat();
    const connection = chat.person('ann');
    expect(chat.do(connection, hello('k', 2))).toEqual({ kind: 'expired' });
    expect(chat.ask(connection, 2, send('ann', 'x'))).toEqual({ kind: 'expired' });
    expect(chat.do(connection, send('ann', 'x'))).toEqual({ kind: 'expired' });
    expect(chat.view(connection)).toMatchObject({ client: 'none', account: null });
    expect(chat.do(connection, hello('fresh', 1))).toEqual({ kind: 'hello' });
    expect(chat.ask(connection, 1, create('bob')).kind).toBe('created');
  });

  it("ends the connection's earlier login", () => {
    const chat = new Chat();
    const connection = chat.person('ann');
    chat.do(connection, send('ann', 'unread'));
    chat.do(connection, hello('k'));
    expect(chat.view(connection)).toMatchObject({ account: null, loggedOutBecause: null });
    chat.ask(connection, 1, login('ann123'));
    expect(chat.inFlight(connection).map((it) => [it.ordinal, it.message.text])).toEqual([[2, 'unread']]);
  });

  it('moves the login and unacknowledged messages to a new connection, with ordinals from 1', () => {
    const chat = new Chat();
    const ann = chat.person('ann');
    const old = loggedIn(chat, 'k', 'bot');
    for (const text of ['1', '2', '3']) chat.do(ann, send('bot', text));
    chat.ask(old, 2, acknowledge(1));
    const next = chat.program('k', 1, n2);
    expect(chat.view(old)).toMatchObject({ client: 'replaced', account: null });
    expect(chat.textsInFlight(old)).toEqual([]);
    expect(chat.view(next)).toMatchObject({ client: 'current', account: { name: 'bot' } });
    expect(chat.inFlight(next).map((it) => [it.ordinal, it.by, it.message.text])).toEqual([
      [1, 'push', '2'],
      [2, 'push', '3'],
    ]);
    expect(chat.ask(old, 3, send('ann', 'x'))).toEqual({ kind: 'replaced' });
    expect(chat.do(old, send('ann', 'x'))).toEqual({ kind: 'replaced' });
    expect(chat.do(old, hello('k'))).toEqual({ kind: 'replaced' });
  });

  it('returns conflict on a connection that belongs to another client', () => {
    const chat = new Chat();
    const connection = loggedIn(chat, 'k', 'bot');
    expect(chat.do(connection, hello('other'))).toEqual({ kind: 'conflict' });
    expect(chat.view(connection)).toMatchObject({ client: 'current', account: { name: 'bot' } });
  });

  it('only raises the floor when repeated on the same connection', () => {
    const chat = new Chat();
    const connection = loggedIn(chat, 'k', 'bot');
    chat.ask(connection, 2, send('bot', 'x'));
    chat.do(connection, hello('k', 3));
    chat.do(connection, hello('k', 1));
    expect(chat.inFlight(connection).map((it) => it.ordinal)).toEqual([1]);
    expect(chat.ask(connection, 2, send('bot', 'x'))).toEqual({ kind: 'below-floor', floor: 3 });
  });

  it('lets `delivered` confirm messages that were collected before it', () => {
    const chat = new Chat();
    const ann = chat.person('ann');
    chat.do(chat.person('bob'), logout);
    chat.do(ann, send('bob', 'x'));
    const connection = chat.seat();
    chat.do(connection, collect('bob123'));
    chat.do(connection, hello('k'));
    chat.do(connection, delivered(1));
    expect(chat.machine.counts().messages).toBe(0);
  });
});

describe('numbered commands', () => {
  it('run once, and return the same result on any connection', () => {
    const chat = new Chat();
    const ann = chat.person('ann');
    const first = loggedIn(chat, 'k', 'bot');
    const result = chat.ask(first, 2, send('ann', 'once'));
    expect(result).toMatchObject({ kind: 'sent', state: 'pushed' });
    chat.do(ann, logout);
    expect(chat.ask(first, 2, send('ann', 'once'))).toEqual(result);
    const second = chat.program('k', 1, n2);
    expect(chat.ask(second, 2, send('ann', 'once'))).toEqual(result);
    expect(chat.machine.counts().messages).toBe(1);
  });

  it('return the stored refusal when repeated', () => {
    const chat = new Chat();
    const bot = loggedIn(chat, 'k', 'bot');
    expect(chat.ask(bot, 2, send('ann', 'x')).kind).toBe('no-recipient');
    chat.person('ann');
    expect(chat.ask(bot, 2, send('ann', 'x')).kind).toBe('no-recipient');
    expect(chat.ask(bot, 3, send('ann', 'x')).kind).toBe('sent');
  });

  it('return conflict if the number was used for a different command', () => {
    const chat = new Chat();
    const bot = loggedIn(chat, 'k', 'bot');
    const result = chat.ask(bot, 2, send('bot', 'a'));
    expect(chat.ask(bot, 2, send('bot', 'b'))).toEqual({ kind: 'conflict' });
    expect(chat.ask(bot, 2, send('bot', 'a'))).toEqual(result);
  });

  it('never run with a number below the floor', () => {
    const chat = new Chat();
    const bot = loggedIn(chat, 'k', 'bot');
    chat.do(bot, hello('k', 5));
    expect(chat.ask(bot, 4, send('bot', 'x'))).toEqual({ kind: 'below-floor', floor: 5 });
    expect(chat.machine.counts().messages).toBe(0);
  });

  it('are refused from the floor plus outstandingPerClient upwards', () => {
    const chat = new Chat({ outstandingPerClient: 4 });
    const bot = loggedIn(chat, 'k', 'bot');
    expect(chat.ask(bot, 4, send('bot', 'x')).kind).toBe('sent');
    expect(chat.ask(bot, 5, send('bot', 'x'))).toEqual({ kind: 'too-many-outstanding', limit: 4 });
    chat.do(bot, hello('k', 2));
    expect(chat.ask(bot, 5, send('bot', 'x')).kind).toBe('sent');
  });

  it('do not store check-again, so the same number can be retried', () => {
    const chat = new Chat();
    chat.do(chat.person('ann', n2, 'hash'), logout);
    const connection = chat.program('k');
    expect(chat.ask(connection, 1, login('ann123'), 'f').kind).toBe('check-again');
    const proof = {
      kind: 'checked',
      account: 1 as never,
      credentialVersion: 1,
      passwordMatches: true,
    } as const;
    expect(chat.ask(connection, 1, login('ann123', proof), 'f').kind).toBe('logged-in');
    expect(chat.ask(connection, 1, login('ann123'), 'f').kind).toBe('logged-in');
  });

  it('are refused on a connection that is not a client', () => {
    const chat = new Chat();
    const ann = chat.person('ann');
    expect(chat.ask(ann, 1, send('ann', 'x'))).toEqual({ kind: 'not-a-client' });
    expect(chat.do(ann, acknowledge(1))).toEqual({ kind: 'not-a-client' });
    expect(chat.ask(chat.seat(), 1, create('bob'))).toEqual({ kind: 'not-a-client' });
  });

  it('are mandatory for clients, whose unnumbered commands change nothing', () => {
    const chat = new Chat();
    const bot = loggedIn(chat, 'k', 'bot');
    expect(chat.do(bot, send('bot', 'x'))).toEqual({ kind: 'unreadable' });
    expect(chat.machine.counts().messages).toBe(0);
  });
});

describe('client logins', () => {
  it('are taken over by a newer login, from a plain connection or a client', () => {
    const chat = new Chat();
    const bot = loggedIn(chat, 'k', 'bot');
    chat.ask(bot, 2, send('bot', 'x'));
    const plain = chat.seat();
    chat.do(plain, login('bot123'));
    expect(chat.view(bot)).toMatchObject({ client: 'current', account: null, loggedOutBecause: 'elsewhere' });
    expect(chat.inFlight(bot)).toEqual([]);
    expect(chat.ask(bot, 3, send('bot', 'y')).kind).toBe('not-logged-in');
    chat.ask(bot, 4, login('bot123'));
    expect(chat.view(plain)).toMatchObject({ account: null, loggedOutBecause: 'elsewhere' });
    expect(chat.textsInFlight(bot)).toEqual(['x']);
  });

  it('report a takeover when the client reconnects', () => {
    const chat = new Chat();
    chat.do(loggedIn(chat, 'k', 'bot'), logout);
    chat.do(chat.seat(), login('bot123'));
    expect(chat.view(chat.program('k'))).toMatchObject({ account: null, loggedOutBecause: 'elsewhere' });
  });

  it('return unacknowledged messages to the old account when switching accounts', () => {
    const chat = new Chat();
    const ann = chat.person('ann');
    const bot = loggedIn(chat, 'k', 'bot');
    chat.do(ann, send('bot', 'x'));
    chat.ask(bot, 2, create('other'));
    expect(chat.view(bot)).toMatchObject({ account: { name: 'other' }, loggedOutBecause: null });
    expect(textsOf(chat.do(ann, collect('bot123')))).toEqual(['x']);
  });

  it('end when another connection deletes the account, and the client stays usable', () => {
    const chat = new Chat();
    const bot = loggedIn(chat, 'k', 'bot');
    const sent = chat.ask(bot, 2, send('nobody', 'x'));
    chat.do(chat.seat(), remove('bot123'));
    expect(chat.view(bot)).toMatchObject({ client: 'current', account: null, loggedOutBecause: 'deleted' });
    expect(chat.ask(bot, 2, send('nobody', 'x'))).toEqual(sent);
    expect(chat.ask(bot, 3, create('bot')).kind).toBe('created');
  });
});

describe('client eviction', () => {
  it('evicts the oldest disconnected client above clientsWithoutAccount', () => {
    const chat = new Chat({ clientsWithoutAccount: 2 });
    const first = chat.program('first');
    chat.do(chat.program('second'), logout);
    chat.program('third');
    expect(chat.view(first)?.client).toBe('current');
    expect(chat.do(chat.seat(), hello('second', 2))).toEqual({ kind: 'expired' });
    expect(chat.do(chat.seat(), hello('third', 2))).toEqual({ kind: 'hello' });
    expect(chat.machine.counts().clients).toBe(2);
  });

  it('evicts the oldest connected client if none is disconnected, and marks it replaced', () => {
    const chat = new Chat({ clientsWithoutAccount: 2 });
    const first = chat.program('first');
    const second = chat.program('second');
    chat.program('third');
    expect(chat.view(first)?.client).toBe('replaced');
    expect(chat.ask(first, 1, create('x'))).toEqual({ kind: 'expired' });
    expect(chat.do(first, create('x'))).toEqual({ kind: 'expired' });
    expect(chat.view(second)?.client).toBe('current');
  });

  it('enforces clientsPerAccount at login', () => {
    const chat = new Chat({ clientsPerAccount: 2 });
    loggedIn(chat, 'first', 'bot');
    const second = chat.program('second');
    chat.ask(second, 1, login('bot123'));
    chat.do(second, logout);
    const third = chat.program('third');
    chat.ask(third, 1, login('bot123'));
    expect(chat.do(chat.seat(), hello('second', 2))).toEqual({ kind: 'expired' });
    expect(chat.do(chat.seat(), hello('first', 2))).toEqual({ kind: 'hello' });
    chat.ask(third, 2, login('bot123'));
    expect(chat.machine.counts().clients, 'includes the marker of the evicted client').toBe(3);
  });

  it('returns expired to an evicted client that resends everything, so nothing runs twice', () => {
    const chat = new Chat({ clientsPerAccount: 1 });
    const ann = chat.person('ann');
    chat.do(chat.seat(), create('bot'));
    const first = chat.program('first');
    chat.ask(first, 1, login('bot123'));
    chat.ask(first, 2, send('ann', 'pay'));
    chat.do(first, logout);
    chat.ask(chat.program('second'), 1, login('bot123'));
    const again = chat.seat();
    expect(chat.do(again, hello('first', 1))).toEqual({ kind: 'expired' });
    expect(chat.ask(again, 1, login('bot123'))).toEqual({ kind: 'expired' });
    expect(chat.ask(again, 2, send('ann', 'pay'))).toEqual({ kind: 'expired' });
    expect(chat.textsInFlight(ann)).toEqual(['pay']);
  });

  it('keeps the marker of the most recently evicted client longest', () => {
    const chat = new Chat({ clientsPerAccount: 1, clientsWithoutAccount: 3 });
    for (const name of ['bot', 'cat']) chat.do(chat.seat(), create(name));
    const old = chat.program('old');
    chat.ask(old, 1, login('bot123'));
    chat.do(old, logout);
    for (const name of ['a', 'b', 'c']) chat.ask(chat.program(name), 1, login('cat123'));
    chat.ask(chat.program('new'), 1, login('bot123'));
    chat.program('stranger');
    expect(chat.do(chat.seat(), hello('old', 1))).toEqual({ kind: 'expired' });
  });

  it('keeps at most clientsWithoutAccount markers of evicted clients', () => {
    const chat = new Chat({ clientsPerAccount: 1, clientsWithoutAccount: 2 });
    chat.do(chat.seat(), create('bot'));
    for (const name of ['a', 'b', 'c', 'd']) chat.ask(chat.program(name), 1, login('bot123'));
    expect(chat.machine.counts().clients).toBe(3);
    expect(chat.do(chat.seat(), hello('b', 1))).toEqual({ kind: 'expired' });
    expect(chat.do(chat.seat(), hello('c', 1))).toEqual({ kind: 'expired' });
    expect(chat.do(chat.seat(), hello('a', 1))).toEqual({ kind: 'hello' });
  });

  it('logs the evicted client out, and returns its messages to the mailbox', () => {
    const chat = new Chat({ clientsPerAccount: 1 });
    const first = loggedIn(chat, 'first', 'bot');
    chat.ask(first, 2, send('bot', 'x'));
    const second = chat.program('second');
    chat.ask(second, 1, login('bot123'));
    expect(chat.view(first)).toMatchObject({ client: 'replaced', account: null });
    expect(chat.textsInFlight(second)).toEqual(['x']);
    expect(chat.do(chat.seat(), hello('first', 1))).toEqual({ kind: 'expired' });
  });

  it('does not count a logged-in client toward clientsWithoutAccount', () => {
    const chat = new Chat({ clientsWithoutAccount: 1 });
    const bot = loggedIn(chat, 'bot', 'bot');
    chat.program('other');
    expect(chat.view(bot)?.client).toBe('current');
    expect(chat.machine.counts().clients).toBe(2);
  });
});
