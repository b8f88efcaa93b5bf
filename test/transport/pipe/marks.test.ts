import { describe, expect, it } from 'vitest';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { PipeHarness, type Person } from './pipe-harness.ts';

/** Connects a device of ann to the given node. */
function connectDevice(name: string, node: PipeHarness['n1']): Person {
  const person = node.connect();
  person.says(`hello|${name.padEnd(22, 'x')}|1|device`, '#1|0|ann123');
  return person;
}

const denEntry = (lines: readonly string[]): string | undefined =>
  lines.find((line) => line.includes('|#den|'));

describe('unread command', () => {
  it("notifies the user's other devices, and gives all of them the same unread count", () => {
    const chat = new PipeHarness({}, {}, NEXT_RULES);
    const [ann, bob] = [chat.person('ann'), chat.person('bob')];
    ann.says('create|#den');
    bob.says('join|#den', '3|#den|one', '3|#den|two');
    const [phone, laptop] = [connectDevice('phone', chat.n1), connectDevice('laptop', chat.n2)];
    phone.says('#2|read|#den|4');
    laptop.read();
    expect(phone.says('#3|unread|3')).toContain('#3|ok|[#den is unread from message 3 on]');
    expect(laptop.read()).toContain('!changed|');
    expect(denEntry(laptop.says('#2|chats'))).toMatch(/;unread=2;read=4;.*;marked=3/);
    // Repeating the old read mark without `seen` does not clear the unread mark.
    laptop.says('#3|read|#den|4');
    expect(denEntry(phone.says('#4|chats'))).toMatch(/;unread=2;read=4;/);
    phone.read();
    laptop.says('#4|read|#den|4|seen');
    expect(phone.read()).toContain('!changed|');
    expect(denEntry(phone.says('#5|chats'))).toMatch(/;unread=0;read=4;(?!.*marked)/);
  });
});
