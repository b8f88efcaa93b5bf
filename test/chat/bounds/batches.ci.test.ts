/*
 * One command does a bounded part of a long task, and later ones continue it. These properties make tasks
 * that take several commands, change the limits halfway, and then refill the chat and do it again.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MAX_CHECKED_LINES } from '../../../src/chat/rules/abandoned-rooms.ts';
import { findRoom } from '../../../src/chat/rules/rooms.ts';
import { expectEqual } from '../../support/expect-equal.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { logout, send } from '../harness.ts';
import { finishUpkeep } from '../limit-checker.ts';
import { Dice } from '../privacy/dice.ts';
import { BOB, DAY_MS, HALL, LargeChat, expectSuccess } from './large-chat.ts';

/** Plays rounds in one chat. Each gets unique names: about as many as fit in one batch, or in two. */
async function assertInRounds(
  batch: number,
  round: (chat: LargeChat, names: readonly string[], dice: Dice) => void,
): Promise<void> {
  const sizes = [batch - 1, batch, batch + 1, 2 * batch + 1];
  await fc.assert(
    fc.property(
      fc.noBias(fc.nat()),
      fc.shuffledSubarray(sizes, { minLength: sizes.length }),
      (seed, order) => {
        const [chat, dice] = [new LargeChat(), new Dice(seed)];
        for (const size of order)
          round(
            chat,
            Array.from({ length: size }, (_, at) => `n${size}x${at}x`),
            dice,
          );
        chat.restoreReplica();
      },
    ),
    { numRuns: randomRuns(24), endOnFailure: true },
  );
}

/** Does the first batch of the upkeep, so that the second replica begins in the middle of the task. */
function beginUpkeep(chat: LargeChat): void {
  chat.node({ kind: 'trim' });
  chat.restoreReplica();
}

const finish = (chat: LargeChat): void => finishUpkeep(chat.state, chat.node);
const linesOf = ({ state }: LargeChat, room: string) =>
  state.conversations.lines.of(findRoom(state, room)!.index).after(0, Infinity);

/** Lowers `historyLines`, changes it again during the upkeep, and expects the newest lines in each room. */
function expectShortened(chat: LargeChat, rooms: readonly string[], dice: Dice): void {
  const before = rooms.map((room) => linesOf(chat, room));
  const [first, last] = [3, dice.pick(2, 2, 3, 4)];

  chat.configure({ historyLines: first });
  beginUpkeep(chat);
  chat.configure({ historyLines: last });
  finish(chat);

  // A higher limit does not bring back what the first batch has deleted.
  for (const [at, room] of rooms.entries()) {
    const lines = linesOf(chat, room);
    expectEqual(lines, before[at]!.slice(-(last > first && lines.length === first ? first : last)), room);
  }
  chat.configure({ historyLines: 10_000 });
}

describe('a task that takes several commands', () => {
  it('shortens many rooms to a limit that changes meanwhile', async () => {
    await assertInRounds(256, (chat, names, dice) => {
      const rooms = [HALL, ...names.map((name) => chat.createRoom(`#${name}`))];
      for (const room of rooms) for (let line = 0; line < 5; line += 1) chat.write(room);
      expectShortened(chat, rooms, dice);
    });
  });

  it('shortens long rooms to a limit that changes meanwhile', async () => {
    await assertInRounds(64, (chat, names, dice) => {
      const rooms = [HALL, ...names.slice(0, 2).map((name) => chat.createRoom(`#${name}`))];
      for (const room of rooms) for (let line = 0; line < names.length + 2; line += 1) chat.write(room);
      expectShortened(chat, rooms, dice);
    });
  });

  it.each([64, 256])('expires exactly the old lines, behind about %i undelivered ones', async (batch) => {
    await assertInRounds(batch, (chat, names, dice) => {
      chat.configure({ historyDays: 30 });
      const undelivered = names.map(() => chat.write('bob'));
      const pinned = dice.among(names.map(() => chat.write()))!;
      chat.ann({ kind: 'pin', message: pinned });
      chat.advanceTime(2 * DAY_MS);
      const recent = names.map(() => chat.write());
      chat.advanceTime(DAY_MS);

      chat.configure({ historyDays: dice.pick(1, 2) });
      beginUpkeep(chat);
      finish(chat);
      expect(linesOf(chat, HALL)).toEqual([pinned, ...recent]);
      expect(undelivered.filter((id) => !chat.state.messages.has(id))).toEqual([]);

      // Lines that have outlasted the limit go as soon as nothing keeps them.
      chat.ann({ kind: 'unpin', message: pinned });
      chat.do('bob', { kind: 'delivered', upTo: chat.state.lastMessage });
      expect(chat.state.messages.live).toBe(recent.length);
    });
  });

  it('deletes all lines of the rooms that have ended', async () => {
    await assertInRounds(64, (chat, names) => {
      const rooms = ['#one', '#two', '#three'].map((room) => chat.createRoom(room));
      for (const room of rooms) for (const _ of names) chat.write(room);

      // A long room outlasts its last member, until an operator deletes it.
      for (const room of rooms.toReversed()) {
        const number = findRoom(chat.state, room)!.index;
        chat.ann({ kind: 'leave', room });
        if (names.length > MAX_CHECKED_LINES) expectSuccess(chat.operate({ kind: 'delete-room', number }));
      }
      beginUpkeep(chat);
      finish(chat);
      expect(chat.state.messages.live).toBe(linesOf(chat, HALL).length);
    });
  });

  it('deletes exactly the oldest files under a lower limit', async () => {
    await assertInRounds(64, (chat, names, dice) => {
      const limitTo = (inAll: number) => chat.node({ kind: 'limit-files', file: 1, inAll, ofSender: 1_000 });
      limitTo(1_000);
      for (const id of names) expectSuccess(chat.sendFile(id));

      const kept = 1 + dice.below(3);
      limitTo(kept);
      beginUpkeep(chat);
      finish(chat);
      expect(Array.from(chat.state.files.entries(), ([id]) => id)).toEqual(names.slice(-kept));
    });
  });

  it('forgets the uploads of all users after a day', async () => {
    await assertInRounds(64, (chat, names) => {
      for (const name of names) {
        chat.do(name, { kind: 'join', room: HALL });
        expectSuccess(chat.sendFile(name, name));
      }

      chat.advanceTime(DAY_MS + 60_000);
      beginUpkeep(chat);
      finish(chat);
      const { accounts, spentUploads } = chat.state;
      expect([...accounts.values()].filter(({ index, name }) => spentUploads.has(index, name))).toEqual([]);
    });
  });

  it('removes deleted accounts from all their rooms', async () => {
    await assertInRounds(100, (chat, names, dice) => {
      const rooms = names.map((name) => chat.createRoom(`#${name}`));
      const users = names.slice(0, 2);
      for (const room of rooms)
        for (const name of users) {
          chat.do(name, { kind: 'join', room });
          if (dice.oneIn(4)) chat.ann({ kind: 'rank', room, name, rank: dice.pick('banned', 'operator') });
        }

      for (const name of users) chat.operate({ kind: 'delete', name });
      beginUpkeep(chat);
      finish(chat);
      expect(rooms.filter((room) => findRoom(chat.state, room)?.memberships.size !== 1)).toEqual([]);
    });
  });

  it.each([
    { mail: 'kept', name: 'bob' },
    { mail: 'sent', name: 'ann' },
  ] as const)('clears 500 undelivered messages at a time ($mail)', async (selection) => {
    await assertInRounds(500, (chat, names) => {
      chat.do('bob', logout);
      for (const text of names) expectSuccess(chat.ann(send('bob', text)));

      for (let left = names.length; left > 0; left -= 500)
        expect(chat.operate({ kind: 'clear', ...selection })).toMatchObject({ count: Math.min(left, 500) });
      expect(chat.state.accounts.get(BOB)?.mailbox.size).toBe(0);
    });
  });

  it('ends 200 expired single sign-ons at a time', async () => {
    await assertInRounds(200, (chat, names) => {
      const provider = {
        issuer: 'https://login.example',
        client: 'chat',
        secret: '',
        name: '',
        only: 'groups=chat',
      };
      chat.operate({ kind: 'login', login: 'on', ...provider, mail: 'verified', days: 1 });
      for (const name of names)
        expectSuccess(chat.visitor({ kind: 'vouch', company: name, name, mail: '', displayName: '' }));

      chat.advanceTime(DAY_MS);
      for (let left = names.length; left > 0; left -= 200)
        expect(chat.node({ kind: 'rest' })).toMatchObject({ count: Math.min(left, 200) });
      const loggedIn = [...chat.state.accounts.values()].filter(({ session }) => session !== null);
      expect(loggedIn.map(({ name }) => name).sort()).toEqual(['ann', 'bob']);
    });
  });
});
