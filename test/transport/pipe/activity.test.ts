/*
 * A user's Activity lists their mentions and the replies in their threads.
 *
 * After `activity|watch`, a device gets an `!activity|…` push for each new entry. Entries come from an index
 * that is built in the background. Old messages are in the history file, whose reads complete only in
 * `history.raw.settle()`.
 */

import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { SmallHistory } from '../../support/history-in-file.ts';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

function connectDevice(chat: PipeHarness, name: string): SimulatedConnection {
  const person = chat.connect();
  person.send(`hello|${name.padEnd(32, '0')}|1|device`, `#1|1|${name}`);
  return person;
}

const lastMessageId = (chat: PipeHarness): number => chat.cluster.machine.conversations().last;
/** Extracts the `!activity` pushes, each as `threadId text`. */
const activityPushes = (lines: readonly string[]): readonly string[] =>
  lines
    .filter((line) => line.startsWith('!activity|'))
    .map((line) => line.replace(/^!activity\|(\d+)\|.*\|/, '$1 '));

describe('activity|watch', () => {
  /** All three are in #tea, where ben has replied to ann's message `threadId`. Only ann is in #other. */
  function setUp() {
    const chat = new PipeHarness({ commandBurst: 10_000 });
    const [ann, ben, cleo] = [chat.createUser('ann'), connectDevice(chat, 'ben'), chat.createUser('cleo')];
    ann.send('create|#tea', 'create|#other');
    cleo.send('join|#tea');
    ben.send('#2|join|#tea');
    ann.send('3|#tea|who?');
    const threadId = lastMessageId(chat);
    ben.send(`#3|reply|${threadId}|me`);
    return { chat, ann, ben, cleo, threadId };
  }

  it('pushes mentions and thread replies, each before the message itself', () => {
    const { chat, ann, ben, cleo, threadId } = setUp();

    // Nothing is pushed before `activity|watch`, whose reply lists the earlier entries.
    cleo.send(`reply|${threadId}|before`);
    expect(activityPushes(ben.read())).toEqual([]);
    expect(ben.send('#4|activity|watch')[0]).toMatch(new RegExp(`^#4\\|\\+\\|${threadId}\\|.*\\|before$`));

    cleo.send(`reply|${lastMessageId(chat)}|nested`);
    // The `!activity` push comes first, and then the message (`@…`).
    expect(ben.read().map((line) => line[0])).toEqual(['!', '@']);

    ann.send(
      '3|#tea|another',
      `reply|${lastMessageId(chat) + 1}|not his thread`,
      '3|#tea|`@ben`',
      '3|#tea|hi @ben',
    );
    ann.send('3|#other|@ben', '3|ben|@ben', `reply|${threadId}|thanks`);
    // Thread ID 0 means that the message is in no thread. Mentions in code, in other rooms and in direct
    // messages don't count.
    expect(activityPushes(ben.read())).toEqual(['0 hi @ben', `${threadId} thanks`]);

    // Neither ben's own messages nor those of a user whom he blocks are entries.
    expect(activityPushes(ben.send(`#5|reply|${threadId}|@all`))).toEqual([]);
    ben.send('#6|block|cleo');
    cleo.send(`reply|${threadId}|@ben`);
    expect(activityPushes(ben.read())).toEqual([]);
  });

  it('pushes a single empty notice, which asks for a refetch, when the index is far behind', () => {
    const { ann, ben, threadId } = setUp();
    ben.send('#4|activity|watch');
    ann.send(...Array.from({ length: 600 }, () => '3|#other|chatter'));
    ann.send(`reply|${threadId}|one`, `reply|${threadId}|two`);
    expect(activityPushes(ben.read())).toEqual(['!activity|']);

    // The refetch returns the two replies and an end line. After it, entries are pushed again.
    expect(ben.send('#5|activity|watch')).toHaveLength(3);
    ann.send(`reply|${threadId}|three`);
    expect(activityPushes(ben.read())).toEqual([`${threadId} three`]);
  });
});

describe.each(['activity', 'threads'])('%s query on messages in the history file', (query) => {
  /** ben has replied to ann's message, and 3,000 later lines have moved his reply to the history file. */
  function setUp() {
    const history = new SmallHistory({ slabBytes: 2_000, cachedPages: 512 });
    const chat = new PipeHarness({ commandBurst: 10_000 }, {}, RULES, undefined, [], {}, history.file);
    const [ann, ben] = [chat.createUser('ann'), chat.createUser('ben')];
    ann.send('create|#tea');
    ben.send('join|#tea');
    ann.send('3|#tea|who?', 'bye');
    ben.send(
      `reply|${lastMessageId(chat)}|the needle`,
      ...Array.from({ length: 3_000 }, (_, at) => `3|#tea|line ${at}`),
    );
    history.idle(chat.cluster.machine);
    // Use a new connection, which gets no pushes from the room.
    const again = chat.connect();
    again.send('0|ann123');
    return { history, chat, ann: again };
  }

  it('never blocks on the disk, and returns a cursor instead of timing out', () => {
    const { history, chat, ann } = setUp();
    const { blockingReads } = history.file.status;

    // The disk answers only once a second, so the query runs out of time. It returns no entry, and a cursor
    // from which the next query starts at the newest message.
    expect(ann.send(`#q|${query}`)).toEqual([]);
    for (let second = 0; second < 6; second++) {
      chat.advance(1_000);
      history.raw.settle();
    }
    const cursor = /^#q\|ok\|more\|(\d+)$/.exec(ann.read().join('\n'))?.[1];
    expect(Number(cursor)).toBe(lastMessageId(chat) + 1);

    // With a fast disk, the next query finds the reply.
    ann.send(`#r|${query}|${cursor}`);
    for (let turn = 0; turn < 100; turn++) {
      history.raw.settle();
      chat.settle();
    }
    expect(ann.read().slice(-2)).toEqual([expect.stringContaining('the needle'), '#r|ok|end']);
    expect(history.file.status.blockingReads).toBe(blockingReads);
  });
});
