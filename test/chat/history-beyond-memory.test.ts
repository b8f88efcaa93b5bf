/*
 * From version 6 of the chat's rules on, the text of stored messages can move to a file, so only their index
 * counts toward the memory limit (`stateBytes`).
 *
 * The command `found` creates a room, and `bring` imports a batch of lines from another chat.
 */

import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { accountIndex } from '../../src/chat/ids.ts';
import { recomputeBytes } from '../../src/chat/state/chat-state.ts';
import { Chat, n1 } from './harness.ts';
import { piecesOf, restore } from './snapshot/snapshot-helpers.ts';

const STATE_BYTES = 200_000;

/**
 * Returns a machine with a small memory limit, after sending `lines` messages under the given version of the
 * rules.
 */
function machineWithLines(lines: number, version: number, characters = 200): ChatMachine {
  const machine = new ChatMachine();
  const chat = new Chat({ stateBytes: STATE_BYTES, storedMessages: 1_000_000 }, { version, machine });
  const ann = chat.createUser('ann');
  chat.do(ann, { kind: 'found', room: '#tea', entry: 'open', shows: 'all' });
  for (let at = 0; at < lines; at += 1) {
    const result = chat.do(ann, { kind: 'send', to: '#tea', text: 'x'.repeat(characters), wallTimeMs: 0 });
    if (result.kind !== 'done') throw new Error(`line ${at} was refused: ${JSON.stringify(result)}`);
  }
  return machine;
}

describe('message text in history', () => {
  it('counts toward the memory limit up to version 5 of the rules', () => {
    // The texts, 2,000 of 200 bytes, are twice the limit, so most of the lines are trimmed.
    expect(machineWithLines(2_000, 5).counts().messages).toBeLessThan(500);
  });

  it('is capped at 8.5 times the memory limit in version 6, to protect the disk', () => {
    // 1,000 lines of 8,000 bytes are 40 times the limit. The text that stays is 7.9 to 8.9 times the limit.
    const machine = machineWithLines(1_000, 6, 8_000);
    expect((machine.counts().messages * 8_000) / STATE_BYTES).toBeCloseTo(8.4, 0);
    expect(machine.historyFigures().linesLeft).toBeLessThan(100);
    expect(recomputeBytes(machine.freeze())).toBe(machine.memoryUse().usedBytes);
  });

  it('does not count toward the memory limit in version 6, also after a snapshot', () => {
    // The texts alone, 2,000 of 200 bytes, are twice the limit.
    const machine = machineWithLines(2_000, 6);
    expect(machine.counts().messages).toBeGreaterThanOrEqual(2_000);
    const copy = new ChatMachine();
    restore(copy, piecesOf(machine));
    expect(copy.memoryUse()).toEqual(machine.memoryUse());
    expect(copy.memoryUse().usedBytes).toBeLessThan(STATE_BYTES / 2);
  });

  it('is trimmed in version 6 when its index fills the memory, without refusing messages', () => {
    // `machineWithLines` throws if a message is refused.
    const machine = machineWithLines(10_000, 6);
    expect(machine.counts().messages).toBeGreaterThan(5_000);
    expect(machine.memoryUse().usedBytes).toBeLessThan(STATE_BYTES);
  });

  it('can be imported in version 6 until its index nearly fills the memory', () => {
    const chat = new Chat({ stateBytes: STATE_BYTES, storedMessages: 1_000_000 });
    const node = { node: n1, number: 0 };
    chat.do(node, { kind: 'clock', wallTimeMs: 1_700_000_000_000 });
    const line = {
      by: 0,
      laterMs: 1,
      answersBeforeMs: 0,
      kind: 'text',
      text: 'x'.repeat(200),
      reactions: [],
      file: null,
      isPinned: false,
    } as const;
    /**
     * Imports 100 lines. They are 1 ms apart, so `after`, the time of the last imported line, is also their
     * count.
     */
    const importBatch = (after: number) =>
      chat.do(node, {
        kind: 'bring',
        origin: 'slack T1 C1',
        beginning: { kind: 'room', name: '#lobby', topic: '', aside: '' },
        after,
        authors: [{ account: accountIndex(0), name: 'cem~' }],
        lines: Array.from({ length: 100 }, () => line),
        opening: null,
      });

    let imported = 0;
    while (importBatch(imported).kind === 'done') imported += 100;

    expect(importBatch(imported)).toMatchObject({ kind: 'full', what: 'bytes' });
    // The text of 4,000 lines is four times the limit.
    expect(imported).toBeGreaterThan(4_000);
    expect(chat.machine.counts().messages).toBe(imported);
  });

  it('stops counting toward the memory limit on an upgrade from version 5', () => {
    const machine = machineWithLines(200, 5);
    const before = machine.memoryUse().usedBytes;
    machine.behaviourChanged(6);
    // At least the text of the 200 lines, 200 bytes each, no longer counts.
    expect(machine.memoryUse().usedBytes).toBeLessThan(before - 200 * 200);
  });
});
