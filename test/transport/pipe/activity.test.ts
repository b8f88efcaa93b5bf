/* A user's Activity lists their mentions and the replies in their threads. */

import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { SmallHistory } from '../../support/history-in-file.ts';
import { PipeHarness, type Person } from './pipe-harness.ts';

function connectDevice(chat: PipeHarness, name: string): Person {
  const person = chat.connect();
  person.says(`hello|${name.padEnd(32, '0')}|1|device`, `#1|1|${name}`);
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
    const [ann, ben, cleo] = [chat.person('ann'), connectDevice(chat, 'ben'), chat.person('cleo')];
    ann.says('create|#tea', 'create|#other');
    cleo.says('join|#tea');
    ben.says('#2|join|#tea');
    ann.says('3|#tea|who?');
    const first = lastMessageId(chat);
    ben.says(`#3|reply|${first}|me`);
    return { chat, ann, ben, cleo, first };
  }

  it('pushes mentions and thread replies, each before the message itself', () => {
    const { chat, ann, ben, cleo, first } = setUp();
    cleo.says(`reply|${first}|before`);
    expect(activityPushes(ben.read())).toEqual([]);
    expect(ben.says('#4|activity|watch')[0]).toMatch(new RegExp(`^#4\\|\\+\\|${first}\\|.*\\|before$`));
    cleo.says(`reply|${lastMessageId(chat)}|nested`);
    expect(ben.read().map((line) => line[0])).toEqual(['!', '@']);
    ann.says(
      '3|#tea|another',
      `reply|${lastMessageId(chat) + 1}|not his thread`,
      '3|#tea|`@ben`',
      '3|#tea|hi @ben',
    );
    ann.says('3|#other|@ben', '3|ben|@ben', `reply|${first}|thanks`);
    expect(activityPushes(ben.read())).toEqual(['0 hi @ben', `${first} thanks`]);
    expect(activityPushes(ben.says(`#5|reply|${first}|@all`))).toEqual([]);
    ben.says('#6|block|cleo');
    cleo.says(`reply|${first}|@ben`);
    expect(activityPushes(ben.read())).toEqual([]);
  });

  it('pushes a single empty notice, which asks for a refetch, when the index is far behind', () => {
    const { ann, ben, first } = setUp();
    ben.says('#4|activity|watch');
    ann.says(...Array.from({ length: 600 }, () => '3|#other|chatter'));
    ann.says(`reply|${first}|one`, `reply|${first}|two`);
    expect(activityPushes(ben.read())).toEqual(['!activity|']);
    expect(ben.says('#5|activity|watch')).toHaveLength(3);
    ann.says(`reply|${first}|three`);
    expect(activityPushes(ben.read())).toEqual([`${first} three`]);
  });
});

describe.each(['activity', 'threads'])('%s query on messages in the history file', (query) => {
  function setUp() {
    const history = new SmallHistory({ slabBytes: 2_000, cachedPages: 512 });
    const chat = new PipeHarness({ commandBurst: 10_000 }, {}, RULES, undefined, [], {}, history.file);
    const [ann, ben] = [chat.person('ann'), chat.person('ben')];
    ann.says('create|#tea');
    ben.says('join|#tea');
    ann.says('3|#tea|who?', 'bye');
    ben.says(
      `reply|${lastMessageId(chat)}|the needle`,
      ...Array.from({ length: 3_000 }, (_, at) => `3|#tea|line ${at}`),
    );
    history.idle(chat.cluster.machine);
    // Use a new connection, which gets no pushes from the room.
    const again = chat.connect();
    again.says('0|ann123');
    return { history, chat, ann: again };
  }

  it('never blocks on the disk, and returns a cursor instead of timing out', () => {
    const { history, chat, ann } = setUp();
    const { blockingReads } = history.file.status;
    expect(ann.says(`#q|${query}`)).toEqual([]);
    for (let second = 0; second < 6; second++) {
      chat.pass(1_000);
      history.raw.settle();
    }
    const cursor = /^#q\|ok\|more\|(\d+)$/.exec(ann.read().join('\n'))?.[1];
    expect(Number(cursor)).toBe(lastMessageId(chat) + 1);
    ann.says(`#r|${query}|${cursor}`);
    for (let turn = 0; turn < 100; turn++) {
      history.raw.settle();
      chat.settle();
    }
    expect(ann.read().slice(-2)).toEqual([expect.stringContaining('the needle'), '#r|ok|end']);
    expect(history.file.status.blockingReads).toBe(blockingReads);
  });
});
