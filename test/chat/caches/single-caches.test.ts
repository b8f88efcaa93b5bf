/*
 * The bounds of the caches that the generated chats of cache-bounds.ci.test.ts do not reach. Each cache has a
 * meter, which reports its `bytes` and holds its `limitBytes`.
 *
 * The command `found` creates a room.
 */

import { describe, expect, it } from 'vitest';
import { allMeters, type Meter } from '../../../src/base/caches.ts';
import { ReadMarks } from '../../../src/transport/irc/read-marks.ts';
import { ConfusableNames } from '../../../src/transport/pipe/confusable-names.ts';
import { TypingUsers } from '../conversations/typing-users.ts';
import { Chat, deleteAccount } from '../harness.ts';

const newestMeter = (name: string): Meter => allMeters().findLast((meter) => meter.name === name)!;

describe('the cache of edits from before version 4 of the rules', () => {
  class Version3Users extends TypingUsers {
    static override readonly version = 3;
  }

  it('stays within its bound, and still hides what a blocked author has edited', () => {
    const users = new Version3Users('ann', 'eve');
    const rooms = Array.from({ length: 10 }, (_, at) => `#room${at}`);
    // eve writes two messages in each room. She edits the second ones after ann has blocked her.
    const messages = rooms.map((room) => {
      users.do('ann', { kind: 'found', room, entry: 'open', shows: 'all' });
      users.typeAll('eve', `join|${room}`, `3|${room}|kept`, `3|${room}|before`);
      return users.views.last;
    });

    users.type('ann', 'block|eve');
    for (const id of messages) users.type('eve', `edit|${id}|after`);
    users.upgraded();

    // The first read creates the cache.
    users.texts('eve', '#room0');
    const meter = newestMeter('old edits');
    meter.limitBytes = 2_000;

    // The second pass reads rooms whose entries the first pass has evicted.
    for (const room of [...rooms, ...rooms]) {
      expect(users.texts('ann', room)).toEqual(['kept']);
      expect(meter.bytes).toBeGreaterThan(0);
      expect(meter.bytes).toBeLessThanOrEqual(meter.limitBytes);
    }
  });
});

describe('the index of look-alike names', () => {
  it('stays within its bound while accounts are created and deleted, and still finds the others', () => {
    const chat = new Chat();
    chat.createUser('alice');
    const names = new ConfusableNames(chat.machine);
    const meter = newestMeter('look-alike names');

    let peakBytes = 0;
    for (let at = 0; at < 5_000; at++) {
      // A distinct name, made of letters that do not look like each other.
      const name = `x${at.toString(6).replaceAll(/\d/g, (digit) => 'abcefh'[Number(digit)]!)}`;
      const connection = chat.createUser(name);
      while (names.indexMore() === 'more');
      peakBytes = Math.max(peakBytes, meter.bytes);
      chat.do(connection, deleteAccount(`${name}123`));
    }

    // The index came near enough to its bound for the second check to mean something.
    expect(peakBytes).toBeGreaterThan(meter.limitBytes / 3);
    expect(peakBytes).toBeLessThanOrEqual(meter.limitBytes);
    // The name has a capital I in place of the l.
    expect(names.find('aIice')).toEqual(['alice']);
  });
});

describe("IRC's read marks", () => {
  it("keep a user's mark while another user floods them", () => {
    const marks = new ReadMarks();
    const [annsMarkMs, evesMarkMs] = [5, 7];
    marks.raise('ann', '#hall', annsMarkMs);

    for (let at = 0; at < 15_000; at++) marks.raise('eve', `#room${at}`, evesMarkMs);

    expect(marks.find('Ann', '#Hall')).toBe(annsMarkMs);
    // 0 means that there is no mark.
    expect(marks.find('eve', '#room0')).toBe(0);
  });
});
