/*
 * History may use half of the chat's limits on messages and bytes. Beyond that, old lines are removed. From
 * version 7 of the rules, an account that wrote more than a quarter of history is a "flooder", and loses its
 * own lines first. The flooder here is eve.
 *
 * `RetentionChat` is one state machine. `do` applies a user's command, and `asNode` a node's. `say(from, to,
 * count, text)` sends messages, and returns their IDs. `stored(ids)` returns those that still exist.
 * `restore()` continues from a snapshot. A direct message joins history only once its recipient has confirmed
 * its delivery.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { workDone } from '../../../src/base/work.ts';
import { accountIndex, type MessageId } from '../../../src/chat/ids.ts';
import { ShareUsage } from '../../../src/chat/state/share-usage.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { assertCovering } from '../../support/assert-covering.ts';
import { Situations } from '../../support/generated-runs.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { DAY_MS, RetentionChat } from './retention-chat.ts';

const LONG = 'x'.repeat(8_000);
const OTHERS = ['ann', 'bob', 'cleo', 'dan', 'fay'];
/** More messages than any test sends to one user. */
const ALL_SO_FAR = 1e6;

/** A chat whose history may have 1,000 lines. Five users have written `each` old messages in their room. */
function withOldMessages(each = 20) {
  const chat = new RetentionChat({ storedMessages: 2_000, mailboxMessages: 2_000 });
  chat.createRoom('#old', 'ann', ...OTHERS.slice(1));
  const old = OTHERS.flatMap((name) => chat.say(name, '#old', each));
  return { chat, old };
}

/** Has eve write `each` messages in each of `rooms` new rooms. Returns their IDs. */
function flood(
  chat: RetentionChat,
  { rooms, each, text }: { readonly rooms: number; readonly each: number; readonly text?: string },
): readonly MessageId[] {
  return Array.from({ length: rooms }, () => {
    const room = `#r${chat.views.last}`;
    chat.createRoom(room, 'eve');
    return chat.say('eve', room, each, text);
  }).flat();
}

describe("a flood deletes the flooder's own messages first", () => {
  it.each([
    [NEWEST, 100],
    [7, 100],
    [6, 0],
  ])('when long messages move on to 40 new rooms: version %i keeps %i of 100 others', (version, kept) => {
    const chat = new RetentionChat({ stateBytes: 4 * 2 ** 20, storedMessages: 1_000_000 }, version);
    chat.createRoom('#private', 'ann');
    const old = chat.say('ann', '#private', 100);

    flood(chat, { rooms: 1, each: 6_000, text: LONG });
    expect(chat.stored(old)).toEqual(old);

    flood(chat, { rooms: 40, each: 20, text: LONG });
    expect(chat.stored(old)).toHaveLength(kept);
  });

  it('when short messages fill the memory, although others have more text', () => {
    const chat = new RetentionChat({ stateBytes: 200_000, storedMessages: 1_000_000 });
    chat.createRoom('#private', 'ann');
    const old = chat.say('ann', '#private', 100, LONG);

    const sent = flood(chat, { rooms: 4, each: 2_000 });

    expect(chat.stored(sent).length).toBeLessThan(sent.length);
    expect(chat.stored(old)).toEqual(old);
  });

  it('oldest first, when it alternates between rooms', () => {
    const { chat, old } = withOldMessages();
    for (let room = 0; room < 50; room++) chat.createRoom(`#r${room}`, 'eve');

    const sent = Array.from({ length: 3_000 }, (_, at) => chat.say('eve', `#r${at % 50}`)[0]!);

    expect(chat.stored(old)).toEqual(old);
    const left = chat.stored(sent);
    expect(left).toEqual(sent.slice(-left.length));
    expect(left.length).toBeLessThan(1_000);
  });

  it("in the others' own room", () => {
    const { chat, old } = withOldMessages();
    chat.do('eve', { kind: 'join', room: '#old' });

    chat.say('eve', '#old', 3_000);
    expect(chat.stored(old)).toEqual(old);
  });

  it('in direct conversations', () => {
    const { chat, old } = withOldMessages();

    for (let round = 1; round <= 600; round++)
      for (const name of OTHERS) {
        chat.say('eve', name);
        chat.confirmDelivery(name, round);
      }

    expect(chat.stored(old)).toEqual(old);
  });

  it('when it consists of edits', () => {
    const { chat, old } = withOldMessages();

    for (let round = 0; round < 30; round++) {
      const message = flood(chat, { rooms: 1, each: 1 })[0]!;
      for (let at = 0; at < 100; at++) chat.do('eve', { kind: 'edit', message, text: `${at}` });
    }

    expect(chat.views.last).toBeGreaterThan(3_000);
    expect(chat.stored(old)).toEqual(old);
  });

  it('when a webhook posts it', () => {
    const { chat, old } = withOldMessages();
    chat.do('ann', { kind: 'hook', room: '#old', name: 'build', key: 'k' });

    for (let at = 0; at < 3_000; at++) {
      // Stays within the webhook's rate limit.
      chat.advanceTime(60_000);
      chat.asNode({ kind: 'post', key: 'k', text: 'failed' });
    }

    expect(chat.views.last).toBeGreaterThan(3_000);
    expect(chat.stored(old)).toEqual(old);
  });

  it.each(['pauses', 'leaves', 'is deleted'])('when the flooder %s, and others write', (what) => {
    const { chat, old } = withOldMessages();
    chat.do('eve', { kind: 'join', room: '#old' });
    // The limit is not reached until the others write.
    const sent = chat.say('eve', '#old', 850);
    if (what === 'leaves') chat.do('eve', { kind: 'leave', room: '#old' });
    if (what === 'is deleted')
      chat.asNode({ kind: 'operate', operator: 'root', command: { kind: 'delete', name: 'eve' } });
    chat.restore();

    for (const name of OTHERS) chat.say(name, '#old', 100);

    expect(chat.stored(old)).toEqual(old);
    // The others have 600 of the 1,000 lines now, and a few lines are joins.
    expect(chat.stored(sent).length).toBeLessThan(400);
  });

  it('when two accounts flood', () => {
    const { chat, old } = withOldMessages();
    chat.createRoom('#fay', 'fay');

    for (let round = 0; round < 40; round++) {
      flood(chat, { rooms: 1, each: 40 });
      chat.say('fay', '#fay', 40);
    }

    // The last 20 old messages are fay's, who is a flooder herself.
    const ofOthers = old.slice(0, 80);
    expect(chat.stored(ofOthers)).toEqual(ofOthers);
  });

  it('behind more undelivered messages than one command examines, which go once they are delivered', () => {
    const { chat, old } = withOldMessages();
    const waiting = chat.say('eve', 'bob', 300);

    flood(chat, { rooms: 30, each: 100 });
    expect(chat.stored([...old, ...waiting])).toEqual([...old, ...waiting]);

    chat.confirmDelivery('bob', 300);
    expect(chat.stored(waiting)).toEqual([]);
  });

  it('behind a long history, of which each command examines a bounded part', () => {
    const maxWorkOfOneMessage = (lines: number): number => {
      const chat = new RetentionChat({ storedMessages: 4 * lines });
      chat.createRoom('#old', 'ann', ...OTHERS.slice(1), 'eve');
      const old = OTHERS.flatMap((name) => chat.say(name, '#old', lines / 5));
      chat.say('eve', '#old', lines - 20);

      // History is now almost at its limit of `2 * lines`, and eve's lines lie behind all the others.
      const steps = Array.from({ length: 200 }, () => {
        const before = workDone();
        chat.say('eve', '#old');
        return workDone() - before;
      });

      expect(chat.stored(old)).toEqual(old);
      expect(chat.machine.counts().messages).toBeLessThanOrEqual(2 * lines + 1);
      return Math.max(...steps);
    };

    expect(maxWorkOfOneMessage(8_000)).toBeLessThan(1.5 * maxWorkOfOneMessage(1_000));
  });

  it('in a full chat, once the flooder has a quarter of the history', () => {
    // The others have 975 of the 1,000 lines. They lose lines until eve has 250.
    const { chat, old } = withOldMessages(195);
    flood(chat, { rooms: 100, each: 30 });
    expect(chat.stored(old).length).toBeGreaterThanOrEqual(740);
  });

  it('but a busy user with less than a quarter loses nothing before older messages of others', () => {
    const { chat, old } = withOldMessages(195);
    const recent = flood(chat, { rooms: 1, each: 200 });
    expect(chat.stored(old).length).toBeLessThan(old.length);
    expect(chat.stored(recent)).toEqual(recent);
  });

  it('in the same way on a replica that is restored from snapshots', async () => {
    const names = [...OTHERS, 'eve'];
    // A burst is `count` direct messages between two of the six users.
    type Burst = readonly [from: number, to: number, count: number, isLong: boolean];
    const anyBursts = fc.array(fc.tuple(fc.nat(5), fc.nat(5), fc.nat(80), fc.boolean()), { minLength: 12 });
    let floodersSeen = 0;

    /** Returns the state hash after the bursts. */
    const play = (bursts: readonly Burst[], { restores }: { readonly restores: boolean }): string => {
      const chat = new RetentionChat({ storedMessages: 300, stateBytes: 100_000 });
      for (const [from, to, count, isLong] of bursts) {
        const text = isLong ? LONG : 'hi';
        // One burst in four stays undelivered.
        const isDelivered = count % 4 > 0;
        for (let at = 0; at < count; at++) {
          chat.do(names[from]!, { kind: 'send', to: names[to]!, text, wallTimeMs: chat.wallTimeMs });
          if (isDelivered) chat.confirmDelivery(names[to]!, ALL_SO_FAR);
        }
        if (restores) chat.restore();
      }

      // The state has a mark for each account that has lost lines as a flooder.
      floodersSeen += chat.machine.freeze().conversations.floodMarks?.length ?? 0;
      return chat.machine.stateHash();
    };

    await fc.assert(
      fc.property(anyBursts, (bursts) => {
        const plainHash = play(bursts, { restores: false });
        expect(play(bursts, { restores: true })).toBe(plainHash);
      }),
      { numRuns: randomRuns(120) },
    );
    expect(floodersSeen).toBeGreaterThan(0);
  });
});

describe('random floods and limits on history', () => {
  const names = [...OTHERS, 'eve'];
  const ROOMS = ['#a', '#b', '#c'];

  /** Each of these makes another rule remove history. */
  const PRESSURES = {
    'one user floods': (chat, name, room) => chat.say(name, room, 100),
    'all users flood a room': (chat, _name, room) => {
      for (let at = 0; at < 100; at++) chat.say(names[at % names.length]!, room);
    },
    'the limit on lines falls': (chat) => chat.limitHistory({ historyLines: 10 }),
    'history expires': (chat) => {
      chat.limitHistory({ historyDays: 1 });
      chat.advanceTime(3 * DAY_MS);
    },
  } satisfies Record<string, (chat: RetentionChat, name: string, room: string) => unknown>;
  const pressures = Object.keys(PRESSURES) as (keyof typeof PRESSURES)[];

  const round = fc.record({
    name: fc.constantFrom(...names),
    room: fc.constantFrom(...ROOMS),
    pinnedPart: fc.nat(2),
    pressure: fc.constantFrom(...pressures),
    restores: fc.boolean(),
  });

  it('remove no part of a pinned message, and no undelivered message', async () => {
    const situations = new Situations(...pressures);

    const property = fc.property(fc.array(round, { minLength: 1, maxLength: 5 }), (rounds) => {
      const chat = new RetentionChat({ storedMessages: 200 });
      for (const room of ROOMS) chat.createRoom(room, 'eve', ...OTHERS);
      const kept: MessageId[] = [];

      for (const { name, room, pinnedPart, pressure, restores } of rounds) {
        const parts = chat.sendFiles(name, room);
        expect(chat.do('eve', { kind: 'pin', message: parts[pinnedPart]! }).kind).toBe('done');
        kept.push(...parts, ...chat.say(name, name === 'ann' ? 'bob' : 'ann'));
        const unprotected = chat.say(name, room, 12);
        if (restores) chat.restore();

        PRESSURES[pressure](chat, name, room);
        chat.asNode({ kind: 'trim' });
        chat.trim();
        chat.limitHistory({});

        // A pressure counts only if the removal has got past the protected lines.
        situations.note(pressure, chat.stored(unprotected).length < unprotected.length);
        expect(chat.stored(kept)).toEqual(kept);
      }
    });
    await assertCovering(property, randomRuns(240), situations.reached);
  });
});

describe('ShareUsage', () => {
  it('finds exactly the senders above a quarter, the largest first', async () => {
    // A change sets the amount of history that one sender has. `roll` chooses how it is played.
    const change = fc.tuple(fc.nat(100), fc.constantFrom(0, 1, 5, 1_000, 100_000), fc.nat(9));
    await fc.assert(
      fc.property(fc.array(change, { maxLength: 400, size: 'max' }), (changes) => {
        const usage = new ShareUsage();
        const amounts = new Map<number, number>();
        for (const [number, amount, roll] of changes) {
          // Half of the changes go to four senders. The others spread over account numbers up to 3,000.
          const sender = accountIndex(roll < 5 ? number % 4 : 30 * number);
          usage.add(sender, amount - (amounts.get(sender) ?? 0));
          amounts.set(sender, amount);

          // A query refreshes the list of candidates, so most changes are not followed by one.
          if (roll % 3 > 0) continue;

          // Sender 0 stands for lines without an account, and is never a flooder. Ties go to the lower
          // number.
          const total = [...amounts.values()].reduce((sum, it) => sum + it, 0);
          const expected = [...amounts].filter(([it, own]) => it !== 0 && 4 * own > total);
          expected.sort((a, b) => b[1] - a[1] || a[0] - b[0]);
          expect(usage.flooders()).toEqual(expected.map(([it]) => it));
        }
      }),
      { numRuns: randomRuns(600) },
    );
  });

  it('finds a flooder among more candidates than it remembers', () => {
    const usage = new ShareUsage();
    expect(usage.flooders()).toEqual([]);
    for (let sender = 1; sender <= 200; sender++) usage.add(accountIndex(sender), sender === 150 ? 500 : 1);
    expect(usage.flooders()).toEqual([150]);
  });
});
