/*
 * Rooms, search and threads in the pipe protocol. A plain connection, such as `nc`, gets readable text. A
 * device has sent `hello|…|device`, and gets `@id|…` lines that it acknowledges with `6|id`.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

/** Creates a chat whose nodes have already reported their clocks. */
function newChat(): PipeHarness {
  const chat = new PipeHarness();
  chat.advance(10);
  return chat;
}

const clientId = (name: string) => name.padEnd(22, 'x');

/**
 * Connects a device (a client that gets all of its account's conversations), creating the account if needed.
 */
function connectDevice(chat: PipeHarness, id: string, name: string, node = chat.n1): SimulatedConnection {
  const person = node.connect();
  person.send(`hello|${clientId(id)}|1|device`);
  if (!person.send(`#1|1|${name}`)[0]!.includes('|ok|')) person.send(`#2|0|${name}123`);
  return person;
}

/**
 * The conversation lines pushed to a device, as `@id|conversation|sender|AT|kind|parentId|text`, with the
 * time replaced by `AT`.
 */
const pushed = (lines: readonly string[]) =>
  lines.filter((line) => line.startsWith('@')).map((line) => line.replace(/\|20\d\d-[^|]+Z\|/, '|AT|'));

describe('rooms on a plain connection', () => {
  it('creates and joins a room, and pushes its lines to members', () => {
    const chat = newChat();
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob', chat.n2)];
    expect(ann.send('create|#hall')).toEqual(['[you created #hall]']);
    expect(bob.send('rooms')).toEqual(['[#hall open, 1 in it]', '[1 room]']);
    expect(bob.send('join|hall')).toEqual(['[you are in #hall]']);
    expect(ann.read()).toEqual(['[bob joined #hall]']);
    expect(bob.send('3|#hall|hello')).toEqual(['[sent to #hall]']);
    expect(ann.read()).toEqual(['bob in #hall: hello']);
  });

  it('pushes only direct messages to a connection that has used no room command', () => {
    const chat = newChat();
    const ann = chat.createUser('ann');
    const phone = connectDevice(chat, 'phone', 'bob');
    const plainBob = chat.n2.connect();
    plainBob.send('0|bob123');
    ann.send('create|#hall');
    phone.send('#3|join|#hall');
    ann.send('3|#hall|hello', '3|bob|psst');
    expect(plainBob.read()).toEqual(['ann: psst']);
  });

  it("pages through a room's history, and searches it", () => {
    const chat = newChat();
    const ann = chat.createUser('ann');
    ann.send('create|#hall');
    for (const word of ['one', 'two', 'three']) ann.send(`3|#hall|${word}`);

    // Line 1 is ann's join, so her messages are 2 to 4.
    expect(ann.send('history|#hall|2')).toEqual([
      '[3 2026-01-31 12:00 ann: two]',
      '[4 2026-01-31 12:00 ann: three]',
      '[2 lines; older ones: history|#hall|before|3]',
    ]);
    expect(ann.send('history|#hall|before|3')).toEqual([
      '[1 2026-01-31 12:00 ann joined #hall]',
      '[2 2026-01-31 12:00 ann: one]',
      '[2 lines]',
    ]);
    expect(ann.send('search|TWO')).toEqual(['[3 2026-01-31 12:00 #hall ann: two]', '[1 found]']);
  });

  it('ignores case, accents and Unicode composition in a search', () => {
    const chat = newChat();
    const ann = chat.createUser('ann');
    ann.send('create|#hall', '3|#hall|Das Café in der Langen Straße');
    for (const words of ['cafe\u{301}', 'STRASSE langen', 'ｃａｆｅ', 'strass'])
      expect(ann.send(`search|${words}`).at(-1), words).toBe('[1 found]');
    expect(ann.send('search|cafés')).toEqual(['[0 found]']);
  });
});

describe('search and threads', () => {
  it('filters a search by from:, after:, before: and has:, with or without words', () => {
    const chat = newChat();
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    ann.send('create|#hall', '3|#hall|tea');
    bob.send('join|#hall', '3|#hall|tea');
    ann.read();
    expect(ann.send('search|from:bob')).toEqual(['[4 2026-01-31 12:00 #hall bob: tea]', '[1 found]']);
    expect(ann.send('search|tea after:2026-02-01')).toEqual(['[0 found]']);
    expect(ann.send('search|tea before:2026-02-01|#hall').at(-1)).toBe('[2 found]');
    expect(ann.send('search|has:file|#nowhere')).toEqual(['[there is no room #nowhere]']);
  });

  it('lists a message with its replies, in pages for a tagged request', () => {
    const chat = newChat();
    const ann = chat.createUser('ann');
    const phone = connectDevice(chat, 'phone', 'ann');

    // Line 1 is ann's join, so "tea?" is message 2.
    ann.send('create|#hall', '3|#hall|tea?', '3|#hall|cake?', 'reply|2|yes');
    expect(ann.send('thread|2')).toEqual([
      '[2 2026-01-31 12:00 ann: tea?]',
      '[4 2026-01-31 12:00 ann: yes]',
      '[2 messages]',
    ]);

    expect(ann.send('thread|9')).toEqual(['[you have no message 9]']);
    expect(ann.send('thread|x')).toEqual([
      'Please give a valid input as instructed in the documentation: thread takes a message, and another one behind which to go on, as in thread|17|102',
    ]);

    // The thread now has 102 messages: 2, and 4 to 104. A page has 100 of them and an end line.
    for (let at = 0; at < 100; at += 1) ann.send('reply|2|again');
    const page = phone.send('#3|thread|2').filter((line) => line.startsWith('#3|'));
    expect(page).toHaveLength(101);
    expect(page.at(-1)).toBe('#3|ok|more|102');
    const rest = phone.send('#4|thread|2|102').filter((line) => line.startsWith('#4|'));
    expect(rest).toHaveLength(3);
    expect(rest.at(-1)).toBe('#4|ok|end');
  });
});

describe('devices', () => {
  it('pushes all 90 waiting messages at login', () => {
    const chat = newChat();
    const ann = chat.createUser('ann');
    chat.createUser('bob').send('bye');
    const texts = Array.from({ length: 90 }, (_, n) => `m${n}`);
    for (const text of texts) ann.send(`3|bob|${text}`);
    const phone = chat.n1.connect();
    phone.send(`hello|${clientId('phone')}|1|device`);
    const lines = [...phone.send('#1|0|bob123'), ...phone.read()];
    expect(pushed(lines).map((line) => line.split('|').at(-1))).toEqual(texts);
  });

  it("pushes the lines from an account's other devices, without repeats", () => {
    const chat = newChat();
    const phone = connectDevice(chat, 'phone', 'ann');
    const laptop = connectDevice(chat, 'laptop', 'ann', chat.n2);
    const bob = chat.createUser('bob');
    bob.send('3|ann|hi');
    const toLaptop = laptop.send('#3|3|bob|hello');
    const toPhone = phone.send('#3|create|#hall');
    const allLines = ['@1|bob|bob|AT|text|0|hi', '@2|bob|ann|AT|text|0|hello', '@3|#hall|ann|AT|joined|0|'];

    expect(pushed(toLaptop)).toEqual(allLines.slice(0, 2));
    expect(pushed(toPhone)).toEqual(allLines);

    // Each `send` has already returned the lines up to its own. So nothing more reaches the phone, and the
    // laptop gets only the line that the phone added afterwards.
    expect(pushed(phone.read())).toEqual([]);
    expect(pushed([...phone.send('#4|chats')])).toEqual([]);
    expect(pushed(laptop.read())).toEqual(allLines.slice(2));
  });

  it('resumes after the last acknowledged line on reconnect', () => {
    const chat = newChat();
    const phone = connectDevice(chat, 'phone', 'ann');
    const bob = chat.createUser('bob');
    bob.send('3|ann|one', '3|ann|two', '3|ann|three');
    expect(pushed(phone.read())).toHaveLength(3);

    // The phone acknowledges "one" and "two", which are the messages 1 and 2.
    phone.send('#3|6|2');
    phone.drop();
    bob.send('3|ann|four');

    const reconnected = chat.n2.connect();
    expect(pushed(reconnected.send(`hello|${clientId('phone')}|4|device`))).toEqual([
      '@3|bob|bob|AT|text|0|three',
      '@4|bob|bob|AT|text|0|four',
    ]);
  });

  it('reports a gap to a device that is far behind, but still pushes its mailbox', () => {
    const chat = new PipeHarness({ maxLinesBehind: 3 });
    chat.advance(10);
    const phone = connectDevice(chat, 'phone', 'ann');
    // The phone acknowledges line 1, which is ann's join. bob's join is line 2, and his messages are 3 to 6.
    phone.send('#3|create|#hall', '#4|6|1');
    const bob = chat.createUser('bob', chat.n2);
    bob.send('join|#hall');
    phone.drop();
    bob.send('3|#hall|one', '3|ann|psst', '3|#hall|two', '3|#hall|three');

    const reconnected = chat.n2.connect();
    const lines = reconnected.send(`hello|${clientId('phone')}|5|device`);
    // The lines after 1, up to 6, are skipped. The device must fetch them from the history.
    expect(lines).toContain('!gap|1|6');
    expect(pushed(lines)).toEqual(['@4|bob|bob|AT|text|0|psst']);

    bob.send('3|#hall|four');
    expect(pushed(reconnected.read())).toEqual(['@7|#hall|bob|AT|text|0|four']);
  });

  it('pushes only as many lines as the credit allows, and skips none with credit|n|all', () => {
    const chat = new PipeHarness({ maxLinesBehind: 1 });
    chat.advance(10);
    const phone = connectDevice(chat, 'phone', 'ann');
    phone.send('#3|create|#hall', '#4|6|1');
    phone.drop();
    chat.createUser('bob').send('join|#hall', '3|#hall|one', '3|#hall|two');
    const reconnected = chat.n2.connect();
    // `credit|n` allows the node to push n more lines. With `all`, it reports no gap.
    expect(pushed(reconnected.send('credit|2|all', `hello|${clientId('phone')}|5|device`))).toEqual([
      '@2|#hall|bob|AT|joined|0|',
      '@3|#hall|bob|AT|text|0|one',
    ]);

    expect(pushed(reconnected.send('credit|5'))).toEqual(['@4|#hall|bob|AT|text|0|two']);
    expect(reconnected.send('credit|-1')[0]).toContain('credit takes a number of lines');
  });

  it('accepts escaped line breaks and tabs in a message', () => {
    const chat = newChat();
    const phone = connectDevice(chat, 'phone', 'ann');
    const bob = chat.createUser('bob');
    phone.send('#3|3|bob|a\\n\\tb \\\\n');
    expect(bob.read()).toEqual(['ann: a', 'ann: \\u{9}b \\n']);

    // A device gets the text escaped as it was sent.
    expect(connectDevice(chat, 'laptop', 'bob').send('#3|history|ann')).toEqual([
      '#3|+|1|ann|ann|2026-01-31T12:00:00.000Z|text|0|a\\n\\tb \\\\n',
      '#3|ok|end',
    ]);
  });
});
