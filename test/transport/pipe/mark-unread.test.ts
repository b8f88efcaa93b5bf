/*
 * `unread|ID` marks a conversation as unread from that message on, and `read|ROOM|ID` moves the read mark.
 * `!changed|` asks a device to reload its list of conversations (`chats`).
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

/** Connects a device of ann to the given node. */
function connectDevice(name: string, node: PipeHarness['n1']): SimulatedConnection {
  const person = node.connect();
  person.send(`hello|${name.padEnd(22, 'x')}|1|device`, '#1|0|ann123');
  return person;
}

/** The line for #den in a reply to `chats`. */
const denEntry = (lines: readonly string[]): string | undefined =>
  lines.find((line) => line.includes('|#den|'));

describe('unread command', () => {
  it("notifies the user's other devices, and gives all of them the same unread count", () => {
    const chat = new PipeHarness();
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    ann.send('create|#den');
    bob.send('join|#den', '3|#den|one', '3|#den|two');
    const [phone, laptop] = [connectDevice('phone', chat.n1), connectDevice('laptop', chat.n2)];
    // Lines 1 and 2 are the joins, and 3 and 4 are bob's messages.
    phone.send('#2|read|#den|4');
    laptop.read();
    expect(phone.send('#3|unread|3')).toContain('#3|ok|[#den is unread from message 3 on]');
    expect(laptop.read()).toContain('!changed|');
    expect(denEntry(laptop.send('#2|chats'))).toMatch(/;unread=2;read=4;.*;marked=3/);
    // Repeating the old read mark without `seen` does not clear the unread mark.
    laptop.send('#3|read|#den|4');
    expect(denEntry(phone.send('#4|chats'))).toMatch(/;unread=2;read=4;/);
    phone.read();
    laptop.send('#4|read|#den|4|seen');
    expect(phone.read()).toContain('!changed|');
    expect(denEntry(phone.send('#5|chats'))).toMatch(/;unread=0;read=4;(?!.*marked)/);
  });
});
