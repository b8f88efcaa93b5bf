/* What version 13 of the rules changes about limits, stored settings and rooms without members. */

import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { clientKey } from '../../src/chat/ids.ts';
import type { ChatLimits } from '../../src/chat/state/records.ts';
import { NEXT_RULES } from '../support/next-rules.ts';
import { RefusingUsers } from './conversations/refusing-users.ts';
import { Chat, login, n1, send } from './harness.ts';
import { copyOf } from './snapshot/snapshot-helpers.ts';

const chatBefore = (limits: Partial<ChatLimits> = {}): Chat =>
  new Chat(limits, { version: 12, machine: new ChatMachine({ rules: NEXT_RULES }) });

/** Switches, and goes on with a copy from a snapshot. */
function switchRules(chat: Chat): void {
  const { machine } = chat;
  machine.behaviourChanged(13);
  chat.machine = copyOf(machine, NEXT_RULES);
  expect(chat.machine.recomputeHash()).toBe(machine.stateHash());
}

describe('the switch to version 13', () => {
  it.each([
    [8, 64],
    [7, 7],
    [100, 100],
  ])('turns a clientsPerAccount of %d into %d', (clientsPerAccount, after) => {
    const chat = chatBefore({ clientsPerAccount });
    switchRules(chat);
    expect(chat.machine.limits.clientsPerAccount).toBe(after);
  });

  it('erases the shared setting fileAccess, and no other', () => {
    const chat = chatBefore();
    const values = ['fileAccess', 'someMarker'].map((name) => ({ name, value: '"link"' }));
    chat.do(
      { node: n1, number: 0 },
      { kind: 'operate', operator: 'root', command: { kind: 'settings', values } },
    );
    const storedNames = () => [...chat.machine.people().sharedSettings.keys()].sort();
    expect(storedNames()).toEqual(['fileAccess', 'someMarker']);

    switchRules(chat);
    expect(storedNames()).toEqual(['someMarker']);
  });
});

describe('under version 13, a purge', () => {
  it('frees the results of all 64 clients of an account', () => {
    const chat = chatBefore();
    switchRules(chat);
    chat.do({ node: n1, number: 0 }, { kind: 'when-full', mode: 'refuse' });
    chat.createUser('eve');
    const keys = Array.from({ length: 64 }, (_, i) => `client ${i}`);
    for (const key of keys) {
      const client = chat.connectClient(key);
      chat.doNumbered(client, 1, login('eve123'));
      for (let number = 2; number < 40; number += 1) chat.doNumbered(client, number, send('nobody', 'hi'));
    }
    const evicted = () => keys.filter((key) => chat.machine.client(clientKey(key))?.isEvicted !== false);
    expect(evicted()).toEqual([]);

    const command = { kind: 'purge', name: 'eve', sinceMs: 0, accounts: 1 } as const;
    chat.do({ node: n1, number: 0 }, { kind: 'operate', operator: 'root', command });
    expect(evicted()).toEqual(keys);
  });
});

describe('under delete-oldest, the last member who leaves', () => {
  function textsAfterLeaving(version: number, author: string): readonly string[] {
    const users = new RefusingUsers();
    users.chat.machine.behaviourChanged(version);
    users.asNode({ kind: 'when-full', mode: 'delete-oldest' });
    users.type('bob', 'join|#hall');
    users.say(author, '#hall', 'the plan');
    for (const name of ['bob', 'ann']) users.type(name, 'leave|#hall');
    return users.storedTexts();
  }

  it("deletes others' messages only before version 13", () => {
    expect([textsAfterLeaving(12, 'bob'), textsAfterLeaving(13, 'bob')]).toEqual([[], ['the plan']]);
  });
});
