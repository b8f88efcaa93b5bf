/*
 * `MissedMail` emails a reminder of unread messages to users who have been offline for an hour.
 *
 * `profile|hours|…` sets a user's quiet hours, which delay reminders. The fake `send` returns `taken`
 * (accepted) or `not-now` (retry later). Its `claim` argument records the reminder in the log, and resolves
 * to whether this node may deliver it.
 */

import { setImmediate } from 'node:timers/promises';
import { beforeEach, describe, expect, it } from 'vitest';
import { workDone } from '../../../src/base/work.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { MissedMail, type MissedParts } from '../../../src/transport/mail/missed-mail.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';

const MINUTE_MS = 60_000;
const NOON_MS = Date.UTC(2026, 0, 31, 12);

let chat: PipeHarness;

beforeEach(() => {
  chat = new PipeHarness({}, {}, RULES);
  chat.connect().send('1|ann|secret', 'bye');
  const { account } = chat.cluster.machine.people().byName('ann')!;
  chat.n2.service.nodeCommands.submit(
    { kind: 'set-mail', account, mail: 'ann@example.com' },
    () => undefined,
  );
  chat.settle();
});

/**
 * Starts the reminders at noon. Returns a function that lets minutes pass. `onPoll` gets the units of work of
 * each call of `poll`.
 */
function startReminders(
  send: MissedParts['send'],
  onPoll = (_units: number): void => undefined,
): (minutes: number) => Promise<void> {
  let nowMs = NOON_MS;
  const missed = new MissedMail({
    views: chat.cluster.machine,
    recordMailed: (account, upTo, done) => {
      chat.n2.service.nodeCommands.submit({ kind: 'mailed', account, upTo }, done);
      chat.settle();
    },
    send,
    unsubscribeUrlOf: () => 'https://chat.example.com/mail/end',
    site: () => 'https://chat.example.com',
    nowMs: () => nowMs,
    wallTimeMs: () => nowMs,
  });
  const poll = missed.poll.bind(missed);
  missed.poll = () => {
    const before = workDone();
    poll();
    onPoll(workDone() - before);
  };
  return async (minutes) => {
    for (let left = minutes; left > 0; left -= 1) {
      nowMs += MINUTE_MS;
      missed.poll();
      missed.poll();
      await setImmediate();
    }
  };
}

describe('the names in a reminder', () => {
  /** The list in ann's reminder. */
  async function listInReminder(): Promise<readonly string[]> {
    const texts: string[] = [];
    await startReminders(async ({ text }) => {
      texts.push(text);
      return 'taken';
    })(62);
    return texts.flatMap((text) => text.split('\n').filter((line) => line.startsWith('- ')));
  }

  it('are followed by the account if another person has the same name, even one who has not written', async () => {
    chat.createUser('anna2').send('profile|name|Anna Müller', '3|ann|hello');
    chat.createUser('bob').send('profile|name|Bob Lee', '3|ann|hello');
    // The other Anna is beyond the first step of the comparison.
    for (let at = 0; at < 70; at++) chat.createUser(`user${at}x`);
    chat.createUser('muller').send('profile|name|ANNA MÜLLER');

    expect(await listInReminder()).toEqual([
      '- Bob Lee wrote to you once',
      '- Anna Müller (anna2) wrote to you once',
    ]);
  });

  it('are followed by the address if a room imitates Latin letters', async () => {
    const bob = chat.createUser('bob');
    bob.send('create|#S\u0430les|name=#x');
    chat.connect().send('0|ann123|secret', 'join|#x', 'bye');
    bob.send('3|#x|@ann hello');

    expect(await listInReminder()).toEqual(['- You were mentioned once in #S\u0430les (#x)']);
  });
});

describe('MissedMail with quiet hours', () => {
  it('retries a temporarily rejected reminder after quiet hours that began meanwhile', async () => {
    chat.connect().send('0|ann123|secret', 'profile|hours|13:05-15:00 UTC', 'bye');
    chat.createUser('bob').send('3|ann|hello');
    const claimed: boolean[] = [];
    const advanceMinutes = startReminders(async (_, claim) =>
      claimed.push(await claim()) < 2 ? 'not-now' : 'taken',
    );
    // The first attempt is at about 13:00, and is rejected. Until 14:59 there is no second one.
    await advanceMinutes(179);
    expect(claimed).toEqual([true]);
    await advanceMinutes(120);
    expect(claimed).toEqual([true, true]);
  });

  it('counts a mention followed by many messages, and a message followed by a deleted one', async () => {
    const bob = chat.createUser('bob');
    bob.send('create|#open');
    chat.connect().send('0|ann123|secret', 'join|#open', 'profile|hours|11:00-14:00 UTC', 'bye');
    bob.send('3|#open|@ann the disk is full', '3|ann|call me', '3|ann|oops');
    bob.send(`delete|${chat.cluster.machine.conversations().last}`);
    for (let count = 0; count < 120; count += 1) bob.send('3|#open|good night');
    const texts: string[] = [];
    const advanceMinutes = startReminders(async ({ text }) => {
      texts.push(text);
      return 'taken';
    });

    // The quiet hours end at 14:00, two hours after the start.
    await advanceMinutes(120);
    expect(texts).toEqual([]);
    await advanceMinutes(61);
    expect(texts).toEqual([expect.stringMatching(/mentioned once in #open\n- bob wrote to you once/)]);
  });
});

describe('MissedMail with a long history', () => {
  it('yields to the event loop while it indexes mentions, and continues by itself', async () => {
    const bob = chat.createUser('bob');
    bob.send('create|#open');
    chat.connect().send('0|ann123|secret', 'join|#open', 'bye');
    for (let count = 0; count < 120; count += 1) bob.send(`3|#open|@ann ${'x'.repeat(4_000)}`);
    const polls: number[] = [];
    const advanceMinutes = startReminders(
      async () => 'taken',
      (units) => polls.push(units),
    );
    await advanceMinutes(1);
    // Time now stands still. Wait until a turn of the event loop passes without a further poll.
    for (let count = 0; count < polls.length;) {
      count = polls.length;
      await setImmediate();
    }

    // The work is large in total, but each poll does less than a fifth of it.
    expect(polls.reduce((sum, units) => sum + units)).toBeGreaterThan(150_000);
    expect(Math.max(...polls)).toBeLessThan(30_000);
  });
});
