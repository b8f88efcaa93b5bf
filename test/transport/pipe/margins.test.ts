import { describe, expect, it } from 'vitest';
import { encodeCommand } from '../../../src/chat/command-codec.ts';
import { connectionNumber, messageId } from '../../../src/chat/ids.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { PipeHarness, type Person } from './pipe-harness.ts';

/** A cluster that goes by the coming rules. Its nodes have said what their clocks show. */
function harness(): PipeHarness {
  const chat = new PipeHarness({}, {}, RULES);
  chat.pass(10);
  return chat;
}

function device(chat: PipeHarness, name: string, node = chat.n1): Person {
  const person = node.connect();
  person.says(`hello|${name.padEnd(22, 'x')}|1|device`, `#1|1|${name}`);
  return person;
}

const notices = (lines: readonly string[]) => lines.filter((line) => /^!(?:reactions|pins)\|/.test(line));

describe('what people do with messages by hand', () => {
  it('is answered in brackets, and shown to others as before', () => {
    const chat = harness();
    const [ann, bob] = [chat.person('ann'), chat.person('bob', chat.n2)];
    ann.says('create|#hall');
    bob.says('join|#hall');
    ann.says('3|#hall|tea?');
    bob.read();
    expect(bob.says('reply|3|yes')).toEqual(['[answered in #hall]']);
    expect(bob.says('notice|#hall|the kettle is on')).toEqual(['[notice sent to #hall]']);
    expect(ann.read()).toEqual(['bob in #hall: yes', 'bob in #hall: the kettle is on']);
    expect(bob.says('react|3|👍', 'react|3|❤')).toEqual([
      '[you reacted to message 3]',
      '[you reacted to message 3]',
    ]);
    expect(ann.says('reactions|#hall')).toEqual(['[3 👍 1: bob; ❤️ 1: bob]', '[1 message with reactions]']);
    expect(ann.says('pin|3', 'pins|#hall', 'show|4')).toEqual([
      '[you pinned message 3]',
      '[3 2026-01-31 12:00 ann: tea?]',
      '[1 pinned message]',
      '[4 2026-01-31 12:00 #hall bob: yes]',
    ]);
    expect(bob.says('pin|4', 'show|99')).toEqual([
      '[only operators of #hall can do that]',
      '[you have no message 99]',
    ]);
    expect(bob.says('react|3|well done')[0]).toContain('"well done" is not an emoji, as in react|17|emoji');
  });

  it('with one emoji stays one, however it was typed, also where an earlier node has kept it otherwise', () => {
    const chat = harness();
    const ann = chat.person('ann');
    const bob = chat.person('bob', chat.n2);
    ann.says('create|#hall');
    bob.says('join|#hall');
    ann.says('3|#hall|tea?');
    const [kept, typed] = ['❤\u{200d}🔥', '❤\u{fe0f}\u{200d}🔥'];
    // As 0.4.0 submits it.
    const command = { connection: connectionNumber(1), request: null };
    for (const emoji of [kept, '👍'])
      chat.n1.log.submit(
        encodeCommand({ ...command, body: { kind: 'react', message: messageId(3), emoji } }),
      );
    chat.settle();
    bob.says(`react|3|${typed}`);
    expect(ann.says('reactions|#hall')[0]).toBe(`[3 ${typed} 2: ann, bob; 👍 1: ann]`);
    bob.says(`unreact|3|${kept}`);
    expect(ann.says(`unreact|3|${typed}`, 'reactions|#hall')[1]).toBe('[3 👍 1: ann]');
  });

  it('between two is told like any message', () => {
    const chat = harness();
    const [ann, bob] = [chat.person('ann'), chat.person('bob')];
    ann.says('3|bob|tea?');
    expect(bob.read()).toEqual(['ann: tea?']);
    expect(bob.says('reply|1|yes')).toEqual(['Sender bob sends a new message yes to ann']);
    expect(ann.read()).toEqual(['bob: yes']);
  });
});

describe('devices', () => {
  it('are told once of all reactions that a message has, and of what is pinned', () => {
    const chat = harness();
    const [ann, bob] = [device(chat, 'ann'), device(chat, 'bob', chat.n2)];
    ann.says('#2|create|#hall');
    bob.says('#2|join|#hall');
    ann.says('#3|3|#hall|tea?');
    bob.read();
    ann.read();
    bob.says('#3|react|3|👍', '#4|react|3|🎉');
    expect(notices(ann.read()).at(-1)).toBe('!reactions|#hall|3|👍 1 bob|🎉 1 bob');
    bob.says('#5|unreact|3|👍', '#6|unreact|3|🎉');
    expect(notices(ann.read()).at(-1)).toBe('!reactions|#hall|3|');
    ann.says('#4|pin|3');
    expect(notices(bob.read())).toContain('!pins|#hall|3');
  });

  it('are told behind a long reply what came while it was written', () => {
    const chat = new PipeHarness({ outputBytesPerConnection: 10_000 }, {}, RULES);
    chat.pass(10);
    const [ann, bob] = [device(chat, 'ann'), device(chat, 'bob', chat.n2)];
    ann.says('#2|create|#hall');
    bob.says('#2|join|#hall');
    for (let n = 3; n < 103; n += 1) ann.says(`#${n}|3|#hall|${'x'.repeat(5_000)}`);
    ann.stopsReading();
    const begun = ann.says('#200|history|#hall|100');
    bob.says('#3|react|9|👍');
    ann.readsAgain();
    const lines = [...begun, ...ann.read()];
    expect(lines.filter((line) => line.startsWith('#200|'))).toHaveLength(101);
    expect(lines.at(-1)).toBe('!reactions|#hall|9|👍 1 bob');
  });

  it('hear nothing of messages that they do not see', () => {
    const chat = harness();
    const [ann, bob] = [device(chat, 'ann'), device(chat, 'bob')];
    ann.says('#2|create|#hall', '#3|3|#hall|tea?', '#4|react|2|👍', '#5|pin|2');
    expect(notices(bob.read())).toEqual([]);
  });

  it('and programs read fields', () => {
    const chat = harness();
    const ann = device(chat, 'ann');
    ann.says('#2|create|#hall', '#3|3|#hall|tea?', '#4|reply|2|or\\ncake?', '#5|react|2|👍', '#6|pin|3');
    const answers = ann.says('#7|show|3', '#8|reactions|#hall|1|99', '#9|pins|#hall');
    expect(answers.map((line) => line.replace(/\|20\d\d-[^|]+Z\|/, '|AT|'))).toEqual([
      '#7|+|3|#hall|ann|AT|text|2|or\\ncake?',
      '#7|ok|end',
      '#8|+|2|👍 1 ann',
      '#8|ok|end',
      '#9|+|3|#hall|ann|AT|text|2|or\\ncake?',
      '#9|ok|end',
    ]);
  });
});
