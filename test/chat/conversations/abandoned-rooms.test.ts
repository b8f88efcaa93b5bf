/* Tests the rooms that a chat keeps without members, if it refuses at its limits. */

import { describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import { withoutYielding } from '../../../src/base/work.ts';
import { MAX_CHECKED_LINES } from '../../../src/chat/rules/abandoned-rooms.ts';
import { DEFAULT_CONVERSATION_LIMITS } from '../../../src/chat/state/conversation.ts';
import { totalOf } from '../../../src/chat/views/authored-lines.ts';
import { CODE, RefusingUsers } from './refusing-users.ts';

/** Bob has written message 3 in #hall, and ann has removed him. */
function withLastMember(): RefusingUsers {
  const users = new RefusingUsers();
  users.type('bob', 'join|#hall');
  users.say('bob', '#hall', 'minutes');
  users.type('ann', 'remove|#hall|bob');
  return users;
}

function withAbandonedHall(): RefusingUsers {
  const users = withLastMember();
  users.type('ann', 'leave|#hall');
  return users;
}

const restore = (users: RefusingUsers, newName = '', number = 1): string =>
  users.asOperator({ kind: 'restore-room', number, name: 'eve', newName });

describe('a room that loses its last member', () => {
  it.each<[string, (users: RefusingUsers) => unknown]>([
    ['leaves', (users) => users.type('ann', 'leave|#hall')],
    ['deletes their account', (users) => users.type('ann', '5|ann123')],
    ['is deleted by an operator', (users) => users.asOperator({ kind: 'delete', name: 'ann' })],
    ['leaves a webhook behind', (users) => users.typeAll('ann', `hook|#hall|ci|${CODE}`, 'leave|#hall')],
  ])('is kept if that member %s', (_, lose) => {
    const users = withLastMember();
    lose(users);

    expect(users.storedTexts()).toEqual(['minutes']);
    expect(users.people.abandonedRoomAt(1)).toMatchObject({ address: '#hall', entry: 'open' });
  });

  it.each([
    ['is deleted if only that member wrote there', 3, 0],
    ['is kept if it is too long to check', MAX_CHECKED_LINES, MAX_CHECKED_LINES],
  ])('%s', (_, written, kept) => {
    const users = new RefusingUsers();
    for (let at = 0; at < written; at += 1) users.say('ann', '#hall', 'note');
    users.type('ann', 'leave|#hall');

    expect(users.storedTexts()).toHaveLength(kept);
  });

  it('is deleted under delete-oldest', () => {
    const users = withLastMember();
    users.asNode({ kind: 'when-full', mode: 'delete-oldest' });
    users.type('ann', 'leave|#hall');

    expect(users.storedTexts()).toEqual([]);
  });
});

describe('an abandoned room', () => {
  it('is gone for clients', () => {
    const users = withAbandonedHall();
    const terms = { words: ['minutes'], from: [], hasFile: false, sinceMs: 0, untilMs: Infinity };

    for (const name of ['ann', 'bob']) {
      expect(users.type(name, 'join|#hall')).toContain('there is no room');
      expect(users.room(name, '#hall')).toBeUndefined();
      for (const line of ['edit|3|x', 'delete|3', 'reply|3|x', 'react|3|👍', 'pin|3'])
        expect(users.type(name, line)).toContain('no message');
      const search = users.views.search(users.account(name), { terms, conversation: null, below: Infinity });
      expect(withoutYielding(search)).toMatchObject({ found: [] });
    }
  });

  it('takes neither a name nor a place among the rooms', () => {
    const users = withAbandonedHall();
    users.asNode({ kind: 'configure', limits: { ...DEFAULT_CONVERSATION_LIMITS, rooms: 1 } });

    expect(users.type('eve', 'create|#hall|all')).toContain('you created');
    expect(users.texts('eve', '#hall')).toEqual([]);
    expect(restore(users, '#old')).not.toBe('ordered');
  });

  it('remembers who has left it, so that its new owner can only invite them', () => {
    const users = withAbandonedHall();
    users.type('eve', 'create|#den');
    users.typeAll('bob', 'join|#den', 'leave|#den');
    restore(users);

    users.typeAll('eve', 'add|#hall|ann', 'add|#hall|bob');

    expect(['ann', 'bob'].map((name) => users.room(name, '#hall')?.role)).toEqual(['invited', 'invited']);
  });

  it('is restored as a private room, whose owner reads all history', () => {
    const users = withAbandonedHall();

    expect(restore(users)).toBe('ordered');
    expect(users.texts('eve', '#hall')).toEqual(users.storedTexts());
    expect(users.people.roomAt(1)).toMatchObject({ owner: 'eve', entry: 'invited', members: 1 });
    expect(users.people.auditLog).toMatchObject([{ what: 'restore-room', subject: '#hall', note: 'eve' }]);
  });

  it('needs another name if its own is taken', () => {
    const users = withAbandonedHall();
    users.type('bob', 'create|#HALL');

    expect(restore(users)).toContain('--as');
    restore(users, '#old');
    expect(users.texts('eve', '#old')).toEqual(['minutes']);
  });

  it.each<[string, (users: RefusingUsers) => unknown]>([
    ['an operator deletes it', (users) => users.asOperator({ kind: 'delete-room', number: 1 })],
    ['its lines expire', (users) => users.chat.advanceTime(400 * DAY_MS)],
  ])('goes when %s, and a newer room of its name stays', (_, remove) => {
    const users = withAbandonedHall();
    users.type('eve', 'create|#hall');
    remove(users);
    users.say('eve', '#hall', 'new');

    expect(users.storedTexts()).toEqual(['new']);
    expect(users.texts('eve', '#hall')).toEqual(['new']);
    expect(restore(users, '#old')).toContain('no abandoned room');
  });

  it('is the only kind of room that an operator can delete', () => {
    expect(withLastMember().asOperator({ kind: 'delete-room', number: 1 })).toContain('no abandoned room');
  });

  it('stays after a switch to delete-oldest', () => {
    const users = withAbandonedHall();
    users.asNode({ kind: 'when-full', mode: 'delete-oldest' });

    expect(users.storedTexts()).toEqual(['minutes']);
  });

  it('is covered by purges and by deletion by date', () => {
    const { people } = withAbandonedHall();
    for (const query of [{ name: 'bob', room: '', sinceMs: 0 }, { beforeMs: DAY_MS }])
      expect(totalOf(withoutYielding(people.writtenBy(query))).texts).toBe(1);
  });

  it('is exported as private and archived, and is unknown to imports', () => {
    const views = withAbandonedHall().chat.machine.exportViews();

    expect(views.rooms()).toMatchObject([{ name: '#hall-1', entry: 'invited', writes: 'nobody' }]);
    expect(views.facts().rooms).toEqual([]);
  });
});

it('a group conversation that all have left is kept, and is restored under a new name', () => {
  const users = new RefusingUsers();
  users.type('ann', 'talk|bob,eve');
  users.say('bob', '#ann-bob-eve~2', 'plans');
  for (const name of ['bob', 'eve', 'ann']) users.type(name, 'leave|#ann-bob-eve~2');

  expect(users.type('ann', 'talk|bob,eve')).toContain('~3');
  expect(restore(users, '', 2)).toContain('--as');
  restore(users, '#plans', 2);
  expect(users.texts('eve', '#plans')).toEqual(['plans']);
  expect(users.storedTexts()).toEqual(['plans']);
});
