import { beforeEach, describe, expect, it } from 'vitest';
import { messageId } from '../../src/chat/ids.ts';
import type { PushNotice } from '../../src/chat/views/outside-views.ts';
import { PushNotices, type Sent } from '../../src/transport/push-notices.ts';
import type { OutsideCommand } from '../../src/transport/pipe/submissions.ts';
import { Typed } from '../chat/conversations/typed.ts';

const KEY = `BA${'k'.repeat(85)}`;
const AUTH = 'a'.repeat(22);
const WALL_MS = Date.UTC(2026, 0, 31, 12);

let talk: Typed;
let nowMs: number;
let told: string[];
let commands: OutsideCommand[];
let warnings: string[];
let answers: Sent[];
let notices: PushNotices;

beforeEach(() => {
  [nowMs, told, commands, warnings, answers] = [0, [], [], [], []];
  talk = new Typed('ann', 'bob', 'cleo');
  talk.order({ kind: 'push', push: 'on', contact: '' });
  for (const name of ['ann', 'bob', 'cleo'])
    talk.type(name, `push|https://push.example/${name}|${KEY}|${AUTH}`);
  notices = new PushNotices({
    views: talk.chat.machine,
    sender: {
      send: async ({ address }, { from, conversation, text }: PushNotice) => {
        told.push(`${address.split('/').at(-1)}: ${from} in ${conversation}: ${text}`);
        return answers.shift() ?? { kind: 'sent' };
      },
    },
    submit: (body) => {
      commands.push(body);
      talk.node(body);
    },
    warn: (why) => warnings.push(why),
    nowMs: () => nowMs,
    wallTimeMs: () => WALL_MS + nowMs,
  });
  notices.poll();
});

/** Types a line, tells the notices of the message, and lets so much time pass. Gives who was told. */
async function says(name: string, line: string, ms = 0, before?: () => void): Promise<readonly string[]> {
  talk.type(name, line);
  notices.onMessage(messageId(talk.views.last));
  before?.();
  return pass(ms);
}

async function pass(ms: number): Promise<readonly string[]> {
  nowMs += ms;
  notices.poll();
  await new Promise((resolve) => {
    setImmediate(resolve);
  });
  return told;
}

const leaves = (name: string): void => void talk.chat.do(talk.seat(name), { kind: 'logout' });

describe('somebody without an open page', () => {
  it('is told at once of a direct message, on the browsers that asked for it', async () => {
    leaves('bob');
    expect(await says('ann', '3|bob|hi')).toEqual(['bob: ann in ann: hi']);
    expect(await pass(60_000)).toHaveLength(1);
  });

  it('is told of replies in threads in which they wrote, unless they have replied since', async () => {
    for (const name of ['ann', 'bob', 'cleo']) talk.type(name, name === 'ann' ? 'create|#tea' : 'join|#tea');
    talk.type('ann', '3|#tea|who?');
    const first = talk.views.last;
    talk.type('bob', `reply|${first}|me`);
    expect(await says('ann', `reply|${first}|thanks`)).toEqual([]);
    talk.type('bob', `reply|${first}|welcome`);
    expect(await pass(60_000)).toEqual([]);
    leaves('bob');
    expect(await says('ann', `reply|${first}|bring it`)).toEqual(['bob: ann in #tea: bring it']);
    // Cleo never wrote there.
    expect(await pass(60_000)).toHaveLength(1);
  });

  it('is told the name of a file, and not its address', async () => {
    leaves('bob');
    const address = `/files/${'0a'.repeat(16)}/cat.jpg?bytes=10&type=image/jpeg`;
    await says('ann', `3|bob|${address}`);
    expect(await says('ann', `3|bob|my cat ${address}`)).toEqual([
      'bob: ann in ann: cat.jpg',
      'bob: ann in ann: my cat (cat.jpg)',
    ]);
  });

  it('is told of what is for them in rooms, and of all where they chose that', async () => {
    talk.type('ann', 'create|#den');
    for (const name of ['bob', 'cleo']) {
      talk.type(name, 'join|#den');
      if (name === 'cleo') talk.type(name, 'notify|#den|all');
      leaves(name);
    }
    expect(await says('ann', '3|#den|tea?')).toEqual(['cleo: ann in #den: tea?']);
    expect((await says('ann', '3|#den|@bob?')).toSorted()).toEqual([
      'bob: ann in #den: @bob?',
      'cleo: ann in #den: @bob?',
      'cleo: ann in #den: tea?',
    ]);
  });

  it('is told in a room that they joined, or asked for notices in, after others were told there', async () => {
    talk.type('ann', 'create|#den');
    talk.type('bob', 'join|#den');
    talk.type('cleo', 'unpush|https://push.example/cleo');
    leaves('bob');
    expect(await says('ann', '3|#den|@all 1')).toEqual(['bob: ann in #den: @all 1']);
    talk.type('cleo', 'join|#den');
    talk.type('cleo', `push|https://push.example/cleo|${KEY}|${AUTH}`);
    leaves('cleo');
    expect((await says('ann', '3|#den|@all 2')).slice(1).toSorted()).toEqual([
      'bob: ann in #den: @all 2',
      'cleo: ann in #den: @all 2',
    ]);
  });

  it('is told nothing of what they muted, nor by whom they block in a room', async () => {
    talk.type('ann', 'create|#den');
    talk.type('bob', 'join|#den');
    talk.type('bob', 'notify|#den|all');
    talk.type('bob', 'block|ann');
    talk.type('cleo', '3|bob|before');
    talk.type('bob', 'notify|cleo|none');
    leaves('bob');
    expect(await says('ann', '3|#den|@bob')).toEqual([]);
    expect(await says('cleo', '3|bob|hi')).toEqual([]);
  });
});

describe('somebody who is online', () => {
  it('is told after half a minute what they have not read', async () => {
    expect(await says('ann', '3|bob|hi', 29_999)).toEqual([]);
    expect(await pass(1)).toEqual(['bob: ann in ann: hi']);
  });

  it.each([
    ['read', () => talk.type('bob', `read|ann|${talk.views.last}`)],
    ['answered', () => talk.type('bob', '3|ann|yes')],
    ['had taken back', () => talk.type('ann', `delete|${talk.views.last}`)],
    ['muted', () => talk.type('bob', 'notify|ann|none')],
  ])('is not told of what they have %s meanwhile', async (_, act) => {
    expect(await says('ann', '3|bob|hi', 30_000, act)).toEqual([]);
  });
});

describe('a node', () => {
  it('makes the key of the cluster once, and tells the chat of browsers that are gone', async () => {
    expect(commands.map(({ kind }) => kind)).toEqual(['sign-push']);
    leaves('bob');
    answers.push({ kind: 'gone' });
    await says('ann', '3|bob|hi');
    expect(commands.at(-1)).toEqual({ kind: 'end-push', address: 'https://push.example/bob' });
    expect(await says('ann', '3|bob|still there?')).toHaveLength(1);
  });

  it('offers its key again if nobody took it', async () => {
    const fresh = new Typed('ann');
    fresh.order({ kind: 'push', push: 'on', contact: '' });
    const offered: string[] = [];
    const unheard = new PushNotices({
      views: fresh.chat.machine,
      sender: { send: () => Promise.reject(new Error('nobody is told')) },
      submit: ({ kind }) => offered.push(kind),
      warn: () => undefined,
      nowMs: () => nowMs,
      wallTimeMs: () => WALL_MS + nowMs,
    });
    for (const ms of [0, 1_000, 60_000]) {
      nowMs += ms;
      unheard.poll();
    }
    expect(offered).toEqual(['sign-push', 'sign-push']);
  });

  it('comes back when a service says so, for what is still unread', async () => {
    leaves('bob');
    answers.push({ kind: 'later', afterMs: 20_000 });
    expect(await says('ann', '3|bob|hi')).toHaveLength(1);
    expect(await pass(19_999)).toHaveLength(1);
    expect(await pass(1)).toHaveLength(2);
  });

  it('logs that a service is unreachable, and retries', async () => {
    leaves('bob');
    answers.push({ kind: 'later', afterMs: 60_000, why: 'no route' });
    await says('ann', '3|bob|hi');
    expect(warnings).toEqual(['no route']);
    expect(await pass(60_000)).toHaveLength(2);
  });

  it('gives up after ten minutes, and says now and then why somebody was not told', async () => {
    leaves('bob');
    answers.push(
      { kind: 'later', afterMs: 600_001 },
      { kind: 'lost', why: 'no way' },
      { kind: 'lost', why: 'no' },
    );
    await says('ann', '3|bob|1');
    expect(await pass(700_000)).toHaveLength(1);
    await says('ann', '3|bob|2');
    await says('ann', '3|bob|3');
    expect(warnings).toEqual(['no way']);
  });

  it('tells nobody once an operator has turned notices off', async () => {
    leaves('bob');
    talk.order({ kind: 'push', push: 'off', contact: '' });
    expect(await says('ann', '3|bob|hi')).toEqual([]);
  });
});

describe('who wants to be notified of nothing for now', () => {
  const UNTIL = new Date(WALL_MS + 3_600_000).toISOString();

  it('is told of the last unread message of each conversation when that is over', async () => {
    expect(talk.type('bob', `profile|quiet|${UNTIL}`)).toBe(`[you are notified of nothing until ${UNTIL}]`);
    for (const text of ['one', 'two']) expect(await says('ann', `3|bob|${text}`, 60_000)).toEqual([]);
    expect(await says('cleo', '3|bob|hi', 60_000)).toEqual([]);
    await pass(3_600_000);
    expect(told.toSorted()).toEqual(['bob: ann in ann: two', 'bob: cleo in cleo: hi']);
  });

  it('hears nothing then of what was read meanwhile', async () => {
    talk.type('bob', `profile|quiet|${UNTIL}`);
    await says('ann', '3|bob|one', 60_000);
    talk.type('bob', `read|ann|${talk.views.last}`);
    expect(await pass(3_600_000)).toEqual([]);
  });

  it('gets a mention that is followed by many other messages', async () => {
    talk.type('ann', 'create|#den');
    talk.all('bob', 'join|#den', `profile|quiet|${UNTIL}`);
    await says('ann', '3|#den|@bob the disk is full', 60_000);
    for (let count = 0; count < 120; count += 1) await says('ann', '3|#den|good night', 1_000);
    expect(await pass(60_000)).toEqual([]);
    await pass(3_600_000);
    // Looking up a room's Activity can take several turns of the event loop.
    await expect
      .poll(() => pass(100), { timeout: 30_000 })
      .toEqual(['bob: ann in #den: @bob the disk is full']);
  });

  it.each([1, 120])('gets a direct message although %i later ones were deleted', async (later) => {
    talk.type('bob', `profile|quiet|${UNTIL}`);
    leaves('bob');
    await says('ann', '3|bob|call me');
    for (let count = 0; count < later; count += 1) {
      await says('ann', '3|bob|oops');
      talk.type('ann', `delete|${talk.views.last}`);
    }
    expect(await pass(3_600_000)).toEqual(['bob: ann in ann: call me']);
  });

  it.each([
    [`profile|quiet|${UNTIL}`, 'profile|quiet|'],
    ['profile|hours|11:00-15:00 UTC', 'profile|hours|'],
  ])('gets what was deferred as soon as %s is ended early', async (start, end) => {
    talk.type('bob', start);
    expect(await says('ann', '3|bob|one', 60_000)).toEqual([]);
    talk.type('bob', end);
    expect(await pass(100)).toEqual(['bob: ann in ann: one']);
    expect(await pass(4 * 3_600_000)).toHaveLength(1);
  });

  it('is notified at once after saying so', async () => {
    talk.all('bob', `profile|quiet|${UNTIL}`);
    expect(talk.type('bob', 'profile|quiet|')).toBe('[you are notified of messages again]');
    expect(await says('ann', '3|bob|one', 60_000)).toEqual(['bob: ann in ann: one']);
  });
});
