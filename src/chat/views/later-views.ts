/* Reads Later (`state/later.ts`): one user's items, and the timers that the leader must fire. */

import { countEntries } from '../../base/work.ts';
import { NO_MESSAGE, type AccountIndex } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { ALWAYS, NO_TIME, currentNameOf, idlePeriodOf, isIn, type LaterItem } from '../state/later.ts';
import type { FailureReason } from '../text/later.ts';
import { isoTime } from '../text/search-terms.ts';

/** An item as its owner sees it. The protocol and a user's export have these names, and ISO 8601 times. */
export interface LaterSummary {
  readonly number: number;
  readonly kind: 'saved' | 'reminder' | 'post';
  readonly status: Exclude<LaterItem['status'], 'restored'>;
  readonly due?: string;
  readonly repeat?: string;
  readonly message?: number;
  /** The message of the built-in account, for a reminder that has been sent. */
  readonly sent?: number;
  readonly to?: string;
  /** Set if `to` is a deleted account, or a room that the owner is no longer in. */
  readonly gone?: true;
  /** Why the occurrence that was due at `failed` stored no message. */
  readonly reason?: FailureReason;
  readonly failed?: string;
  readonly text: string;
}

export const laterItemsOf = (state: ChatState, account: AccountIndex): readonly LaterSummary[] =>
  state.laterOf
    .of(account)
    .map((item) => summaryOf(state, item))
    .sort((a, b) => a.number - b.number);

function summaryOf(state: ChatState, item: LaterItem): LaterSummary {
  countEntries(1);
  const { account, number, status, dueMs, repeat, message, sentAs, target, failure, text } = item;
  const summary: LaterSummary = {
    number,
    kind: status === 'saved' ? 'saved' : 'reminder',
    status: status === 'restored' ? 'paused' : status,
    ...(dueMs !== NO_TIME && { due: isoTime(dueMs) }),
    ...(repeat !== '' && { repeat }),
    ...(message !== NO_MESSAGE && { message }),
    ...(status === 'reminded' && sentAs !== NO_MESSAGE && { sent: sentAs }),
    ...(failure !== null && { reason: failure.reason, failed: isoTime(failure.dueMs) }),
    text,
  };
  if (target === null) return summary;

  const name = currentNameOf(state, account, target);
  return { ...summary, kind: 'post', to: name ?? target.name, ...(name === null && { gone: true }) };
}

export type DueTimer = Pick<LaterItem, 'account' | 'number' | 'target' | 'dueMs' | 'repeat'>;

/** The first `limit` timers that are due. It scans the items only if one may be. */
export function dueTimers(state: ChatState, nowMs: number, limit: number): readonly DueTimer[] {
  if (isIn(state.timersIdle, nowMs)) return [];

  // Two numbers hold the overlap of all periods, because an object for each item slows the scan severalfold.
  const due: LaterItem[] = [];
  let { fromMs, untilMs } = ALWAYS;
  for (const item of state.later.values()) {
    const idle = idlePeriodOf(state, item);
    if (!isIn(idle, nowMs)) due.push(item);
    fromMs = Math.max(fromMs, idle.fromMs);
    untilMs = Math.min(untilMs, idle.untilMs);
  }
  state.timersIdle = { fromMs, untilMs };

  // A user's posts for the same time keep the order in which they were scheduled.
  due.sort((a, b) => a.dueMs - b.dueMs || a.number - b.number || a.account - b.account);
  return due
    .slice(0, limit)
    .map(({ account, number, target, dueMs, repeat }) => ({ account, number, target, dueMs, repeat }));
}
