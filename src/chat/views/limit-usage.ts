/* How much of each limit is in use, for the warnings of `doctor`, the metrics and Administration. */

import type { Pausing } from '../../base/cold-store.ts';
import { wholeMB } from '../../base/units.ts';
import { countEntries } from '../../base/work.ts';
import { conversationIndex } from '../ids.ts';
import { Turn } from '../state/budgets.ts';
import type { ChatState } from '../state/chat-state.ts';
import { fileLimits } from '../state/message-metadata.ts';
import { HISTORY_SHARE, MAX_EXEMPT_FACTOR } from '../state/retention.ts';
import { accountOfShare, isWebhookShare } from '../state/shares.ts';
import { totalSpace, usedSpace, type SpaceLimit } from '../state/space.ts';
import { refusesWhenFull } from '../state/when-full.ts';
import { percentOf } from '../text/near-limit.ts';

export interface LimitUsage {
  readonly name: SpaceLimit | 'filesOfSenderMB' | 'accounts' | 'rooms' | 'historyLines';
  /** The value that `conclave limits` shows. */
  readonly limit: number;
  /** At 100, the limit refuses or deletes. For `filesOfSenderMB`, it is that of the fullest sender. */
  readonly percent: number;
}

/** How much of `filesOfSenderMB` an account uses, or all webhooks that it created. */
export interface SenderUsage {
  /** Empty for the deleted creator of webhooks. */
  readonly account: string;
  readonly isWebhooks: boolean;
  readonly percent: number;
}

export interface Usage {
  readonly limits: readonly LimitUsage[];
  /** The fullest senders, in descending order. Only operators and administrators may see them. */
  readonly senders: readonly SenderUsage[];
}

const MAX_SENDERS = 10;

export function* usageReport(state: ChatState): Pausing<Usage> {
  const senders = yield* fullestSenders(state);
  const lineLimits = refusesWhenFull(state) ? [] : [yield* usageOfHistoryLines(state)];
  const { accounts, conversations, limits } = state;
  const { rooms } = conversations.limits;
  const total = totalSpace(state);
  const percent = spacePercents(state);

  return {
    limits: [
      { name: 'memoryMB', limit: wholeMB(total.memoryMB), percent: percent.memoryMB },
      { name: 'storedMessages', limit: total.storedMessages, percent: percent.storedMessages },
      { name: 'filesMB', limit: wholeMB(total.filesMB), percent: percent.filesMB },
      {
        name: 'filesOfSenderMB',
        limit: wholeMB(fileLimits(state).ofSender),
        percent: senders[0]?.percent ?? 0,
      },
      { name: 'accounts', limit: limits.accounts, percent: percentOf(accounts.size, limits.accounts) },
      { name: 'rooms', limit: rooms, percent: percentOf(conversations.rooms, rooms) },
      ...lineLimits,
    ],
    senders,
  };
}

/** A limit has several bounds (`state/retention.ts`). The one that is nearest counts. */
function spacePercents(state: ChatState): Readonly<Record<SpaceLimit, number>> {
  const used = usedSpace(state);
  const total = totalSpace(state);
  const { history } = state.conversations;
  // A chat that deletes begins to do so when history alone fills its share of a limit.
  const historyShare = refusesWhenFull(state) ? 1 : HISTORY_SHARE;

  return {
    memoryMB: Math.max(
      percentOf(used.memoryMB, total.memoryMB),
      percentOf(history.bytes - state.exemptBytes, total.memoryMB * historyShare),
      // Text on disk is exempt only up to a cap, after which memory would fill almost without warning.
      percentOf(history.bytes, total.memoryMB * (MAX_EXEMPT_FACTOR + historyShare)),
    ),
    storedMessages: Math.max(
      percentOf(used.storedMessages, total.storedMessages),
      percentOf(history.messages, total.storedMessages * historyShare),
    ),
    filesMB: percentOf(used.filesMB, total.filesMB),
  };
}

/** Measures the longest conversation. */
function* usageOfHistoryLines({ conversations }: ChatState): Pausing<LimitUsage> {
  const turn = new Turn();
  let longest = 0;
  for (let index = 1; index <= conversations.createdCount; index++) {
    while (turn.isOver()) yield;
    countEntries(1);
    longest = Math.max(longest, conversations.lines.size(conversationIndex(index)));
  }

  const limit = conversations.limits.historyLines;
  return { name: 'historyLines', limit, percent: percentOf(longest, limit) };
}

function* fullestSenders(state: ChatState): Pausing<readonly SenderUsage[]> {
  const { ofSender } = fileLimits(state);
  const turn = new Turn();
  let fullest: readonly SenderUsage[] = [];

  for (const share of state.files.shares()) {
    while (turn.isOver()) yield;
    countEntries(1);
    const percent = percentOf(state.files.bytesOf(share), ofSender);
    const percentToBeat = fullest[MAX_SENDERS - 1]?.percent ?? 0;
    if (percent <= percentToBeat) continue;

    // A deleted account cannot send files, but its webhooks can.
    const account = state.accounts.get(accountOfShare(share))?.name ?? '';
    const isWebhooks = isWebhookShare(share);
    if (account === '' && !isWebhooks) continue;
    fullest = [...fullest, { account, isWebhooks, percent }]
      .sort((a, b) => b.percent - a.percent)
      .slice(0, MAX_SENDERS);
  }
  return fullest;
}
