/*
 * Delivery of direct messages to clients. A client is a connection that sent `hello(secret, floor)`: it
 * numbers its requests, and acknowledges messages by ID. Its floor is the lowest request number whose reply
 * it may still need.
 *
 * `doNumbered(connection, number, command)` adds a request number, and `loggedInClient(chat, secret, name)`
 * uses up number 1.
 *
 * A message waits in the mailbox (state `kept`) until it is pushed or fetched with `collect`. It is then in
 * flight, and its ordinal is its position among the messages sent to that connection. `delivered(n)` only
 * reports that the first n were written to the socket. `logout` closes the connection.
 *
 * Message IDs count from 1 in the order of sending, and `acknowledge(id)` confirms messages up to that ID.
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

describe.each(FIRST_AND_NEWEST)('message delivery to a client under rules version %i', (version) => {
  it('completes on acknowledge, not when the socket write is confirmed', () => {
    const chat = new Chat({}, { version });
    const bot = loggedInClient(chat, 'k', 'bot');
    const ann = chat.createUser('ann');
    for (const text of ['1', '2', '3']) chat.do(ann, send('bot', text));

    chat.do(bot, delivered(3));
    expect(chat.textsInFlight(bot)).toEqual(['1', '2', '3']);

    expect(chat.doNumbered(bot, 2, acknowledge(2))).toEqual({ kind: 'acknowledged' });
    expect(chat.textsInFlight(bot)).toEqual(['3']);
    expect(chat.undeliveredCount()).toBe(1);

    // Acknowledging an earlier message again succeeds, and changes nothing.
    expect(chat.doNumbered(bot, 3, acknowledge(1))).toEqual({ kind: 'acknowledged' });
    expect(chat.textsInFlight(bot)).toEqual(['3']);
  });

  it('pushes the mailbox at login, before newer messages', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    chat.do(chat.createUser('bot'), logout);
    chat.do(ann, send('bot', '1'));
    chat.do(ann, send('bot', '2'));

    const bot = chat.connectClient('k');
    chat.doNumbered(bot, 1, login('bot123'));
    chat.do(ann, send('bot', '3'));

    expect(
      chat.inFlight(bot).map((delivery) => [delivery.ordinal, delivery.by, delivery.message.text]),
    ).toEqual([
      [1, 'push', '1'],
      [2, 'push', '2'],
      [3, 'push', '3'],
    ]);
  });

  it('keeps messages while disconnected, and pushes the same IDs after a reconnect', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    const bot = loggedInClient(chat, 'k', 'bot');
    chat.do(ann, send('bot', '1'));
    chat.do(bot, logout);
    expect(chat.do(ann, send('bot', '2'))).toMatchObject({ state: 'kept' });

    const reconnected = chat.connectClient('k');
    expect(chat.view(reconnected)?.account?.name).toBe('bot');
    expect(chat.inFlight(reconnected).map((delivery) => delivery.message.id)).toEqual([1, 2]);
  });

  it('keeps the client logged in when its node restarts', () => {
    const chat = new Chat({}, { version });
    const connection = chat.connectClient('k', 1, n2);
    chat.doNumbered(connection, 1, create('bot'));
    chat.restart(n2);
    expect(chat.view(chat.connectClient('k'))?.account?.name).toBe('bot');
  });

  it('refuses an acknowledge from a client whose login was taken over', () => {
    const chat = new Chat({}, { version });
    const bot = loggedInClient(chat, 'k', 'bot');
    chat.doNumbered(bot, 2, send('bot', 'x'));
    const other = chat.connectClient('l');
    chat.doNumbered(other, 1, login('bot123'));
    expect(chat.doNumbered(bot, 3, acknowledge(1))).toEqual({ kind: 'not-logged-in' });
    expect(chat.textsInFlight(other)).toEqual(['x']);
  });

  it('blocks account deletion until all messages are acknowledged', () => {
    const chat = new Chat({}, { version });
    const bot = loggedInClient(chat, 'k', 'bot');
    chat.doNumbered(bot, 2, send('bot', 'x'));
    expect(chat.doNumbered(bot, 3, deleteAccount('bot123'))).toEqual({ kind: 'mailbox-not-empty' });
    chat.doNumbered(bot, 4, acknowledge(1));
    expect(chat.doNumbered(bot, 5, deleteAccount('bot123'))).toEqual({ kind: 'deleted' });
    expect(chat.view(bot)).toMatchObject({ client: 'current', account: null, loggedOutBecause: null });

    // The stored result outlives the account, so a retry gets the same reply.
    expect(chat.doNumbered(bot, 5, deleteAccount('bot123'))).toEqual({ kind: 'deleted' });
  });

  it('pushes messages that return to the mailbox, and acknowledges them separately', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    chat.do(chat.createUser('bot'), logout);
    chat.do(ann, send('bot', 'old'));

    // Another connection takes "old" (ID 1) out of the mailbox before the client logs in.
    const collector = chat.connect();
    chat.do(collector, collect('bot123'));
    const bot = chat.connectClient('k');
    chat.doNumbered(bot, 1, login('bot123'));
    chat.do(ann, send('bot', 'new'));

    // The collector closes without confirming, so "old" returns, and is pushed after "new" (ID 2).
    chat.do(collector, logout);

    expect(chat.textsInFlight(bot)).toEqual(['new', 'old']);
    chat.doNumbered(bot, 2, acknowledge(2));
    expect(chat.textsInFlight(bot)).toEqual(['old']);
  });

  it('does not acknowledge messages that the connection collected before hello', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    chat.do(chat.createUser('bob'), logout);
    chat.do(ann, send('bob', 'collected'));
    const connection = chat.connect();
    chat.do(connection, collect('bob123'));
    chat.do(connection, hello('k'));
    chat.doNumbered(connection, 1, create('bot'));
    chat.do(ann, send('bot', 'pushed'));

    chat.doNumbered(connection, 2, acknowledge(2));
    expect(chat.textsInFlight(connection)).toEqual(['collected']);
  });
});

describe.each(FIRST_AND_NEWEST)('messages that a client collects under rules version %i', (version) => {
  /** Sends two messages to the offline bob. The client `bot` collects them with its request number 1. */
  function collectTwoMessages(chat: Chat) {
    const ann = chat.createUser('ann');
    chat.do(chat.createUser('bob'), logout);
    chat.do(ann, send('bob', '1'));
    // It takes two senders to fill a mailbox, because a quota stops one at half of it.
    chat.do(chat.createUser('carl'), send('bob', '2'));
    const bot = chat.connectClient('k');
    const result = chat.doNumbered(bot, 1, collect('bob123'));
    return { ann, bot, result };
  }

  it('are returned again for the same request number until the floor passes it', () => {
    const chat = new Chat({}, { version });
    const { bot, result } = collectTwoMessages(chat);
    expect(textsOf(result)).toEqual(['1', '2']);
    expect(chat.inFlight(bot)).toEqual([]);

    chat.do(bot, logout);
    const next = chat.connectClient('k', 1, n2);
    expect(chat.doNumbered(next, 1, collect('bob123'))).toEqual(result);

    // The stored result keeps both messages until the floor rises to 2.
    expect(chat.undeliveredCount()).toBe(2);
    chat.do(next, hello('k', 2));
    expect(chat.undeliveredCount()).toBe(0);
  });

  it('count toward the mailbox limit, and block account deletion', () => {
    const chat = new Chat({ mailboxMessages: 2 }, { version });
    const { ann, bot } = collectTwoMessages(chat);
    expect(chat.do(ann, send('bob', '3')).kind).toBe('mailbox-full');
    expect(chat.do(ann, deleteAccount('bob123')).kind).toBe('mailbox-not-empty');
    expect(chat.doNumbered(bot, 2, deleteAccount('bob123')).kind).toBe('mailbox-not-empty');

    // Raising the floor past the collect request confirms the two messages.
    chat.do(bot, hello('k', 2));
    expect(chat.doNumbered(bot, 3, deleteAccount('bob123')).kind).toBe('deleted');
  });

  it('return to the mailbox when the client is evicted', () => {
    const chat = new Chat({ clientsWithoutAccount: 1 }, { version });
    const { ann, bot } = collectTwoMessages(chat);
    chat.do(bot, logout);
    // There is room for one client without an account, so this one evicts `bot`.
    chat.connectClient('other');
    expect(textsOf(chat.do(ann, collect('bob123')))).toEqual(['1', '2']);
  });
});
