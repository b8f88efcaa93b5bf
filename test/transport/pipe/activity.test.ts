/* A user's Activity lists their mentions and the replies in their threads. */

import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { SmallHistory } from '../../support/history-in-file.ts';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

function connectDevice(chat: PipeHarness, name: string): SimulatedConnection {
  const person = chat.connect();
  person.send(`hello|${name.padEnd(32, '0')}|1|device`, `#1|1|${name}`);
  return person;
}

const lastMessageId = (chat: PipeHarness): number => chat.cluster.machine.conversations()!.last;
/** Extracts the `!activity` pushes, each as `threadId text`. */
const activityPushes = (lines: readonly string[]): readonly string[] =>
  lines
    .filter((line) => line.startsWith('!activity|'))
    .map((line) => line.replace(/^!activity\|(\d+)\|.*\|/, '$1 '));

describe('activity|watch', () => {
  function setUp() {
    const chat = new PipeHarness({ commandBurst: 10_000 });
    const [ann, ben, cleo] = [chat.createUser('ann'), connectDevice(chat, 'ben'), chat.createUser('cleo')];
    ann.send('create|#tea', 'create|#other');
    cleo.send('join|#tea');
    ben.send('#2|join|#tea');
    ann.send('3|#tea|who?');
    const first = lastMessageId(chat);
    ben.send(`#3|reply|${first}|me`);
    return { chat, ann, ben, cleo, first };
  }

  it('pushes mentions and thread replies, each before the message itself', () => {
    const { chat, ann, ben, cleo, first } = setUp();
    cleo.send(`reply|${first}|before`);
    expect(activityPushes(ben.read())).toEqual([]);
    expect(ben.send('#4|activity|watch')[0]).toMatch(new RegExp(`^#4\\|\\+\\|${first}\\|.*\\|before$`));
    cleo.send(`reply|${lastMessageId(chat)}|nested`);
    expect(ben.read().map((line) => line[0])).toEqual(['!', '@']);
    ann.send(
      '3|#tea|another',
      `reply|${lastMessageId(chat) + 1}|not his thread`,
      '3|#tea|`@ben`',
      '3|#tea|hi @ben',
    );
    ann.send('3|#other|@ben', '3|ben|@ben', `reply|${first}|thanks`);
    expect(activityPushes(ben.read())).toEqual(['0 hi @ben', `${first} thanks`]);
    expect(activityPushes(ben.send(`#5|reply|${first}|@all`))).toEqual([]);
    ben.send('#6|block|cleo');
    cleo.send(`reply|${first}|@ben`);
    expect(activityPushes(ben.read())).toEqual([]);
  });

  it('pushes a single empty notice, which asks for a refetch, when the index is far behind', () => {
    const { ann, ben, first } = setUp();
    ben.send('#4|activity|watch');
    ann.send(...Array.from({ length: 600 }, () => '3|#other|chatter'));
    ann.send(`reply|${first}|one`, `reply|${first}|two`);
    expect(activityPushes(ben.read())).toEqual(['!activity|']);
    expect(ben.send('#5|activity|watch')).toHaveLength(3);
    ann.send(`reply|${first}|three`);
    expect(activityPushes(ben.read())).toEqual([`${first} three`]);
  });
});

describe.each(['activity', 'threads'])('%s query on messages in the history file', (query) => {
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
    expect(ann.send(`#q|${query}`)).toEqual([]);
    for (let second = 0; second < 6; second++) {
      chat.advance(1_000);
      history.raw.settle();
    }
    const cursor = /^#q\|ok\|more\|(\d+)$/.exec(ann.read().join('\n'))?.[1];
    expect(Number(cursor)).toBe(lastMessageId(chat) + 1);
    ann.send(`#r|${query}|${cursor}`);
    for (let turn = 0; turn < 100; turn++) {
      history.raw.settle();
      chat.settle();
    }
    expect(ann.read().slice(-2)).toEqual([expect.stringContaining('the needle'), '#r|ok|end']);
    expect(history.file.status.blockingReads).toBe(blockingReads);
  });
});
