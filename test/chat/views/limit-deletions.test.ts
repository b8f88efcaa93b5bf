/*
 * `deletionsByLimit(name, limit)` estimates how much a lower limit would delete, so that an operator can be
 * warned. The tests compare the estimate with the real outcome. `configure` and `limit-chat` change limits,
 * with the result `noted`; for the latter, null leaves a limit unchanged. The command `found` creates a room.
 */

import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { DEFAULT_CONVERSATION_LIMITS } from '../../../src/chat/state/conversation.ts';
import { accountIndex } from '../../../src/chat/ids.ts';
import { Chat, n1, send } from '../harness.ts';

const NODE = { node: n1, number: 0 };
const MEGABYTE = 2 ** 20;
/** Limits that are so high that nothing is deleted. */
const KEEP_ALL = { ...DEFAULT_CONVERSATION_LIMITS, historyDays: 36_500, historyLines: 1_000_000 };
const UNCHANGED = { memoryMB: null, storedMessages: null, accounts: null, mailboxMessages: null };

/** A chat in which ann has written 400 lines a day for ten days, a quarter of them in a second room. */
function chatWithHistory(lineLength = 90) {
  const chat = new Chat({ storedMessages: 1_000_000 });
  chat.do(NODE, { kind: 'configure', limits: KEEP_ALL });
  const ann = chat.createUser('ann');
  for (const room of ['#tea', '#pie']) chat.do(ann, { kind: 'found', room, entry: 'open', shows: 'all' });
  for (let line = 0; line < 4_000; line++) {
    // 216 seconds are a 400th of a day.
    chat.advanceTime(216_000);
    chat.do(ann, send(line % 4 === 0 ? '#pie' : '#tea', 'x'.repeat(lineLength)));
  }
  return { chat, ann };
}

const estimate = ({ machine }: Chat, name: string, limit: number): number =>
  [...machine.deletionsByLimit(name, limit)].reduce((sum, count) => sum + count, 0);

/** Applies a change of limits, and returns how many messages trimming then deletes. */
function deletedBy(chat: Chat, change: CommandBody): number {
  const before = chat.machine.counts().messages;
  expect(chat.do(NODE, change).kind).toBe('noted');
  while (chat.machine.conversations().needsTrimming) chat.do(NODE, { kind: 'trim' });
  return before - chat.machine.counts().messages;
}

describe('deletionsByLimit', () => {
  it.each([
    ['historyDays', 3, { kind: 'configure', limits: { ...KEEP_ALL, historyDays: 3 } }],
    ['historyLines', 2_000, { kind: 'configure', limits: { ...KEEP_ALL, historyLines: 2_000 } }],
    ['storedMessages', 5_000, { kind: 'limit-chat', ...UNCHANGED, storedMessages: 5_000 }],
  ] as const)('predicts how many messages a lower %s deletes', (name, limit, change) => {
    const { chat } = chatWithHistory();

    // A limit of 30,000 is above what the chat has, whether in days or lines.
    expect(estimate(chat, name, 30_000)).toBe(0);
    const count = estimate(chat, name, limit);
    expect(count).toBeGreaterThan(1_000);
    // Trimming for space deletes four lines at a time.
    expect(deletedBy(chat, change)).toBe(name === 'storedMessages' ? 4 * Math.ceil(count / 4) : count);
  });

  it('predicts within 2 percent what a lower memoryMB deletes', () => {
    const { chat } = chatWithHistory(3_000);
    const count = estimate(chat, 'memoryMB', 1);
    const deleted = deletedBy(chat, { kind: 'limit-chat', ...UNCHANGED, memoryMB: 1 });
    expect(deleted).toBeGreaterThan(0);
    expect(Math.abs(count - deleted)).toBeLessThanOrEqual(0.02 * deleted);
  });

  it('counts nothing for a limit that is refused because it is below current use', () => {
    const { chat } = chatWithHistory();
    expect([estimate(chat, 'storedMessages', 100), estimate(chat, 'memoryMB', 0)]).toEqual([0, 0]);
  });

  it('counts the oldest files above filesMB, and the accounts above filesOfSenderMB', () => {
    const { chat, ann } = chatWithHistory();
    for (const [at, megabytes] of [1, 1, 5, 2].entries()) {
      const id = String(at).repeat(32);
      const file = { id, name: 'a.png', type: 'image/png', bytes: megabytes * MEGABYTE, checksum: 'c' };
      const ticket = { account: accountIndex(1), clusterMs: chat.machine.files().ticketClusterMs };
      chat.do(ann, { kind: 'file', to: '#tea', text: 'a file', file, ticket });
    }

    // The files have 9 MB in all. The oldest two must go to reach 7 MB, three for 6 MB, and all for 0.
    expect([9, 7, 6, 0].map((limit) => estimate(chat, 'filesMB', limit))).toEqual([0, 2, 3, 4]);
    expect([9, 8].map((limit) => estimate(chat, 'filesOfSenderMB', limit))).toEqual([0, 1]);
  });
});
