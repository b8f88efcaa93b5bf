/*
 * The server sends `PING` after messages, and the client's `PONG` is a receipt for them. Unconfirmed messages
 * are sent again after a reconnect.
 *
 * A PING's token contains `upto-ID`, the last message that it covers. The mailbox holds the direct messages
 * that an account has not received yet.
 */

import { expect, test, vi } from 'vitest';
import { ACK_AFTER_ROOM_LINES } from '../../../src/chat/text/receipts.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

const STEP_MS = 100;
const LINE_EVERY_MS = 500;

/**
 * Sets up ann's IRC client in a room where bob writes two messages a second. `onPongDue` is called with each
 * `PONG` that the client owes. `pass(ms)` runs the simulation for that long.
 */
function busyRoom(onPongDue: (nowMs: number, line: string, client: SimulatedIrcClient) => void): {
  readonly client: SimulatedIrcClient;
  readonly pass: (ms: number) => void;
  /** The highest number of messages that were unconfirmed at one time. */
  readonly peak: { unconfirmed: number };
} {
  const harness = new PipeHarness();
  harness.connect().send('1|ann|secret', 'bye');
  const bob = harness.createUser('bob');
  bob.send('0|bob123', 'create|#tea|open|all');
  const client = new SimulatedIrcClient(harness).logIn('ann');
  const peak = { unconfirmed: 0 };
  let readLength = 0;
  let confirmed = 0;
  let sentCount = 0;
  const pass = (ms: number): void => {
    for (let left = ms; left > 0; left -= STEP_MS) {
      harness.advance(STEP_MS);
      if (harness.nowMs % LINE_EVERY_MS === 0) {
        sentCount += 1;
        bob.send(`3|#tea|line ${sentCount}`);
      }
      client.turn();

      // Report each new PING.
      const newText = client.received.slice(readLength);
      readLength = client.received.length;
      for (const [, token = ''] of newText.matchAll(/^PING :(\S+)\r$/gm))
        onPongDue(harness.nowMs, `PONG ${token}`, client);

      // The messages after the one in the client's last receipt are unconfirmed.
      const [, upTo] = /upto-(\d+)/.exec(client.lastReceipt) ?? [];
      confirmed = Math.max(confirmed, Number(upTo ?? 0));
      const { last } = harness.cluster.machine.conversations();
      if (confirmed > 0) peak.unconfirmed = Math.max(peak.unconfirmed, last - confirmed);
    }
  };

  pass(1_000);
  client.send('JOIN #tea');
  pass(1_000);
  return { client, pass, peak };
}

test('a client that answers PING at once has at most two unconfirmed messages', () => {
  const { pass, peak } = busyRoom((_, line, client) => client.sendReceipt(line));
  peak.unconfirmed = 0;
  pass(60_000);
  expect(peak.unconfirmed).toBeLessThanOrEqual(2);
});

test('receipts do not crowd out the messages of a client that throttles itself, like irssi', () => {
  // irssi sends a burst of five lines, and then one every 2.2 seconds.
  const sentAtMs: number[] = [];
  const queue: { readonly dueMs: number; readonly line: string }[] = [];

  /** Queues a line for the next free slot of the throttle. Returns how long the line has to wait. */
  const enqueueThrottled = (nowMs: number, line: string): number => {
    const nextSlotMs = (sentAtMs.at(-5) ?? Number.NEGATIVE_INFINITY) + 5 * 2_200;
    const dueMs = Math.max(nowMs, nextSlotMs, queue.at(-1)?.dueMs ?? 0);
    sentAtMs.push(dueMs);
    queue.push({ dueMs, line });
    return dueMs - nowMs;
  };

  // The client's PONGs pass through the throttle, and `pass` sends the queued lines as they become due.
  let nowMs = 0;
  const room = busyRoom((at, line, client) => {
    nowMs = at;
    enqueueThrottled(at, line);
    while (queue[0] !== undefined && queue[0].dueMs <= at) client.sendReceipt(queue.shift()?.line ?? '');
  });
  const pass = (ms: number): void => {
    for (let left = ms; left > 0; left -= STEP_MS) {
      room.pass(STEP_MS);
      nowMs += STEP_MS;
      while (queue[0] !== undefined && queue[0].dueMs <= nowMs)
        room.client.sendReceipt(queue.shift()?.line ?? '');
    }
  };

  // Give the server a minute to notice the throttle, and measure only afterwards.
  pass(60_000);
  room.peak.unconfirmed = 0;
  const delaysMs: number[] = [];
  // The user types ten messages. Each must wait for at most one slot of the throttle.
  for (let sentence = 0; sentence < 10; sentence += 1) {
    pass(11_300);
    delaysMs.push(enqueueThrottled(nowMs, 'PRIVMSG #tea :hear me'));
  }

  expect(Math.max(...delaysMs)).toBeLessThanOrEqual(2_200);
  // The server still asks for a receipt every 3 seconds. The bound is 6 seconds of bob's messages.
  expect(room.peak.unconfirmed).toBeLessThanOrEqual(12);
});

/**
 * Puts these texts from bob into ann's mailbox, and logs her in with an IRC client that has this capability.
 * `unreceived()` counts the messages that are left in the mailbox, and `answerPing()` confirms the last PING.
 */
function withMailbox(capability: string, texts: readonly string[]) {
  const harness = new PipeHarness({ commandBurst: 100_000 }, { mailboxMessages: 100_000 });
  harness.connect().send('1|ann|secret', 'bye');
  const bob = harness.createUser('bob');
  bob.send(...texts.map((text) => `3|ann|${text}`));
  const client = new SimulatedIrcClient(harness);
  client.send(`CAP REQ ${capability}`);
  const pass = (ms: number): void => {
    for (let left = ms; left > 0; left -= STEP_MS) {
      harness.advance(STEP_MS);
      client.turn();
    }
  };
  client.logIn('ann');
  pass(1_000);
  return {
    harness,
    client,
    bob,
    pass,
    unreceived: () => harness.cluster.machine.conversations().unreceived(client.session.account).length,
    answerPing: () => {
      client.sendReceipt(`PONG ${[...client.received.matchAll(/^PING :?(\S+)\r$/gm)].at(-1)?.[1]}`);
      pass(500);
    },
  };
}

test('a direct message to a client with chathistory counts as received only when the client confirms it', () => {
  const { client, bob, pass, unreceived, answerPing } = withMailbox('draft/chathistory', ['old']);
  // The server leaves it to this client to fetch the message, and fetching does not empty the mailbox.
  expect([client.received.includes('old'), unreceived()]).toEqual([false, 1]);
  client.send('CHATHISTORY LATEST bob * 10');
  pass(1_000);
  expect([client.received.includes('old'), unreceived()]).toEqual([true, 1]);
  answerPing();
  expect(unreceived()).toBe(0);

  // A live message also stays in the mailbox until it is confirmed.
  bob.send('3|ann|new');
  pass(1_000);
  expect(unreceived()).toBe(1);
  answerPing();
  expect(unreceived()).toBe(0);
});

test('a client with chathistory is sent the mailbox if it does not fetch it', () => {
  const { client, pass, unreceived, answerPing } = withMailbox('draft/chathistory', ['old']);
  // The server waits 10 seconds for the client to fetch it.
  pass(11_000);
  expect(client.received).toMatch(/PRIVMSG ann :?old/);
  answerPing();
  expect(unreceived()).toBe(0);
});

test('the limit on missed lines does not apply to the mailbox', () => {
  // At most 5,000 missed lines are replayed from the history.
  const texts = Array.from({ length: 5_100 }, (_, at) => `m${at}`);
  const { client } = withMailbox('batch', texts);
  expect(Array.from(client.received.matchAll(/PRIVMSG ann :?(m\d+)/g), ([, text]) => text)).toEqual(texts);
});

/** Puts ann's IRC client into #tea. `write` has bob post, and returns the number of acknowledgements. */
function inRoom(capability: string) {
  const chat = withMailbox(capability, []);
  const { client, bob, harness, pass, answerPing } = chat;
  bob.send('create|#tea|open|all');
  client.send('JOIN #tea');
  pass(4_000);
  answerPing();

  const write = (lines: number): number => {
    const submit = vi.spyOn(harness.n1.service.submissions, 'submit').mockClear();
    for (let line = 0; line < lines; line += 1) {
      bob.send('3|#tea|hello');
      pass(500);
      answerPing();
    }
    return submit.mock.calls.filter(([{ body }]) => body.kind === 'acknowledge').length;
  };
  return { ...chat, write };
}

test('a client with chathistory acknowledges the lines of rooms rarely', () => {
  expect(inRoom('draft/chathistory').write(ACK_AFTER_ROOM_LINES)).toBe(1);
});

test('a client without chathistory acknowledges each line of a room, because it would show it again', () => {
  expect(inRoom('batch').write(3)).toBe(3);
});

test.each([
  ['quits', (client: SimulatedIrcClient) => client.send('QUIT')],
  ['turns chathistory off', (client: SimulatedIrcClient) => client.send('CAP REQ -draft/chathistory')],
])('postponed lines are not sent to the next client of the account if the first one %s', (_, act) => {
  const { client, harness, pass, write } = inRoom('draft/chathistory');
  expect(write(3)).toBe(0);
  act(client);
  pass(500);
  client.crashNode();

  const next = new SimulatedIrcClient(harness).logIn('ann');
  for (let turn = 0; turn < 10; turn += 1) next.turn();
  expect(next.received).toMatch(/JOIN :?#tea/);
  expect(next.received).not.toContain('hello');
});
