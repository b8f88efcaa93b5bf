import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { SmallHistory } from '../../support/history-in-file.ts';
import { PipeHarness, type Person } from './pipe-harness.ts';

function device(chat: PipeHarness, name: string): Person {
  const person = chat.connect();
  person.says(`hello|${name.padEnd(32, '0')}|1|device`, `#1|1|${name}`);
  return person;
}

const lastOf = (chat: PipeHarness): number => chat.cluster.machine.conversations()!.last;
/** The notices of Activity, as `thread text`. */
const entriesIn = (lines: readonly string[]): readonly string[] =>
  lines
    .filter((line) => line.startsWith('!activity|'))
    .map((line) => line.replace(/^!activity\|(\d+)\|.*\|/, '$1 '));

describe('a device that watches its Activity', () => {
  function scene() {
    const chat = new PipeHarness({ commandBurst: 10_000 });
    const [ann, ben, cleo] = [chat.person('ann'), device(chat, 'ben'), chat.person('cleo')];
    ann.says('create|#tea', 'create|#other');
    cleo.says('join|#tea');
    ben.says('#2|join|#tea');
    ann.says('3|#tea|who?');
    const first = lastOf(chat);
    ben.says(`#3|reply|${first}|me`);
    return { chat, ann, ben, cleo, first };
  }

  it('is sent mentions and the replies in its threads, each before its line', () => {
    const { chat, ann, ben, cleo, first } = scene();
    cleo.says(`reply|${first}|before`);
    expect(entriesIn(ben.read())).toEqual([]);
    expect(ben.says('#4|activity|watch')[0]).toMatch(new RegExp(`^#4\\|\\+\\|${first}\\|.*\\|before$`));
    cleo.says(`reply|${lastOf(chat)}|nested`);
    expect(ben.read().map((line) => line[0])).toEqual(['!', '@']);
    ann.says('3|#tea|another', `reply|${lastOf(chat) + 1}|not his thread`, '3|#tea|`@ben`', '3|#tea|hi @ben');
    ann.says('3|#other|@ben', '3|ben|@ben', `reply|${first}|thanks`);
    expect(entriesIn(ben.read())).toEqual(['0 hi @ben', `${first} thanks`]);
    expect(entriesIn(ben.says(`#5|reply|${first}|@all`))).toEqual([]);
    ben.says('#6|block|cleo');
    cleo.says(`reply|${first}|@ben`);
    expect(entriesIn(ben.read())).toEqual([]);
  });

  it('is told to ask again, once, if the index is far behind', () => {
    const { ann, ben, first } = scene();
    ben.says('#4|activity|watch');
    ann.says(...Array.from({ length: 600 }, () => '3|#other|chatter'));
    ann.says(`reply|${first}|one`, `reply|${first}|two`);
    expect(entriesIn(ben.read())).toEqual(['!activity|']);
    expect(ben.says('#5|activity|watch')).toHaveLength(3);
    ann.says(`reply|${first}|three`);
    expect(entriesIn(ben.read())).toEqual([`${first} three`]);
  });
});

describe.each(['activity', 'threads'])('%s of messages in the history file', (question) => {
  function scene() {
    const history = new SmallHistory({ slabBytes: 2_000, cachedPages: 512 });
    const chat = new PipeHarness({ commandBurst: 10_000 }, {}, RULES, undefined, [], {}, history.file);
    const [ann, ben] = [chat.person('ann'), chat.person('ben')];
    ann.says('create|#tea');
    ben.says('join|#tea');
    ann.says('3|#tea|who?', 'bye');
    ben.says(
      `reply|${lastOf(chat)}|the needle`,
      ...Array.from({ length: 3_000 }, (_, at) => `3|#tea|line ${at}`),
    );
    history.idle(chat.cluster.machine);
    // A new login, which is not sent the room's lines.
    const again = chat.connect();
    again.says('0|ann123');
    return { history, chat, ann: again };
  }

  it('never blocks on the disk, and says from where to go on instead of timing out', () => {
    const { history, chat, ann } = scene();
    const { blockingReads } = history.file.status;
    expect(ann.says(`#q|${question}`)).toEqual([]);
    for (let second = 0; second < 6; second++) {
      chat.pass(1_000);
      history.raw.settle();
    }
    const below = /^#q\|ok\|more\|(\d+)$/.exec(ann.read().join('\n'))?.[1];
    expect(Number(below)).toBe(lastOf(chat) + 1);
    ann.says(`#r|${question}|${below}`);
    for (let turn = 0; turn < 100; turn++) {
      history.raw.settle();
      chat.settle();
    }
    expect(ann.read().slice(-2)).toEqual([expect.stringContaining('the needle'), '#r|ok|end']);
    expect(history.file.status.blockingReads).toBe(blockingReads);
  });
});
