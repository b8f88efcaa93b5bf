/*
 * Activity is the user's list of mentions, and of replies in their threads. These pure functions track which
 * of its entries are read, keep it up to date, and group it into rows.
 * A line is one item of a conversation's history, and IDs grow over time across all rooms. A room's read mark
 * (`readUpTo`) is the last line that the user has read there. A thread is identified by the ID of its first
 * message.
 */

import { mentions } from '../../../chat/text/mentions.ts';
import { parseConversationLine, type ConversationLine } from '../../../client/server-line.ts';
import type { ChatState } from './chat-state.ts';
import { applyChange } from './history.ts';
import { isForMe, isText, keyOf } from './conversation.ts';

/** One item of Activity. As in every line, `about` is the ID of the message that it replies to, or 0. */
export interface Entry extends ConversationLine {
  /** The first message of its thread; 0 if it is not a reply. */
  readonly thread: number;
}

/** Reads `THREAD|line`, as in the replies to `activity|watch` and `threads`. */
export function readEntry(fields: string): Entry | undefined {
  const bar = fields.indexOf('|');
  const line = parseConversationLine(fields.slice(bar + 1));
  return line && { ...line, thread: Number(fields.slice(0, bar)) };
}

/** The loaded mentions and thread replies of the user, from all rooms. */
export interface Activity {
  /** Texts that mention the user, and replies in threads in which the user has written. Newest first. */
  readonly lines: readonly Entry[];
  /** Older entries may exist below this message ID; 0 if there are none. */
  readonly downTo: number;
  readonly done: ReadEntries;
  /** The first messages of muted threads, the latest last. */
  readonly muted: readonly number[];
}

/** Which Activity entries the user has read. This is independent of the rooms' read marks. */
export interface ReadEntries {
  /** All entries up to this message ID are read. */
  readonly upTo: number;
  /** The IDs of entries above `upTo` that were read individually. */
  readonly also: readonly number[];
}

export const isUnreadEntry = ({ upTo, also }: ReadEntries, { id }: ConversationLine): boolean =>
  id > upTo && !also.includes(id);

/** Merges two sets of read entries, such as those of two browsers. */
export function mergeReadEntries(one: ReadEntries, other: ReadEntries): ReadEntries {
  const upTo = Math.max(one.upTo, other.upTo);
  return { upTo, also: [...new Set([...one.also, ...other.also])].filter((id) => id > upTo) };
}

/** Returns the entries without the replies in muted threads, unless these mention the user. */
export const entriesOf = ({ activity, account }: ChatState): readonly Entry[] =>
  activity?.lines.filter(
    ({ thread, text }) => !activity.muted.includes(thread) || mentions(text, account?.name ?? ''),
  ) ?? [];

/** Returns the unread entries, except those of muted conversations. */
export const newActivity = (state: ChatState): readonly Entry[] =>
  entriesOf(state).filter(
    (line) =>
      state.activity !== null &&
      isUnreadEntry(state.activity.done, line) &&
      state.conversations.get(keyOf(line.conversation))?.notify !== 'none',
  );

/** Maximum number of individually opened messages that are remembered. */
const MAX_READ_INDIVIDUALLY = 1_000;

/**
 * Marks one message as read, even if it is not loaded yet. Advances `upTo` to just below the oldest unread
 * entry.
 */
export function withEntryRead({ lines, downTo, done }: Omit<Activity, 'muted'>, id: number): ReadEntries {
  if (id <= done.upTo || done.also.includes(id)) return done;
  const updated = { ...done, also: [...done.also, id].slice(-MAX_READ_INDIVIDUALLY) };
  // `upTo` must not skip entries that are not loaded yet.
  if (downTo > done.upTo) return updated;
  const oldestUnread = lines.findLast((line) => isUnreadEntry(updated, line));
  const upTo = Math.max(done.upTo, oldestUnread === undefined ? (lines[0]?.id ?? 0) : oldestUnread.id - 1);
  return { upTo, also: updated.also.filter((one) => one > upTo) };
}

/**
 * Derives the initial read marks of Activity from the rooms' read marks, for a browser that has not shown
 * Activity yet.
 * @param isFirstVisit true if no browser has shown it. Comments (replies that appear only in their thread)
 * below a room's read mark then count as read, because they were imported, or read in another client. The
 * result is then never empty, so that the next visit does not count as the first.
 */
export function initialReadEntries(
  { conversations }: ChatState,
  lines: readonly ConversationLine[],
  downTo = 0,
  isFirstVisit = false,
): ReadEntries {
  const isRead = ({ id, conversation, isComment }: ConversationLine): boolean =>
    (isFirstVisit || isComment !== true) && id <= (conversations.get(keyOf(conversation))?.readUpTo ?? 0);
  const unread = lines.findLast((line) => !isRead(line));
  // If older entries exist (`downTo` is not 0), unread mentions may be among them. `upTo` then stays at or
  // below the read mark of each room that has some.
  const roomReadMarks =
    downTo === 0
      ? []
      : [...conversations.values()].flatMap((conversation) =>
          conversation.mentions > 0 ? conversation.readUpTo : [],
        );
  const upTo = Math.min(unread === undefined ? (lines[0]?.id ?? 0) : unread.id - 1, ...roomReadMarks);
  const also = lines.flatMap((line) => (line.id > upTo && isRead(line) ? line.id : []));
  return { upTo: isFirstVisit ? Math.max(1, upTo) : upTo, also };
}

/** Applies an edit, a deletion or an operator's purge to the entries. */
export function withChange(activity: Activity, line: ConversationLine): Activity {
  const [page] = applyChange([{ key: 0, lines: activity.lines }], line);
  // `applyChange` works on pages of lines. It keeps a changed line's other fields, so the results are still
  // entries.
  const lines = (page?.lines ?? []) as readonly Entry[];
  return lines === activity.lines ? activity : { ...activity, lines: lines.filter(isText) };
}

/**
 * Whether a new line may add or remove an entry, so that Activity must be reloaded. `isPushed` is true if the
 * node pushes new entries.
 */
export function mayAffectActivity(state: ChatState, line: ConversationLine, isPushed: boolean): boolean {
  // Entries name their room, which may have been renamed.
  if (line.kind === 'room') return true;
  if (keyOf(line.from) === keyOf(state.account?.name ?? '')) return line.kind === 'left';
  if (line.kind !== 'edit') return !isPushed && isText(line) && (line.about > 0 || isForMe(state, line));
  const isListed = state.activity?.lines.some(({ id }) => id === line.about) ?? false;
  return mentions(line.text, state.account?.name ?? '') !== isListed;
}

/**
 * Corrects the rooms' mention counts from the Activity entries. The cluster's count can be too low, because
 * it includes only replies to the user's own messages. It can be too high, because an older cluster does not
 * leave out muted threads.
 */
export function withMentionCounts(state: ChatState): ChatState {
  const { lines = [], downTo = 0 } = state.activity ?? {};
  const unmuted = new Set(entriesOf(state));
  const conversations = new Map(state.conversations);
  for (const key of new Set(lines.map(({ conversation }) => keyOf(conversation)))) {
    const room = conversations.get(key);
    if (room === undefined) continue;
    const unread = lines.filter(
      (line) => keyOf(line.conversation) === key && line.id > room.readUpTo && line.isComment !== true,
    );
    const unmutedCount = unread.filter((line) => unmuted.has(line)).length;
    const mentions = Math.min(unmutedCount, room.unread);
    // The count may be lowered only if muted replies were left out, and the loaded entries reach back to the
    // read mark.
    const isTooHigh = unmutedCount < unread.length && downTo <= room.readUpTo + 1;
    if (room.mentions < mentions || isTooHigh) conversations.set(key, { ...room, mentions });
  }
  return { ...state, conversations };
}

/** A row of Activity: one mention, or the replies in one thread, oldest first. */
export interface Group {
  readonly kind: 'mention' | 'replies';
  readonly newest: Entry;
  readonly lines: readonly Entry[];
}

/**
 * Groups the replies of each thread into one row, at the position of the newest. A mention keeps its own row,
 * so that replies cannot bury it. With `me` null, mentions are grouped like other replies.
 */
export function groupsOf(newestFirst: readonly Entry[], me: string | null): readonly Group[] {
  const groups = new Map<number, Group & { readonly lines: Entry[] }>();
  for (const line of newestFirst) {
    const kind = line.thread === 0 || (me !== null && mentions(line.text, me)) ? 'mention' : 'replies';
    // A negative key keeps a mention apart from the thread that it starts.
    const key = kind === 'mention' ? -line.id : line.thread;
    const group = groups.get(key) ?? { kind, newest: line, lines: [] };
    groups.set(key, group);
    group.lines.unshift(line);
  }
  return [...groups.values()];
}
