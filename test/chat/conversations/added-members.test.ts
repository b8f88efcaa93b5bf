/* The command `add`, from version 8 of the rules on. ann owns the private room #den, and bob is in it. */

import { beforeEach, describe, expect, it } from 'vitest';
import { withoutYielding } from '../../../src/base/work.ts';
import { MAX_LEFT_ROOMS } from '../../../src/chat/state/left-rooms.ts';
import { roomLine } from '../../../src/chat/views/format-lines.ts';
import { readRoom } from '../../../src/client/rooms.ts';
import { UsersBeforeVersion8 } from './users-before-version-8.ts';

let users: UsersBeforeVersion8;

const added = (room = '#den'): string => `[you added eve to ${room}]`;
const invited = (room = '#den'): string => `[you invited eve to ${room}]`;
/** Creates a room, and adds eve to it. */
const addToNew = (adder: string, room: string): string =>
  users.typeAll(adder, `create|${room}`, `add|${room}|eve`);
const leftRooms = (): readonly string[] => withoutYielding(users.views.leftRooms(users.account('eve')));

function setUp(): void {
  users = new UsersBeforeVersion8('ann', 'bob', 'cleo', 'eve');
  users.typeAll('ann', 'create|#den|invited', 'invite|#den|bob', '3|#den|before');
  users.type('bob', 'join|#den');
}

beforeEach(() => {
  setUp();
  users.upgrade();
});

describe('add', () => {
  it('is unreadable under version 7', () => {
    setUp();
    expect(users.type('bob', 'add|#den|eve')).toBe('unreadable');
  });

  it('makes a user a member, who is told by whom', () => {
    expect(users.type('bob', 'add|#den|eve')).toBe(added());

    const room = users.room('eve', '#den')!;
    expect(readRoom(roomLine(room, 'program'))).toMatchObject({
      role: 'member',
      addedBy: 'bob',
      isUnopened: true,
    });
    expect(roomLine(room, 'person')).toContain('you are in it, added by bob');
    expect(users.history('eve', '#den')).toMatchObject([
      { kind: 'joined', from: 'eve' },
      { kind: 'room', from: 'bob', text: 'added eve to the room' },
    ]);
  });

  it('shows the new member only the history that a joining one gets', () => {
    users.typeAll('ann', 'room|#den|shows|all', '3|#den|after', 'add|#den|eve');
    expect(users.texts('eve', '#den')).toEqual(['after']);
  });

  it('adds a user whose invitation is open, or was withdrawn', () => {
    expect(
      users.typeAll('ann', 'invite|#den|eve', 'rank|#den|eve|none', 'invite|#den|eve', 'add|#den|eve'),
    ).toBe(added());
  });

  it.each<[string, () => unknown, string]>([
    ['by an outsider', () => users.type('bob', 'leave|#den'), 'there is no room #den'],
    ['for a member', () => users.type('ann', 'add|#den|eve'), 'eve is already in the room'],
    ['for a banned user', () => users.type('ann', 'rank|#den|eve|banned'), 'eve is banned from the room'],
    ['for a user who blocks the adder', () => users.type('eve', 'block|bob'), 'eve has blocked you'],
    ['for a deactivated user', () => users.deactivate('eve'), 'eve is deactivated'],
  ])('is refused %s, as an invitation is', (_, prepare, reason) => {
    prepare();
    expect(users.type('bob', 'add|#den|eve')).toContain(reason);
    expect(users.type('bob', 'invite|#den|eve')).toContain(reason);
  });

  it("is refused in a full room, in a group conversation, and for a webhook's bot", () => {
    const group = /#\S+\d/.exec(users.type('ann', 'talk|bob,cleo'))![0];
    expect(users.type('ann', `add|${group}|eve`)).toContain('nobody can change');

    users.type('ann', 'create|#ops');
    users.do('ann', { kind: 'hook', room: '#ops', name: 'disk', key: 'k' });
    expect(users.type('ann', 'add|#den|disk-bot')).toContain('belongs to a webhook');

    users.limit({ roomMembers: 2 });
    expect(users.type('ann', 'add|#den|eve')).toBe('[#den is full (2 people)]');
  });
});

describe('add becomes an invitation', () => {
  it.each<[string, () => unknown]>([
    ['left', () => [users.type('ann', 'add|#den|eve'), users.type('eve', 'leave|#den')]],
    ['declined', () => [users.type('ann', 'invite|#den|eve'), users.type('eve', 'leave|#den')]],
    ['was removed', () => users.typeAll('ann', 'add|#den|eve', 'remove|#den|eve', 'rank|#den|eve|none')],
    ['was banned', () => users.typeAll('ann', 'add|#den|eve', 'rank|#den|eve|banned', 'rank|#den|eve|none')],
    ['is blocked by the adder', () => users.type('bob', 'block|eve')],
  ])('for a user who %s, with one reply for all reasons', (_, prepare) => {
    prepare();
    users.restore();

    // Neither a second attempt nor a withdrawal in between gets further.
    for (const line of ['add|#den|eve', 'add|#den|eve']) expect(users.type('bob', line)).toBe(invited());
    expect(users.typeAll('bob', 'rank|#den|eve|none', 'add|#den|eve')).toBe(invited());
    expect(users.room('eve', '#den')).toMatchObject({ role: 'invited', invitedBy: 'bob' });
  });

  it('for a user who was removed under version 7', () => {
    setUp();
    users.type('ann', 'remove|#den|bob');
    users.upgrade();
    for (const _ of [1, 2]) expect(users.type('ann', 'add|#den|bob')).toBe('[you invited bob to #den]');
  });

  it('for a user whom a newer import has removed', () => {
    users.importRoom('ann', 'eve');
    users.revoke('eve');
    expect(users.type('ann', 'add|#old|eve')).toBe(invited('#old'));
  });

  it.each(['read|#r0|1', '3|#r0|hello', 'leave|#r0'])(
    'after ten unopened rooms from one adder, until %s',
    (line) => {
      for (let at = 0; at < 10; at += 1) expect(addToNew('bob', `#r${at}`)).toBe(added(`#r${at}`));
      users.restore();
      expect(addToNew('bob', '#more')).toBe(invited('#more'));
      expect(addToNew('cleo', '#other')).toBe(added('#other'));

      users.type('eve', line);
      expect(users.room('eve', '#r0')?.isUnopened).toBeUndefined();
      expect(users.type('bob', 'add|#more|eve')).toBe(added('#more'));
      expect(addToNew('bob', '#last')).toBe(invited('#last'));
    },
  );

  it('once all adders together have reached the limit on rooms', () => {
    users.limit({ roomsOfAccount: 2 });
    for (const name of ['ann', 'bob']) expect(addToNew(name, `#${name}`)).toBe(added(`#${name}`));
    users.type('eve', 'read|#ann|1');
    expect(addToNew('cleo', '#more')).toBe(invited('#more'));
  });
});

describe('added rooms', () => {
  it('never stop a user from joining or creating others', () => {
    users.limit({ roomsOfAccount: 2 });
    for (const name of ['ann', 'bob']) addToNew(name, `#${name}`);
    users.type('eve', 'read|#ann|1');
    users.type('cleo', 'create|#open');
    users.restore();

    expect(users.type('eve', 'join|#open')).toBe('[you are in #open]');
    users.type('eve', 'create|#own');
    expect(users.room('eve', '#own')?.role).toBe('owner');
    expect(users.type('eve', 'create|#third')).toContain('you are already in 2 rooms');
  });

  it("count against the adder's quota of owned rooms until their new owner opens them", () => {
    // With so few rooms left, each account may own one.
    users.limit({ rooms: 5 });
    addToNew('bob', '#gift');
    users.type('bob', 'leave|#gift');
    users.restore();
    expect(users.type('bob', 'create|#next')).toContain('you own 1 rooms already');
    users.type('eve', 'create|#own');
    expect(users.room('eve', '#own')?.role).toBe('owner');

    users.type('eve', 'read|#gift|1');
    users.type('bob', 'create|#next');
    expect(users.room('bob', '#next')?.role).toBe('owner');
  });
});

describe('the record of left rooms', () => {
  it('is bounded, and still lets nobody add the user to a room that it has dropped', () => {
    users.limit({ rooms: 10_000 });
    for (let at = 0; at <= MAX_LEFT_ROOMS; at += 1) {
      addToNew('bob', `#r${at}`);
      users.type('eve', `leave|#r${at}`);
    }
    users.restore();

    expect(leftRooms()).toHaveLength(MAX_LEFT_ROOMS);
    expect(leftRooms()).not.toContain('#r0');
    expect(users.type('bob', 'add|#r0|eve')).toBe(invited('#r0'));
    expect(addToNew('bob', '#new')).toBe(added('#new'));
  });

  it('gives the place of an ended room to the next one', () => {
    for (let at = 0; at <= MAX_LEFT_ROOMS; at += 1) {
      addToNew('bob', '#brief');
      for (const name of ['eve', 'bob']) users.type(name, 'leave|#brief');
    }
    expect(users.type('bob', 'add|#den|eve')).toBe(added());
  });

  it('is exported without the names of rooms that are hidden now', () => {
    users.typeAll('ann', 'create|#open', 'add|#open|eve', 'add|#den|eve');
    users.typeAll('eve', 'leave|#open', 'leave|#den');
    expect(leftRooms()).toEqual(['#open']);
  });

  it('is deleted with its account', () => {
    users.type('ann', 'add|#den|eve');
    users.type('eve', 'leave|#den');
    users.asOperator({ kind: 'delete', name: 'eve' });
    // A snapshot with a record of a deleted account would be refused.
    users.restore();

    users.chat.createUser('eve');
    expect(users.type('ann', 'add|#den|eve')).toBe(added());
  });
});
