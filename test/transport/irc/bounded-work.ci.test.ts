/*
 * One IRC client must not be able to stall a node or fill its memory. Work is measured in reads of the chat
 * state and in characters sent, not in time.
 *
 * `session.work(1)` does a single step.
 *
 * `session.isBusyWith(side)` is true while the session has buffered so much input from that side, the
 * `client` or the `chat`, that a real server would stop reading from it.
 */

import { afterEach, beforeAll, expect, test, vi } from 'vitest';
import { workDone } from '../../../src/base/work.ts';
import { budgets } from '../../../src/chat/state/budgets.ts';
import type { ChatViews } from '../../../src/chat/views/chat-views.ts';
import type { ConversationViews } from '../../../src/chat/views/conversation-views.ts';
import { toIrc } from '../../../src/transport/irc/irc-line.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';
import { IS_DEEP } from '../../support/test-depth.ts';

const PEOPLE = 300;
const ROOMS = 200;
const SPAMMED_FOR_MS = 10_000;
/** Averages over a test, including the initial burst that the rate limit allows. */
const MAX_READS_PER_SECOND = 20_000;
const MAX_CHARACTERS_PER_SECOND = 1_000_000;
/** Texts that are expensive to split into IRC lines, each about as long as one command allows. */
const WORST_TEXTS = [
  'x'.repeat(8_000),
  'x '.repeat(4_000),
  'a\n'.repeat(2_600),
  '\n'.repeat(4_000),
  `a${'\u0301'.repeat(3_900)}`,
  `a${'\u0301'.repeat(300)}`.repeat(13),
  '🇩🇪'.repeat(900),
  '👩‍👩‍👧‍👦'.repeat(300),
  '\u200b'.repeat(2_600),
  '/files/'.repeat(1_000),
  'http://['.repeat(900),
  `/me ${'é '.repeat(2_600)}`,
];

/** Counts reads of the chat state: one for each call of a view, and one for each item that it returns. */
const stateReads = { count: 0 };

/** Wraps an object so that every call of its methods is counted in `stateReads`. */
const withCountedCalls = <Views extends object>(views: Views): Views =>
  new Proxy(views, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name, target);
      if (typeof value !== 'function') return value;
      return (...args: readonly unknown[]): unknown => {
        const answer: unknown = Reflect.apply(value, target, args);
        // A view returns its items as an array, or as the `lines` of a page.
        const items = Array.isArray(answer)
          ? answer
          : (answer as { lines?: readonly unknown[] } | null)?.lines;
        stateReads.count += 1 + (items?.length ?? 0);
        return answer;
      };
    },
  });

/** Counts the calls of the chat's views, and of the further views that its method `conversations` returns. */
function withReadCounting(chat: ChatViews): ChatViews {
  // `conversations()` keeps returning one object until the views are replaced, and so must the wrapper.
  let last: { readonly source: ConversationViews; readonly counted: ConversationViews } | null = null;
  return new Proxy(withCountedCalls(chat), {
    get(target, name) {
      if (name !== 'conversations') return Reflect.get(target, name, target);
      return () => {
        const views = chat.conversations();
        if (views === null) return null;
        if (last?.source !== views) last = { source: views, counted: withCountedCalls(views) };
        return last.counted;
      };
    },
  });
}

let harness: PipeHarness;
let ann: SimulatedIrcClient;
beforeAll(() => {
  // A chat with 300 members in #tea, 200 more rooms, and 100 of the worst texts in the history of #tea.
  harness = new PipeHarness({}, { clientsPerAccount: 100 });
  harness.connect().send('1|ann|secret', 'bye');
  const bob = harness.createUser('bob');
  bob.send('0|bob123', 'create|#tea|open|all');
  for (let index = 0; index < PEOPLE; index += 1) {
    const name = `p${index}`;
    harness
      .createUser(name)
      .send(`0|${name}123`, 'join|#tea', ...(index < ROOMS ? [`create|#r${index}|open|all`] : []));
  }

  ann = logInAnn();
  ann.send('JOIN #tea');
  settle(ann);
  for (let index = 0; index < 100; index += 1)
    bob.send(`3|#tea|${(WORST_TEXTS[index % WORST_TEXTS.length] ?? '').replaceAll('\n', '\\n')}`);
  settle(ann);
});

function logInAnn(): SimulatedIrcClient {
  const client = new SimulatedIrcClient(harness, harness.n1, withReadCounting(harness.cluster.machine));
  client.send(
    'CAP REQ :labeled-response batch message-tags echo-message server-time account-tag draft/chathistory',
  );
  client.logIn('ann');
  settle(client);
  return client;
}

/** Simulates 20 seconds, in which the client does its pending work. */
function settle(client: SimulatedIrcClient): void {
  for (let turns = 0; turns < 20; turns += 1) {
    harness.advance(1_000);
    client.turn();
  }
}

afterEach(() => vi.restoreAllMocks());

const commaList = (word: (index: number) => string): string =>
  Array.from({ length: 90 }, (_, index) => word(index)).join(',');

/** The commands with the longest replies or the longest parameter lists. */
const WORST_COMMANDS: Readonly<Record<string, string>> = {
  'the newest messages': 'CHATHISTORY LATEST #tea * 100',
  'labelled messages from a time on': '@label=1 CHATHISTORY AFTER #tea timestamp=2020-01-01T00:00:00Z 100',
  'all conversations':
    'CHATHISTORY TARGETS timestamp=2020-01-01T00:00:00Z timestamp=2030-01-01T00:00:00Z 100',
  'the names in a room, 100 times': `NAMES ${'#tea,'.repeat(100)}`,
  'members of a room': '@label=2 WHO #tea',
  'all users by a mask': `WHO ${'*p'.repeat(240)}`,
  'rooms by many masks': `LIST ${'*a,'.repeat(160)}`,
  'one person': 'WHOIS bob',
  'many people': `ISON ${'bob '.repeat(120)}`,
  'many people to watch': `MONITOR + ${commaList((index) => `p${index}`)}`,
  'rooms to join and to leave': `JOIN ${commaList((index) => `#r${index}`)}\r\nJOIN 0`,
  'people to remove': `KICK #tea ${commaList(() => 'bob')}`,
  'ranks to give': `MODE #tea ${'+o'.repeat(200)} bob`,
  'a topic and its setter': 'TOPIC #tea',
  'user counts': 'LUSERS',
  invitations: 'INVITE',
};

/** CI runs every sixth command, and a deep run all of them. */
const selectedCommands = Object.keys(WORST_COMMANDS).filter((_, index) => IS_DEEP || index % 6 === 0);

test.each(selectedCommands)(
  'flooding with requests for %s is rate-limited and handled in short steps',
  (label) => {
    const client = logInAnn();
    client.send('JOIN #tea');
    settle(client);

    const before = client.received.length;
    const peak = { reads: 0, characters: 0 };
    let totalReads = 0;
    for (let ms = 0; ms < SPAMMED_FOR_MS; ms += 100) {
      // Send the command until the session stops reading. Then measure each single step of its work.
      while (!client.session.isBusyWith('client')) client.send(WORST_COMMANDS[label] ?? '');
      while (client.session.hasWork) {
        const lengthBefore = client.received.length;
        stateReads.count = 0;
        client.session.work(1);
        peak.reads = Math.max(peak.reads, stateReads.count);
        peak.characters = Math.max(peak.characters, client.received.length - lengthBefore);
        totalReads += stateReads.count;
      }
      harness.advance(100);
      client.deliver();
    }

    client.disconnect();

    // Enough for the longest list in the chat, or a profile and a membership for each name that fits a line.
    expect(peak.reads).toBeLessThanOrEqual(2 * PEOPLE);
    // Enough for the longest chat message, split into IRC lines.
    expect(peak.characters).toBeLessThan(32_000);

    expect(totalReads).toBeLessThan((SPAMMED_FOR_MS / 1_000) * MAX_READS_PER_SECOND);
    expect(client.received.length - before).toBeLessThan(
      (SPAMMED_FOR_MS / 1_000) * MAX_CHARACTERS_PER_SECOND,
    );
  },
);

test("JOIN searches long messages for the topic's setter in short steps", () => {
  const room = '#old-topic';
  // bob sets the topic, and then writes 150 long messages, which the search has to pass.
  const messages = Array.from({ length: 150 }, () => `3|${room}|${'x'.repeat(8_000)}`);
  harness.connect().send('0|bob123', `create|${room}|open|all`, `topic|${room}|tea`, ...messages);
  const client = logInAnn();
  client.send(`JOIN ${room}`);

  // `workDone` counts units of work, and a step should yield after `budgets.turn` of them.
  let mostUnits = 0;
  for (let turns = 0; turns < 20; turns += 1) {
    while (client.session.hasWork) {
      const before = workDone();
      client.session.work(1);
      mostUnits = Math.max(mostUnits, workDone() - before);
    }
    harness.advance(1_000);
    client.deliver();
  }
  client.disconnect();

  // The reply 333 names the setter of the topic.
  expect(client.received).toContain(` 333 ann ${room} bob `);
  expect(mostUnits).toBeLessThan(3 * budgets.turn);
});

test('output and memory stay bounded for a client that stops reading', () => {
  const client = logInAnn();
  client.stopReading();
  const before = client.received.length;
  const bob = harness.createUser('bob2');
  bob.send('0|bob2123', 'join|#tea');

  // The client's requests and bob's messages both cause output. Each side sends only while the session would
  // still read from it. bob's messages reach the session from the side of the chat.
  for (let round = 0; round < 50; round += 1) {
    if (!client.session.isBusyWith('client'))
      client.send('CHATHISTORY LATEST #tea * 100', ...Array<string>(50).fill('PING x'));
    if (!client.session.isBusyWith('chat')) {
      bob.send(`3|#tea|${'y'.repeat(8_000)}`);
      client.turn();
    }
    harness.advance(1_000);
  }

  // Both bounds are far below what was on offer: up to 50 messages of 8,000 characters from bob alone.
  expect(client.received.length - before).toBeLessThan(60_000);
  expect(client.session.heldBytes).toBeLessThan(100_000);
  expect(client.session.hasWork).toBe(false);
});

test.each(WORST_TEXTS.map((text) => [text.slice(0, 8), text]))(
  'toIrc splits a text like %j into few lines, with at most one grapheme lookup per line',
  (_, text) => {
    const containing = vi.spyOn(
      Object.getPrototypeOf(new Intl.Segmenter().segment('')) as Intl.Segments,
      'containing',
    );
    const pieces = toIrc(text, 400);
    expect(pieces.length).toBeLessThan(100);
    for (const piece of pieces) expect(Buffer.byteLength(piece)).toBeLessThanOrEqual(400);
    expect(containing.mock.calls.length).toBeLessThanOrEqual(pieces.length);
  },
);
