/*
 * From version 6 of the chat's rules on, a deleted account leaves its rooms in batches, one for each `depart`
 * command. `hasDepartures` is true until it has left them all. The chats here start on version 5, and
 * `upgraded()` switches to the newest.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness } from '../../transport/pipe/pipe-harness.ts';
import { TypingUsersOnVersion5, type TypingUsers } from '../conversations/typing-users.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { blocking } from '../views/blocking-views.ts';

const ROOMS = Array.from({ length: 250 }, (_, at) => `#r${at}`);
const LAST_ROOM = '#r249';

/** Ann owns 250 rooms. Ben joined each of them, and then cleo. */
function withManyRooms(): TypingUsers {
  const users = new TypingUsersOnVersion5('ann', 'ben', 'cleo', 'dora');
  users.asNode({ kind: 'configure', limits: { ...users.views.limits, rooms: 100_000 } });
  for (const room of ROOMS) users.type('ann', `create|${room}`);
  for (const name of ['ben', 'cleo']) for (const room of ROOMS) users.type(name, `join|${room}`);
  return users;
}

/** The rooms in which cleo, who is in all of them, has seen this user leave. */
const roomsLeftBy = (users: TypingUsers, name: string): readonly string[] =>
  blocking(users.views)
    .linesAfter(users.account('cleo'), 0, Infinity, 'rooms')
    .flatMap(({ kind, from, conversation }) => (kind === 'left' && from === name ? conversation : []));

function finishDepartures(users: TypingUsers): void {
  for (let step = 0; step < 10; step += 1) users.asNode({ kind: 'depart' });
  expect(users.views.hasDepartures).toBe(false);
}

describe('a deleted account', () => {
  it('leaves all rooms at once before version 6', () => {
    const users = withManyRooms();
    users.type('ann', '5|ann123');
    expect(roomsLeftBy(users, 'ann')).toEqual(ROOMS);
    expect([users.views.hasDepartures, users.asNode({ kind: 'depart' })]).toEqual([false, 'unreadable']);
  });

  it.each([
    ['its user', (users: TypingUsers) => users.type('ann', '5|ann123')],
    ['an operator', (users: TypingUsers) => users.asOperator({ kind: 'delete', name: 'ann' })],
  ])('leaves 100 rooms per command, in order, when %s deletes it', (_who, remove) => {
    const users = withManyRooms().upgraded();
    remove(users);

    // The deletion itself leaves the first 100 rooms. The third `depart` finds nothing left to do.
    for (const count of [100, 200, 250, 250]) {
      expect(roomsLeftBy(users, 'ann')).toEqual(ROOMS.slice(0, count));
      expect(users.views.hasDepartures).toBe(count < 250);
      users.asNode({ kind: 'depart' });
    }

    // ben joined first, so he inherits the room.
    expect(users.ownerOf(LAST_ROOM, 'cleo')).toBe('ben');
  });

  it('leaves fewer rooms per command once they total 10,000 memberships and bans', () => {
    const users = withManyRooms().upgraded();
    const limits = { memoryMB: null, storedMessages: null, accounts: 1_000, mailboxMessages: null };
    users.asNode({ kind: 'limit-chat', ...limits });
    // With the 3 members, each of the first 20 rooms has 500 entries.
    const banned = Array.from({ length: 497 }, (_, at) => `banned${at}x`);
    for (const name of banned) users.asOperator({ kind: 'add', name, passwordHash: 'x', forMs: 1 });
    for (const room of ROOMS.slice(0, 20))
      for (const name of banned) users.do('ann', { kind: 'rank', room, name, rank: 'banned' });

    // 20 rooms of 500 entries make 10,000.
    users.type('ann', '5|ann123');
    expect(roomsLeftBy(users, 'ann')).toEqual(ROOMS.slice(0, 20));
    finishDepartures(users);
  });

  it('appears in no member list, and a new account with its name gets none of its rooms', () => {
    const users = withManyRooms().upgraded();
    users.type('ann', '5|ann123');
    users.chat.createUser('ann');
    expect(blocking(users.views).members(users.account('ben'), LAST_ROOM)).toMatchObject([
      { name: 'ben' },
      { name: 'cleo' },
    ]);
    expect(users.views.roomNamesOf(users.chat.machine.credentialById('ann123')!.account)).toEqual([]);
  });

  it('does not inherit a room', () => {
    const users = withManyRooms().upgraded();
    // ben would inherit the last room, because he joined first. His deletion has left only 100 rooms so far.
    users.type('ben', '5|ben123');
    users.type('ann', `leave|${LAST_ROOM}`);
    expect(users.ownerOf(LAST_ROOM, 'cleo')).toBe('cleo');
  });

  it('passes a room in which it was alone to a user who joins meanwhile', () => {
    const users = withManyRooms().upgraded();
    users.type('ben', '5|ben123');
    for (const name of ['cleo', 'ann']) users.type(name, `leave|${LAST_ROOM}`);
    users.type('dora', `join|${LAST_ROOM}`);
    finishDepartures(users);
    expect(users.ownerOf(LAST_ROOM, 'dora')).toBe('dora');
  });

  it('continues leaving after a snapshot, with the same result', () => {
    const users = withManyRooms().upgraded();
    users.type('ann', '5|ann123');
    const machine = copyOf(users.chat.machine);
    const copy = users.chat.withMachine(machine);

    // 150 rooms are left, which takes two commands.
    for (const chat of [users.chat, copy])
      for (let step = 0; step < 2; step += 1)
        chat.do({ ...users.connectionOf('ben'), number: 0 }, { kind: 'depart' });
    expect(machine.conversations().hasDepartures).toBe(false);
    expect(machine.stateHash()).toBe(users.chat.machine.stateHash());
  });

  it('is taken out of its remaining rooms by the leader', () => {
    const chat = new PipeHarness({ commandBurst: 10_000 });
    const [ann, ben] = [chat.createUser('ann'), chat.createUser('ben')];
    // Each command removes an account from `roomsOfAccount` / 5 rooms, so ann's three take three commands.
    chat.n1.service.nodeCommands.limitConversations(
      { ...chat.cluster.machine.conversations().limits, roomsOfAccount: 5 },
      () => undefined,
    );
    ann.send('create|#a', 'create|#b', 'create|#c');
    ben.send('join|#c');

    ann.send('5|ann123');
    expect(chat.cluster.machine.conversations().hasDepartures).toBe(true);

    for (let tick = 0; tick < 3; tick += 1) chat.advance(100);
    expect(chat.cluster.machine.conversations().hasDepartures).toBe(false);

    // The two rooms in which ann was alone are gone, and ben has inherited the third.
    expect(ben.read()).toEqual(['[ann left #c]']);
    expect(ben.send('rooms')).toEqual(['[#c open, 1 in it, yours]', '[1 room]']);
  });
});

describe('the operator command clear', () => {
  it('removes 500 unread messages per command under version 6', () => {
    const users = new TypingUsersOnVersion5('ann', 'ben');
    users.chat.do(
      { ...users.connectionOf('ann'), number: 0 },
      { kind: 'limit-chat', memoryMB: null, storedMessages: 10_000, accounts: null, mailboxMessages: 10_000 },
    );
    users.do('ben', { kind: 'logout' });
    for (let at = 0; at < 700; at += 1) users.type('ann', '3|ben|spam');
    users.upgraded();

    // The first command clears 500 of the 700 by their sender, and the second the rest by their recipient.
    for (const [mail, remaining] of [
      ['sent', 200],
      ['kept', 0],
    ] as const) {
      users.asOperator({ kind: 'clear', name: mail === 'sent' ? 'ann' : 'ben', mail });
      expect(users.chat.machine.people().byName('ben')?.kept).toBe(remaining);
    }
  });
});
