/* A cluster that is restored from a backup skips message IDs, because the old cluster may have used them. */

import { describe, expect, it } from 'vitest';
import { Chat, send } from './harness.ts';
import { checkInvariants } from './invariants.ts';
import { copyOf } from './snapshot/snapshot-helpers.ts';

const DAY_MS = 24 * 3_600_000;
/** So many that visiting each would take hours. */
const SKIPPED = 1e14;

describe('ChatMachine.skipMessageNumbers', () => {
  /** A chat with 40 messages and then the gap, restored from a snapshot. */
  const chatWithGap = (): Chat => {
    const chat = new Chat();
    const ann = chat.createUser('ann');
    chat.createUser('bob');
    for (let count = 0; count < 40; count += 1) chat.do(ann, send('bob', `old ${count}`));
    chat.machine.skipMessageNumbers(SKIPPED);
    const restored = chat.withMachine(copyOf(chat.machine));
    expect(restored.machine.stateHash()).toBe(chat.machine.stateHash());
    expect(restored.machine.memoryUse()).toEqual(chat.machine.memoryUse());
    return restored;
  };

  it('numbers new messages above the gap, and keeps the old ones', () => {
    const chat = chatWithGap();
    expect(chat.do(chat.createUser('eve'), send('bob', 'new'))).toMatchObject({
      kind: 'sent',
      id: SKIPPED + 41,
    });
    expect(chat.machine.counts().messages).toBe(41);
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
    expect(checkInvariants(chat.machine).size).toBe(chat.machine.counts().messages);
  });

  it('lets history expire across the gap without visiting each skipped ID', () => {
    const chat = chatWithGap();
    const eve = chat.createUser('eve');
    for (let day = 0; day < 800; day += 1) {
      chat.advanceTime(DAY_MS);
      chat.do(eve, send('eve', `day ${day}`));
    }
    expect(chat.machine.freeze().conversations.trimmedTo).toBeGreaterThan(SKIPPED);
    expect(checkInvariants(chat.machine).size).toBe(chat.machine.counts().messages);
  });
});
