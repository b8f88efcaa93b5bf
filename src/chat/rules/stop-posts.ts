import type { AccountIndex } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { missedTimeOf } from '../state/later.ts';

/**
 * The changes that fail an account's posts at once, because an intruder may have scheduled them. That
 * includes missed posts, which could wait again.
 */
export const stopScheduledPosts = (
  state: ChatState,
  account: AccountIndex,
  reason: 'banned' | 'reset',
): readonly Change[] =>
  state.laterOf
    .of(account)
    .filter((it) => it.target !== null && (it.status !== 'failed' || missedTimeOf(state, it) !== null))
    .map((it) => ({
      kind: 'setLaterItem',
      item: { ...it, status: 'failed', failure: { reason, dueMs: it.dueMs } },
    }));
