/*
 * Lists an account's Activity (its feed of mentions and thread replies), and then, from `withOlderMentions`
 * on, refines the count of unread mentions in a room's summary. `ActivityIndex` proposes candidates, and this
 * file checks them.
 *
 * A "line" is one item of a conversation's history, and a "text" is a line that is a message. `cold` is the
 * part of history that is on disk. Generators yield so that the event loop can run.
 */

import type { Pause } from '../../base/cold-store.ts';
import { messageId, type AccountIndex, type ConversationIndex, type MessageId } from '../ids.ts';
import { VERSION_WITH_COMMENTS } from '../newest-version.ts';
import type { ChatState } from '../state/chat-state.ts';
import { FLAG } from '../state/messages/message-codec.ts';
import { activityMarksOf } from '../state/activity-marks-and-pictures.ts';
import { HERE, mentionMatcher } from '../text/mentions.ts';
import { loadWithParents, scanCost, type ActivityIndex } from './activity-index.ts';
import type { ChatSummary, Line } from './conversation-types.ts';
import type { ViewCaches } from './history-views.ts';
import { MAX_UNREAD_COUNT, isMention } from './unread-texts.ts';
import { mayRead, visibleLine, seesText, viewerIn, type LastEdits } from './visibility.ts';

/** Lines checked in one turn of the event loop. Finding code and URLs in a long text takes a millisecond. */
const LINES_PER_TURN = 50;
/** After this many lines, the scan stops and returns a cursor to continue from. */
const MAX_SCANNED = 100_000;
/**
 * A scan that stops early continues down to an ID that is a multiple of this. An exact cursor could reveal
 * the ID of a message that is hidden from the account.
 */
const CURSOR_STEP = 1_024;
const MAX_PAGE_LINES = 50;
/** Replies that are listed with each thread, and how many are checked to find them. */
const LAST_REPLIES = 3;
const REPLIES_CHECKED = 10;
/**
 * Counting mentions waits at most this many turns for the index. The index keeps its progress for the next
 * request.
 */
const MAX_INDEX_TURNS = 1_000;
/**
 * The most candidate mentions checked in one room. Only false candidates, such as names in code, can exhaust
 * it.
 */
const MAX_CANDIDATES = 2_000;

export interface ActivityEntry extends Line {
  /** The first message of its thread, or 0 if it is not a reply. */
  readonly thread: MessageId | 0;
}

/** One page of an account's Activity, which is its feed of mentions and of replies in its threads. */
export interface Activity {
  readonly lines: readonly ActivityEntry[];
  /** The cursor. Everything from this ID up was scanned. 0 if the scan is complete. */
  readonly below: number;
}

export interface ActivityQuery {
  /**
   * `entries`: mentions, and replies in threads in which the account had written. `threads`: those threads,
   * each with its first and its last lines.
   */
  readonly of: 'entries' | 'threads';
  /** Only lines below this ID. */
  readonly below: number;
  /** Returns true if the scan should stop early and return its cursor. */
  readonly isLate?: () => boolean;
}

/** Lists an account's Activity in all its rooms, newest first. The state may change at each `yield`. */
export function* activityOf(
  state: ChatState,
  { edits, activity }: ViewCaches,
  account: AccountIndex,
  { of, below, isLate }: ActivityQuery,
): Generator<Pause, Activity> {
  const index = yield* activity.current(state, { isLate });
  // The index was not ready in time. Return an empty page, from whose cursor the client tries again.
  if (index === null) return { lines: [], below: Math.min(below, state.messages.length + 1) };
  const reader = new ActivityReader(state, edits, index, account);
  const lines: ActivityEntry[] = [];
  let scanned = 0;
  let yieldAt = LINES_PER_TURN;
  // 0 until the scan decides to stop early. Then it is the ID at which the scan stops.
  let stopAt = 0;
  const batches =
    of === 'entries'
      ? index.entriesFor(account, below, mayRead(state, edits, account))
      : index.lastRepliesFor(account, below);
  for (const { ids, downTo } of batches) {
    if (of === 'entries') yield* state.messages.cold.load(ids);
    for (const id of ids) {
      if (id < stopAt) return { lines, below: stopAt };
      const found = of === 'entries' ? reader.entry(id) : yield* reader.threadEndingWith(id);
      lines.push(...found);
      scanned += reader.takeWork();
      if (lines.length >= MAX_PAGE_LINES) return { lines, below: id };
      if (scanned >= MAX_SCANNED || (scanned >= yieldAt && isLate?.() === true))
        stopAt = id - (id % CURSOR_STEP);
      if (scanned < yieldAt) continue;
      yieldAt = scanned + LINES_PER_TURN;
      yield;
    }
    if (downTo === 0) break;
    if (downTo <= stopAt) return { lines, below: stopAt };
    if (isLate?.() === true) stopAt = downTo - (downTo % CURSOR_STEP);
    yield;
  }
  return { lines, below: 0 };
}

/** Whether a line is in an account's Activity, and which thread it is in. */
export interface ActivityMatch {
  readonly isEntry: boolean;
  /** Whether the line is a reply in a thread that the account had written in. */
  readonly isAnswer?: boolean;
  readonly thread: MessageId | 0;
}

export const NO_ACTIVITY_MATCH: ActivityMatch = { isEntry: false, thread: 0 };

/** Returns the `ActivityMatch` of one line. Does not yield if the index is up to date. */
export function* activityMatchOf(
  state: ChatState,
  { edits, activity }: ViewCaches,
  account: AccountIndex,
  id: MessageId,
): Generator<Pause, ActivityMatch> {
  yield* loadWithParents(state, [id]);
  const head = state.messages.lineHead(id);
  const isInRoom = head !== undefined && state.conversations.table.get(head.conversation)?.kind === 'room';
  const index = isInRoom ? yield* activity.current(state, { upTo: id }) : null;
  if (index === null) return NO_ACTIVITY_MATCH;
  const reader = new ActivityReader(state, edits, index, account);
  const isAnswer = index.relevanceTo(account, id) === 'answer';
  return { isEntry: reader.entry(id).length > 0, isAnswer, thread: index.threadOf(id) };
}

/** Checks the index's candidates against the current texts, memberships, blocks and muted threads. */
class ActivityReader {
  readonly #state: ChatState;
  readonly #edits: LastEdits;
  readonly #index: ActivityIndex;
  readonly #account: AccountIndex;
  readonly #isMentioned: (text: string) => boolean;
  #work = 0;

  constructor(state: ChatState, edits: LastEdits, index: ActivityIndex, account: AccountIndex) {
    this.#state = state;
    this.#edits = edits;
    this.#index = index;
    this.#account = account;
    this.#isMentioned = mentionMatcher(
      state.accounts.get(account)?.name ?? '',
      state.people.personOf(account).isBot,
    );
  }

  /** Returns the units of work done since the last call, at least 1, and resets the count. */
  takeWork(): number {
    const work = Math.max(1, this.#work);
    this.#work = 0;
    return work;
  }

  #isMuted(thread: MessageId | 0): boolean {
    return thread !== 0 && activityMarksOf(this.#state, this.#account).muted.includes(thread);
  }

  /**
   * Returns the line if another user wrote it, and it mentions the account or replies in one of its unmuted
   * threads. Otherwise returns nothing.
   */
  entry(id: MessageId): readonly ActivityEntry[] {
    // `answer` is a reply in one of the account's threads, and `no` is neither that nor a mention.
    const relevance = this.#index.relevanceTo(this.#account, id);
    const isFromOtherUser = relevance !== 'no' && this.#state.messages.lineHead(id)?.sender !== this.#account;
    return (isFromOtherUser ? this.#visibleText(id, this.#index.threadOf(id)) : []).filter(
      ({ thread, text }) => (relevance === 'answer' && !this.#isMuted(thread)) || this.#isMentioned(text),
    );
  }

  /** Returns the first line and the last replies of the thread whose last reply is `id`, oldest first. */
  *threadEndingWith(id: MessageId): Generator<Pause, readonly ActivityEntry[]> {
    const first = messageId(this.#index.threadOf(id));
    const ids = this.#index.repliesUpTo(id, REPLIES_CHECKED);
    yield* this.#state.messages.cold.load([first, ...ids]);
    const lastReplies = ids.flatMap((replyId) => this.#visibleText(replyId, first)).slice(-LAST_REPLIES);
    return lastReplies.length === 0 ? [] : [...this.#visibleText(first, first), ...lastReplies];
  }

  /**
   * Returns the line if it is a text that the account may see. Skips continuation lines, which carry a
   * message's additional files.
   */
  #visibleText(id: MessageId, thread: MessageId | 0): readonly ActivityEntry[] {
    const line = textSeenBy(this.#state, this.#edits, this.#account, id);
    this.#work += scanCost(line?.text ?? '');
    return line === null || ((line.flags ?? 0) & FLAG.continued) !== 0 ? [] : [{ ...line, thread }];
  }
}

/**
 * Whether a line counts as unread in the room. The lines with flags do not: thread-only replies, and
 * continuation lines (additional files).
 */
const countsInRoom = ({ flags = 0 }: Line): boolean => flags === 0;

/**
 * The ordinary count of a room stops after `MAX_UNREAD_COUNT` unread texts. If it did, this adds the mentions
 * in the older unread texts to the summary.
 */
export function* withOlderMentions(
  state: ChatState,
  caches: ViewCaches,
  account: AccountIndex,
  room: ConversationIndex,
  summary: ChatSummary,
): Generator<Pause, ChatSummary> {
  const { notifications, unread } = summary;
  if (notifications === null || unread < MAX_UNREAD_COUNT || notifications.mentions >= MAX_UNREAD_COUNT)
    return summary;
  const mentions = yield* unreadMentions(state, caches, account, room, summary, countsInRoom);
  return {
    ...summary,
    notifications: { ...notifications, mentions: Math.max(mentions, notifications.mentions) },
  };
}

/** Removes the mentions that are only `@here` from a room's summary, for email reminders. */
export function* withoutHereMentions(
  state: ChatState,
  caches: ViewCaches,
  account: AccountIndex,
  room: ConversationIndex,
  summary: ChatSummary,
): Generator<Pause, ChatSummary> {
  const { notifications } = summary;
  if (notifications === null || notifications.mentions === 0) return summary;
  const hasHere = ({ text }: Line): boolean => text.includes(HERE);
  if ((yield* unreadMentions(state, caches, account, room, summary, hasHere)) === 0) return summary;
  const mentions = yield* unreadMentions(state, caches, account, room, summary, countsInRoom, true);
  return { ...summary, notifications: { ...notifications, mentions } };
}

/**
 * Adds the comments (thread-only replies) that mention the account to a room's unread texts and mentions, for
 * email reminders. A comment counts until either Activity or the room is read past it, because IRC and the
 * terminal show it in the room, and never mark Activity as read.
 */
export function* withCommentMentions(
  state: ChatState,
  caches: ViewCaches,
  account: AccountIndex,
  room: ConversationIndex,
  summary: ChatSummary,
): Generator<Pause, ChatSummary> {
  const { notifications, unread, last } = summary;
  const { readUpTo, opened } = activityMarksOf(state, account);
  const lastRead = readUpTo !== 0 && readUpTo > summary.readUpTo ? readUpTo : summary.readUpTo;
  if (state.rules < VERSION_WITH_COMMENTS || notifications === null || last <= lastRead) return summary;
  const isUnopenedComment = ({ id, flags }: Line): boolean => flags === FLAG.thread && !opened.includes(id);
  const comments = yield* unreadMentions(
    state,
    caches,
    account,
    room,
    { ...summary, readUpTo: lastRead },
    isUnopenedComment,
    true,
  );
  const mentions = notifications.mentions + comments;
  return { ...summary, unread: unread + comments, notifications: { ...notifications, mentions } };
}

/**
 * Counts the unread mentions in a room that pass `isCounted`, up to `MAX_UNREAD_COUNT`. With `ignoresHere`,
 * `@here` is not a mention.
 */
function* unreadMentions(
  state: ChatState,
  { edits, activity }: ViewCaches,
  account: AccountIndex,
  room: ConversationIndex,
  summary: ChatSummary,
  isCounted: (line: Line) => boolean,
  ignoresHere = false,
): Generator<Pause, number> {
  if (state.conversations.table.get(room)?.kind !== 'room') return 0;
  let turns = 0;
  const index = yield* activity.current(state, { isLate: () => (turns += 1) > MAX_INDEX_TURNS });
  if (index === null) return 0;
  const lastOwnPost = index.lastPostIn(room, account);
  // `unreadFrom` is set if the user marked a message as unread. Otherwise, posting counts as reading.
  const lastRead = summary.unreadFrom > 0 ? summary.unreadFrom - 1 : Math.max(summary.readUpTo, lastOwnPost);
  let mentions = 0;
  let checked = 0;
  let scanned = 0;
  for (const batch of index.mentionsIn(room, account, lastRead, mayRead(state, edits, account))) {
    const ids = batch.ids.filter((id) => id <= summary.last);
    yield* loadWithParents(state, ids);
    for (const id of ids) {
      const line =
        state.messages.lineHead(id)?.sender === account ? null : textSeenBy(state, edits, account, id);
      if (line !== null && isCounted(line) && isMention(state, account, line, ignoresHere)) mentions += 1;
      scanned += scanCost(line?.text ?? '');
      if (scanned < LINES_PER_TURN) continue;
      scanned = 0;
      yield;
    }
    checked += ids.length;
    if (batch.downTo === 0 || mentions >= MAX_UNREAD_COUNT || checked >= MAX_CANDIDATES) break;
    yield;
  }
  return Math.min(mentions, MAX_UNREAD_COUNT);
}

/** Returns the line as the account sees it. Returns null if it is hidden or not a text. */
function textSeenBy(state: ChatState, edits: LastEdits, account: AccountIndex, id: MessageId): Line | null {
  const head = state.messages.lineHead(id);
  if (head === undefined) return null;
  const viewer = viewerIn(state, edits, account, head.conversation);
  return viewer !== null && seesText(viewer, id, head) ? visibleLine(viewer, id) : null;
}
