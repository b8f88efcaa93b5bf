/*
 * `limit-chat` changes the limits of a running chat; null leaves a limit unchanged. The node submits it
 * itself, on connection number 0, and `noted` means success.
 */

import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import { Chat, logout, n1, send } from './harness.ts';
import { copyOf } from './snapshot/snapshot-helpers.ts';

type Limits = Extract<CommandBody, { readonly kind: 'limit-chat' }>;

const UNCHANGED = { memoryMB: null, storedMessages: null, accounts: null, mailboxMessages: null };

const setLimits = (chat: Chat, changes: Partial<Limits>) =>
  chat.do({ node: n1, number: 0 }, { kind: 'limit-chat', ...UNCHANGED, ...changes });

describe('the limit-chat command', () => {
  it('applies the given limits from the next command on, and keeps the others', () => {
    const chat = new Chat({ accounts: 1 });
    const before = chat.machine.limits;
    const ann = chat.createUser('ann');
    const createBob = { kind: 'create', name: 'bob', passwordHash: null } as const;
    expect(chat.do(chat.connect(), createBob)).toMatchObject({ kind: 'full', what: 'accounts' });

    expect(setLimits(chat, { accounts: 2, memoryMB: 2_000 })).toEqual({ kind: 'noted' });
    expect(chat.do(chat.connect(), createBob)).toMatchObject({ kind: 'created' });
    expect(chat.machine.limits).toEqual({ ...before, accounts: 2, stateBytes: 2_000 * 2 ** 20 });

    // The new limits are part of the hash and of snapshots.
    chat.do(ann, send('bob', 'hi'));
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
    expect(copyOf(chat.machine).limits).toEqual(chat.machine.limits);
  });

  it('accepts the largest memory limit without breaking snapshots', () => {
    const chat = new Chat();
    setLimits(chat, { memoryMB: Number.MAX_SAFE_INTEGER });
    expect(copyOf(chat.machine).limits).toEqual(chat.machine.limits);
  });

  it('refuses a limit below current usage, reports the usage, and changes nothing', () => {
    const chat = new Chat();
    const ann = chat.createUser('ann');
    chat.do(chat.createUser('bob'), logout);
    for (let i = 0; i < 3; i += 1) chat.do(ann, send('bob', 'hi'));
    const before = chat.machine.stateHash();
    /** Each limit that is too low, with the current usage that the refusal reports. */
    const refusals: readonly (readonly [Partial<Limits>, number])[] = [
      [{ accounts: 1 }, 2],
      [{ storedMessages: 2 }, 3],
      [{ mailboxMessages: 2 }, 3],
      // The memory in use is rounded up to 1 MB.
      [{ memoryMB: 0 }, 1],
    ];

    for (const [changes, used] of refusals) {
      const [subject] = Object.keys(changes);
      // The valid change to 50 accounts must not take effect either.
      const result = setLimits(chat, { accounts: 50, ...changes });
      expect(result).toEqual({ kind: 'refused', why: 'limit-in-use', subject, limit: used });
    }
    expect(chat.machine.stateHash()).toBe(before);

    // Limits that equal the usage are accepted.
    expect(setLimits(chat, { accounts: 2, storedMessages: 3, mailboxMessages: 3, memoryMB: 1 })).toEqual({
      kind: 'noted',
    });
  });
});
