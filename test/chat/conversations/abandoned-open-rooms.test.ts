/* Tests what becomes of a room in which only its last member wrote, when that account is deleted. */

import { describe, expect, it } from 'vitest';
import { DEFAULT_CONVERSATION_LIMITS } from '../../../src/chat/state/conversation.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { CODE, RefusingUsers } from './refusing-users.ts';

class NewerUsers extends RefusingUsers {
  static override readonly version = VERSION_WITH.abandonedOpenRooms;
}

function withHandbook(users: RefusingUsers = new NewerUsers()): RefusingUsers {
  users.say('ann', '#hall', 'handbook');
  return users;
}

describe.each<[string, (users: RefusingUsers) => unknown]>([
  ['the user', (users) => users.type('ann', '5|ann123')],
  ['an operator', (users) => users.asOperator({ kind: 'delete', name: 'ann' })],
])('a room whose only member is deleted by %s', (_, deleteAnn) => {
  it('is kept if it is open and has a text, and can be restored', () => {
    const users = withHandbook();
    users.type('ann', `hook|#hall|ci|${CODE}`);
    deleteAnn(users);
    expect(users.storedTexts()).toEqual(['handbook']);

    users.asOperator({ kind: 'restore-room', number: 1, name: 'eve', newName: '' });
    expect(users.texts('eve', '#hall')).toEqual(['handbook']);
  });

  it('is kept if the account leaves it in a later step', () => {
    const users = new NewerUsers();
    users.type('ann', 'create|#later');
    users.say('ann', '#later', 'handbook');
    // With this limit, each step leaves one room.
    users.asNode({ kind: 'configure', limits: { ...DEFAULT_CONVERSATION_LIMITS, roomsOfAccount: 5 } });
    deleteAnn(users);
    expect(users.people.abandonedRoomAt(2)).toBeNull();

    users.asNode({ kind: 'depart' });
    expect(users.people.abandonedRoomAt(2)).toMatchObject({ address: '#later' });
    expect(users.storedTexts()).toEqual(['handbook']);
  });

  it('is deleted if it is private', () => {
    const users = new NewerUsers();
    users.do('ann', { kind: 'found', room: '#diary', entry: 'invited', shows: 'all' });
    users.say('ann', '#diary', 'dear diary');
    deleteAnn(users);

    expect(users.storedTexts()).toEqual([]);
  });

  it('is deleted if its texts were deleted', () => {
    const users = new NewerUsers();
    const id = users.say('ann', '#hall', 'handbook');
    users.typeAll('ann', `edit|${id}|manual`, `delete|${id}`);
    deleteAnn(users);

    expect(users.people.abandonedRoomAt(1)).toBeNull();
  });

  it('is deleted under delete-oldest', () => {
    const users = withHandbook();
    users.asNode({ kind: 'when-full', mode: 'delete-oldest' });
    deleteAnn(users);

    expect(users.storedTexts()).toEqual([]);
  });

  it('is deleted under version 9', () => {
    const users = withHandbook(new RefusingUsers());
    deleteAnn(users);

    expect(users.storedTexts()).toEqual([]);
  });
});

it('an open room is deleted if its only author leaves it', () => {
  const users = withHandbook();
  users.type('ann', 'leave|#hall');

  expect(users.storedTexts()).toEqual([]);
});
