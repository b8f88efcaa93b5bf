/*
 * Sends texts that are easy to mangle (markup, links, invisible characters) through each transport, and
 * checks that they arrive exactly as typed.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { decodeDeviceText } from '../../src/chat/text/visible-text.ts';
import { plainText } from '../../src/chat/text/markup.ts';
import { HIDDEN_SIGNS, LINKED_TEXTS, MARKED_TEXTS, PLAIN_TEXTS } from '../chat/text/sample-texts.ts';
import { LineClient } from '../support/line-client.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import { IrcChat, type IrcClient } from './irc/irc-harness.ts';
import { PipeHarness, type SimulatedConnection } from './pipe/pipe-harness.ts';

// `PLAIN` texts have no markup. Each entry of `MARKED` starts with a text that has markup or a link.
const [PLAIN, MARKED] = [
  [...PLAIN_TEXTS, ...HIDDEN_SIGNS],
  [...MARKED_TEXTS, ...LINKED_TEXTS],
];
const ALL = [...PLAIN, ...MARKED.map(([typed]) => typed)].filter((text) => !text.includes('\n'));

describe('message text over the pipe protocol', () => {
  const chat = new PipeHarness();
  chat.advance(10);
  const ann = chat.createUser('ann');
  const bob = chat.createUser('bob', chat.n2);

  // eve reads as a device, which gets messages in another format than bob's plain connection.
  const device: SimulatedConnection = chat.n2.connect();
  device.send(`hello|${'page'.padEnd(22, 'x')}|1|device`, '#1|1|eve', '#2|join|#hall');
  ann.send('create|#hall');
  bob.send('join|#hall');
  device.send('#3|join|#hall');

  it.each(ALL)('is unchanged in delivery, history and search: %s', (text) => {
    // Discard what the previous row has left unread.
    bob.read();
    device.read();
    ann.send(`3|#hall|${text}`);
    expect(bob.read()).toEqual([`ann in #hall: ${text}`]);
    const [line = ''] = device.read();
    // The text is the seventh field of a pushed line, and may itself contain `|`.
    expect(decodeDeviceText(line.split('|').slice(6).join('|'))).toBe(text);
    expect(bob.send('history|#hall|1')[0]).toContain(` ann: ${text}]`);

    ann.send(`3|bob|${text}`);
    expect(bob.read()).toEqual([`ann: ${text}`]);

    for (const word of text.split(/[\s|]+/).filter((part) => part !== ''))
      expect(bob.send(`search|${word}|#hall`).join('\n'), word).toContain(` ann: ${text}]`);
  });

  it.each(PLAIN)('is unchanged in notifications and previews: %s', (text) => {
    expect(plainText(text)).toBe(text);
  });
});

describe('message text over IRC', () => {
  let chat: IrcChat;
  let ann: IrcClient;
  let bob: LineClient;
  beforeAll(async () => {
    chat = await IrcChat.start();
    ann = await chat.logIn('ann');
    bob = await LineClient.connect({ host: '127.0.0.1', port: chat.pipePort });
    await bob.ask('1|bob');
  });
  afterAll(() => chat.stop());

  it('is unchanged in both directions', async () => {
    // A normal run sends every twelfth text, and all those with invisible characters.
    const sample = ALL.filter((text, index) => IS_DEEP || HIDDEN_SIGNS.includes(text) || index % 12 === 0);
    for (const text of sample) {
      ann.send(`PRIVMSG bob :${text}`);
      expect(await bob.nextLine()).toBe(`ann: ${text}`);
      bob.send(`3|ann|${text}`);
      const line = await ann.until(/ PRIVMSG ann /);
      expect(line.replace(/^\S+ PRIVMSG ann :?/, '')).toBe(text);
      // Skip the reply to bob's own command.
      await bob.nextLine();
    }
  });
});
