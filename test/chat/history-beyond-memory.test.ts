import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { accountIndex } from '../../src/chat/ids.ts';
import { recomputeBytes } from '../../src/chat/state/chat-state.ts';
import { NEXT_RULES } from '../support/next-rules.ts';
import { Chat, n1, nextChat } from './harness.ts';
import { piecesOf, restore } from './snapshot/carry.ts';

const STATE_BYTES = 200_000;

/** A chat with little memory, after this many lines. */
function after(lines: number, version: number, characters = 200): ChatMachine {
  const machine = new ChatMachine({ rules: NEXT_RULES });
  const chat = new Chat({ stateBytes: STATE_BYTES, storedMessages: 1_000_000 }, machine);
  machine.behaviourChanged(version);
  const ann = chat.person('ann');
  chat.do(ann, { kind: 'found', room: '#tea', entry: 'open', shows: 'all' });
  for (let at = 0; at < lines; at += 1) {
    const result = chat.do(ann, { kind: 'send', to: '#tea', text: 'x'.repeat(characters), wallTimeMs: 0 });
    if (result.kind !== 'done') throw new Error(`line ${at} was refused: ${JSON.stringify(result)}`);
  }
  return machine;
}

describe('the text of history', () => {
  it('counts against the memory limit up to version 5 of the rules', () => {
    expect(after(2_000, 5).counts().messages).toBeLessThan(500);
  });

  it('takes at most 8.5 times the memory limit in version 6, so that long messages cannot fill the disk', () => {
    const machine = after(1_000, 6, 8_000);
    expect((machine.counts().messages * 8_000) / STATE_BYTES).toBeCloseTo(8.4, 0);
    expect(machine.historyFigures()?.linesLeft).toBeLessThan(100);
    expect(recomputeBytes(machine.freeze())).toBe(machine.room().usedBytes);
  });

  it('does not count from version 6 on, also after a snapshot', () => {
    const machine = after(2_000, 6);
    expect(machine.counts().messages).toBeGreaterThanOrEqual(2_000);
    const copy = new ChatMachine({ rules: NEXT_RULES });
    restore(copy, piecesOf(machine));
    expect(copy.room()).toEqual(machine.room());
    expect(copy.room().usedBytes).toBeLessThan(STATE_BYTES / 2);
  });

  it('is still deleted in version 6 when its index fills the memory, and no message is refused', () => {
    const machine = after(10_000, 6);
    expect(machine.counts().messages).toBeGreaterThan(5_000);
    expect(machine.room().usedBytes).toBeLessThan(STATE_BYTES);
  });

  it('may be imported in version 6 until its index nearly fills the memory, and displaces nothing', () => {
    const chat = nextChat({ stateBytes: STATE_BYTES, storedMessages: 1_000_000 });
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
    const bring = (after: number) =>
      chat.do(node, {
        kind: 'bring',
        origin: 'slack T1 C1',
        beginning: { kind: 'room', name: '#lobby', topic: '', aside: '' },
        after,
        authors: [{ account: accountIndex(0), name: 'cem~' }],
        lines: Array.from({ length: 100 }, () => line),
        opening: null,
      });
    let brought = 0;
    while (bring(brought).kind === 'done') brought += 100;
    expect(bring(brought)).toMatchObject({ kind: 'full', what: 'bytes' });
    expect(brought).toBeGreaterThan(4_000);
    expect(chat.machine.counts().messages).toBe(brought);
  });

  it('stops counting when a chat is upgraded from version 5', () => {
    const machine = after(200, 5);
    const before = machine.room().usedBytes;
    machine.behaviourChanged(6);
    expect(machine.room().usedBytes).toBeLessThan(before - 200 * 200);
  });
});
