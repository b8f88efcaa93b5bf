/*
 * An operator can delete all messages dated before a day. `delete-messages` is the operator command, which is
 * audited. The node then submits steps, `delete-before`, each of which removes one batch.
 *
 * `RetentionChat` is one state machine, whose clock starts at 22:13 UTC on 2023-11-14. `do` applies a user's
 * command, and `asNode` a node's. `say(from, to, count, text)` sends texts and `sendFiles` three files, and
 * both return the IDs of their lines. `stored(ids)` returns those that still exist.
 */

import { describe, expect, it } from 'vitest';
import { withoutYielding } from '../../../src/base/work.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex, messageId } from '../../../src/chat/ids.ts';
import { totalOf } from '../../../src/chat/views/authored-lines.ts';
import { purgeMessages } from '../../../src/node/history/purge-messages.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { checkConversations } from '../conversations/conversation-invariants.ts';
import { collect, logout, textsOf } from '../harness.ts';
import { DAY_MS, RetentionChat, START_MS } from './retention-chat.ts';

/** The midnight after `START_MS`. */
const BEFORE_MS = Date.parse('2023-11-15');

/** A chat in which ann and bob are in #hall, with a stand-in for the node that runs a deletion. */
class DatedChat extends RetentionChat {
  /** The steps that the deletions have submitted. */
  readonly steps: CommandBody[] = [];
  /** Simulates a crash: after this many steps, further ones end in doubt. */
  crashAfter = Infinity;

  constructor(version = NEWEST) {
    super({ storedMessages: 10_000 }, version);
    this.asNode({ kind: 'clock', wallTimeMs: this.wallTimeMs });
    // Version 1 of the rules has no rooms.
    if (version > 1) this.createRoom('#hall', 'ann', 'bob');
  }

  /** What a deletion would remove. */
  count(beforeMs = BEFORE_MS) {
    return totalOf(withoutYielding(this.machine.people().writtenBy({ beforeMs })));
  }

  /**
   * Runs the deletion a day later, as a node does, and checks the state after a round trip through a
   * snapshot. Returns the outcome, and the result with the `count` of deleted messages.
   */
  async deleteBefore(beforeMs = BEFORE_MS) {
    this.advanceTime(DAY_MS);

    const outcome = await purgeMessages(
      {
        machine: this.machine,
        pauseMs: 0,
        isCurrentWithin: () => Promise.resolve(true),
        service: {
          nodeCommands: {
            operate: (operator, command, done) =>
              done('done', this.asNode({ kind: 'operate', operator, command })),
            submit: (body, done) => {
              if (this.steps.length === this.crashAfter) return done('in-doubt');
              this.steps.push(body);
              done('done', this.asNode(body));
            },
          },
        },
      },
      'root',
      { kind: 'delete-messages', beforeMs, found: 0 },
    );

    this.restore();
    checkConversations(this.machine);
    return outcome;
  }

  /** Imports (`bring`) #old with one message at each of these times. Its text is its time. */
  importRoom(...times: readonly number[]): void {
    this.asNode({
      kind: 'bring',
      origin: 'slack C1',
      beginning: { kind: 'room', name: '#old', topic: '', aside: '' },
      after: 0,
      authors: [{ account: accountIndex(0), name: 'gone~' }],
      lines: times.map((ms, at) => ({
        by: 0,
        laterMs: ms - (times[at - 1] ?? 0),
        answersBeforeMs: 0,
        kind: 'text',
        text: `${ms}`,
        reactions: [],
        file: null,
        isPinned: false,
      })),
      opening: {
        members: [{ account: this.account('ann'), rank: 'member' }],
        entry: 'open',
        shows: 'all',
        writes: 'all',
        topics: 'all',
      },
    });
  }

  /** The lines that ann sees in a conversation: each one's text, or its kind if it has none. */
  texts(conversation = '#hall'): readonly string[] {
    return this.history('ann', conversation).map(({ kind, text }) => text || kind);
  }
}

describe('an operator deletes the messages dated before a day', () => {
  it('with their events, keeps newer ones, and writes one audit entry', async () => {
    const chat = new DatedChat();
    chat.say('ann', '#hall', 2, 'old');
    chat.advanceTime(DAY_MS);
    chat.say('bob', '#hall', 1, 'new');

    expect(await chat.deleteBefore()).toMatchObject(['done', { count: 2 }]);
    expect(chat.texts()).toEqual(['new']);
    expect(chat.machine.people().auditLog).toMatchObject([
      { by: 'root', what: 'delete-messages', subject: '2023-11-15', note: '2 messages' },
    ]);
  });

  it('including imported ones, by their own times, to the millisecond', async () => {
    const chat = new DatedChat();
    const day = Date.parse('2021-01-01');
    chat.say('ann', '#hall', 1, 'stored earlier');
    chat.importRoom(day - DAY_MS, day - 1, day, day + 1);

    expect(await chat.deleteBefore(day)).toMatchObject(['done', { count: 2 }]);
    expect(chat.texts('#old')).toEqual([`${day}`, `${day + 1}`]);
    expect(chat.texts()).toContain('stored earlier');
  });

  it('including files, pinned and undelivered messages, which are counted first', async () => {
    const chat = new DatedChat();
    chat.do('ann', { kind: 'pin', message: chat.sendFiles('ann', '#hall')[0] });
    chat.do('bob', logout);
    chat.say('ann', 'bob', 2);
    // Each of the three files is a line, and so is each of the two direct messages.
    expect(chat.count()).toEqual({ texts: 5, files: 3, pinned: 1, undelivered: 2 });

    expect(await chat.deleteBefore()).toMatchObject(['done', { count: 5 }]);
    expect(chat.storedFiles()).toEqual([]);
    expect(chat.machine.counts().messages).toBe(0);
    expect(textsOf(chat.do('bob', collect('bob123')))).toEqual([]);
  });

  it('including the text of a message in flight, and of a later edit', async () => {
    const chat = new DatedChat();
    const [message] = chat.say('ann', '#hall', 1, 'secret');
    chat.say('ann', 'bob', 1, 'secret');
    chat.advanceTime(DAY_MS);
    chat.do('ann', { kind: 'edit', message: message!, text: 'secret, edited' });

    expect(await chat.deleteBefore()).toMatchObject(['done', { count: 2 }]);

    // No stored record has the text any more, and bob can still confirm the message that was on its way.
    const stored = [...chat.machine.freeze().messages.values()];
    expect(stored.filter(({ text }) => text.includes('secret'))).toEqual([]);
    expect(chat.confirmDelivery('bob', 1).kind).not.toBe('refused');
    expect(chat.texts('bob')).toEqual(['deleted']);
  });

  it('including undelivered ones from version 1, which have no conversation', async () => {
    const chat = new DatedChat(1);
    chat.do('bob', logout);
    for (const wallTimeMs of [BEFORE_MS - 2, BEFORE_MS - 1, BEFORE_MS])
      chat.do('ann', { kind: 'send', to: 'bob', text: 'hello', wallTimeMs });
    chat.upgrade();
    chat.asNode({ kind: 'clock', wallTimeMs: chat.wallTimeMs });

    expect(chat.count()).toMatchObject({ texts: 2, undelivered: 2 });
    expect(await chat.deleteBefore()).toMatchObject(['done', { count: 2 }]);
    expect(chat.stored([1, 2, 3].map(messageId))).toEqual([3]);
  });

  it('in steps of 100 lines, and a repeated run finishes an interrupted one', async () => {
    const chat = new DatedChat();
    const sent = chat.say('ann', '#hall', 248);

    chat.crashAfter = 1;
    expect(await chat.deleteBefore()).toEqual(['in-doubt']);
    // The first step also took the two events with which #hall begins.
    expect(chat.stored(sent)).toEqual(sent.slice(98));

    chat.crashAfter = Infinity;
    // The other 150 messages take two more steps.
    expect(await chat.deleteBefore()).toMatchObject(['done', { count: 150 }]);
    expect(chat.steps).toHaveLength(3);

    // Neither a repeated step nor a repeated run changes anything.
    const hash = chat.machine.stateHash();
    for (const step of chat.steps) expect(chat.asNode(step)).toMatchObject({ count: 0 });
    expect(chat.machine.stateHash()).toBe(hash);
    expect(await chat.deleteBefore()).toMatchObject(['done', { count: 0 }]);
  });

  it('and never a newer message that a step names', () => {
    const chat = new DatedChat();
    chat.do('bob', logout);
    const sent = [...chat.say('ann', '#hall'), ...chat.say('ann', 'bob')];
    // `mail` lists the undelivered messages of a step.
    const mail = [{ account: chat.account('bob'), message: sent[1]! }];

    chat.asNode({ kind: 'delete-before', beforeMs: START_MS, messages: sent, mail });
    expect(chat.stored(sent)).toEqual(sent);
  });

  it('unless the day is in the future', async () => {
    const chat = new DatedChat();
    const sent = chat.say('ann', '#hall');

    expect(await chat.deleteBefore(BEFORE_MS + DAY_MS)).toMatchObject([
      'done',
      { kind: 'refused', why: 'future-day', subject: '2023-11-16' },
    ]);
    expect(chat.stored(sent)).toEqual(sent);
    expect(chat.machine.people().auditLog).toEqual([]);
  });

  it('but not under version 6, and a user cannot', async () => {
    const chat = new DatedChat(6);
    const messages = chat.say('ann', '#hall');
    const step = { kind: 'delete-before', beforeMs: BEFORE_MS, messages, mail: [] } as const;

    expect(await chat.deleteBefore()).toEqual(['done', { kind: 'unreadable' }]);
    expect(chat.asNode(step)).toEqual({ kind: 'unreadable' });

    chat.upgrade();
    expect(chat.do('ann', step)).toEqual({ kind: 'unreadable' });
    expect(chat.stored(messages)).toEqual(messages);
  });
});

describe('the upgrade from version 6', () => {
  it('deletes nothing, and historyDays still counts from the import', () => {
    const chat = new DatedChat(6);
    chat.limitHistory({ historyDays: 30 });
    chat.importRoom(START_MS - 900 * DAY_MS, START_MS - 800 * DAY_MS);
    chat.do('ann', { kind: 'pin', message: chat.sendFiles('ann', '#hall')[0] });
    chat.say('bob', '#hall', 4_000);
    const { messages } = chat.machine.counts();

    // The imported messages are years old, but they were stored only 29 days ago.
    chat.upgrade();
    chat.advanceTime(29 * DAY_MS);
    chat.asNode({ kind: 'trim' });
    expect(chat.machine.counts().messages).toBe(messages);

    chat.advanceTime(2 * DAY_MS);
    chat.asNode({ kind: 'trim' });
    chat.trim();
    expect(chat.texts('#old')).toEqual([]);
  });
});
