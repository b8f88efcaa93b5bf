import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { workDone } from '../../../src/base/work.ts';
import { accountIndex, type MessageId } from '../../../src/chat/ids.ts';
import { SenderUsage } from '../../../src/chat/state/sender-usage.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { delivered } from '../harness.ts';
import { RetentionChat } from './retention-chat.ts';

const LONG = 'x'.repeat(8_000);
const OTHERS = ['ann', 'bob', 'cleo', 'dan', 'fay'];

/** A chat whose history may have 1,000 lines. Five users have written `each` old messages in their room. */
function withOldMessages(each = 20) {
  const chat = new RetentionChat({ storedMessages: 2_000, mailboxMessages: 2_000 });
  chat.createRoom('#old', 'ann', ...OTHERS.slice(1));
  const old = OTHERS.flatMap((name) => chat.say(name, '#old', each));
  return { chat, old };
}

/** Has eve write `each` messages in each of `rooms` new rooms. */
function flood(chat: RetentionChat, rooms: number, each: number, text?: string): readonly MessageId[] {
  return Array.from({ length: rooms }, () => {
    const room = `#r${chat.views.last}`;
    chat.createRoom(room, 'eve');
    return chat.say('eve', room, each, text);
  }).flat();
}

describe("a flood deletes the flooder's own messages first", () => {
  it.each([
    [NEWEST, 100],
    [6, 0],
  ])('when long messages move on to 40 new rooms: version %i keeps %i of 100 others', (version, kept) => {
    const chat = new RetentionChat({ stateBytes: 4 * 2 ** 20, storedMessages: 1_000_000 }, version);
    chat.createRoom('#private', 'ann');
    const old = chat.say('ann', '#private', 100);
    flood(chat, 1, 6_000, LONG);
    expect(chat.stored(old)).toEqual(old);
    flood(chat, 40, 20, LONG);
    expect(chat.stored(old)).toHaveLength(kept);
  });

  it('when short messages fill the memory, although others have more text', () => {
    const chat = new RetentionChat({ stateBytes: 200_000, storedMessages: 1_000_000 });
    chat.createRoom('#private', 'ann');
    const old = chat.say('ann', '#private', 100, LONG);
    const sent = flood(chat, 4, 2_000);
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
        chat.do(name, delivered(round));
      }
    expect(chat.stored(old)).toEqual(old);
  });

  it('when it consists of edits', () => {
    const { chat, old } = withOldMessages();
    for (let round = 0; round < 30; round++) {
      const message = flood(chat, 1, 1)[0]!;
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
      chat.chat.advanceTime(60_000);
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
    expect(chat.stored(sent).length).toBeLessThan(400);
  });

  it('when two accounts flood', () => {
    const { chat, old } = withOldMessages();
    chat.createRoom('#fay', 'fay');
    for (let round = 0; round < 40; round++) {
      flood(chat, 1, 40);
      chat.say('fay', '#fay', 40);
    }
    const ofOthers = old.slice(0, 80);
    expect(chat.stored(ofOthers)).toEqual(ofOthers);
  });

  it('behind more undelivered messages than one command examines, which go once they are delivered', () => {
    const { chat, old } = withOldMessages();
    const waiting = chat.say('eve', 'bob', 300);
    flood(chat, 30, 100);
    expect(chat.stored([...old, ...waiting])).toEqual([...old, ...waiting]);
    chat.do('bob', delivered(300));
    expect(chat.stored(waiting)).toEqual([]);
  });

  it('behind a long history, of which each command examines a bounded part', () => {
    const longestStep = (lines: number): number => {
      const chat = new RetentionChat({ storedMessages: 4 * lines });
      chat.createRoom('#old', 'ann', ...OTHERS.slice(1), 'eve');
      const old = OTHERS.flatMap((name) => chat.say(name, '#old', lines / 5));
      chat.say('eve', '#old', lines - 20);
      const steps = Array.from({ length: 200 }, () => {
        const before = workDone();
        chat.say('eve', '#old');
        return workDone() - before;
      });
      expect(chat.stored(old)).toEqual(old);
      expect(chat.chat.machine.counts().messages).toBeLessThanOrEqual(2 * lines + 1);
      return Math.max(...steps);
    };
    expect(longestStep(8_000)).toBeLessThan(1.5 * longestStep(1_000));
  });

  it('in a full chat, once the flooder has a quarter of the history', () => {
    const { chat, old } = withOldMessages(195);
    flood(chat, 100, 30);
    expect(chat.stored(old).length).toBeGreaterThanOrEqual(740);
  });

  it('but a busy user with less than a quarter loses nothing before older messages of others', () => {
    const { chat, old } = withOldMessages(195);
    const recent = flood(chat, 1, 200);
    expect(chat.stored(old).length).toBeLessThan(old.length);
    expect(chat.stored(recent)).toEqual(recent);
  });

  it('in the same way on a replica that is restored from snapshots', () => {
    let floods = 0;
    const steps = fc.array(fc.tuple(fc.nat(5), fc.nat(5), fc.nat(80), fc.boolean()), { minLength: 12 });
    fc.assert(
      fc.property(steps, (bursts) => {
        const [plain, restored] = [false, true].map((restores) => {
          const chat = new RetentionChat({ storedMessages: 300, stateBytes: 100_000 });
          const names = [...OTHERS, 'eve'];
          for (const [from, to, count, isLong] of bursts) {
            const text = isLong ? LONG : 'hi';
            for (let at = 0; at < count; at++) {
              chat.do(names[from]!, { kind: 'send', to: names[to]!, text, wallTimeMs: chat.wallTimeMs });
              if (count % 4 > 0) chat.do(names[to]!, delivered(1e6));
            }
            if (restores) chat.restore();
          }
          floods += chat.chat.machine.freeze().conversations.floodMarks?.length ?? 0;
          return chat.chat.machine.stateHash();
        });
        expect(restored).toBe(plain);
      }),
      { numRuns: randomRuns(120) },
    );
    expect(floods).toBeGreaterThan(0);
  });
});

describe('SenderUsage', () => {
  it('finds exactly the senders above a quarter, the largest first', () => {
    const change = fc.tuple(fc.nat(100), fc.constantFrom(0, 1, 5, 1_000, 100_000), fc.nat(9));
    fc.assert(
      fc.property(fc.array(change, { maxLength: 400, size: 'max' }), (changes) => {
        const usage = new SenderUsage();
        const amounts = new Map<number, number>();
        for (const [number, amount, roll] of changes) {
          const sender = accountIndex(roll < 5 ? number % 4 : 30 * number);
          usage.add(sender, amount - (amounts.get(sender) ?? 0));
          amounts.set(sender, amount);
          if (roll % 3 > 0) continue;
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
    const usage = new SenderUsage();
    expect(usage.flooders()).toEqual([]);
    for (let sender = 1; sender <= 200; sender++) usage.add(accountIndex(sender), sender === 150 ? 500 : 1);
    expect(usage.flooders()).toEqual([150]);
  });
});
