/* Later lists a user's saved messages, reminders and scheduled posts. A timer is one of the last two. */

import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../base/units.ts';
import { MAX_NOTE_BYTES, builtInText, formatRepeat } from '../../../chat/text/later.ts';
import { localTimeIn } from '../../../chat/text/quiet-hours.ts';
import { escapeText } from '../../../chat/text/visible-text.ts';
import type { LaterItem } from '../../../client/later.ts';
import { requestLine, type RequestLine } from '../../../client/request-lines.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import type { ChatState } from './chat-state.ts';
import { isRoom, isText, keyOf } from './conversation.ts';
import { isMemberOf } from './membership.ts';
import { readSlashCommand } from './slash-commands.ts';
import { bytesLeftAfter } from './text-limit.ts';

export const needsAttention = ({ status, failure }: LaterItem): boolean =>
  failure !== null || (status !== 'waiting' && status !== 'saved');

/** How far the browser's clock may be behind the cluster's. */
const CLOCK_TOLERANCE_MS = 5 * MINUTE_MS;
/** The most that daylight saving skips anywhere. */
const MAX_SKIPPED_MS = 2 * HOUR_MS;

/** Whether a node has computed a repeat's next time from other time zone data than this browser has. */
export function hasZoneMismatch({ status, due, repeat }: LaterItem, nowMs: number): boolean {
  // A repeat that was edited while it was due keeps that occurrence, which has the earlier repeat's time.
  const dueMs = Date.parse(due);
  if (repeat === null || status !== 'waiting' || dueMs <= nowMs + CLOCK_TOLERANCE_MS) return false;

  const localTime = localTimeIn(repeat.zone, dueMs);
  if (localTime === null || localTime === repeat.time) return false;

  // If daylight saving skips 02:30, the occurrence is rightly at 03:30. An hour earlier, it is then 01:30.
  const sinceMidnightMs = (time: string): number => Date.parse(`1970-01-01T${time}Z`);
  const lateMs = (sinceMidnightMs(localTime) - sinceMidnightMs(repeat.time) + DAY_MS) % DAY_MS;
  const isSkipped = lateMs <= MAX_SKIPPED_MS && localTimeIn(repeat.zone, dueMs - lateMs) !== repeat.time;
  return !isSkipped;
}

export type LaterFilter = LaterItem['kind'] | 'all';

export const matchesFilter = ({ kind }: LaterItem, filter: LaterFilter): boolean =>
  filter === 'all' || filter === kind;

/** The groups of the list in their order, each with the translation key of its heading. */
const HEADINGS = [
  ['attention', 'needsAttention'],
  ['saved', 'savedForLater'],
  ['reminder', 'reminders'],
  ['post', 'scheduledMessages'],
] as const;

/** Without a filter, a kind shows only this many items, so that it does not bury the next one. */
const OVERVIEW_ITEMS = 5;

interface LaterGroup {
  readonly heading: (typeof HEADINGS)[number][1];
  readonly items: readonly LaterItem[];
  /** The filter that shows the whole group, and its size; null if no item is left out. */
  readonly rest: { readonly filter: LaterFilter; readonly total: number } | null;
}

/** Groups the items under their headings. The next timer comes first, and so does the last saved message. */
export function groupLater(items: readonly LaterItem[], filter: LaterFilter): readonly LaterGroup[] {
  const sorted = items
    .filter((it) => matchesFilter(it, filter))
    .sort(
      (a, b) =>
        a.due.localeCompare(b.due) || (a.kind === 'saved' ? b.number - a.number : a.number - b.number),
    );

  return HEADINGS.flatMap(([kind, heading]): LaterGroup | [] => {
    const group = sorted.filter((it) => (needsAttention(it) ? 'attention' : it.kind) === kind);
    if (group.length === 0) return [];

    const isWhole = filter !== 'all' || kind === 'attention' || group.length <= OVERVIEW_ITEMS;
    if (isWhole) return { heading, items: group, rest: null };
    return { heading, items: group.slice(0, OVERVIEW_ITEMS), rest: { filter: kind, total: group.length } };
  });
}

/** Whether the built-in account has sent this text for a reminder that is due. */
export const wasSentAs = ({ status, message, text: note }: LaterItem, text: string): boolean =>
  status === 'reminded' && builtInText({ kind: 'reminder', message, note }) === text;

/**
 * Finds the message of a reminder that does not name it, as before version 12; 0 if it is not loaded.
 * Several reminders may have the same text, and the newest messages then belong to the newest of them.
 */
export function findReminderMessage(
  item: LaterItem,
  items: readonly LaterItem[],
  lines: readonly ConversationLine[],
): number {
  const candidates = lines.filter(({ text }) => wasSentAs(item, text));
  const twins = items
    .filter((it) => wasSentAs(it, candidates[0]?.text ?? ''))
    .sort((a, b) => a.due.localeCompare(b.due) || a.number - b.number);
  return candidates.at(twins.indexOf(item) - twins.length)?.id ?? 0;
}

/** Returns a saved message as it is now. It is loaded as a quote, which the session keeps current. */
export function savedLine(
  { quoted, rooms, blocked, isLoaded }: ChatState,
  id: number,
): ConversationLine | 'loading' | 'hidden' {
  const line = quoted.get(id);
  if (line === undefined || !isLoaded) return 'loading';
  if (line === null || !isText(line)) return 'hidden';
  if (!isRoom(line.conversation)) return line;

  // A quote may be from an open room that the user has left, whose edits and deletions are not pushed.
  return isMemberOf(rooms.get(keyOf(line.conversation))) && !blocked.has(keyOf(line.from)) ? line : 'hidden';
}

export const dropCommand = ({ number }: LaterItem): RequestLine => requestLine('later-drop', number);

export const changeCommand = (item: LaterItem, when: string, text = item.text): RequestLine =>
  requestLine('later-change', item.number, when, escapeText(text));

/** The changes of a timer that need no dialog, each with its label and the time to send. */
export function quickChanges(
  item: LaterItem,
  nowMs: number,
): readonly (readonly [label: 'resume' | 'dismiss' | 'tryAgain' | 'sendNow', when: string])[] {
  const { kind, status, due, repeat, isGone } = item;
  if (isGone) return [];

  // Sending a repeat now would end it. Storing it again resumes it, and clears its failure.
  if (repeat !== null)
    return needsAttention(item) ? [[status === 'waiting' ? 'dismiss' : 'resume', formatRepeat(repeat)]] : [];

  // A restore or a ban stops a post before it is due.
  const sendNow = ['sendNow', 'now'] as const;
  if (kind === 'post' && status !== 'waiting' && Date.parse(due) > nowMs) return [['resume', due], sendNow];

  if (status === 'failed') return [['tryAgain', 'now']];
  return kind === 'post' ? [sendNow] : [];
}

/**
 * Returns the message that a typed text posts, as with `/shrug`; null if it is any other command.
 * @param stored the text before an edit. If that merely looks like a command, so does the new one.
 */
export function postedText(state: ChatState, typed: string, stored = ''): string | null {
  const read = (text: string): string | null => {
    const command = readSlashCommand(text, '', state);
    if (command === null) return text;
    return command.kind === 'post' ? command.text : null;
  };
  return read(stored) === stored ? read(typed) : typed;
}

/** By how many bytes the text of a timer is too long; at most 0 if it fits. */
export const excessBytes = (kind: LaterItem['kind'], text: string): number =>
  kind === 'post' ? -bytesLeftAfter(text, false) : new TextEncoder().encode(text).length - MAX_NOTE_BYTES;
