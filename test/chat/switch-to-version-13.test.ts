/* What version 13 of the rules changes about limits, stored settings and rooms without members. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { clientKey } from '../../src/chat/ids.ts';
import type { ChatLimits } from '../../src/chat/state/records.ts';
import { VERSION_WITH } from '../../src/chat/version-table.ts';
import { NEXT_RULES } from '../support/next-rules.ts';
import { RefusingUsers } from './conversations/refusing-users.ts';
import { Chat, login, n1, send } from './harness.ts';
import { copyOf } from './snapshot/snapshot-helpers.ts';

const chatBefore = (limits: Partial<ChatLimits> = {}, version = 12): Chat =>
  new Chat(limits, { version, machine: new ChatMachine({ rules: NEXT_RULES }) });

/** Switches, and goes on with a copy from a snapshot. */
function switchRules(chat: Chat): void {
  const { machine } = chat;
  machine.behaviourChanged(13);
  chat.machine = copyOf(machine, NEXT_RULES);
  expect(chat.machine.recomputeHash()).toBe(machine.stateHash());
}

describe('the switch to version 13', () => {
  it('raises only the former default of clientsPerAccount, and erases only fileAccess, from any version', async () => {
    const versions = fc.integer({ min: VERSION_WITH.sharedSettings, max: 12 });
    const settings = fc.subarray(['aMarker', 'fileAccess', 'someMarker']);
    await fc.assert(
      fc.property(
        versions,
        fc.constantFrom(7, 8, 8, 9, 100),
        settings,
        (version, clientsPerAccount, names) => {
          const chat = chatBefore({ clientsPerAccount }, version);
          const values = names.map((name) => ({ name, value: '"link"' }));
          const command = { kind: 'settings', values } as const;
          chat.do({ node: n1, number: 0 }, { kind: 'operate', operator: 'root', command });
          const storedNames = () => [...chat.machine.people().sharedSettings.keys()].sort();

          // Until version 13, a node can go back to a release that needs both as they are.
          if (version % 2 === 0) chat.machine.behaviourChanged(12);
          expect([chat.machine.limits.clientsPerAccount, storedNames()]).toEqual([clientsPerAccount, names]);

          switchRules(chat);
          expect(chat.machine.limits.clientsPerAccount).toBe(
            clientsPerAccount === 8 ? 64 : clientsPerAccount,
          );
          expect(storedNames()).toEqual(names.filter((it) => it !== 'fileAccess'));
        },
      ),
      { numRuns: 30 },
    );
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
