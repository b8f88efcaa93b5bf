/* How much of each limit is in use, for `status`, `doctor`, the metrics and Administration. */

import type { Pausing } from '../../base/cold-store.ts';
import { wholeMB } from '../../base/units.ts';
import { countEntries } from '../../base/work.ts';
import { conversationIndex } from '../ids.ts';
import { Turn } from '../state/budgets.ts';
import type { ChatState } from '../state/chat-state.ts';
import { fileLimits } from '../state/message-metadata.ts';
import { HISTORY_SHARE, MAX_EXEMPT_FACTOR } from '../state/retention.ts';
import { FLOOD_PART } from '../state/share-usage.ts';
import { shareOfNewLine } from '../state/settings-and-hooks.ts';
import { accountOfShare, isWebhookShare, type Share } from '../state/shares.ts';
import { totalSpace, usedSpace, type SpaceLimit } from '../state/space.ts';
import { refusesWhenFull } from '../state/when-full.ts';
import { percentOf } from '../text/near-limit.ts';
import type { SpaceRefusal } from './space-refusals.ts';

const REFUSING_LIMITS = [
  'memoryMB',
  'storedMessages',
  'filesMB',
  'filesOfSenderMB',
  'accounts',
  'rooms',
] as const;
export type RefusingLimit = (typeof REFUSING_LIMITS)[number];

export interface LimitUsage {
  readonly name: RefusingLimit | 'historyLines';
  /** The value that `conclave limits` shows. */
  readonly limit: number;
  /** At 100, the limit refuses or deletes. For `filesOfSenderMB`, it is that of the fullest sender. */
  readonly percent: number;
  /** When it last caused a refusal, ISO 8601. Absent once that is resolved (`space-refusals.ts`). */
  readonly refusedAt?: string;
}

/** How much of `filesOfSenderMB` an account uses, or all webhooks that it created. */
export interface SenderUsage {
  /** Empty for the deleted creator of webhooks. */
  readonly account: string;
  readonly isWebhooks: boolean;
  readonly percent: number;
  readonly refusedAt?: string;
  /** The bots of the webhooks that these files count for. Absent for a user's own files. */
  readonly bots?: readonly string[];
}

/** Only operators and administrators may see `senders` and `floodingBots`. */
export interface Usage {
  readonly limits: readonly LimitUsage[];
  /** The fullest senders in descending order, and then any others that were refused. */
  readonly senders: readonly SenderUsage[];
  /** For each limit on shared space, the bots of the webhooks whose share has over a quarter of the data. */
  readonly floodingBots: Readonly<Partial<Record<LimitUsage['name'], readonly string[]>>>;
}

const MAX_SENDERS = 10;
const MAX_NAMED_BOTS = 10;

export function* usageReport(state: ChatState, refusals: readonly SpaceRefusal[]): Pausing<Usage> {
  const bots = yield* botsByShare(state);
  const fullest = yield* fullestShares(state);
  const lineLimits = refusesWhenFull(state) ? [] : [yield* usageOfHistoryLines(state)];

  const limits = REFUSING_LIMITS.map((name) => ({
    ...measureLimit(state, name, fullest[0] ?? null),
    ...timeOf(refusals.findLast((it) => it.name === name)),
  }));

  const shares = new Set([...fullest, ...refusals.flatMap(({ share }) => share ?? [])]);
  const senders = [...shares].map((share) => {
    const refusal = refusals.find((it) => it.share === share);
    // The refused bot is the likeliest to have filled the share, even if its webhook is deleted by now.
    const suspects = [...new Set([refusal?.bot ?? [], bots.get(share) ?? []].flat())];
    return {
      account: accountNameOf(state, share),
      isWebhooks: isWebhookShare(share),
      percent: measureLimit(state, 'filesOfSenderMB', share).percent,
      ...timeOf(refusal),
      ...(suspects.length > 0 && { bots: suspects }),
    };
  });

  return { limits: [...limits, ...lineLimits], senders, floodingBots: yield* floodingBots(state, bots) };
}

const timeOf = (refusal: SpaceRefusal | undefined): Pick<LimitUsage, 'refusedAt'> =>
  refusal === undefined ? {} : { refusedAt: refusal.refusedAt };

const accountNameOf = ({ accounts }: ChatState, share: Share): string =>
  accounts.get(accountOfShare(share))?.name ?? '';

/** Takes constant time. Only `filesOfSenderMB` depends on the share. */
export function measureLimit(state: ChatState, name: RefusingLimit, share: Share | null): LimitUsage {
  const { accounts, conversations, files, limits } = state;
  const counted = (used: number, limit: number): LimitUsage => ({
    name,
    limit,
    percent: percentOf(used, limit),
  });
  if (name === 'accounts') return counted(accounts.size, limits.accounts);
  if (name === 'rooms') return counted(conversations.rooms, conversations.limits.rooms);

  if (name === 'filesOfSenderMB') {
    const { ofSender } = fileLimits(state);
    return { ...counted(share === null ? 0 : files.bytesOf(share), ofSender), limit: wholeMB(ofSender) };
  }

  const total = totalSpace(state)[name];
  const limit = name === 'storedMessages' ? total : wholeMB(total);
  return { name, limit, percent: spacePercents(state)[name] };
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

/** The shares with the most bytes of files, in descending order. */
function* fullestShares(state: ChatState): Pausing<readonly Share[]> {
  const { ofSender } = fileLimits(state);
  const turn = new Turn();
  let fullest: readonly { readonly share: Share; readonly percent: number }[] = [];

  for (const share of state.files.shares()) {
    while (turn.isOver()) yield;
    countEntries(1);
    const percent = percentOf(state.files.bytesOf(share), ofSender);
    const percentToBeat = fullest[MAX_SENDERS - 1]?.percent ?? 0;
    if (percent <= percentToBeat) continue;

    // A deleted account cannot send files, but its webhooks can.
    if (accountNameOf(state, share) === '' && !isWebhookShare(share)) continue;
    fullest = [...fullest, { share, percent }].sort((a, b) => b.percent - a.percent).slice(0, MAX_SENDERS);
  }
  return fullest.map(({ share }) => share);
}

type BotsByShare = ReadonlyMap<Share, readonly string[]>;

/** The names of the webhooks' bots, by the share that their posts count against. */
function* botsByShare(state: ChatState): Pausing<BotsByShare> {
  const turn = new Turn();
  const bots = new Map<Share, readonly string[]>();

  for (const { account } of state.hooks.values()) {
    while (turn.isOver()) yield;
    countEntries(1);
    const share = shareOfNewLine(state, account);
    const names = [...(bots.get(share) ?? []), accountNameOf(state, account)];
    bots.set(share, names.sort().slice(0, MAX_NAMED_BOTS));
  }
  return bots;
}

function* floodingBots(state: ChatState, bots: BotsByShare): Pausing<Usage['floodingBots']> {
  const { files, conversations, limitedBytes } = state;
  const { linesByShare, bytesByShare, bytes: historyBytes } = conversations.history;
  // Other data, such as accounts and undelivered messages, can fill the memory too.
  const historyFillsMemory = historyBytes > limitedBytes * FLOOD_PART;
  const found: Record<SpaceLimit, string[]> = { filesMB: [], storedMessages: [], memoryMB: [] };
  const turn = new Turn();

  for (const [share, names] of bots) {
    while (turn.isOver()) yield;
    if (files.bytesOf(share) > files.bytes * FLOOD_PART) found.filesMB.push(...names);
    if (linesByShare.isFlooder(share)) found.storedMessages.push(...names);
    if (historyFillsMemory && bytesByShare.isFlooder(share)) found.memoryMB.push(...names);
  }
  return found;
}
