/* Rooms with any number of members, authors and webhooks lose them in any order. */

import { expect, it } from 'vitest';
import { randomRuns } from '../../support/test-depth.ts';
import { PasswordUsers } from '../people/password-users.ts';
import { assertAmounts } from '../situations.ts';

const COUNTED = ['other authors', 'webhooks of an emptied room', 'further rooms', 'rooms of a deleted user'];

it("a room outlasts its last member if others wrote in it, and no webhook's posts move to another", async () => {
  await assertAmounts(randomRuns(720), COUNTED, (dice, note) => {
    const users = new PasswordUsers();
    if (dice.oneIn(2)) users.limitRooms();
    users.asNode({ kind: 'when-full', mode: dice.pick('refuse', 'delete-oldest') });
    const rooms = ['#a', '#b', '#c', '#d'].map((name) => {
      const members = ['ann', ...['bob', 'eve'].filter(() => dice.oneIn(2))];
      for (const user of members) users.type(user, `${user === 'ann' ? 'create' : 'join'}|${name}`);
      const isOpen = dice.oneIn(2);
      if (!isOpen) users.type('ann', `room|${name}|entry|invited`);

      const authors = members.filter(() => !dice.oneIn(3));
      for (const user of authors) users.type(user, `3|${name}|${user} in ${name}`);
      const { index } = users.chat.machine.exportViews().rooms().at(-1)!;
      return { name, index, isOpen, members: new Set(members), authors, isKept: true };
    });
    type Room = (typeof rooms)[number];

    // A webhook is deleted with its last room, and begins anew in the next one.
    const hooks = ['ci', 'cd'].map((name) => ({
      name,
      key: name.repeat(16),
      rooms: new Set<Room>(),
      first: 0,
    }));

    function leave(room: Room, user: string, isDeleted: boolean): void {
      if (!room.members.delete(user) || room.members.size > 0) return;

      const otherAuthors = room.authors.filter((it) => it !== user).length;
      room.isKept = otherAuthors > 0 || (isDeleted && room.isOpen);
      note('other authors', otherAuthors);
      note('webhooks of an emptied room', hooks.filter((it) => it.rooms.delete(room)).length);
    }

    for (;;) {
      const room = dice.among(rooms.filter(({ members }) => members.size > 0));
      if (room === undefined) break;
      const [hook, user] = [dice.among(hooks)!, dice.among([...room.members])!];
      const { name, key } = hook;

      const move = dice.weighted({ hook: 10, unhook: 4, leave: 3, delete: 1, restore: 1 });
      if (move === 'restore') users.restore();
      if (move === 'hook' && !hook.rooms.has(room)) {
        expect(users.asOperator({ kind: 'hook', room: room.name, name, key })).toBe('ordered');
        if (hook.rooms.size === 0) hook.first = room.index;
        hook.rooms.add(room);
      }
      if (move === 'unhook' && hook.rooms.delete(room)) {
        expect(users.asOperator({ kind: 'unhook', room: room.name, name })).toBe('ordered');
        note('further rooms', hook.rooms.size);
      }
      if (move === 'leave') {
        users.type(user, `leave|${room.name}`);
        leave(room, user, false);
      }
      if (move === 'delete') {
        users.deleteUser(user);
        note(
          'rooms of a deleted user',
          rooms.filter((it) => it.members.has(user) && it.members.size === 1).length,
        );
        for (const it of rooms) leave(it, user, true);
      }

      for (const { key, rooms: own, first } of hooks) {
        const view = users.chat.machine.integrations().hook(key);
        const hasFirst = [...own].some(({ index }) => index === first);
        expect(view ? [view.firstRoom, view.hasFirstRoom, view.ownRooms().length] : null).toEqual(
          own.size === 0 ? null : [first, hasFirst, own.size],
        );
      }
    }

    users.trimAll();
    const views = users.chat.machine.exportViews();
    const stored = views.rooms().flatMap(({ index }) => Array.from(views.textsIn(index), ({ text }) => text));
    const kept = rooms.filter((it) => it.isKept);
    expect(stored).toEqual(kept.flatMap(({ name, authors }) => authors.map((it) => `${it} in ${name}`)));
  });
});
