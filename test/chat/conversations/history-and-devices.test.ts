/*
 * Conversation history, its visibility, and its delivery to devices. A device is a client that receives the
 * lines of all its account's conversations. A line is a message or an event, such as a join, whose text is
 * empty. Lines get IDs from 1, and creating a room adds the creator's join.
 *
 * Version 1 of the rules has no conversations, only mailboxes for undelivered direct messages, which
 * `collect` fetches.
 */

import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { clientKey, messageId } from '../../../src/chat/ids.ts';
import {
  acknowledge,
  Chat,
  collect,
  create,
  login,
  logout,
  n1,
  deleteAccount,
  send,
  type TestConnection,
} from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { blocking } from '../views/blocking-views.ts';

/** `shows` is the history that new members see: all of it, or only the lines since their joining. */
const createRoom = (room: string, shows: 'joining' | 'all' = 'joining'): CommandBody => ({
  kind: 'found',
  room,
  entry: 'open',
  shows,
});
const join = (room: string): CommandBody => ({ kind: 'join', room });
const edit = (message: number, text: string): CommandBody => ({
  kind: 'edit',
  message: messageId(message),
  text,
});

/** Creates `count` users. Each may send one message, however small the quota per sender is. */
const createSenders = (chat: Chat, count: number): readonly TestConnection[] =>
  Array.from({ length: count }, (_, position) => newUser(chat, `friend-${position}`));

/** Connects a device, and logs it in to an account without a password. */
function connectDevice(chat: Chat, secret: string, name: string): TestConnection {
  const connection = chat.connect(n1);
  chat.do(connection, { kind: 'hello-device', client: clientKey(secret), floor: 1 });
  chat.doNumbered(connection, 1, login(`${name}123`));
  return connection;
}

/** The texts of the lines that a device of this user would receive. */
const linesFor = (chat: Chat, name: string): readonly string[] => {
  const account = chat.machine.credentialById(`${name}123`)?.account;
  const lines =
    account === undefined ? [] : blocking(chat.machine.conversations()).linesAfter(account, 0, 100, 'all');
  return (lines ?? []).map(({ text }) => text);
};

const newUser = (chat: Chat, name: string): TestConnection => {
  const connection = chat.connect(n1);
  chat.do(connection, create(name));
  return connection;
};

describe('conversations', () => {
  it('show a device an in-flight message from version 1, which has no conversations', () => {
    const chat = new Chat({}, { version: 1 });
    const ann = newUser(chat, 'ann');
    chat.do(ann, send('ann', 'old'));
    chat.machine.behaviourChanged(RULES.length);
    connectDevice(chat, 'phone', 'ann');
    expect(linesFor(chat, 'ann')).toEqual(['old']);
  });

  it('do not return a message to the mailbox after a device has acknowledged it', () => {
    const chat = new Chat();
    const ann = newUser(chat, 'ann');
    const phone = connectDevice(chat, 'phone', 'ann');
    chat.do(ann, send('ann', 'hello'));
    chat.doNumbered(phone, 2, acknowledge(1));
    chat.do(ann, logout);
    expect(chat.do(chat.connect(n1), collect('ann123'))).toEqual({ kind: 'nothing-kept' });
  });

  it('remove a deleted account from its rooms in the same order on all replicas', () => {
    const chat = new Chat();
    const [ann, bob] = [newUser(chat, 'ann'), newUser(chat, 'bob')];
    for (const room of ['#a', '#b']) chat.do(bob, createRoom(room));
    // ann joins against the order of creation. A snapshot does not keep the order of her joins.
    for (const room of ['#b', '#a']) chat.do(ann, join(room));
    const other = chat.withMachine(copyOf(chat.machine, RULES));
    for (const replica of [chat, other]) replica.do(ann, deleteAccount('ann123'));
    expect(other.machine.stateHash()).toBe(chat.machine.stateHash());
  });

  it('report no-message for a line that the user may not read', () => {
    const chat = new Chat();
    const [ann, bob] = [newUser(chat, 'ann'), newUser(chat, 'bob')];
    chat.do(ann, createRoom('#a'));
    chat.do(ann, send('#a', 'before bob came'));
    chat.do(bob, join('#a'));
    chat.do(ann, send('#a', 'after'));

    // Line 1 is ann's join, 2 is her first message, 3 is bob's join, and 4 is her second message.
    expect(chat.do(bob, edit(2, 'x'))).toMatchObject({ why: 'no-message' });
    expect(chat.do(bob, edit(4, 'x'))).toMatchObject({ why: 'not-your-message' });
  });

  it("refuse a blocked user's edits, and do not count their lines as unread", () => {
    const chat = new Chat();
    const [ann, bob] = [newUser(chat, 'ann'), newUser(chat, 'bob')];
    chat.do(ann, createRoom('#a'));
    chat.do(bob, join('#a'));
    chat.do(bob, send('ann', 'hello'));
    chat.do(ann, { kind: 'block', name: 'bob' });

    // Lines 1 and 2 are the joins, so bob's direct message is line 3.
    expect(chat.do(bob, edit(3, 'worse'))).toMatchObject({ why: 'blocked-by', subject: 'ann' });

    chat.do(bob, send('#a', 'hello all'));
    const account = chat.view(ann)?.account?.index;
    const chats = account === undefined ? [] : blocking(chat.machine.conversations()).chats(account);
    expect(chats?.find(({ name }) => name === '#a')?.unread).toBe(0);
    expect(linesFor(chat, 'ann')).not.toContain('hello all');
  });

  it('start a new device before the messages that are still undelivered', () => {
    const chat = new Chat();
    const ann = newUser(chat, 'ann');
    chat.do(newUser(chat, 'bob'), logout);
    chat.do(ann, send('bob', 'hello'));
    // `receivedUpTo` is the ID up to which a device has everything. The undelivered message has ID 1.
    expect(chat.view(connectDevice(chat, 'phone', 'bob'))?.receivedUpTo).toBe(0);
  });

  // From version 9, a clock that goes back by over a minute counts as corrected.
  it.each([
    { version: 8, backMs: 1e12 },
    { version: RULES.length, backMs: 50_000 },
  ])(
    'keep timestamps rising when clocks go back $backMs ms under version $version',
    ({ version, backMs }) => {
      const chat = new Chat({}, { version });
      const ann = newUser(chat, 'ann');
      chat.do(ann, createRoom('#a'));
      for (const wallTimeMs of [2e12, 2e12 - backMs, 2e12 - backMs]) {
        chat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs });
        chat.do(ann, { kind: 'send', to: '#a', text: 'hello', wallTimeMs });
      }

      const account = chat.view(ann)!.account!.index;
      const times = blocking(chat.machine.conversations())
        .linesAfter(account, 0, 10, 'all')
        .map((line) => line.wallTimeMs);
      // Sorting the times and removing duplicates changes nothing.
      expect(times).toEqual([...new Set(times)].toSorted((a, b) => a - b));
    },
  );

  it("date the first message by its sender's wall clock", () => {
    const chat = new Chat();
    const ann = newUser(chat, 'ann');
    const sent = { kind: 'send' as const, to: 'ann', text: 'x', wallTimeMs: 1_700_000_000_000 };
    expect(chat.do(ann, sent)).toMatchObject({ kind: 'sent', wallTimeMs: 1_700_000_000_000 });
  });

  it('remove a deleted message from the mailbox', () => {
    const chat = new Chat();
    const [ann, bob] = [newUser(chat, 'ann'), newUser(chat, 'bob')];
    chat.do(bob, logout);
    for (const text of ['oops', 'hello']) chat.do(ann, send('bob', text));
    expect(chat.do(ann, { kind: 'erase', message: messageId(1) })).toMatchObject({ action: 'deleted' });
    const result = chat.do(chat.connect(n1), collect('bob123'));
    expect(result.kind === 'collected' && [...result.messages].map(({ text }) => text)).toEqual(['hello']);
  });

  it('trim history to make space, and refuse messages only when mailboxes fill the store', () => {
    const chat = new Chat({ storedMessages: 8, mailboxMessages: 100 });
    const [ann, bob] = [newUser(chat, 'ann'), newUser(chat, 'bob')];
    chat.do(ann, createRoom('#a'));
    // Room messages are history, which is trimmed, so all 20 are accepted.
    for (let n = 0; n < 20; n += 1) expect(chat.do(ann, send('#a', `${n}`)).kind).toBe('done');

    // Undelivered messages cannot be trimmed.
    chat.do(bob, logout);
    for (const sender of createSenders(chat, 8))
      expect(chat.do(sender, send('bob', 'hello')).kind).toBe('sent');
    expect(chat.do(ann, send('bob', 'too much'))).toEqual({ kind: 'full', what: 'messages', limit: 8 });
  });

  it('trim the lines of a flooding user before those of a quiet room', () => {
    const chat = new Chat({ storedMessages: 100 });
    const [ann, spammer] = [newUser(chat, 'ann'), newUser(chat, 'mob')];
    const sent = Array.from({ length: 20 }, (_, n) => `${n}`);
    chat.do(ann, createRoom('#quiet'));
    for (const text of sent) chat.do(ann, send('#quiet', text));
    chat.do(spammer, createRoom('#loud'));
    for (let n = 0; n < 1_000; n += 1) expect(chat.do(spammer, send('#loud', 'spam')).kind).toBe('done');

    // The quiet room has lost nothing, and the flooded one still has more lines than it.
    expect(linesFor(chat, 'ann')).toEqual(expect.arrayContaining(sent));
    expect(linesFor(chat, 'mob').length).toBeGreaterThan(sent.length);
  });

  it.each([3, RULES.length])(
    'trim a room that a crowd floods before a quiet one, under version %i',
    (version) => {
      // Nobody has a quarter of the history, so the rule for flooding users does not apply.
      const chat = new Chat({ storedMessages: 200 }, { version });
      const ann = newUser(chat, 'ann');
      const sent = Array.from({ length: 10 }, (_, n) => `${n}`);
      chat.do(ann, createRoom('#quiet'));
      for (const text of sent) chat.do(ann, send('#quiet', text));

      const crowd = Array.from({ length: 10 }, (_, n) => newUser(chat, `mob${n}`));
      chat.do(newUser(chat, 'host'), createRoom('#loud'));
      for (const user of crowd) chat.do(user, join('#loud'));
      for (let round = 0; round < 50; round += 1)
        for (const user of crowd) expect(chat.do(user, send('#loud', 'spam')).kind).toBe('done');

      expect(linesFor(chat, 'ann')).toEqual(expect.arrayContaining(sent));
      expect(linesFor(chat, 'host').length).toBeLessThanOrEqual(100);
    },
  );

  it('accept messages again as soon as a full store has been delivered', () => {
    const chat = new Chat({ storedMessages: 8, mailboxMessages: 100 });
    const [ann, bob] = [newUser(chat, 'ann'), newUser(chat, 'bob')];
    chat.do(bob, logout);
    for (const sender of createSenders(chat, 8))
      expect(chat.do(sender, send('bob', 'hello')).kind).toBe('sent');
    expect(chat.do(ann, send('bob', 'too much')).kind).toBe('full');

    const reader = chat.connect(n1);
    chat.do(reader, collect('bob123'));
    chat.do(reader, { kind: 'delivered', upTo: 8 });
    expect(chat.do(ann, send('bob', 'one more')).kind).toBe('sent');
  });

  it("keep a device's position when it logs in again", () => {
    const chat = new Chat();
    const ann = newUser(chat, 'ann');
    const phone = connectDevice(chat, 'phone', 'ann');
    for (const text of ['one', 'two']) chat.do(ann, send('ann', text));
    chat.doNumbered(phone, 2, acknowledge(2));
    chat.doNumbered(phone, 3, login('ann123'));
    expect(chat.view(phone)?.receivedUpTo).toBe(2);
  });

  it('keep messages sent during a block hidden after the unblock', () => {
    const chat = new Chat();
    const [ann, bob] = [newUser(chat, 'ann'), newUser(chat, 'bob')];
    chat.do(ann, createRoom('#a'));
    chat.do(bob, join('#a'));
    chat.do(bob, send('#a', 'before'));
    chat.do(ann, { kind: 'block', name: 'bob' });
    chat.do(bob, send('#a', 'meanwhile'));
    chat.do(ann, { kind: 'unblock', name: 'bob' });
    chat.do(bob, send('#a', 'after'));
    expect(linesFor(chat, 'ann').filter((text) => text !== '')).toEqual(['before', 'after']);
  });

  it('page past a whole page of lines from a blocked user', () => {
    const chat = new Chat();
    const [ann, bob] = [newUser(chat, 'ann'), newUser(chat, 'bob')];
    chat.do(ann, createRoom('#a'));
    chat.do(bob, join('#a'));
    chat.do(ann, { kind: 'block', name: 'bob' });
    for (let n = 0; n < 25; n += 1) chat.do(bob, send('#a', 'spam'));
    const account = chat.view(ann)!.account!.index;

    const page = (direction: 'before' | 'after', from: number) =>
      blocking(chat.machine.conversations()).page(account, '#a', { direction, from, max: 5 });
    // Only the two joins, lines 1 and 2, are visible. The 25 hidden lines would fill five pages.
    expect(page('before', Infinity)).toMatchObject({
      lines: [{ kind: 'joined' }, { kind: 'joined' }],
      more: false,
    });
    expect(page('after', 2)).toMatchObject({ lines: [], more: false });
  });

  it('show lines from before a join in history, but do not push them to devices', () => {
    const chat = new Chat();
    const [ann, bob] = [newUser(chat, 'ann'), newUser(chat, 'bob')];
    chat.do(ann, createRoom('#a', 'all'));
    chat.do(ann, send('#a', 'early'));
    chat.do(bob, join('#a'));
    // bob's device gets only his own join.
    expect(linesFor(chat, 'bob')).toEqual(['']);

    const account = chat.view(bob)!.account!.index;
    const page = blocking(chat.machine.conversations()).page(account, '#a', {
      direction: 'before',
      from: Infinity,
      max: 9,
    });
    expect(page).toMatchObject({ lines: [{ kind: 'joined' }, { text: 'early' }, { kind: 'joined' }] });
  });

  it("erase a deleted message's text from its edit lines too", () => {
    const chat = new Chat();
    const ann = newUser(chat, 'ann');
    chat.do(ann, send('ann', 'first'));
    chat.do(ann, edit(1, 'second'));
    // The message has the new text, and so has the line that announces the edit.
    expect(linesFor(chat, 'ann')).toEqual(['second', 'second']);
    chat.do(ann, { kind: 'erase', message: messageId(1) });
    // The third line announces the deletion.
    expect(linesFor(chat, 'ann')).toEqual(['', '', '']);
  });

  it('do not count deleted accounts toward the block limit', () => {
    const chat = new Chat();
    const ann = newUser(chat, 'ann');
    const limits = { ...chat.machine.conversations().limits, blocked: 1 };
    chat.do({ node: n1, number: 0 }, { kind: 'configure', limits });
    const bob = newUser(chat, 'bob');
    chat.do(ann, { kind: 'block', name: 'bob' });
    chat.do(bob, deleteAccount('bob123'));
    newUser(chat, 'cleo');
    expect(chat.do(ann, { kind: 'block', name: 'cleo' })).toMatchObject({ kind: 'done', action: 'blocked' });
  });
});
