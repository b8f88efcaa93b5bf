import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/rules.ts';
import { SmallHistory } from '../../support/history-in-file.ts';
import { PipeHarness } from './pipe-harness.ts';

describe('a question about messages in the history file', () => {
  it.each([
    ['history', (first: number) => `history|#tea|after|${first - 1}|50`],
    ['search', () => 'search|needle'],
    ['thread', (first: number) => `thread|${first}`],
  ])('%s waits for the disk, while others go on chatting', (_, question) => {
    const history = new SmallHistory({ slabBytes: 2_000, cachedPages: 512 });
    const chat = new PipeHarness({ commandBurst: 10_000 }, {}, RULES, undefined, [], {}, history.file);
    const [ann, bob, cleo] = [chat.person('ann'), chat.person('bob'), chat.person('cleo')];
    const long = `needle ${'x'.repeat(500)}`;
    ann.says('create|#tea', `3|#tea|${long}`);
    const first = chat.cluster.machine.conversations()!.last;
    ann.says(...Array.from({ length: 600 }, (_, at) => `3|#tea|line ${at}`));
    history.idle(chat.cluster.machine);
    const { blockingReads } = history.file.status;

    expect(ann.says(`#q|${question(first)}`)).toEqual([]);
    bob.says('3|cleo|hello');
    expect(cleo.read()).toEqual(['bob: hello']);
    for (let turn = 0; turn < 50; turn++) {
      history.raw.settle();
      chat.settle();
    }
    const answer = ann.read();
    expect(answer[0]).toContain(long);
    expect(answer.at(-1)).toMatch(/^#q\|ok\|/);
    expect(history.file.status.blockingReads).toBe(blockingReads);
  });

  it.each([
    ['search', () => 'search|nothing'],
    ['thread', (first: number) => `thread|${first}`],
  ])('%s says from where to go on, instead of timing out on a slow disk', (_, question) => {
    const history = new SmallHistory({ slabBytes: 2_000, cachedPages: 512 });
    const chat = new PipeHarness({ commandBurst: 10_000 }, {}, RULES, undefined, [], {}, history.file);
    const ann = chat.person('ann');
    ann.says('create|#tea', '3|#tea|hello');
    const first = chat.cluster.machine.conversations()!.last;
    ann.says(...Array.from({ length: 3_000 }, (_, at) => `3|#tea|line ${at}`));
    history.raw.settle();
    ann.says(`#q|${question(first)}`);
    for (let second = 0; second < 6; second++) {
      chat.pass(1_000);
      history.raw.settle();
    }
    expect(ann.read().at(-1)).toMatch(/^#q\|ok\|more\|\d+$/);
  });
});
