import { describe, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../../src/base/units.ts';
import { MAX_SCHEDULED_POSTS } from '../../../../src/chat/commands/later/store-item.ts';
import { builtInMessageIn } from '../../../../src/chat/text/later.ts';
import { fireCommands } from '../../../../src/transport/pipe/timers.ts';
import { ANN } from '../access/guarded-chat.ts';
import { storedUnder } from '../older-state.ts';
import { DAILY, LaterChat, NINE, TEN } from './later-chat.ts';

function chatWithPost(when = NINE, to = '#ops'): LaterChat {
  const chat = new LaterChat();
  chat.ann.must(`schedule|${to}|${when}|hello`);
  return chat;
}

/** The command that a leader would submit at 09:00. */
const fireAtNine = ({ machine }: LaterChat) =>
  fireCommands(machine, { nowMs: () => 0, wallTimeMs: () => Date.parse(NINE) })[0]!;

describe('a scheduled post', () => {
  it.each(['#ops', 'bob'])("to %s is stored in its author's name when it is due, and hidden before", (to) => {
    const chat = new LaterChat();
    chat.bob.connection.read();
    chat.ann.must(`schedule|${to}|${NINE}|a|b\\nc`);

    chat.waitWithUpkeep(HOUR_MS - 1);
    expect(chat.items()).toMatchObject([{ kind: 'post', status: 'waiting', to, due: NINE, text: 'a|b\nc' }]);
    expect([chat.bob.connection.read(), chat.items(chat.bob), chat.textsBy('ann')]).toEqual([[], [], []]);
    expect(chat.bob.ask('later-drop|1')).toBe('no-later-item');

    chat.waitWithUpkeep(1);
    expect(chat.textsBy('ann')).toEqual(['a|b\nc']);
    expect(chat.items()).toEqual([]);
  });

  it.each([
    ['#ops', '#ops'],
    ['bob', 'ann'],
  ])('to %s reads nothing, and is unread for others', (to, back) => {
    const chat = chatWithPost(NINE, to);
    chat.bob.must(`3|${back}|@ann look`, `3|${back}|please`);

    chat.waitWithUpkeep(HOUR_MS);

    expect(chat.chatOf(to)).toMatchObject({ unread: 2, mentions: 1 });
    expect(chat.chatOf(back, chat.bob)?.unread).toBe(1);
  });

  it('outlasts the login, follows a renamed room, and keeps its order', () => {
    const chat = chatWithPost();
    const texts = Array.from({ length: 11 }, (_, at) => `post ${at}`);
    chat.ann.must(...texts.map((it) => `schedule|#ops|${NINE}|${it}`));
    chat.bob.must('room|#ops|name|#work');
    chat.operate({ kind: 'log-out', name: 'ann' });

    chat.waitWithUpkeep(HOUR_MS);
    expect(chat.textsBy('ann')).toEqual(['hello', ...texts]);
  });

  it.each([
    ['not-a-member', '#ops', ['remove|#ops|ann', 'room|#ops|name|#secret']],
    ['not-a-member', '#ops', ['remove|#ops|ann', 'leave|#ops']],
    ['archived', '#ops', ['room|#ops|writes|nobody']],
    ['read-only', '#ops', ['room|#ops|writes|operators']],
    ['blocked', 'bob', ['block|ann']],
    ['no-recipient', 'bob', ['5|bob123']],
  ])('fails as %s to %s after %j, keeps its text, and stops repeating', (reason, to, linesOfBob) => {
    const chat = chatWithPost(DAILY, to);
    chat.bob.must(...linesOfBob);

    chat.waitWithUpkeep(HOUR_MS);
    chat.waitWithUpkeep(DAY_MS);

    expect(chat.items()).toMatchObject([
      { status: 'failed', to, failure: { reason, due: NINE }, text: 'hello' },
    ]);
    expect(chat.textsBy('RemindServ').map(builtInMessageIn)).toEqual([{ kind: 'failed', to, reason }]);
    expect(chat.textsBy('ann')).toEqual([]);
  });

  it("does not reach the next holder of its recipient's name", () => {
    const chat = chatWithPost(DAILY, 'bob');
    chat.bob.must('5|bob123');
    chat.operate({ kind: 'add', name: 'bob', passwordHash: 'hash', forMs: DAY_MS });

    chat.waitWithUpkeep(HOUR_MS);
    expect(chat.items()).toMatchObject([{ status: 'failed', failure: { reason: 'no-recipient' } }]);
    expect(chat.textsBy('ann')).toEqual([]);
  });

  it('is marked as suspect by a reset after a break-in, even if a restore has paused it', () => {
    const chat = chatWithPost();
    chat.machine.pauseScheduledPosts();
    chat.reset({ revokesAll: true });
    expect(chat.machine.conversations().later(1 as never)).toMatchObject([{ reason: 'reset' }]);
  });

  it('is stopped by a reset after a break-in, but not by an ordinary one', () => {
    const chat = chatWithPost(DAILY);
    chat.reset();
    chat.waitWithUpkeep(HOUR_MS);
    chat.reset({ revokesAll: true });
    chat.waitWithUpkeep(DAY_MS);

    expect(chat.textsBy('ann')).toEqual(['hello']);
    expect(chat.machine.conversations().later(1 as never)).toMatchObject([
      { status: 'failed', reason: 'reset' },
    ]);
  });

  it('is stopped even by a ban that is lifted in time, and can be sent afterwards', () => {
    const chat = chatWithPost();
    chat.operate({ kind: 'ban', name: 'ann', note: '' });
    chat.operate({ kind: 'unban', name: 'ann' });
    chat.waitWithUpkeep(HOUR_MS);

    chat.ann = chat.caller().must(ANN);
    expect(chat.items()).toMatchObject([{ status: 'failed', failure: { reason: 'banned' } }]);
    expect([...chat.textsBy('ann'), ...chat.textsBy('RemindServ')]).toEqual([]);

    chat.ann.must('later-change|1|now|again');
    chat.waitWithUpkeep(1_000);
    expect(chat.textsBy('ann')).toEqual(['again']);
  });

  it('is paused by a restore, which its author learns once, until they resume it', () => {
    const chat = chatWithPost(DAILY);
    chat.machine.pauseScheduledPosts();
    chat.waitWithUpkeep(1_000);
    chat.waitWithUpkeep(HOUR_MS);
    expect(chat.items()).toMatchObject([{ status: 'paused' }]);
    expect(chat.textsBy('RemindServ').map(builtInMessageIn)).toEqual([{ kind: 'paused', to: '#ops' }]);

    chat.ann.must(`later-change|1|${DAILY}|resumed`);
    chat.waitWithUpkeep(DAY_MS);
    expect(chat.textsBy('ann')).toEqual(['resumed']);
  });

  it.each([
    ['schedule|#ops|1960-01-01|a', 'time-passed'],
    ['schedule|#ops|2027-02-31T09:00Z|a', 'invalid'],
    ['schedule|#ops||a', 'needs-time'],
    ['schedule|#ops|mon 09:00 Mars/Olympus|a', 'unknown-time-zone'],
    ['schedule|#ops|mon,xyz 09:00 UTC|a', 'invalid'],
    [`schedule|#secret|${NINE}|a`, 'no-room'],
    [`schedule|nobody|${NINE}|a`, 'no-person'],
    [`later-change|1|${NINE}|`, 'needs-text'],
    [`later-change|1|${NINE}`, 'invalid'],
    ['later-change|1||a', 'needs-time'],
  ])('refuses %s as %s', (line, reason) => {
    const chat = chatWithPost();
    chat.bob.must('create|#secret|invited');
    expect(chat.ann.ask(line)).toBe(reason);
  });

  it('is refused at the limit, where the others can still be changed', () => {
    const { ann } = chatWithPost();
    for (let count = 1; count < MAX_SCHEDULED_POSTS; count += 1) ann.must(`schedule|#ops|${NINE}|a`);
    expect(ann.ask(`schedule|#ops|${NINE}|a`)).toBe('too-many-scheduled');
    ann.must(`later-change|1|${TEN}|b`, `remind|${TEN}||c`);
  });
});

describe('a repeating post', () => {
  it.each([MINUTE_MS, HOUR_MS])(
    'reports an outage once, and goes on with a post that is %d ms late',
    (ms) => {
      const chat = chatWithPost(DAILY);
      chat.wait(3 * DAY_MS + HOUR_MS + ms);
      for (let round = 0; round < 5; round += 1) chat.waitWithUpkeep(0);

      expect(chat.textsBy('ann')).toEqual(['hello']);
      expect(chat.textsBy('RemindServ')).toHaveLength(1);
      expect(chat.items()).toMatchObject([
        { status: 'waiting', due: '2027-01-19T09:00:00.000Z', failure: { reason: 'missed', due: NINE } },
      ]);
    },
  );

  it('does not come twice if a change names the occurrence that was just posted', () => {
    const chat = chatWithPost(DAILY);
    chat.submit(fireAtNine(chat));
    chat.ann.must('later-change|1|fri 09:00 UTC|hello');

    chat.waitWithUpkeep(HOUR_MS);
    expect(chat.textsBy('ann')).toEqual(['hello']);
    expect(chat.items()[0]?.due).toBe('2027-01-22T09:00:00.000Z');
  });

  it.each([DAY_MS, -30 * DAY_MS])('is left alone while the date, %d ms off, is not settled', (errorMs) => {
    const { machine } = chatWithPost(DAILY);
    const clock = { nowMs: () => 0, wallTimeMs: () => Date.parse(NINE) + errorMs };
    expect(fireCommands(machine, { ...clock, settledTimeMs: () => null })).toEqual([]);
    expect(fireCommands(machine, { ...clock, settledTimeMs: clock.wallTimeMs })).toHaveLength(1);
  });

  it.each([400, -400])('goes on after all clocks were off by %d days', (days) => {
    const chat = chatWithPost(DAILY);
    chat.clockErrorMs = days * DAY_MS;
    chat.waitWithUpkeep(1_000);
    chat.clockErrorMs = 0;
    chat.waitWithUpkeep(1_000);
    expect(chat.items()[0]?.due).toBe(NINE);

    chat.waitWithUpkeep(HOUR_MS);
    expect(chat.textsBy('ann')).toEqual(['hello']);
  });

  it.each([-HOUR_MS, HOUR_MS])(
    'comes once a day if its time came from zone data that is %d ms off',
    (offMs) => {
      const chat = chatWithPost(DAILY);
      const nextMs = Date.parse(NINE) + DAY_MS;
      chat.submit({ ...fireAtNine(chat), nextMs: nextMs + offMs });

      for (let hour = 0; hour < 36; hour += 1) chat.waitWithUpkeep(HOUR_MS);
      expect(chat.textsBy('ann')).toEqual(['hello', 'hello']);
      expect(chat.items()[0]?.due).toBe(new Date(nextMs + DAY_MS).toISOString());
    },
  );

  it('fails visibly if the leader does not know its time zone', () => {
    const chat = chatWithPost(DAILY);
    chat.submit({ ...fireAtNine(chat), nextMs: 0 });
    expect(chat.items()).toMatchObject([{ status: 'failed', failure: { reason: 'time-zone' } }]);
  });
});

describe('a date that has just jumped', () => {
  it.each([
    ['now', ['hello']],
    [DAILY, []],
  ])('back fails and fires nothing that is scheduled for %s meanwhile', (when, texts) => {
    const chat = new LaterChat();
    Object.assign(chat, { clockErrorMs: -3 * DAY_MS, isDateSettled: false });
    chat.ann.must(`schedule|#ops|${when}|hello`);

    Object.assign(chat, { clockErrorMs: 0, isDateSettled: true });
    chat.waitWithUpkeep(1_000);
    expect([chat.textsBy('ann'), chat.textsBy('RemindServ')]).toEqual([texts, []]);
  });

  it("becomes the chat's date for a starting node only after five minutes", () => {
    const chat = chatWithPost();
    const errorMs = () =>
      chat.machine.time.dateMs! - (Date.parse(NINE) - HOUR_MS) - chat.machine.time.clusterMs;
    const before = errorMs();
    chat.clockErrorMs = 2 * HOUR_MS;
    chat.write('at once');
    chat.ann.must('3|#ops|at the other node too');

    chat.wait(5 * MINUTE_MS - 1);
    chat.write('too early');
    expect(errorMs()).toBe(before);
    chat.wait(1);
    chat.write('in time');
    expect(errorMs()).toBe(before + 2 * HOUR_MS);
  });
});

describe('a post that a wrong clock has failed as missed', () => {
  /** All clocks are three days ahead for longer than a date takes to settle, and are then corrected. */
  function chatWithMissedPost(when: string): LaterChat {
    const chat = new LaterChat();
    chat.ann.must(`schedule|#ops|${when}|hello`);
    chat.clockErrorMs = 3 * DAY_MS;
    chat.waitWithUpkeep(1_000);
    expect(chat.items()).toMatchObject([{ failure: { reason: 'missed' } }]);
    chat.clockErrorMs = 0;
    return chat;
  }

  it.each([NINE, DAILY])('waits again for %s, which its author learns once', (when) => {
    const chat = chatWithMissedPost(when);
    for (let second = 0; second < 3; second += 1) chat.waitWithUpkeep(1_000);
    expect(chat.items()).toMatchObject([{ status: 'waiting', due: NINE, failure: null }]);

    chat.waitWithUpkeep(HOUR_MS);
    expect(chat.textsBy('ann')).toEqual(['hello']);
    expect(chat.textsBy('RemindServ').map(builtInMessageIn)).toEqual([
      { kind: 'failed', to: '#ops', reason: 'missed' },
      { kind: 'revived', to: '#ops' },
    ]);
  });

  it('stays failed if its time has passed before the correction', () => {
    const chat = chatWithMissedPost(NINE);
    chat.waitWithUpkeep(HOUR_MS);
    expect(chat.items()).toMatchObject([{ status: 'failed' }]);
  });

  it('stays failed after a reset of its account, because an intruder may have scheduled it', () => {
    const chat = chatWithMissedPost(NINE);
    chat.reset({ revokesAll: true });
    chat.waitWithUpkeep(1_000);
    chat.waitWithUpkeep(HOUR_MS);
    expect(chat.textsBy('ann')).toEqual([]);
  });

  it('is paused by a restore, because it may have been cancelled since the backup', () => {
    const chat = chatWithMissedPost(NINE);
    chat.machine.pauseScheduledPosts(Date.parse(NINE) - 1);
    chat.waitWithUpkeep(1_000);
    chat.waitWithUpkeep(HOUR_MS);
    expect([chat.items()[0]?.status, chat.textsBy('ann')]).toEqual(['paused', []]);
  });

  it('waits again after the upgrade, if it has failed under version 11', () => {
    const chat = storedUnder(
      11,
      () => chatWithMissedPost(NINE),
      (it) => it.base.harness,
    );
    const clock = { nowMs: () => 0, wallTimeMs: () => Date.parse(NINE) - 1 };
    expect(fireCommands(chat.machine, clock)).toHaveLength(1);
  });
});

describe('timers in a full chat', () => {
  it("fail once for a user who has used their allowance, and spare others' timers", () => {
    const chat = chatWithPost();
    chat.ann.must(`schedule|#ops|${DAILY}|daily`, `remind|${NINE}||of ann`);
    chat.bob.must(...Array.from({ length: 12 }, () => `remind|${NINE}||of bob`));
    chat.submit({ kind: 'when-full', mode: 'refuse' });
    chat.submit({
      kind: 'limit-chat',
      accounts: null,
      mailboxMessages: null,
      memoryMB: null,
      storedMessages: 320,
    });
    for (let count = 0; count < 320; count += 1) chat.ann.ask('3|#ops|flood');

    chat.waitWithUpkeep(HOUR_MS);

    expect(chat.items().map(({ status, failure }) => `${status} ${failure?.reason}`)).toEqual([
      'failed full',
      'waiting full',
      'failed full',
    ]);
    // bob pays for his reminders, and his allowance is ten lines.
    expect(chat.textsBy('RemindServ')).toEqual(Array(10).fill('Reminder: of bob'));
    expect(fireAtNine(chat)).toBeUndefined();
    chat.ann.must('later-drop|1');
  });
});
