/*
 * Random fields for the sidebar's commands, and for those of Later. `all-commands.ts` has the other commands.
 */

import { accountIndex, type MessageId } from '../../src/chat/ids.ts';
import type { Chat } from './harness.ts';

const NOW_MS = 1.7e12;
const HOUR_MS = 3_600_000;

interface Draws {
  readonly to: () => string;
  readonly text: () => string;
  readonly message: () => MessageId;
}

export function laterMakers(
  chat: Chat,
  pick: <const Value>(...values: readonly Value[]) => Value,
  draws: Draws,
) {
  const number = () => ({ number: pick(1, 1, 2, 3, 4) });
  const timedText = () => ({
    timing: {
      nowMs: NOW_MS,
      dueMs: pick(0, NOW_MS, NOW_MS, NOW_MS + HOUR_MS),
      repeat: pick('', '', '', 'mon 09:00 UTC'),
    },
    text: draws.text(),
  });

  return {
    section: () => ({ conversation: draws.to(), name: pick('', 'Sales', 'Büro') }),
    close: () => ({ conversation: draws.to(), message: draws.message() }),
    save: () => ({ message: draws.message() }),
    remind: () => ({ ...timedText(), message: pick<MessageId | 0>(0, draws.message()) }),
    schedule: () => ({ to: draws.to(), ...timedText() }),
    'later-change': () => ({ ...number(), ...timedText() }),
    'later-drop': number,
    fire() {
      const guess = { account: accountIndex(1), number: 1, dueMs: NOW_MS, repeat: '' };
      const timers = chat.machine.conversations().dueTimers(2 * NOW_MS, 9);
      const { dueMs, repeat, ...item } = pick<typeof guess>(guess, ...timers, ...timers);
      // A time can be the largest number that a command carries.
      const after = (ms: number): number => Math.min(Math.max(0, dueMs + ms), Number.MAX_SAFE_INTEGER);
      const nowMs = after(pick(0, 0, 0, -1, 2 * HOUR_MS));
      return {
        account: item.account,
        number: item.number,
        timing: { nowMs, dueMs, repeat },
        nextMs: after(24 * HOUR_MS),
      };
    },
  };
}
