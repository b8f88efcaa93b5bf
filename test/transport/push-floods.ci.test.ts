/*
 * `PushNotices` during floods. The room #big has the members `m0`, `m1` and so on, with two browsers each,
 * and the senders `f0`, `f1` and so on. Ann, Bob and Cleo are not in it. The push services are stand-ins that
 * respond when the test lets them.
 *
 * Notifications wait in a queue, whose `meter` has its size and its bound in bytes. An offline user is
 * notified at once, and an online user only if the message is still unread after 30 seconds.
 *
 * `push|url|keys` subscribes a browser.
 *
 * `chat.type(name, line)` runs a line of the pipe protocol as that user.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { messageId } from '../../src/chat/ids.ts';
import { PushNotices, type SendOutcome } from '../../src/transport/push-notices.ts';
import { TypingUsers } from '../chat/conversations/typing-users.ts';

/** The well-formed public key and authentication secret of a browser. */
const KEYS = `BA${'k'.repeat(85)}|${'a'.repeat(22)}`;
const WALL_MS = Date.UTC(2026, 0, 31, 12);
const MEMBERS = Array.from({ length: 50 }, (_, index) => `m${index}`);
const FLOODERS = Array.from({ length: 40 }, (_, index) => `f${index}`);
/** A bound that 250 messages exceed. */
const SMALL_BOUND = 100_000;

class Flood {
  readonly chat = new TypingUsers('ann', 'bob', 'cleo', ...FLOODERS, ...MEMBERS);
  readonly warnings: string[] = [];
  /** The notifications that reached a service, as `account: text`. */
  readonly requests: string[] = [];
  /** The response for the members' browsers. With `never`, their requests hang. */
  membersGet: SendOutcome | 'never' = 'never';
  nowMs = 0;
  peakBytes = 0;
  readonly notices: PushNotices;

  /**
   * Sets up the chat, with the members of #big online or offline. Bob is offline, and Cleo is online. Their
   * browsers use the push service `service`, which by default is also that of the members.
   */
  constructor(members: 'online' | 'offline', limitBytes?: number, service = 'push.example') {
    this.notices = new PushNotices({
      views: this.chat.chat.machine,
      sender: {
        send: (_, { account, text }) => {
          this.requests.push(`${account}: ${text}`);
          const outcome = MEMBERS.includes(account) ? this.membersGet : ({ kind: 'sent' } as const);
          return outcome === 'never' ? new Promise(() => undefined) : Promise.resolve(outcome);
        },
      },
      submit: (body) => this.chat.asNode(body),
      warn: (why) => this.warnings.push(why),
      nowMs: () => this.nowMs,
      wallTimeMs: () => WALL_MS + this.nowMs,
      ...(limitBytes !== undefined && { limitBytes }),
    });

    const { chat } = this;
    chat.asOperator({ kind: 'push', push: 'on', contact: '' });
    chat.type('f0', 'create|#big');
    for (const name of [...FLOODERS, ...MEMBERS]) chat.type(name, 'join|#big');

    for (const name of MEMBERS)
      for (const browser of [1, 2]) chat.type(name, `push|https://push.example/${name}/${browser}|${KEYS}`);
    for (const name of ['bob', 'cleo']) chat.type(name, `push|https://${service}/${name}|${KEYS}`);

    const offline = members === 'online' ? ['bob'] : ['bob', ...MEMBERS];
    for (const name of offline) chat.do(name, { kind: 'logout' });
    this.notices.poll();
  }

  send(name: string, to: string, text: string): void {
    this.chat.type(name, `3|${to}|${text}`);
    this.onMessage();
  }

  /** Tells `PushNotices` of the chat's newest message. */
  onMessage(): void {
    this.notices.onMessage(messageId(this.chat.views.last));
    this.peakBytes = Math.max(this.peakBytes, this.notices.meter.bytes);
  }

  /** Advances time, polls, and lets a fixed number of turns of the event loop pass. */
  async advance(ms: number, turns = 10): Promise<void> {
    this.nowMs += ms;
    this.notices.poll();
    for (let turn = 0; turn < turns; turn += 1) {
      await nextTurn();
      this.peakBytes = Math.max(this.peakBytes, this.notices.meter.bytes);
    }
  }

  /** Runs `step` 250 times. Ann writes to Cleo before, and to Bob afterwards. Both must be notified. */
  async expectOthersNotified(step: (count: number) => void): Promise<void> {
    this.send('ann', 'cleo', 'before');
    for (let count = 0; count < 250; count += 1) {
      step(count);
      await this.advance(10, 1);
    }

    this.send('ann', 'bob', 'after');
    await this.advance(100);
    expect(this.requests).toContain('bob: after');
    await this.advance(30_000);
    expect(this.requests).toContain('cleo: before');
    expect(this.peakBytes).toBeLessThanOrEqual(this.notices.meter.limitBytes);
  }
}

const DROPPED_OF_F0 = 'the queue is full, so the oldest ones of f0 were dropped';

describe('PushNotices during a flood', () => {
  it('drops nothing for hundreds of plain messages to online members', async () => {
    const flood = new Flood('online');
    await flood.expectOthersNotified(() => flood.send('f0', '#big', 'hello'));
    expect(flood.warnings).toEqual([]);
  });

  it.each<[string, Flood['membersGet']]>([
    ['hang', 'never'],
    ['succeed', { kind: 'sent' }],
    ['are retried', { kind: 'later', afterMs: 1_000 }],
  ])("notifies others while one sender's requests %s, and logs one warning", async (_, outcome) => {
    const flood = new Flood('offline', SMALL_BOUND);
    flood.membersGet = outcome;
    await flood.expectOthersNotified(() => flood.send('f0', '#big', '@all'));
    expect(flood.warnings).toEqual([DROPPED_OF_F0]);
  });

  it('notifies others while many senders fill one room', async () => {
    const flood = new Flood('offline', SMALL_BOUND);
    await flood.expectOthersNotified((count) =>
      flood.send(FLOODERS[count % FLOODERS.length]!, '#big', '@all'),
    );
  });

  it('notifies others while one sender writes in many conversations', async () => {
    const flood = new Flood('offline', SMALL_BOUND);
    await flood.expectOthersNotified((count) => {
      for (const text of ['hello', 'again']) flood.send('f0', MEMBERS[count % MEMBERS.length]!, text);
    });
    expect(flood.warnings).toEqual([DROPPED_OF_F0]);
  });

  it('notifies through another service while many senders fill a service that hangs', async () => {
    // At this bound, each of the 40 flooders holds more than Ann with her two conversations.
    const flood = new Flood('offline', 250_000, 'other.example');
    await flood.expectOthersNotified((count) =>
      flood.send(FLOODERS[count % FLOODERS.length]!, MEMBERS[count % FLOODERS.length]!, 'hi'),
    );
    expect(flood.notices.meter.dropped).toBeGreaterThan(0);
  });

  it('counts webhooks against their creator', async () => {
    const flood = new Flood('offline', SMALL_BOUND);
    const { chat } = flood;
    for (let hook = 0; hook < 5; hook += 1) chat.type('f0', `hook|#big|h${hook}|the-code-of-webhook-${hook}`);
    await flood.expectOthersNotified((count) => {
      chat.asNode({ kind: 'post', key: `the-code-of-webhook-${count % 5}`, text: '@all' });
      flood.onMessage();
    });
    expect(flood.warnings).toEqual([DROPPED_OF_F0]);
  });

  it('keeps a deferred notification while a flood is deferred for others', async () => {
    const flood = new Flood('online', SMALL_BOUND);

    const until = new Date(WALL_MS + 3_600_000).toISOString();
    // Quiet time defers the notifications of all these users for an hour.
    for (const name of ['cleo', ...MEMBERS]) flood.chat.type(name, `profile|quiet|${until}`);
    flood.send('ann', 'cleo', 'good night');

    for (let count = 0; count < 40; count += 1) {
      flood.send('f0', '#big', '@all');
      await flood.advance(30_000, 20);
    }

    await flood.advance(3_600_000, 30);
    expect(flood.requests).toContain('cleo: good night');
    expect(flood.warnings[0]).toBe(DROPPED_OF_F0);
    expect(flood.peakBytes).toBeLessThanOrEqual(SMALL_BOUND);
  });

  it('sends every notification of a burst that fits, and then holds no memory', async () => {
    const flood = new Flood('offline');
    flood.membersGet = { kind: 'sent' };

    for (let count = 0; count < 40; count += 1) flood.send('f0', '#big', `@all ${count}`);

    await flood.advance(100, 2_000);
    // Each of the 40 messages goes to both browsers of each member.
    expect(flood.requests).toHaveLength(40 * 2 * MEMBERS.length);
    expect(flood.notices.meter.bytes).toBe(0);
  });

  it('gives up a backlog after ten minutes, and logs how often', async () => {
    const flood = new Flood('offline');
    flood.membersGet = { kind: 'sent' };
    for (let count = 0; count < 40; count += 1) flood.send('f0', '#big', '@all');

    // One turn of the event loop sends only a part, and the rest then waits for over ten minutes.
    await flood.advance(100, 1);
    await flood.advance(600_001, 50);
    expect(flood.notices.meter.bytes).toBe(0);

    // Repeated warnings are summed up in one line every ten minutes.
    await flood.advance(600_000);
    const why = 'it was given up after ten minutes in the queue (sender: f0)';
    expect(flood.warnings).toEqual([why, expect.stringMatching(/the last of \d+ such warnings/)]);
  });

  it('frees everything when an operator turns push off', async () => {
    const flood = new Flood('offline');
    for (let count = 0; count < 40; count += 1) flood.send('f0', '#big', '@all');
    await flood.advance(100);

    flood.chat.asOperator({ kind: 'push', push: 'off', contact: '' });
    await flood.advance(100);
    expect(flood.notices.meter.bytes).toBe(0);
  });
});
