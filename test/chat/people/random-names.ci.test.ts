/* Users take and give up a few names in any order. Those steps alone decide which names are reserved. */

import { expect, it } from 'vitest';
import { DAY_MS, HOUR_MS } from '../../../src/base/units.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { deleteAccount } from '../harness.ts';
import type { Dice } from '../privacy/dice.ts';
import { assertAmounts } from '../situations.ts';
import { HASH, PasswordUsers, RESERVED } from './password-users.ts';

/** The names that were given up, with the time that has passed since. */
class Reservations {
  readonly #all = new Map<string, { readonly holder: string; ageMs: number }>();

  add(name: string, holder: string): void {
    this.#all.set(name.toLowerCase(), { holder, ageMs: 0 });
  }

  holderOf(name: string): string | undefined {
    const found = this.#all.get(name.toLowerCase());
    return found !== undefined && found.ageMs < 30 * DAY_MS ? found.holder : undefined;
  }

  /** Sometimes lets time pass, trims, or goes on from a snapshot. Three waits are about 30 days. */
  disturb(users: PasswordUsers, dice: Dice): void {
    if (dice.oneIn(10)) users.trimAll();
    if (dice.oneIn(30)) users.restore();
    if (!dice.oneIn(6)) return;

    const ms = 10 * DAY_MS - dice.pick(0, 0, HOUR_MS);
    users.chat.advanceTime(ms);
    for (const it of this.#all.values()) it.ageMs += ms;
  }
}

const isSame = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase();

it('each name that a room loses is refused to all but its last holder for 30 days, and no other', async () => {
  const counted = ['reserved names', 'names lost at once', 'rooms that a deletion empties'];
  await assertAmounts(randomRuns(720), counted, (dice, note) => {
    const users = new PasswordUsers();
    users.limitRooms();
    const reserved = new Reservations();
    const rooms = new Set<{ names: readonly string[]; readonly members: Set<string> }>();
    const names = ['#a', '#A', '#b', '#c', '#d'];
    const people = ['ann', 'bob', 'sam'];

    const giveUp = (lost: readonly string[], user: string): void => {
      note('names lost at once', lost.length);
      if (user !== 'sam') for (const name of lost) reserved.add(name, user);
    };

    /** Types a line that takes a name, and returns whether it must have worked. */
    function take(user: string, line: string, name: string, own: readonly string[] = []): boolean {
      const has = (held: readonly string[]): boolean => held.some((it) => isSame(it, name));
      const isInUse = [...rooms].some((it) => has(it.names));
      const isDenied = !isInUse && (reserved.holderOf(name) ?? user) !== user;
      note('reserved names', names.slice(1).filter((it) => reserved.holderOf(it)).length);

      const reply = users.type(user, line);
      const works = isInUse ? has(own) : !isDenied;
      const outcome = [
        reply.includes(RESERVED),
        /you created|called #/.test(reply) && !/already/.test(reply),
      ];
      expect(outcome, `${user}: ${line}: ${reply}`).toEqual([isDenied, works]);
      return works;
    }

    for (let step = 0; step < 100; step += 1) {
      reserved.disturb(users, dice);
      const [user, name] = [dice.among(people)!, dice.among(names)!];

      // A deleted account leaves all but its first rooms in later commands.
      if (user !== 'sam' && dice.oneIn(12)) {
        users.deleteUser(user);
        const emptied = [...rooms].filter(({ members }) => members.delete(user) && members.size === 0);
        note('rooms that a deletion empties', emptied.length);
        for (const room of emptied) if (rooms.delete(room)) giveUp(room.names, user);

        people[people.indexOf(user)] = `user${step}x`;
        users.signUp(`user${step}x`);
        continue;
      }

      const room = dice.oneIn(3) ? undefined : dice.among([...rooms]);
      if (room === undefined) {
        if (!take(user, `create|${name}`, name)) continue;

        // A webhook's bot is a member too, but leaves with the last user.
        rooms.add({ names: [name], members: new Set([user]) });
        if (dice.oneIn(4)) users.asOperator({ kind: 'hook', room: name, name: 'ci', key: 'c'.repeat(32) });
        continue;
      }

      const [current = '', ...former] = room.names;
      if (dice.oneIn(3) && name !== current) {
        const renamer = dice.among([...room.members])!;
        users.type(users.ownerOf(current, renamer)!, `rank|${current}|${renamer}|operator`);
        if (!take(renamer, `room|${current}|name|${name}`, name, room.names)) continue;

        // The room answers to its previous name too. A change of case makes no new name.
        room.names = isSame(name, current) ? [name, ...former] : [name, current];
        giveUp(
          former.filter((it) => !room.names.some((kept) => isSame(kept, it))),
          renamer,
        );
      } else if (!room.members.has(user) && dice.oneIn(2)) {
        users.type(user, `join|${current}`);
        room.members.add(user);
      } else {
        const leaver = dice.among([...room.members])!;
        users.type(leaver, `leave|${current}`);
        room.members.delete(leaver);
        if (room.members.size === 0 && rooms.delete(room)) giveUp(room.names, leaver);
      }
    }
  });
});

it('no sign-up gets the name or ID of a deleted account that had a password, until 30 days are over', async () => {
  await assertAmounts(randomRuns(480), ['reserved names that sign-on skips'], (dice, note) => {
    const users = new PasswordUsers();
    users.turnOnSso('everyone');
    const reserved = new Reservations();
    const accounts = new Map<string, 'password' | 'open' | 'sso'>();
    const formsOf = (name: string) => [name, `${name}123`, name.replace(/123$/, '')];
    const isReserved = (name: string): boolean => formsOf(name).some((it) => reserved.holderOf(it));

    for (let step = 0; step < 60; step += 1) {
      reserved.disturb(users, dice);
      const move = dice.weighted({ password: 2, open: 1, sso: 1, delete: 3 });
      const name = dice.pick('kim', 'KIM', 'kim123', 'kim2', 'kim3');
      const isTaken = (wanted: string): boolean =>
        [...accounts.keys()].some((it) => formsOf(wanted).some((form) => isSame(form, it)));

      if (move === 'delete') {
        const [leaver, way] = dice.among([...accounts]) ?? [];
        if (leaver === undefined) continue;

        if (way === 'open') expect(users.do('ann', deleteAccount(`${leaver}123`)).kind).toBe('deleted');
        else users.deleteUser(leaver);
        accounts.delete(leaver);
        if (way !== 'open') reserved.add(leaver, leaver);
      } else if (move === 'sso') {
        const numbered = Array.from({ length: 60 }, (_, at) => (at === 0 ? 'kim' : `kim${at + 1}`));
        const free = numbered.find((it) => !isTaken(it) && !isReserved(it))!;
        note(
          'reserved names that sign-on skips',
          numbered.slice(0, numbered.indexOf(free)).filter(isReserved).length,
        );

        const identity = { company: `${step}`.padStart(32, '0'), mail: '', name: 'kim', displayName: '' };
        const result = users.chat.do(users.chat.connect(), { kind: 'vouch', ...identity });
        expect(result).toEqual({ kind: 'created', name: free });
        accounts.set(free, move);
      } else if (!isTaken(name)) {
        const reply = users.signUp(name, move === 'open' ? null : HASH);
        expect(reply, name).toBe(isReserved(name) ? 'name-used-recently' : 'created');
        if (reply === 'created') accounts.set(name, move);
      }
    }
  });
});
