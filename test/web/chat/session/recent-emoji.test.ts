import { expect, it } from 'vitest';
import { MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { RecentEmoji } from '../../../../src/web/chat/session/recent-emoji.ts';

it('RecentEmoji lists the most recently used emoji first, without duplicates', () => {
  const recentEmoji = new RecentEmoji(new MemoryStorage());
  const defaults = recentEmoji.last;
  recentEmoji.use('🦉');
  recentEmoji.use('👍');
  expect(recentEmoji.last.slice(0, 2)).toEqual(['👍', '🦉']);
  // 👍 is one of the defaults, so only 🦉 was added.
  expect(recentEmoji.last).toHaveLength(defaults.length + 1);
});
