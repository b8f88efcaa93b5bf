/*
 * A connection that sends `hello(secret, floor)` becomes a client, which keeps its identity across
 * connections. It numbers its commands so that each runs once. Its floor is the lowest number whose reply it
 * may still need. An evicted client may leave a marker, so that it is not mistaken for a new one.
 *
 * `doNumbered(connection, number, command, fingerprint?)` adds a request number; the fingerprint identifies a
 * repeated command. `loggedInClient(chat, secret, name)` creates an account with request number 1, and
 * `logout` closes a connection. A message's ordinal is its position among those sent to one connection.
 *
 * `connectClient(secret, floor = 1, node = n1)` opens a connection and sends `hello`. A `hello` with floor 2
 * shows whether a client is still known: an unknown one gets `expired`.
 */

import { describe, expect, it } from 'vitest';
import {
  acknowledge,
  Chat,
  FIRST_AND_NEWEST,
  collect,
  create,
  delivered,
  hello,
  loggedInClient,
  login,
  logout,
  n2,
  deleteAccount,
  send,
  textsOf,
} from './harness.ts';
import { messageId } from '../../src/chat/ids.ts';
import { NamedUsers } from './conversations/named-users.ts';

describe.each(FIRST_AND_NEWEST)('hello under rules version %i', (version) => {
  it('turns the connection into a client', () => {
    const chat = new Chat({}, { version });
    const connection = chat.connect();
    expect(chat.do(connection, hello('k'))).toEqual({ kind: 'hello' });
    expect(chat.view(connection)).toMatchObject({ client: 'current', account: null });
  });

  it('returns expired for an unknown client with a floor above 1, and blocks its commands', () => {
    const chat = new Chat({}, { version });
    const connection = chat.createUser('ann');
    expect(chat.do(connection, hello('k', 2))).toEqual({ kind: 'expired' });
    expect(chat.doNumbered(connection, 2, send('ann', 'x'))).toEqual({ kind: 'expired' });
    expect(chat.do(connection, send('ann', 'x'))).toEqual({ kind: 'expired' });
    expect(chat.view(connection)).toMatchObject({ client: 'none', account: null });

    // The connection can start again as a new client.
    expect(chat.do(connection, hello('fresh', 1))).toEqual({ kind: 'hello' });
    expect(chat.doNumbered(connection, 1, create('bob')).kind).toBe('created');
  });

  it("ends the connection's earlier login", () => {
    const chat = new Chat({}, { version });
    const connection = chat.createUser('ann');
    chat.do(connection, send('ann', 'unread'));
    chat.do(connection, hello('k'));
    expect(chat.view(connection)).toMatchObject({ account: null, loggedOutBecause: null });
    chat.doNumbered(connection, 1, login('ann123'));
    // The message had ordinal 1 before `hello`. It returned to the mailbox, and is now pushed again.
    expect(chat.inFlight(connection).map((delivery) => [delivery.ordinal, delivery.message.text])).toEqual([
      [2, 'unread'],
    ]);
  });

  it('moves the login and unacknowledged messages to a new connection, with ordinals from 1', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    const old = loggedInClient(chat, 'k', 'bot');
    for (const text of ['1', '2', '3']) chat.do(ann, send('bot', text));
    chat.doNumbered(old, 2, acknowledge(1));

    const next = chat.connectClient('k', 1, n2);

    expect(chat.view(old)).toMatchObject({ client: 'replaced', account: null });
    expect(chat.textsInFlight(old)).toEqual([]);
    expect(chat.view(next)).toMatchObject({ client: 'current', account: { name: 'bot' } });
    expect(
      chat.inFlight(next).map((delivery) => [delivery.ordinal, delivery.by, delivery.message.text]),
    ).toEqual([
      [1, 'push', '2'],
      [2, 'push', '3'],
    ]);

    // The old connection can do nothing more, not even take the client back.
    expect(chat.doNumbered(old, 3, send('ann', 'x'))).toEqual({ kind: 'replaced' });
    expect(chat.do(old, send('ann', 'x'))).toEqual({ kind: 'replaced' });
    expect(chat.do(old, hello('k'))).toEqual({ kind: 'replaced' });
  });

  it('returns conflict on a connection that belongs to another client', () => {
    const chat = new Chat({}, { version });
    const connection = loggedInClient(chat, 'k', 'bot');
    expect(chat.do(connection, hello('other'))).toEqual({ kind: 'conflict' });
    expect(chat.view(connection)).toMatchObject({ client: 'current', account: { name: 'bot' } });
  });

  it('only raises the floor when repeated on the same connection', () => {
    const chat = new Chat({}, { version });
    const connection = loggedInClient(chat, 'k', 'bot');
    chat.doNumbered(connection, 2, send('bot', 'x'));
    chat.do(connection, hello('k', 3));
    chat.do(connection, hello('k', 1));
    expect(chat.inFlight(connection).map((delivery) => delivery.ordinal)).toEqual([1]);
    expect(chat.doNumbered(connection, 2, send('bot', 'x'))).toEqual({ kind: 'below-floor', floor: 3 });
  });

  it('lets `delivered` confirm messages that the connection collected before hello', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    chat.do(chat.createUser('bob'), logout);
    chat.do(ann, send('bob', 'x'));
    const connection = chat.connect();
    chat.do(connection, collect('bob123'));
    chat.do(connection, hello('k'));
    chat.do(connection, delivered(1));
    expect(chat.undeliveredCount()).toBe(0);
  });
});

describe.each(FIRST_AND_NEWEST)('numbered commands under rules version %i', (version) => {
  it('run once, and return the same result on any connection', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    const first = loggedInClient(chat, 'k', 'bot');
    const result = chat.doNumbered(first, 2, send('ann', 'once'));
    expect(result).toMatchObject({ kind: 'sent', state: 'pushed' });

    // A second run would now report `kept` instead of `pushed`.
    chat.do(ann, logout);
    expect(chat.doNumbered(first, 2, send('ann', 'once'))).toEqual(result);

    const second = chat.connectClient('k', 1, n2);
    expect(chat.doNumbered(second, 2, send('ann', 'once'))).toEqual(result);
    expect(chat.machine.counts().messages).toBe(1);
  });

  it('return the stored refusal when repeated', () => {
    const chat = new Chat({}, { version });
    const bot = loggedInClient(chat, 'k', 'bot');
    expect(chat.doNumbered(bot, 2, send('ann', 'x')).kind).toBe('no-recipient');
    chat.createUser('ann');
    expect(chat.doNumbered(bot, 2, send('ann', 'x')).kind).toBe('no-recipient');
    expect(chat.doNumbered(bot, 3, send('ann', 'x')).kind).toBe('sent');
  });

  it('return conflict if the number was used for a different command', () => {
    const chat = new Chat({}, { version });
    const bot = loggedInClient(chat, 'k', 'bot');
    const result = chat.doNumbered(bot, 2, send('bot', 'a'));
    expect(chat.doNumbered(bot, 2, send('bot', 'b'))).toEqual({ kind: 'conflict' });
    expect(chat.doNumbered(bot, 2, send('bot', 'a'))).toEqual(result);
  });

  it('never run with a number below the floor', () => {
    const chat = new Chat({}, { version });
    const bot = loggedInClient(chat, 'k', 'bot');
    chat.do(bot, hello('k', 5));
    expect(chat.doNumbered(bot, 4, send('bot', 'x'))).toEqual({ kind: 'below-floor', floor: 5 });
    expect(chat.machine.counts().messages).toBe(0);
  });

  it('are refused from the floor plus outstandingPerClient upwards', () => {
    const chat = new Chat({ outstandingPerClient: 4 }, { version });
    const bot = loggedInClient(chat, 'k', 'bot');
    expect(chat.doNumbered(bot, 4, send('bot', 'x')).kind).toBe('sent');
    expect(chat.doNumbered(bot, 5, send('bot', 'x'))).toEqual({ kind: 'too-many-outstanding', limit: 4 });

    chat.do(bot, hello('k', 2));
    expect(chat.doNumbered(bot, 5, send('bot', 'x')).kind).toBe('sent');
  });

  it('do not store check-again, so the same number can be retried', () => {
    const chat = new Chat({}, { version });
    chat.do(chat.createUser('ann', n2, 'hash'), logout);
    const connection = chat.connectClient('k');
    // All three attempts have the fingerprint 'f', so they count as the same command.
    expect(chat.doNumbered(connection, 1, login('ann123'), 'f').kind).toBe('check-again');
    const proof = {
      kind: 'checked',
      account: 1 as never,
      credentialVersion: 1,
      passwordMatches: true,
    } as const;
    expect(chat.doNumbered(connection, 1, login('ann123', proof), 'f').kind).toBe('logged-in');
    // The success is stored, so a repeat gets it even without the proof.
    expect(chat.doNumbered(connection, 1, login('ann123'), 'f').kind).toBe('logged-in');
  });

  it('are refused on a connection that is not a client', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    expect(chat.doNumbered(ann, 1, send('ann', 'x'))).toEqual({ kind: 'not-a-client' });
    expect(chat.do(ann, acknowledge(1))).toEqual({ kind: 'not-a-client' });
    expect(chat.doNumbered(chat.connect(), 1, create('bob'))).toEqual({ kind: 'not-a-client' });
  });

  it('are mandatory for clients, whose unnumbered commands change nothing', () => {
    const chat = new Chat({}, { version });
    const bot = loggedInClient(chat, 'k', 'bot');
    expect(chat.do(bot, send('bot', 'x'))).toEqual({ kind: 'unreadable' });
    expect(chat.machine.counts().messages).toBe(0);
  });
});

describe('numbered commands under the newest rules', () => {
  it.each([
    ['an edit', { kind: 'edit', message: messageId(1), text: 'second' }, ['second']],
    ['a deletion', { kind: 'erase', message: messageId(1) }, ['']],
  ] as const)('do not return the old text when collect is repeated after %s', (_, change, expected) => {
    const users = new NamedUsers(['ann', 'ben']);
    const { chat } = users;
    users.do('ben', logout);
    users.do('ann', send('ben', 'first'));
    const client = chat.connectClient('k');
    chat.doNumbered(client, 1, collect('ben123'));
    // This reply is still referenced below, as one that a slow socket has not accepted yet.
    const earlierRetry = chat.doNumbered(client, 1, collect('ben123'));

    expect(users.do('ann', change).kind).toBe('done');
    expect(textsOf(chat.doNumbered(client, 1, collect('ben123')))).toEqual(expected);
    expect(textsOf(earlierRetry)).toEqual(['first']);
  });
});

describe.each(FIRST_AND_NEWEST)('client logins under rules version %i', (version) => {
  it('are taken over by a newer login, from a plain connection or a client', () => {
    const chat = new Chat({}, { version });
    const bot = loggedInClient(chat, 'k', 'bot');
    chat.doNumbered(bot, 2, send('bot', 'x'));
    const plain = chat.connect();
    chat.do(plain, login('bot123'));
    expect(chat.view(bot)).toMatchObject({ client: 'current', account: null, loggedOutBecause: 'elsewhere' });
    expect(chat.inFlight(bot)).toEqual([]);
    expect(chat.doNumbered(bot, 3, send('bot', 'y')).kind).toBe('not-logged-in');

    chat.doNumbered(bot, 4, login('bot123'));
    expect(chat.view(plain)).toMatchObject({ account: null, loggedOutBecause: 'elsewhere' });
    expect(chat.textsInFlight(bot)).toEqual(['x']);
  });

  it('report a takeover when the client reconnects', () => {
    const chat = new Chat({}, { version });
    chat.do(loggedInClient(chat, 'k', 'bot'), logout);
    chat.do(chat.connect(), login('bot123'));
    expect(chat.view(chat.connectClient('k'))).toMatchObject({
      account: null,
      loggedOutBecause: 'elsewhere',
    });
  });

  it('return unacknowledged messages to the old account when switching accounts', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    const bot = loggedInClient(chat, 'k', 'bot');
    chat.do(ann, send('bot', 'x'));
    chat.doNumbered(bot, 2, create('other'));
    expect(chat.view(bot)).toMatchObject({ account: { name: 'other' }, loggedOutBecause: null });
    expect(textsOf(chat.do(ann, collect('bot123')))).toEqual(['x']);
  });

  it('end when another connection deletes the account, and the client stays usable', () => {
    const chat = new Chat({}, { version });
    const bot = loggedInClient(chat, 'k', 'bot');
    const sent = chat.doNumbered(bot, 2, send('nobody', 'x'));
    chat.do(chat.connect(), deleteAccount('bot123'));
    expect(chat.view(bot)).toMatchObject({ client: 'current', account: null, loggedOutBecause: 'deleted' });
    expect(chat.doNumbered(bot, 2, send('nobody', 'x'))).toEqual(sent);
    expect(chat.doNumbered(bot, 3, create('bot')).kind).toBe('created');
  });
});

describe.each(FIRST_AND_NEWEST)('client eviction under rules version %i', (version) => {
  it('evicts the oldest disconnected client above clientsWithoutAccount', () => {
    const chat = new Chat({ clientsWithoutAccount: 2 }, { version });
    const first = chat.connectClient('first');
    chat.do(chat.connectClient('second'), logout);
    chat.connectClient('third');
    expect(chat.view(first)?.client).toBe('current');
    expect(chat.do(chat.connect(), hello('second', 2))).toEqual({ kind: 'expired' });

    expect(chat.do(chat.connect(), hello('third', 2))).toEqual({ kind: 'hello' });
    expect(chat.machine.counts().clients).toBe(2);
  });

  it('evicts the oldest connected client if none is disconnected, and marks it replaced', () => {
    const chat = new Chat({ clientsWithoutAccount: 2 }, { version });
    const first = chat.connectClient('first');
    const second = chat.connectClient('second');
    chat.connectClient('third');
    expect(chat.view(first)?.client).toBe('replaced');
    expect(chat.doNumbered(first, 1, create('x'))).toEqual({ kind: 'expired' });
    expect(chat.do(first, create('x'))).toEqual({ kind: 'expired' });
    expect(chat.view(second)?.client).toBe('current');
  });

  it('enforces clientsPerAccount at login', () => {
    const chat = new Chat({ clientsPerAccount: 2 }, { version });
    loggedInClient(chat, 'first', 'bot');
    const second = chat.connectClient('second');
    chat.doNumbered(second, 1, login('bot123'));
    chat.do(second, logout);
    const third = chat.connectClient('third');
    chat.doNumbered(third, 1, login('bot123'));

    // The third login evicted "second": "first" is older, but still connected.
    expect(chat.do(chat.connect(), hello('second', 2))).toEqual({ kind: 'expired' });
    expect(chat.do(chat.connect(), hello('first', 2))).toEqual({ kind: 'hello' });
    chat.doNumbered(third, 2, login('bot123'));
    expect(chat.machine.counts().clients, 'includes the marker of the evicted client').toBe(3);
  });

  it('returns expired to an evicted client that resends everything, so nothing runs twice', () => {
    const chat = new Chat({ clientsPerAccount: 1 }, { version });
    const ann = chat.createUser('ann');
    chat.do(chat.connect(), create('bot'));
    const first = chat.connectClient('first');
    chat.doNumbered(first, 1, login('bot123'));
    chat.doNumbered(first, 2, send('ann', 'pay'));
    chat.do(first, logout);

    chat.doNumbered(chat.connectClient('second'), 1, login('bot123'));

    const again = chat.connect();
    expect(chat.do(again, hello('first', 1))).toEqual({ kind: 'expired' });
    expect(chat.doNumbered(again, 1, login('bot123'))).toEqual({ kind: 'expired' });
    expect(chat.doNumbered(again, 2, send('ann', 'pay'))).toEqual({ kind: 'expired' });
    expect(chat.textsInFlight(ann)).toEqual(['pay']);
  });

  it('keeps the marker of the most recently evicted client longest', () => {
    const chat = new Chat({ clientsPerAccount: 1, clientsWithoutAccount: 3 }, { version });
    // Each account keeps one client, so every further login evicts the one before it.
    for (const name of ['bot', 'cat']) chat.do(chat.connect(), create(name));
    const old = chat.connectClient('old');
    chat.doNumbered(old, 1, login('bot123'));
    chat.do(old, logout);

    // "a" and "b" are evicted first. "old" is evicted last, by "new", although it is the oldest client.
    for (const name of ['a', 'b', 'c']) chat.doNumbered(chat.connectClient(name), 1, login('cat123'));
    chat.doNumbered(chat.connectClient('new'), 1, login('bot123'));

    // With three markers, a further client without an account exceeds the limit, and one marker has to go.
    chat.connectClient('stranger');
    expect(chat.do(chat.connect(), hello('old', 1))).toEqual({ kind: 'expired' });
  });

  it('keeps at most clientsWithoutAccount markers of evicted clients', () => {
    const chat = new Chat({ clientsPerAccount: 1, clientsWithoutAccount: 2 }, { version });
    chat.do(chat.connect(), create('bot'));
    for (const name of ['a', 'b', 'c', 'd']) chat.doNumbered(chat.connectClient(name), 1, login('bot123'));

    // Each login evicted the client before it. "d" and the markers of "b" and "c" are left, and "a" is
    // forgotten.
    expect(chat.machine.counts().clients).toBe(3);
    expect(chat.do(chat.connect(), hello('b', 1))).toEqual({ kind: 'expired' });
    expect(chat.do(chat.connect(), hello('c', 1))).toEqual({ kind: 'expired' });
    expect(chat.do(chat.connect(), hello('a', 1))).toEqual({ kind: 'hello' });
  });

  it('logs the evicted client out, and returns its messages to the mailbox', () => {
    const chat = new Chat({ clientsPerAccount: 1 }, { version });
    const first = loggedInClient(chat, 'first', 'bot');
    chat.doNumbered(first, 2, send('bot', 'x'));
    const second = chat.connectClient('second');
    chat.doNumbered(second, 1, login('bot123'));
    expect(chat.view(first)).toMatchObject({ client: 'replaced', account: null });
    expect(chat.textsInFlight(second)).toEqual(['x']);
    expect(chat.do(chat.connect(), hello('first', 1))).toEqual({ kind: 'expired' });
  });

  it('does not count a logged-in client toward clientsWithoutAccount', () => {
    const chat = new Chat({ clientsWithoutAccount: 1 }, { version });
    const bot = loggedInClient(chat, 'bot', 'bot');
    chat.connectClient('other');
    expect(chat.view(bot)?.client).toBe('current');
    expect(chat.machine.counts().clients).toBe(2);
  });
});
