/*
 * Replies, reactions and pins in the pipe protocol. A plain connection, such as `nc`, gets readable text. A
 * device has sent `hello|…|device`, and also gets `!…` notices.
 *
 * Numbers in commands are message IDs. Joins have IDs too, so the first message in a room of two is 3.
 * `!reactions|room|id|emoji count names` lists a message's reactions.
 */

import { describe, expect, it } from 'vitest';
import { encodeCommand } from '../../../src/chat/command-codec.ts';
import { connectionNumber, messageId } from '../../../src/chat/ids.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

/** Creates a chat whose nodes have already reported their clocks. */
function newChat(): PipeHarness {
  const chat = new PipeHarness({}, {}, RULES);
  chat.advance(10);
  return chat;
}

function connectDevice(chat: PipeHarness, name: string, node = chat.n1): SimulatedConnection {
  const person = node.connect();
  person.send(`hello|${name.padEnd(22, 'x')}|1|device`, `#1|1|${name}`);
  return person;
}

const notices = (lines: readonly string[]) => lines.filter((line) => /^!(?:reactions|pins)\|/.test(line));

describe('replies, reactions and pins on a plain connection', () => {
  it('confirms each command in brackets, and pushes replies as ordinary messages', () => {
    const chat = newChat();
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob', chat.n2)];
    ann.send('create|#hall');
    bob.send('join|#hall');
    ann.send('3|#hall|tea?');
    bob.read();

    expect(bob.send('reply|3|yes')).toEqual(['[answered in #hall]']);
    expect(bob.send('notice|#hall|the kettle is on')).toEqual(['[notice sent to #hall]']);
    expect(ann.read()).toEqual(['bob in #hall: yes', 'bob in #hall: the kettle is on']);

    expect(bob.send('react|3|👍', 'react|3|❤')).toEqual([
      '[you reacted to message 3]',
      '[you reacted to message 3]',
    ]);
    expect(ann.send('reactions|#hall')).toEqual(['[3 👍 1: bob; ❤️ 1: bob]', '[1 message with reactions]']);

    expect(ann.send('pin|3', 'pins|#hall', 'show|4')).toEqual([
      '[you pinned message 3]',
      '[3 2026-01-31 12:00 ann: tea?]',
      '[1 pinned message]',
      '[4 2026-01-31 12:00 #hall bob: yes]',
    ]);

    expect(bob.send('pin|4', 'show|99')).toEqual([
      '[only operators of #hall can do that]',
      '[you have no message 99]',
    ]);
    expect(bob.send('react|3|well done')[0]).toContain('"well done" is not an emoji, as in react|17|emoji');
  });

  it('treats spellings of an emoji as one reaction, even if an older release stored it', () => {
    const chat = newChat();
    const ann = chat.createUser('ann');
    const bob = chat.createUser('bob', chat.n2);
    ann.send('create|#hall');
    bob.send('join|#hall');
    ann.send('3|#hall|tea?');
    // The same emoji, without and with the variation selector U+FE0F.
    const [stored, typed] = ['❤\u{200d}🔥', '❤\u{fe0f}\u{200d}🔥'];
    // Submit the emoji without normalizing it, as release 0.4.0 does.
    const command = { connection: connectionNumber(1), request: null };
    for (const emoji of [stored, '👍'])
      chat.n1.log.submit(
        encodeCommand({ ...command, body: { kind: 'react', message: messageId(3), emoji } }),
      );
    chat.settle();

    bob.send(`react|3|${typed}`);
    expect(ann.send('reactions|#hall')[0]).toBe(`[3 ${typed} 2: ann, bob; 👍 1: ann]`);

    bob.send(`unreact|3|${stored}`);
    expect(ann.send(`unreact|3|${typed}`, 'reactions|#hall')[1]).toBe('[3 👍 1: ann]');
  });

  it('delivers a reply to a direct message like any direct message', () => {
    const chat = newChat();
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    ann.send('3|bob|tea?');
    expect(bob.read()).toEqual(['ann: tea?']);
    expect(bob.send('reply|1|yes')).toEqual(['Sender bob sends a new message yes to ann']);
    expect(ann.read()).toEqual(['bob: yes']);
  });
});

describe('reactions and pins on a device', () => {
  it("pushes all reactions of a message after a change, and the room's pins", () => {
    const chat = newChat();
    const [ann, bob] = [connectDevice(chat, 'ann'), connectDevice(chat, 'bob', chat.n2)];
    ann.send('#2|create|#hall');
    bob.send('#2|join|#hall');
    // Request `#3` runs command `3` (send). The message happens to get the ID 3 too.
    ann.send('#3|3|#hall|tea?');
    bob.read();
    ann.read();
    // Each client numbers its own requests. These are bob's third and fourth, both about message 3.
    bob.send('#3|react|3|👍', '#4|react|3|🎉');
    expect(notices(ann.read()).at(-1)).toBe('!reactions|#hall|3|👍 1 bob|🎉 1 bob');
    bob.send('#5|unreact|3|👍', '#6|unreact|3|🎉');
    expect(notices(ann.read()).at(-1)).toBe('!reactions|#hall|3|');
    ann.send('#4|pin|3');
    expect(notices(bob.read())).toContain('!pins|#hall|3');
  });

  it('delays a reaction notice until a long reply is complete', () => {
    const chat = new PipeHarness({ outputBytesPerConnection: 10_000 }, {}, RULES);
    chat.advance(10);
    const [ann, bob] = [connectDevice(chat, 'ann'), connectDevice(chat, 'bob', chat.n2)];
    ann.send('#2|create|#hall');
    bob.send('#2|join|#hall');
    for (let n = 3; n < 103; n += 1) ann.send(`#${n}|3|#hall|${'x'.repeat(5_000)}`);

    ann.stopReading();
    const firstLines = ann.send('#200|history|#hall|100');
    bob.send('#3|react|9|👍');
    ann.resumeReading();

    const lines = [...firstLines, ...ann.read()];
    // The reply has 100 lines and a last line with the code.
    expect(lines.filter((line) => line.startsWith('#200|'))).toHaveLength(101);
    expect(lines.at(-1)).toBe('!reactions|#hall|9|👍 1 bob');
  });

  it('pushes no notices about a room that the user is not in', () => {
    const chat = newChat();
    const [ann, bob] = [connectDevice(chat, 'ann'), connectDevice(chat, 'bob')];
    ann.send('#2|create|#hall', '#3|3|#hall|tea?', '#4|react|2|👍', '#5|pin|2');
    expect(notices(bob.read())).toEqual([]);
  });

  it('replies to tagged show, reactions and pins with fields', () => {
    const chat = newChat();
    const ann = connectDevice(chat, 'ann');
    ann.send('#2|create|#hall', '#3|3|#hall|tea?', '#4|reply|2|or\\ncake?', '#5|react|2|👍', '#6|pin|3');
    // Ann is alone, so "tea?" is message 2 and her reply is 3. `1|99` is a range of message IDs.
    // `+` marks a row of a reply. A message's row is `id|room|sender|time|kind|ID replied to|text`, and its
    // time is replaced by `AT` here.
    const replies = ann.send('#7|show|3', '#8|reactions|#hall|1|99', '#9|pins|#hall');
    expect(replies.map((line) => line.replace(/\|20\d\d-[^|]+Z\|/, '|AT|'))).toEqual([
      '#7|+|3|#hall|ann|AT|text|2|or\\ncake?',
      '#7|ok|end',
      '#8|+|2|👍 1 ann',
      '#8|ok|end',
      '#9|+|3|#hall|ann|AT|text|2|or\\ncake?',
      '#9|ok|end',
    ]);
  });
});
