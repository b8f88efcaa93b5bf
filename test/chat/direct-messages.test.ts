/*
 * Direct messages on plain connections, which have not sent `hello`. A message is either kept in the
 * recipient's mailbox, which `collect` fetches, or in flight to a connection. Its ordinal is its position
 * among the messages sent to that connection, and `delivered(n)` confirms those up to ordinal n.
 *
 * `noted` is the result of a command that needs no reply.
 */

import { describe, expect, it } from 'vitest';
import {
  Chat,
  FIRST_AND_NEWEST,
  collect,
  deleteAccount,
  delivered,
  login,
  logout,
  n1,
  n2,
  send,
  textsOf,
} from './harness.ts';

describe.each(FIRST_AND_NEWEST)('sending a direct message under rules version %i', (version) => {
  it('requires a login', () => {
    const chat = new Chat({}, { version });
    chat.createUser('ann');
    expect(chat.do(chat.connect(), send('ann', 'hi'))).toEqual({ kind: 'not-logged-in' });
  });

  it('returns no-recipient for an unknown name', () => {
    const chat = new Chat({}, { version });
    expect(chat.do(chat.createUser('ann'), send('Bob', 'hi'))).toEqual({ kind: 'no-recipient', to: 'Bob' });
  });

  it("returns no-recipient once the recipient's account is deleted", () => {
    const chat = new Chat({}, { version });
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    expect(chat.do(ann, send('bob', 'hi')).kind).toBe('sent');

    chat.do(bob, deleteAccount('bob123'));
    expect(chat.do(ann, send('bob', 'hi'))).toEqual({ kind: 'no-recipient', to: 'bob' });
  });

  it('accepts a name or login ID in any case, and replies with the original names', () => {
    const chat = new Chat({}, { version });
    const mason = chat.createUser('Mason');
    const wayne = chat.createUser('Wayne', n2);
    const sent = {
      kind: 'sent',
      sender: 'Mason',
      recipient: 'Wayne',
      state: 'pushed',
    };
    // `send` gives every command the same time. Version 1 stores it as it is, and the newest rules add the
    // millisecond of cluster time that passes between the two commands.
    const firstMs = 1_700_000_000_000;
    const secondMs = version === 1 ? firstMs : firstMs + 1;

    expect(chat.do(mason, send('wAYNE', 'a|b'))).toEqual({ ...sent, id: 1, wallTimeMs: firstMs });
    expect(chat.do(mason, send('wayne123', 'c'))).toEqual({ ...sent, id: 2, wallTimeMs: secondMs });
    expect(chat.inFlight(wayne)).toEqual([
      {
        ordinal: 1,
        by: 'push',
        message: { id: 1, from: 'Mason', wallTimeMs: firstMs, text: 'a|b' },
      },
      {
        ordinal: 2,
        by: 'push',
        message: { id: 2, from: 'Mason', wallTimeMs: secondMs, text: 'c' },
      },
    ]);
  });

  it('works with oneself as the recipient', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    expect(chat.do(ann, send('ann', 'note'))).toMatchObject({ state: 'pushed' });
    expect(chat.textsInFlight(ann)).toEqual(['note']);
  });

  it('keeps the message in the mailbox of an offline recipient', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    chat.do(chat.createUser('bob'), logout);
    expect(chat.do(ann, send('bob', 'hi'))).toMatchObject({ state: 'kept' });
  });

  it('is refused when kept and in-flight messages together reach the mailbox limit', () => {
    const chat = new Chat({ mailboxMessages: 2 }, { version });
    const ann = chat.createUser('ann');
    const bob = chat.createUser('bob');
    // It takes two senders, because a quota stops one at half of the mailbox.
    const carl = chat.createUser('carl');
    chat.do(ann, send('bob', '1'));
    // The logout returns "1" to the mailbox, and "2" will be in flight.
    chat.do(bob, logout);
    chat.do(bob, login('bob123'));
    chat.do(carl, send('bob', '2'));
    expect(chat.do(carl, send('bob', '3'))).toEqual({ kind: 'mailbox-full', recipient: 'bob', limit: 2 });

    // Confirming "2" makes room for one message.
    chat.do(bob, delivered(1));
    expect(chat.do(carl, send('bob', '3')).kind).toBe('sent');
  });

  it('is refused at the limit of stored messages', () => {
    const chat = new Chat({ storedMessages: 1 }, { version });
    const ann = chat.createUser('ann');
    chat.do(ann, send('ann', '1'));
    expect(chat.do(ann, send('ann', '2'))).toEqual({ kind: 'full', what: 'messages', limit: 1 });
    chat.do(ann, delivered(1));
    expect(chat.do(ann, send('ann', '2'))).toMatchObject({ kind: 'sent', id: 2 });
  });
});

describe('sending under the newest rules', () => {
  it('refuses a direct message from a blocked sender, until the block is lifted', () => {
    const chat = new Chat();
    const [ann, bob] = [chat.createUser('Ann'), chat.createUser('bob')];
    chat.do(ann, { kind: 'block', name: 'bob' });

    const refusal = chat.do(bob, send('ann', 'blocked'));
    expect(refusal).toMatchObject({ kind: 'refused', why: 'blocked-by', subject: 'Ann' });
    expect(chat.machine.counts().messages).toBe(0);

    // A block works in one direction only.
    expect(chat.do(ann, send('bob', 'hi')).kind).toBe('sent');

    chat.do(ann, { kind: 'unblock', name: 'bob' });
    chat.do(bob, send('ann', 'unblocked'));
    expect(chat.textsInFlight(ann)).toEqual(['unblocked']);
  });

  it("refuses a room's line while undelivered messages fill the store", () => {
    const chat = new Chat({ storedMessages: 2 });
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    // `found` creates a room.
    chat.do(ann, { kind: 'found', room: '#tea', entry: 'open', shows: 'all' });
    chat.do(ann, send('bob', '1'));
    chat.do(bob, send('ann', '2'));

    expect(chat.do(ann, send('#tea', 'hi'))).toEqual({ kind: 'full', what: 'messages', limit: 2 });
    expect(chat.machine.counts().messages).toBe(2);

    // A delivered message is history, which can be removed to make space.
    chat.do(bob, delivered(1));
    expect(chat.do(ann, send('#tea', 'hi'))).toMatchObject({ kind: 'done', subject: '#tea' });
  });
});

describe.each(FIRST_AND_NEWEST)('collecting a mailbox under rules version %i', (version) => {
  it('reports an unknown login ID, and an empty mailbox', () => {
    const chat = new Chat({}, { version });
    chat.createUser('ann');
    const connection = chat.connect();
    expect(chat.do(connection, collect('ann'))).toEqual({ kind: 'no-account', id: 'ann' });
    expect(chat.do(connection, collect('ann123'))).toEqual({ kind: 'nothing-kept' });
  });

  it('requires a login only if the account has a password', () => {
    const chat = new Chat({}, { version });
    const bob = chat.createUser('bob');
    chat.do(chat.createUser('open'), logout);
    chat.do(chat.createUser('locked', n2, 'hash'), logout);
    chat.do(bob, send('open', 'x'));
    chat.do(bob, send('locked', 'y'));
    expect(chat.do(chat.connect(), collect('locked123'))).toEqual({ kind: 'login-first' });
    expect(textsOf(chat.do(chat.connect(), collect('open123')))).toEqual(['x']);
  });

  it('puts all its messages in flight, after those already pushed', () => {
    const chat = new Chat({}, { version });
    const bob = chat.createUser('bob');
    chat.do(chat.createUser('Ann'), logout);
    chat.do(bob, send('ann', 'one'));
    chat.do(bob, send('ann', 'two'));

    const ann = chat.connect();
    chat.do(ann, login('ann123'));
    chat.do(bob, send('ann', 'three'));

    const result = chat.do(ann, collect('ANN123'));
    // `upTo` is the ordinal of the last collected message.
    expect(result).toMatchObject({ kind: 'collected', id: 'Ann123', upTo: 3 });
    expect(textsOf(result)).toEqual(['one', 'two']);
    expect(
      chat.inFlight(ann).map((delivery) => [delivery.ordinal, delivery.by, delivery.message.text]),
    ).toEqual([
      [1, 'push', 'three'],
      [2, 'collect', 'one'],
      [3, 'collect', 'two'],
    ]);

    // The mailbox is empty now, and one confirmation covers both kinds of delivery.
    expect(chat.do(ann, collect('ann123')).kind).toBe('nothing-kept');
    chat.do(ann, delivered(3));
    expect(chat.undeliveredCount()).toBe(0);
  });

  it('returns the messages to the mailbox if the connection closes before delivery', () => {
    const chat = new Chat({}, { version });
    const bob = chat.createUser('bob');
    chat.do(chat.createUser('ann'), logout);
    chat.do(bob, send('ann', 'one'));
    const collector = chat.connect();
    chat.do(collector, collect('ann123'));
    expect(chat.view(collector)).toMatchObject({ account: null, client: 'none' });
    chat.do(collector, logout);
    expect(chat.view(collector)).toBeUndefined();
    expect(textsOf(chat.do(bob, collect('ann123')))).toEqual(['one']);
  });

  it('leaves the messages in flight if the connection switches accounts', () => {
    const chat = new Chat({}, { version });
    const bob = chat.createUser('bob');
    chat.do(chat.createUser('ann'), logout);
    chat.do(bob, send('ann', 'one'));
    const ann = chat.connect();
    chat.do(ann, login('ann123'));
    chat.do(ann, collect('ann123'));
    chat.do(ann, login('bob123'));
    expect(chat.textsInFlight(ann)).toEqual(['one']);
    chat.do(ann, delivered(1));
    expect(chat.undeliveredCount()).toBe(0);
  });
});

describe.each(FIRST_AND_NEWEST)('message delivery under rules version %i', (version) => {
  it('confirms all messages up to the given ordinal, and no later ones', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    for (const text of ['1', '2', '3']) chat.do(ann, send('ann', text));
    expect(chat.do(ann, delivered(2))).toEqual({ kind: 'noted' });
    chat.do(ann, delivered(1));
    expect(chat.textsInFlight(ann)).toEqual(['3']);
    expect(chat.undeliveredCount()).toBe(1);
  });

  it(version === 1 ? 'deletes a delivered message' : 'keeps a delivered message as history', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    chat.do(ann, send('ann', 'hi'));
    chat.do(ann, delivered(1));
    expect(chat.machine.counts().messages).toBe(version === 1 ? 0 : 1);
  });

  it('ignores a confirmation from an unknown connection', () => {
    const chat = new Chat({}, { version });
    expect(chat.do(chat.connect(), delivered(7))).toEqual({ kind: 'noted' });
  });

  it('returns undelivered messages to the mailbox on logout, ahead of newer ones', () => {
    const chat = new Chat({}, { version });
    const bob = chat.createUser('bob');
    const ann = chat.createUser('ann');
    for (const text of ['1', '2', '3']) chat.do(bob, send('ann', text));
    chat.do(ann, delivered(1));
    chat.do(ann, logout);
    chat.do(bob, send('ann', '4'));
    expect(textsOf(chat.do(bob, collect('ann123')))).toEqual(['2', '3', '4']);
  });

  it("returns in-flight messages to the mailbox when the connection's node restarts", () => {
    const chat = new Chat({}, { version });
    const bob = chat.createUser('bob', n1);
    const ann = chat.createUser('ann', n2);
    chat.do(bob, send('ann', '1'));
    chat.restart(n2);
    expect(chat.view(ann)).toBeUndefined();
    expect(chat.machine.counts().connections).toBe(1);
    expect(chat.do(bob, send('ann', '2'))).toMatchObject({ state: 'kept' });
    expect(textsOf(chat.do(bob, collect('ann123')))).toEqual(['1', '2']);
  });

  it('merges messages that several connections return, in ID order', () => {
    const chat = new Chat({}, { version });
    const bob = chat.createUser('bob', n1);
    chat.do(chat.createUser('ann', n2), logout);

    // Each of three connections collects one message.
    const collectors = [chat.connect(n2), chat.connect(n1), chat.connect(n2)];
    for (const [at, collector] of collectors.entries()) {
      chat.do(bob, send('ann', String(at)));
      chat.do(collector, collect('ann123'));
    }

    // Messages 0 and 2 return first, and message 1 after them.
    chat.restart(n2);
    chat.do(collectors[1]!, logout);

    expect(textsOf(chat.do(bob, collect('ann123')))).toEqual(['0', '1', '2']);
  });

  it('pages through in-flight messages by ordinal', () => {
    const chat = new Chat({ mailboxMessages: 200 }, { version });
    const ann = chat.createUser('ann');
    // Each text is its message's ordinal. At the end, 1 to 150 are confirmed, and 151 to 200 are in flight.
    for (let i = 1; i <= 200; i++) {
      chat.do(ann, send('ann', String(i)));
      if (i > 50) chat.do(ann, delivered(i - 50));
    }

    // The arguments are the ordinal to start after, and the page size.
    const page = chat.view(ann)?.inFlightAfter(160, 3) ?? [];
    expect(page.map((delivery) => [delivery.ordinal, delivery.message.text])).toEqual([
      [161, '161'],
      [162, '162'],
      [163, '163'],
    ]);
    expect(chat.view(ann)?.inFlightAfter(200, 10)).toEqual([]);
    expect(chat.view(ann)?.inFlightAfter(0, 1)[0]?.ordinal).toBe(151);
  });
});
