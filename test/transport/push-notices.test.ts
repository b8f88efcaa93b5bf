/*
 * `PushNotices` decides who gets a push notification for a message, and when. Sent notifications are recorded
 * as `recipient: sender in conversation: text`.
 *
 * In a direct conversation, the conversation is named after the sender, as in `bob: ann in ann: hi`.
 * `chat.type(name, line)` runs a line of the chat's protocol as that user. Each user starts online, with one
 * push subscription.
 *
 * `chat.views.last` is the ID of the newest message. `notify|conversation|all` or `none` chooses a user's
 * notifications there. `profile|quiet|TIME` and `profile|hours|RANGE` set quiet time, which defers them.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import { messageId } from '../../src/chat/ids.ts';
import type { PushNotice } from '../../src/chat/views/integration-views.ts';
import { PushNotices, type SendOutcome } from '../../src/transport/push-notices.ts';
import type { ExternalCommand } from '../../src/transport/pipe/submissions.ts';
import { TypingUsers } from '../chat/conversations/typing-users.ts';

/** A well-formed public key of a browser. `AUTH` is its authentication secret. */
const KEY = `BA${'k'.repeat(85)}`;
const AUTH = 'a'.repeat(22);
const WALL_MS = Date.UTC(2026, 0, 31, 12);

let chat: TypingUsers;
let nowMs: number;
let notifications: string[];
let commands: ExternalCommand[];
let warnings: string[];
let nextSendResults: SendOutcome[];
let notices: PushNotices;

beforeEach(() => {
  [nowMs, notifications, commands, warnings, nextSendResults] = [0, [], [], [], []];
  chat = new TypingUsers('ann', 'bob', 'cleo');
  chat.asOperator({ kind: 'push', push: 'on', contact: '' });
  for (const name of ['ann', 'bob', 'cleo'])
    chat.type(name, `push|https://push.example/${name}|${KEY}|${AUTH}`);
  notices = new PushNotices({
    views: chat.chat.machine,
    sender: {
      send: async ({ address }, { from, conversation, text }: PushNotice) => {
        notifications.push(`${address.split('/').at(-1)}: ${from} in ${conversation}: ${text}`);
        return nextSendResults.shift() ?? { kind: 'sent' };
      },
    },
    submit: (body) => {
      commands.push(body);
      chat.asNode(body);
    },
    warn: (why) => warnings.push(why),
    nowMs: () => nowMs,
    wallTimeMs: () => WALL_MS + nowMs,
  });
  notices.poll();
});

/**
 * Runs a protocol line as this user, passes the new message to `PushNotices`, and advances time by `ms`.
 * Returns all notifications sent so far.
 */
async function sendLine(
  name: string,
  line: string,
  ms = 0,
  beforeAdvancing?: () => void,
): Promise<readonly string[]> {
  chat.type(name, line);
  notices.onMessage(messageId(chat.views.last));
  beforeAdvancing?.();
  return advance(ms);
}

async function advance(ms: number): Promise<readonly string[]> {
  nowMs += ms;
  notices.poll();
  await new Promise((resolve) => {
    setImmediate(resolve);
  });
  return notifications;
}

const logOut = (name: string): void => void chat.chat.do(chat.connectionOf(name), { kind: 'logout' });

describe('PushNotices for an offline user', () => {
  it('notifies of a direct message at once, and only once', async () => {
    logOut('bob');
    expect(await sendLine('ann', '3|bob|hi')).toEqual(['bob: ann in ann: hi']);
    expect(await advance(60_000)).toHaveLength(1);
  });

  it('notifies of replies in threads that the user wrote in, unless they replied since', async () => {
    for (const name of ['ann', 'bob', 'cleo']) chat.type(name, name === 'ann' ? 'create|#tea' : 'join|#tea');
    chat.type('ann', '3|#tea|who?');
    const first = chat.views.last;
    chat.type('bob', `reply|${first}|me`);
    // bob is online, so his notification waits. His next reply cancels it.
    expect(await sendLine('ann', `reply|${first}|thanks`)).toEqual([]);
    chat.type('bob', `reply|${first}|welcome`);
    expect(await advance(60_000)).toEqual([]);

    logOut('bob');
    expect(await sendLine('ann', `reply|${first}|bring it`)).toEqual(['bob: ann in #tea: bring it']);
    // Cleo never wrote in the thread, so she is not notified.
    expect(await advance(60_000)).toHaveLength(1);
  });

  it('shows the name of a file instead of its URL', async () => {
    logOut('bob');
    const address = `/files/${'0a'.repeat(16)}/cat.jpg?bytes=10&type=image/jpeg`;
    await sendLine('ann', `3|bob|${address}`);
    expect(await sendLine('ann', `3|bob|my cat ${address}`)).toEqual([
      'bob: ann in ann: cat.jpg',
      'bob: ann in ann: my cat (cat.jpg)',
    ]);
  });

  it('notifies of mentions in a room, and of every message if the user chose "all"', async () => {
    chat.type('ann', 'create|#den');
    for (const name of ['bob', 'cleo']) {
      chat.type(name, 'join|#den');
      if (name === 'cleo') chat.type(name, 'notify|#den|all');
      logOut(name);
    }
    expect(await sendLine('ann', '3|#den|tea?')).toEqual(['cleo: ann in #den: tea?']);
    // The list still includes the notification of the first message.
    expect((await sendLine('ann', '3|#den|@bob?')).toSorted()).toEqual([
      'bob: ann in #den: @bob?',
      'cleo: ann in #den: @bob?',
      'cleo: ann in #den: tea?',
    ]);
  });

  it("includes a user who joins and subscribes after the room's first notification", async () => {
    chat.type('ann', 'create|#den');
    chat.type('bob', 'join|#den');
    chat.type('cleo', 'unpush|https://push.example/cleo');
    logOut('bob');
    expect(await sendLine('ann', '3|#den|@all 1')).toEqual(['bob: ann in #den: @all 1']);
    chat.type('cleo', 'join|#den');
    chat.type('cleo', `push|https://push.example/cleo|${KEY}|${AUTH}`);
    logOut('cleo');
    expect((await sendLine('ann', '3|#den|@all 2')).slice(1).toSorted()).toEqual([
      'bob: ann in #den: @all 2',
      'cleo: ann in #den: @all 2',
    ]);
  });

  it('does not notify of muted conversations, or of room messages by blocked users', async () => {
    chat.type('ann', 'create|#den');
    chat.type('bob', 'join|#den');
    chat.type('bob', 'notify|#den|all');
    chat.type('bob', 'block|ann');
    chat.type('cleo', '3|bob|before');
    chat.type('bob', 'notify|cleo|none');
    logOut('bob');
    expect(await sendLine('ann', '3|#den|@bob')).toEqual([]);
    expect(await sendLine('cleo', '3|bob|hi')).toEqual([]);
  });
});

describe('PushNotices for an online user', () => {
  it('notifies of a message that is still unread after 30 seconds', async () => {
    expect(await sendLine('ann', '3|bob|hi', 29_999)).toEqual([]);
    expect(await advance(1)).toEqual(['bob: ann in ann: hi']);
  });

  it.each([
    ['read', () => chat.type('bob', `read|ann|${chat.views.last}`)],
    ['answered', () => chat.type('bob', '3|ann|yes')],
    ['deleted', () => chat.type('ann', `delete|${chat.views.last}`)],
    ['muted', () => chat.type('bob', 'notify|ann|none')],
  ])('does not notify if the message was %s meanwhile', async (_, act) => {
    expect(await sendLine('ann', '3|bob|hi', 30_000, act)).toEqual([]);
  });
});

describe('PushNotices delivery', () => {
  it("creates the cluster's signing key once, and removes expired subscriptions", async () => {
    // The first poll, in `beforeEach`, has submitted the key.
    expect(commands.map(({ kind }) => kind)).toEqual(['sign-push']);
    logOut('bob');

    // The service reports bob's subscription as expired, so the second message adds no notification.
    nextSendResults.push({ kind: 'gone' });
    await sendLine('ann', '3|bob|hi');
    expect(commands.at(-1)).toEqual({ kind: 'end-push', address: 'https://push.example/bob' });
    expect(await sendLine('ann', '3|bob|still there?')).toHaveLength(1);
  });

  it('submits the signing key again if it was not stored', async () => {
    const fresh = new TypingUsers('ann');
    fresh.asOperator({ kind: 'push', push: 'on', contact: '' });
    const offered: string[] = [];
    const unsavedKeyNotices = new PushNotices({
      views: fresh.chat.machine,
      sender: { send: () => Promise.reject(new Error('nobody is told')) },
      submit: ({ kind }) => offered.push(kind),
      warn: () => undefined,
      nowMs: () => nowMs,
      wallTimeMs: () => WALL_MS + nowMs,
    });
    // The key is submitted again after 10 seconds, so the second poll submits nothing.
    for (const ms of [0, 1_000, 60_000]) {
      nowMs += ms;
      unsavedKeyNotices.poll();
    }
    expect(offered).toEqual(['sign-push', 'sign-push']);
  });

  it('retries after the delay that the push service requests', async () => {
    logOut('bob');
    nextSendResults.push({ kind: 'later', afterMs: 20_000 });
    expect(await sendLine('ann', '3|bob|hi')).toHaveLength(1);
    expect(await advance(19_999)).toHaveLength(1);
    expect(await advance(1)).toHaveLength(2);
  });

  it('logs that a service is unreachable, and retries', async () => {
    logOut('bob');
    nextSendResults.push({ kind: 'later', afterMs: 60_000, why: 'no route' });
    await sendLine('ann', '3|bob|hi');
    expect(warnings).toEqual(['no route']);
    expect(await advance(60_000)).toHaveLength(2);
  });

  it('gives up after ten minutes, and throttles warnings about lost notifications', async () => {
    logOut('bob');
    nextSendResults.push(
      { kind: 'later', afterMs: 600_001 },
      { kind: 'lost', why: 'no way' },
      { kind: 'lost', why: 'no' },
    );
    await sendLine('ann', '3|bob|1');
    expect(await advance(700_000)).toHaveLength(1);

    // The next two notifications are lost. The second warning is held back for ten minutes.
    await sendLine('ann', '3|bob|2');
    await sendLine('ann', '3|bob|3');
    expect(warnings).toEqual([
      'it was given up, because https://push.example does not accept it within ten minutes',
      'no way',
    ]);
    await advance(600_000);
    expect(warnings.slice(2)).toEqual(['no']);
  });

  it('notifies only once of a message whose command is repeated', async () => {
    logOut('bob');
    await sendLine('ann', '3|bob|hi');
    notices.onMessage(messageId(chat.views.last));
    await advance(100);
    expect(await advance(100)).toHaveLength(1);
  });

  it('sends nothing once an operator has turned push off', async () => {
    logOut('bob');
    chat.asOperator({ kind: 'push', push: 'off', contact: '' });
    expect(await sendLine('ann', '3|bob|hi')).toEqual([]);
  });
});

describe('PushNotices during quiet time', () => {
  const UNTIL = new Date(WALL_MS + 3_600_000).toISOString();

  it('sends the last unread message of each conversation when quiet time ends', async () => {
    expect(chat.type('bob', `profile|quiet|${UNTIL}`)).toBe(`[you are notified of nothing until ${UNTIL}]`);
    for (const text of ['one', 'two']) expect(await sendLine('ann', `3|bob|${text}`, 60_000)).toEqual([]);
    expect(await sendLine('cleo', '3|bob|hi', 60_000)).toEqual([]);
    await advance(3_600_000);
    expect(notifications.toSorted()).toEqual(['bob: ann in ann: two', 'bob: cleo in cleo: hi']);
  });

  it('does not notify of messages that were read meanwhile', async () => {
    chat.type('bob', `profile|quiet|${UNTIL}`);
    await sendLine('ann', '3|bob|one', 60_000);
    chat.type('bob', `read|ann|${chat.views.last}`);
    expect(await advance(3_600_000)).toEqual([]);
  });

  it('notifies of a mention that is followed by many other messages', async () => {
    chat.type('ann', 'create|#den');
    chat.typeAll('bob', 'join|#den', `profile|quiet|${UNTIL}`);
    await sendLine('ann', '3|#den|@bob the disk is full', 60_000);
    for (let count = 0; count < 120; count += 1) await sendLine('ann', '3|#den|good night', 1_000);
    expect(await advance(60_000)).toEqual([]);
    await advance(3_600_000);
    // Looking up a room's Activity can take several turns of the event loop.
    await expect
      .poll(() => advance(100), { timeout: 30_000 })
      .toEqual(['bob: ann in #den: @bob the disk is full']);
  });

  it.each([1, 120])('notifies of a direct message even if %i later ones were deleted', async (laterCount) => {
    chat.type('bob', `profile|quiet|${UNTIL}`);
    logOut('bob');
    await sendLine('ann', '3|bob|call me');
    for (let count = 0; count < laterCount; count += 1) {
      await sendLine('ann', '3|bob|oops');
      chat.type('ann', `delete|${chat.views.last}`);
    }
    expect(await advance(3_600_000)).toEqual(['bob: ann in ann: call me']);
  });

  it.each([
    [`profile|quiet|${UNTIL}`, 'profile|quiet|'],
    ['profile|hours|11:00-15:00 UTC', 'profile|hours|'],
  ])('sends deferred notifications as soon as %s is ended early', async (start, end) => {
    chat.type('bob', start);
    expect(await sendLine('ann', '3|bob|one', 60_000)).toEqual([]);
    chat.type('bob', end);
    expect(await advance(100)).toEqual(['bob: ann in ann: one']);
    expect(await advance(4 * 3_600_000)).toHaveLength(1);
  });

  it('notifies again after the user ends quiet time', async () => {
    chat.typeAll('bob', `profile|quiet|${UNTIL}`);
    expect(chat.type('bob', 'profile|quiet|')).toBe('[you are notified of messages again]');
    expect(await sendLine('ann', '3|bob|one', 60_000)).toEqual(['bob: ann in ann: one']);
  });
});
