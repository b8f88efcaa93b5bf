/* A chat with the accounts ann and ben, into which a node imports. */

import { expect } from 'vitest';
import { accountIndex } from '../../../../src/chat/ids.ts';
import type { ChatLimits } from '../../../../src/chat/state/records.ts';
import { Chat, n1, type TestConnection } from '../../harness.ts';
import { copyOf } from '../../snapshot/snapshot-helpers.ts';

export const NODE: TestConnection = { node: n1, number: 0 };
export const [ANN, BEN] = [accountIndex(1), accountIndex(2)];
export const NOW = 1_700_000_000_000;

export function newChat(limits: Partial<ChatLimits> = {}): Chat {
  const chat = new Chat(limits);
  chat.createUser('ann');
  chat.createUser('ben');
  chat.do(NODE, { kind: 'clock', wallTimeMs: NOW });
  return chat;
}

/** Asserts that the state hash is correct, and that a snapshot restores the same hash and size. */
export function expectConsistent({ machine }: Chat): void {
  expect(machine.recomputeHash()).toBe(machine.stateHash());
  const copy = copyOf(machine);
  expect(copy.stateHash()).toBe(machine.stateHash());
  expect(copy.memoryUse()).toEqual(machine.memoryUse());
}
