/*
 * Group conversations, which the pipe protocol calls `talk`. `talk|ann,ben` opens one with those users. It is
 * stored as a room without an owner, named after its users and a serial number, as in #ann-ben-zoe~1. The
 * quota of group conversations derives from the limit `rooms`.
 */

import { describe, expect, it } from 'vitest';
import { chatLine, roomLine } from '../../../src/chat/views/format-lines.ts';
import { n1 } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { blocking } from '../views/blocking-views.ts';
import { TypingUsers } from './typing-users.ts';

const PEOPLE = ['ann', 'ben', 'cleo', 'zoe'] as const;
const cannotChange = (room: string): string =>
  `[nobody can change ${room}, which belongs to the people in it: begin another one, as in talk|ann,ben]`;

const fourUsers = (): TypingUsers => new TypingUsers(...PEOPLE);
const membersOf = (users: TypingUsers, viewer: string, room: string): readonly string[] | string => {
  const members = blocking(users.views).members(users.account(viewer), room);
  return typeof members === 'string' ? members : members.map(({ name }) => name);
};

describe('a group conversation', () => {
  it('is reused for the same users, in any order and by name or login ID', () => {
    const users = fourUsers();
    expect(users.type('zoe', 'talk|ann,ben')).toBe('[you are in #ann-ben-zoe~1]');
    expect(users.type('ben', '3|#ann-ben-zoe~1|hi')).toBe('[sent to #ann-ben-zoe~1]');
    for (const line of ['talk|zoe,ben', 'talk|Ben123 , ZOE', 'talk|ben|zoe|ann|ben'])
      expect(users.type('ann', line), line).toBe('[you are in #ann-ben-zoe~1]');
    expect(users.type('ann', 'talk|zoe,ben,cleo')).toBe('[you are in #ann-ben-cleo-zoe~2]');
    expect(membersOf(users, 'ann', '#ann-ben-zoe~1')).toEqual(['ann', 'ben', 'zoe']);
    expect(users.texts('zoe', '#ann-ben-zoe~1')).toEqual(['hi']);
  });

  it('has no owner, refuses changes of members and settings, and lets all pin and set topics', () => {
    const users = fourUsers();
    users.type('ann', 'talk|ben,zoe');
    const room = '#ann-ben-zoe~1';
    for (const line of [
      `invite|${room}|cleo`,
      `remove|${room}|ben`,
      `owner|${room}|ben`,
      `rank|${room}|ben|operator`,
      `rank|${room}|ben|speaker`,
      `rank|${room}|cleo|banned`,
      `room|${room}|name|#ours`,
      `room|${room}|entry|open`,
      `hook|${room}|alerts|a-code-that-nobody-guesses`,
    ])
      expect(users.type('ann', line), line).toBe(cannotChange(room));
    expect(users.asOperator({ kind: 'hook', room, name: 'alerts', key: 'k' })).toBe(cannotChange(room));

    // Any member may pin and set the topic, but nobody may delete another's message.
    users.type('ben', `3|${room}|lunch at one`);
    const id = users.history('zoe', room).at(-1)!.id;
    expect(users.type('zoe', `pin|${id}`)).toBe(`[you pinned message ${id}]`);
    expect(users.type('zoe', `unpin|${id}`)).toBe(`[you unpinned message ${id}]`);
    expect(users.type('zoe', `delete|${id}`)).toBe(`[message ${id} is not yours]`);
    expect(users.type('zoe', `topic|${room}|lunch`)).toBe(`[you set the topic of ${room}]`);
  });

  it('is hidden from other users, and notifies of all messages by default', () => {
    const users = fourUsers();
    users.type('ann', 'talk|ben,zoe');
    const room = '#ann-ben-zoe~1';
    expect(users.room('cleo', room)).toBeUndefined();
    for (const line of [`join|${room}`, `3|${room}|hi`, `leave|${room}`])
      expect(users.type('cleo', line), line).toBe(`[there is no room ${room}]`);

    // `chatLine` and `roomLine` format a row of a list, for a program or for a person.
    const [chat] = blocking(users.views).chats(users.account('zoe'));
    expect(chatLine(chat!, 'program')).toMatch(/;notify=all;talk=ann,ben$/);
    expect(roomLine(users.room('zoe', room)!, 'program')).toBe(
      `${room}|entry=invited;members=3;role=member;shows=all;talk=ann,ben|`,
    );
    expect(roomLine(users.room('zoe', room)!, 'person')).toBe(`[${room} a talk, 3 in it, you are in it]`);
  });

  it('re-adds a user who left when it is opened again, or when they rejoin', () => {
    const users = fourUsers();
    const room = '#ann-ben-zoe~1';
    users.typeAll('ann', 'talk|ben,zoe', `3|${room}|one`);
    users.type('ben', `leave|${room}`);
    users.type('ann', `3|${room}|two`);
    expect(users.texts('ben', room)).toBe('no-room');

    // ben is added again when zoe opens the conversation, and sees what he missed.
    users.type('zoe', 'talk|ann,ben');
    expect(users.texts('ben', room)).toEqual(['one', 'two']);

    // He can also return by himself. The last two joins are his returns.
    users.type('ben', `leave|${room}`);
    expect(users.type('ben', `join|${room}`)).toBe(`[you are in ${room}]`);
    const joined = users.history('zoe', room).filter(({ kind }) => kind === 'joined');
    expect(joined.map(({ from }) => from)).toEqual(['ann', 'ben', 'zoe', 'ben', 'ben']);
  });

  it('omits users who block its creator, and is refused if all do', () => {
    const users = fourUsers();
    users.type('ben', 'block|ann');
    users.type('ann', 'talk|ben,zoe');
    expect(membersOf(users, 'ann', '#ann-ben-zoe~1')).toEqual(['ann', 'zoe']);

    // ben does not block zoe, so he is added when she opens it.
    expect(users.type('zoe', 'talk|ann,ben')).toBe('[you are in #ann-ben-zoe~1]');
    expect(membersOf(users, 'ann', '#ann-ben-zoe~1')).toEqual(['ann', 'ben', 'zoe']);

    users.type('cleo', 'block|ann');
    expect(users.type('ann', 'talk|ben,cleo')).toBe('[ben has blocked you, nothing was sent]');
  });

  it('is deleted when its last member leaves, and starts empty the next time', () => {
    const users = fourUsers();
    users.type('ann', 'talk|ben,zoe');
    for (const name of ['ann', 'ben', 'zoe']) users.type(name, 'leave|#ann-ben-zoe~1');
    expect(users.type('ann', 'talk|ben,zoe')).toBe('[you are in #ann-ben-zoe~2]');
    expect(users.texts('zoe', '#ann-ben-zoe~2')).toEqual([]);
  });

  it('requires 3 to 20 existing users, and refuses webhook bots', () => {
    const users = fourUsers();
    for (let at = 0; at < 20; at += 1) users.chat.createUser(`guest${at}`);
    const guests = (count: number): string => Array.from({ length: count }, (_, at) => `guest${at}`).join();

    // With ann, 19 guests make 20 users. The list of names is cut short to fit the length of a room's name.
    expect(users.type('ann', `talk|${guests(19)}`)).toMatch(
      /^\[you are in #ann-guest0-guest1-[^ ]{1,13}~1\]$/,
    );

    expect(users.type('ann', `talk|${guests(20)}`)).toBe(
      '[a talk is for up to 20 people: create a room for more]',
    );
    expect(users.type('ann', 'talk|ben')).toBe(
      '[a talk is for three people or more: write to ben directly, as in 3|ben|hello]',
    );
    expect(users.type('ann', 'talk|ann')).toBe(
      '[a talk is for three people or more: name the others, as in talk|ann,ben]',
    );
    expect(users.type('ann', 'talk|')).toBe('the names are missing, as in talk|ann,ben');
    expect(users.type('ann', 'talk|ben,dora')).toBe('[there is no account dora]');

    users.typeAll('ann', 'create|#den', 'hook|#den|alerts|a-code-that-nobody-guesses');
    expect(users.type('ann', 'talk|ben,alerts-bot')).toMatch('alerts-bot belongs to a webhook');
  });

  it('has a name that no room can take', () => {
    const users = fourUsers();
    users.type('ann', 'create|#den');
    for (const line of ['create|#ann-ben-zoe~2', 'room|#den|name|#ann-ben-zoe~2'])
      expect(users.type('ann', line), line).toMatch('the name of a room is # and 1 to 32 of');
    // #den has taken the serial number 1.
    expect(users.type('ann', 'talk|ben,zoe')).toBe('[you are in #ann-ben-zoe~2]');
  });

  it('does not count toward the room limits', () => {
    const users = fourUsers();
    users.asNode({
      kind: 'configure',
      limits: { rooms: 1, roomMembers: 2, roomsOfAccount: 1, blocked: 9, historyLines: 99, historyDays: 9 },
    });

    // The limits allow one room, with two members. Two groups of three leave that room available.
    users.typeAll('ann', 'talk|ben,zoe', 'talk|ben,cleo');
    expect(users.type('ann', 'create|#den')).toBe('[you created #den]');
    expect(users.type('ben', 'create|#attic')).toBe('[there are already 1 rooms, the limit of this server]');

    // Groups have their own limit, 10 for each room, of which one account's quota is 2.
    expect(users.type('ann', 'talk|cleo,zoe')).toMatch(/^\[you have begun 2 talks .*, which is your share/);
  });

  it("counts toward its creator's quota only, even after the creator leaves", () => {
    const users = fourUsers();
    const limits = { roomMembers: 9, roomsOfAccount: 9, blocked: 9, historyLines: 99, historyDays: 9 };
    // With `rooms: 1`, one account's quota is 2 group conversations.
    users.asNode({ kind: 'configure', limits: { ...limits, rooms: 1 } });
    users.typeAll('ann', 'talk|ben,zoe', 'leave|#ann-ben-zoe~1', 'talk|ben,cleo', 'leave|#ann-ben-cleo~2');
    const refused =
      '[you have begun 2 talks that others are still in, which is your share: go on in one of these]';
    expect(users.type('ann', 'talk|cleo,zoe')).toBe(refused);

    // A replica that is restored from a snapshot refuses too.
    const copy = users.chat.withMachine(copyOf(users.chat.machine));
    expect(copy.do(users.connectionOf('ann'), { kind: 'talk', names: ['cleo', 'zoe'] })).toMatchObject({
      why: 'too-many-talks-begun',
    });

    // ben was only added to those two, so he can create one.
    expect(users.type('ben', 'talk|cleo,zoe')).toBe('[you are in #ben-cleo-zoe~3]');

    // Once the first conversation is empty and deleted, ann can create another.
    for (const name of ['ben', 'zoe']) users.type(name, 'leave|#ann-ben-zoe~1');
    expect(users.type('ann', 'talk|cleo,zoe')).toBe('[you are in #ann-cleo-zoe~4]');
  });

  it('is found by its users after restoring a snapshot', () => {
    const users = fourUsers();
    users.typeAll('ann', 'talk|ben,zoe', '3|#ann-ben-zoe~1|hi');
    const copy = users.chat.withMachine(copyOf(users.chat.machine));
    expect(copy.do(users.connectionOf('ben'), { kind: 'talk', names: ['ann', 'zoe'] })).toMatchObject({
      action: 'talking',
      subject: '#ann-ben-zoe~1',
    });
    copy.do({ node: n1, number: 0 }, { kind: 'trim' });
    expect(copy.machine.recomputeHash()).toBe(copy.machine.stateHash());
  });
});
