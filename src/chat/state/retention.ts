/*
 * Removes old history, which is the stored lines (messages and events) that are not waiting for their
 * recipient. Lines go when they are older than the retention period, when their conversation is too long or
 * has ended, or when history takes too much of the cluster's limits. Each command does a bounded part of the
 * work, and the next one continues it. Under `whenFull=refuse`, no line goes because of a size.
 *
 * Up to the ID `trimmedTo`, all received messages have been removed; the others are removed once they are
 * received. Pinned messages stay until they are unpinned. A message's age is derived from the recorded first
 * message of each hour.
 *
 * Each line counts against a `Share`, which is an account, or all webhooks of one user. A "flooder" is a
 * share with more than a quarter of history. It has a `trimmedTo` of its own, so finding its oldest lines
 * needs no index.
 */

import { HOUR_MS } from '../../base/units.ts';
import { Hour } from './conversation-tables.ts';
import { dropExpired, dropLine, trimToLineLimit } from './changes/lines.ts';
import { dropPin, hasTooManyFiles, evictFiles } from './message-metadata.ts';
import { isProtected, linesPinnedWith } from './pinned-lines.ts';
import { NO_MESSAGE, conversationIndex, messageId, type ConversationIndex, type MessageId } from '../ids.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';
import type { ShareUsage } from './share-usage.ts';
import { accountOfShare, isWebhookShare, type Share } from './shares.ts';
import { refusesWhenFull } from './when-full.ts';

const HOURS_A_DAY = 24;
/**
 * The share of the state's message and byte limits that history may use. Above it, the oldest lines are
 * removed.
 */
export const HISTORY_SHARE = 1 / 2;
/**
 * Above this share of a limit, mailboxes included, history is removed faster, so that no command is refused
 * because of history.
 */
export const NEARLY_FULL = 7 / 8;
/**
 * If the text of history is exempt from the byte limit, imports stop at this share of the limit, well before
 * they would displace other lines.
 */
export const IMPORT_SHARE = 3 / 4;
/**
 * The text of history is exempt from `limits.stateBytes` up to this multiple of it. That bounds the disk
 * space that long messages can take. With messages of usual length, their index reaches the limit first.
 */
export const MAX_EXEMPT_FACTOR = 8;
/** The maximum number of lines that one command may examine, and remove. */
const MAX_SCANNED = 256;
const MAX_DROPS = 64;
/**
 * While history exceeds `HISTORY_SHARE`, each command that stores a message removes this many, so history
 * shrinks gradually.
 */
const GRADUAL_DROPS = 4;
/**
 * How many accounts, and how many shares of webhooks, have their own `trimmedTo` stored in a `FloodMark`. For
 * a flooder whose mark was dropped, the scan begins again at the oldest kept line.
 */
const MAX_FLOOD_MARKS = 8;

type LimitKind = 'messages' | 'bytes';

/** Whether there is history to remove. */
export const needsTrimming = (state: ChatState): boolean => {
  const { ended, nextToShorten, trimmedTo, firstLine } = state.conversations;
  // Before version 2 of the rules, there is no history.
  if (firstLine === NO_MESSAGE) return false;

  const isApplyingLowerLineLimit = nextToShorten !== 0;
  return (
    ended.length > 0 ||
    isApplyingLowerLineLimit ||
    hasTooManyFiles(state) ||
    state.spentUploads.hasExpired(state.atMs) ||
    state.reservedNames.hasExpired(state.atMs) ||
    trimmedTo < lastExpiredId(state) ||
    (trimmedTo < state.messages.length && exceededLimit(state) !== null)
  );
};

/** Removes a bounded amount of history. */
export function trim(state: ChatState): void {
  // First remove what must go however much space there is.
  drainEndedConversation(state);
  enforceLineLimit(state);
  if (hasTooManyFiles(state)) evictFiles(state, { share: null });
  expireUpTo(state, lastExpiredId(state), MAX_DROPS);
  dropOldHours(state);
  state.spentUploads.expire(state.atMs);
  state.pendingPosts.expire(state.atMs);
  state.reservedNames.expire(state.atMs);

  // Then remove more if history takes too much of a limit.
  const exceeded = exceededLimit(state);
  if (exceeded === null) return;
  const maxDrops = isNearlyFull(state) ? MAX_DROPS : GRADUAL_DROPS;
  if (state.rules >= VERSION_WITH.flooders && trimFlooders(state, exceeded, maxDrops)) return;

  // Take from a flooded conversation if there is one, and otherwise the oldest lines of all.
  if (trimFloodedConversation(state, exceeded, maxDrops) === 0)
    expireUpTo(state, state.messages.length, maxDrops);
}

/** The last message that is older than the retention period. */
function lastExpiredId({ conversations, messages, atMs }: ChatState): number {
  const { hours, limits } = conversations;
  const oldestKeptHour = Math.floor(atMs / HOUR_MS) - limits.historyDays * HOURS_A_DAY;

  const [firstHour] = hours;
  if (firstHour === undefined) return conversations.trimmedTo;

  // Usually no recorded hour has expired, so only messages from before the first one can be too old.
  if (firstHour.hour >= oldestKeptHour) return firstHour.first - 1;

  const firstKeptHour = hours.find(({ hour }) => hour >= oldestKeptHour);
  return firstKeptHour === undefined ? messages.length : firstKeptHour.first - 1;
}

/**
 * Forgets how far history has been removed. A pinned or waiting line behind `trimmedTo` would otherwise go as
 * soon as it is unpinned or received, although the limit that passed it no longer applies.
 *
 * The hours of such lines are forgotten. They count as part of the oldest recorded hour from now on, so they
 * can expire late, but never early.
 */
export function restartExpiry({ conversations, hash }: ChatState): void {
  conversations.floodMarks = undefined;
  conversations.webhookFloodMarks = undefined;

  const [oldest] = conversations.hours;
  if (oldest === undefined) return;

  const extended = { ...oldest, first: messageId(conversations.firstLine) };
  hash.remove(Hour.fact(oldest));
  hash.add(Hour.fact(extended));
  conversations.hours = conversations.hours.with(0, extended);
  conversations.trimmedTo = extended.first - 1;
}

/** Which limit history exceeds; null: none. */
function exceededLimit(state: ChatState): LimitKind | null {
  const { conversations, limits } = state;
  const { messages, bytes } = conversations.history;
  if (messages === 0 || refusesWhenFull(state)) return null;
  if (messages > limits.storedMessages * HISTORY_SHARE || isNearMessageLimit(state)) return 'messages';

  const limitedBytes = bytes - state.exemptBytes;
  if (limitedBytes > limits.stateBytes * HISTORY_SHARE || isNearByteLimit(state)) return 'bytes';
  return null;
}

const isNearlyFull = (state: ChatState): boolean => isNearMessageLimit(state) || isNearByteLimit(state);

const isNearMessageLimit = ({ messages, limits }: ChatState): boolean =>
  messages.live >= limits.storedMessages * NEARLY_FULL;

const isNearByteLimit = ({ limitedBytes, limits }: ChatState): boolean =>
  limitedBytes >= limits.stateBytes * NEARLY_FULL;

/** Works on the first flooder that has lines left to examine. Returns false if there is none. */
function trimFlooders(state: ChatState, exceeded: LimitKind, maxDrops: number): boolean {
  const { history } = state.conversations;
  // Choose whether flooders are measured in bytes or in lines. Bytes matter only if the byte limit is
  // exceeded, and history has more text (`lineBytes`) than is exempt from that limit. While all text is
  // exempt, a line takes the same memory at any length.
  const isTextCounted = exceeded === 'bytes' && history.lineBytes > state.exemptBytes;
  const usage = isTextCounted ? history.bytesByShare : history.linesByShare;
  return usage.flooders().some((share) => trimFlooder(state, share, usage, maxDrops));
}

/**
 * Removes a flooder's oldest lines, except the chat's newest line. Returns whether it removed any, or has
 * more to examine. The caller then removes nothing else, so other users keep their lines while this scan is
 * still on its way to the flooder's.
 */
function trimFlooder(state: ChatState, share: Share, usage: ShareUsage, maxDrops: number): boolean {
  const { conversations, messages } = state;
  const upTo = messages.length - 1;
  let trimmedTo = conversations.trimmedToOf(share);
  let scanned = 0;
  let drops = 0;

  while (trimmedTo < upTo && scanned < MAX_SCANNED && drops < maxDrops && usage.isFlooder(share)) {
    // Advance to the next ID that may be stored. Only stored ones count as scanned.
    const id = messages.skipGap(messageId(trimmedTo + 1));
    trimmedTo = Math.min(id, upTo);
    if (id > upTo || !messages.has(id)) continue;
    scanned += 1;

    const head = messages.lineHead(id);
    if (head?.share !== share || messages.isWaiting(id) || isProtected(state, head.conversation, id))
      continue;
    dropLine(state, id);
    drops += 1;
  }

  // Record where the next command continues. The share's mark moves to the end, and the oldest may drop out.
  const marksField = isWebhookShare(share) ? 'webhookFloodMarks' : 'floodMarks';
  const account = accountOfShare(share);
  const others = conversations[marksField]?.filter((it) => it.account !== account) ?? [];
  conversations[marksField] = [...others, { account, trimmedTo }].slice(-MAX_FLOOD_MARKS);
  return drops > 0 || trimmedTo < upTo;
}

/**
 * If the conversation with the newest line is larger than average, its own oldest lines are removed first,
 * so a flood only displaces itself. Returns how many lines were removed. The newest line stays.
 */
function trimFloodedConversation(state: ChatState, exceeded: LimitKind, maxDrops: number): number {
  const { people, conversations, messages } = state;

  // This applies from version 3 of the rules on, which sets `people.countedFrom`.
  if (people.countedFrom === NO_MESSAGE) return 0;

  const latest = messageId(messages.length);
  const index = messages.lineHead(latest)?.conversation;
  if (index === undefined || !conversations.history.isAboveAverage(index, exceeded)) return 0;

  let drops = 0;
  for (const id of conversations.lines.of(index).after(0, MAX_SCANNED)) {
    if (id === latest || drops === maxDrops || !conversations.history.isAboveAverage(index, exceeded)) break;
    if (messages.isWaiting(id) || isProtected(state, index, id)) continue;
    dropLine(state, id);
    drops += 1;
  }
  return drops;
}

/** Removes history up to this message, oldest first. */
function expireUpTo(state: ChatState, upTo: number, maxDrops: number): void {
  const { conversations, messages } = state;
  let drops = 0;
  for (let scanned = 0; scanned < MAX_SCANNED && conversations.trimmedTo < upTo;) {
    const id = messages.skipGap(messageId(conversations.trimmedTo + 1));
    if (id > upTo) {
      conversations.trimmedTo = upTo;
      return;
    }

    // Waiting and pinned lines stay. `trimmedTo` passes them, and they go when they are received or unpinned.
    const isStored = messages.has(id);
    const isHistory =
      isStored && id >= conversations.firstLine && !messages.isWaiting(id) && !isPinnedAnywhere(state, id);
    if (isHistory && drops === maxDrops) return;

    conversations.trimmedTo = id;
    if (isStored) scanned += 1;
    if (!isHistory) continue;
    dropLine(state, id);
    drops += 1;
  }
}

/** Unpins a message, and removes it if only the pin kept it from expiring. */
export function unpin(
  state: ChatState,
  { conversation, message }: { conversation: ConversationIndex; message: MessageId },
): void {
  dropPin(state, conversation, message);
  const parts = linesPinnedWith(state, message);
  dropExpired(state, parts);

  // Pinned lines do not count against the line limit, so the conversation may be too long now.
  if (state.rules >= VERSION_WITH.wholePins)
    trimToLineLimit(state, conversation, state.conversations.limits.historyLines, parts.length);
}

function isPinnedAnywhere(state: ChatState, id: MessageId): boolean {
  if (state.pins.size === 0) return false;
  const head = state.messages.lineHead(id);
  return head !== undefined && isProtected(state, head.conversation, id);
}

/** Drops the `Hour` records that no kept message needs. */
function dropOldHours({ conversations, hash }: ChatState): void {
  const { hours, trimmedTo } = conversations;
  // The oldest kept message is `trimmedTo + 1`. Its age comes from its hour, which is the first one whose
  // successor begins after that message. All earlier hours can go.
  const firstKept = hours.findIndex((_, at) => (hours[at + 1]?.first ?? Infinity) > trimmedTo + 1);

  if (firstKept <= 0) return;
  for (const hour of hours.slice(0, firstKept)) hash.remove(Hour.fact(hour));
  conversations.hours = hours.slice(firstKept);
}

/** Removes lines of conversations that nobody can read any more. */
function drainEndedConversation(state: ChatState): void {
  const [index] = state.conversations.ended;
  if (index === undefined) return;

  // The conversation is removed with its last line.
  for (const id of state.conversations.lines.of(index).after(0, MAX_DROPS)) dropLine(state, id);
}

/**
 * Shortens the conversations that exceed the line limit after it was lowered. `nextToShorten` is the next
 * conversation to check, or 0 when done.
 */
function enforceLineLimit(state: ChatState): void {
  const { conversations } = state;
  for (let scanned = 0; scanned < MAX_SCANNED && conversations.nextToShorten !== 0; scanned++) {
    const index = conversationIndex(conversations.nextToShorten);
    const { historyLines } = conversations.limits;
    if (trimToLineLimit(state, index, historyLines, MAX_DROPS) === 'longer') return;
    const isLast = conversations.nextToShorten >= conversations.createdCount;
    conversations.nextToShorten = isLast ? 0 : conversations.nextToShorten + 1;
  }
}
