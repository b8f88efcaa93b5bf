import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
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
  remove,
  send,
  type Seat,
} from '../harness.ts';
import { copyOf } from '../snapshot/carry.ts';

const found = (room: string, shows: 'joining' | 'all' = 'joining'): CommandBody => ({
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

function newChat(): Chat {
  return new Chat({}, new ChatMachine({ rules: RULES }));
}

/** So many people: each may leave a message, however little room there is. */
const friends = (chat: Chat, count: number): readonly Seat[] =>
  Array.from({ length: count }, (_, place) => person(chat, `friend-${place}`));

function withConversations(): Chat {
  const chat = newChat();
  chat.machine.behaviourChanged(RULES.length);
  return chat;
}

/** A device that is logged in to an open account. */
function deviceOf(chat: Chat, secret: string, name: string): Seat {
  const seat = chat.seat(n1);
  chat.do(seat, { kind: 'hello-device', client: clientKey(secret), floor: 1 });
  chat.ask(seat, 1, login(`${name}123`));
  return seat;
}

const linesFor = (chat: Chat, name: string): readonly string[] => {
  const account = chat.machine.credentialById(`${name}123`)?.account;
  const lines = account === undefined ? [] : chat.machine.conversations()?.linesAfter(account, 0, 100, 'all');
  return (lines ?? []).map(({ text }) => text);
};

const person = (chat: Chat, name: string): Seat => {
  const seat = chat.seat(n1);
  chat.do(seat, create(name));
  return seat;
};

describe('conversations', () => {
  it('show a device also what was sent before there were any, and is on its way to another connection just now', () => {
    const chat = newChat();
    const ann = person(chat, 'ann');
    chat.do(ann, send('ann', 'old'));
    chat.machine.behaviourChanged(RULES.length);
    deviceOf(chat, 'phone', 'ann');
    expect(linesFor(chat, 'ann')).toEqual(['old']);
  });

  it('leave nothing in the mailbox that a device has received, though the connection that it was sent to is over', () => {
    const chat = withConversations();
    const ann = person(chat, 'ann');
    const phone = deviceOf(chat, 'phone', 'ann');
    chat.do(ann, send('ann', 'hello'));
    chat.ask(phone, 2, acknowledge(1));
    chat.do(ann, logout);
    expect(chat.do(chat.seat(n1), collect('ann123'))).toEqual({ kind: 'nothing-kept' });
  });

  it('are left in the same order on all replicas by an account that is deleted', () => {
    const chat = withConversations();
    const [ann, bob] = [person(chat, 'ann'), person(chat, 'bob')];
    for (const room of ['#a', '#b']) chat.do(bob, found(room));
    for (const room of ['#b', '#a']) chat.do(ann, join(room));
    const other = chat.with(copyOf(chat.machine, RULES));
    for (const it of [chat, other]) it.do(ann, remove('ann123'));
    expect(other.machine.stateHash()).toBe(chat.machine.stateHash());
  });

  it('have no message for somebody who may not read it', () => {
    const chat = withConversations();
    const [ann, bob] = [person(chat, 'ann'), person(chat, 'bob')];
    chat.do(ann, found('#a'));
    chat.do(ann, send('#a', 'before bob came'));
    chat.do(bob, join('#a'));
    chat.do(ann, send('#a', 'after'));
    expect(chat.do(bob, edit(2, 'x'))).toMatchObject({ why: 'no-message' });
    expect(chat.do(bob, edit(4, 'x'))).toMatchObject({ why: 'not-your-message' });
  });

  it('take nothing from who is blocked, not by editing either, and count none of his lines as unread', () => {
    const chat = withConversations();
    const [ann, bob] = [person(chat, 'ann'), person(chat, 'bob')];
    chat.do(ann, found('#a'));
    chat.do(bob, join('#a'));
    chat.do(bob, send('ann', 'hello'));
    chat.do(ann, { kind: 'block', name: 'bob' });
    expect(chat.do(bob, edit(3, 'worse'))).toMatchObject({ why: 'blocked-by', subject: 'ann' });
    chat.do(bob, send('#a', 'hello all'));
    const account = chat.view(ann)?.account?.index;
    const chats = account === undefined ? [] : chat.machine.conversations()?.chats(account);
    expect(chats?.find(({ name }) => name === '#a')?.unread).toBe(0);
    expect(linesFor(chat, 'ann')).not.toContain('hello all');
  });

  it('show a device what nobody has received when it logs in', () => {
    const chat = withConversations();
    const ann = person(chat, 'ann');
    chat.do(person(chat, 'bob'), logout);
    chat.do(ann, send('bob', 'hello'));
    expect(chat.view(deviceOf(chat, 'phone', 'bob'))?.receivedUpTo).toBe(0);
  });

  it('have times that grow, whatever clocks do', () => {
    const chat = withConversations();
    const ann = person(chat, 'ann');
    chat.do(ann, found('#a'));
    for (const wallTimeMs of [2e12, 1e12, 1e12]) {
      chat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs });
      chat.do(ann, { kind: 'send', to: '#a', text: 'hello', wallTimeMs });
    }
    const account = chat.view(ann)!.account!.index;
    const times = chat.machine
      .conversations()!
      .linesAfter(account, 0, 10, 'all')
      .map((it) => it.wallTimeMs);
    expect(times).toEqual([...new Set(times)].toSorted((a, b) => a - b));
  });

  it('are dated by the clock of who speaks first', () => {
    const chat = withConversations();
    const ann = person(chat, 'ann');
    const said = { kind: 'send' as const, to: 'ann', text: 'x', wallTimeMs: 1_700_000_000_000 };
    expect(chat.do(ann, said)).toMatchObject({ kind: 'sent', wallTimeMs: 1_700_000_000_000 });
  });

  it('leave nothing of a deleted message in the mailbox', () => {
    const chat = withConversations();
    const [ann, bob] = [person(chat, 'ann'), person(chat, 'bob')];
    chat.do(bob, logout);
    for (const text of ['oops', 'hello']) chat.do(ann, send('bob', text));
    expect(chat.do(ann, { kind: 'erase', message: messageId(1) })).toMatchObject({ deed: 'deleted' });
    const result = chat.do(chat.seat(n1), collect('bob123'));
    expect(result.kind === 'collected' && [...result.messages].map(({ text }) => text)).toEqual(['hello']);
  });

  it('make way for new messages: nobody is refused because of history', () => {
    const chat = new Chat({ storedMessages: 8, mailboxMessages: 100 });
    chat.machine.behaviourChanged(RULES.length);
    const [ann, bob] = [person(chat, 'ann'), person(chat, 'bob')];
    chat.do(ann, found('#a'));
    for (let n = 0; n < 20; n += 1) expect(chat.do(ann, send('#a', `${n}`)).kind).toBe('done');
    chat.do(bob, logout);
    for (const friend of friends(chat, 8)) expect(chat.do(friend, send('bob', 'hello')).kind).toBe('sent');
    expect(chat.do(ann, send('bob', 'too much'))).toEqual({ kind: 'full', what: 'messages', limit: 8 });
  });

  it('make way themselves where somebody floods them, and leave the others alone', () => {
    const chat = new Chat({ storedMessages: 100 });
    chat.machine.behaviourChanged(RULES.length);
    const [ann, mob] = [person(chat, 'ann'), person(chat, 'mob')];
    const said = Array.from({ length: 20 }, (_, n) => `${n}`);
    chat.do(ann, found('#quiet'));
    for (const text of said) chat.do(ann, send('#quiet', text));
    chat.do(mob, found('#loud'));
    for (let n = 0; n < 1_000; n += 1) expect(chat.do(mob, send('#loud', 'spam')).kind).toBe('done');
    expect(linesFor(chat, 'ann')).toEqual(expect.arrayContaining(said));
    expect(linesFor(chat, 'mob').length).toBeGreaterThan(said.length);
  });

  it('make way at once when a full chat has been read', () => {
    const chat = new Chat({ storedMessages: 8, mailboxMessages: 100 });
    chat.machine.behaviourChanged(RULES.length);
    const [ann, bob] = [person(chat, 'ann'), person(chat, 'bob')];
    chat.do(bob, logout);
    for (const friend of friends(chat, 8)) expect(chat.do(friend, send('bob', 'hello')).kind).toBe('sent');
    expect(chat.do(ann, send('bob', 'too much')).kind).toBe('full');
    const reader = chat.seat(n1);
    chat.do(reader, collect('bob123'));
    chat.do(reader, { kind: 'delivered', upTo: 8 });
    expect(chat.do(ann, send('bob', 'one more')).kind).toBe('sent');
  });

  it('go on for a device that logs in again from what it has received', () => {
    const chat = withConversations();
    const ann = person(chat, 'ann');
    const phone = deviceOf(chat, 'phone', 'ann');
    for (const text of ['one', 'two']) chat.do(ann, send('ann', text));
    chat.ask(phone, 2, acknowledge(2));
    chat.ask(phone, 3, login('ann123'));
    expect(chat.view(phone)?.receivedUpTo).toBe(2);
  });

  it('are the same for all devices, whenever one looks: what was said while its sender was blocked stays hidden', () => {
    const chat = withConversations();
    const [ann, bob] = [person(chat, 'ann'), person(chat, 'bob')];
    chat.do(ann, found('#a'));
    chat.do(bob, join('#a'));
    chat.do(bob, send('#a', 'before'));
    chat.do(ann, { kind: 'block', name: 'bob' });
    chat.do(bob, send('#a', 'meanwhile'));
    chat.do(ann, { kind: 'unblock', name: 'bob' });
    chat.do(bob, send('#a', 'after'));
    expect(linesFor(chat, 'ann').filter((text) => text !== '')).toEqual(['before', 'after']);
  });

  it('are read on behind a whole page of lines from somebody who is blocked', () => {
    const chat = withConversations();
    const [ann, bob] = [person(chat, 'ann'), person(chat, 'bob')];
    chat.do(ann, found('#a'));
    chat.do(bob, join('#a'));
    chat.do(ann, { kind: 'block', name: 'bob' });
    for (let n = 0; n < 25; n += 1) chat.do(bob, send('#a', 'spam'));
    const account = chat.view(ann)!.account!.index;
    const page = (direction: 'before' | 'after', from: number) =>
      chat.machine.conversations()!.page(account, '#a', { direction, from, max: 5 });
    expect(page('before', Infinity)).toMatchObject({
      lines: [{ kind: 'joined' }, { kind: 'joined' }],
      more: false,
    });
    expect(page('after', 2)).toMatchObject({ lines: [], more: false });
  });

  it('are the same for all devices: what was said before one joined is for those who ask', () => {
    const chat = withConversations();
    const [ann, bob] = [person(chat, 'ann'), person(chat, 'bob')];
    chat.do(ann, found('#a', 'all'));
    chat.do(ann, send('#a', 'early'));
    chat.do(bob, join('#a'));
    expect(linesFor(chat, 'bob')).toEqual(['']);
    const account = chat.view(bob)!.account!.index;
    const page = chat.machine
      .conversations()!
      .page(account, '#a', { direction: 'before', from: Infinity, max: 9 });
    expect(page).toMatchObject({ lines: [{ kind: 'joined' }, { text: 'early' }, { kind: 'joined' }] });
  });

  it('keep nothing of a deleted text, not where it was changed either', () => {
    const chat = withConversations();
    const ann = person(chat, 'ann');
    chat.do(ann, send('ann', 'first'));
    chat.do(ann, edit(1, 'second'));
    expect(linesFor(chat, 'ann')).toEqual(['second', 'second']);
    chat.do(ann, { kind: 'erase', message: messageId(1) });
    expect(linesFor(chat, 'ann')).toEqual(['', '', '']);
  });

  it('do not count those who are gone among the blocked', () => {
    const chat = withConversations();
    const ann = person(chat, 'ann');
    const limits = { ...chat.machine.conversations()!.limits, blocked: 1 };
    chat.do({ node: n1, number: 0 }, { kind: 'configure', limits });
    const bob = person(chat, 'bob');
    chat.do(ann, { kind: 'block', name: 'bob' });
    chat.do(bob, remove('bob123'));
    person(chat, 'cleo');
    expect(chat.do(ann, { kind: 'block', name: 'cleo' })).toMatchObject({ kind: 'done', deed: 'blocked' });
  });
});
