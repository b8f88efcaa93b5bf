/*
 * `historyFigures` gives operators statistics about the stored history: its number of lines, how fast it
 * grows, and how many more lines fit. The command `found` creates a room.
 */

import { describe, expect, it } from 'vitest';
import {
  DEFAULT_CONVERSATION_LIMITS,
  type ConversationLimits,
} from '../../../src/chat/state/conversation.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import { Chat, n1, send } from '../harness.ts';

const HOUR_MS = 3_600_000;

/** A chat in which ann writes `perHour` lines to #tea every hour, for this many days. */
function chatAfterDays(
  days: number,
  perHour: number,
  limits: Partial<ConversationLimits>,
  chatLimits: Partial<ChatLimits> = {},
) {
  const chat = new Chat({ storedMessages: 1_000_000, ...chatLimits });
  chat.do(
    { node: n1, number: 0 },
    { kind: 'configure', limits: { ...DEFAULT_CONVERSATION_LIMITS, ...limits } },
  );
  const ann = chat.createUser('ann');
  chat.do(ann, { kind: 'found', room: '#tea', entry: 'open', shows: 'all' });
  const write = (lines: number): void => {
    for (let line = 0; line < lines; line++) chat.do(ann, send('#tea', 'x'.repeat(90)));
  };

  for (let hour = 0; hour < 24 * days; hour++) {
    chat.advanceTime(HOUR_MS);
    write(perHour);
  }
  return { chat, write, figures: () => chat.machine.historyFigures() };
}

describe('ChatMachine.historyFigures', () => {
  it('reports no deletions far from the limits, and no growth rate in the first days', () => {
    expect(chatAfterDays(2, 2, {}).figures()).toMatchObject({
      lines: 97, // 96 messages, and ann's joining
      addedPerDay: null,
      deletedPerDay: 0,
    });
  });

  it('counts the lines that expire per day', () => {
    const { addedPerDay, deletedPerDay } = chatAfterDays(8, 5, { historyDays: 4 }).figures();
    // Five lines an hour are 120 a day. The figure for deletions may be up to an hour's lines higher.
    expect(addedPerDay).toBe(120);
    expect(deletedPerDay).toBeGreaterThanOrEqual(120);
    expect(deletedPerDay).toBeLessThanOrEqual(125);
  });

  it('counts the lines that a full conversation displaces per day', () => {
    expect(chatAfterDays(4, 5, { historyLines: 200 }).figures()).toMatchObject({
      fullConversations: 1,
      deletedPerDay: 120,
    });
  });

  it('ignores a single flood, and the ID gap after a restore, in the growth rate', () => {
    const { chat, write, figures } = chatAfterDays(4, 5, {});
    chat.machine.skipMessageNumbers(400_000_000);
    write(2_000);
    expect(figures().addedPerDay).toBe(120);
  });

  it.each([
    ['memoryMB', { stateBytes: 1_000_000 }],
    ['storedMessages', { storedMessages: 5_000 }],
  ])('predicts how many more lines fit under %s', (limitedBy, limits) => {
    const { write, figures } = chatAfterDays(1, 50, { historyLines: 1_000_000 }, limits);
    const { lines, linesLeft } = figures();

    // Just below the prediction, nothing is deleted. Just above it, the limit is reached.
    write(Math.floor(0.97 * linesLeft));
    expect(figures()).toMatchObject({ lines: lines + Math.floor(0.97 * linesLeft), deletedPerDay: 0 });
    write(Math.floor(0.1 * linesLeft));
    expect(figures()).toMatchObject({ linesLeft: 0, limitedBy });
    expect(figures().deletedPerDay).toBeGreaterThan(0);
  });
});
